package hub

import (
	"cmp"
	"crypto/rand"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"pupil/internal/base/disk"
	"pupil/internal/base/system"
)

// Each download has its own file, ETAG.pupil-RANDOM.incomplete, because locks do not exclude other machines on Lustre, GPFS and some NFS mounts.
const ownMark, incomplete = ".pupil-", ".incomplete"

// stopped ends the name of a download that nobody writes to any more.
const stopped = ownMark + "stopped" + incomplete

// partial is an unfinished download of a blob.
type partial struct {
	fs.FileInfo
	path string
	ours bool // Pupil's, or the one file that earlier clients share
}

// partials returns a blob's unfinished downloads, the longest first.
func (c cache) partials(etag string) (all []partial) {
	entries, _ := os.ReadDir(c.blob(""))
	for _, e := range entries {
		rest, ok := strings.CutPrefix(e.Name(), etag)
		if !ok || !strings.HasSuffix(rest, incomplete) {
			continue
		}
		if info, err := system.StatGrowing(c.blob(e.Name())); err == nil {
			all = append(all, partial{info, c.blob(e.Name()), rest == incomplete || strings.HasPrefix(rest, ownMark)})
		}
	}
	slices.SortFunc(all, func(a, b partial) int { return cmp.Compare(b.Size(), a.Size()) })
	return all
}

// ownPartials returns those that Pupil may continue or remove.
func (c cache) ownPartials(etag string) []partial {
	return slices.DeleteFunc(c.partials(etag), func(p partial) bool { return !p.ours })
}

// resume returns the path of a new download that continues the longest earlier one. It copies that file, unless its writer has certainly stopped or the disk
// has no room for both.
func (s *Snapshot) resume(m metadata) (string, error) {
	path := s.cache.blob(m.etag + ownMark + rand.Text()[:8] + incomplete)
	for _, p := range s.cache.ownPartials(m.etag) {
		take := strings.HasSuffix(p.path, stopped) || time.Since(p.ModTime()) > time.Hour || disk.CheckRoom(p.path, max(m.size, p.Size())) != nil
		if take && disk.Rename(p.path, path) == nil {
			break
		}
		if from, err := system.Open(p.path); err == nil {
			err = disk.Write(path, 0o666, func(w io.Writer) error {
				_, err := io.Copy(w, from)
				return err
			})
			return path, errors.Join(err, from.Close())
		}
	}
	return path, nil
}

// Stored is a model in the shared cache that Pupil has used.
type Stored struct {
	Folder     string
	Linked     []string // paths of its files among the blobs that all models share
	Unfinished []string // paths of Pupil's partial downloads
	Busy       bool     // one of them may still be running
}

// Stored lists the cached models that Pupil has used. It makes no request.
func (c *Client) Stored() (all []Stored) {
	used, _ := os.ReadDir(c.State)
	for _, model := range used {
		repo := newCache(c, strings.TrimPrefix(model.Name(), "models--"))
		s := Stored{Folder: repo.shared}
		blobs, _ := os.ReadDir(filepath.Join(s.Folder, "blobs"))
		for _, blob := range blobs {
			if blob.Type()&os.ModeSymlink == 0 {
				continue
			}
			if path, err := filepath.EvalSymlinks(filepath.Join(s.Folder, "blobs", blob.Name())); err == nil {
				s.Linked = append(s.Linked, path)
			}
		}
		for _, p := range repo.partials("") {
			if etag, _, ours := strings.Cut(p.Name(), ownMark); ours {
				s.Unfinished = append(s.Unfinished, p.path)
				s.Busy = s.Busy || time.Since(p.ModTime()) < c.patience() || disk.InUse(filepath.Join(repo.locks, etag+".lock"))
			}
		}
		all = append(all, s)
	}
	return all
}

// RemoveStopped removes the downloads that have failed or were interrupted, and returns how many bytes they had.
func (c *Client) RemoveStopped() (bytes int64) {
	for _, s := range c.Stored() {
		for _, path := range s.Unfinished {
			if size, _ := disk.Measure(path); (!s.Busy || strings.HasSuffix(path, stopped)) && disk.Remove(path) == nil {
				bytes += size
			}
		}
	}
	return bytes
}
