package weights

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"slices"
	"strings"

	"pupil/storage"
	"pupil/storage/checksum"
	"pupil/storage/location"
)

// candidates are the names of weights in a folder, the first that is there counts.
var candidates = []string{
	"model.safetensors", "pytorch_model.bin", "model.pth", "model.pt", "model.safetensors.index.json", "pytorch_model.bin.index.json", exportFile, onnxFile,
}

// headFile is the classifier that pupil fit-head leaves next to weights.
const headFile = "head.safetensors"

// studentFolder is where a run leaves its student.
const studentFolder = "student"

// learnedFile is the history that a run leaves next to its student.
const learnedFile = "learned.json"

// extensions are those of files of weights, also of some that Decode names and refuses.
var extensions = []string{".pth", ".pt", ".th", ".safetensors", ".bin", ".ckpt", ".tar", ".zip", ".h5", ".keras", ".tflite", ".onnx"}

// InFile returns the model in one of a folder's files, without reading it.
func InFile(ctx context.Context, folder storage.Bucket, file string) (*Model, error) {
	m := &Model{Folder: folder, File: file}
	return m, m.has(ctx, file)
}

// OfTorchvision is InFile for weights that torchvision has published, whose classes are those of ImageNet.
func OfTorchvision(ctx context.Context, folder storage.Bucket, file string) (*Model, error) {
	m, err := InFile(ctx, folder, file)
	m.imageNet = true
	return m, err
}

// InFolder returns the model in a folder, without reading it. A run's folder stands for its best model, and enter opens the subfolder of that.
func InFolder(ctx context.Context, folder storage.Bucket, enter func(name string) (storage.Bucket, error)) (*Model, error) {
	m := &Model{Folder: folder, folder: true}
	inner, err := m.bestOfRun(ctx)
	if inner == studentFolder {
		m.Run = folder
	}
	if inner != "" {
		m.Folder, err = enter(inner)
	}
	if err != nil {
		return nil, err
	}
	for _, name := range candidates {
		if err = m.has(ctx, name); err == nil || !errors.Is(err, storage.ErrNotFound) {
			m.File = name
			return m, err
		}
	}
	if m.File = m.only(ctx, ""); m.File != "" {
		return m, m.has(ctx, m.File)
	}
	m.File = path.Join(onnxFolder, cmp.Or(m.only(ctx, onnxFolder), onnxFile)) // as in a copy of a repository of the hub
	if m.has(ctx, m.File) == nil {
		return m, nil
	}
	return nil, fmt.Errorf("%s contains no weights, such as %s: %w", m.Folder.URL(), candidates[0], storage.ErrNotFound)
}

// bestOfRun returns the subfolder of the best model, if the model's Folder is that of a run; else "".
func (m *Model) bestOfRun(ctx context.Context) (string, error) {
	has := func(key string) bool { return m.has(ctx, key) == nil }
	if has(ConfigFile) || !slices.ContainsFunc([]string{"run.json", "train.json", "summary.json"}, has) {
		return "", nil
	}
	for _, folder := range []string{"best", studentFolder} { // each gets its config.json last
		if has(folder + "/" + ConfigFile) {
			return folder, nil
		}
	}
	if has("train.lock") || has("answers.safetensors") || has("logs/worker-0.log") {
		return "", fmt.Errorf("%s is a run that has no student yet; let it finish, or repeat its command to continue it: %w", m.Folder.URL(), storage.ErrNotFound)
	}
	return "", nil
}

// Apply makes a model that has been found follow the options' Cache and SHA256.
func (m *Model) Apply(ctx context.Context, o Options) error {
	if o.Cache != nil && m.pinned == "" && !location.Local(m.Folder.URL()) {
		if err := m.throughCache(ctx, o.Cache, map[string]string{}); err != nil {
			return err
		}
	}
	return m.require(ctx, o.SHA256)
}

// has is nil if an object is there.
func (m *Model) has(ctx context.Context, key string) error {
	if r, ok := m.Folder.(Repository); ok {
		return r.Has(key) // without a download
	}
	r, err := m.Folder.Get(ctx, key, 0, 1)
	if err != nil {
		return err
	}
	return r.Close()
}

// IsFile reports by its name whether a path is that of a file of weights.
func IsFile(name string) bool {
	return slices.Contains(candidates, path.Base(name)) || slices.Contains(extensions, strings.ToLower(path.Ext(name)))
}

// only is the file of weights in the model's folder or in one below it, if there is one alone; else "".
func (m *Model) only(ctx context.Context, below string) string {
	var names []string
	if folder := m.localPath(below); folder != "" {
		entries, _ := os.ReadDir(folder) // a folder that is not there has none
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
