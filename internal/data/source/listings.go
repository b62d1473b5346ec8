package source

import (
	"bufio"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"

	"pupil/internal/data/imagefile"
)

// Listings remembers what is in the folders of buckets, since a million objects take minutes to list. One process can pass them on to others, which then
// also agree about a bucket that changes meanwhile. The zero value has none, and several goroutines may use it.
type Listings struct {
	mu      sync.Mutex
	folders map[string]listing // by URL
	changed bool
}

// listing is what a tree's list returns.
type listing struct {
	leaves  []leaf
	refused []imagefile.Refusal
}

type listingsKey struct{}

// WithListings returns a context in which this package lists a bucket's folder only if l does not have it yet.
func WithListings(ctx context.Context, l *Listings) context.Context {
	return context.WithValue(ctx, listingsKey{}, l)
}

// remembered returns the context's listing of a folder, or else makes one. The caller may change it.
func remembered(ctx context.Context, folder string, list func() (listing, error)) (listing, error) {
	l, _ := ctx.Value(listingsKey{}).(*Listings)
	if l == nil {
		return list()
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	found, known := l.folders[folder]
	if !known {
		var err error
		if found, err = list(); err != nil {
			return listing{}, err
		}
		if l.changed = true; l.folders == nil {
			l.folders = map[string]listing{}
		}
		l.folders[folder] = found
	}
	return listing{slices.Clone(found.leaves), slices.Clone(found.refused)}, nil
}

// Changed reports whether a folder has been listed, and not only read by ReadListings.
func (l *Listings) Changed() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.changed
}

// listingsHeader is the first line of the stored form, which is text in gzip. Each further line is one of these, with its texts quoted as in Go:
//
//	folder URL
//	file PATH SIZE MODIFIED
//	refused ORIGIN REASON
const listingsHeader = "pupil listings 1"

// Write writes what ReadListings reads.
func (l *Listings) Write(to io.Writer) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	packed, _ := gzip.NewWriterLevel(to, gzip.BestSpeed) // the level is valid
	w := bufio.NewWriter(packed)                         // which keeps the first error
	fmt.Fprintln(w, listingsHeader)
	for _, folder := range slices.Sorted(maps.Keys(l.folders)) {
		fmt.Fprintf(w, "folder %q\n", folder)
		for _, f := range l.folders[folder].leaves {
			fmt.Fprintf(w, "file %q %d %d\n", f.path, f.size, f.modified)
		}
		for _, r := range l.folders[folder].refused {
			fmt.Fprintf(w, "refused %q %q\n", r.Origin, r.Reason)
		}
	}
	if err := w.Flush(); err != nil {
		return err
	}
	return packed.Close()
}

// ReadListings reads what Write has written.
func ReadListings(from io.Reader) (*Listings, error) {
	text, err := gzip.NewReader(from)
	if err != nil {
		return nil, err
	}
	lines := bufio.NewScanner(text)
	if !lines.Scan() || lines.Text() != listingsHeader {
		return nil, errors.Join(fmt.Errorf("the first line is not %q", listingsHeader), lines.Err())
	}
	l, folder := &Listings{folders: map[string]listing{}}, ""
	for lines.Scan() {
		kind, rest, _ := strings.Cut(lines.Text(), " ")
		quoted, _ := strconv.QuotedPrefix(rest)
		name, err := strconv.Unquote(quoted)
		rest, found := strings.TrimSpace(rest[len(quoted):]), l.folders[folder]
		var second error
		switch {
		case err != nil:
		case kind == "folder":
			folder, found = name, listing{}
		case kind == "file":
			f := leaf{path: strings.Clone(name)}
			size, modified, _ := strings.Cut(rest, " ")
			f.size, err = strconv.ParseInt(size, 10, 64)
			f.modified, second = strconv.ParseInt(modified, 10, 64)
			found.leaves = append(found.leaves, f)
		case kind == "refused":
			rest, err = strconv.Unquote(rest)
			found.refused = append(found.refused, imagefile.Refusal{Origin: name, Reason: rest})
		default:
			err = strconv.ErrSyntax
		}
		if err != nil || second != nil || folder == "" {
			return nil, fmt.Errorf("%.80q is no folder, and nothing in one", lines.Text())
		}
		l.folders[folder] = found
	}
	return l, lines.Err()
}
