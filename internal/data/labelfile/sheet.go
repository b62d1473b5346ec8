package labelfile

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"pupil/internal/base/charset"
	"pupil/internal/data/spelling"
	"pupil/internal/data/target"
)

// sheet is a table whose columns are being found.
type sheet struct {
	rows    rows
	line    *int // of the current row; 0 in formats that have none
	text    charset.Text
	task    string
	images  int // rows that name one
	index   *Index
	header  []string // nil: there is none
	columns []column
	image   int // the column of the images
	split   int // that of their splits; -1 for none
}

// readSheet finds the columns of a table.
func readSheet(all rows, line *int, images *Index, c Columns) (*reading, error) {
	s := &sheet{rows: all, line: line, text: c.text, task: c.Task, index: images}
	if s.first() == nil {
		return nil, fmt.Errorf("%w: it is empty", ErrNoTable)
	}
	if err := s.findImages(c.Image); err != nil {
		s.index = new(*images)
		s.index.roughly = true
		if s.findImages(c.Image) != nil {
			return nil, err
		}
	}
	s.survey()
	if c.groups != nil {
		return s.readGroups(*c.groups)
	}
	r := &reading{index: s.index, errBoxes: ErrBoxes, complete: s.predicted(), answers: s.answers()}
	if s.header != nil && c.Label == "" {
		r.errBoxes = fmt.Errorf("%w; if a column has the class of the whole image, pass --label-columns %s,COLUMN", ErrBoxes, cell(s.header, s.image))
	}
	if s.hasBoxes() {
		if c.Label == "" {
			return nil, r.errBoxes
		}
		r.notes = []string{boxesIgnored}
	}
	find := s.findClasses
	switch kind := target.KindOf(c.Task); {
	case kind.MultiLabel:
		find = s.findTags
	case kind.Numeric:
		find = s.findNumber
	}
	fill, err := find(c.Label, r)
	if err != nil {
		return nil, err
	}
	r.unreadable = s.checkHeader(r)
	r.entries = func(yield func(entry, error) bool) {
		for row := range s.rows {
			e := entry{name: cell(row, s.image), split: s.splitOf(row), line: *s.line}
			err := fill(row, &e)
			if err != nil && !s.index.has(e.name) {
				err = nil // totals, or a remark
			}
			if !yield(e, err) {
				return
			}
		}
	}
	return r, nil
}

// findImages finds the column whose cells name images, and the header.
func (s *sheet) findImages(wanted string) error {
	if wanted != "" {
		for row := range s.rows {
			if s.image = Position(row, wanted); s.image >= 0 {
				return s.begin()
			}
		}
		return fmt.Errorf("it has no column %q; its first row is %q", wanted, shown(s.first()))
	}
	hits, example := map[int]int{}, ""
	for row := range s.rows {
		for i, cell := range row {
			file := isImage(cell)
			if file && example == "" {
				example = strings.Clone(cell)
			}
			if n := s.index.namesakes(cell); n == 1 || n > 1 && (file || strings.ContainsAny(cell, `/\`)) {
				hits[i]++
				if strings.Contains(cell, ".") { // a number may match an image by chance, but a file name hardly can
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
	switch {
	case s.image >= 0:
		return s.begin()
	case example != "":
		return cmp.Or(s.index.CheckName(s.text, example), s.index.unrelated(example))
	}
	return fmt.Errorf("%w; its first row is %q", ErrUnrelated, shown(s.first()))
}

// begin skips the rows above the images, which may include titles and units. The header is the row that names a class column, or else the one with the
// most words.
func (s *sheet) begin() error {
	n, above, best, name := 0, -1, 0, ""
	var header []string
	for row := range s.rows {
		name = cell(row, s.image)
		if above < 0 && isImage(name) {
			above = n
		}
		if s.index.has(name) {
			if above < 0 {
				above = n
			}
			s.header, s.rows = header, skip(s.rows, above)
			return nil
		}
		if score := headerScore(row); score > best && above < 0 {
			header, best = slices.Clone(row), score
		}
		n++
	}
	return s.index.unrelated(name)
}

func headerScore(row []string) (score int) {
	for _, c := range row {
		if _, numeric := spelling.Number(c); c != "" && !numeric {
			score++
		}
		if slices.Contains(classNames, Fold(c)) {
			score += 2
		}
	}
	return score
}

// skip leaves out the first rows.
func skip(all rows, from int) rows {
	return func(yield func([]string) bool) {
		n := 0
		for row := range all {
			if n >= from && !yield(row) {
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

// shown shortens a row for a message.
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
	if i < 0 || i >= len(row) {
		return ""
	}
	return row[i]
}

// Position returns the index of the column that the user has named, or -1.
func Position(row []string, wanted string) int {
	if i := slices.IndexFunc(row, func(c string) bool { return key(c) == key(wanted) }); i >= 0 {
		return i
	}
	if n, err := strconv.Atoi(wanted); err == nil && n >= 1 && n <= len(row) {
		return n - 1
	}
	return -1
}

// Fold leaves the letters and digits of a header, in lower case: Class Name, class_name and className are the same.
func Fold(header string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return r
		}
		return -1
	}, key(header))
}

// Names of the class column, the most likely first. vagueNames are also used for other columns.
var (
	classNames = strings.Fields(`label class category target labelname classname labels classes categoryname breed species variety choice finelabel cls
		idclass classid labelid categoryid labelgroup diagnosis dx groundtruth groundtruthlabel classification tags tag findinglabels
		klasse kategorie classe catégorie étiquette clase categoría categoria etiqueta etichetta klasa класс метка 标签 类别 ラベル クラス 라벨`)
	vagueNames = strings.Fields("type name y annotation annotations")

	// splitNames mark a split column, even if some of its values are unknown.
	splitNames = strings.Fields("split subset partition mluse")

	// bookkeeping are columns that never have the classes, if there are others.
	bookkeeping = strings.Fields("annotator annotationid createdat updatedat leadtime date time timestamp width height size license licence")
)

// hasBoxes reports whether the rows have coordinates. Tiny ImageNet's, which follow a name and a class, come with every image of a
// classification dataset.
func (s *sheet) hasBoxes() bool {
	if s.header == nil {
		numeric := s.where(func(c column) bool { return c.numbers == c.filled && c.bits < c.filled })
		return len(numeric) >= 4 && (s.image != 0 || !slices.Equal(numeric, []int{2, 3, 4, 5}))
	}
	has := func(names ...string) bool {
		return slices.ContainsFunc(s.header, func(h string) bool { return slices.Contains(names, Fold(h[strings.LastIndex(h, ".")+1:])) })
	}
	plain := func(name string) bool { return Position(s.header, name) >= 0 }
	return has("xmin", "bbox", "bboxes", "boxes", "bboxx", "xcenter", "encodedpixels") || plain("x1") && plain("y2") ||
		plain("x") && plain("y") && has("w", "width")
}

// findClasses finds the column of the classes, or the columns, and describes it in r.
func (s *sheet) findClasses(wanted string, r *reading) (filler, error) {
	names := s.header
	if names == nil {
		names = s.first()
	}
	take := func(i int, explicit bool) (filler, error) {
		r.format, r.column, r.explicit = fmt.Sprintf("column %d", i+1), Fold(cell(s.header, i)), explicit
		if r.column != "" {
			r.format = fmt.Sprintf("column %.40q", s.header[i])
		}
		r.guess = !explicit && guessName.MatchString(cell(s.header, i))
		if i == s.split {
			s.split = -1
		}
		return func(row []string, e *entry) error { e.add(cell(row, i)); return nil }, nil
	}
	if wanted != "" {
		if i := Position(names, wanted); i >= 0 {
			return take(i, true)
		}
		columns, err := s.chosen(wanted)
		if err != nil {
			return nil, err
		}
		return nil, otherTask(target.Tags, fmt.Sprintf("it has labels in %s", s.title(columns...)))
	}
	if i := s.named(classNames); i >= 0 {
		return take(i, true)
	}
	if i := s.named([]string{"prediction"}); i >= 0 && s.predicted() {
		return take(i, false)
	}
	others := s.where(func(column) bool { return true })
	if bits := s.where(func(c column) bool { return c.bits == c.filled }); s.header != nil && len(bits) > 1 &&
		(len(bits) == len(others) || s.exclusive(bits)) {
		r.format, r.explicit = "a column for each class", true
		return func(row []string, e *entry) error { e.classes = s.marked(row, bits); return nil }, nil
	}
	repeating := slices.DeleteFunc(slices.Clone(others), func(i int) bool {
		name := Fold(cell(s.header, i))
		return slices.Contains(bookkeeping, name) || guessName.MatchString(cell(s.header, i)) ||
			!s.columns[i].repeats() && !quantities.MatchString(name)
	})
	switch vague := s.named(vagueNames); {
	case len(others) == 0:
		return nil, fmt.Errorf("%w of labels: it lists images, but no classes", ErrNoTable)
	case len(others) == 1:
		return take(others[0], false)
	case vague >= 0 && (s.columns[vague].repeats() || len(repeating) == 0):
		return take(vague, false)
	case s.header == nil && slices.Contains(others, s.image+1):
		r.format = fmt.Sprintf("column %d", s.image+2)
		return func(row []string, e *entry) error { e.classes, e.boxes = s.following(row); return nil }, nil
	case len(repeating) > 1 && slices.Contains(s.header, "annotation_id"): // Label Studio has a column for each question
		return nil, fmt.Errorf("its columns are %q; %w %s,COLUMN", shown(names), ErrField, cell(s.header, s.image))
	case len(repeating) == 1 && (s.columns[repeating[0]].numbers == 0 || quantities.MatchString(Fold(cell(s.header, repeating[0])))):
		return take(repeating[0], false)
	}
	if err := s.mixed(); err != nil {
		return nil, err
	}
	if binary := s.where(column.binary); target.KindOf(s.task).ByClass && s.header != nil && len(binary) > 1 && len(binary) == len(others) {
		return nil, &target.OtherError{Task: target.Tags, Err: fmt.Errorf("it has tags in %s, %w", s.title(binary...), ErrUndecided)}
	}
	return nil, fmt.Errorf("its columns are %q, and none is called label or class; choose the image and class columns with --label-columns %s,COLUMN",
		shown(names), cmp.Or(cell(s.header, s.image), strconv.Itoa(s.image+1)))
}

// named returns the column with the earliest of the given names, or -1.
func (s *sheet) named(names []string) int {
	found := -1
	for i, h := range s.header {
		if rank := slices.Index(names, Fold(h)); rank >= 0 && i != s.image && i != s.split {
			found, names = i, names[:rank]
		}
	}
	return found
}

// ClassColumn returns the column whose header suggests classes, or -1.
func ClassColumn(header []string) int {
	return (&sheet{header: header, image: -1, split: -1}).named(slices.Concat(classNames, vagueNames[:2]))
}

// marked are the headers of those columns in which a row has a 1.
func (s *sheet) marked(row []string, bits []int) (classes []string) {
	for _, i := range bits {
		if i >= len(row) {
			break
		}
		if set, _ := bit(row[i]); set {
			classes = append(classes, cell(s.header, i))
		}
	}
	return classes
}

// exclusive reports whether nearly all rows have a 1 in exactly one of some columns.
func (s *sheet) exclusive(bits []int) bool {
	all, single := 0, 0
	for row := range s.rows {
		all++
		if len(s.marked(row, bits)) == 1 {
			single++
		}
	}
	return 10*single >= 9*all
}

// following returns the cell after a row's image, and any further cells with classes. Vertex AI writes several.
func (s *sheet) following(row []string) (classes []string, boxes bool) {
	first := s.image + 1
	classes, boxes = inCell(cell(row, first))
	for i := first + 1; i < len(row); i++ {
		if _, numeric := spelling.Number(row[i]); !numeric && s.columns[first].values[row[i]] {
			classes = append(classes, row[i])
		}
	}
	return classes, boxes
}
