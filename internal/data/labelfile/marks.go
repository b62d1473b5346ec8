package labelfile

import (
	"fmt"
	"strings"

	"golang.org/x/text/width"

	"pupil/internal/data/spelling"
)

// verdict is what a cell says about a tag.
type verdict uint8

const (
	yes verdict = iota
	no
	unknown
	minusOne // no or unknown, by the table's convention
	empty    // likewise
)

func verdictOf(text string) (v verdict, ok bool) {
	text = width.Fold.String(text)
	switch strings.ToLower(text) {
	case "1", "true", "yes", "y", "x", "✓", "✔":
		return yes, true
	case "0", "false", "no", "n":
		return no, true
	case "":
		return empty, true
	}
	if x, ok := spelling.Number(text); ok {
		v, ok = map[float64]verdict{1: yes, 0: no, -1: minusOne}[x]
		return v, ok
	}
	return unknown, missing(text)
}

// conventions say which cells mean no, besides 0.
type conventions struct{ minusOne, empty bool }

// verdict reads a cell as yes, no or unknown.
func (s *sheet) verdict(row []string, i int, c conventions) (verdict, error) {
	switch v, ok := verdictOf(cell(row, i)); {
	case !ok:
		return 0, invalid(*s.line, "%s has %.40q in %s; write 1 if the tag applies, 0 if it does not, or ? if that is unknown",
			cell(row, s.image), row[i], s.title(i))
	case v == minusOne && c.minusOne, v == empty && c.empty:
		return no, nil
	default:
		return min(v, unknown), nil
	}
}

// marks reads a column for each tag. In a table without any 0, its place is taken by -1 as in CelebA, or else by empty cells.
func (s *sheet) marks(columns []int, r *reading) (filler, error) {
	seen := map[string]bool{}
	for _, i := range columns {
		name := spelling.Cell(cell(s.header, i))
		if name == "" || seen[name] {
			return nil, invalid(0, "column %d has the header %q; give each tag's column a name of its own", i+1, name)
		}
		seen[name], r.columns = true, append(r.columns, name)
	}
	var counts [empty + 1]int
	for _, i := range columns {
		for v, n := range s.columns[i].said {
			counts[v] += n
		}
	}
	signs := counts[no] == 0 && counts[minusOne] > 0
	var ticked, open []int
	rules := make([]conventions, len(columns))
	for at, i := range columns {
		c := s.columns[i]
		// A column that has only 1 and empty cells, next to others with 0, has gaps. One with x has marks.
		rules[at] = conventions{signs, !signs && c.said[no] == 0 && (counts[no] == 0 || c.numbers == 0 && c.filled > 0)}
		switch {
		case c.filled == s.images:
		case rules[at].empty:
			ticked = append(ticked, i)
		default:
			open = append(open, i)
		}
	}
	if signs {
		r.notes = append(r.notes, "-1 is read as no, since no cell has 0")
	} else if counts[minusOne] > 0 {
		r.notes = append(r.notes, "-1 is read as unknown, since other cells have 0")
	}
	if ticked != nil {
		r.notes = append(r.notes, fmt.Sprintf("empty cells are read as no in %s, where no cell has 0; write ? for unknown", s.title(ticked...)))
	}
	if open != nil {
		r.notes = append(r.notes, fmt.Sprintf("empty cells are read as unknown in %s; write 0 for no", s.title(open...)))
	}
	return func(row []string, e *entry) error {
		e.listed = true
		for at, i := range columns {
			switch v, err := s.verdict(row, i, rules[at]); {
			case err != nil:
				return err
			case v == yes:
				e.classes = append(e.classes, r.columns[at])
			case v == unknown:
				e.unknown = append(e.unknown, r.columns[at])
			}
		}
		return nil
	}, nil
}
