package main

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"math"
	"os"
	"path/filepath"
	"slices"
)

// cut is a part of a set with a subfolder for each class. Its zero values leave nothing out.
type cut struct {
	From          string
	Classes       int    // the first so many
	Only, Without string // a class
	Skip, Each    int    // images of each class
	Share         float64

	As         string // the class that they all get
	Unlabelled bool
}

// folder returns the path of a set, or makes a folder of ground.yaml out of links to the sets' images.
func (g *ground) folder(name string) (string, error) {
	cuts, listed := g.Folders[name]
	if !listed {
		return g.set(name)
	}
	folder := filepath.Join(g.work, "folders", checksum(g.sets, cuts), name)
	if _, err := os.Stat(folder); err == nil {
		return folder, nil
	}
	part := fmt.Sprint(folder, "-", os.Getpid())
	for _, c := range cuts {
		from, err := g.set(c.From)
		if err == nil {
			err = c.link(from, part)
		}
		if err != nil {
			return "", err
		}
	}
	return folder, os.Rename(part, folder)
}

func (c cut) link(from, to string) error {
	classes, err := os.ReadDir(from)
	if err != nil {
		return err
	}
	classes = slices.DeleteFunc(classes, func(entry os.DirEntry) bool { return entry.Type().IsRegular() }) // A table may stand beside the folders.
	for _, class := range classes[:min(len(classes), cmp.Or(c.Classes, len(classes)))] {
		if c.Only != "" && class.Name() != c.Only || class.Name() == c.Without {
			continue
		}
		files, err := os.ReadDir(filepath.Join(from, class.Name()))
		if err != nil {
			return err
		}
		folder := filepath.Join(to, cmp.Or(c.As, class.Name()))
		if c.Unlabelled {
			folder = to
		}
		if err := os.MkdirAll(folder, 0o755); err != nil {
			return err
		}
		for _, file := range c.choose(files) {
			name := file.Name()
			if c.Unlabelled || c.As != "" { // a name might tell the class, or be taken in another
				name = checksum(class.Name(), name) + filepath.Ext(name)
			}
			if err := os.Symlink(filepath.Join(from, class.Name(), file.Name()), filepath.Join(folder, name)); err != nil {
				return err
			}
		}
	}
	return nil
}

// choose takes the cut's images of a class, in an order that is random but the same for all cuts.
func (c cut) choose(files []os.DirEntry) []os.DirEntry {
	slices.SortFunc(files, func(a, b os.DirEntry) int { return cmp.Compare(checksum(a.Name()), checksum(b.Name())) })
	files = files[min(c.Skip, len(files)):]
	return files[:min(len(files), cmp.Or(c.Each, int(math.Ceil(c.Share*float64(len(files)))), len(files)))]
}

func checksum(values ...any) string {
	return fmt.Sprintf("%08x", crc32.ChecksumIEEE(fmt.Appendln(nil, values...)))
}
