package weights

import (
	"archive/zip"
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"path"
	"strings"

	"pupil/internal/base/plural"
	"pupil/internal/base/schema"
	"pupil/internal/zoo/tfjs"
	"pupil/storage"
)

// Files of an export for TensorFlow.js. Teachable Machine writes the second next to the first.
const (
	exportFile   = "model.json"
	metadataFile = "metadata.json"
)

// maxExport bounds the files of an export together: a MobileNetV2 of width 1 has 14 MB.
const maxExport = 128 << 20

// export are the files of a network of TensorFlow.js: in a folder, or in an archive of it.
type export struct {
	model []byte
	left  int64 // bytes that may still be read
	open  func(name string, limit int64) ([]byte, error)
	sums  string // of the files that were read, as sha256sum prints them
}

// exported is the export that a file is, or that is in it; nil: it is none.
func (m *Model) exported(ctx context.Context, data []byte) *export {
	if tfjs.Is(unmarked(data)) {
		e := &export{model: data, left: maxExport, open: func(name string, limit int64) ([]byte, error) {
			return m.readFile(ctx, name, limit)
		}}
		e.add(m.File, data)
		return e
	}
	archive, err := zip.NewReader(bytes.NewReader(data), int64(len(data)))
	if err != nil && !errors.Is(err, zip.ErrInsecurePath) {
		return nil // Decode says what is wrong with it
	}
	members := map[string]*zip.File{}
	root, found := "", false
	for _, f := range archive.File {
		f.Name = path.Clean("/" + strings.ReplaceAll(f.Name, `\`, "/"))[1:]
		members[f.Name] = f
		if folder, name := path.Split(f.Name); name == exportFile && (!found || len(folder) < len(root)) {
			root, found = folder, true
		}
	}
	if !found {
		return nil
	}
	e := &export{left: maxExport, open: func(name string, limit int64) ([]byte, error) {
		f, ok := members[root+name]
		if !ok {
			return nil, fmt.Errorf("%s: %w", root+name, storage.ErrNotFound)
		}
		return unpack(f, limit)
	}}
	if e.model, err = e.read(exportFile); err != nil || !tfjs.Is(unmarked(e.model)) {
		return nil
	}
	return e
}

// unpack reads a file of an archive.
func unpack(f *zip.File, limit int64) ([]byte, error) {
	r, err := f.Open()
	if err != nil {
		return nil, fmt.Errorf("%s: %w", f.Name, err)
	}
	defer r.Close()
	content, err := io.ReadAll(io.LimitReader(r, limit+1))
	if err == nil && int64(len(content)) > limit {
		err = errors.New("it is larger than any network of this kind")
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", f.Name, err)
	}
	return content, nil
}

// read reads one of the files.
func (e *export) read(name string) ([]byte, error) {
	data, err := e.open(name, e.left)
	if err != nil {
		return nil, err
	}
	e.left -= int64(len(data))
	e.add(name, data)
	return data, nil
}

func (e *export) add(name string, data []byte) {
	e.sums += fmt.Sprintf("%x  %s\n", sha256.Sum256(data), name)
}

// openExport takes the weights and what else the files say.
func (m *Model) openExport(e *export, o Options) error {
	network, err := tfjs.Decode(unmarked(e.model), e.read)
	if err != nil {
		return err
	}
	size, err := m.kerasMobileNet(network)
	if err != nil {
		return err
	}
	match, err := m.recognise(m.Tensors, false)
	if err != nil {
		return err
	}
	m.Config = configOf(match.Config)
	m.Config.Architecture, m.Config.Size = kerasArchitecture, size
	m.Config.Normalize = divided(m.Config.Channels, 127.5) // as Keras does for its MobileNets
	data, err := e.read(metadataFile)
	if errors.Is(err, storage.ErrNotFound) {
		m.Notes = append(m.Notes, fmt.Sprintf("there is no %s next to %s, so the class names are unknown", metadataFile, exportFile))
		return nil
	}
	if err != nil {
		return err
	}
	var metadata struct {
		Labels []string `json:"labels"`
	}
	if err := schema.One(data, &metadata); err != nil {
		return fmt.Errorf("%s: %w", metadataFile, err)
	}
	if len(metadata.Labels) != m.Config.Outputs {
		return fmt.Errorf("%s has %s, but the network %s: they belong to different models", metadataFile, plural.Count(len(metadata.Labels), "label"),
			plural.Count(m.Config.Outputs, "class"))
	}
	m.Config.Classes = metadata.Labels
	m.Config.Normalize = divided(m.Config.Channels, 127) // as Teachable Machine's own library does
	return nil
}

// divided is the normalisation of pixels from 0 to 255 that are divided by a number, less 1.
func divided(count int, by float64) *Normalize {
	return normalization(count, channels{by}, channels{by}, 0, 255)
}
