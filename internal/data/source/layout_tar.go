package source

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"pupil/internal/base/charset"
	"pupil/internal/data/video"
)

// IsTar reports whether a file's name is that of a tar file, compressed or not.
func IsTar(file string) bool {
	base := lowerBase(file)
	return !strings.HasPrefix(base, ".") && tarStem(base) != base
}

var tarEnding = regexp.MustCompile(`(?i)\.(tar(\.(gz|bz2|xz|zst|zstd))?|tgz|tbz2?|txz|tzst)$`)

// tarStem is a tar file's name without its ending.
func tarStem(file string) string { return tarEnding.ReplaceAllString(file, "") }

func isTarFile(name string, head []byte) bool {
	return IsTar(name) || len(head) > 262 && string(head[257:262]) == "ustar"
}

func fromTar(ctx context.Context, t tree, name string, o Options) (*Source, error) {
	return fromTars(ctx, t, []string{name}, o)
}

// fromTarFolder reads a folder that holds tar files instead of images.
func fromTarFolder(ctx context.Context, c *contents, o Options) (*Source, error) {
	var tars []string
	for _, l := range c.leaves {
		if IsTar(l.path) {
			tars = append(tars, l.path)
		}
	}
	if len(tars) == 0 {
		return nil, nil
	}
	slices.Sort(tars)
	o.divide = false
	return fromTars(ctx, c.tree, tars, o)
}

// fromTars reads tar files. Classes come from sidecar entries (WebDataset), or else from the folders inside, or else from the tar files' names (ImageNet).
// If the options ask for splits, a tar file that is not a WebDataset is left to be read as a folder.
func fromTars(ctx context.Context, t tree, tars []string, o Options) (_ *Source, err error) {
	classes := o.Classes
	s := &Source{Place: t.origin(""), Layout: "tar files", Others: map[string]int{}, unpacked: unpacked{tree: t}}
	u := &s.unpacked
	defer func() {
		if err != nil {
			err = errors.Join(err, u.Close())
		}
	}()
	var records []record
	for _, name := range tars {
		d, err := readTar(ctx, u, name, s.Others)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", t.origin(name), err)
		}
		names := slices.Collect(maps.Keys(d.files))
		filled := len(d.records) > 0 || slices.ContainsFunc(names, video.Named)
		plain := !d.nested && filled && !slices.ContainsFunc(d.records, func(r record) bool { return r.classed })
		if o.divide && (plain || packedFolders(names) != nil) {
			s.folder = newArchive(t, name, "", d.files)
			return s, nil
		}
		if o.Labels != "" {
			return nil, errors.New("these tar files contain their own labels, as NAME.cls next to NAME.jpg; to use a table, unpack them first")
		}
		records = append(records, d.records...)
	}
	if len(records) == 0 {
		return nil, errors.New(strings.Join(append([]string{"there are no images in the tar files"}, Unread(s.Others)...), "; "))
	}
	several := len(tars) > 1 // then names need only be unique in one tar file
	names, labels := make([]string, len(records)), make([]int, len(records))
	if slices.ContainsFunc(records, func(r record) bool { return r.classed }) {
		for i, r := range records {
			class, err := charset.Decode([]byte(r.class), o.Columns.Encoding)
			if err != nil {
				return nil, fmt.Errorf("%s: the class of %s: %w", t.origin(r.tar), r.name, err)
			}
			names[i], records[i].class = r.name, string(class)
		}
		names = s.escaped(names)
		s.Classes, err = classify(records, labels, classes)
	} else {
		paths := recordPaths(records)
		if several && classesAreTars(tars, paths) {
			several = false
			for i, r := range records {
				paths[i] = path.Base(tarStem(r.tar)) + "/" + paths[i]
			}
		}
		names, labels, s.Classes, err = labelled(s.escaped(paths), paths, classes)
	}
	if err != nil {
		return nil, err
	}
	s.Notes = append(s.Notes, Lookalikes(s.Classes)...)
	for i, r := range records {
		name := names[i]
		if several {
			name = tarStem(r.tar) + "/" + name
		}
		s.Images = append(s.Images, Image{
			Name: name, Label: labels[i], Origin: t.origin(r.tar) + ": " + r.name, Stamp: r.stamp,
			Read: func(ctx context.Context) ([]byte, error) { return r.read(ctx, u) },
		})
	}
	return s, nil
}

// recordPaths returns the images' names, relative to the common parent of the class folders, if any.
func recordPaths(records []record) []string {
	paths := make([]string, len(records))
	for i, r := range records {
		paths[i] = r.name
	}
	root := CommonRoot(paths)
	for i := range paths {
		paths[i] = strings.TrimPrefix(paths[i], root)
	}
	return paths
}

var (
	numbered = regexp.MustCompile(`^(.*?)(\d+)$`)
	wordNet  = regexp.MustCompile(`^n\d{8}$`)
)

// classesAreTars reports whether flat tar files are classes (cats.tar, dogs.tar) rather than shards (shard-00000.tar, shard-00001.tar). Consecutive
// numbers mean shards, except for ImageNet's WordNet IDs.
func classesAreTars(tars, paths []string) bool {
	if slices.ContainsFunc(paths, func(p string) bool { return strings.Contains(p, "/") }) {
		return false
	}
	var prefixes []string
	var found []int
	for _, name := range tars {
		stem := path.Base(tarStem(name))
		m := numbered.FindStringSubmatch(stem)
		if m == nil || wordNet.MatchString(stem) {
			return true
		}
		n, err := strconv.Atoi(m[2])
		if err != nil {
			return true
		}
		prefixes, found = append(prefixes, m[1]), append(found, n)
	}
	const gaps = 100 // for each that is there, of a set that was fetched in part
	slices.Sort(prefixes)
	return len(slices.Compact(prefixes)) > 1 || slices.Max(found)-slices.Min(found) > gaps*len(tars)
}
