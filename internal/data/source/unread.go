package source

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"pupil/augment/filetype"
	"pupil/internal/data/annotation"
	"pupil/internal/data/labelfile"
)

// This file accounts for the files next to masks or boxes.

func except(files, used []annotation.File) []annotation.File {
	read := map[annotation.File]bool{}
	for _, f := range used {
		read[f] = true
	}
	return slices.DeleteFunc(slices.Clone(files), func(f annotation.File) bool { return read[f] })
}

// usedFiles takes the files that were read off the count of unread ones.
func (c *contents) usedFiles(files []annotation.File) {
	for _, f := range files {
		if f.Folder == (annotated{c.tree}) {
			c.used(filetype.Ending(f.Path), 1)
		}
	}
}

var (
	// annotationEndings are those of files in which tools save masks or boxes.
	annotationEndings = slices.Concat(tableEndings, spreadsheets, strings.Fields(".geojson .mat .npy .npz .h5 .hdf5 .nii .nrrd .tfrecord .record .roi .svg"))
	documentation     = regexp.MustCompile(`(?i)readme|licen[cs]e|copying|requirements|citation|^~\$`)
)

// notePassedOver names the files that may have annotations, but were not read. Those of one kind in one folder are named together.
func (c *contents) notePassedOver(files []annotation.File) {
	const most = 12
	var kinds []string
	byKind := map[string][]annotation.File{}
	for _, f := range files {
		ending, base := filetype.Ending(f.Path), path.Base(f.Path)
		if f.Size == 0 || !slices.Contains(annotationEndings, ending) || documentation.MatchString(base) || annotation.IsList(base) {
			continue
		}
		kind := path.Dir(f.Path) + "/" + ending
		if byKind[kind] == nil {
			kinds = append(kinds, kind)
		}
		byKind[kind] = append(byKind[kind], f)
	}
	var names []string
	for _, kind := range kinds[:min(most, len(kinds))] {
		if all := byKind[kind]; len(all) > 3 {
			names = append(names, fmt.Sprintf("%d files such as %s", len(all), all[0]))
		} else {
			for _, f := range all {
				names = append(names, f.String())
			}
		}
	}
	if len(kinds) > most {
		names = append(names, fmt.Sprintf("files in %d more places", len(kinds)-most))
	}
	for group := range slices.Chunk(names, 3) {
		c.note("not read as annotations: %s", strings.Join(group, ", "))
	}
	if names != nil {
		c.note("%s; convert others, or name a file with --labels", labelfile.BoxFormats)
	}
}
