package labelfile

import (
	"slices"
	"strings"

	"pupil/internal/data/spelling"
)

// column summarises a column's cells.
type column struct {
	filled, numbers, bits, splits int
	values                        map[string]bool // the first few different ones
	again                         bool            // one of these recurs

	quantities, missing, verdicts int            // cells with a number in any spelling, with a word for a missing value, and with a verdict
	said                          [empty + 1]int // the latter, by verdict
	graded                        bool           // it has a number that is no verdict
}

// fewValues is how many values of a column are kept, and for how many columns.
const fewValues = 100

// survey looks at the rows that name images, and finds the column of splits.
func (s *sheet) survey() {
	s.columns = make([]column, len(s.header))
	for row := range s.rows {
		if !s.index.has(cell(row, s.image)) {
			continue // totals, or a remark
		}
		s.images++
		s.columns = append(s.columns, make([]column, max(0, len(row)-len(s.columns)))...)
		for i, text := range row {
			if text != "" && i != s.image {
				s.columns[i].add(text, i < fewValues)
			}
		}
	}
	s.split = -1
	if i := s.named(splitNames); i >= 0 && s.columns[i].splits > 0 {
		s.split = i
		return
	}
	s.split = slices.IndexFunc(s.columns, func(c column) bool {
		return c.filled > 0 && c.splits == c.filled && (len(c.values) > 1 || !c.values["default"])
	})
}

func (c *column) add(text string, keep bool) {
	c.filled++
	_, numeric := spelling.Number(text)
	if numeric {
		c.numbers++
	}
	if v, ok := verdictOf(text); ok {
		c.verdicts++
		c.said[v]++
	} else {
		c.graded = c.graded || numeric
	}
	if numeric || isQuantity(text) {
		c.quantities++
	} else if missing(text) {
		c.missing++
	}
	if _, ok := bit(text); ok {
		c.bits++
	}
	if _, known := splitInCell(text); known {
		c.splits++
	}
	c.again = c.again || c.values[text]
	if keep && len(c.values) < fewValues && !c.values[text] {
		if c.values == nil {
			c.values = map[string]bool{}
		}
		c.values[strings.Clone(text)] = true
	}
}

// repeats reports whether a column has several values, and some more than once.
func (c column) repeats() bool { return len(c.values) > 1 && c.again }

// bit reads a cell of a table that has a column for each class.
func bit(cell string) (set, ok bool) {
	if len(cell) > 1 {
		cell = spelling.Cell(cell)
	}
	switch strings.ToLower(cell) {
	case "1", "true", "x":
		return true, true
	case "0", "false", "-1", "":
		return false, true
	}
	return false, false
}

// where lists the columns besides those of images and splits that have cells and pass a test.
func (s *sheet) where(test func(column) bool) (found []int) {
	for i, c := range s.columns {
		if c.filled > 0 && i != s.split && test(c) {
			found = append(found, i)
		}
	}
	return found
}
