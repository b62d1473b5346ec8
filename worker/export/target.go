package export

import (
	"errors"
	"path"
	"strings"

	"pupil/internal/base/plain"
	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
	"pupil/internal/net/target"
)

// Target is a program, or a kind of programs, that students are written for.
type Target struct {
	Name    string // as a user names it
	About   string // what it is
	Ending  string // of its file; "": it is a folder
	Labels  string // the file next to it with the classes' names, one a line; * stands for the file's own name
	Loaded  string // the only file's name that Labels are for, since the program looks for both; those of others are in *.txt. "": any
	OpenCV  bool   // see Config
	form    form
	Shorter []Precision // besides float32, with the same input and outputs
	Integer bool        // it also takes the precision Integer
	Only    Precision   // the one that the target takes, in place of those; "": it takes float32
	encode  func(*nn.Network, *graph.State, Config) ([]byte, error)
	files   func(*nn.Network, *graph.State, Config) ([]File, error) // of a folder
	usage   func(c *Config, file, names string) string              // names is Python for the list of classes
}

// File is one of those that a student becomes.
type File struct {
	Name string
	Data []byte
}

func allTargets() (all []Target) {
	both := []Precision{Float16, Int8}
	writers := map[string]Target{
		"opencv":      {Labels: "*.txt", OpenCV: true, encode: ONNX, usage: (*Config).openCVUsage},
		target.YOLO:   {Labels: "*.txt", OpenCV: true, form: form{yolo: true}, encode: ONNX, usage: (*Config).yoloUsage},
		"photoprism":  {Labels: "labels.txt", form: form{pixels: true, photoPrism: true}, Shorter: both, encode: ONNX, usage: (*Config).photoPrismUsage},
		"onnxruntime": {Labels: "*.txt", form: form{pixels: true, bytes: true}, Shorter: both, Integer: true, encode: ONNX, usage: (*Config).onnxRuntimeUsage},
		"tflite":      {Labels: "labelmap.txt", Loaded: "model.tflite", Shorter: both, Integer: true, encode: TFLite, usage: (*Config).liteRTUsage},
		"micro":       {Only: Integer, files: firmware, usage: (*Config).microUsage},
		"browser":     {form: form{page: true}, Shorter: []Precision{Float16}, files: web, usage: (*Config).browserUsage},
	}
	for _, t := range target.All {
		w := writers[t.Name]
		w.Name, w.About, w.Ending = t.Name, t.About, t.Ending
		all = append(all, w)
	}
	return all
}

// TargetOf is the target of a name.
func TargetOf(name string) (Target, bool) {
	for _, t := range allTargets() {
		if t.Name == name {
			return t, true
		}
	}
	return Target{}, false
}

// Adapt is the Config of a file for the target. Quantize and Compute need it to measure what Files writes, which adapts its own.
func (t *Target) Adapt(c Config) Config {
	c.OpenCV, c.form = t.OpenCV, t.form
	return c
}

// Files are what the target takes: a file of the name, with the classes' names in another one next to it, or the files of a folder.
func (t *Target) Files(name string, n *nn.Network, s *graph.State, c Config) ([]File, error) {
	if t.form.photoPrism && c.Model.Channels != 3 {
		return nil, errors.New("export: PhotoPrism supplies colour images, but this student takes grey ones")
	}
	c = t.Adapt(c)
	if t.files != nil {
		return t.files(n, s, c)
	}
	data, err := t.encode(n, s, c)
	files := []File{{name, data}}
	if classes := c.labels(); len(classes) > 0 { // most programs do not see a file's metadata
		files = append(files, File{t.LabelsOf(name), t.Names(classes)})
	}
	return files, err
}

// Unfolds says whether the target takes batch norms apart from the convolutions (see Config.Fold).
func (t *Target) Unfolds() bool { return t.Ending == ".onnx" }

// LabelsOf is the name of the file of names that is next to a file.
func (t *Target) LabelsOf(file string) string {
	folder, name := path.Split(file)
	labels := t.Labels
	if t.Loaded != "" && name != t.Loaded {
		labels = "*.txt"
	}
	return folder + strings.ReplaceAll(labels, "*", strings.TrimSuffix(name, t.Ending))
}

// Names is a file of classes' names, one a line.
func (*Target) Names(classes []string) []byte { return names(classes) }

func names(classes []string) (text []byte) {
	for _, class := range classes {
		text = append(text, plain.Text(class)+"\n"...)
	}
	return text
}
