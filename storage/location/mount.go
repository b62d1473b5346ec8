package location

import (
	"path"
	"strings"
	"sync"

	"pupil/storage"
)

// mounts holds a storage.Bucket for each URL that was mounted.
var mounts sync.Map

// Mount makes this process open a URL, and all below it, in a bucket. It is for another machine's folder, which jobs name by its path there.
func Mount(address string, b storage.Bucket) {
	mounts.Store(address, b)
	mounts.Store(b.URL(), b)
}

// Mounted returns the bucket of a URL below a mount, or nil.
func Mounted(address string) storage.Bucket {
	for root, b := range mounts.Range {
		if key, ok := Relative(address, root.(string)); ok {
			return storage.Prefix(b.(storage.Bucket), key)
		}
	}
	return nil
}

// Relative returns the path of a URL below another one, and reports whether it is [Within] that.
func Relative(address, root string) (key string, ok bool) {
	if ok, _ := Within(address, root); !ok {
		return "", false
	}
	u, _ := Parse(address) // Within has parsed both
	r, _ := Parse(root)
	return strings.TrimPrefix(strings.TrimPrefix(path.Clean("/"+u.Path), path.Clean("/"+r.Path)), "/"), true
}
