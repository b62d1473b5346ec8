package labelfile

import (
	"cmp"
	"fmt"
	"iter"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode"

	"pupil/internal/data/pairing"

	"golang.org/x/text/unicode/norm"
	"pupil/internal/data/spelling"
)

// Index finds images by their names in a label file: a URL, a path or a path's suffix, with or without the extension.
type Index struct {
	images  []string
	paths   *pairing.Index
	rough   map[string]string // the images' names by roughKey, "" where they differ; filled when it is first needed
	roughly bool              // any name may be looked up there

	beyondASCII func() bool
}

// NewIndex indexes images by their paths, which have slashes. root is their folder, whose own name the entries may have too, or "".
func NewIndex(root string, images []string) *Index {
	x := &Index{images: images, paths: pairing.New(root, images), rough: map[string]string{}}
	x.beyondASCII = sync.OnceValue(func() bool { return beyondASCII(images) })
	return x
}

// Paths returns the index that pairs labels with the images.
func (x *Index) Paths() *pairing.Index { return x.paths }

// key normalises a name, so that spellings which Unicode or a file system treats as the same are equal.
func key(name string) string { return strings.ToLower(norm.NFC.String(name)) }

func stem(name string) string { return strings.TrimSuffix(name, path.Ext(name)) }

// uploaded is what Label Studio puts before the name of a file that is uploaded.
var uploaded = regexp.MustCompile(`^[0-9a-f]{8}-`)

// roughKey drops what uploads, conversions and spreadsheets change in a name: the prefix, extension, spaces, brackets and leading zeros.
func roughKey(base string) string {
	if isImage(base) {
		base = stem(base)
	}
	base = strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) || r == '-' || r == '.' {
			return r
		}
		return -1
	}, base)
	if base != "" && strings.Trim(base, "0123456789") == "" {
		return "0" + strings.TrimLeft(base, "0")
	}
	return base
}

const imageEndings = "jpg|jpeg|jfif|png|gif|bmp|tif|tiff|webp|ppm|pgm|pnm|heic|avif|dcm|mp4|mov|avi|mkv|webm|3gp|m4v|mpg|mpeg|mts|m2ts|wmv|asf|flv"

var imageEnding = strings.Split(imageEndings, "|")

// isImage reports whether a cell looks like the name of an image or a clip.
func isImage(cell string) bool {
	ending := path.Ext(cell)
	return ending != "" && slices.Contains(imageEnding, strings.ToLower(ending[1:]))
}

// roughName returns the name of the image that has a name's roughKey, "" if several have, and whether any has.
func (x *Index) roughName(base string) (name string, found bool) {
	if len(x.rough) == 0 {
		for _, name := range x.images {
			name = path.Base(name)
			for _, rough := range []string{roughKey(key(name)), roughKey(uploaded.ReplaceAllString(key(name), ""))} {
				if other, taken := x.rough[rough]; taken && other != name {
					x.rough[rough] = ""
				} else {
					x.rough[rough] = name
				}
			}
		}
	}
	name, found = x.rough[roughKey(key(base))]
	return name, found && base != ""
}

// Spell returns a name in a label file as a path that ends with an image's name, if it can. It undoes what Windows, URLs, uploads and spreadsheets do.
func (x *Index) Spell(name string) string {
	name, _ = x.spell(name)
	return name
}

// spell also reports a name that could be that of several images, such as 7 for 07 and 007.
func (x *Index) spell(name string) (_ string, ambiguous bool) {
	const longest = 4096 // of a path on any system
	if name == "" || len(name) > longest {
		return "", false
	}
	known := func(name string) bool { return name != "" && x.paths.Namesakes(pairing.Label{Path: name}) > 0 }
	name = strings.ReplaceAll(name, `\`, "/")
	if _, query, _ := strings.Cut(name, "?"); servedFile(query) != "" || strings.Contains(name, "://") {
		if plain := fromURL(name); known(plain) {
			return plain, false
		}
	}
	if known(name) {
		return name, false
	}
	if name = spelling.Whole(fromURL(name)); known(name) {
		return name, false
	}
	dir, base := path.Split(name)
	if len(base) > 9 && base[8] == '-' && uploaded.MatchString(base) && isImage(base) { // its folder is the server's
		if known(base[9:]) {
			return base[9:], false
		}
		dir, base = "", base[9:]
	} else if !x.roughly {
		return name, false
	}
	rough, found := x.roughName(spelling.Whole(base))
	if !found || rough == "" {
		return name, found
	}
	return dir + rough, false
}

// namesakes counts the images that a cell may name: 0, 1, or 2 for more.
func (x *Index) namesakes(cell string) int {
	cell, ambiguous := x.spell(cell)
	if ambiguous {
		return 2
	}
	return x.paths.Namesakes(pairing.Label{Path: cell})
}

func (x *Index) has(cell string) bool { return x.namesakes(cell) > 0 }

// paired yields the entries that are about an image, with that image's number, and counts the others in the table.
func (r *reading) paired(t *Table) iter.Seq2[entry, error] {
	return func(yield func(entry, error) bool) {
		images := r.index.paths.Pair(func(yield func(pairing.Label) bool) {
			for e, err := range r.entries {
				if err != nil || !yield(pairing.Label{Path: r.index.Spell(e.name), Near: e.subset, Split: e.split}) {
					return
				}
			}
		})
		first, n := "", 0
		for e, err := range r.entries {
			if err != nil {
				yield(e, err)
				return
			}
			first, e.image = cmp.Or(first, e.name), images[n]
			r.checkReadable(e)
			switch n++; {
			case e.image == pairing.Several, e.image == pairing.Missing && r.index.has(e.name):
				yield(e, fmt.Errorf("it names %q, but %w", e.name, ErrAmbiguous))
				return
			case e.image < 0:
				t.Missing++
			case !yield(e, nil):
				return
			}
		}
		if t.Missing == n {
			yield(entry{}, r.index.unrelated(first))
		}
	}
}

// fromURL is the path in a URL, without escapes and a signature. Label Studio may have it in the query.
func fromURL(name string) string {
	name, query, _ := strings.Cut(name, "?")
	name = cmp.Or(servedFile(query), name)
	if plain, err := url.PathUnescape(name); err == nil && plain != name {
		return strings.ReplaceAll(plain, `\`, "/")
	}
	return name
}

// unrelated is an ErrUnrelated that shows how the names differ.
func (x *Index) unrelated(name string) error {
	if name == "" || len(x.images) == 0 {
		return ErrUnrelated
	}
	return fmt.Errorf("%w: it has names such as %.200q, but the files have names such as %q", ErrUnrelated, name, x.images[0])
}
