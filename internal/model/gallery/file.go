package gallery

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"runtime"

	"pupil/internal/base/schema"
	"pupil/storage"
	"pupil/storage/safetensors"
)

const kind = "pupil gallery"

// versionKey is the entry of the metadata in which builds look for a version. Only large galleries had one at first, hence its name.
const versionKey = "large"

// facesVersion is that of a gallery of faces, large or not. A build that knows no faces would compare whole photographs with them.
const facesVersion = 3

// versioned begins the entry versionKey.
type versioned struct {
	Version int    `json:"version"`
	Faces   *Faces `json:"faces,omitempty"`
}

// versionOf is zero for a small gallery of whole images.
func versionOf(f *safetensors.File) (v versioned, err error) {
	text, ok := f.Metadata[versionKey]
	if !ok {
		return v, nil
	}
	reads := largeVersion
	if schema.One([]byte(text), &v) == nil && (v.Faces != nil || v.Version > facesVersion) {
		reads = facesVersion
	}
	err = schema.Decode([]byte(text), reads, &v)
	return v, err
}

// Encode is the gallery's file, the same bytes for the same gallery.
func (g *Gallery) Encode() ([]byte, error) {
	f, err := g.encode()
	if err != nil {
		return nil, err
	}
	defer runtime.KeepAlive(g.large.file)
	return f.Encode()
}

func (g *Gallery) encode() (*safetensors.File, error) {
	if g.Len() >= many || g.large.len() > 0 {
		return g.encodeLarge()
	}
	meta := map[string]string{"kind": kind, "student": g.Student}
	for key, v := range map[string]any{"identities": g.Identities, "images": g.Images, "threshold": g.Threshold} {
		text, err := json.Marshal(v)
		if err != nil {
			return nil, err
		}
		meta[key] = string(text)
	}
	if g.Faces != nil {
		text, err := json.Marshal(versioned{facesVersion, g.Faces})
		if err != nil {
			return nil, err
		}
		meta[versionKey] = string(text)
	}
	features := safetensors.FromFloat32("features", []int{g.Len(), g.Width}, g.Values)
	meta["sha256"] = digest(meta, features.Data)
	f := &safetensors.File{Metadata: meta, Tensors: append(g.Faces.tensors(), features)}
	return f, g.encodeStrangers(f)
}

// digest is the SHA-256 over all that a gallery says.
func digest(meta map[string]string, features []byte) string {
	h := sha256.New()
	for _, key := range []string{"student", "identities", "images", "threshold"} {
		fmt.Fprintf(h, "%s %d\n%s\n", key, len(meta[key]), meta[key])
	}
	if text, ok := meta[versionKey]; ok {
		fmt.Fprintf(h, "%s %d\n%s\n", versionKey, len(text), text)
	}
	h.Write(features)
	return hex.EncodeToString(h.Sum(nil))
}

func damaged(got, want string) error {
	return fmt.Errorf("it is damaged: its SHA-256 is %.12s..., but should be %.12s...; restore it from a copy, or enroll again", got, want)
}

// Decode reads a gallery's file. What is not one, or damaged, is ErrGallery. The data of a large gallery stay a part of it, and must not change.
func Decode(data []byte) (*Gallery, error) {
	f, err := safetensors.Decode(data)
	if err != nil {
		return nil, fmt.Errorf("%w: the file is damaged, or is not a gallery from enroll: %w", ErrGallery, err)
	}
	if f.Metadata["kind"] != kind {
		return nil, fmt.Errorf("%w: the file is not a gallery; create one with pupil enroll", ErrGallery)
	}
	v, err := versionOf(f)
	if err == nil {
		err = v.Faces.readFinder(f)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrGallery, err)
	}
	features, ok := f.Lookup("features")
	if v.Version == largeVersion || v.Version == facesVersion && !ok {
		g, err := decodeLarge(f)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", ErrGallery, err)
		}
		g.Faces = v.Faces
		return g, g.checkThreshold()
	}
	if !ok || len(features.Shape) != 2 {
		return nil, fmt.Errorf("%w: it has no tensor features [entries, width]", ErrGallery)
	}
	if got := digest(f.Metadata, features.Data); got != f.Metadata["sha256"] {
		return nil, fmt.Errorf("%w: %w", ErrGallery, damaged(got, f.Metadata["sha256"]))
	}
	g := &Gallery{Student: f.Metadata["student"], Width: features.Shape[1], Faces: v.Faces}
	for key, to := range map[string]any{"identities": &g.Identities, "images": &g.Images, "threshold": &g.Threshold} {
		if err := json.Unmarshal([]byte(f.Metadata[key]), to); err != nil {
			return nil, fmt.Errorf("%w: %s: %w", ErrGallery, key, err)
		}
	}
	if g.Values, err = features.Float32(); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrGallery, err)
	}
	if err := g.decodeStrangers(f); err != nil {
		return nil, fmt.Errorf("%w: its strangers: %w", ErrGallery, err)
	}
	return g, g.check(features.Shape[0])
}

func (g *Gallery) check(entries int) error {
	if g.Width < 1 || len(g.Identities) != entries || len(g.Images) != entries || len(g.Values) != entries*g.Width {
		return fmt.Errorf("%w: it has %d identities, %d images and %d entries of %d features", ErrGallery, len(g.Identities),
			len(g.Images), entries, g.Width)
	}
	for i := range entries {
		if l := length(g.row(i, nil)); !(math.Abs(l-1) < 1e-3) {
			return fmt.Errorf("%w: entry %d (%s) has length %v, not 1", ErrGallery, i, g.Identities[i], l)
		}
	}
	return g.checkThreshold()
}

func (g *Gallery) checkThreshold() error {
	if t := g.Threshold; t != nil && !(t.Cosine >= -1.01 && t.Cosine <= 1.01) {
		return fmt.Errorf("%w: its threshold is %v", ErrGallery, t.Cosine)
	}
	return nil
}

// Read is Load for a gallery that any student made.
func Read(ctx context.Context, b storage.Bucket, key string) (*Gallery, error) {
	data, release, err := storage.Map(ctx, b, key)
	if err != nil {
		return nil, err
	}
	in := keep(release)
	defer runtime.KeepAlive(in)
	var g *Gallery
	err = mapped(func() (err error) {
		g, err = Decode(data)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("%s/%s: %w", b.URL(), key, err)
	}
	if g.large.len() > 0 {
		g.large.file = in
	}
	return g, nil
}

// Load reads a gallery, and checks that a student's digest made it. A missing one gives storage.ErrNotFound.
func Load(ctx context.Context, b storage.Bucket, key, student string) (*Gallery, error) {
	g, err := Read(ctx, b, key)
	if err != nil {
		return nil, err
	}
	if g.Student != student {
		return nil, fmt.Errorf("%w: %s/%s was created with a different model (SHA-256 %.12s..., this one has %.12s...); enroll again",
			ErrGallery, b.URL(), key, g.Student, student)
	}
	return g, nil
}

// ErrLocked says that somebody else is writing the gallery. Test for it with errors.Is.
var ErrLocked = errors.New("another process is writing the gallery")

// Update reads a gallery, or makes an empty one where there is none, lets change work on it, and writes it whole. Meanwhile
// it holds a lock, the object key + ".lock", so that of several writers none loses what another has written. who names
// the holder, unlike all others.
func Update(ctx context.Context, b storage.Bucket, key, student string, width int, who string, change func(*Gallery) error) error {
	return locked(ctx, b, key, who, func() error {
		g, err := Load(ctx, b, key, student)
		if errors.Is(err, storage.ErrNotFound) {
			g, err = New(student, width), nil
		}
		if err != nil {
			return err
		}
		return g.changed(ctx, b, key, change)
	})
}

// Edit is Update for a gallery that is there, whatever student made it.
func Edit(ctx context.Context, b storage.Bucket, key, who string, change func(*Gallery) error) error {
	return locked(ctx, b, key, who, func() error {
		g, err := Read(ctx, b, key)
		if err != nil {
			return err
		}
		return g.changed(ctx, b, key, change)
	})
}

// changed lets change work on a gallery, and writes it.
func (g *Gallery) changed(ctx context.Context, b storage.Bucket, key string, change func(*Gallery) error) error {
	defer runtime.KeepAlive(g.large.file)
	var f *safetensors.File
	err := mapped(func() error {
		err := change(g)
		if err == nil {
			f, err = g.encode()
		}
		return err
	})
	if err != nil {
		return err
	}
	data, size, err := f.Reader()
	if err != nil {
		return err
	}
	return b.Put(ctx, key, data, size)
}

// locked does something while it holds a gallery's lock.
func locked(ctx context.Context, b storage.Bucket, key, who string, do func() error) (err error) {
	lock := key + ".lock"
	if err := storage.Create(ctx, b, lock, []byte(who)); err != nil {
		holder, _ := storage.ReadAll(context.WithoutCancel(ctx), b, lock, 1<<10)
		// A lock that vanishes while it is looked at was somebody's, too.
		if !errors.Is(err, storage.ErrExists) && !errors.Is(err, storage.ErrNotFound) && !errors.Is(err, fs.ErrNotExist) {
			if string(holder) == who { // it was made all the same, and would keep everybody out
				return errors.Join(err, b.Delete(context.WithoutCancel(ctx), lock))
			}
			return err
		}
		return fmt.Errorf("%w (%q); try again, or remove %s/%s if that process has died", ErrLocked, holder, b.URL(), lock)
	}
	defer func() { err = errors.Join(err, b.Delete(context.WithoutCancel(ctx), lock)) }()
	return do()
}
