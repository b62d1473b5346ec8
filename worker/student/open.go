package student

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"pupil/augment"
	"pupil/internal/base/system"
	"pupil/internal/learn/face"
	"pupil/internal/model"
	"pupil/internal/zoo/weights"
	"pupil/storage"
	"pupil/storage/dir"
	"pupil/storage/fsbucket"
)

// Model is a trained network with its classifier. Goroutines may share it, and it must be closed.
type Model struct {
	network      *model.Model
	predictor    *model.Predictor // nil: the model gives only features
	noClassifier error            // then: why
	faces        *face.Search     // nil: images count as a whole
	onlyAligned  bool             // the model expects faces, and cannot find them
	engines      *pool
	id           string
}

// Open reads the model in a folder of this machine: that of a run, which stands for its best model, or that of a student or a cascade. It also reads a
// safetensors file of pupil export. It downloads nothing.
func Open(ctx context.Context, name string, options ...Option) (*Model, error) {
	if strings.Contains(name, "://") {
		return nil, errors.New("a model's URL cannot be opened here; copy its folder to this machine, or pass an fs.FS to OpenFS")
	}
	info, err := os.Stat(name)
	if err != nil {
		return nil, fmt.Errorf("open a model: %w", err)
	}
	parent, file := name, ""
	if !info.IsDir() {
		parent, file = filepath.Dir(name), filepath.Base(name)
	}
	folder, err := dir.New(parent)
	if err != nil {
		return nil, err
	}
	return open(ctx, name, folder, file, options)
}

// OpenFS is Open for a folder or a file in a file system, such as an embed.FS. The name "." is its root.
func OpenFS(ctx context.Context, files fs.FS, name string, options ...Option) (*Model, error) {
	info, err := fs.Stat(files, name)
	if err != nil {
		return nil, fmt.Errorf("open a model: %w", err)
	}
	parent, file := name, ""
	if !info.IsDir() {
		parent, file = path.Dir(name), path.Base(name)
	}
	var folder storage.Bucket = fsbucket.Bucket{FS: files}
	if parent != "." {
		folder = storage.Prefix(folder, parent)
	}
	return open(ctx, name, folder, file, options)
}

// open reads the model in a folder, or in one of its files unless file is "".
func open(ctx context.Context, name string, folder storage.Bucket, file string, given []Option) (_ *Model, err error) {
	o := options{threads: system.Threads(), maxPixels: augment.MaxPixels}
	for _, option := range given {
		option(&o)
	}
	if err := o.check(); err != nil {
		return nil, err
	}
	locate := func(ctx context.Context, _ string, _ weights.Options) (*weights.Model, error) {
		if file != "" {
			return weights.InFile(ctx, folder, file)
		}
		return weights.InFolder(ctx, folder, func(inner string) (storage.Bucket, error) { return storage.Prefix(folder, inner), nil })
	}
	m := new(Model)
	if m.network, err = model.Read(ctx, locate, name, weights.Options{}); err != nil {
		return nil, err
	}
	if err := m.adjust(ctx, o); err != nil {
		return nil, err
	}
	m.id = m.identify(o)
	if m.engines, err = newPool(o.threads, m.newEngine); err != nil {
		return nil, err
	}
	return m, nil
}

// adjust opens the classifier, and applies the options and the stored defaults in the order of pupil predict.
func (m *Model) adjust(ctx context.Context, o options) error {
	m.network.Int8, m.network.MaxPixels = o.Int8, o.maxPixels
	if o.size != nil {
		if err := m.network.Resize(*o.size); err != nil {
			return fmt.Errorf("--size: %w", err)
		}
	}
	head, err := model.LoadHead(ctx, m.network.Folder, model.HeadFile, m.network)
	if err != nil && !errors.Is(err, storage.ErrNotFound) {
		return err
	}
	if err := m.chooseFaces(head, o); err != nil {
		return err
	}
	m.predictor, err = m.network.OpenPredictor(ctx, head)
	if errors.Is(err, model.ErrNoClassifier) {
		m.noClassifier = err
		return o.Apply(nil)
	} else if err != nil {
		return err
	}
	t := m.predictor.Task()
	if err := cmp.Or(o.Suit(t), o.Overrule(o.Threshold, t)); err != nil {
		return err
	}
	if err := o.Apply(m.predictor.Classifier); err != nil {
		return err
	}
	_, err = m.predictor.UseLimits(ctx, o.Limits)
	return err
}

// chooseFaces decides whether the network gets aligned faces. The head may be nil.
func (m *Model) chooseFaces(head *model.Head, o options) error {
	switch {
	case o.finder == nil:
		m.onlyAligned = !o.aligned && m.network.ExpectsFaces(head)
		return nil
	case o.aligned:
		return errors.New("the options FaceFinder and AlignedFaces exclude each other; leave one out")
	case m.network.CheckFeatures() != nil:
		return model.Inapplicable("face-finder", m.network.Config.Task)
	}
	finder, err := face.NewFinder(o.finder)
	if err != nil {
		return fmt.Errorf("--face-finder: %w; give the content of YuNet's ONNX file", err)
	}
	m.faces = &face.Search{Finder: finder, Landmarks: m.network.Landmarks(), Largest: true}
	return nil
}

// Task is "classes", "tags", "number", "masks" or "boxes", and says which fields an Answer has. It is "" for a model that gives only features.
func (m *Model) Task() string {
	if m.predictor == nil {
		return ""
	}
	return m.predictor.Task().Name()
}

// Classes are the names of the classes, tags or kinds of box, in the order that a mask's pixels refer to. For a number they name its bins.
func (m *Model) Classes() []string {
	if m.predictor == nil {
		return nil
	}
	return slices.Clone(m.predictor.Classifier.Classes)
}

// Notes are the lines that pupil predict prints about the model: what was assumed about it, and what its recalls cost.
func (m *Model) Notes() []string {
	notes := slices.Clone(m.network.Notes)
	if m.predictor != nil {
		for _, point := range m.predictor.Classifier.Points() {
			notes = append(notes, point.Text())
		}
	}
	return notes
}

// Close waits for the images that are being computed, and releases the networks' memory. Later calls return ErrClosed. Its own error is always nil.
func (m *Model) Close() error {
	m.engines.close()
	return nil
}
