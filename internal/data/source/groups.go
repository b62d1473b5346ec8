package source

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"

	"pupil/augment/filetype"
	"pupil/internal/data/labelfile"
	"pupil/storage/labels"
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
// whose first parentheses match the group. named is the value of --labels.
func (t Tables) Groups(ctx context.Context, paths []string, rule, named string, c labels.Columns) ([]string, error) {
	groups, index := make([]string, len(paths)), labelfile.NewIndexBelow(t.root, paths)
	var from string
	var refused error
	for _, f := range t.files(ctx, named) {
		found, _, err := f.groups(ctx, index, c, rule)
		if err == nil {
			from = cmp.Or(from, f.String())
		} else if errors.Is(err, labelfile.ErrNoColumn) || errors.Is(err, labelfile.ErrAmbiguous) || f.String() == location.Redact(named) && isSheet(f.name) {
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
		return matchGroups(paths, rule)
	case isSheet(rule):
		return nil, fmt.Errorf("%w: %.200q is a file; give the name of its column, and put the file beside the images or pass it to --labels", ErrNoGroups, rule)
	case refused != nil:
		return nil, fmt.Errorf("%w: %w; give a column of a table, or %s", ErrNoGroups, refused, expression)
	}
	return nil, fmt.Errorf("%w: no table in or beside %s names its images; pass one with the column %.80q to --labels, or give %s",
		ErrNoGroups, location.Redact(t.place), rule, expression)
}

// groups is labelfile.ReadGroups. The user's column of images may be that of another table.
func (f file) groups(ctx context.Context, index *labelfile.Index, c labels.Columns, wanted string) (groups []string, header string, err error) {
	data, err := f.tree.read(ctx, f.name, tableLimit)
	if err != nil {
		return nil, "", Reason(err)
	} else if wanted == "" && !labelfile.MayHaveGroups(data) {
		return nil, "", labelfile.ErrNoColumn
	}
	groups, header, err = labelfile.ReadGroups(data, index, labelfile.Columns{Image: c.Image, Label: c.Label, Encoding: c.Encoding}, wanted)
	if err != nil && c.Image != "" && !errors.Is(err, labelfile.ErrNoColumn) {
		return labelfile.ReadGroups(data, index, labelfile.Columns{Label: c.Label, Encoding: c.Encoding}, wanted)
	}
	return groups, header, err
}

func matchGroups(paths []string, rule string) ([]string, error) {
	pattern, err := regexp.Compile(rule)
	if err != nil {
		return nil, fmt.Errorf("%.200s is neither a table's column nor a regular expression: %w", rule, err)
	} else if pattern.NumSubexp() == 0 {
		return nil, fmt.Errorf("%.200s captures nothing; put plain parentheses around the part of the path that names the group", rule)
	}
	groups, some := make([]string, len(paths)), false
	for i, p := range paths {
		if match := pattern.FindStringSubmatch(p); match != nil {
			groups[i] = cmp.Or(match[1:]...) // of alternatives, the one that has matched
		}
		some = some || groups[i] != ""
	}
	if !some && len(paths) > 0 {
		return nil, fmt.Errorf("%w: %.200s matches no path, such as %.200q; correct the expression", ErrNoGroups, rule, paths[0])
	}
	return groups, nil
}

// LikelyGroups returns a column whose header suggests groups, with its table and each image's cell. column is "" if there is none.
func (t Tables) LikelyGroups(ctx context.Context, paths []string, named string, c labels.Columns) (column, table string, groups []string) {
	const slack, row = 4 << 20, 1 << 10 // bytes; a larger table is about something else
	var index *labelfile.Index
	for _, f := range t.files(ctx, named) {
		if size, err := f.tree.size(ctx, f.name); err != nil || size > slack+row*int64(len(paths)) || !isSheet(f.name) && filetype.Ending(f.name) != ".parquet" {
			continue
		}
		if index == nil {
			index = labelfile.NewIndexBelow(t.root, paths)
		}
		if groups, column, err := f.groups(ctx, index, c, ""); err == nil {
			return column, f.String(), groups
		}
	}
	return "", "", nil
}
