// Package table writes rows of features to files that other programs read: NumPy's .npy with a file of names next to it,
// JSON lines, and CSV.
//
//	w, err := table.New(f, table.CSV, 64)
//	err = w.Row(table.Row{Name: "cat.jpg", Values: features})
//	err = w.Close()
package table

import (
	"bufio"
	"bytes"
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"

	"pupil/internal/base/charset"
	"pupil/internal/base/plural"
	"pupil/internal/data/spelling"
	"pupil/storage/npy"
)

// Format is a kind of file.
type Format string

// The formats.
const (
	NPY   Format = "npy"   // float32 [rows, columns], little-endian, C order; names are not in it
	JSONL Format = "jsonl" // an object a line: name, class where there is one, features
	CSV   Format = "csv"   // a header, then name, class, and a column a feature
)

// Formats lists the formats.
func Formats() []string { return []string{string(NPY), string(JSONL), string(CSV)} }

// FormatOf identifies the format by a file's name.
func FormatOf(name string) (Format, error) {
	for _, f := range Formats() {
		if strings.HasSuffix(name, "."+f) {
			return Format(f), nil
		}
	}
	return "", fmt.Errorf("the name %q does not end in .%s; choose a format", name, strings.Join(Formats(), ", ."))
}

var opening = regexp.MustCompile(`^(name,class,(left,top,right,bottom,)?f0\b|\{"name":.*"features":\[)`)

// Is reports whether a file starts like a table in any of the formats.
func Is(start []byte) bool {
	return bytes.HasPrefix(start, []byte("\x93NUMPY")) || opening.Match(start)
}

// Row is one image, or one face of it.
type Row struct {
	Name   string      `json:"name"`
	Class  string      `json:"class,omitempty"`
	Box    *[4]float64 `json:"box,omitempty"` // left, top, right and bottom; see NewBoxed
	Values []float32   `json:"features"`
}

// Writer writes rows of one width.
type Writer struct {
	format Format
	width  int
	rows   int
	buffer *bufio.Writer
	csv    *csv.Writer
	json   *json.Encoder
	file   io.WriteSeeker // of an .npy, whose header is written last
	names  *bufio.Writer
	fields []string
	bytes  []byte
}

// New begins a table of rows of width values on w. For NPY, w must be an io.WriteSeeker, because the number of rows stands
// at the file's beginning.
func New(w io.Writer, f Format, width int) (*Writer, error) { return begin(w, f, width) }

// NewBoxed is New for rows that all have a Box. In CSV the box follows the class, and in a file of names it follows the name, after tabs.
func NewBoxed(w io.Writer, f Format, width int) (*Writer, error) {
	return begin(w, f, width, "left", "top", "right", "bottom")
}

func begin(w io.Writer, f Format, width int, boxColumns ...string) (*Writer, error) {
	t := &Writer{format: f, width: width, buffer: bufio.NewWriterSize(w, 1<<16)}
	switch f {
	case NPY:
		file, ok := w.(io.WriteSeeker)
		if !ok {
			return nil, errors.New("an .npy file cannot be written to a stream; give a file, or another format")
		}
		t.file = file
		_, err := t.buffer.Write(NPYHeader(0, width))
		return t, err
	case JSONL:
		t.json = json.NewEncoder(t.buffer)
		t.json.SetEscapeHTML(false)
		return t, nil
	case CSV:
		t.csv = csv.NewWriter(t.buffer)
		t.fields = append([]string{"name", "class"}, boxColumns...)
		for i := range width {
			t.fields = append(t.fields, "f"+strconv.Itoa(i))
		}
		return t, t.csv.Write(t.fields)
	}
	return nil, fmt.Errorf("unknown format %q; it must be one of %s", f, strings.Join(Formats(), ", "))
}

// Names makes an NPY table write the rows' names to w, one a line.
func (t *Writer) Names(w io.Writer) { t.names = bufio.NewWriter(w) }

// Rows is how many rows there are.
func (t *Writer) Rows() int { return t.rows }

// Row appends a row.
func (t *Writer) Row(r Row) error {
	if len(r.Values) != t.width {
		return fmt.Errorf("%s has %s; the table has %s", r.Name, plural.Count(len(r.Values), "value"), plural.Count(t.width, "column"))
	}
	t.rows++
	r.Name = charset.Escape(r.Name)
	var box []string
	if r.Box != nil {
		for _, v := range r.Box {
			box = append(box, strconv.FormatFloat(v, 'f', -1, 64))
		}
	}
	switch t.format {
	case JSONL:
		return t.json.Encode(r)
	case CSV:
		t.fields = append(append(t.fields[:0], spelling.Guard(r.Name), spelling.Guard(r.Class)), box...)
		for _, v := range r.Values {
			t.fields = append(t.fields, strconv.FormatFloat(float64(v), 'g', -1, 32))
		}
		return t.csv.Write(t.fields)
	}
	t.bytes = npy.Append(t.bytes[:0], r.Values)
	if _, err := t.buffer.Write(t.bytes); err != nil || t.names == nil {
		return err
	}
	if strings.ContainsAny(r.Name, "\r\n") {
		return fmt.Errorf("the name %q contains a line break, but the names file has one name per line; use JSON lines", r.Name)
	}
	_, err := t.names.WriteString(strings.Join(append([]string{r.Name}, box...), "\t") + "\n")
	return err
}

// Close writes what is left. It does not close the writers that it was given.
func (t *Writer) Close() error {
	if t.csv != nil {
		t.csv.Flush()
		if err := t.csv.Error(); err != nil {
			return err
		}
	}
	if err := t.buffer.Flush(); err != nil {
		return err
	}
	if t.names != nil {
		if err := t.names.Flush(); err != nil {
			return err
		}
	}
	if t.file == nil {
		return nil
	}
	if _, err := t.file.Seek(0, io.SeekStart); err != nil {
		return err
	}
	_, err := t.file.Write(NPYHeader(t.rows, t.width))
	return err
}
