package weights

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path"
	"slices"
	"strings"

	"pupil/internal/base/system"
	"pupil/internal/zoo/hub"
	"pupil/internal/zoo/hubref"
	"pupil/internal/zoo/pretrained"
	"pupil/storage"
	"pupil/storage/checksum"
	"pupil/storage/location"
	"pupil/storage/npy"
)

// Scheme begins the URL of weights that torchvision publishes: torchvision://resnet18.
const Scheme = "torchvision://"

// candidates are the names of weights in a folder, the first that is there counts.
var candidates = []string{
	"model.safetensors", "pytorch_model.bin", "model.pth", "model.pt", "model.safetensors.index.json", "pytorch_model.bin.index.json", exportFile, onnxFile,
}

// headFile is the classifier that pupil fit-head leaves next to weights.
const headFile = "head.safetensors"

// learnedFile is the history that a run leaves next to its student.
const learnedFile = "learned.json"

// extensions are those of files of weights, also of some that Decode names and refuses.
var extensions = []string{".pth", ".pt", ".th", ".safetensors", ".bin", ".ckpt", ".tar", ".zip", ".h5", ".keras", ".tflite", ".onnx"}

// Locate finds what a user has named, as Open does, but does not read it: Folder, File and Licence are set. Weights of torchvision are downloaded
// now, the files of a model of the Hugging Face hub when they are first read.
func Locate(ctx context.Context, address string, o Options) (*Model, error) {
	if npy.Named(address) {
		return nil, fmt.Errorf("%w: %s is a file of features; only the --teacher of train, init and check takes one", ErrFormat, location.Redact(address))
	}
	find := locateInStorage
	if hubref.Names(address, "") {
		if m, err := locateCopy(ctx, address, o); m != nil || err != nil {
			return m, err
		}
		find = locateOnHub
	}
	m, err := find(ctx, address, o)
	if errors.Is(err, storage.ErrNotFound) && !hubref.Names(address, "") && hubref.Resembles(address, "") {
		return nil, mark{fmt.Errorf("there is no file or folder %s; for a model on the Hugging Face hub, write %s%[1]s", address, hubref.Scheme), storage.ErrNotFound}
	}
	if err != nil {
		return m, err
	}
	if o.Cache != nil && m.pinned == "" && !location.Local(m.Folder.URL()) {
		if err := m.throughCache(ctx, o.Cache, map[string]string{}); err != nil {
			return nil, err
		}
	}
	return m, m.require(ctx, o.SHA256)
}

func locateInStorage(ctx context.Context, address string, o Options) (*Model, error) {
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
	if inner, err := m.enterRun(ctx, place); err != nil {
		return nil, err
	} else if inner != "" {
		return locateInStorage(ctx, inner, o)
	}
	for _, name := range candidates {
		if err = m.has(ctx, name); err == nil || !errors.Is(err, storage.ErrNotFound) {
			m.File = name
			return m, err
		}
	}
	if m.File = m.only(ctx, place); m.File != "" {
		return m, m.has(ctx, m.File)
	}
	m.File = path.Join(onnxFolder, cmp.Or(m.only(ctx, place+"/"+onnxFolder), onnxFile)) // as in a copy of a repository of the hub
	if m.has(ctx, m.File) == nil {
		return m, nil
	}
	return nil, fmt.Errorf("%s contains no weights, such as %s: %w", m.Folder.URL(), candidates[0], storage.ErrNotFound)
}

// enterRun returns the folder of the best model, if the model's Folder is that of a run; else "".
func (m *Model) enterRun(ctx context.Context, place string) (string, error) {
	has := func(key string) bool { return m.has(ctx, key) == nil }
	if has(ConfigFile) || !slices.ContainsFunc([]string{"run.json", "train.json", "summary.json"}, has) {
		return "", nil
	}
	for _, folder := range []string{"best", "student"} { // each gets its config.json last
		if has(folder + "/" + ConfigFile) {
			return location.Join(place, folder)
		}
	}
	if has("train.lock") || has("answers.safetensors") || has("logs/worker-0.log") {
		return "", fmt.Errorf("%s is a run that has no student yet; let it finish, or repeat its command to continue it: %w", m.Folder.URL(), storage.ErrNotFound)
	}
	return "", nil
}

// has is nil if an object is there.
func (m *Model) has(ctx context.Context, key string) error {
	if s, ok := m.Folder.(*hub.Snapshot); ok {
		return s.Has(key) // without a download
	}
	r, err := m.Folder.Get(ctx, key, 0, 1)
	if err != nil {
		return err
	}
	return r.Close()
}

// Name reports whether an address is the name of published weights: one that is known, where no file or folder has it.
func Name(address string) bool {
	if !pretrained.Known(address) {
		return false
	}
	_, err := os.Lstat(address)
	return errors.Is(err, os.ErrNotExist)
}

// single distinguishes a file from a folder: on this machine by looking at it, in a store by its extension.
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
	return isFile(u.Path)
}

// isFile reports by its name whether a path is that of a file of weights.
func isFile(name string) bool {
	return slices.Contains(candidates, path.Base(name)) || slices.Contains(extensions, strings.ToLower(path.Ext(name)))
}

// only is the file of weights in a folder, if there is one alone; else "".
func (m *Model) only(ctx context.Context, place string) string {
	var names []string
	if u, err := url.Parse(place); err == nil && location.Local(place) {
		entries, _ := os.ReadDir(system.FilePath(u.Path)) // a folder that is not there has none
		for _, e := range entries {
			if !e.IsDir() {
				names = append(names, e.Name())
			}
		}
	} else if checksum.NameOf(m.Folder.URL()) != "" { // an upload holds only a model, whereas listing any folder could take long
		objects, _ := m.Folder.List(ctx, "")
		for _, o := range objects {
			names = append(names, o.Key)
		}
	}
	names = preferred(slices.DeleteFunc(names, func(name string) bool { return !slices.Contains(extensions, path.Ext(name)) || name == headFile }))
	if len(names) != 1 {
		return ""
	}
	return names[0]
}
