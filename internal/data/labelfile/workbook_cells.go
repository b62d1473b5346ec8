package labelfile

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/xuri/excelize/v2"
)

// cells reads the rows of a sheet as people see them.
type cells struct {
	book       *excelize.File
	sheet      string
	raw, shown *excelize.Rows
	merged     []merge         // merged cells that start below the current row, sorted by their first row
	open       []merge         // merged cells that reach the current row
	uncomputed map[string]bool // cells that on some sheet have a formula without a result, as when a script has written the file
}

// merge is a cell that spans rows, each of which shows its text.
type merge struct {
	column, first, last int // from 1
	text                string
}

// withoutResult matches a formula without a value, or with an empty one that is not a text.
var withoutResult = regexp.MustCompile(`<c r="([A-Z]+\d+)"(?:[^>]*><f>[^<]*</f>|(?: s="\d+")?><f>[^<]*</f>(?:<v ?/>|<v></v>))</c>`)

func openCells(book *excelize.File, sheet string) (_ *cells, err error) {
	c, merges := &cells{book: book, sheet: sheet, uncomputed: map[string]bool{}}, false
	for name, content := range book.Pkg.Range { // asking excelize would load whole sheets, which few need
		if xml, ok := content.([]byte); ok && strings.Contains(fmt.Sprint(name), "worksheets/") {
			merges = merges || bytes.Contains(xml, []byte("mergeCell "))
			const most = 1000
			if bytes.Contains(xml, []byte("<f>")) {
				for _, m := range withoutResult.FindAllSubmatch(xml, most) {
					c.uncomputed[string(m[1])] = true
				}
			}
		}
	}
	if merges {
		if err := c.findMerges(); err != nil {
			return nil, err
		}
	}
	if c.raw, err = book.Rows(sheet); err == nil {
		c.shown, err = book.Rows(sheet)
	}
	return c, err
}

func (c *cells) findMerges() error {
	all, err := c.book.GetMergeCells(c.sheet, true)
	for _, m := range all {
		column, first, failed := excelize.CellNameToCoordinates(m.GetStartAxis())
		_, last, alsoFailed := excelize.CellNameToCoordinates(m.GetEndAxis())
		if err = cmp.Or(err, failed, alsoFailed); last > first {
			c.merged = append(c.merged, merge{column: column, first: first, last: last})
		}
	}
	slices.SortStableFunc(c.merged, func(a, b merge) int { return a.first - b.first })
	return err
}

func (c *cells) next() bool { return c.raw.Next() && c.shown.Next() }

func (c *cells) close() error { return errors.Join(c.raw.Close(), c.shown.Close()) }

// row returns the cells of the current row, which has some number.
func (c *cells) row(line int) ([]string, error) {
	row, err := c.raw.Columns(excelize.Options{RawCellValue: true})
	formatted, failed := c.shown.Columns()
	if err = cmp.Or(err, failed); err != nil {
		return nil, damagedWorkbook(err)
	}
	for i, raw := range row {
		if row[i] = meaning(raw, cell(formatted, i)); raw != "" || len(c.uncomputed) == 0 {
			continue
		}
		name, _ := excelize.CoordinatesToCellName(i+1, line) // the cell exists
		if !c.uncomputed[name] {
			continue
		}
		if formula, _ := c.book.GetCellFormula(c.sheet, name); formula != "" {
			return nil, invalid(0, "the formula in cell %s of the sheet %.40q was never calculated; open the file in a spreadsheet, and save it", name, c.sheet)
		}
	}
	c.open = slices.DeleteFunc(c.open, func(m merge) bool { return m.last < line })
	for _, m := range c.open {
		row = append(row, make([]string, max(0, m.column-len(row)))...)
		row[m.column-1] = m.text
	}
	for ; len(c.merged) > 0 && c.merged[0].first <= line; c.merged = c.merged[1:] {
		m := c.merged[0]
		m.text = cell(row, m.column-1)
		c.open = append(c.open, m)
	}
	return row, nil
}

var (
	plainNumber = regexp.MustCompile(`^[-(\s]*\p{Sc}?[-(\s]*((0|[1-9][\d,]*)?(\.\d+)?([eE][+-]?\d+)?|-)[)\s]*\p{Sc}?\s*$`)
	percentage  = regexp.MustCompile(`^-?[\d,.]+ ?%$`)
)

// meaning returns a cell as it is shown: a date, 007 or 12%, and not the number that is stored. Only digits that the format rounds away are kept.
func meaning(raw, shown string) string {
	if raw == shown {
		return raw
	}
	x, err := strconv.ParseFloat(raw, 64)
	const digits = 15 // that a spreadsheet has
	exact := func(x float64) string {
		x, _ = strconv.ParseFloat(strconv.FormatFloat(x, 'g', digits, 64), 64)
		return strconv.FormatFloat(x, 'f', -1, 64)
	}
	switch {
	case err != nil:
		return cmp.Or(shown, raw)
	case percentage.MatchString(shown):
		return exact(100*x) + "%"
	case plainNumber.MatchString(shown):
		return exact(x)
	}
	return shown
}
