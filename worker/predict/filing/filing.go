// Package filing sorts photos and clips into folders, with their raw files and sidecars.
//
// These may be somebody's only copies. So nothing is ever replaced, a file appears whole or not at all, and an original is removed only on request, after
// it has been compared with its copy. Files are recognised by their content, so a second run adds only what is missing.
package filing

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"pupil/internal/base/disk"
	"pupil/internal/base/system"
	"pupil/internal/data/video"
	"pupil/worker/predict/sidecar"
)

// Options say how files are sorted.
type Options struct {
	Link   bool // make hard links where possible, through which an edit changes the original
	Resort bool // move files whose answer has changed, unless a person has moved them
}

// Outcome is what happened to a file.
type Outcome int

// The first four leave a file in the folders that were asked for.
const (
	Linked Outcome = iota
	Copied
	Present   // it was there already
	Resorted  // see Options
	Outdated  // it stays where an earlier run has put it
	Corrected // a person has moved or edited it, and it stays so
)

// Result says where a file is.
type Result struct {
	Outcome Outcome
	Paths   []string
	Renamed bool     // its name was taken
	Differ  []string // companions that were not copied, because another version is there
}

// Sorter fills one folder. It is not safe for concurrent use.
type Sorter struct {
	options     Options
	named, root string // the folder as the user names it, and its real path
	index       *sidecar.Index
	journal     *journal
	contents    *contents
	work        string // for unfinished copies
	removeWork  func()
	unsynced    map[string]bool // folders
	delivered   []delivery
}

// Open creates or opens a folder to sort into. The index learns of the files that are added.
func Open(ctx context.Context, folder string, index *sidecar.Index, o Options) (s *Sorter, err error) {
	s = &Sorter{options: o, named: folder, index: index, unsynced: map[string]bool{}}
	if err := disk.MkdirAll(folder, 0o777); err != nil {
		return nil, err
	}
	if s.root, err = system.RealPath(folder); err != nil {
		return nil, err
	}
	if s.journal, err = openJournal(s.root); err != nil {
		return nil, err
	}
	if s.contents, err = scan(ctx, s.root); err == nil {
		s.work, s.removeWork, err = disk.WorkFolder(s.root)
	}
	if err != nil {
		return nil, errors.Join(err, s.journal.file.Close())
	}
	for name := range s.journal.originals { // a new file must not pass for an edit of a deleted one
		s.contents.reserve(name)
	}
	return s, nil
}

// Close flushes the folder to its disk, and unlocks it.
func (s *Sorter) Close() error {
	s.removeWork()
	return errors.Join(s.sync(), s.journal.file.Close())
}

// Add puts a file from outside into one or more subfolders, whose names come from Folders and may be joined by slashes.
func (s *Sorter) Add(ctx context.Context, file string, folders []string) (r Result, err error) {
	g, err := s.index.Group(file)
	if err != nil {
		return r, err
	}
	e, copies, err := s.lookUp(ctx, file)
	if err != nil {
		return r, err
	}
	if edited := existing(s.contents.byName[fold(e.Name)]); len(copies) == 0 && len(edited) > 0 {
		r = Result{Outcome: Corrected, Paths: edited}
	} else if r, err = s.place(ctx, g, &e, copies, folders); err != nil {
		return r, err
	} else if err = s.complete(ctx, g, &e, &r); err != nil {
		return r, err
	}
	s.delivered = append(s.delivered, delivery{g, r.Paths[0], e.Sidecars})
	for i, path := range r.Paths {
		r.Paths[i] = filepath.Join(s.named, path[len(s.root):])
	}
	return r, nil
}

// lookUp returns a file's entry and its sorted copies. The entry of a new file has no name. The same image under another name counts as another file.
func (s *Sorter) lookUp(ctx context.Context, file string) (e entry, copies []string, err error) {
	info, err := os.Stat(file)
	if err != nil {
		return e, nil, err
	}
	if e.Source, err = filepath.Abs(file); err != nil {
		return e, nil, err
	}
	if e.Sum, err = checksum(ctx, file); err != nil {
		return e, nil, err
	}
	if known, ok := s.journal.entries[e.key()]; ok {
		e = known
	}
	copies, err = s.contents.copies(ctx, info.Size(), e.Sum)
	return e, slices.DeleteFunc(copies, func(path string) bool {
		original, known := s.journal.originals[recorded(path)]
		return known && original != recorded(e.Source)
	}), err
}

// place decides on a file's paths, and notes in its entry what was not a person's choice.
func (s *Sorter) place(ctx context.Context, g sidecar.Group, e *entry, copies, folders []string) (r Result, err error) {
	if len(copies) == 0 {
		if e.Name == "" || e.Name != portable(e.Name) { // the journal's word is not taken for a path
			e.Name = s.contents.freeName(g)
		}
		e.Folders, e.Sidecars = folders, nil
		return Result{Outcome: Copied, Paths: s.paths(folders, e.Name), Renamed: e.Name != filepath.Base(g.Path())}, nil
	}
	interrupted := e.Name == ""
	e.Name = filepath.Base(copies[0])
	wanted, earlier := s.paths(folders, e.Name), s.paths(e.Folders, e.Name)
	switch {
	case interrupted && subset(copies, wanted):
		e.Folders = folders
		return Result{Outcome: Present, Paths: wanted}, nil
	case subset(copies, wanted) && subset(wanted, copies):
		return Result{Outcome: Present, Paths: wanted}, nil
	case !subset(earlier, copies) || !subset(copies, slices.Concat(earlier, wanted)) || len(earlier) == 0:
		return Result{Outcome: Corrected, Paths: copies}, nil
	case !s.options.Resort || !subset(existing(wanted), copies):
		return Result{Outcome: Outdated, Paths: copies}, nil
	}
	e.Folders = folders
	paths, err := s.refile(ctx, copies, folders)
	return Result{Outcome: Resorted, Paths: paths}, err
}

func subset(some, all []string) bool {
	return !slices.ContainsFunc(some, func(s string) bool { return !slices.Contains(all, s) })
}

func (s *Sorter) paths(folders []string, name string) (paths []string) {
	for _, folder := range folders {
		paths = append(paths, filepath.Join(s.root, filepath.FromSlash(folder), name))
	}
	return paths
}

// complete adds whatever is missing at the result's paths, and then records the entry.
func (s *Sorter) complete(ctx context.Context, g sidecar.Group, e *entry, r *Result) error {
	for _, path := range r.Paths {
		if r.Outcome == Copied && exists(path) {
			return fmt.Errorf("%s is in the way; move it, and run the command again", path)
		}
		if err := s.deliver(ctx, delivery{Group: g, to: path}, s.options.Link); err != nil {
			return err
		}
		s.contents.add(path, e.Sum)
	}
	if r.Outcome == Copied && sameFile(g.Path(), r.Paths[0]) {
		r.Outcome = Linked
	}
	for _, suffix := range g.Companions() {
		file := g.Stem + suffix
		ok, err := delivery{g, r.Paths[0], e.Sidecars}.arrived(ctx, suffix)
		if !ok {
			r.Differ = append(r.Differ, file)
		} else if sidecar.IsXMP(file) {
			var sum string
			if sum, err = checksum(ctx, file); !slices.Contains(e.Sidecars, sum) {
				e.Sidecars = append(e.Sidecars, sum)
			}
		}
		if err != nil {
			return err
		}
	}
	return s.journal.add(*e)
}

// deliver puts the files of a group that are not there yet. Sidecars are never linked, since programs edit them in place.
func (s *Sorter) deliver(ctx context.Context, d delivery, link bool) error {
	folder := filepath.Dir(d.to)
	for above := folder; len(above) >= len(s.root) && !s.unsynced[above]; above = filepath.Dir(above) {
		if info, err := os.Lstat(above); err == nil && !info.IsDir() {
			return fmt.Errorf("%s is a file or a link, not a folder; rename it, or sort into another folder", above)
		}
		if err := disk.MkdirAll(above, 0o777); err != nil {
			return err
		}
		s.unsynced[above] = true
	}
	for _, suffix := range append([]string{d.Main}, d.Companions()...) {
		to := d.target(suffix)
		if exists(to) {
			continue
		}
		if err := s.put(ctx, d.Stem+suffix, to, link && (suffix == d.Main || sidecar.IsRaw(to) || video.Named(to))); err != nil {
			return err
		}
		if err := s.index.Add(to); err != nil {
			return err
		}
	}
	return nil
}
