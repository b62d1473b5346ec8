package filing

import (
	"context"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"

	"pupil/augment/filetype"
	"pupil/worker/predict/sidecar"
)

// contents knows the files of a sorted folder, wherever a person has moved them. It reads only those of a size that is asked for.
type contents struct {
	unread map[int64][]string  // paths by size
	bySum  map[string][]string // of those that were read
	byName map[string][]string // by folded name
	stems  map[string]bool     // in use, folded
	last   map[string]int      // the number that a stem was last given
	given  map[string]string   // the stems chosen in this run, by the source's
}

func scan(ctx context.Context, root string) (*contents, error) {
	c := &contents{map[int64][]string{}, map[string][]string{}, map[string][]string{}, map[string]bool{}, map[string]int{}, map[string]string{}}
	return c, filepath.WalkDir(root, func(path string, e fs.DirEntry, err error) error {
		if err != nil || path == root {
			return err
		}
		if e.IsDir() && filetype.Leftover(e.Name()) { // such as a wastebasket
			return filepath.SkipDir
		}
		if !e.IsDir() {
			c.reserve(e.Name())
		}
		if info, err := e.Info(); err == nil && info.Mode().IsRegular() {
			name := fold(e.Name())
			c.unread[info.Size()], c.byName[name] = append(c.unread[info.Size()], path), append(c.byName[name], path)
		}
		return context.Cause(ctx)
	})
}

// reserve keeps other images from a name, and from adopting the file as their sidecar.
func (c *contents) reserve(name string) {
	stem := sidecar.Stem(fold(name))
	if c.stems[stem] = true; sidecar.IsXMP(name) {
		c.stems[sidecar.Stem(stem)] = true
	}
}

func (c *contents) add(path, sum string) {
	if name := fold(filepath.Base(path)); !slices.Contains(c.bySum[sum], path) {
		c.bySum[sum], c.byName[name] = append(c.bySum[sum], path), append(c.byName[name], path)
		c.reserve(name)
	}
}

// copies lists the files with some content.
func (c *contents) copies(ctx context.Context, size int64, sum string) ([]string, error) {
	for _, path := range existing(c.unread[size]) {
		s, err := checksum(ctx, path)
		if err != nil {
			return nil, err
		}
		c.add(path, s)
	}
	delete(c.unread, size)
	return existing(c.bySum[sum]), nil
}

func existing(paths []string) []string {
	return slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(paths))), func(path string) bool { return !exists(path) })
}

// freeName returns a name that no folder has, so that a person can move the file to any. Peers, such as x.jpg and x.mov, keep a common stem.
func (c *contents) freeName(g sidecar.Group) string {
	if stem, ok := c.given[g.Stem]; ok && c.byName[fold(stem+g.Main)] == nil {
		return stem + g.Main
	}
	_, own := filepath.Split(g.Stem)
	own = shorten(own)
	stem := own
	for c.stems[fold(stem)] {
		c.last[own]++
		stem = fmt.Sprint(own, "-", c.last[own]+1)
	}
	c.given[g.Stem] = stem
	return stem + g.Main
}
