package source

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"pupil/augment/filetype"
	"pupil/internal/bounded"
	"pupil/internal/charset"
	"pupil/internal/plural"
	"pupil/storage/labels"
	"pupil/storage/location"
)

// classTable is a table of the images' classes.
type classTable struct {
	*labels.Table
	file string // for people
	leaf string // of the images' tree; "" when it lies elsewhere
}

// fromTable makes a source of the images of a folder whose classes stand in a table.
func fromTable(ctx context.Context, c *contents, o Options) (*Source, error) {
	table, err := o.table(ctx, c)
	if table == nil || err != nil {
		return nil, err
	}
	return c.source, table.apply(c, o.Classes)
}

// table reads the table that the options name, or finds one. It returns nil when there is none, and notes those that are too large.
func (o Options) table(ctx context.Context, c *contents) (*classTable, error) {
	if o.Labels != "" {
		return o.namedTable(ctx, c.paths)
	}
	folders := map[string]bool{}
	for _, p := range c.paths {
		folder, _, _ := strings.Cut(path.Dir(p), "/")
		folders[folder] = true
	}
	if len(folders) > 1 {
		return nil, nil // they are the classes
	}
	best, unread := o.bestTable(ctx, c.tree, tablesIn(c.leaves), c.paths, c.source)
	if best == nil {
		if l, names := tablesBeside(ctx, c.place); l != nil {
			var other error
			if best, other = o.bestTable(ctx, l, names, c.paths, c.source); best != nil {
				best.leaf = ""
			}
			unread = cmp.Or(unread, other)
		}
	}
	if best == nil && unread != nil {
		return nil, unread
	}
	return best, ctx.Err()
}

func (o Options) namedTable(ctx context.Context, paths []string) (*classTable, error) {
	t, name, err := openFile(ctx, o.Labels, `table of labels; a spreadsheet saves one as "CSV UTF-8"`)
	if err != nil {
		return nil, err
	}
	found, err := readTable(ctx, t, name, paths, o.Columns)
	if err != nil {
		return nil, fmt.Errorf("labels %s: %w", t.origin(name), err)
	}
	return &classTable{found, t.origin(name), ""}, nil
}

// bestTable finds the table that names most images. unread is about one that would have been taken if its text could be read.
func (o Options) bestTable(ctx context.Context, t tree, names, paths []string, s *Source) (best *classTable, unread error) {
	for _, name := range names {
		found, err := readTable(ctx, t, name, paths, o.Columns)
		if bounded.Refused(err) {
			s.Notes = append(s.Notes, fmt.Sprintf("%s is not read as a table of classes: %v", t.origin(name), err))
		}
		if errors.Is(err, charset.ErrEncoding) {
			any := o.Columns
			any.Encoding = "x-user-defined" // in which all bytes are something
			if other, failed := readTable(ctx, t, name, paths, any); failed == nil && convincing(other) {
				unread = cmp.Or(unread, fmt.Errorf("labels %s: %w", t.origin(name), err))
			}
		}
		if err == nil && convincing(found) && (best == nil || found.Named > best.Named) {
			best = &classTable{found, t.origin(name), name}
		}
	}
	return best, unread
}

func readTable(ctx context.Context, t tree, name string, paths []string, c labels.Columns) (*labels.Table, error) {
	data, err := t.read(ctx, name, tableLimit)
	if err != nil {
		return nil, Reason(err)
	}
	found, err := labels.Read(data, paths, c)
	if errors.Is(err, charset.ErrEncoding) {
		err = fmt.Errorf("%w; %s", err, saveText)
	}
	return found, err
}

// saveText is what to do when a table's encoding is not known.
const saveText = `save it as "CSV UTF-8", or name its encoding: data import --label-encoding windows-1250, or another`

// convincing tells whether a table that nobody has named says what the classes are: most images have one, and several have the same.
func convincing(t *labels.Table) bool {
	different := map[string]bool{}
	for _, class := range t.Classes {
		if class != "" {
			different[class] = true
		}
	}
	return 2*t.Named >= len(t.Classes) && len(different) > 1 && 2*len(different) <= t.Named
}

var tableEndings = []string{".csv", ".tsv", ".txt"}

// tablesIn lists the files near the root that may be tables of labels. Where each image has a text of its own, there are too many.
func tablesIn(leaves []leaf) []string {
	const most = 16
	var names []string
	for _, l := range leaves {
		if slices.Contains(tableEndings, filetype.Ending(l.path)) && strings.Count(l.path, "/") <= 1 && l.size > 0 {
			names = append(names, l.path)
		}
	}
	slices.SortStableFunc(names, func(a, b string) int {
		return cmp.Compare(slices.Index(tableEndings, filetype.Ending(a)), slices.Index(tableEndings, filetype.Ending(b)))
	})
	return names[:min(most, len(names))]
}

// tablesBeside lists tables of usual names beside the folder of images: train.csv beside train/.
func tablesBeside(ctx context.Context, place string) (tree, []string) {
	parent, base := filepath.Split(filepath.Clean(place))
	if strings.Contains(place, "://") {
		var err error
		if parent, base, err = location.Split(place); err != nil {
			return nil, nil
		}
	} else if abs, err := filepath.Abs(place); err == nil {
		parent, base = filepath.Split(abs)
	}
	t, err := openTree(ctx, parent)
	if err != nil {
		return nil, nil
	}
	stem := strings.TrimSuffix(base, path.Ext(base))
	var names []string
	for _, name := range []string{stem + "%", stem + "_labels%", stem + "_annotations%", stem + "Labels%", "labels%"} {
		for _, ending := range tableEndings {
			name := strings.Replace(name, "%", ending, 1)
			if size, err := t.size(ctx, name); err == nil && size > 0 {
				names = append(names, name)
			}
		}
	}
	return t, names
}

// apply gives the images of a folder the classes of a table.
func (m *classTable) apply(c *contents, classes []string) error {
	if len(classes) == 0 {
		classes = tableClasses(m.Classes)
	}
	s, number := c.source, numbers(classes)
	for i, p := range c.paths {
		class := m.Classes[i]
		label, ok := number[ClassName(class)]
		if n, err := strconv.Atoi(class); !ok && err == nil && n >= 0 && n < len(classes) {
			label, ok = n, true // classes are named in the order of their numbers
		}
		switch {
		case class == "":
			s.Refused = append(s.Refused, Refusal{c.tree.origin(p), m.file + " has no class for it"})
		case !ok:
			return fmt.Errorf("%s: the class %q of %s is not among the %d that are named", m.file, class, p, len(classes))
		default:
			c.add(i, readable(p), label)
		}
	}
	s.Classes = classes
	if m.leaf != "" {
		ending := filetype.Ending(m.leaf)
		if s.Others[ending]--; s.Others[ending] == 0 {
			delete(s.Others, ending)
		}
	}
	s.Notes = append(s.Notes, fmt.Sprintf("the classes are those of %s, which names %d of %s", m.file, m.Named, plural.Count(len(c.paths), "image")))
	if m.Encoding != "" {
		s.Notes = append(s.Notes, fmt.Sprintf("%s is not UTF-8, and is read as %s; if that is wrong, %s", m.file, m.Encoding, saveText))
	}
	if m.Missing > 0 {
		s.Notes = append(s.Notes, fmt.Sprintf("%s of %s %s no image that is there",
			plural.Count(m.Missing, "row"), m.file, plural.Word(m.Missing, "names", "name")))
	}
	s.Notes = append(s.Notes, Lookalikes(classes)...)
	return nil
}

// tableClasses are the classes of a table: numbers by their size, else names in their order.
func tableClasses(of []string) []string {
	var classes []string
	allNumbers := true
	for _, class := range of {
		if class != "" {
			_, err := strconv.ParseUint(class, 10, 63)
			allNumbers = allNumbers && err == nil
			classes = append(classes, ClassName(class))
		}
	}
	slices.SortFunc(classes, func(a, b string) int {
		if allNumbers {
			x, _ := strconv.ParseUint(a, 10, 63)
			y, _ := strconv.ParseUint(b, 10, 63)
			return cmp.Or(cmp.Compare(x, y), cmp.Compare(a, b))
		}
		return cmp.Compare(a, b)
	})
	return slices.Compact(classes)
}
