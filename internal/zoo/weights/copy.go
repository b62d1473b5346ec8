package weights

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"path/filepath"
	"slices"

	"pupil/internal/base/disk"
	"pupil/internal/base/system"
	"pupil/internal/zoo/hubref"
	"pupil/storage"
	"pupil/storage/checksum"
	"pupil/storage/diskcache"
	"pupil/storage/location"
	"pupil/storage/safetensors"
)

// ErrOther says that weights are not the ones that were asked for by their SHA-256. Test for it with errors.Is.
var ErrOther = errors.New("the weights differ from those in the job")

// sourceFile describes the copy of a model of the hub. It is written last: without it there is no copy.
const sourceFile = checksum.Source

// source is the content of a sourceFile.
type source struct {
	Model   string            `json:"model"` // hf://OWNER/NAME@COMMIT
	Licence string            `json:"licence,omitempty"`
	File    string            `json:"file"`   // of the weights
	SHA256  map[string]string `json:"sha256"` // of each file

	Whole string `json:"whole,omitempty"` // SHA-256 of the hub's file, if File has only its image tower
}

// Pinned names a model of the hub by its commit; "": it is none.
func (m *Model) Pinned() string { return m.pinned }

// SHA256 is that of the file of the weights, in hex. It downloads them if necessary.
func (m *Model) SHA256(ctx context.Context) (string, error) {
	if m.whole != "" {
		return m.whole, nil
	}
	return m.sum(ctx, m.File)
}

func (m *Model) sum(ctx context.Context, key string) (string, error) {
	if local, ok := m.Folder.(localFiles); ok && IsFile(key) {
		if _, sum, err := local.LocalFile(ctx, key); sum != "" || err != nil && !errors.Is(err, diskcache.ErrNoRoom) {
			return sum, err
		}
	}
	if remote, ok := m.Folder.(summer); ok {
		if sum, err := remote.Sum(ctx, key); sum != "" || err != nil {
			return sum, err
		}
	}
	if IsFile(key) && filepath.IsLocal(key) {
		if f := openRegular(m.localPath(key), math.MaxInt64); f != nil {
			defer f.Close()
			return hashed.sum(ctx, f)
		}
	}
	return checksum.Of(ctx, m.Folder, key)
}

// summer is a folder that can hash an object without sending it. The sum is "" if it cannot after all.
type summer interface {
	Sum(ctx context.Context, key string) (string, error)
}

// errDamaged says that a copy of a model of the hub is not as it was made.
var errDamaged = errors.New("is damaged")

const copyAgain = "submit or resume the run again, which replaces the copy"

// require checks the SHA-256 of the weights, unless want is "".
func (m *Model) require(ctx context.Context, want string) error {
	if want == "" {
		return nil
	}
	got, err := m.SHA256(ctx)
	if err == nil && got != want {
		err = fmt.Errorf("%w: %s/%s has the SHA-256 %s, not %s; use the right weights, or remove the sha256 from the job to accept these",
			ErrOther, m.Folder.URL(), m.File, got, want)
	}
	return err
}

// readSource returns the description of a copy of the model at an address; nil: the folder holds none.
func readSource(ctx context.Context, folder storage.Bucket, address string) (*source, error) {
	data, err := storage.ReadAll(ctx, folder, sourceFile, maxConfig)
	if errors.Is(err, storage.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var s source
	if err := json.Unmarshal(data, &s); err != nil || s.SHA256[s.File] == "" {
		return nil, fmt.Errorf("%s/%s %w; %s", folder.URL(), sourceFile, errDamaged, copyAgain)
	}
	if s.Model != address {
		return nil, nil
	}
	return &s, nil
}

// InCopy finds and checks the copy of a model of the hub in o.Copy; nil: there is none.
func InCopy(ctx context.Context, address string, o Options) (*Model, error) {
	ref, err := hubref.Parse(address)
	if err != nil || o.Copy == nil {
		return nil, err
	}
	s, err := readSource(ctx, o.Copy, ref.String())
	if s == nil {
		return nil, err
	}
	m := &Model{Folder: o.Copy, File: s.File, Licence: s.Licence, folder: !IsFile(ref.Path), pinned: s.Model, whole: s.Whole}
	if o.Cache != nil && !location.Local(o.Copy.URL()) {
		if err := m.throughCache(ctx, o.Cache, maps.Clone(s.SHA256)); err != nil {
			return nil, err
		}
	}
	for _, name := range slices.Sorted(maps.Keys(s.SHA256)) {
		got, err := m.sum(ctx, name)
		if err != nil {
			return nil, err
		}
		if got != s.SHA256[name] {
			return nil, fmt.Errorf("%s/%s %w: its SHA-256 is %s, not %s; %s", o.Copy.URL(), name, errDamaged, got, s.SHA256[name], copyAgain)
		}
	}
	if s.SHA256[s.File] == o.SHA256 {
		return m, nil
	}
	return m, m.require(ctx, o.SHA256)
}

// Copy puts the files that Open reads of a model of the hub into o.Copy, unless they are there and intact, so that Open needs no hub.
func (locate Locator) Copy(ctx context.Context, address string, o Options) error {
	to := o.Copy
	found, damage := InCopy(ctx, address, Options{SHA256: o.SHA256, Copy: to})
	replace := errors.Is(damage, errDamaged) || errors.Is(damage, ErrOther) || errors.Is(damage, storage.ErrNotFound)
	if !replace && (found != nil || damage != nil) {
		return damage
	}
	o.Copy, o.Bare = nil, true
	m, err := locate.Open(ctx, address, o)
	if err != nil && errors.Is(damage, errDamaged) {
		return fmt.Errorf("replace the damaged copy in %s: %w", to.URL(), err)
	}
	if err != nil {
		return err
	}
	from, ok := m.Folder.(Repository)
	if !ok {
		return fmt.Errorf("%s is not a model on the Hugging Face hub", address)
	}
	if err := Discard(ctx, to); err != nil {
		return err
	}
	s := source{Model: m.pinned, Licence: m.Licence, File: m.File, SHA256: map[string]string{}}
	names, err := m.AllFiles(ctx)
	if err != nil {
		return err
	}
	for _, name := range names {
		if s.SHA256[name], err = m.sum(ctx, name); err == nil {
			err = copyFile(ctx, from, to, name)
		}
		if err != nil {
			return err
		}
	}
	return s.write(ctx, to)
}

// CopyImageTower is Copy for a model with a text tower, which it leaves out. The copy has the same digest and gives the same features. For any other
// model it copies nothing, and returns no names. The last of the names describes the copy.
func (locate Locator) CopyImageTower(ctx context.Context, address string, o Options) (names []string, err error) {
	to := o.Copy
	o.Copy = nil
	m, err := locate.Open(ctx, address, o)
	if err != nil {
		return nil, err
	}
	from, ok := m.Folder.(Repository)
	if _, _, noText := m.Text(); !ok || noText != nil || m.File != candidates[0] {
		return nil, nil
	}
	s := source{Model: m.pinned, Licence: m.Licence, File: m.File, SHA256: map[string]string{}}
	if s.Whole, err = m.SHA256(ctx); err != nil {
		return nil, err
	}
	names = slices.Sorted(slices.Values(m.Files))
	for _, name := range names {
		if name == m.File {
			err = safetensors.Put(ctx, to, name, m.imageTower)
		} else {
			err = copyFile(ctx, from, to, name)
		}
		if err == nil {
			s.SHA256[name], err = checksum.Of(ctx, to, name)
		}
		if err != nil {
			return nil, err
		}
	}
	return append(names, sourceFile), s.write(ctx, to)
}

func (s source) write(ctx context.Context, to storage.Bucket) error {
	data, err := json.MarshalIndent(s, "", "  ")
	if err != nil {
		return err
	}
	return storage.WriteAll(ctx, to, sourceFile, append(data, '\n'))
}

// Discard removes what Copy has made.
func Discard(ctx context.Context, folder storage.Bucket) error {
	objects, err := folder.List(ctx, "")
	if err != nil {
		return err
	}
	for _, o := range slices.Insert(objects, 0, storage.Object{Key: sourceFile}) {
		if err := folder.Delete(ctx, o.Key); err != nil {
			return err
		}
	}
	return nil
}

func copyFile(ctx context.Context, from Repository, to storage.Bucket, name string) error {
	path, _, err := from.LocalFile(ctx, name)
	if err != nil || IsFile(name) && link(path, to, name) {
		return err
	}
	f, err := system.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	if folder := location.LocalPath(to.URL()); folder != "" && IsFile(name) {
		if err := disk.CheckSpare(folder, info.Size()); err != nil {
			return err
		}
	}
	return to.Put(ctx, name, f, info.Size())
}

// link gives a file a second name in a folder of the same disk, where it takes no room, and reports whether it could.
func link(path string, to storage.Bucket, name string) bool {
	folder := location.LocalPath(to.URL())
	if folder == "" {
		return false
	}
	target := filepath.Join(folder, filepath.FromSlash(name))
	path, err := system.RealPath(path)
	return err == nil && disk.MkdirAll(filepath.Dir(target), 0o755) == nil && disk.Link(path, target) == nil
}
