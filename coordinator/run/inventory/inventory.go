// Package inventory finds what Pupil keeps on a machine and can make again, and frees it. It knows Pupil's files by their names, and touches no others.
package inventory

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"pupil/internal/base/disk"
	"pupil/internal/base/system"
	"pupil/internal/learn/featurecache"
	"pupil/internal/zoo/hub"
	"pupil/storage/diskcache"
)

// The kinds of items.
const (
	Features  = "features"
	Blocks    = "blocks"
	Teacher   = "teacher"
	Stored    = "stored"
	Leftovers = "leftovers"
	Models    = "models" // never freed: Python may use them too, or the user may have put them there
)

// Kinds lists them all.
var Kinds = []string{Features, Blocks, Teacher, Stored, Leftovers, Models}

// Item is the files of one kind in one folder.
type Item struct {
	Kind     string    `json:"kind"`
	Path     string    `json:"path"`
	Bytes    int64     `json:"bytes"` // before any were freed
	Modified time.Time `json:"modified"`
	InUse    bool      `json:"in_use"`
	Freed    int64     `json:"freed"` // bytes
	Linked   bool      `json:"-"`     // it is a model whose folder has only links to its large files

	files []string
}

// Freeable reports whether Free deletes anything.
func (i *Item) Freeable() bool { return !i.InUse && i.Kind != Models }

// Free deletes the item's files that are at least as old as age.
func (i *Item) Free(ctx context.Context, age time.Duration) (failed error) {
	i.InUse = i.InUse || i.Kind != Leftovers && disk.InUse(i.Path) // a process may have started since the search
	if !i.Freeable() {
		return nil
	}
	for _, path := range i.files {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		bytes, changed := disk.Measure(path)
		if age > 0 && time.Since(changed) < age {
			continue
		}
		if err := disk.RemoveAll(path); err != nil {
			failed = cmp.Or(failed, err)
		} else {
			i.Freed += bytes
		}
	}
	if i.Kind == Stored {
		_ = disk.Remove(i.Path) // only if it is empty
	}
	return failed
}

var (
	piece       = regexp.MustCompile(`[0-9a-f]{16}.*\.piece$|^\.tmp-[A-Z2-7]{26}$`)
	outputs     = regexp.MustCompile(`^(views|teacher)-[0-9a-f]{32}-.*\.piece$`)
	cachePart   = regexp.MustCompile(`^[0-9a-f]{2}([0-9a-f]{30})?$`) // the short ones, with pieces, are of 77ab16e
	storeFolder = regexp.MustCompile(`^[0-9a-f]{32}$`)
	pack        = regexp.MustCompile(`^[0-9a-f]{64}\.f(16|32)$`)
)

type finder struct {
	items []*Item
	seen  map[string]bool // files, since folders can overlap
}

// Find lists the user's caches, and what is in some folders down to a depth.
func Find(ctx context.Context, folders []string, depth int) ([]*Item, error) {
	f := finder{items: []*Item{}, seen: map[string]bool{}}
	features := resolve(cmp.Or(os.Getenv(featurecache.FolderVariable), diskcache.DefaultFolder("features")))
	var entries []string
	for _, part := range matching(features, cachePart, fs.ModeDir) {
		entries = slices.Concat(entries, matching(part, piece, 0), matching(part, pack, 0))
	}
	f.add(Features, features, entries, disk.InUse(features))
	f.addCache(Blocks, resolve(cmp.Or(os.Getenv("PUPIL_CACHE_DIR"), diskcache.DefaultFolder("blocks"))), piece)
	f.addCache(Teacher, resolve(diskcache.DefaultFolder("teacher")), piece)
	f.addLeftovers(resolve(os.TempDir()))
	for _, folder := range folders {
		f.search(ctx, resolve(folder), depth)
	}
	err := f.addModels()
	return f.items, errors.Join(ctx.Err(), err)
}

func (f *finder) addModels() error {
	torchvision := diskcache.DefaultFolder("weights")
	f.add(Models, torchvision, []string{torchvision}, false)
	client, err := hub.FromEnvironment()
	if err != nil {
		return err
	}
	for _, s := range client.Stored() {
		unfinished := f.add(Leftovers, s.Folder, s.Unfinished, s.Busy)
		model := f.add(Models, s.Folder, append(s.Linked, s.Folder), false)
		model.Bytes, model.Linked = model.Bytes-unfinished.Bytes, len(s.Linked) > 0
	}
	return nil
}

// search follows no links, and enters no hidden folders.
func (f *finder) search(ctx context.Context, folder string, depth int) {
	f.addLeftovers(folder)
	f.addCache(Teacher, folder, outputs)
	if storeFolder.MatchString(filepath.Base(folder)) {
		f.addCache(Stored, folder, pack)
	}
	entries, _ := os.ReadDir(folder)
	for _, e := range entries {
		if e.IsDir() && depth > 0 && ctx.Err() == nil && !strings.HasPrefix(e.Name(), ".") {
			f.search(ctx, filepath.Join(folder, e.Name()), depth-1)
		}
	}
}

func (f *finder) addLeftovers(folder string) {
	abandoned, live := disk.Leftovers(folder)
	f.add(Leftovers, folder, abandoned, false)
	f.add(Leftovers, folder, live, true)
}

func (f *finder) addCache(kind, folder string, names *regexp.Regexp) {
	if files := matching(folder, names, 0); len(files) > 0 {
		f.add(kind, folder, files, disk.InUse(folder) || disk.InUse(filepath.Dir(folder)))
	}
}

// add lists an item, unless none of its files is both there and new.
func (f *finder) add(kind, folder string, files []string, inUse bool) *Item {
	item := &Item{Kind: kind, Path: folder, InUse: inUse}
	for _, path := range files {
		bytes, changed := disk.Measure(path)
		if f.seen[path] || changed.IsZero() {
			continue
		}
		f.seen[path] = true
		item.files, item.Bytes = append(item.files, path), item.Bytes+bytes
		if changed.After(item.Modified) {
			item.Modified = changed
		}
	}
	if len(item.files) > 0 {
		f.items = append(f.items, item)
	}
	return item
}

// matching returns the paths of a folder's entries that have such names and a type; 0 is a regular file.
func matching(folder string, names *regexp.Regexp, mode fs.FileMode) (paths []string) {
	entries, _ := os.ReadDir(folder)
	for _, e := range entries {
		if e.Type() == mode && names.MatchString(e.Name()) {
			paths = append(paths, filepath.Join(folder, e.Name()))
		}
	}
	return paths
}

// resolve gives a folder one name, however it was reached.
func resolve(path string) string {
	absolute, _ := filepath.Abs(path)
	target, _ := system.RealPath(absolute)
	return cmp.Or(target, path)
}
