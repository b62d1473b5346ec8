package sweep

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"
)

// sweep is a sweep file.
type sweep struct {
	Job      string    `yaml:"job"`
	Measure  measure   `yaml:"measure"`
	Seeds    int       `yaml:"seeds"`
	Folds    int       `yaml:"folds"`     // into which --images are cut
	PerClass int       `yaml:"per_class"` // of them that a run trains on; 0: all
	Compare  string    `yaml:"compare"`
	Settings yaml.Node `yaml:"settings"`

	settings []setting
	teacher  string // what {teacher} stands for in them
}

// setting is a name, and what it overrides in the base job.
type setting struct {
	name      string
	overrides []string // as for `coordinator run --set`
	teacher   string   // the setting whose student teaches it; "": none
}

// taughtBy is the one key of a setting that is not a key of a job.
const taughtBy = "taught_by"

// measure is an accuracy that a run ends with.
type measure string

const (
	classifier measure = "classifier" // of the classifier that the run leaves
	probe      measure = "probe"      // of logistic regression on the pooled features
	knn        measure = "knn"
)

// open reads a sweep file. Paths in it are relative to its folder.
func open(path string) (*sweep, error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	s := sweep{Measure: classifier, Seeds: 1}
	d := yaml.NewDecoder(bytes.NewReader(data))
	d.KnownFields(true)
	if err := d.Decode(&s); err != nil && !errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	if s.settings, err = settings(&s.Settings); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	switch {
	case s.Job == "":
		err = errors.New("it has no job")
	case s.Measure != classifier && s.Measure != probe && s.Measure != knn:
		err = fmt.Errorf("measure: %q is not classifier, probe or knn", s.Measure)
	case s.Seeds < 1:
		err = fmt.Errorf("seeds: %d; there must be one at least", s.Seeds)
	case len(s.settings) == 0:
		err = errors.New("it has no settings")
	case s.Compare != "" && s.find(s.Compare) == nil:
		err = fmt.Errorf("compare: there is no setting %q", s.Compare)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	if !filepath.IsAbs(s.Job) {
		s.Job = filepath.Join(filepath.Dir(path), s.Job)
	}
	return &s, nil
}

func settings(n *yaml.Node) ([]setting, error) {
	if n.Kind != 0 && n.Kind != yaml.MappingNode {
		return nil, fmt.Errorf("line %d: settings must be names, each with what it changes", n.Line)
	}
	var all []setting
	for i := 0; i < len(n.Content); i += 2 {
		name, changes := n.Content[i], n.Content[i+1]
		if !plainName.MatchString(name.Value) {
			return nil, fmt.Errorf("line %d: the name %q may have letters, digits, dots, - and _ only", name.Line, name.Value)
		}
		if changes.Kind != yaml.MappingNode {
			return nil, fmt.Errorf("line %d: %s must be a mapping of job keys, as in {views.policy: same}, or {}", name.Line, name.Value)
		}
		s := setting{name: name.Value}
		for k := 0; k < len(changes.Content); k += 2 {
			value, err := flow(changes.Content[k+1])
			if err != nil {
				return nil, fmt.Errorf("line %d: %w", changes.Content[k].Line, err)
			}
			if key := changes.Content[k].Value; key == taughtBy {
				s.teacher = value
			} else {
				s.overrides = append(s.overrides, key+"="+value)
			}
		}
		all = append(all, s)
	}
	return all, nil
}

var plainName = regexp.MustCompile(`^\w[\w.-]*$`) // it names a folder as well

// flow is a value as text of one line.
func flow(n *yaml.Node) (string, error) {
	var oneLine func(n *yaml.Node)
	oneLine = func(n *yaml.Node) {
		n.Style |= yaml.FlowStyle
		n.HeadComment, n.LineComment, n.FootComment = "", "", ""
		for _, c := range n.Content {
			oneLine(c)
		}
	}
	if n.Kind == yaml.ScalarNode {
		return n.Value, nil
	}
	oneLine(n)
	text, err := yaml.Marshal(n)
	return strings.TrimSpace(string(text)), err
}

func (s *sweep) find(name string) *setting {
	for i := range s.settings {
		if s.settings[i].name == name {
			return &s.settings[i]
		}
	}
	return nil
}
