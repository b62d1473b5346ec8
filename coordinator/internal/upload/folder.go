package upload

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"strings"

	"pupil/coordinator/wire"
	"pupil/internal/data/served"
	"pupil/internal/task"
	"pupil/storage"
	"pupil/storage/location"
)

const megabyte = 1e6

// folder is an input's folder in the cluster's storage. Its name stands for its content, so no file in it is ever sent twice or removed.
type folder struct {
	storage.Bucket
	url string

	uploader    *Uploader
	key         string // in the job
	present     map[string]int64
	meter       task.Progress
	sent, total int64 // bytes
}

// open returns the folder of some content.
func (u *Uploader) open(ctx context.Context, key, content string) (*folder, error) {
	name := fmt.Sprintf("%s/%.16x", wire.InputsFolder, sha256.Sum256([]byte(content)))
	remote := u.Client.Bucket(served.FilesPath)
	f := &folder{Bucket: storage.Prefix(remote, name), uploader: u, key: key, present: map[string]int64{}}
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

func (f *folder) has(name string, size int64) bool {
	have, ok := f.present[name]
	return ok && have == size
}

func (f *folder) Put(ctx context.Context, name string, body io.Reader, size int64) error {
	if f.has(name, size) {
		return nil
	}
	if limit := f.uploader.Storage.MaxUpload; size > limit {
		return fmt.Errorf("%w: %s has %d bytes, and the limit is %d (serve --max-upload)", served.ErrTooLarge, name, size, limit)
	}
	if err := f.Bucket.Put(ctx, name, body, size); err != nil {
		return err
	}
	f.sent += size
	return nil
}

func (*folder) Delete(context.Context, string) error { return nil }

// files uploads some files in their order, and returns the URL of their folder.
func (u *Uploader) files(ctx context.Context, key string, from storage.Bucket, names []string) (string, error) {
	content, sizes, err := u.hash(ctx, key, from, names)
	if err != nil {
		return "", err
	}
	to, err := u.open(ctx, key, content)
	if err != nil {
		return "", err
	}
	defer to.close()
	for i, name := range names {
		if !to.has(name, sizes[i]) {
			to.total += sizes[i]
		}
	}
	for i, name := range names {
		err := read(ctx, from, name, func(r io.Reader) error { return to.Put(ctx, name, r, sizes[i]) })
		if err != nil {
			return "", err
		}
	}
	return to.url, nil
}

// hash lists the files' names and hashes, and returns their sizes.
func (u *Uploader) hash(ctx context.Context, key string, from storage.Bucket, names []string) (content string, sizes []int64, err error) {
	bar := u.Meter("hashing "+key, "files")
	defer bar.Close()
	var list strings.Builder
	for i, name := range names {
		err := read(ctx, from, name, func(r io.Reader) error {
			sum := sha256.New()
			size, err := storage.CopyBody(ctx, sum, r, -1)
			sizes = append(sizes, size)
			fmt.Fprintf(&list, "%x %q\n", sum.Sum(nil), name)
			return err
		})
		if err != nil {
			return "", nil, err
		}
		bar.Set(i+1, len(names))
	}
	return list.String(), sizes, nil
}

func read(ctx context.Context, from storage.Bucket, name string, use func(io.Reader) error) error {
	r, err := from.Get(ctx, name, 0, -1)
	if err != nil {
		return err
	}
	defer r.Close()
	return use(r)
}
