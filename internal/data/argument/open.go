package argument

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"pupil/augment/filetype"
	"pupil/internal/data/dataset"
	"pupil/internal/data/glob"
	"pupil/internal/data/heif"
	"pupil/internal/data/imagefile"
	"pupil/internal/data/images"
	"pupil/internal/data/source"
	"pupil/internal/data/spelling"
	"pupil/storage"
	"pupil/storage/archive"
	"pupil/storage/buckets"
	"pupil/storage/location"
)

// Open finds the images of arguments: "-" is standard input. What is not there, and an argument without images, is an
// error. Only listings are read, but for standard input.
func Open(ctx context.Context, args []string, stdin io.Reader) (*images.Set, error) {
	return openEach(args, func(arg string) (images.Part, error) { return open(ctx, arg, stdin) })
}

func openEach(args []string, open func(arg string) (images.Part, error)) (*images.Set, error) {
	if i := slices.Index(args, "-"); i >= 0 && slices.Contains(args[i+1:], "-") {
		return nil, errors.New("standard input (-) is given twice")
	}
	args = expandContainers(args)
	if len(args) == 0 {
		return nil, fmt.Errorf("%w: the arguments match none", images.ErrNone)
	}
	s := &images.Set{}
	for _, arg := range args {
		p, err := open(arg)
		if err != nil {
			return nil, err
		}
		s.Add(p)
	}
	return s, nil
}

// open finds the images of one argument.
func open(ctx context.Context, arg string, stdin io.Reader) (images.Part, error) {
	switch {
	case arg == "-":
		return openStdin(stdin)
	case isURL(arg):
		return openURL(ctx, arg)
	case isPattern(arg):
		return openGlob(arg)
	}
	info, err := os.Stat(arg)
	switch {
	case err != nil:
		return images.Part{}, fmt.Errorf("images: %w", err)
	case info.IsDir():
		return openFolder(ctx, arg)
	case isTar(arg):
		return tarPart(arg, func(context.Context) (io.ReadCloser, error) { return os.Open(arg) }), nil
	case !info.Mode().IsRegular():
		return images.Part{}, fmt.Errorf("%s is neither a file nor a folder; pipe it to standard input and pass - instead", arg)
	case isZip(arg):
		return openZip(ctx, arg)
	}
	return images.Part{Name: arg, Folder: folderOf(arg), Count: 1, All: images.List([]images.Item{file(arg, arg, -1)})}, nil
}

func isURL(arg string) bool {
	scheme, _, ok := strings.Cut(arg, "://")
	return ok && !strings.ContainsAny(scheme, "/.")
}

// isPattern reports whether an argument is a pattern for this machine's files, and not the name of one.
func isPattern(arg string) bool {
	if isURL(arg) || !glob.Is(arg) {
		return false
	}
	_, err := os.Stat(arg)
	return errors.Is(err, fs.ErrNotExist) || err != nil && runtime.GOOS == "windows" // no name there has an asterisk
}

// expandContainers replaces each pattern that matches a folder or an archive by its matches, as a shell would.
func expandContainers(args []string) (expanded []string) {
	isContainer := func(name string) bool {
		info, err := os.Stat(name)
		return isTar(name) || filetype.Ending(name) == ".zip" || err == nil && info.IsDir()
	}
	for _, arg := range args {
		var names []string
		if isPattern(arg) {
			names, _ = glob.Expand(arg) // openGlob reports the error
		}
		if !slices.ContainsFunc(names, isContainer) {
			names = []string{arg}
		}
		expanded = append(expanded, slices.DeleteFunc(names, func(name string) bool { return name != arg && !isContainer(name) && !mayBeImage(name) })...)
	}
	return expanded
}

func mayBeImage(name string) bool { return IsImage(name) || filetype.Opaque(name) }

// file is an image of the file system.
func file(name, path string, label int) images.Item {
	return images.Item{Name: name, Label: label, Load: func(context.Context) ([]byte, error) { return imagefile.ReadFile(path, imagefile.Shown) }}
}

// openGlob takes the files that match. As in a folder, it only counts those whose names show that they are no images.
func openGlob(pattern string) (images.Part, error) {
	names, err := glob.Expand(pattern)
	if err != nil {
		return images.Part{}, fmt.Errorf("%s: %w", pattern, err)
	}
	files, others := names[:0], map[string]int{}
	for _, name := range names {
		if !mayBeImage(name) {
			others[filetype.Ending(name)]++
		} else if info, err := os.Stat(name); err == nil && info.Mode().IsRegular() {
			files = append(files, name)
		}
	}
	if len(files) == 0 {
		return images.Part{}, fmt.Errorf("%w: %s", images.ErrNone, strings.Join(append([]string{"no file matches " + pattern}, source.Unread(others)...), "; "))
	}
	all := images.Made(slices.Values(files), func(name string) images.Item { return file(name, name, -1) })
	return images.Part{Name: pattern, Folder: folderOf(pattern), Count: len(files), Others: others, All: all}, nil
}

// openFolder takes a packed dataset, or the images below a folder.
func openFolder(ctx context.Context, folder string) (images.Part, error) {
	if _, err := os.Stat(filepath.Join(folder, dataset.ManifestKey)); err == nil {
		url, err := location.FromPath(folder)
		if err != nil {
			return images.Part{}, err
		}
		b, err := buckets.Open(ctx, url)
		if err != nil {
			return images.Part{}, err
		}
		return openDataset(ctx, folder, b)
	}
	found, err := source.List(ctx, folder)
	if err != nil {
		return images.Part{}, fmt.Errorf("images of %s: %w", folder, err)
	}
	if len(found.Refused) > 0 {
		return images.Part{}, fmt.Errorf("images of %s: %s: %s", folder, found.Refused[0].Origin, found.Refused[0].Reason)
	}
	return sorted(folder, filepath.Base(absolute(folder)), found, func(path string, label int) images.Item {
		full := filepath.Join(folder, filepath.FromSlash(path))
		return file(full, full, label)
	})
}

// openURL takes an object, those that match a pattern, a packed dataset, or the images below a prefix.
func openURL(ctx context.Context, address string) (images.Part, error) {
	parent, base, err := location.Split(address)
	if err != nil {
		return images.Part{}, err
	}
	if strings.EqualFold(path.Ext(base), ".zip") {
		return openZip(ctx, address)
	}
	pattern := ""
	for at, rest := parent, base; !strings.HasPrefix(address, "file:"); { // the bucket is the folder before the first wildcard
		if first, _, inFolder := strings.Cut(rest, "/"); strings.Contains(first, "*") || !inFolder && glob.Is(first) { // a folder's name may have brackets
			parent, pattern = at, rest
		}
		above, name, err := location.Split(at)
		if err != nil || name == "" {
			break
		}
		at, rest = above, name+"/"+rest
	}
	if !IsImage(base) && !isTar(base) && pattern == "" {
		b, err := buckets.Open(ctx, address)
		if err != nil {
			return images.Part{}, err
		}
		return openBucket(ctx, address, b)
	}
	b, err := buckets.Open(ctx, parent)
	if err != nil {
		return images.Part{}, err
	}
	name := below(address)
	switch {
	case pattern != "":
		return openMatches(ctx, name, b, pattern)
	case isTar(base):
		return tarPart(name, func(ctx context.Context) (io.ReadCloser, error) { return b.Get(ctx, base, 0, -1) }), nil
	}
	return images.Part{Name: name, Folder: path.Base(below(parent)), Count: 1, All: images.List([]images.Item{object(b, name, base, -1)})}, nil
}

// below is a URL without what follows its path, for the names of what is there.
func below(address string) string {
	name, _, _ := strings.Cut(address, "?")
	return strings.TrimSuffix(name, "/")
}

func openBucket(ctx context.Context, address string, b storage.Bucket) (images.Part, error) {
	switch r, err := b.Get(ctx, dataset.ManifestKey, 0, 0); {
	case err == nil:
		if err := r.Close(); err != nil {
			return images.Part{}, fmt.Errorf("images: %w", err)
		}
		return openDataset(ctx, address, b)
	case !errors.Is(err, storage.ErrNotFound):
		return images.Part{}, fmt.Errorf("images: %w", err)
	}
	found, err := source.List(ctx, address)
	if err != nil {
		return images.Part{}, fmt.Errorf("images: %w", err)
	}
	return sorted(address, path.Base(below(address)), found, func(path string, label int) images.Item {
		return images.Item{Name: below(address) + "/" + path, Label: label, Load: found.Reader(path)}
	})
}

// openZip takes the images of a zip archive.
func openZip(ctx context.Context, place string) (images.Part, error) {
	found, err := source.List(ctx, place)
	if err != nil {
		return images.Part{}, fmt.Errorf("images of %s: %w", place, err)
	}
	return sorted(place, "", found, func(path string, label int) images.Item {
		return images.Item{Name: below(place) + "/" + path, Label: label, Load: found.Reader(path)}
	})
}

// isZip says whether a file of this machine is a zip archive, by its first bytes.
func isZip(name string) bool {
	f, err := os.Open(name)
	if err != nil {
		return false
	}
	defer f.Close()
	head := make([]byte, 4)
	_, err = io.ReadFull(f, head)
	return err == nil && archive.IsZip(head)
}

func openMatches(ctx context.Context, address string, b storage.Bucket, pattern string) (images.Part, error) {
	if err := glob.Check(pattern); err != nil {
		return images.Part{}, fmt.Errorf("%s: %w", address, err)
	}
	objects, err := b.List(ctx, pattern[:strings.IndexAny(pattern, "*?[")])
	if err != nil {
		return images.Part{}, fmt.Errorf("images: %w", err)
	}
	var items []images.Item
	others := map[string]int{}
	for _, o := range objects {
		if ok := glob.Match(pattern, o.Key); ok && !mayBeImage(o.Key) {
			others[filetype.Ending(o.Key)]++
		} else if ok {
			items = append(items, object(b, b.URL()+"/"+o.Key, o.Key, o.Size))
		}
	}
	if len(items) == 0 {
		return images.Part{}, fmt.Errorf("%w: no object matches %s", images.ErrNone, address)
	}
	p := images.Part{Name: address, Count: len(items), Others: others, All: images.List(items)}
	if !strings.Contains(pattern, "/") && !strings.Contains(pattern, "**") {
		p.Folder = path.Base(b.URL())
	}
	return p, nil
}

// object is an image of a bucket, without a label. size is -1 where it is not known.
func object(b storage.Bucket, name, key string, size int64) images.Item {
	return images.Item{Name: name, Label: -1, Load: func(ctx context.Context) ([]byte, error) {
		r, err := b.Get(ctx, key, 0, -1)
		if err != nil {
			return nil, err
		}
		defer r.Close()
		return imagefile.Shown.Read(r, size)
	}}
}

// folderOf is the name of the folder that files are in; "": a pattern may stand for several.
func folderOf(files string) string {
	folder := filepath.Base(filepath.Dir(absolute(files)))
	if glob.Is(filepath.Dir(files)) || strings.Contains(files, "**") || folder == string(filepath.Separator) {
		return ""
	}
	return folder
}

// absolute is a path with all its folders' names.
func absolute(name string) string {
	if full, err := filepath.Abs(name); err == nil {
		return full
	}
	return name
}

// sorted makes a part of the images below a folder, which has a name. Folders are classes when every image is in one.
func sorted(where, folder string, found *source.Listing, item func(path string, label int) images.Item) (images.Part, error) {
	if len(found.Paths) == 0 {
		return images.Part{}, fmt.Errorf("%w below %s", images.ErrNone, strings.Join(append([]string{where}, source.Unread(found.Others)...), "; "))
	}
	p := images.Part{Name: where, Count: len(found.Paths), Others: found.Others}
	classOf := func(path string) string {
		folder, _, _ := strings.Cut(path, "/")
		return spelling.Class(folder)
	}
	labels := map[string]int{}
	if !slices.ContainsFunc(found.Paths, func(path string) bool { return !strings.Contains(path, "/") }) {
		for _, path := range found.Paths {
			if _, known := labels[classOf(path)]; !known {
				labels[classOf(path)], p.Classes = len(p.Classes), append(p.Classes, classOf(path))
			}
		}
	}
	p.All = images.Made(slices.Values(found.Paths), func(path string) images.Item {
		if len(labels) == 0 {
			return item(path, -1)
		}
		return item(path, labels[classOf(path)])
	})
	if !slices.ContainsFunc(found.Paths, func(path string) bool { return strings.Contains(path, "/") }) {
		p.Folder = folder
	}
	return p, nil
}

// IsImage says whether a name ends as that of an image, and is not hidden.
func IsImage(name string) bool { return filetype.Picture(name) || heif.Named(name) }

func isTar(name string) bool { return source.IsTar(name) }

func openDataset(ctx context.Context, name string, b storage.Bucket) (images.Part, error) {
	d, err := dataset.Open(ctx, b)
	if err != nil {
		return images.Part{}, err
	}
	return images.PartOf(name, d), nil
}
