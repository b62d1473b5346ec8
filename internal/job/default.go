package job

import (
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"pupil/internal/task/tasks"
)

// defaults fills in absent keys and reports missing required ones. Unconditional defaults come first, then those that depend on other keys,
// and finally the values derived from views.strength.
func (d *decoder) defaults(s *Spec) {
	v := reflect.ValueOf(s).Elem()
	d.fill(v, v, "", false)
	if _, written := d.written["teacher.once"]; !written && s.taughtByFile() && !s.Teacher.Head.Detect {
		s.Teacher.Once = true
	}
	d.fill(v, v, "", true)
	if !s.Trains() && s.Steps == 0 && s.Epochs == 0 { // it needs no keys of training, but released builds check them
		s.Steps, s.Batch, s.Lanes = 1, 1, 1
		if _, written := d.written["loss"]; !written && s.Pack == nil {
			s.Loss[0].Features = FeaturesLogits
		}
	}
	s.Task = s.storedTask()
	if s.derives() {
		d.derive(&s.Views)
	}
}

// storedTask leaves out the default task, so that naming it changes neither the digest nor which builds can run the job.
func (s *Spec) storedTask() string {
	if t, err := tasks.Find(s.Task); err == nil {
		return tasks.Stored(t)
	}
	return s.Task
}

// fill sets the defaults of a section's keys; root is the whole Spec.
func (d *decoder) fill(root, section reflect.Value, path string, dependent bool) {
	for i := range section.NumField() {
		child := below(path, section.Type().Field(i).Tag.Get("yaml"))
		v := section.Field(i)
		f, _ := fieldAt(child)
		_, written := d.written[child]
		switch {
		case f.Type == TypeSection:
			if v.Kind() == reflect.Pointer {
				v = v.Elem()
			}
			if v.IsValid() {
				d.fill(root, v, child, dependent)
			}
		case f.Type == TypeList:
			if !written && v.Len() == 0 {
				v.Set(reflect.MakeSlice(v.Type(), 1, 1)) // the default, [{}]
			}
			for i := range v.Len() {
				d.fill(root, v.Index(i), below(child, strconv.Itoa(i)), dependent)
			}
		case written || dependent != (len(f.Else) > 0):
		case f.Required:
			if d.ok(child) {
				d.fault(child, "is missing; expected %s", f.Expects())
			}
		default:
			setDefault(v, f, f.defaultIn(root, child))
		}
	}
}

// setDefault parses a default in the same way as a value in a file.
func setDefault(v reflect.Value, f Field, text string) {
	n := &yaml.Node{}
	if err := yaml.Unmarshal([]byte(text), n); err == nil && len(n.Content) == 1 {
		f.read(v, n.Content[0])
	}
}

// defaultIn returns the default of a field, given the other keys of a Spec.
func (f Field) defaultIn(root reflect.Value, path string) string {
	for _, a := range f.Else {
		if a.When.holds(root, path) {
			return a.Default
		}
	}
	return f.Default
}

// holds reports whether the condition of the field at a path is met.
func (c Condition) holds(root reflect.Value, path string) bool {
	key := strings.Split(c.Key, ".")
	for i, k := range strings.Split(path, ".") {
		if i < len(key) && key[i] == "*" {
			key[i] = k
		}
	}
	return slices.Contains(c.Values, textAt(root, key))
}

// textAt returns the value at a path as text, or "present" or "absent" for an optional section.
func textAt(v reflect.Value, path []string) string {
	for _, key := range path {
		if v.Kind() == reflect.Pointer {
			if v.IsNil() {
				return ""
			}
			v = v.Elem()
		}
		if v.Kind() == reflect.Slice {
			i, err := strconv.Atoi(key)
			if err != nil || i < 0 || i >= v.Len() {
				return ""
			}
			v = v.Index(i)
			continue
		}
		field, ok := fieldOf(v, key)
		if !ok {
			return ""
		}
		v = field
	}
	if v.Kind() == reflect.Pointer {
		if v.IsNil() {
			return "absent"
		}
		return "present"
	}
	return fmt.Sprint(v.Interface())
}
