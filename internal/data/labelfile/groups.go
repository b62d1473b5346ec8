package labelfile

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// ErrNoColumn means that a table names images, but lacks the column of their groups.
var ErrNoColumn = errors.New("there is no column")

// groupWords are what images are often grouped by.
const groupWords = `patient|subject|participant|person|individual|animal|lesion|case|study|specimen|slide|plant|part|serial|batch|lot|session|visit|` +
	`sequence|seq|series|video|clip|scene|location|day|date|group`

var (
	groupHeader = regexp.MustCompile(`^(` + groupWords + `)(id|uid|no|nr|num|number|code|name)?$`) // as Fold has it
	groupWord   = regexp.MustCompile(`(?i)` + groupWords)
)

// MayHaveGroups rules out a text without a word for groups near its beginning, which is much quicker than reading it.
func MayHaveGroups(data []byte) bool {
	head := data[:min(len(data), 4096)]
	return slices.Contains(head, 0) || groupWord.Match(head)
}

// ReadGroups returns each image's cell in a column of a table, and that column's header. With "" it takes a column that is named like groups, and is none of
// c.Label.
func ReadGroups(data []byte, images *Index, c Columns, wanted string) (groups []string, header string, err error) {
	r, _, err := recognise(data, images, Columns{Image: c.Image, Label: wanted, Encoding: c.Encoding, groups: &groupColumn{wanted, c.Label}})
	if err != nil {
		return nil, "", err
	} else if r.groups == "" { // the export of a labelling tool
		return nil, "", ErrNoTable
	}
	groups = make([]string, len(images.images))
	for e, err := range r.paired(new(Table)) {
		if err != nil {
			return nil, "", err
		}
		if groups[e.image] == "" {
			groups[e.image] = ClassName(fmt.Sprintf("%.200s", e.classes[0]))
		}
	}
	return groups, r.groups, nil
}

// groupColumn has the arguments of ReadGroups that choose a column.
type groupColumn struct{ wanted, labels string }

// readGroups gives each entry its group in place of a class.
func (s *sheet) readGroups(c groupColumn) (*reading, error) {
	names := s.header
	if names == nil {
		names = s.first()
	}
	at := slices.IndexFunc(s.header, func(h string) bool {
		return groupHeader.MatchString(Fold(h)) && !slices.ContainsFunc(strings.Split(c.labels, ","), func(label string) bool { return key(label) == key(h) })
	})
	if c.wanted != "" {
		at = Position(names, c.wanted)
	}
	if at < 0 {
		return nil, fmt.Errorf("%w %.80q, but only %q", ErrNoColumn, c.wanted, shown(names))
	}
	return &reading{index: s.index, groups: cmp.Or(c.wanted, cell(names, at)), entries: func(yield func(entry, error) bool) {
		for row := range s.rows {
			if !yield(entry{name: cell(row, s.image), split: s.splitOf(row), classes: []string{cell(row, at)}}, nil) {
				return
			}
		}
	}}, nil
}
