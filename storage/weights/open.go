package weights

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path"
	"slices"
	"strings"

	"pupil/internal/system"
	"pupil/storage"
	"pupil/storage/location"
	"pupil/storage/pretrained"
	"pupil/storage/safetensors"
)

// Scheme begins the URL of weights that torchvision publishes: torchvision://resnet18.
const Scheme = "torchvision://"

// ConfigFile describes a network, in its folder.
const ConfigFile = "config.json"

const (
	maxConfig  = 16 << 20
	maxWeights = 8 << 30
)

// candidates are the names of weights in a folder, the first that is there counts.
var candidates = []string{
	"model.safetensors", "pytorch_model.bin", "model.pth", "model.pt", "model.safetensors.index.json", "pytorch_model.bin.index.json", exportFile,
}

// extensions are those of files of weights, also of some that Decode names and refuses.
var extensions = []string{".pth", ".pt", ".th", ".safetensors", ".bin", ".ckpt", ".tar", ".zip", ".h5", ".keras", ".tflite", ".onnx"}

// Options are what Open may be told. The zero value is right for most uses.
type Options struct {
	Size     int                 // of the images, where nothing tells it; 0: 224, or 32 of networks for small images
	Progress pretrained.Progress // of a download; nil: nobody is told
	Bare     bool                // only the tensors are wanted: a network that is not known is no error

	// Earlier prepares images as the builds up to b87f006 did, for the heads and galleries that they made: always bilinear, without the defaults of the
	// weights' library, and without what lies beside a file that is named.
	Earlier bool
}

// Model is a trained network as it was found.
type Model struct {
	Config  Config               // what it is
	Written []byte               // config.json if it is Pupil's and complete, as it was written; else nil
	Tensors []safetensors.Tensor // its weights by Pupil's names, in the file's order
	Digest  string               // of the bytes; see Open
	Revised string               // digest of the bytes and the preparation, if that is not the earlier one (see Options); else ""
	Notes   []string             // what was assumed, and what is most likely wrong: whole sentences for the user
	Folder  storage.Bucket       // where it lies
	File    string               // the file of the weights in it
	Files   []string             // all that was read of the folder
	Torch   bool                 // it is a file of PyTorch's, whatever it is called
	Epsilon float32              // that the batch norms were trained with, see TensorsFor

	folder bool // a folder was named, not a file
}

// Open finds and reads what a user has named: a path or URL of a file or a folder, or, where there is no such file, one of
// pretrained.Names, which may also be written as torchvision://NAME. It is the only way to a download.
//
// The digest of a single file is its SHA-256; of a folder with a config.json what "sha256sum config.json FILE | sha256sum"
// prints, and so on with other files that say something.
//
// Errors wrap storage.ErrNotFound where there is nothing, else ErrFormat, ErrUnknown or those of the formats' packages.
func Open(ctx context.Context, address string, o Options) (*Model, error) {
	m, err := Locate(ctx, address, o)
	if err != nil {
		return nil, err
	}
	b, data, err := m.read(ctx)
	if err != nil {
		return nil, err
	}
	where := m.Folder.URL() + "/" + m.File
	if e := m.exported(ctx, data); e != nil {
		if err := m.openExport(e, o); err != nil {
			return nil, fmt.Errorf("%s: %w", where, err)
		}
		m.Digest = fmt.Sprintf("%x", sha256.Sum256([]byte(e.sums)))
		return m, nil
	}
	f, err := m.decode(ctx, data, &b)
	if err != nil && m.File != exportFile && m.has(ctx, exportFile) == nil {
		err = fmt.Errorf("%w; if it belongs to the %s beside it, name that", err, exportFile)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", where, err)
	}
	if err := m.revise(f, b, data, o); err != nil {
		return nil, fmt.Errorf("%s: %w", where, err)
	}
	return m, nil
}

// read returns what lies beside the weights, and the weights.
func (m *Model) read(ctx context.Context) (b beside, data []byte, err error) {
	if m.folder || slices.Contains(candidates, m.File) && m.File != exportFile { // as a hub's client returns it
		for name, text := range map[string]*[]byte{ConfigFile: &b.config, preprocessorFile: &b.preprocessor} {
			if *text, err = m.readFile(ctx, name, maxConfig); err != nil && !errors.Is(err, storage.ErrNotFound) {
				return b, nil, err
			}
		}
	}
	data, err = m.readFile(ctx, m.File, maxWeights)
	return b, data, err
}

func (m *Model) readFile(ctx context.Context, name string, limit int64) ([]byte, error) {
	data, err := storage.ReadAll(ctx, m.Folder, name, limit)
	if err == nil {
		m.Files = append(m.Files, name)
	}
	return data, err
}

// Locate finds what a user has named, as Open does, and fetches it if it is the name of published weights, but does not read it:
// Folder and File are set.
func Locate(ctx context.Context, address string, o Options) (*Model, error) {
	name, published := strings.CutPrefix(address, Scheme)
	if published || Name(address) {
		var err error
		if address, err = pretrained.Find(ctx, name, o.Progress); err != nil {
			return nil, err
		}
	}
	place, err := location.FromPath(address)
	if err != nil {
		return nil, err
	}
	m := &Model{folder: !single(place)}
	if !m.folder {
		if place, m.File, err = location.Split(place); err != nil {
			return nil, err
		}
	}
	if m.Folder, err = location.Open(ctx, place); err != nil {
		return nil, err
	}
	if !m.folder {
		return m, m.has(ctx, m.File)
	}
	names := append(slices.Clone(candidates), only(place)...)
	for _, name := range names {
		if err = m.has(ctx, name); err == nil || !errors.Is(err, storage.ErrNotFound) {
			m.File = name
			return m, err
		}
	}
	return nil, fmt.Errorf("%s holds no weights, such as %s: %w", m.Folder.URL(), candidates[0], storage.ErrNotFound)
}

// has is nil if an object is there.
func (m *Model) has(ctx context.Context, key string) error {
	r, err := m.Folder.Get(ctx, key, 0, 1)
	if err != nil {
		return err
	}
	return r.Close()
}

// Name tells whether an address is the name of published weights: one that is known, where no file or folder has it.
func Name(address string) bool {
	if !pretrained.Known(address) {
		return false
	}
	_, err := os.Lstat(address)
	return errors.Is(err, os.ErrNotExist)
}

// single tells a file from a folder: on this machine by looking at it, in a store by its extension.
func single(place string) bool {
	u, err := url.Parse(place)
	if err != nil {
		return false
	}
	if location.Local(place) {
		info, err := os.Stat(system.FilePath(u.Path))
		if err == nil {
			return !info.IsDir()
		}
	}
	return slices.Contains(candidates, path.Base(u.Path)) || slices.Contains(extensions, strings.ToLower(path.Ext(u.Path)))
}

// only is the file of weights in a folder of this machine, if there is one alone.
func only(place string) []string {
	u, err := url.Parse(place)
	if err != nil || !location.Local(place) {
		return nil
	}
	entries, _ := os.ReadDir(system.FilePath(u.Path)) // a folder that is not there has none
	var found []string
	for _, e := range entries {
		if !e.IsDir() && slices.Contains(extensions, path.Ext(e.Name())) {
			found = append(found, e.Name())
		}
	}
	if len(found) != 1 {
		return nil
	}
	return found
}
