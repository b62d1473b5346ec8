package labelstudio

import (
	"cmp"
	"encoding/xml"
	"fmt"
	"io"
	"slices"
	"strings"

	"pupil/internal/task"
)

// maxInterface is far more than an interface with 20,000 choices takes.
const maxInterface = 4 << 20

// ControlFor returns the tag of a labelling interface that takes a task's predictions, or "" if there is none.
func ControlFor(t task.Task) string {
	switch traits := t.Traits(); {
	case traits.Detected:
		return "RectangleLabels"
	case traits.ByClass || traits.MultiLabel:
		return "Choices"
	}
	return ""
}

// Project says where a model's predictions go in a labelling interface.
type Project struct {
	Missing []string // the model's classes that the interface lacks

	kind           string            // of the regions
	control, image string            // the names of the two tags
	field          string            // of a task's data, which has the image's URL
	multiple       bool              // several choices may be made
	labels         map[string]string // by the model's class
}

// control is a tag that labels an image.
type control struct {
	attributes map[string]string
	labels     map[string]string // by each name that a class may have for it, also in lower case
}

// NewProject finds the control of an interface that has the most of a model's classes. A class goes to the label with its name, whatever the case, or
// to one that lists it in predicted_values.
func NewProject(config string, t task.Task, classes []string) (*Project, error) {
	tag := ControlFor(t)
	controls, fields, err := parse(config, tag)
	if err != nil {
		return nil, fmt.Errorf("the labelling interface cannot be read: %w", err)
	}
	var best *Project
	for _, c := range controls {
		a := c.attributes
		p := &Project{kind: strings.ToLower(tag), control: a["name"], image: a["toname"], field: fields[a["toname"]], multiple: a["choice"] == "multiple", labels: map[string]string{}}
		if p.field == "" || a["perregion"] == "true" || len(c.labels) == 0 {
			continue
		}
		for _, class := range classes {
			if label := cmp.Or(c.labels[class], c.labels[strings.ToLower(class)]); label != "" {
				p.labels[class] = label
			}
		}
		if best == nil || len(p.labels) > len(best.labels) {
			best = p
		}
	}
	if best == nil || len(best.labels) == 0 {
		return nil, fmt.Errorf("the labelling interface needs an <Image> with one URL, and <%s> for it with some of the model's classes: %s", tag, task.Some(classes, 10))
	}
	best.Missing = slices.DeleteFunc(slices.Clone(classes), func(class string) bool { return best.labels[class] != "" })
	return best, nil
}

// parse returns the controls with some tag, and the field of each image by its name.
func parse(config, tag string) (controls []control, fields map[string]string, err error) {
	const most = 100 // controls
	if len(config) > maxInterface {
		return nil, nil, fmt.Errorf("it has %d bytes; the limit is %d", len(config), maxInterface)
	}
	fields, inside := map[string]string{}, false
	d := xml.NewDecoder(strings.NewReader(config))
	d.CharsetReader = func(_ string, r io.Reader) (io.Reader, error) { return r, nil } // it came as text, whatever it declares
	for len(controls) <= most {
		token, err := d.Token()
		if err == io.EOF {
			return controls, fields, nil
		} else if err != nil {
			return nil, nil, err
		}
		if end, ok := token.(xml.EndElement); ok && strings.EqualFold(end.Name.Local, tag) {
			inside = false
		}
		start, _ := token.(xml.StartElement)
		switch name, a := strings.ToLower(start.Name.Local), attributes(start); {
		case name == "image" && strings.HasPrefix(a["value"], "$"):
			fields[a["name"]] = a["value"][1:]
		case name == strings.ToLower(tag):
			controls, inside = append(controls, control{a, map[string]string{}}), true
		case inside && (name == "label" || name == "choice"):
			controls[len(controls)-1].add(a)
		}
	}
	return nil, nil, fmt.Errorf("it has more than %d <%s>", most, tag)
}

func attributes(tag xml.StartElement) map[string]string {
	all := map[string]string{}
	for _, a := range tag.Attr {
		all[strings.ToLower(a.Name.Local)] = a.Value
	}
	return all
}

// add takes the attributes of a label. Annotations have its alias, if there is one.
func (c control) add(a map[string]string) {
	label := cmp.Or(a["alias"], a["value"])
	for _, name := range append(strings.Split(a["predicted_values"], ","), a["value"], a["alias"]) {
		if name = strings.TrimSpace(name); name != "" {
			c.labels[name] = label
			c.labels[strings.ToLower(name)] = cmp.Or(c.labels[strings.ToLower(name)], label)
		}
	}
}
