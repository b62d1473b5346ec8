// Package stored reads the features that `worker extract` has written to an .npy file, for benchmarks.
package stored

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// Features are those of images in the folders of their classes.
type Features struct {
	Width, Classes int
	Values         []float32 // [pictures, Width]
	Labels         []int
	Names          []string
}

// Row returns an image's features.
func (f *Features) Row(i int) []float32 { return f.Values[i*f.Width:][:f.Width] }

// Read reads a file, and the names next to it.
func Read(file string) (*Features, error) {
	names, err := os.ReadFile(strings.TrimSuffix(file, ".npy") + ".names.txt")
	if err != nil {
		return nil, err
	}
	data, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	_, data, _ = bytes.Cut(data, []byte(" \n")) // the header is padded with spaces
	f := &Features{Values: make([]float32, len(data)/4), Names: strings.Split(strings.TrimSpace(string(names)), "\n")}
	if _, err := binary.Decode(data, binary.LittleEndian, f.Values); err != nil {
		return nil, err
	}
	folders := map[string]int{}
	for _, name := range f.Names {
		if _, known := folders[filepath.Dir(name)]; !known {
			folders[filepath.Dir(name)] = len(folders)
		}
		f.Labels = append(f.Labels, folders[filepath.Dir(name)])
	}
	if len(folders) < 2 || len(f.Values) == 0 || len(f.Values)%len(f.Labels) != 0 {
		return nil, fmt.Errorf("%s has no features of pictures in the folders of two or more classes", file)
	}
	f.Width, f.Classes = len(f.Values)/len(f.Labels), len(folders)
	return f, nil
}
