package labelfile

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"pupil/internal/base/subset"
	"pupil/internal/data/spelling"
)

// ErrNoColumn means that a table names images, but lacks the column of their groups.
var ErrNoColumn = errors.New("there is no column")

// groupWords are what images are often grouped by, the most telling first.
var groupWords = strings.Fields(`patient subject participant person individual animal lesion case study specimen slide plant part serial batch lot session
	visit sequence seq series video clip scene location day date group`)

// people is how many of the groupWords stand for somebody.
const people = 5

var (
	// kindWords also head columns that name a kind, such as a species.
	kindWords = strings.Fields("animal lesion case study specimen plant part scene group")

	// pathWords name a group wherever a number follows them.
	pathWords = strings.Fields("patient subject participant person lesion specimen slide")

	groupHeader = regexp.MustCompile(`^(` + strings.Join(groupWords, "|") + `)(id|uid|no|nr|num|number|code|name)?$`) // as Fold has it
	groupWord   = regexp.MustCompile(`(?i)` + strings.Join(groupWords, "|"))
)

// MayHaveGroups rules out a table by its beginning, which is much quicker than reading it. One that is far larger than its images call for must have a word
// for groups in its first line.
func MayHaveGroups(head []byte, large bool) bool {
	if large {
		head, _, _ = bytes.Cut(head, []byte("\n"))
	}
	return !large && slices.Contains(head, 0) || groupWord.Match(head)
}

// LookLikeGroups reports whether the cells of a column of GroupColumns name several groups, some of which have several images.
func LookLikeGroups(header string, cells []string) bool {
	named := slices.DeleteFunc(slices.Clone(cells), func(group string) bool { return group == "" })
	groups, match := subset.Without(named, nil), groupHeader.FindStringSubmatch(Fold(header))
	fewest, coded := 5, match[2] != "" && match[2] != "name"
	if coded || slices.Index(groupWords, match[1]) < people {
		fewest = 3
	}
	numbered := subset.Where(len(groups), func(i int) bool { return strings.ContainsFunc(groups[i], unicode.IsDigit) })
	return len(groups) >= fewest && len(groups) < len(named) && (coded || !slices.Contains(kindWords, match[1]) || 2*len(numbered) > len(groups))
}

// Numbered returns the expression whose parentheses match a word and its number in a path.
func Numbered(word string) string { return `(?i)(?:^|[^a-z])(` + word + `[ _-]?\d+)` }

// NumberedIn returns the words for groups that most of some paths have with a number.
func NumberedIn(paths []string) []string {
	return slices.DeleteFunc(slices.Clone(pathWords), func(word string) bool {
		pattern := regexp.MustCompile(Numbered(word))
		return 2*len(subset.Where(len(paths), func(i int) bool { return pattern.MatchString(paths[i]) })) <= len(paths)
	})
}

// GroupColumns returns the headers that are named like groups and are none of c.Label, the most telling first.
func GroupColumns(data []byte, images *Index, c Columns) ([]string, error) {
	r, err := recogniseGroups(data, images, c, "")
	if err != nil {
		return nil, err
	}
	return r.groups, nil
}

// ReadGroups returns each image's cell in a column of a table, as spelling.Group has it. Like Read, it may return them with a charset.ErrEncoding.
func ReadGroups(data []byte, images *Index, c Columns, wanted string) ([]string, error) {
	r, err := recogniseGroups(data, images, c, wanted)
	if err != nil {
		return nil, err
	}
	groups, names := make([]string, len(images.images)), map[string]string{}
	for e, err := range r.paired(new(Table)) {
		if err != nil {
			return nil, cmp.Or(r.unreadable, err)
		}
		name, known := names[e.classes[0]]
		if !known {
			name = strings.Clone(spelling.Group(e.classes[0])) // the cell would keep the table in memory
			names[e.classes[0]] = name
		}
		groups[e.image] = cmp.Or(groups[e.image], name)
	}
	return groups, r.unreadable
}

func recogniseGroups(data []byte, images *Index, c Columns, wanted string) (*reading, error) {
	r, err := recognise(data, images, Columns{Image: c.Image, Label: wanted, Encoding: c.Encoding, groups: &groupColumn{wanted, c.Label}})
	if err == nil && r.groups == nil { // the export of a labelling tool
		return nil, ErrNoTable
	}
	return r, err
}

// groupColumn has the arguments that choose a column of groups.
type groupColumn struct{ wanted, labels string }

// readGroups gives each entry its group in place of a class. Without a wanted column, it only lists the likely ones.
func (s *sheet) readGroups(c groupColumn) (*reading, error) {
	if c.wanted == "" {
		return s.likelyGroups(strings.Split(c.labels, ","))
	}
	names := s.header
	if names == nil {
		names = s.first()
	}
	at := Position(names, c.wanted)
	if at < 0 {
		return nil, fmt.Errorf("%w %.80q, but only %q", ErrNoColumn, c.wanted, shown(names))
	}
	return &reading{index: s.index, groups: []string{c.wanted}, entries: func(yield func(entry, error) bool) {
		for row := range s.rows {
			if !yield(entry{name: cell(row, s.image), split: s.splitOf(row), classes: []string{cell(row, at)}}, nil) {
				return
			}
		}
	}}, nil
}

func (s *sheet) likelyGroups(labels []string) (*reading, error) {
	r := &reading{}
	for _, word := range groupWords {
		for _, h := range s.header {
			if match := groupHeader.FindStringSubmatch(Fold(h)); match != nil && match[1] == word &&
				!slices.ContainsFunc(labels, func(label string) bool { return key(label) == key(h) }) {
				r.groups = append(r.groups, strings.Clone(h))
			}
		}
	}
	if r.groups == nil {
		return nil, ErrNoColumn
	}
	return r, nil
}
