package featurefile

import (
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"pupil/internal/base/plural"
	"pupil/internal/data/labelfile"
	"pupil/internal/data/pairing"
	"pupil/internal/data/splitname"
)

// fault is why an image has no features.
type fault uint8

const (
	none fault = iota
	noRow
	notFinite
	tooLarge
	zeros
	rival
)

// faults says what such an image has in the file, and what to do.
var faults = [...]struct{ has, advice string }{
	noRow:     {"no row", "add their features and names to the two files"},
	notFinite: {"NaN or an infinity", "compute their features again, in float32 if float16 has overflowed"},
	tooLarge:  {fmt.Sprint("a value beyond ", largest), "compute their features again, or divide all features by one number"},
	zeros:     {"only zeros", "compute their features again"},
	rival:     {"several rows that differ", "keep one row for each image, and write the names with their folders"},
}

// Pairing says which row belongs to each of some images.
type Pairing struct {
	file   *File
	images []string
	rows   []int32 // by image
	faults []fault // likewise

	unused, ambiguous, repeated tally // of rows
}

// tally counts rows or images, and keeps the first.
type tally struct{ count, first int }

func (t *tally) add(i int) {
	if t.count++; t.count == 1 {
		t.first = i
	}
}

func (f *File) newPairing(images []string) *Pairing {
	return &Pairing{file: f, images: images, rows: make([]int32, len(images)), faults: slices.Repeat([]fault{noRow}, len(images))}
}

// Pair finds the rows of images by their paths. The names in the file may be those of another machine, as in a file of labels.
func (f *File) Pair(images []string) (*Pairing, error) {
	exact, paths := make(map[string]int, len(images)), make([]string, len(images))
	for i, image := range images {
		paths[i] = filepath.ToSlash(image)
		exact[paths[i]] = i
	}
	found := f.search(paths)
	named := make([]bool, len(images))
	for _, name := range f.names {
		if i, ok := exact[filepath.ToSlash(name)]; ok {
			named[i] = true
		}
	}
	p := f.newPairing(images)
	for row, name := range f.names {
		i, ok := exact[filepath.ToSlash(name)]
		if !ok {
			i = found[row]
		}
		switch {
		case i == pairing.Several:
			p.ambiguous.add(row)
		case i < 0 || named[i] && !ok: // a mere namesake
			p.unused.add(row)
		default:
			if err := p.assign(i, row); err != nil {
				return nil, err
			}
		}
	}
	return p, nil
}

// search returns the image of each name, or why there is none.
func (f *File) search(paths []string) []int {
	common, below := pairing.CommonFolder(paths), make([]string, len(paths))
	if parent, name := path.Split(strings.TrimSuffix(common, "/")); splitname.Is(name) { // the rows of another split may have the same names
		common = parent
	}
	for i, image := range paths {
		below[i] = image[len(common):]
	}
	index := labelfile.NewIndex(path.Base(common), below)
	return index.Paths().Pair(func(yield func(pairing.Label) bool) {
		for _, name := range f.names {
			if !yield(pairing.Label{Path: index.Spell(strings.Trim(name, `"`))}) {
				return
			}
		}
	})
}

// assign gives an image a row. If it has several, those that can teach must be equal.
func (p *Pairing) assign(image, row int) error {
	f := p.file
	switch had := p.faults[image]; {
	case had == rival:
	case had != noRow && f.faults[row] != none:
		p.repeated.add(row)
	case had != none:
		if had != noRow {
			p.repeated.add(row)
		}
		p.rows[image], p.faults[image] = int32(row), f.faults[row]
	default:
		both, err := f.Append(nil, int(p.rows[image]), row)
		if err != nil {
			return err
		}
		if slices.Equal(both[:f.Width], both[f.Width:]) {
			p.repeated.add(row)
		} else {
			p.faults[image] = rival
		}
	}
	return nil
}

// Row returns an image's row, and whether it has one that can teach.
func (p *Pairing) Row(image int) (row int, ok bool) {
	return int(p.rows[image]), p.faults[image] == none
}

// lacking counts the images from first to end that have no such row.
func (p *Pairing) lacking(first, end int) (n int) {
	for _, fault := range p.faults[first:end] {
		if fault != none {
			n++
		}
	}
	return n
}

// Reason says why an image has no such row.
func (p *Pairing) Reason(image int) string {
	return fmt.Sprintf("it has %s in %s", faults[p.faults[image]].has, p.file.Name)
}

// Explain has a sentence for each reason for which some images from first to end lack a row. It tells the consequence, which may be "", and what to do.
func (p *Pairing) Explain(first, end int, consequence string) (sentences []string) {
	var kinds [len(faults)]tally
	for i := first; i < end; i++ {
		kinds[p.faults[i]].add(i)
	}
	for kind, t := range kinds {
		if fault(kind) == none || t.count == 0 {
			continue
		}
		text := fmt.Sprintf("%s %s %s in %s, such as %q", plural.Count(t.count, "image"), plural.Word(t.count, "has", "have"), faults[kind].has, p.file.Name, p.images[t.first])
		if consequence != "" {
			text += ". " + consequence
		}
		sentences = append(sentences, text+"; to change that, "+faults[kind].advice)
	}
	return sentences
}

// Ignored has a sentence for each reason for which rows are not used.
func (p *Pairing) Ignored() (sentences []string) {
	for _, kind := range []struct {
		tally
		what, advice string
	}{
		{p.ambiguous, "a name that fits several images", "write the names with their folders"},
		{p.unused, "no image", "if their images are here, make the names end like the images' paths"},
		{p.repeated, "the name of another row", "keep one row for each image"},
	} {
		if n := kind.count; n > 0 {
			sentences = append(sentences, fmt.Sprintf("%s of %s %s %s, such as %.200q. Such rows are ignored; %s",
				plural.Count(n, "row"), p.file.Name, plural.Word(n, "has", "have"), kind.what, p.file.names[kind.first], kind.advice))
		}
	}
	return sentences
}

// Require returns an error if most images from first to end lack a row: the file is then more likely wrong than incomplete. kind is their noun.
func (p *Pairing) Require(first, end int, kind string) error {
	lacking := p.lacking(first, end)
	if 2*lacking <= end-first {
		return nil
	}
	reasons := slices.Concat(p.Explain(first, end, ""), p.Ignored())
	return fmt.Errorf("%s has features for %d of the %s, but at least half need them:\n  %s",
		p.file.Name, end-first-lacking, plural.Count(end-first, kind), strings.Join(reasons, "\n  "))
}
