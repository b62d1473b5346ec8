package hub

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"pupil/internal/zoo/hubref"
	"pupil/internal/zoo/origin"
	"pupil/storage"
	"pupil/storage/dir"
)

// Snapshot is a folder of one commit of a model, as a read-only storage.Bucket. A file is downloaded when it is first read.
type Snapshot struct {
	client  *Client
	ref     hubref.Ref // as it was asked for
	cache   cache
	commit  string
	listing *listing // nil: only the cache knows which files there are
	hubErr  error    // why the hub could not be asked, if that was tried

	wanted   func(key string) bool // as in Open
	usable   bool                  // the cache had a wanted file of the branch when it was opened
	outdated bool                  // the branch has moved on, but the cache cannot be written
}

var _ storage.Bucket = (*Snapshot)(nil)

// Ref names the folder by its commit.
func (s *Snapshot) Ref() hubref.Ref {
	return hubref.Ref{Repo: s.ref.Repo, Revision: s.commit, Path: s.ref.Path}
}

// URL implements storage.Bucket.
func (s *Snapshot) URL() string { return s.Ref().String() }

// Licence is the one that the model's card names; "": none, or not known.
func (s *Snapshot) Licence() string {
	if s.listing != nil {
		return s.listing.Licence
	}
	readme, _ := readSmall(s.cache.pointer(s.commit, origin.CardFile), 1<<20)
	return origin.InCard(string(readme))
}

// CachedLicence is the Licence of the model at an address, as far as the cache knows it. It asks no hub.
func CachedLicence(ctx context.Context, address string) string {
	ref, malformed := hubref.Parse(address)
	client, err := FromEnvironment()
	if malformed != nil || err != nil {
		return ""
	}
	client.Offline = true
	s, err := client.Open(ctx, hubref.Ref{Repo: ref.Repo, Revision: ref.Revision}, func(string) bool { return true })
	if err != nil {
		return ""
	}
	return s.Licence()
}

// file is the name of a key in the repository.
func (s *Snapshot) file(key string) string { return path.Join(s.ref.Path, key) }

// Cached reports whether a file has been downloaded.
func (s *Snapshot) Cached(key string) bool {
	return hubref.Safe(key) && exists(s.cache.pointer(s.commit, s.file(key)))
}

// Uncertain reports whether a file may exist although Has denies it, because the hub could never be asked.
func (s *Snapshot) Uncertain(key string) bool {
	return s.listing == nil && hubref.Safe(key) && !s.Cached(key) && !exists(s.cache.absent(s.commit, s.file(key)))
}

// Has is nil if a file exists, else storage.ErrNotFound. It makes no request.
func (s *Snapshot) Has(key string) error {
	if err := storage.ValidateKey(key); err != nil {
		return err
	}
	switch {
	case s.Cached(key), s.listing != nil && slices.Contains(s.listing.Files, s.file(key)):
		return nil
	case s.Uncertain(key):
		return s.wrap(key, fmt.Errorf("%w: %w", storage.ErrNotFound, s.hubErr))
	}
	if marker := s.cache.absent(s.commit, s.file(key)); hubref.Safe(key) && !exists(marker) && s.started() {
		writeSmall(marker, nil)
	}
	return s.wrap(key, storage.ErrNotFound)
}

// started reports whether the cache has the commit. Python takes a model with markers or refs but no snapshot for a corrupt one.
func (s *Snapshot) started() bool {
	_, err := os.Stat(s.cache.pointer(s.commit, ""))
	return err == nil
}

// hasWanted reports whether a wanted file has been downloaded.
func (s *Snapshot) hasWanted() bool {
	return slices.ContainsFunc(s.Files(), func(key string) bool { return s.wanted(key) && s.Cached(key) })
}

// Outdated reports whether the branch has a newer commit, which the cache cannot take because it is read-only or full.
func (s *Snapshot) Outdated() bool { return s.outdated }

// keepRef notes the branch's commit, by which it is found offline. A commit that can be used gives way only to another that can.
func (s *Snapshot) keepRef() {
	if b := branch(s.ref); !s.ref.Pinned() && s.started() && s.cache.readRef(b) != s.commit && (!s.usable || s.hasWanted()) {
		writeSmall(s.cache.ref(b), []byte(s.commit))
	}
}

// Files are the keys of all files, sorted.
func (s *Snapshot) Files() []string {
	var keys []string
	if s.listing == nil {
		_ = fs.WalkDir(os.DirFS(s.cache.pointer(s.commit, s.ref.Path)), ".", func(key string, _ fs.DirEntry, _ error) error {
			if s.Cached(key) {
				keys = append(keys, key)
			}
			return nil
		})
	} else {
		for _, file := range s.listing.Files {
			if key, ok := strings.CutPrefix(file, s.ref.Path+"/"); ok || s.ref.Path == "" {
				keys = append(keys, key)
			}
		}
	}
	slices.Sort(keys)
	return keys
}

// LocalFile returns an object's local path, and its SHA-256 in hex if that was verified. A file is hashed again only when its size or time changes. A
// damaged file is downloaded again.
func (s *Snapshot) LocalFile(ctx context.Context, key string) (path, sha256 string, err error) {
	if err := s.Has(key); err != nil {
		return "", "", err
	}
	file := s.file(key)
	path = s.cache.pointer(s.commit, file)
	if exists(path) {
		if sha256, err = s.check(ctx, file); !errors.Is(err, ErrDamaged) {
			return path, sha256, s.wrap(key, err)
		}
	}
	damage := err
	if path, sha256, err = s.fetch(ctx, file); err != nil {
		if damage != nil {
			err = fmt.Errorf("%s is damaged (%w), and cannot be replaced: %w", path, damage, err)
		}
		return "", "", s.wrap(key, err)
	}
	return path, sha256, nil
}

// check verifies a cached file against its blob's name, which is its hash. A cache without links has lost that name, so check asks the hub.
func (s *Snapshot) check(ctx context.Context, file string) (sha256 string, err error) {
	pointer := s.cache.pointer(s.commit, file)
	v, unchanged := s.cache.recall(pointer)
	if unchanged {
		return v.SHA256, nil
	}
	etag := v.ETag
	if !hashForm.MatchString(etag) { // then compare it with its first hash
		etag = v.SHA256
	}
	if target, err := os.Readlink(pointer); etag == "" && err == nil && etagForm.MatchString(filepath.Base(target)) {
		etag = filepath.Base(target)
	}
	if etag == "" && s.hubErr == nil && !s.client.Offline {
		m, _ := s.describe(ctx, file, s.client.timeout(cached))
		etag = m.etag
	}
	if etag == "" {
		return "", nil
	}
	if v, err = verify(ctx, pointer, etag); err == nil {
		s.cache.remember(pointer, v)
	}
	return v.SHA256, err
}

// Get implements storage.Bucket.
func (s *Snapshot) Get(ctx context.Context, key string, offset, length int64) (io.ReadCloser, error) {
	path, _, err := s.LocalFile(ctx, key)
	if err != nil {
		return nil, err
	}
	folder, err := dir.New(filepath.Dir(path))
	if err != nil {
		return nil, s.wrap(key, err)
	}
	return folder.Get(ctx, filepath.Base(path), offset, length)
}

// List implements storage.Bucket. It asks the hub for the size of each file that is not in the cache. Times are zero: a commit never changes.
func (s *Snapshot) List(ctx context.Context, prefix string) ([]storage.Object, error) {
	if err := storage.ValidatePrefix(prefix); err != nil {
		return nil, err
	}
	var objects []storage.Object
	for _, key := range s.Files() {
		if !strings.HasPrefix(key, prefix) {
			continue
		}
		if info, err := os.Stat(s.cache.pointer(s.commit, s.file(key))); err == nil {
			objects = append(objects, storage.Object{Key: key, Size: info.Size()})
			continue
		}
		m, err := s.metadata(ctx, s.file(key))
		if err != nil {
			return nil, s.wrap(key, err)
		}
		objects = append(objects, storage.Object{Key: key, Size: max(m.size, 0)})
	}
	return objects, nil
}

// Put implements storage.Bucket: it gives ErrReadOnly.
func (s *Snapshot) Put(_ context.Context, key string, _ io.Reader, _ int64) error {
	return fmt.Errorf("write %w", s.wrap(key, ErrReadOnly))
}

// Delete implements storage.Bucket: it gives ErrReadOnly.
func (s *Snapshot) Delete(_ context.Context, key string) error {
	return fmt.Errorf("delete %w", s.wrap(key, ErrReadOnly))
}

func (s *Snapshot) wrap(key string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s/%s: %w", s.ref, key, err)
}
