package source

import (
	"context"
	"iter"
	"path"

	"pupil/augment/filetype"
)

// An Image takes over ten times the memory of its path. A command that only goes through a million images therefore asks for runs of them.

// Run is the files that follow an image in its folder, and have its label.
type Run struct {
	Paths []string // below the place
	tree  tree
}

// Origin is the Image.Origin of one of the Paths.
func (r *Run) Origin(path string) string { return r.tree.origin(path) }

// Reader returns the Image.Read of one of the Paths.
func (r *Run) Reader(path string) func(context.Context) ([]byte, error) {
	return converted(shown(r.tree, path))
}

// runs yields the images of a view that need an Image, each with the number of those after it that it stands for. That is 0 unless the contents are brief.
// same reports whether two images of a folder get the same label.
func (c *contents) runs(same func(a, b int) bool) iter.Seq2[int, int] {
	// A table may say more than the label, and the other two kinds of image are renamed.
	plain := func(at int) bool { return c.table == nil && c.raw[at] == c.full[at] && !filetype.PhoneName(c.raw[at]) }
	joins := func(first, i int) bool {
		a, b := c.at[first], c.at[i]
		here, _ := path.Split(c.raw[a])
		there, _ := path.Split(c.raw[b])
		return b-a == i-first && here == there && plain(b) && same(first, i)
	}
	return func(yield func(int, int) bool) {
		for first, end := 0, 0; first < len(c.at); first = end {
			end++
			for joinable := c.brief && plain(c.at[first]); joinable && end < len(c.at) && joins(first, end); {
				end++
			}
			if !yield(first, end-first-1) {
				return
			}
		}
	}
}

// addRun is add for what runs yields.
func (c *contents) addRun(i, more int, name string, label int) {
	c.add(i, name, label)
	c.source.Images[len(c.source.Images)-1].more = more
}
