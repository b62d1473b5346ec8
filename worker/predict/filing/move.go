package filing

import (
	"context"
	"os"
	"path/filepath"
	"slices"

	"pupil/internal/base/disk"
	"pupil/worker/predict/sidecar"
)

// delivery is a group with the path of its main file's copy.
type delivery struct {
	sidecar.Group
	to       string
	sidecars []string // as in entry
}

// target is the path of the copy of one of the group's files.
func (d delivery) target(suffix string) string {
	if suffix == d.Main {
		return d.to
	}
	return sidecar.Stem(d.to) + suffix
}

// arrived reports whether one of the group's files has a true copy.
func (d delivery) arrived(ctx context.Context, suffix string) (bool, error) {
	from, to := d.Stem+suffix, d.target(suffix)
	if info, err := os.Lstat(to); err != nil || !info.Mode().IsRegular() || sameFile(filepath.Dir(from), filepath.Dir(to)) {
		return false, nil // nothing, or only another way to the original
	}
	if sameFile(from, to) {
		return true, nil
	}
	want, err := checksum(ctx, from)
	if err != nil || slices.Contains(d.sidecars, want) {
		return err == nil, err
	}
	got, err := checksum(ctx, to)
	return got == want, err
}

// release removes the originals if all of them have arrived. The main file goes last, so that another run finds what an interrupted one leaves.
func (d delivery) release(ctx context.Context) (removed bool, err error) {
	gone := func(suffix string) bool { return !exists(d.Stem + suffix) }
	files := slices.Clone(d.Own)
	if len(slices.DeleteFunc(slices.Clone(d.Peers), gone)) == 0 {
		files = d.Companions()
	}
	slices.Reverse(files) // a raw file's sidecar is found through it
	files = slices.DeleteFunc(append(files, d.Main), gone)
	for _, suffix := range files {
		if ok, err := d.arrived(ctx, suffix); !ok {
			return false, err
		}
	}
	for _, suffix := range files {
		if err := disk.Remove(d.Stem + suffix); err != nil {
			return false, err
		}
	}
	return true, context.Cause(ctx)
}

// RemoveOriginals turns the sorting so far into a move. It compares each file with its copy first, and returns the images that it kept since they
// or their companions differ.
func (s *Sorter) RemoveOriginals(ctx context.Context, progress func(done, total int)) (kept []string, err error) {
	if err := s.sync(); err != nil {
		return nil, err
	}
	var links, files []delivery // a link can be compared only while its target is there
	for _, d := range s.delivered {
		if _, err := os.Readlink(d.Path()); err == nil {
			links = append(links, d)
		} else {
			files = append(files, d)
		}
	}
	for i, d := range append(links, files...) {
		removed, err := d.release(ctx)
		if err != nil {
			return kept, err
		}
		if !removed {
			kept = append(kept, d.Path())
		}
		progress(i+1, len(s.delivered))
	}
	return kept, nil
}

// sync makes the new paths outlast a power cut.
func (s *Sorter) sync() error {
	for folder := range s.unsynced {
		if err := disk.SyncFolder(folder); err != nil {
			return err
		}
	}
	clear(s.unsynced)
	return s.journal.file.Sync()
}

// refile moves the copies of a file to other folders, with the sidecars that they have by now, and returns all its paths.
func (s *Sorter) refile(ctx context.Context, paths, folders []string) ([]string, error) {
	wanted := s.paths(folders, filepath.Base(paths[0]))
	for _, path := range paths {
		g, err := s.index.Group(path)
		if err != nil {
			return nil, err
		}
		for _, to := range wanted[:len(folders)] {
			if err := s.deliver(ctx, delivery{Group: g, to: to}, true); err != nil {
				return nil, err
			}
		}
		if slices.Contains(wanted, path) {
			continue
		}
		if err := s.sync(); err != nil {
			return nil, err
		}
		if removed, err := (delivery{Group: g, to: wanted[0]}).release(ctx); err != nil {
			return nil, err
		} else if !removed {
			wanted = append(wanted, path)
		}
	}
	return wanted, nil
}
