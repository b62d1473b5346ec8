package job

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"pupil/internal/base/system"
	"pupil/internal/zoo/hubref"
)

// Load reads, completes and checks a job file, at a path or URL. Paths in it are relative to its folder and become file:// URLs; URLs
// stay as they are. A name of [Pretrained] becomes torchvision://NAME, unless a file or folder has that name, and any spelling of a model of the
// Hugging Face hub becomes hf://OWNER/NAME. A file that can be read but is not a valid job gives an [*Error].
// The overrides are as [Decode] takes them, and paths in them are also relative to the file's folder.
func Load(path string, overrides []string) (*Spec, error) {
	if isURL(path) {
		return loadURL(path, overrides)
	}
	data, err := readFile(path)
	if err != nil {
		return nil, fmt.Errorf("load job: %w", err)
	}
	s, err := Decode(data, path, overrides)
	if err != nil {
		return nil, err
	}
	folder, err := filepath.Abs(filepath.Dir(path))
	if err != nil {
		return nil, fmt.Errorf("load job: %w", err)
	}
	s.Resolve(folder)
	return s, nil
}

// Resolve turns a decoded job's locations into URLs. Paths are relative to folder, which must be absolute.
func (s *Spec) Resolve(folder string) {
	exists := func(name string) bool {
		_, err := os.Lstat(filepath.Join(folder, name))
		return !errors.Is(err, os.ErrNotExist)
	}
	s.resolve(exists, func(path string) string { return resolve(path, folder) })
}

// resolve is Resolve for any kind of folder. A file that exists there hides published weights of the same name.
func (s *Spec) resolve(exists func(name string) bool, toURL func(path string) string) {
	for _, l := range s.locations() {
		if l.weights && slices.Contains(Pretrained(), *l.at) && !exists(*l.at) {
			*l.at = "torchvision://" + *l.at
			continue
		}
		if ref, err := hubref.Parse(*l.at); l.weights && err == nil && hubref.Explicit(*l.at) {
			*l.at = ref.String()
			continue
		}
		*l.at = toURL(*l.at)
	}
}

// readFile reads at most one byte more than Decode takes, so that a huge file is not read.
func readFile(path string) (data []byte, err error) {
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		return nil, fmt.Errorf("%s is a directory, not a job file; name the job.yaml in it, or give a folder of images to pupil train", path)
	}
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	return io.ReadAll(io.LimitReader(file, maxBytes+1))
}

// Decode reads a job from the bytes of a file, sets the overrides, each "key.path=value" with a YAML value and list
// elements by number ("loss.0.weight=2"), fills in defaults, and checks the whole. name is the file name for messages.
// Locations stay as they were written. Every fault of the job is in the one [*Error] that it returns.
//
// An override of steps replaces the epochs of the file, and the other way round.
func Decode(data []byte, name string, overrides []string) (*Spec, error) {
	root, faults := parse(data, name)
	if root == nil {
		return nil, newError(faults)
	}
	for _, o := range overrides {
		faults = append(faults, override(root, o)...)
	}
	d := &decoder{name: name, root: root, written: map[string]position{}, bad: map[string]bool{}, faults: faults}
	s := &Spec{}
	d.section(reflect.ValueOf(s).Elem(), root, "")
	d.defaults(s)
	d.check(s)
	if err := newError(d.faults); err != nil {
		return nil, err
	}
	return s, nil
}

// Validate checks a Spec that did not come from Decode, such as one that came as JSON. Nothing is filled in: what
// Decode returned is valid, a Spec with zeros where Decode sets a default need not be.
func (s *Spec) Validate() error {
	data, err := json.Marshal(s)
	if err != nil {
		return fmt.Errorf("validate job: %w", err)
	}
	_, err = Decode(data, "job", nil)
	if faulty, ok := errors.AsType[*Error](err); ok {
		for i := range faulty.Faults {
			faulty.Faults[i].Line, faulty.Faults[i].Column = 0, 0 // positions in generated JSON would not help
		}
	}
	return err
}

// location is a key whose value is a path or URL.
type location struct {
	key     string
	at      *string
	weights bool // it refers to a model, so it may also be a name
}

// Here reports whether all of the job's locations are on this machine.
func (s *Spec) Here() bool {
	return !slices.ContainsFunc(s.locations(), func(l location) bool { return *l.at != "" && !strings.HasPrefix(*l.at, "file:") })
}

func (s *Spec) locations() []location {
	l := []location{
		{"dataset.train", &s.Dataset.Train, false},
		{"dataset.test", &s.Dataset.Test, false},
		{"dataset.validation", &s.Dataset.Validation, false},
		{"student.init", &s.Student.Init, true},
	}
	if s.Pack != nil {
		l = append(l, location{"pack.images", &s.Pack.Images, false}, location{"pack.unlabelled", &s.Pack.Unlabelled, false})
		l = append(l, location{"pack.faces", &s.Pack.Faces, false}, location{"pack.listing", &s.Pack.Listing, false})
	}
	if s.Teacher != nil {
		l = append(l, location{"teacher.model", &s.Teacher.Model, true}, location{"teacher.store", &s.Teacher.Store, false})
		l = append(l, location{"teacher.second.model", &s.Teacher.Second.Model, true}, location{"teacher.kept.features", &s.Teacher.Kept.Features, false})
	}
	return l
}

// resolve turns a path relative to folder into a URL. URLs and "" are unchanged.
func resolve(path, folder string) string {
	if path == "" || isURL(path) {
		return path
	}
	if !filepath.IsAbs(path) {
		path = filepath.Join(folder, path)
	}
	return system.FileURL(filepath.Clean(path))
}

// isURL reports whether a location starts with a scheme and "://".
func isURL(text string) bool {
	scheme, _, ok := strings.Cut(text, "://")
	return ok && scheme != "" && !strings.ContainsAny(scheme, "/.\\ ")
}
