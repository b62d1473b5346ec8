package dataset

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"pupil/augment/filetype"
	"pupil/internal/bounded"
	"pupil/internal/charset"
	"pupil/internal/heif"
	"pupil/internal/picture"
)

// isImage tells whether a file's name is that of an image that is read here.
func isImage(file string) bool { return filetype.Picture(file) || heif.Named(file) }

// isContent tells the same of a file's first bytes.
func isContent(head []byte) bool {
	return filetype.Recognise(head) || filetype.Phone(head) && heif.Program() != ""
}

// recognise marks the files that are pictures: by their names, else by their first bytes.
func recognise(ctx context.Context, t tree, leaves []leaf) error {
	const requests = 16 // at a time
	group, within := errgroup.WithContext(ctx)
	group.SetLimit(requests)
	for i := range leaves {
		l := &leaves[i]
		if l.picture = isImage(l.path); l.picture || !filetype.Opaque(l.path) && filetype.Ending(l.path) != ".csv" || l.size == 0 {
			continue
		}
		group.Go(func() error {
			head, err := readHead(within, t, l)
			l.picture, l.pickled, l.pixels = isContent(head), pickled(head), pixelTable.Match(charset.Unmark(head))
			return err
		})
	}
	return errors.Join(group.Wait(), ctx.Err())
}

// readHead returns the first bytes of a file; none of one that cannot be opened, which is then no picture.
func readHead(ctx context.Context, t tree, l *leaf) (_ []byte, err error) {
	in, err := t.open(ctx, l.path, 0, min(l.size, filetype.HeadSize))
	if err != nil {
		return nil, ctx.Err()
	}
	defer func() { err = errors.Join(err, in.Close()) }()
	head, err := io.ReadAll(in)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", t.origin(l.path), err)
	}
	return head, nil
}

// File is a picture of a folder, a bucket or an archive.
type File struct {
	Path string // below the place, with slashes
	Read func(ctx context.Context) ([]byte, error)
}

// Listing is what lies below a place.
type Listing struct {
	Pictures []File         // sorted by the elements of their paths
	Refused  []Refusal      // what cannot be followed or listed
	Others   map[string]int // how many files are no pictures, by ending
}

// List finds the pictures below a path or URL, whatever they are called.
func List(ctx context.Context, place string) (*Listing, error) {
	t, err := openTree(ctx, place)
	if err != nil {
		return nil, err
	}
	leaves, refused, err := t.list(ctx)
	if err == nil {
		err = recognise(ctx, t, leaves)
	}
	if err != nil {
		return nil, err
	}
	out := &Listing{Refused: refused, Others: map[string]int{}}
	for _, l := range leaves {
		if l.picture {
			out.Pictures = append(out.Pictures, File{l.path, converted(shown(t, l.path))})
		} else {
			out.Others[filetype.Ending(l.path)]++
		}
	}
	return out, nil
}

// shown reads a picture for a student. Its refusal does not speak of packing.
func shown(t tree, name string) func(context.Context) ([]byte, error) {
	return func(ctx context.Context) ([]byte, error) {
		data, err := t.read(ctx, name, picture.Shown)
		if bounded.Refused(err) {
			err = reason(err)
		}
		return data, err
	}
}

// Unread tells of the files that are no images: a line with their endings, and one for each kind of which something is to be done.
func (s *Source) Unread() []string { return Unread(s.Others) }

// Unread puts numbers of files that are not read, by ending, into words.
func Unread(others map[string]int) []string {
	if len(others) == 0 {
		return nil
	}
	const most = 12 // endings that are named
	var endings, advice []string
	for _, ending := range slices.Sorted(maps.Keys(others)) {
		name := ending
		if name == "" {
			name = "without an ending"
		}
		endings = append(endings, fmt.Sprintf("%d %s", others[ending], name))
		if what := filetype.Advice(ending); what != "" && !slices.Contains(advice, what) {
			advice = append(advice, what)
		}
	}
	if len(endings) > most {
		endings = append(endings[:most], "and others")
	}
	return append([]string{"files that are not read as pictures: " + strings.Join(endings, ", ")}, advice...)
}
