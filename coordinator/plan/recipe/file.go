package recipe

import (
	"bytes"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"pupil/coordinator/plan/intent"
	"pupil/internal/data/matters"
)

// file is a job file in the making: keys in the order in which they are written.
type file []key

type key struct {
	path  string // as --set takes it, but a term of the loss goes by its name: loss.kl.weight
	value any    // nil: the key only holds its place
	why   string // a line; "": it needs none
}

// within reports whether the key is at some path, or below it.
func (k key) within(path string) bool { return strings.HasPrefix(k.path+".", path+".") }

// index finds the first key at some path or below it, or returns -1.
func (f file) index(path string) int {
	return slices.IndexFunc(f, func(k key) bool { return k.within(path) })
}

// set gives a key a value, in its old place if it has one.
func (f *file) set(path string, value any, why string) { f.setBefore("", key{path, value, why}) }

// add is set, unless the value is zero.
func (f *file) add(path string, value any, why string) {
	if !reflect.ValueOf(value).IsZero() {
		f.set(path, value, why)
	}
}

// setBefore is set, but puts a new key before the one at some path, if there is one.
func (f *file) setBefore(next string, k key) {
	if i := slices.IndexFunc(*f, func(old key) bool { return old.path == k.path }); i >= 0 {
		(*f)[i] = k
	} else if i := f.index(next); i >= 0 {
		*f = slices.Insert(*f, i, k)
	} else {
		*f = append(*f, k)
	}
}

// get returns a key's value, or zero if the file lacks the key.
func get[T any](f file, path string) (value T) {
	if i := f.index(path); i >= 0 {
		value, _ = f[i].value.(T)
	}
	return value
}

// preserve turns off each of the file's augmentations that changes what matters.
func (f file) preserve(what matters.Set) {
	for i, k := range f {
		if changes, off := intent.Augmentation(k.path); what.Any(changes) {
			f[i].value, f[i].why = off, "off, because "+(what&changes).Clause()
		}
	}
}

// encode writes the file below a heading.
func (f file) encode(heading string) ([]byte, error) {
	root, sections := &yaml.Node{Kind: yaml.MappingNode}, map[string]*yaml.Node{}
	var attach func(path string, n *yaml.Node)
	attach = func(path string, n *yaml.Node) {
		at, dot := root, strings.LastIndexByte(path, '.')
		if dot >= 0 {
			if at = sections[path[:dot]]; at == nil {
				at = &yaml.Node{Kind: yaml.MappingNode}
				sections[path[:dot]] = at
				attach(path[:dot], at)
			}
		}
		if at == sections["loss"] {
			at.Kind, at.Content = yaml.SequenceNode, append(at.Content, n)
		} else {
			at.Content = append(at.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: path[dot+1:]}, n)
		}
	}
	for _, k := range f {
		value := &yaml.Node{}
		if err := value.Encode(k.value); err != nil {
			return nil, fmt.Errorf("write the job's %s: %w", k.path, err)
		}
		if value.LineComment = k.why; value.Kind != yaml.ScalarNode {
			value.Style = yaml.FlowStyle
		}
		attach(k.path, value)
	}
	b := bytes.NewBufferString(heading)
	e := yaml.NewEncoder(b)
	e.SetIndent(2)
	if err := e.Encode(root); err != nil {
		return nil, fmt.Errorf("write the job: %w", err)
	}
	return b.Bytes(), e.Close()
}

// walk visits the values below a node, among which are the lists and mappings in brackets. element names the members of other lists.
func walk(path string, n *yaml.Node, element func(i int, n *yaml.Node) string, visit func(path string, n *yaml.Node, why string)) {
	if n.Kind == yaml.ScalarNode || n.Style&yaml.FlowStyle != 0 {
		visit(strings.TrimPrefix(path, "."), n, strings.TrimPrefix(n.LineComment, "# "))
		return
	}
	for i, below := range n.Content {
		if n.Kind == yaml.DocumentNode {
			walk(path, below, element, visit)
		} else if n.Kind == yaml.SequenceNode {
			walk(path+"."+element(i, below), below, element, visit)
		} else if i%2 == 1 {
			walk(path+"."+n.Content[i-1].Value, below, element, visit)
		}
	}
}

// Setting is a key of a job file, with the reason that stands next to it.
type Setting struct {
	Key   string `json:"key"` // as --set takes it
	Value string `json:"value"`
	Why   string `json:"why"`
}

// Settings are the choices in a job file that Encode has written. Where things lie is none.
func Settings(file []byte) (all []Setting, err error) {
	var root yaml.Node
	if err := yaml.Unmarshal(file, &root); err != nil {
		return nil, fmt.Errorf("read the job: %w", err)
	}
	walk("", &root, func(i int, _ *yaml.Node) string { return fmt.Sprint(i) }, func(path string, n *yaml.Node, why string) {
		if n.LineComment = ""; n.Kind != yaml.ScalarNode {
			text, _ := yaml.Marshal(n) // it has just been read
			n.Value = strings.TrimSpace(string(text))
		}
		if path != "name" && path != "student.init" && !strings.HasPrefix(path, "dataset.") {
			all = append(all, Setting{path, n.Value, why})
		}
	})
	return all, nil
}
