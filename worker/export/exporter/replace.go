package exporter

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"pupil/internal/base/charset"
	"pupil/internal/base/stamp"
	"pupil/internal/base/usage"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/storage"
	"pupil/worker/export"
)

// This file decides which files an export may replace.

// pageModel is the script of a web page that has the network, as one JSON object.
const pageModel = "model.js"

// stamped returns a file's data, with a stamp if it is source code.
func stamped(f export.File) []byte {
	switch ending := path.Ext(f.Name); {
	case f.Name == pageModel:
		return stamp.Frame{Before: `,"stamp":"`, After: "\"};\n"}.Add(bytes.TrimSuffix(f.Data, []byte("};\n")))
	case ending == ".html":
		return stamp.HTML.Add(f.Data)
	case slices.Contains([]string{".js", ".h", ".c", ".cc"}, ending):
		return stamp.C.Add(f.Data)
	}
	return f.Data
}

// spareOwnWork returns the files that are to be written. It leaves out those that the user has changed and that still fit the new model: the page, the example
// and the names of the same classes. It refuses to write over other changes, over what no export has written, and over the exported model itself.
func (e *Exporter) spareOwnWork(ctx context.Context, b storage.Bucket, m *model.Model, files []export.File) (written []export.File, err error) {
	if e.Replace {
		return files, nil
	}
	old, err := readPresent(ctx, b, files)
	if err != nil {
		return nil, err
	}
	network := files[0].Name
	if e.page() {
		network = pageModel
	}
	exported := isExported(network, old[network]) && !m.IsAt(b, network)
	unstamped := !slices.ContainsFunc(slices.Collect(maps.Values(old)), stamp.Has) // as the folders of releases up to 0.10 are
	var kept []string
	for _, f := range files {
		there, ending := old[f.Name], path.Ext(f.Name)
		names, sample := ending == ".txt", ending == ".html" || ending == ".cc"
		switch {
		case len(there) == 0, bytes.Equal(there, f.Data), bytes.Equal(stamped(export.File{Name: f.Name, Data: there}), f.Data):
		case e.folder() && stamp.Intact(there), names && hasNames(old[network], there):
		case names && old[network] == nil && !e.folder():
			return nil, usage.Errorf("%s already exists and does not contain the class names of %s; choose another folder for --out", f.Name, network)
		case exported && (sample || names && hasNames(old[network], f.Data)):
			kept = append(kept, f.Name)
			continue
		case !exported, names, stamp.Has(f.Data) && !unstamped:
			return nil, inference.Irreplaceable("--out", f.Name)
		}
		written = append(written, f)
	}
	for _, name := range kept {
		e.console.Note(fmt.Sprintf("%s stays as it is, since it may hold your own work; --replace writes it again", name))
	}
	return written, nil
}

// readPresent returns what a bucket has under the names of some files.
func readPresent(ctx context.Context, b storage.Bucket, files []export.File) (map[string][]byte, error) {
	const largest = 4 << 30
	present := map[string][]byte{}
	for _, f := range files {
		data, err := storage.ReadAll(ctx, b, f.Name, largest)
		if err == nil {
			present[f.Name] = data
		} else if !errors.Is(err, storage.ErrNotFound) {
			return nil, err
		}
	}
	return present, nil
}

// isExported reports whether an export has written a network's file, which then names its student.
func isExported(name string, data []byte) bool {
	mark := "pupil.student"
	if name == pageModel {
		mark = `"student":"`
	} else if path.Ext(name) == ".tflite" {
		mark = "pupil"
	}
	return bytes.Contains(data, []byte(mark))
}

// hasNames reports whether a network's metadata list the lines of a file as its classes. TensorFlow Lite has that JSON inside another.
func hasNames(network, lines []byte) bool {
	list, _ := json.Marshal(strings.FieldsFunc(string(charset.Unmark(lines)), func(r rune) bool { return r == '\n' || r == '\r' })) // Strings always marshal.
	inner, _ := json.Marshal(string(list))
	return bytes.Contains(network, list) || bytes.Contains(network, inner)
}
