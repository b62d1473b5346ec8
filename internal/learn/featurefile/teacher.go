package featurefile

import (
	"bufio"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"pupil/internal/base/disk"
	"pupil/internal/base/random"
	"pupil/internal/data/dataset"
	"pupil/internal/data/splitname"
	"pupil/storage/npy"
)

// sumPrefix begins a name that is the dataset.Sum of a packed image, which holds however the images are renamed or split.
const sumPrefix = "sum:"

// Save writes some rows as float32 to a new .npy, and beside it the checksums of their packed images as names. It returns the SHA-256 of the .npy.
func (f *File) Save(ctx context.Context, file string, rows []int, sums []string) (string, error) {
	hash := sha256.New()
	err := disk.Write(file, 0o644, func(w io.Writer) (err error) {
		var block []float32
		data := npy.Encode(len(rows), f.Width)
		for some := range slices.Chunk(rows, blockSize/f.Width) {
			if block, err = f.Append(block[:0], some...); err != nil {
				return err
			}
			data = npy.Append(data, block)
			if _, err := io.MultiWriter(w, hash).Write(data); err != nil || ctx.Err() != nil {
				return cmp.Or(err, ctx.Err())
			}
			data = data[:0]
		}
		return nil
	})
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("%x", hash.Sum(nil)), saveSums(file, sums)
}

// MakeUp is Save for random rows, with which a job's steps can be timed.
func MakeUp(file string, sums []string, width int) error {
	values, normal := make([]float32, len(sums)*width), random.New(random.PurposeLook)
	for i := range values {
		values[i] = float32(normal.Normal())
	}
	_, err := Write(file, sums, width, values)
	return err
}

// Write is Save for rows in memory, [len(sums), width].
func Write(file string, sums []string, width int, values []float32) (string, error) {
	data := npy.Append(npy.Encode(len(sums), width), values)
	if err := disk.Write(file, 0o644, disk.Bytes(data)); err != nil {
		return "", err
	}
	return fmt.Sprintf("%x", sha256.Sum256(data)), saveSums(file, sums)
}

func saveSums(file string, sums []string) error {
	return disk.Write(NamesOf(file), 0o644, func(w io.Writer) error {
		lines := bufio.NewWriter(w)
		for _, sum := range sums {
			fmt.Fprintln(lines, sumPrefix+sum)
		}
		return lines.Flush()
	})
}

// Teacher is a File whose rows are found by the dataset.Key of a packed image.
type Teacher struct {
	*File
	Notes []string // for the user: the images and rows that are not used

	rows map[uint64]int32
}

// Teach pairs the rows with a job's packed images, which are in two places; test may be nil. It refuses a file that lacks most training images.
func (f *File) Teach(ctx context.Context, train, test *dataset.Dataset, places [2]string) (*Teacher, error) {
	var names, sums []string
	for _, d := range []*dataset.Dataset{train, test} {
		if d == nil {
			continue
		}
		own, err := d.Names(ctx)
		theirs, other := d.Sums(ctx)
		if err := errors.Join(err, other); err != nil {
			return nil, err
		}
		names, sums = append(names, own...), append(sums, theirs...)
	}
	if slices.Contains(sums, "") {
		return nil, errors.New("the images were packed without checksums by an early build; pack them again with pupil data import")
	}
	t, n := &Teacher{File: f, rows: make(map[uint64]int32, len(sums))}, train.Count()
	p, err := t.pair(names, sums, n, places)
	if err != nil {
		return nil, err
	}
	for i, sum := range sums { // copies of an image share its row
		if row, ok := t.rows[dataset.Key(sum)]; ok {
			p.rows[i], p.faults[i] = row, none
		}
	}
	t.Notes = slices.Concat(p.Explain(0, n, "Such images are left out"), p.Explain(n, len(names), "Such held-out images measure only the student"), p.Ignored())
	err = p.Require(0, n, "training image")
	return t, err
}

// OpenPinned opens a file that Write has made, and checks its Digest. It may have rows for any part of a job's images.
func OpenPinned(ctx context.Context, address, digest string) (*Teacher, error) {
	f, err := Open(ctx, address)
	if err != nil {
		return nil, err
	}
	t := &Teacher{File: f, rows: make(map[uint64]int32, len(f.names))}
	if f.Digest != digest {
		return nil, fmt.Errorf("%s and its names have the checksum %s, not %s", f.Name, f.Digest, digest)
	}
	if !t.indexSums() {
		return nil, fmt.Errorf("%s has names that are not checksums", NamesOf(f.Name))
	}
	return t, nil
}

// indexSums fills the rows if all names are checksums, and reports whether they are.
func (t *Teacher) indexSums() bool {
	if slices.ContainsFunc(t.names, func(name string) bool { return !strings.HasPrefix(name, sumPrefix) }) {
		return false
	}
	for row, name := range t.names {
		if t.faults[row] == none {
			t.rows[dataset.Key(name[len(sumPrefix):])] = int32(row)
		}
	}
	return true
}

// pair fills the rows, given the names and checksums of the n training images and of the held-out ones.
func (t *Teacher) pair(names, sums []string, n int, places [2]string) (p *Pairing, err error) {
	if t.indexSums() {
		return t.newPairing(names), nil
	}
	if p, err = t.Pair(inSplits(names, n, places)); err != nil {
		return nil, err
	}
	lacking := p.lacking(0, len(names))
	if lacking > 0 && len(slices.Compact(slices.Sorted(slices.Values(names)))) == len(names) { // the images may have been split anew
		mixed, err := t.Pair(names)
		if err != nil {
			return nil, err
		}
		if mixed.lacking(0, len(names)) < lacking {
			p = mixed
		}
	}
	for i, sum := range slices.Backward(sums) { // of two copies, the first counts
		if row, ok := p.Row(i); ok {
			t.rows[dataset.Key(sum)] = int32(row)
		}
	}
	return p, nil
}

// inSplits puts the names of the n training images and of the held-out ones into folders, which are called like their places if these are splits.
func inSplits(names []string, n int, places [2]string) []string {
	folders := [2]string{splitname.Train, splitname.Test}
	if a, b := path.Base(places[0]), path.Base(places[1]); splitname.Is(a) && splitname.Is(b) && a != b {
		folders = [2]string{a, b}
	}
	paths := make([]string, len(names))
	for i, name := range names {
		paths[i] = folders[min(i/n, 1)] + "/" + name
	}
	return paths
}

// Has reports whether the image with a key has features. t may be nil.
func (t *Teacher) Has(key uint64) bool {
	if t == nil {
		return false
	}
	_, ok := t.rows[key]
	return ok
}

// Features returns those of some images that have them, [len(keys), Width].
func (t *Teacher) Features(keys ...uint64) ([]float32, error) {
	rows := make([]int, len(keys))
	for i, key := range keys {
		row, ok := t.rows[key]
		if !ok {
			return nil, fmt.Errorf("%s has no row for the image with the checksum %016x", t.Name, key)
		}
		rows[i] = int(row)
	}
	return t.Append(nil, rows...)
}

// Rows returns all rows of an image, if the file names images by their checksums and has consecutive rows for each. There may be none.
func (t *Teacher) Rows(key uint64) ([]float32, error) {
	var rows []int
	last, ok := t.rows[key]
	for row := int(last); ok && row >= 0 && t.names[row] == t.names[last]; row-- {
		rows = append(rows, row)
	}
	slices.Reverse(rows)
	return t.Append(nil, rows...)
}
