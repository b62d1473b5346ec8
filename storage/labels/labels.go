package labels

import "pupil/internal/data/labelfile"

// These names pass on to internal/data/labelfile. The types are no aliases, so that what is added there is not promised to other programs.

// MaxBytes is the largest table that is read: a row for each of a million images has half of it.
const MaxBytes = labelfile.MaxBytes

// Columns say where a table has what, each by the name in its header or by its position from 1 on. "" is found.
type Columns struct {
	Image, Label string

	Encoding string // of the table's text, as web pages name it: windows-1250; "" is found, too
}

// Table is what a table says about images.
type Table struct {
	Classes  []string // by the images' numbers; "" for those that it gives no class, or several
	Named    int      // images that have a class
	Missing  int      // rows that name no image
	Encoding string   // it is not UTF-8: what it was taken for, for people
}

// Read reads a table about images, which are named by their paths: a cell may have the whole of one or its end, with or without the
// extension.
func Read(data []byte, images []string, c Columns) (*Table, error) {
	t, err := labelfile.Read(data, labelfile.NewIndex(images), labelfile.Columns{Image: c.Image, Label: c.Label, Encoding: c.Encoding})
	if err != nil {
		return nil, err
	}
	return &Table{t.Classes, t.Named, t.Missing, t.Encoding}, nil
}
