package source

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"

	"pupil/augment/filetype"
	"pupil/internal/base/bounded"
	"pupil/internal/base/charset"
	"pupil/internal/base/subset"
	"pupil/internal/data/imagefile"
	"pupil/internal/data/labelfile"
	"pupil/internal/data/spelling"
	"pupil/storage/location"
)

// ErrNoGroups means that a rule gives no image a group.
var ErrNoGroups = errors.New("no image has a group")

// Tables is where a table about the images of a place may be.
type Tables struct {
	place  string
	root   string // the origin of the images' folder
	inside []file
}

// tables lists the files of a folder that may have a column of groups.
func (c *contents) tables() []file {
	return slices.DeleteFunc(c.labelFiles(), func(f file) bool { return !isSheet(f.name) && !f.likely() })
}

func isSheet(name string) bool {
	return slices.Contains([]string{".csv", ".tsv", ".jsonl", workbook}, filetype.Ending(name))
}

// files lists the file that --labels names, then the tables among the images, and then those beside their folder.
func (t Tables) files(ctx context.Context, named string) (files []file) {
	const most = 8 // beside the folder
	if named != "" && !slices.Contains([]string{Folders, Subfolders, Names, None}, named) {
		if tree, name, err := openFile(ctx, named, "table"); err == nil { // else it is a folder of annotations
			files = append(files, file{tree: tree, name: name})
		}
	}
	files = append(files, t.inside...)
	parent, base, ok := above(t.place)
	tree, err := openTree(ctx, parent)
	if !ok || err != nil {
		return files
	}
	beside := existing(ctx, tree, "", []string{withoutEnding(base), "labels", "metadata", "groups"}, ".csv", ".tsv", workbook)
	entries, _ := os.ReadDir(parent) // a bucket may be too large to list
	for _, e := range entries {
		if isSheet(e.Name()) && e.Type().IsRegular() && len(beside) < most {
			beside = append(beside, file{tree: tree, name: e.Name()})
		}
	}
	for _, f := range beside {
		if !slices.ContainsFunc(files, func(other file) bool { return absolute(other.String()) == absolute(f.String()) }) {
			files = append(files, f)
		}
	}
	return files
}

// Groups returns the group of each image, given by its path below the place. The rule is a column of a table, or else a regular expression on the path
// whose first parentheses match the group. named is the value of --labels. Like labelfile.ReadGroups, it may return groups with a charset.ErrEncoding.
func (t Tables) Groups(ctx context.Context, paths []string, rule, named string, c labelfile.Columns) ([]string, error) {
	groups, index := make([]string, len(paths)), labelfile.NewIndex(t.root, paths)
	var from string
	var refused error
	for _, f := range t.files(ctx, named) {
		found, err := f.groups(ctx, index, c, rule)
		if err == nil {
			from = cmp.Or(from, f.String())
		} else if found != nil {
			return found, fmt.Errorf("%s: %w", f, err)
		} else if errors.Is(err, charset.ErrEncoding) || errors.Is(err, labelfile.ErrNoColumn) || errors.Is(err, labelfile.ErrAmbiguous) || errors.Is(err, bounded.ErrTooLarge) ||
			f.String() == location.Redact(named) && isSheet(f.name) {
			refused = cmp.Or(refused, fmt.Errorf("%s: %w", f, err))
		}
		for i, group := range found { // each split may have a table
			groups[i] = cmp.Or(groups[i], group)
		}
		if !slices.Contains(groups, "") {
			break
		}
	}
	const expression = "a regular expression with the group in parentheses, such as '([^/_]+)_[^/]*$' for P17_left.jpg"
	switch {
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case slices.ContainsFunc(groups, func(group string) bool { return group != "" }):
		return groups, nil
	case from != "":
		return nil, fmt.Errorf("%w: the column %.80q of %s is empty; fill it in, or name another", ErrNoGroups, rule, from)
	case strings.Contains(rule, "("):
		return MatchGroups(paths, rule)
	case isSheet(rule):
		return nil, fmt.Errorf("%w: %.200q is a file; give the name of its column, and put the file beside the images or pass it to --labels", ErrNoGroups, rule)
	case refused != nil:
		return nil, fmt.Errorf("%w: %w; give a column of a table, or %s", ErrNoGroups, refused, expression)
	}
	return nil, fmt.Errorf("%w: no table in or beside %s names its images; pass one with the column %.80q to --labels, or give %s",
		ErrNoGroups, location.Redact(t.place), rule, expression)
}

// groups is labelfile.ReadGroups.
func (f file) groups(ctx context.Context, index *labelfile.Index, c labelfile.Columns, wanted string) ([]string, error) {
	return readTable(ctx, f, c, func(data []byte, c labelfile.Columns) ([]string, error) {
		return labelfile.ReadGroups(data, index, c, wanted)
	})
}

// readTable reads a table with the user's column of images, or else with one that is detected, since the user's may be that of another table.
func readTable(ctx context.Context, f file, c labelfile.Columns, read func([]byte, labelfile.Columns) ([]string, error)) ([]string, error) {
	data, err := f.tree.read(ctx, f.name, groupsLimit)
	if err != nil {
		return nil, imagefile.Reason(err)
	}
	found, err := read(data, labelfile.Columns{Image: c.Image, Label: c.Label, Encoding: c.Encoding})
	if err != nil && found == nil && c.Image != "" && !errors.Is(err, labelfile.ErrNoColumn) {
		return read(data, labelfile.Columns{Label: c.Label, Encoding: c.Encoding})
	}
	return found, err
}

// MatchGroups returns what the first parentheses of a regular expression match in each path.
func MatchGroups(paths []string, rule string) ([]string, error) {
	pattern, err := regexp.Compile(rule)
	if err != nil {
		return nil, fmt.Errorf("%.200s is neither a table's column nor a regular expression: %w", rule, err)
	} else if pattern.NumSubexp() == 0 {
		return nil, fmt.Errorf("%.200s captures nothing; put plain parentheses around the part of the path that names the group", rule)
	}
	groups, some := make([]string, len(paths)), false
	for i, p := range paths {
		if match := pattern.FindStringSubmatch(p); match != nil {
			groups[i] = spelling.Group(cmp.Or(match[1:]...)) // of alternatives, the one that has matched
		}
		some = some || groups[i] != ""
	}
	if !some && len(paths) > 0 {
		return nil, fmt.Errorf("%w: %.200s matches no path, such as %.200q; correct the expression", ErrNoGroups, rule, paths[0])
	}
	return groups, nil
}

// Likely is a rule that seems to give images their groups.
type Likely struct {
	Rule   string
	Where  string   // for people
	Groups []string // by path

	Unreadable error // the charset.ErrEncoding that makes them unusable
}

// LikelyGroups yields the columns whose headers and cells suggest groups, the likeliest first, and then the words in most paths that do. An error is about a
// table that is too large to tell, or whose names of images are unreadable.
func (t Tables) LikelyGroups(ctx context.Context, paths []string, named string, c labelfile.Columns) iter.Seq2[Likely, error] {
	index := sync.OnceValue(func() *labelfile.Index { return labelfile.NewIndex(t.root, paths) })
	return func(yield func(Likely, error) bool) {
		for _, f := range t.files(ctx, named) {
			if !f.mayHaveGroups(ctx, len(paths)) {
				continue
			}
			columns, err := readTable(ctx, f, c, func(data []byte, c labelfile.Columns) ([]string, error) {
				return labelfile.GroupColumns(data, index(), c)
			})
			if (errors.Is(err, bounded.ErrTooLarge) || errors.Is(err, charset.ErrEncoding)) && !yield(Likely{}, fmt.Errorf("%s: %w", f, err)) {
				return
			}
			for _, column := range columns {
				groups, err := t.Groups(ctx, paths, column, named, c)
				if groups != nil && labelfile.LookLikeGroups(column, groups) && !yield(Likely{column, fmt.Sprintf("the column %.40q of %s", column, f), groups, err}, nil) {
					return
				}
			}
		}
		for _, word := range labelfile.NumberedIn(subset.Spread(paths, 100)) {
			rule := labelfile.Numbered(word)
			groups, err := MatchGroups(paths, rule)
			if err == nil && labelfile.LookLikeGroups(word, groups) && !yield(Likely{rule, fmt.Sprintf("the number after %q in their paths", word), groups, nil}, nil) {
				return
			}
		}
	}
}

// mayHaveGroups rules out most files that are no table of the groups of so many images, by their names and beginnings.
func (f file) mayHaveGroups(ctx context.Context, images int) bool {
	const slack, row, begin = 4 << 20, 1 << 10, 4096 // bytes
	size, err := f.tree.size(ctx, f.name)
	if err != nil || !isSheet(f.name) && filetype.Ending(f.name) != ".parquet" {
		return false
	}
	head, err := annotated{f.tree}.Head(ctx, f.name, min(size, begin))
	return err == nil && labelfile.MayHaveGroups(head, size > slack+row*int64(images))
}
