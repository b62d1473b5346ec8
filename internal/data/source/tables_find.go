package source

import (
	"cmp"
	"context"
	"path"
	"regexp"
	"slices"
	"strings"

	"pupil/augment/filetype"
	"pupil/internal/data/splitname"
)

// file is a file that may have labels.
type file struct {
	tree   tree
	name   string
	inside bool // the tree is that of the images
}

func (f file) String() string { return f.tree.origin(f.name) }

const workbook = ".xlsx"

// What label files are called, the likeliest endings first.
var (
	tableEndings = []string{".csv", ".tsv", ".jsonl", ".ndjson", ".manifest", ".labels", ".txt", ".json", ".xml", ".parquet", ".lst", workbook}
	spreadsheets = []string{".xls", ".ods", ".numbers"} // that are not read
	labelName    = regexp.MustCompile(`(?i)label|class|annot|truth`)
	predictions  = regexp.MustCompile(`(?i)submission|predict`)
	listName     = regexp.MustCompile(`(?i)^(synsets|_?classes|class_?(names|list|indices|map)|categories|names|labels|label_?(names|list|\w*map)|id2label)\.(txt|json|csv|names)$`)
)

// likely reports whether a file is worth a note even if it names none of the images.
func (f file) likely() bool {
	base := path.Base(f.name)
	return !listName.MatchString(base) && (labelName.MatchString(base) || slices.Index(tableEndings, filetype.Ending(base)) < slices.Index(tableEndings, ".txt")) ||
		slices.Contains(spreadsheets, filetype.Ending(base)) || strings.EqualFold(base, "labels.csv") || strings.EqualFold(base, "labels.json")
}

// splitInPath is the split that a file or the nearest of its folders is named after, or "" if there is none.
func splitInPath(name string) string {
	for _, element := range slices.Backward(strings.Split(withoutEnding(name), "/")) {
		if split, _ := splitname.Of(element); split != "" {
			return split
		}
	}
	return ""
}

// labelFiles lists the files that may have labels, those near the root first.
func (c *contents) labelFiles() (files []file) {
	const most = 256
	endings := slices.Concat(tableEndings, spreadsheets)
	for _, l := range c.leaves {
		lock := strings.HasPrefix(path.Base(l.path), "~$") // of a workbook that is open in Excel
		if !lock && !l.sidecar && !l.set && l.size > 0 && slices.Contains(endings, filetype.Ending(l.path)) {
			files = append(files, file{c.tree, l.path, true})
		}
	}
	slices.SortStableFunc(files, func(a, b file) int {
		return cmp.Or(cmp.Compare(strings.Count(a.name, "/"), strings.Count(b.name, "/")),
			cmp.Compare(slices.Index(endings, filetype.Ending(a.name)), slices.Index(endings, filetype.Ending(b.name))))
	})
	return files[:min(most, len(files))]
}

// siblingLabelFiles lists files of usual names next to a folder without classes, such as train.csv next to train/.
func (c *contents) siblingLabelFiles(ctx context.Context) []file {
	if tops, _ := c.tops(); len(tops) > 1 {
		return nil
	}
	parent, base, ok := above(c.place)
	if !ok {
		return nil
	}
	t, err := openTree(ctx, parent)
	if err != nil {
		return nil
	}
	stem := withoutEnding(base)
	stems := []string{stem, stem + "_labels", stem + "_annotations", stem + "Labels", "labels", "metadata"}
	if split, _ := splitname.Of(stem); split != "" && split != stem {
		stems = append(stems, split)
	}
	return existing(ctx, t, "", stems, ".csv", ".tsv", ".txt", ".json", ".jsonl", workbook)
}

// existing lists those files of a folder that are there.
func existing(ctx context.Context, t tree, folder string, stems []string, endings ...string) (files []file) {
	for _, stem := range stems {
		for _, ending := range endings {
			if size, err := t.size(ctx, path.Join(folder, stem+ending)); err == nil && size > 0 {
				files = append(files, file{tree: t, name: path.Join(folder, stem+ending)})
			}
		}
	}
	return files
}

// nameLists lists the files that may have the names of a table's classes.
func (c *contents) nameLists(ctx context.Context, table file) []file {
	files := slices.DeleteFunc(c.labelFiles(), func(f file) bool { return !listName.MatchString(path.Base(f.name)) })
	if table.inside {
		return files
	}
	return append(files, existing(ctx, table.tree, path.Dir(table.name), []string{"synsets", "classes", "labels"}, ".txt")...)
}
