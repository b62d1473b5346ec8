// Package assisted records which labels of a studio's folder were given while a model's guess was in sight. Accepted guesses would flatter every score,
// and the corrected ones alone would understate it, so neither kind may measure a model.
package assisted

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"pupil/internal/base/disk"
)

// The names in a studio's folder.
const (
	File   = "assisted.txt" // has a line for each label: the image's checksum as in dataset.Sum, and a Kind
	Images = "pictures"
)

// Kind says how a label came about.
type Kind string

// The kinds of labels.
const (
	Accepted  Kind = ""          // it is the guess, or may be
	Corrected Kind = "corrected" // it differs from the guess
	Own       Kind = "own"       // there was no guess
)

// Any stands for all images, in a folder that was labelled before there was a record.
const Any = "any"

// Record has the kinds of labels by their images' checksums.
type Record map[string]Kind

// Read returns the record of a studio's folder, which is empty if there is none.
func Read(folder string) (Record, error) {
	data, err := os.ReadFile(filepath.Join(folder, File))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	r := Record{}
	for line := range strings.Lines(string(data)) {
		sum, kind, _ := strings.Cut(strings.TrimSpace(line), " ")
		if _, known := r[sum]; !known || Kind(kind) != Own { // a guess cannot be unseen
			r[sum] = Kind(kind)
		}
	}
	return r, nil
}

// Of returns the record for a place with images, which is empty unless that is a studio's folder or the folder of its images.
func Of(place string) (Record, error) {
	folder, err := filepath.Abs(place)
	if filepath.Base(folder) == Images {
		folder = filepath.Dir(folder)
	}
	if info, missing := os.Stat(filepath.Join(folder, Images)); place == "" || missing != nil || !info.IsDir() {
		return nil, err
	}
	return Read(folder)
}

// Add appends the record to that of a folder.
func (r Record) Add(folder string) error {
	var lines []byte
	for sum, kind := range r {
		lines = fmt.Appendln(lines, strings.TrimSpace(sum+" "+string(kind)))
	}
	f, err := disk.OpenFile(filepath.Join(folder, File), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}
	_, err = f.Write(lines)
	return errors.Join(err, f.Close())
}

// Kind returns that of an image's label, and whether the studio has recorded one. If not, the label is the user's own.
func (r Record) Kind(sum string) (kind Kind, recorded bool) {
	if kind, recorded = r[sum]; !recorded {
		if kind, recorded = r[Any]; !recorded {
			kind = Own
		}
	}
	return kind, recorded
}

// Has reports whether an image was labelled with a guess in sight.
func (r Record) Has(sum string) bool {
	kind, _ := r.Kind(sum)
	return kind != Own
}
