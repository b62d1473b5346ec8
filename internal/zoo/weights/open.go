package weights

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	"pupil/internal/net/arch"
	"pupil/internal/net/blockwise"
	"pupil/internal/net/onnxgraph"
	"pupil/internal/net/yolo"
	"pupil/storage"
	"pupil/storage/checksum"
	"pupil/storage/diskcache"
	"pupil/storage/safetensors"
)

// ConfigFile describes a network, in its folder.
const ConfigFile = "config.json"

const (
	maxConfig  = 16 << 20
	maxWeights = 8 << 30
)

// Options are what a Locator may be told. The zero value is right for most uses.
type Options struct {
	Size     int                     // of the images, where nothing says it; 0: 224, or 32 of networks for small images
	Progress func(done, total int64) // of a download; nil: nobody is told
	Bare     bool                    // only the tensors are wanted: a network that is not known is not an error

	SHA256 string           // that the file of the weights must have, in hex, else ErrOther; "": any
	Copy   storage.Bucket   // a folder in which lookup.Copy may have put a model of the hub, which is then read from there; nil: none
	Cache  *diskcache.Cache // through which weights of a remote store are read; nil: none

	// Earlier prepares images as the builds up to b87f006 did, for the heads and galleries that they made: always bilinear, without the defaults of the
	// weights' library, and without what is next to a file that is named. Vision transformers came later, and are read as 77ab16e did.
	Earlier bool
}

// Model is a trained network as it was found.
type Model struct {
	Config  Config               // what it is
	Written []byte               // config.json if it is Pupil's and complete, as it was written; else nil
	Tensors []safetensors.Tensor // its weights by Pupil's names; those of a transformer may be read-only memory
	Digest  string               // of the bytes; see Locator.Open
	Revised string               // digest of the bytes and the preparation, if that is not the earlier one (see Options); else ""
	Notes   []string             // what was assumed, and what is most likely wrong: whole sentences for the user
	Folder  storage.Bucket       // where it lies
	Run     storage.Bucket       // the folder that was named, if that is a run's and stands for its student; else nil
	File    string               // the file of the weights in it
	Files   []string             // all that was read of the folder
	Torch   bool                 // it is a file of PyTorch's, whatever it is called
	Int8    bool                 // it is stored in int8, and meant to run that way; the Tensors are in float32 all the same
	Epsilon float32              // that the batch norms were trained with, see TensorsFor
	Licence string               // as the Hugging Face hub names it; "": not known

	ONNX       *onnxgraph.Model // the network of an ONNX file, which has no Tensors; else nil
	Convention yolo.Convention  // how the makers of a detector's ONNX file run it; else zero

	// Superseded is the Digest that an ONNX file had in release 0.5.0, if that took its scores for its features; else "". Options.Earlier does so again.
	Superseded string

	Attached *safetensors.File // the head, novelty detector and calibration in a file of pupil export; nil: it has none
	StandIn  string            // the JSON in such a file that says which teacher's place the network can take; "": none

	folder   bool // a folder was named, not a file
	imageNet bool // see ImageNetClasses
	text     func() (*arch.Text, []safetensors.Tensor, error)
	pinned   string // see Pinned

	fileSum  string            // SHA-256 of the File, once it has been read
	metadata map[string]string // of that file

	imageTower *safetensors.File // the tensors of a transformer that are in use, as its file has them
	whole      string            // see source
}

// Locator finds the weights that an address names, but does not read them: Folder, File and Licence are set. The one for all that a user can name is
// lookup.Locate.
type Locator func(ctx context.Context, address string, o Options) (*Model, error)

// Open finds and reads the weights at an address.
//
// The digest of a single file is its SHA-256; of a folder with a config.json what "sha256sum config.json FILE | sha256sum"
// prints, and so on with other files that say something.
//
// Errors wrap storage.ErrNotFound where there is nothing, else ErrFormat, ErrUnknown or those of the formats' packages.
func (locate Locator) Open(ctx context.Context, address string, o Options) (*Model, error) {
	m, err := locate(ctx, address, o)
	if err != nil {
		return nil, err
	}
	b, c, err := m.read(ctx)
	if err != nil {
		return nil, err
	}
	m.fileSum = c.sum
	if err := m.checkUpload(ctx, c.sum); err != nil {
		return nil, err
	}
	if err := b.checkVersion(); err != nil {
		return nil, fmt.Errorf("%s/%w", m.Folder.URL(), err)
	}
	where := m.Folder.URL() + "/" + m.File
	if isONNX(c.data) {
		if err := m.openONNX(ctx, c, b, o); err != nil {
			return nil, fmt.Errorf("%s: %w", where, err)
		}
		return m, m.checkUpload(ctx, c.sum) // now with its external data
	}
	if e := m.exported(ctx, c.data); e != nil {
		if err := m.openExport(e, o); err != nil {
			return nil, fmt.Errorf("%s: %w", where, err)
		}
		m.Digest = fmt.Sprintf("%x", sha256.Sum256([]byte(e.sums)))
		return m, nil
	}
	f, err := m.decode(ctx, c.data, &b)
	if err != nil && m.File != exportFile && m.has(ctx, exportFile) == nil {
		err = fmt.Errorf("%w; if it belongs to the %s next to it, give that file instead", err, exportFile)
	}
	if err == nil {
		err = b.or(f.Metadata).checkVersion()
	}
	if err == nil {
		m.Int8, err = blockwise.Unpack(f)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", where, err)
	}
	m.Attached, m.StandIn, m.metadata = detach(f), f.Metadata[StandInMetadata], f.Metadata
	transformer, err := m.reviseTransformer(f, b, cmp.Or(m.whole, c.sum), o)
	if !transformer {
		err = m.revise(f, b, c.sum, o)
	}
	if !transformer && !o.Bare && isOneWay(f) {
		err = errOneWay
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", where, err)
	}
	return m, nil
}

// checkUpload compares what was read of an uploaded model with the name of its folder. InCopy has checked a copy of a model of the hub.
func (m *Model) checkUpload(ctx context.Context, weightsSum string) error {
	if m.pinned != "" {
		return nil
	}
	return checksum.Check(ctx, m.Folder, m.Files, func(file string) (string, error) {
		if file == m.File {
			return weightsSum, nil
		}
		return m.sum(ctx, file)
	})
}

// read returns what is next to the weights, and the weights.
func (m *Model) read(ctx context.Context) (b sidecars, c content, err error) {
	if m.folder || slices.Contains(candidates, m.File) && m.File != exportFile { // as a hub's client returns it
		for name, text := range map[string]*[]byte{ConfigFile: &b.config, preprocessorFile: &b.preprocessor} {
			if *text, err = m.readFile(ctx, name, maxConfig); err != nil && !errors.Is(err, storage.ErrNotFound) {
				return b, c, err
			}
		}
	}
	if b.config != nil {
		if b.nested, err = m.readProcessor(ctx); err != nil {
			return b, c, err
		}
	}
	c, err = m.readWeights(ctx, m.File, maxWeights)
	return b, c, err
}

func (m *Model) readFile(ctx context.Context, name string, limit int64) ([]byte, error) {
	data, err := storage.ReadAll(ctx, m.Folder, name, limit)
	if err == nil {
		m.Files = append(m.Files, name)
	}
	return data, err
}
