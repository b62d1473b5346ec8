package studio

import (
	"archive/zip"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"pupil/internal/base/system"
	"pupil/internal/cli/workercmd"
	"pupil/internal/data/splitname"
	"pupil/internal/job/card"
	"pupil/internal/job/wire"
	"pupil/internal/learn/featurecache"
	"pupil/internal/model/inference"
	"pupil/internal/net/target"
	"pupil/internal/zoo/lookup"
	"pupil/internal/zoo/weights"
)

// Export is a form in which a student can be saved.
type Export struct {
	ID   string `json:"id"`
	Name string `json:"name"`
	What string `json:"what"` // who takes it
	Use  string `json:"use"`  // the lines that use it; "": they are known once it has been made

	file   string // that is written, or the folder; "": the student's own is packed
	target string // of pupil export; "": none
	int8   bool
}

// exports are the targets of pupil export, and some more forms.
func exports() (all []Export) {
	titles := map[string]string{
		"browser": "Web page", "micro": "Microcontroller", "photoprism": "PhotoPrism", "onnxruntime": "ONNX Runtime", "opencv": "OpenCV", "tflite": "TensorFlow Lite",
		target.YOLO: "YOLO",
	}
	for _, t := range slices.Backward(target.All) { // the last are those that need no program of one's own
		e := Export{ID: t.Name, Name: cmp.Or(titles[t.Name], t.Name), What: t.About, file: "student" + t.Ending, target: t.Name}
		if t.Name == "tflite" {
			e.file = "model.tflite"
			all = append(all, e)
			e.ID, e.Name, e.What, e.int8 = "tflite-int8", e.Name+", int8", "the same, at about a quarter of the size", true
		}
		all = append(all, e)
	}
	return append(all,
		Export{ID: "onnx", Name: "ONNX", What: "most other programs; also outputs the features", file: "student.onnx"},
		Export{
			ID: "pupil", Name: "Pupil", What: "the student itself, for Pupil on another machine",
			Use: "unzip -d student student.zip\npupil predict student image.jpg\npupil serve student",
		})
}

// facts are what pupil export --json says of a file, without its accuracy: the page gives each student one figure.
type facts struct {
	Bytes   int64 `json:"bytes"`
	Shorter *struct {
		Same     float64 `json:"same"`
		Pictures int     `json:"pictures"`
	} `json:"shorter"` // of int8: the share of images that get the same class as in float32
	Usage  string   `json:"usage"`
	Kotlin string   `json:"kotlin,omitempty"`
	Swift  string   `json:"swift,omitempty"`
	Notes  []string `json:"notes"`
}

// exportFacts keeps the facts of exports, since making one takes seconds.
type exportFacts struct {
	mu    sync.Mutex // held while one is made
	known map[string]facts
}

// exported is a file to download. Several become a zip archive.
type exported struct {
	facts
	name string
	data []byte
}

func (s *Studio) describeExport(ctx context.Context, number int, id string) (facts, error) {
	names, err := s.project.names(number)
	if err != nil {
		return facts{}, err
	}
	made, err := os.Stat(s.project.training(number, answersFile)) // a number can be used again
	if err != nil {
		return facts{}, missing(err)
	}
	key := fmt.Sprint(number, made.ModTime(), id, names, s.project.operatingPoint(number))
	s.facts.mu.Lock()
	defer s.facts.mu.Unlock()
	if f, ok := s.facts.known[key]; ok {
		return f, nil
	}
	file, err := s.export(ctx, number, id)
	if err != nil {
		return facts{}, err
	}
	if s.facts.known == nil {
		s.facts.known = map[string]facts{}
	}
	s.facts.known[key] = file.facts
	return file.facts, nil
}

// export writes a student in one of the forms, with the names that its classes have now.
func (s *Studio) export(ctx context.Context, number int, id string) (*exported, error) {
	all := exports()
	at := slices.IndexFunc(all, func(e Export) bool { return e.ID == id })
	if at < 0 {
		return nil, fmt.Errorf("%w: there is no export %q", ErrMissing, id)
	}
	names, err := s.project.names(number)
	if err != nil {
		return nil, err
	}
	folder, err := os.MkdirTemp(s.project.path(uploadsFolder), "export-*"+looseEnding)
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(folder)
	e, file := all[at], &exported{name: "student-" + id + ".zip"}
	if e.file == "" {
		file.name, file.Usage = "student.zip", e.Use
		err = s.copyStudent(ctx, number, folder, names)
	} else {
		err = s.convert(ctx, number, e, folder, names, &file.facts)
	}
	if err != nil {
		return nil, err
	}
	entries, err := system.ReadDir(folder)
	if err == nil && len(entries) == 1 && !entries[0].IsDir() {
		file.name = entries[0].Name()
		file.data, err = os.ReadFile(filepath.Join(folder, file.name))
	} else if err == nil {
		file.data, err = zipped(folder)
	}
	file.Bytes = cmp.Or(file.Bytes, int64(len(file.data)))
	return file, err
}

// convert runs pupil export.
func (s *Studio) convert(ctx context.Context, number int, e Export, folder string, n names, f *facts) error {
	args := []string{"export", s.project.training(number, runFolder, wire.StudentFolder), "--json", "--out", filepath.Join(folder, e.file), "--for", e.target}
	if e.int8 {
		args = append(args, "--precision", "int8")
	}
	if changes := n.changes(); len(changes) > 0 {
		text, err := json.Marshal(changes)
		if err != nil {
			return err
		}
		args = append(args, "--rename", string(text))
	}
	var out bytes.Buffer
	worker := workercmd.Command{Binary: s.config.Worker, Args: args, Env: []string{featurecache.SizeVariable + "=0"}, Detached: true}
	worker.Out, worker.Note = &out, func(text string) { f.Notes = append(f.Notes, text) }
	err := worker.Run(ctx)
	if _, refused := errors.AsType[*workercmd.Refusal](err); refused && (e.int8 || e.target == "micro") {
		// The run no longer finds the images to calibrate with: the folder was moved, or a cluster has trained.
		worker.Args, f.Notes = append(args, "--images", s.project.training(number, jobFolder, splitname.Train)), nil
		err = worker.Run(ctx)
	}
	if err != nil {
		return err
	}
	return json.Unmarshal(out.Bytes(), f)
}

// copyStudent copies the student's own folder.
func (s *Studio) copyStudent(ctx context.Context, number int, folder string, n names) error {
	changes := names(n.changes())
	if err := os.CopyFS(folder, os.DirFS(s.project.training(number, runFolder, wire.StudentFolder))); err != nil || len(changes) == 0 {
		return err
	}
	if err := renameClasses(ctx, folder, changes); err != nil {
		return err
	}
	copied, err := openFolder(ctx, folder)
	if err == nil {
		_, err = card.Refresh(ctx, copied)
	}
	return err
}

// renameClasses changes a student's config.json. That changes its digest, by which its other files know it.
func renameClasses(ctx context.Context, folder string, n names) error {
	before, err := lookup.Open(ctx, folder, weights.Options{})
	if err != nil {
		return err
	}
	config := before.Config
	config.Classes = slices.Clone(config.Classes)
	for i, class := range config.Classes {
		config.Classes[i] = n.now(class)
	}
	if err := writeJSON(filepath.Join(folder, "config.json"), config); err != nil {
		return err
	}
	after, err := lookup.Open(ctx, folder, weights.Options{})
	if err != nil {
		return err
	}
	for _, name := range []string{"novelty.safetensors", "sites.safetensors", "threshold.json", "confidence.json", "calibration.json"} {
		data, err := os.ReadFile(filepath.Join(folder, name))
		if err == nil {
			err = os.WriteFile(filepath.Join(folder, name), bytes.Replace(data, []byte(before.Digest), []byte(after.Digest), 1), 0o644)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	m, err := inference.Open(ctx, folder)
	if err != nil {
		return err
	}
	record, err := m.OwnConfidence(ctx)
	if err != nil || record.Unmeasured().MinRecall == nil {
		return err
	}
	return m.SaveConfidence(ctx, record.Renamed(before.Config.Classes, config.Classes))
}

// zipped packs a folder.
func zipped(folder string) ([]byte, error) {
	var b bytes.Buffer
	w := zip.NewWriter(&b)
	err := w.AddFS(os.DirFS(folder))
	if err == nil {
		err = w.Close()
	}
	return b.Bytes(), err
}
