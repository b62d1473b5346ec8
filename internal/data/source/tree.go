package source

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/url"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"pupil/augment/filetype"
	"pupil/internal/base/bounded"
	"pupil/internal/base/system"
	"pupil/internal/data/imagefile"
	"pupil/storage/archive"
	"pupil/storage/buckets"
	"pupil/storage/location"
)

// tree is a folder of files, on this machine or in a bucket, or one file alone.
type tree interface {
	// single returns the name of the file when the tree is one.
	single(ctx context.Context) (name string, is bool, err error)
	// list returns all files below the folder, sorted by the elements of their paths, and what cannot be followed.
	list(ctx context.Context) ([]leaf, []imagefile.Refusal, error)
	// size returns the bytes of a file.
	size(ctx context.Context, name string) (int64, error)
	// open reads a file from offset: length bytes, or all for -1.
	open(ctx context.Context, name string, offset, length int64) (io.ReadCloser, error)
	// read returns a whole file, within a limit. An imagefile.ErrImage affects only this file.
	read(ctx context.Context, name string, l bounded.Limit) ([]byte, error)
	// origin names a file in messages.
	origin(name string) string
}

// leaf is a file of a tree.
type leaf struct {
	path     string // below the root, with slashes
	size     int64
	modified int64 // in nanoseconds since 1970; 0 in an archive

	image   bool // marked by listFiles
	set     bool // so, too: it stands for a set of images
	sidecar bool // marked by findSidecars
}

// openTree opens a path or URL. Zip archives are trees, as are folders inside them (photos.zip/train) and tar files that hold a set such as MNIST. Other
// tar files are left to fromTars.
func openTree(ctx context.Context, place string) (tree, error) {
	file, below := inArchive(place)
	t, err := openPlain(ctx, file)
	if err != nil {
		return nil, err
	}
	name, single, err := t.single(ctx)
	if err == nil && !single && below != "" {
		return openPlain(ctx, place) // a folder that is called so
	}
	if err != nil || !single {
		return t, err
	}
	head, err := readHead(ctx, t, &leaf{path: name, size: filetype.HeadSize})
	if err != nil {
		return t, err
	}
	if archive.IsZip(head) {
		return openZip(ctx, t, name, below)
	}
	if IsTar(name) {
		if sets := setsOf(ctx, t, name); len(sets) > 0 {
			return newArchive(t, name, below, sets), nil
		}
	}
	if below != "" {
		return nil, fmt.Errorf("%s is not a folder; give it on its own, or unpack it", t.origin(name))
	}
	return t, nil
}

// openFile opens a place that must be a single file. what describes it in errors.
func openFile(ctx context.Context, place, what string) (t tree, name string, err error) {
	open := openTree
	if address, _, _ := strings.Cut(place, "?"); !InArchive(place) && slices.Contains(append(spreadsheets, workbook), filetype.Ending(address)) {
		open = openPlain // it is a zip archive, but no folder
	}
	if t, err = open(ctx, place); err != nil {
		return nil, "", err
	}
	name, single, err := t.single(ctx)
	if err == nil && !single {
		err = fmt.Errorf("%s is not a %s", place, what)
	}
	return t, name, err
}

var archiveFolder = regexp.MustCompile(`(?i)\.(zip|tar(\.(gz|bz2|xz|zst|zstd))?|tgz|tbz2?|txz|tzst)/`)

// InArchive reports whether a place is inside an archive, as photos.zip/train is.
func InArchive(place string) bool {
	_, below := inArchive(place)
	return below != ""
}

// inArchive splits a place into an archive and a folder inside it.
func inArchive(place string) (file, below string) {
	parameters := ""
	if i := strings.Index(place, "?"); i > 0 && strings.Contains(place[:i], "://") {
		place, parameters = place[:i], place[i:]
	}
	at := archiveFolder.FindStringIndex(filepath.ToSlash(place))
	if at == nil {
		return place + parameters, ""
	}
	i := at[1] - 1
	return place[:i] + parameters, strings.Trim(filepath.ToSlash(place[i:]), "/")
}

// openPlain opens a folder, prefix, file or object.
func openPlain(ctx context.Context, place string) (tree, error) {
	address, err := location.FromPath(place)
	if err != nil {
		return nil, err
	}
	u, err := url.Parse(address)
	if err == nil && u.Scheme == "file" && location.Local(u.String()) { // else it is mounted from another machine
		return newFolder(system.FilePath(u.Path))
	}
	if err != nil {
		_, err = buckets.Open(ctx, address) // says what is wrong without showing it
		return nil, err
	}
	// A URL may name an object: its bucket is opened one level higher.
	parent, base := path.Split(strings.TrimRight(u.Path, "/"))
	u.Path = strings.TrimRight(parent, "/")
	b, err := buckets.Open(ctx, u.String())
	if err != nil {
		return nil, err
	}
	return &objects{bucket: b, base: base}, nil
}

// comparePaths orders paths by their elements.
func comparePaths(a, b string) int {
	for i := range min(len(a), len(b)) {
		switch {
		case a[i] == b[i]:
		case a[i] == '/':
			return -1
		case b[i] == '/':
			return 1
		default:
			return cmp.Compare(a[i], b[i])
		}
	}
	return cmp.Compare(len(a), len(b))
}
