package hub

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"strings"
	"time"

	"pupil/internal/base/disk"
	"pupil/internal/base/system"
	"pupil/internal/zoo/hubref"
)

// cache is one repository's files, in the folder shared with Python and in Pupil's own. Either may be read-only, so writes that only save time are allowed
// to fail.
type cache struct{ shared, locks, own string }

func newCache(c *Client, repo string) cache {
	name := "models--" + strings.ReplaceAll(repo, "/", "--")
	return cache{shared: filepath.Join(c.Cache, name), locks: filepath.Join(c.Cache, ".locks", name), own: filepath.Join(c.State, name)}
}

func (c cache) blob(etag string) string { return filepath.Join(c.shared, "blobs", etag) }

func (c cache) pointer(commit, file string) string {
	return filepath.Join(c.shared, "snapshots", commit, filepath.FromSlash(file))
}

func (c cache) absent(commit, file string) string {
	return filepath.Join(c.shared, ".no_exist", commit, filepath.FromSlash(file))
}

func (c cache) ref(branch string) string {
	return filepath.Join(c.shared, "refs", filepath.FromSlash(branch))
}

// readRef is the commit that a branch or a tag last had; "": not known.
func (c cache) readRef(branch string) string {
	data, _ := readSmall(c.ref(branch), 64)
	if commit := strings.TrimSpace(string(data)); hubref.IsCommit(commit) {
		return commit
	}
	return ""
}

// writable reports whether files can be added.
func (c cache) writable() bool {
	path, err := disk.Temporary(filepath.Join(c.shared, disk.TemporaryPrefix), 0o666, false, disk.Bytes([]byte{0}))
	return err == nil && disk.Remove(path) == nil
}

// link makes a blob a file of a snapshot. Without symbolic links, as on most of Windows, the blob is moved there.
func (c cache) link(etag, pointer string) error {
	folder := filepath.Dir(pointer)
	target, err := filepath.Rel(folder, c.blob(etag))
	if err != nil {
		return err
	}
	if old, err := os.Readlink(pointer); err == nil && old == target {
		return nil
	}
	if err := disk.MkdirAll(folder, 0o777); err != nil {
		return err
	}
	if err := disk.Remove(pointer); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := os.Symlink(target, pointer); err == nil && exists(pointer) || errors.Is(err, fs.ErrExist) { // Wine only pretends to link
		return nil
	}
	return disk.Rename(c.blob(etag), pointer)
}

func (c cache) readListing(commit string) *listing {
	var l listing
	if !readJSON(filepath.Join(c.own, commit+".json"), &l) || l.Commit != commit {
		return nil
	}
	return &l
}

func (c cache) writeListing(l *listing) { writeJSON(filepath.Join(c.own, l.Commit+".json"), l) }

// note returns the path of a file in Pupil's own folder.
func (c cache) note(kind, about string) string {
	return filepath.Join(c.own, fmt.Sprintf("%s-%x.json", kind, sha256.Sum256([]byte(about))))
}

// sinceAsked is how long ago the hub was last asked about a branch, whether it answered or not.
func (c cache) sinceAsked(branch string) time.Duration {
	var asked time.Time
	if !readJSON(c.note("asked", c.ref(branch)), &asked) || time.Since(asked) < 0 {
		return math.MaxInt64
	}
	return time.Since(asked)
}

func (c cache) markAsked(branch string) { writeJSON(c.note("asked", c.ref(branch)), time.Now()) }

func readJSON(path string, value any) bool {
	data, err := readSmall(path, maxListing)
	return err == nil && json.Unmarshal(data, value) == nil
}

func writeJSON(path string, value any) {
	if data, err := json.Marshal(value); err == nil {
		writeSmall(path, data)
	}
}

// readSmall returns at most limit bytes of a file.
func readSmall(path string, limit int64) ([]byte, error) {
	f, err := system.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(io.LimitReader(f, limit))
}

// writeSmall replaces a file whose loss costs no more than a request or a hash.
func writeSmall(path string, data []byte) {
	if disk.MkdirAll(filepath.Dir(path), 0o777) != nil {
		return
	}
	temporary, err := disk.Temporary(filepath.Join(filepath.Dir(path), disk.TemporaryPrefix), 0o666, false, disk.Bytes(data))
	if err == nil && disk.Rename(temporary, path) != nil {
		_ = disk.Remove(temporary)
	}
}

func exists(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}
