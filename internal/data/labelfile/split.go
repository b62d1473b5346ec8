package labelfile

import (
	"pupil/internal/data/spelling"
	"pupil/internal/data/splitname"
)

// splitInCell reads the split in a table's cell. An unknown name is returned as it is.
func splitInCell(text string) (split string, known bool) {
	if text == "" || splitname.Unassigned(text) {
		return "", true
	}
	if split := splitname.Word(text); split != "" {
		return split, true
	}
	return text, false
}

// splitOf is the split of a row.
func (s *sheet) splitOf(row []string) string {
	split, known := splitInCell(cell(row, s.split))
	switch {
	case known:
	case splitname.Is(split):
		split, _ = splitname.Of(split)
	default:
		split = spelling.Cell(split)
	}
	return split
}
