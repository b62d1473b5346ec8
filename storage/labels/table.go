package labels

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"pupil/internal/charset"
)

// Columns say where a table has what, each by the name in its header or by its position from 1 on. "" is found.
type Columns struct {
	Image, Label string

	Encoding string // of the table's text, as web pages name it: windows-1250; "" is found, too
}

// Table is what a table says about pictures.
type Table struct {
	Classes  []string // by the pictures' numbers; "" for those that it does not name
	Named    int      // pictures that it names
	Missing  int      // rows that name no picture
	Encoding string   // it is no UTF-8: what it was taken for, for people
}

// Read reads a table about pictures, which are named by their paths: a cell may have the whole of one, its last element, or these without
// the ending.
func Read(data []byte, pictures []string, c Columns) (*Table, error) {
	if err := measure(data); err != nil {
		return nil, err
	}
	text, err := charset.Read(data, c.Encoding)
	if err != nil {
		return nil, err
	}
	rows, err := parse(text.Content)
	if err != nil {
		return nil, err
	}
	s := &sheet{rows: rows, index: newIndex(pictures)}
	if s.first() == nil {
		return nil, errors.New("it is empty")
	}
	if err := s.findImages(c.Image); err != nil {
		names := len(s.index)
		if s.index.numbered(pictures); len(s.index) == names || s.findImages(c.Image) != nil {
			return nil, err
		}
	}
	if err := s.findLabels(c.Label); err != nil {
		return nil, err
	}
	t, err := s.table(len(pictures))
	if err != nil {
		return nil, err
	}
	if c.Encoding == "" && text.Encoding != "" {
		t.Encoding = text.String()
	}
	return t, nil
}

// sheet is a table whose columns are being found.
type sheet struct {
	rows   rows
	index  index
	above  rows     // those above the pictures
	header []string // the last of these; nil: there is none
	image  int      // column
	label  func(row []string) string
}

// findImages finds the column whose cells name pictures, and the header: the last row above the first of these.
func (s *sheet) findImages(wanted string) error {
	if wanted != "" {
		i := 0
		for row := range s.rows {
			if s.image = column(row, wanted); s.image >= 0 {
				return s.begin(i)
			}
			i++
		}
		return fmt.Errorf("it has no column %q; its first row is %q", wanted, shown(s.first()))
	}
	hits := map[int]int{}
	for row := range s.rows {
		for i, cell := range row {
			if s.index.find(cell) >= 0 {
				if hits[i]++; strings.Contains(cell, ".") { // a number may be the name of a picture by chance, its file's hardly
					hits[i]++
				}
			}
		}
	}
	s.image = -1
	for i, n := range hits {
		if s.image < 0 || n > hits[s.image] || n == hits[s.image] && i < s.image {
			s.image = i
		}
	}
	if s.image < 0 {
		return fmt.Errorf("no column of it names the images; its first row is %q", shown(s.first()))
	}
	return s.begin(0)
}

// begin cuts off what stands above the pictures.
func (s *sheet) begin(from int) error {
	n := 0 // rows above
	var last []string
	for row := range s.rows {
		if at := s.index.find(cell(row, s.image)); n >= from && (at >= 0 || at == several) {
			s.header, s.above, s.rows = last, part(s.rows, 0, n), part(s.rows, n, math.MaxInt)
			return nil
		}
		n, last = n+1, append(last[:0], row...)
	}
	return fmt.Errorf("its column %d names none of the images; its first row is %q", s.image+1, shown(s.first()))
}

// part are the rows whose numbers are in [from, to).
func part(all rows, from, to int) rows {
	return func(yield func([]string) bool) {
		n := 0
		for row := range all {
			if n >= to || n >= from && !yield(row) {
				return
			}
			n++
		}
	}
}

func (s *sheet) first() []string {
	for row := range s.rows {
		return row
	}
	return nil
}

// shown is as much of a row as a message has room for.
func shown(row []string) []string {
	const cells = 12
	var out []string
	for _, c := range row[:min(len(row), cells)] {
		out = append(out, fmt.Sprintf("%.40s", c))
	}
	if len(row) > cells {
		out = append(out, "...")
	}
	return out
}

func cell(row []string, i int) string {
	if i >= len(row) {
		return ""
	}
	return row[i]
}

// column is the place of a column that a user names, -1 when the row does not have it.
func column(row []string, wanted string) int {
	if i := slices.IndexFunc(row, func(c string) bool { return strings.EqualFold(c, wanted) }); i >= 0 {
		return i
	}
	if n, err := strconv.Atoi(wanted); err == nil && n >= 1 && n <= len(row) {
		return n - 1
	}
	return -1
}

// labelNames are what the column of classes is called, the surest first.
var labelNames = strings.Fields("label class category target label_name class_name classname labels classes category_name breed species variety " +
	"type name id_class class_id label_id category_id label_group diagnosis dx y")

// findLabels finds the column of the classes.
func (s *sheet) findLabels(wanted string) error {
	width := 0
	for row := range s.rows {
		width = max(width, len(row))
	}
	take := func(i int) error {
		s.label = func(row []string) string { return cell(row, i) }
		return nil
	}
	names := s.header
	if names == nil {
		names = s.first()
	}
	switch {
	case wanted != "":
		if i := column(names, wanted); i >= 0 {
			return take(i)
		}
		return fmt.Errorf("it has no column %q; its first row is %q", wanted, shown(names))
	case width < 2:
		return errors.New("it has one column alone, and no classes")
	case width == 2:
		return take(1 - min(s.image, 1))
	}
	if i := s.namedColumn(); i >= 0 {
		return take(i)
	}
	if s.header != nil && s.oneOf(width) {
		s.label = func(row []string) string {
			return cell(s.header, slices.IndexFunc(row, isOne))
		}
		return nil
	}
	if s.header == nil && s.image == 0 { // a name, a class, and more, as a box
		return take(1)
	}
	return fmt.Errorf("its columns are %q, and none is called label or class; name two: that of the images and that of the classes", shown(names))
}

// namedColumn is the column that has the surest of labelNames in a row above the pictures, since a row of units may follow; -1 for none.
func (s *sheet) namedColumn() int {
	found, names := -1, labelNames
	for row := range s.above {
		for rank, name := range names {
			if i := slices.IndexFunc(row, func(c string) bool { return strings.EqualFold(c, name) }); i >= 0 && i != s.image {
				found, names = i, names[:rank]
				break
			}
		}
	}
	return found
}

func isOne(c string) bool { return c == "1" || c == "1.0" || c == "1,0" }

// oneOf tells whether each row has a 1 in the column of its class, and 0 in the others.
func (s *sheet) oneOf(width int) bool {
	for row := range s.rows {
		ones := 0
		for i, c := range row {
			switch {
			case i == s.image:
			case isOne(c):
				ones++
			case c != "0" && c != "0.0" && c != "0,0":
				return false
			}
		}
		if ones != 1 || len(row) != width || len(s.header) != width || isOne(row[s.image]) {
			return false
		}
	}
	return true
}

// table gives the pictures their classes.
func (s *sheet) table(pictures int) (*Table, error) {
	t := &Table{Classes: make([]string, pictures)}
	for row := range s.rows {
		name, class := cell(row, s.image), whole(s.label(row))
		i := s.index.find(name)
		switch {
		case i == several:
			return nil, fmt.Errorf("it names %q, and there are several images of that name: write their folders, too", name)
		case i < 0:
			t.Missing++
		case class == "":
			return nil, fmt.Errorf("it has no class for %q", name)
		case t.Classes[i] != "" && t.Classes[i] != class:
			return nil, fmt.Errorf("it has two classes for %q: %q and %q", name, t.Classes[i], class)
		case t.Classes[i] == "":
			t.Classes[i] = strings.Clone(class) // which would keep its row
			t.Named++
		}
	}
	return t, nil
}

// whole is a number as 3 where a program has written it as 3.0 or, in some countries, 3,0.
func whole(class string) string {
	for _, end := range []string{".0", ",0"} {
		if number, ok := strings.CutSuffix(class, end); ok {
			if _, err := strconv.ParseUint(number, 10, 63); err == nil {
				return number
			}
		}
	}
	return class
}
