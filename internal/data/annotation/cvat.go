package annotation

import (
	"cmp"
	"encoding/xml"
	"errors"
	"fmt"
	"slices"
	"strings"

	"pupil/internal/data/splitname"
	"pupil/internal/data/target"
)

// cvatFile is CVAT's XML, for images or for a video. It is described at https://docs.cvat.ai/docs/manual/advanced/xml_format.
type cvatFile struct {
	Meta struct {
		Owners []struct { // a task, job or project
			Labels []string `xml:"labels>label>name"`
		} `xml:",any"`
	} `xml:"meta"`
	Images []located[cvatImage] `xml:"image"`
	Tracks []struct {
		Label  string               `xml:"label,attr"`
		Shapes []located[cvatShape] `xml:",any"`
	} `xml:"track"`
}

type cvatImage struct {
	Name   string               `xml:"name,attr"`
	Subset string               `xml:"subset,attr"`
	Width  float64              `xml:"width,attr"`
	Height float64              `xml:"height,attr"`
	Shapes []located[cvatShape] `xml:",any"`
}

type cvatShape struct {
	XMLName  xml.Name
	Label    string     `xml:"label,attr"`
	Frame    int        `xml:"frame,attr"`
	Outside  bool       `xml:"outside,attr"`
	Layer    int        `xml:"z_order,attr"`
	Rotation float64    `xml:"rotation,attr"`
	Geometry []xml.Attr `xml:",any,attr"`
}

func parseCVAT(data []byte, where string) (*document, error) {
	var file cvatFile
	if err := decodeXML(data, &file); err != nil {
		return nil, err
	}
	doc, tags, drawn := &document{format: "CVAT"}, map[string]bool{}, map[string]bool{}
	add := func(d *drawing, e located[cvatShape], label string) {
		if label = className(label); e.value.XMLName.Local == "tag" {
			tags[label], d.tags = true, append(d.tags, label)
			return
		}
		shapes, err := e.value.shapes()
		if drawn[label] = true; err != nil {
			shapes = []shape{{}}
		}
		for _, s := range shapes {
			s.class, s.layer = label, e.value.Layer
			d.add(s, atLine(where, e.line), err)
		}
	}
	for _, m := range file.Images {
		d := &drawing{image: m.value.Name, subset: m.value.Subset, listed: true, where: atLine(where, m.line)}
		d.split, _ = splitname.Of(m.value.Subset)
		d.setSize(m.value.Width, m.value.Height)
		for _, e := range m.value.Shapes {
			add(d, e, e.value.Label)
		}
		doc.drawings = append(doc.drawings, d)
	}
	frames := map[int]*drawing{}
	for _, track := range file.Tracks {
		for _, e := range slices.DeleteFunc(track.Shapes, func(e located[cvatShape]) bool { return e.value.Outside }) {
			if n := e.value.Frame; frames[n] == nil {
				frames[n] = &drawing{image: fmt.Sprintf("frame_%06d", n), where: atLine(where, e.line)}
				doc.drawings = append(doc.drawings, frames[n])
			}
			add(frames[e.value.Frame], e, cmp.Or(track.Label, e.value.Label))
		}
	}
	if len(drawn) == 0 && (len(tags) > 0 || len(doc.drawings) == 0) {
		return nil, nil
	}
	for _, owner := range file.Meta.Owners {
		for _, label := range owner.Labels {
			if label = className(label); drawn[label] || !tags[label] {
				doc.classes = append(doc.classes, label)
			}
		}
	}
	return doc, nil
}

// numbers reads attributes that have a number, or a list of them.
func (e cvatShape) numbers(names ...string) ([]float64, error) {
	var fields []string
	for _, name := range names {
		at := slices.IndexFunc(e.Geometry, func(a xml.Attr) bool { return a.Name.Local == name })
		if at < 0 {
			return nil, fmt.Errorf("the %s has no %s", e.XMLName.Local, name)
		}
		list := []string{e.Geometry[at].Value}
		if name == "points" || name == "rle" {
			list = strings.FieldsFunc(list[0], func(r rune) bool { return r == ',' || r == ';' })
		}
		fields = append(fields, list...)
	}
	return parseNumbers(fields...)
}

// cvatGeometry lists the attributes of each kind of shape.
var cvatGeometry = map[string][]string{
	"box": {"xtl", "ytl", "xbr", "ybr"}, "ellipse": {"cx", "cy", "rx", "ry"}, "polygon": {"points"}, "points": {"points"},
	"mask": {"left", "top", "width", "height", "rle"},
}

func (e cvatShape) shapes() (shapes []shape, err error) {
	n, err := e.numbers(cvatGeometry[e.XMLName.Local]...)
	if err != nil {
		return nil, err
	}
	s := shape{ignored: true}
	switch e.XMLName.Local {
	case "box":
		s = outline(corners(target.Rect(n)).rotated(e.Rotation, point{(n[0] + n[2]) / 2, (n[1] + n[3]) / 2}))
	case "ellipse":
		s = outline(ellipse(point{n[0], n[1]}, n[2], n[3]).rotated(e.Rotation, point{n[0], n[1]}))
	case "polygon":
		if s = outline(polygonOf(n)); len(n)%2 == 1 {
			err = errors.New("the polygon has an odd number of coordinates")
		}
	case "points":
		for _, p := range polygonOf(n) {
			shapes = append(shapes, dot(p))
		}
		return shapes, nil
	case "mask":
		lengths := make([]int, len(n)-4)
		for i := range lengths {
			lengths[i] = int(n[4+i])
		}
		s, err = (&bitmap{left: int(n[0]), top: int(n[1]), width: int(n[2]), height: int(n[3])}).withRuns(lengths)
	}
	return []shape{s}, err
}
