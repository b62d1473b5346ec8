// Package catalogue finds runs by their files alone, so that the coordinators' storage is a cluster's backup. A run is a folder of that storage with a
// record. A run that is stored anywhere else has a link there.
package catalogue

import (
	"context"
	"errors"
	"strings"
	"time"

	"pupil/internal/job/wire"
	"pupil/storage"
	"pupil/storage/buckets"
	"pupil/storage/location"
)

// linkPrefix is followed by a run's name. The file has the URL of the run's storage, or "./" and its key if it is within the coordinators'.
const linkPrefix = "@runs/"

// Entry says where a run is stored.
type Entry struct {
	Name, Storage string
	Linked        bool
	Written       time.Time // of the newest file in its folder, or of its link
}

// Entries returns the runs among all objects of the storage at root, the linked ones first.
func Entries(ctx context.Context, root string, objects []storage.Object) ([]Entry, error) {
	written := map[string]time.Time{}
	for _, o := range objects {
		if folder, _, _ := strings.Cut(o.Key, "/"); o.Modified.After(written[folder]) {
			written[folder] = o.Modified
		}
	}
	var links, folders []Entry
	for _, o := range objects {
		var url string
		var err error
		if name, ok := strings.CutPrefix(o.Key, linkPrefix); ok && wire.CheckName("run", name) == nil {
			url, _, err = Locate(ctx, root, name)
			links = append(links, Entry{name, url, true, o.Modified})
		} else if name, file, _ := strings.Cut(o.Key, "/"); file == wire.RecordName {
			url, err = location.Join(root, name)
			folders = append(folders, Entry{name, url, false, written[name]})
		}
		if err != nil {
			return nil, err
		}
	}
	return append(links, folders...), nil
}

// Locate returns where the run of a name is stored, if there is one.
func Locate(ctx context.Context, root, name string) (url string, linked bool, err error) {
	b, err := buckets.Open(ctx, root)
	if err != nil {
		return "", false, err
	}
	data, err := storage.ReadAll(ctx, b, linkPrefix+name, 1<<16)
	if errors.Is(err, storage.ErrNotFound) {
		url, err = location.Join(root, name)
		return url, false, err
	}
	url = strings.TrimSpace(string(data))
	if key, ok := strings.CutPrefix(url, "./"); ok {
		url, err = location.Join(root, key)
	}
	return url, true, err
}

// Link makes Locate find a run at url.
func Link(ctx context.Context, root, name, url string) error {
	if now, _, err := Locate(ctx, root, name); err != nil || now == url {
		return err
	}
	if key, within := location.Relative(url, root); within && key == name {
		return Unlink(ctx, root, name)
	} else if within {
		url = "./" + key
	}
	b, err := buckets.Open(ctx, root)
	if err != nil {
		return err
	}
	return storage.WriteAll(ctx, b, linkPrefix+name, []byte(url+"\n"))
}

// Unlink removes a run's link, if it has one.
func Unlink(ctx context.Context, root, name string) error {
	b, err := buckets.Open(ctx, root)
	if err != nil {
		return err
	}
	return b.Delete(ctx, linkPrefix+name)
}
