package npy_test

import (
	"bytes"
	"fmt"
	"math"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/tools/testfile"
	"pupil/storage/npy"
)

var matrix = []float32{1, -2.5, 0x1p-24, 65504, float32(math.Inf(1)), float32(math.NaN())}

func open(data []byte) (*npy.Reader, error) {
	file := bytes.NewReader(data)
	h, err := npy.ReadHeader(file, file.Size())
	return &npy.Reader{Header: h, File: file}, err
}

func TestRead(t *testing.T) {
	files, _ := filepath.Glob("testdata/read/*.npy")
	ours := npy.Append(npy.Encode(2, 3), matrix)
	all := map[string][]byte{"ours": ours, "Python 2": bytes.Replace(ours, []byte("(2, 3), }"), []byte("(2L, 3L)}"), 1)}
	for _, file := range files {
		all[file] = testfile.Read(t, file)
	}
	if len(all) != 12 {
		t.Errorf("there are %d files", len(all))
	}
	for name, data := range all {
		r, err := open(data)
		if err != nil || r.Rows != 2 || r.Columns != 3 || r.Fortran != strings.Contains(name, "fortran") {
			t.Errorf("%s: %+v, %v", name, r.Header, err)
			continue
		}
		for first := range 2 {
			got := make([]float32, 3*(2-first))
			if err := r.Read(got, first); err != nil || fmt.Sprint(got) != fmt.Sprint(matrix[3*first:]) {
				t.Errorf("%s from row %d: %v, %v", name, first, got, err)
			}
		}
	}
}

func TestRefusals(t *testing.T) {
	good := npy.Append(npy.Encode(2, 3), matrix)
	refused := func(name string) []byte { return testfile.Read(t, "testdata/refused/"+name+".npy") }
	for want, data := range map[string][]byte{
		"pickled":                   refused("objects"),
		"records":                   refused("records"),
		`"|i1"`:                     refused("integers"),
		"np.stack":                  refused("vector"),
		"pool or flatten":           refused("tokens"),
		"shape is (0, 3)":           refused("empty"),
		"np.savez":                  []byte("PK\x03\x04"),
		"not in NumPy's":            nil,
		"version 4.0":               []byte("\x93NUMPY\x04\x00\x00\x00\x00\x00"),
		"header of 4294967295":      []byte("\x93NUMPY\x02\x00\xff\xff\xff\xff"),
		"header is damaged":         bytes.Replace(good, []byte("shape"), []byte("shade"), 1),
		"need 152 bytes":            good[:len(good)-1],
		"np.concatenate":            bytes.Repeat(good, 2),
		"must have 1 to 50000000":   npy.Encode(npy.MaxRows+1, 3),
		"and 1 to 65536 columns":    npy.Encode(2, npy.MaxColumns+1),
		"is damaged or too large":   npy.Encode(2, -3),
		"need 13107200000128 bytes": npy.Encode(npy.MaxRows, npy.MaxColumns),
	} {
		if _, err := open(data); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

// FuzzRead: a file that is accepted can be read whole, and has no more values than fit into it.
func FuzzRead(f *testing.F) {
	files, _ := filepath.Glob("testdata/*/*.npy")
	for _, file := range files {
		f.Add(testfile.Read(f, file))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		r, err := open(data)
		if err != nil {
			return
		}
		if n := r.Rows * r.Columns; n < 1 || 2*n > len(data) {
			t.Fatalf("%d bytes are said to hold %+v", len(data), r.Header)
		}
		if err := r.Read(make([]float32, r.Rows*r.Columns), 0); err != nil {
			t.Fatal(err)
		}
	})
}
