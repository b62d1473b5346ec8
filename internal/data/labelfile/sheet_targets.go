package labelfile

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"pupil/internal/data/target"
)

// filler puts a row's labels into its entry.
type filler func(row []string, e *entry) error

// chosen returns the columns in a comma-separated list.
func (s *sheet) chosen(wanted string) (found []int, err error) {
	names := s.header
	if names == nil {
		names = s.first()
	}
	list := []string{wanted}
	if Position(names, wanted) < 0 {
		list = strings.Split(wanted, ",")
	}
	for _, name := range list {
		i := Position(names, strings.TrimSpace(name))
		if i < 0 {
			return nil, fmt.Errorf("it has no column %q; its first row is %q", name, shown(names))
		}
		if i == s.split {
			s.split = -1
		}
		found = append(found, i)
	}
	s.columns = append(s.columns, make([]column, max(0, len(names)-len(s.columns)))...)
	return found, nil
}

// title names some columns in messages.
func (s *sheet) title(columns ...int) string {
	var names []string
	for _, i := range columns {
		names = append(names, strconv.Itoa(i+1))
		if h := cell(s.header, i); h != "" {
			names[len(names)-1] = fmt.Sprintf("%.40q", h)
		}
	}
	if len(names) == 1 {
		return "column " + names[0]
	}
	const most = 6
	if len(names) > most {
		names = append(names[:most-1], fmt.Sprintf("and %d more", len(names)-most+1))
	}
	return "columns " + strings.Join(names, ", ")
}

// flag is the value of --label-columns that chooses some columns.
func (s *sheet) flag(columns ...int) string {
	var names []string
	for _, i := range append([]int{s.image}, columns...) {
		names = append(names, cmp.Or(cell(s.header, i), strconv.Itoa(i+1)))
	}
	text := strings.Join(shown(names), ",")
	if strings.ContainsAny(text, " ()&;|<>") {
		return "'" + text + "'"
	}
	return text
}

// use describes the columns that have the labels, and notes the others unless the user chose.
func (s *sheet) use(r *reading, wanted string, columns ...int) {
	r.format, r.column = s.title(columns...), Fold(cell(s.header, columns[0]))
	r.guess = wanted == "" && guessName.MatchString(cell(s.header, columns[0]))
	r.explicit = !r.guess
	used := make([]bool, len(s.columns))
	for _, i := range columns {
		used[i] = true
	}
	unused := slices.DeleteFunc(s.where(func(column) bool { return true }), func(i int) bool { return used[i] || i >= len(s.header) })
	if wanted == "" && len(unused) > 0 {
		r.notes = append(r.notes, fmt.Sprintf("not used: %s; choose other columns with --label-columns", s.title(unused...)))
	}
}

// aside reports whether a column is unlikely to have labels.
func (s *sheet) aside(i int) bool {
	name := Fold(cell(s.header, i))
	return slices.Contains(bookkeeping, name) || guessName.MatchString(cell(s.header, i)) || idName.MatchString(cell(s.header, i)) ||
		s.header != nil && name == ""
}

var (
	idName       = regexp.MustCompile(`(?i:(^|[^a-z])(id|index|fold|unnamed: 0))$|[a-z]I[dD]$`)
	numberedTags = regexp.MustCompile(`^(tag|label|class|keyword)\d+$`)
	tagNames     = append(strings.Fields("tags keywords"), classNames...)
	verdictNames = strings.Fields("confidence present positive applies")
)

// numeric reports whether most cells of a column are numbers.
func (c column) numeric() bool { return c.quantities > 0 && 2*c.quantities >= c.filled-c.missing }

// binary reports whether most cells of a column say yes or no. The others are then mistakes, unless they are numbers.
func (c column) binary() bool {
	return c.verdicts > c.missing && 3*c.verdicts >= 2*c.filled && !c.graded
}

// findNumber finds the column of the numbers.
func (s *sheet) findNumber(wanted string, r *reading) (filler, error) {
	found := s.where(column.numeric)
	if wanted != "" {
		var err error
		if found, err = s.chosen(wanted); err != nil {
			return nil, err
		}
	} else {
		for _, keep := range []func(int) bool{
			func(i int) bool { return !s.columns[i].binary() },
			func(i int) bool { return i == s.named(classNames) },
			func(i int) bool { return s.header == nil || i < len(s.header) },
			func(i int) bool { return !s.aside(i) },
			func(i int) bool { return i == s.named(vagueNames) },
			func(i int) bool { return quantities.MatchString(Fold(cell(s.header, i))) },
		} {
			if kept := slices.DeleteFunc(slices.Clone(found), func(i int) bool { return !keep(i) }); len(kept) > 0 {
				found = kept
			}
		}
	}
	if others := s.where(func(column) bool { return true }); len(found) == 0 && len(others) == 1 {
		found = others // its first text is reported
	}
	switch {
	case len(found) == 0:
		return nil, invalid(0, "it has no column of numbers; its first row of images is %q", shown(s.first()))
	case len(found) > 1:
		return nil, invalid(0, "it has numbers in %s, but a student learns one; choose it, as in --label-columns %s", s.title(found...), s.flag(found[0]))
	}
	s.use(r, wanted, found[0])
	return func(row []string, e *entry) error {
		e.classes = []string{cell(row, found[0])}
		if s.header != nil {
			e.surplus = cell(row, len(s.header))
		}
		return nil
	}, nil
}

// findTags finds the columns of the tags: those of 0 and 1, or those with their names.
func (s *sheet) findTags(wanted string, r *reading) (filler, error) {
	found, err := s.tagColumns(wanted)
	if err != nil {
		return nil, err
	}
	if found == nil {
		return s.findClasses("", r)
	}
	binary := func(i int) bool { return s.header != nil && s.columns[i].binary() }
	verdicts := s.named(verdictNames)
	if verdicts < 0 || !binary(verdicts) || binary(found[0]) {
		verdicts = -1
	} else if !slices.Contains(found, verdicts) {
		found = append(found, verdicts)
	}
	if len(found) > MaxTags {
		return nil, ErrManyTags
	}
	s.use(r, wanted, found...)
	if verdicts < 0 && slices.ContainsFunc(found, binary) {
		return s.marks(found, r)
	}
	found = slices.DeleteFunc(found, func(i int) bool { return i == verdicts })
	ragged := s.header != nil && slices.Contains(found, len(s.header)-1) // tags that the table's own separator has cut apart
	return func(row []string, e *entry) (err error) {
		for _, i := range found {
			e.add(cell(row, i))
		}
		for i := len(s.header); ragged && i < len(row); i++ {
			e.add(row[i])
		}
		if verdicts >= 0 {
			e.verdict, err = s.verdict(row, verdicts, conventions{})
		}
		return err
	}, nil
}

// add adds the labels in a cell.
func (e *entry) add(text string) {
	classes, boxes := inCell(text)
	e.listed = e.listed || len(classes) != 1 || classes[0] != text
	e.classes, e.boxes = append(e.classes, classes...), e.boxes || boxes
}

// tagColumns returns nil if the tags are where classes would be.
func (s *sheet) tagColumns(wanted string) ([]int, error) {
	if wanted != "" {
		return s.chosen(wanted)
	}
	others := s.where(func(column) bool { return true })
	only := func(keep func(int) bool) []int {
		return slices.DeleteFunc(slices.Clone(others), func(i int) bool { return !keep(i) })
	}
	if s.header == nil {
		if len(others) > 1 && !slices.ContainsFunc(others, func(i int) bool { return !s.columns[i].binary() }) {
			return nil, invalid(0, "it has columns of 0 and 1, but no header; add a first row with the names of the tags")
		}
		if words := only(func(i int) bool { return i > s.image && !s.columns[i].numeric() }); len(words) > 0 {
			return words, nil
		}
		return nil, nil
	}
	others = only(func(i int) bool { return i < len(s.header) })
	binary := only(func(i int) bool { return s.columns[i].binary() && !s.aside(i) })
	numbered := only(func(i int) bool { return numberedTags.MatchString(Fold(s.header[i])) })
	words := only(func(i int) bool { return !s.columns[i].binary() && !s.columns[i].numeric() && !s.aside(i) })
	switch i := s.named(tagNames); {
	case i >= 0 && !s.columns[i].binary():
		return []int{i}, nil
	case len(binary) > 1, len(binary) == 1 && len(words) == 0:
		return binary, nil
	case len(numbered) > 0:
		return numbered, nil
	case len(words) == 1:
		return words, nil
	}
	return nil, nil
}

// ErrMixed means that a table has labels for several tasks.
var ErrMixed = errors.New("the table mixes tasks")

// ErrUndecided means that a table has a column for each tag, with cells that classes cannot have. It does not overrule class folders.
var ErrUndecided = errors.New("not one class per image; `pupil init` learns them with --task tags")

// mixed returns an ErrMixed for a table that has tags next to numbers, and else nil.
func (s *sheet) mixed() error {
	binary := slices.DeleteFunc(s.where(column.binary), s.aside)
	numeric := slices.DeleteFunc(s.where(func(c column) bool { return c.numeric() && !c.binary() }), s.aside)
	if s.header == nil || len(binary) < 2 || len(numeric) == 0 {
		return nil
	}
	for row := range s.rows {
		if _, ok := verdictOf(cell(row, numeric[0])); !ok {
			return fmt.Errorf("line %d: %w: tags in %s, and the number %.40s in %s; pass --task %s --label-columns %s, or --task %s --label-columns %s",
				*s.line, ErrMixed, s.title(binary...), row[numeric[0]], s.title(numeric[0]), target.Tags, s.flag(binary...), target.Number, s.flag(numeric[0]))
		}
	}
	return nil
}
