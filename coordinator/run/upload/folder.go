package upload

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"strings"

	"pupil/internal/job/wire"
	"pupil/internal/task"
	"pupil/storage"
	"pupil/storage/checksum"
	"pupil/storage/location"
	"pupil/storage/served"
)

const megabyte = 1e6

// folder is an input's folder in the cluster's storage. Its name stands for its content, so a file is sent only if it is missing or damaged,
// and none is ever removed.
type folder struct {
	storage.Bucket
	url string

	uploader    *Uploader
	remote      *served.Bucket
	name        string // of the folder in remote
	key         string // in the job
	present     map[string]int64
	sums        map[string]string // of those present, once the coordinator has read them
	refused     error             // of a file that differs from one that is present
	meter       task.Progress
	sent, total int64 // bytes
}

// open returns the folder of a name.
func (u *Uploader) open(ctx context.Context, key, name string) (*folder, error) {
	name = wire.InputsFolder + "/" + name
	if err := u.hold(ctx, name); err != nil {
		return nil, err
	}
	remote := u.Client.Bucket(served.FilesPath)
	f := &folder{Bucket: storage.Prefix(remote, name), uploader: u, remote: remote, name: name, key: key, present: map[string]int64{}, sums: map[string]string{}}
	objects, err := f.List(ctx, "")
	if err != nil {
		return nil, err
	}
	for _, o := range objects {
		f.present[o.Key] = o.Size
	}
	if f.url, err = location.Join(u.Storage.URL, name); err != nil {
		return nil, err
	}
	f.meter = u.Meter("uploading "+key, "MB")
	remote.Sent = func(bytes, size int64) {
		f.meter.Set(int((f.sent+bytes)/megabyte), int(max(f.total, f.sent+size)/megabyte))
	}
	return f, nil
}

func (f *folder) close() {
	f.meter.Close()
	if f.sent > 0 {
		f.uploader.Notice(fmt.Sprintf("uploaded %s: %.1f MB", f.key, float64(f.sent)/megabyte))
	}
}

// Sum returns the SHA-256 of a file as the coordinator reads it.
func (f *folder) Sum(ctx context.Context, name string) (_ string, err error) {
	if _, known := f.sums[name]; !known {
		sum, err := f.remote.Sum(ctx, f.name+"/"+name)
		if err != nil {
			return "", err
		}
		f.sums[name] = sum
	}
	return f.sums[name], nil
}

// has reports whether a file is there and intact, and tells the user of one that is damaged.
func (f *folder) has(ctx context.Context, want file) (intact bool, err error) {
	size, ok := f.present[want.name]
	if !ok {
		return false, nil
	}
	if size == want.size {
		sum, err := f.Sum(ctx, want.name)
		if err != nil && !errors.Is(err, storage.ErrNotFound) {
			return false, err
		}
		intact = err == nil && sum == want.sum
	}
	if !intact {
		delete(f.present, want.name)
		f.uploader.Notice(fmt.Sprintf("warning: the cluster's copy of %s in %s is damaged, and is replaced", want.name, f.key))
	}
	return intact, nil
}

// Put is for lookup.Copy, whose bodies can be read twice. The coordinator replaces a damaged file only once it has the file's sum, which that
// function stores last, so a refusal is noted for a second pass.
func (f *folder) Put(ctx context.Context, name string, body io.Reader, _ int64) error {
	again, ok := body.(io.Seeker)
	if !ok {
		return fmt.Errorf("upload %s: %w", name, errors.ErrUnsupported)
	}
	want, err := describe(ctx, name, body)
	if err != nil {
		return err
	}
	if intact, err := f.has(ctx, want); intact || err != nil {
		return err
	}
	if _, err := again.Seek(0, io.SeekStart); err != nil {
		return err
	}
	if err = f.send(ctx, want, body); errors.Is(err, storage.ErrExists) {
		f.refused, err = err, nil
	}
	return err
}

func (f *folder) send(ctx context.Context, x file, body io.Reader) error {
	if limit := f.uploader.Storage.MaxUpload; x.size > limit {
		return fmt.Errorf("%w: %s has %d bytes, and the limit is %d (serve --max-upload)", served.ErrTooLarge, x.name, x.size, limit)
	}
	if err := f.Bucket.Put(ctx, x.name, body, x.size); err != nil {
		return err
	}
	f.present[x.name], f.sums[x.name] = x.size, x.sum
	if x.name != checksum.List {
		f.sent += x.size
	}
	return nil
}

func (*folder) Delete(context.Context, string) error { return nil }

// file is one to upload.
type file struct {
	name, sum string
	size      int64
}

func describe(ctx context.Context, name string, body io.Reader) (file, error) {
	sum := sha256.New()
	size, err := storage.CopyBody(ctx, sum, body, -1)
	return file{name, fmt.Sprintf("%x", sum.Sum(nil)), size}, err
}

// Files uploads some files in their order, after the list of their sums, and returns the URL of their folder.
func (u *Uploader) Files(ctx context.Context, key string, from storage.Bucket, names []string) (string, error) {
	list, files, err := u.hash(ctx, key, from, names)
	if err != nil {
		return "", err
	}
	to, err := u.open(ctx, key, checksum.Name(list))
	if err != nil {
		return "", err
	}
	defer to.close()
	if err := to.Put(ctx, checksum.List, strings.NewReader(list), -1); err != nil {
		return "", err
	}
	var missing []file
	for _, x := range files {
		if intact, err := to.has(ctx, x); err != nil {
			return "", err
		} else if !intact {
			missing, to.total = append(missing, x), to.total+x.size
		}
	}
	for _, x := range missing {
		if err := read(ctx, from, x.name, func(r io.Reader) error { return to.send(ctx, x, r) }); err != nil {
			return "", err
		}
	}
	return to.url, nil
}

// hash returns the checksum.List of some files, and describes them.
func (u *Uploader) hash(ctx context.Context, key string, from storage.Bucket, names []string) (_ string, files []file, err error) {
	bar := u.Meter("hashing "+key, "files")
	defer bar.Close()
	var list strings.Builder
	for i, name := range names {
		err := read(ctx, from, name, func(r io.Reader) error {
			x, err := describe(ctx, name, r)
			files = append(files, x)
			list.WriteString(checksum.Line(x.sum, name))
			return err
		})
		if err != nil {
			return "", nil, err
		}
		bar.Set(i+1, len(names))
	}
	return list.String(), files, nil
}

func read(ctx context.Context, from storage.Bucket, name string, use func(io.Reader) error) error {
	r, err := from.Get(ctx, name, 0, -1)
	if err != nil {
		return err
	}
	defer r.Close()
	return use(r)
}
