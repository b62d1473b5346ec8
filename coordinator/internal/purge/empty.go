package purge

import (
	"os"
	"path/filepath"

	"pupil/internal/base/disk"
	"pupil/internal/base/system"
	"pupil/internal/job/wire"
	"pupil/storage/location"
)

// removeEmpty removes the folders that the plan has emptied, but never the coordinators' storage itself. A plan for all that is unused also takes the
// empty folders of runs and uploads that earlier releases have deleted.
func (p *Plan) removeEmpty() {
	root := location.LocalPath(p.root)
	for _, f := range p.folders {
		if path := location.LocalPath(f.bucket.URL()); path != "" && path != root {
			prune(path)
			for path = filepath.Dir(path); root != "" && path != root && system.Within(path, root); path = filepath.Dir(path) {
				removeIfEmpty(path)
			}
		}
	}
	if !p.defaults || root == "" {
		return
	}
	prune(filepath.Join(root, wire.InputsFolder))
	entries, _ := os.ReadDir(root)
	for _, e := range entries {
		if wire.CheckName("run", e.Name()) == nil {
			removeIfEmpty(filepath.Join(root, e.Name()))
		}
	}
}

// prune removes the folders without files from a tree.
func prune(path string) {
	entries, _ := os.ReadDir(path)
	for _, e := range entries {
		if e.IsDir() {
			prune(filepath.Join(path, e.Name()))
		}
	}
	removeIfEmpty(path)
}

func removeIfEmpty(path string) {
	if info, err := os.Lstat(path); err == nil && info.IsDir() {
		_ = disk.Remove(path) // this fails for a folder with contents, and for a mount point
	}
}
