package labelstudio

import (
	"cmp"
	"encoding/json"
	"encoding/xml"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"pupil/internal/data/classname"
	"pupil/internal/task"
)

// maxInterface is far more than an interface with 20,000 choices takes.
const maxInterface = 4 << 20

// The tags of a labelling interface, in lower case. A control's tag is also the type of its regions.
const (
	imageTag           = "image"
	choicesTag         = "choices"
	taxonomyTag        = "taxonomy"
	rectangleLabelsTag = "rectanglelabels"
	rectangleTag       = "rectangle" // which leaves the labels to a labelsTag
	labelsTag          = "labels"
)

// ControlFor returns the usual tag of a labelling interface that takes a task's predictions, or "" if there is none.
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

	classes []string
	images  []image // those that take predictions
}

// tag is an image or a control.
type tag struct {
	kind       string
	attributes map[string]string // by their names in lower case
	labels     labels
}

func (t tag) name() string { return t.attributes["name"] }

// dynamic reports whether a control takes labels from each task's data.
func (t tag) dynamic() bool { return strings.HasPrefix(t.attributes["value"], "$") }

// image is an <Image> with the controls that can take its predictions.
type image struct {
	name      string
	value     string // the attribute that gives its URL
	pages     bool   // that gives a list of URLs
	controls  []tag
	rectangle string // the name of its <Rectangle>, if it has one
}

// NewProject finds the images of an interface whose controls have some of a model's classes.
func NewProject(config string, t task.Task, classes []string) (*Project, error) {
	tags, err := parse(config)
	if err != nil {
		return nil, fmt.Errorf("the labelling interface cannot be read: %w", err)
	}
	p, usual := &Project{classes: classes, Missing: slices.Clone(classes)}, ControlFor(t)
	for _, shown := range tags {
		a := shown.attributes
		m := image{name: shown.name(), value: cmp.Or(a["valuelist"], a["value"]), pages: a["valuelist"] != ""}
		if shown.kind != imageTag || !strings.Contains(m.value, "$") {
			continue
		}
		m.takeControls(tags, strings.EqualFold(usual, rectangleLabelsTag), classes)
		places, dynamic := m.places(Task{}, classes), slices.ContainsFunc(m.controls, tag.dynamic)
		if len(places) > 0 || dynamic {
			p.images = append(p.images, m)
			p.Missing = slices.DeleteFunc(p.Missing, func(class string) bool { return dynamic || places[class].control != nil })
		}
	}
	if len(p.images) == 0 {
		return nil, fmt.Errorf("the labelling interface needs an <Image> with a URL from the task, and <%s> for it with some of the model's classes: %s",
			usual, task.Some(classes, 10))
	}
	return p, nil
}

// takeControls finds the controls that put boxes on the image, or else those that classify all of it.
func (m *image) takeControls(tags []tag, boxes bool, classes []string) {
	own := slices.DeleteFunc(slices.Clone(tags), func(t tag) bool {
		return !slices.Contains(names(t.attributes["toname"]), m.name) || t.attributes["perregion"] == "true"
	})
	rectangle := slices.IndexFunc(own, func(t tag) bool { return t.kind == rectangleTag })
	if rectangle >= 0 {
		m.rectangle = own[rectangle].name()
	}
	for _, t := range own {
		classifies := (t.kind == choicesTag || t.kind == taxonomyTag) && (!m.pages || t.attributes["peritem"] == "true")
		locates := t.kind == rectangleLabelsTag || t.kind == labelsTag && rectangle >= 0
		if boxes && locates || !boxes && classifies {
			m.controls = append(m.controls, t)
		}
	}
	if boxes && len(m.controls) == 0 && rectangle >= 0 && len(classes) == 1 {
		own[rectangle].labels.add(option{Value: classes[0], Alias: "object"}, nil) // which is what boxes without a label are read as
		m.controls = own[rectangle : rectangle+1]
	}
}

// place is where a class goes.
type place struct {
	control *tag
	path    []string // its label, after those that the label is nested in
}

func (p place) label() string { return p.path[len(p.path)-1] }

// places gives each class to the control that has a label for it. If several have, it takes the one with most of the classes.
func (m image) places(t Task, classes []string) map[string]place {
	var each []map[string]place
	for i, c := range m.controls {
		known, found := c.labels, map[string]place{}
		if c.dynamic() {
			var options []option
			_ = json.Unmarshal(t.value(c.attributes["value"]), &options) // what is no label gets no predictions
			known = maps.Clone(known)
			for _, o := range options {
				known.add(o, nil)
			}
		}
		for _, class := range classes {
			if path := known.find(class); path != nil {
				found[class] = place{&m.controls[i], path}
			}
		}
		each = append(each, found)
	}
	slices.SortStableFunc(each, func(a, b map[string]place) int { return cmp.Compare(len(b), len(a)) })
	all := map[string]place{}
	for _, found := range slices.Backward(each) {
		maps.Copy(all, found)
	}
	return all
}

// option is a <Label> or a <Choice>, or the same in a task's data.
type option struct {
	Value, Alias string
	Predicted    string `json:"predicted_values"`
	Children     []option
}

// labels has the path of each label of a control, by each name that a class may have for it, and by that name's loose form.
type labels map[string][]string

// loose is a name without regard to capitals, or to what separates its words. No name starts with its space.
func loose(name string) string { return " " + strings.ToLower(classname.Spaced(name)) }

func (l labels) find(class string) []string {
	if path := l[class]; path != nil {
		return path
	}
	return l[loose(class)]
}

// add takes a label that is nested in some others, and returns its path. Annotations have a label's alias, if there is one.
func (l labels) add(o option, above []string) (path []string) {
	path = append(slices.Clip(above), cmp.Or(o.Alias, o.Value))
	for _, name := range append(names(o.Predicted), o.Value, o.Alias) {
		if name = strings.TrimSpace(name); name == "" {
			continue
		}
		if l[name] = path; l[loose(name)] == nil {
			l[loose(name)] = path
		}
	}
	for _, child := range o.Children {
		l.add(child, path)
	}
	return path
}

// names splits a list with commas.
func names(list string) []string {
	all := strings.Split(list, ",")
	for i := range all {
		all[i] = strings.TrimSpace(all[i])
	}
	return all
}

// parse returns the images and the controls of an interface.
func parse(config string) (tags []tag, err error) {
	const most, deepest = 1000, 100
	if len(config) > maxInterface {
		return nil, fmt.Errorf("it has %d bytes; the limit is %d", len(config), maxInterface)
	}
	type level struct {
		labels labels // of the control that an element is in; nil: there is none
		path   []string
	}
	open := []level{{}}
	d := xml.NewDecoder(strings.NewReader(config))
	d.CharsetReader = func(_ string, r io.Reader) (io.Reader, error) { return r, nil } // it came as text, whatever it declares
	for len(tags) <= most && len(open) <= deepest {
		token, err := d.Token()
		if err == io.EOF {
			return tags, nil
		} else if err != nil {
			return nil, err
		}
		switch element := token.(type) {
		case xml.EndElement:
			open = open[:len(open)-1]
		case xml.StartElement:
			in := open[len(open)-1]
			switch kind, a := strings.ToLower(element.Name.Local), attributes(element); kind {
			case imageTag, choicesTag, taxonomyTag, rectangleLabelsTag, rectangleTag, labelsTag:
				in = level{labels: labels{}}
				tags = append(tags, tag{kind, a, in.labels})
			case "label", "choice":
				if in.labels != nil {
					in.path = in.labels.add(option{Value: a["value"], Alias: a["alias"], Predicted: a["predicted_values"]}, in.path)
				}
			}
			open = append(open, in)
		}
	}
	return nil, fmt.Errorf("it has more than %d images and controls, or is nested more than %d deep", most, deepest)
}

func attributes(tag xml.StartElement) map[string]string {
	all := map[string]string{}
	for _, a := range tag.Attr {
		all[strings.ToLower(a.Name.Local)] = a.Value
	}
	return all
}
