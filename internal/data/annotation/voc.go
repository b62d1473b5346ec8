package annotation

import (
	"encoding/xml"
	"errors"
	"strings"

	"pupil/internal/data/target"
)

// vocFile is Pascal VOC's annotation of one image.
type vocFile struct {
	XMLName xml.Name
	Image   string               `xml:"filename"`
	Width   float64              `xml:"size>width"`
	Height  float64              `xml:"size>height"`
	Objects []located[vocObject] `xml:"object"`
}

type vocObject struct {
	Name      string `xml:"name"`
	Difficult string `xml:"difficult"`
	Box       *struct {
		Left   string `xml:"xmin"`
		Top    string `xml:"ymin"`
		Right  string `xml:"xmax"`
		Bottom string `xml:"ymax"`
	} `xml:"bndbox"`
}

func parseVOC(data []byte, where string) (*document, error) {
	var file vocFile
	if err := decodeXML(data, &file); err != nil || file.XMLName.Local != "annotation" {
		return nil, err
	}
	d := &drawing{image: file.Image, where: where}
	d.setSize(file.Width, file.Height)
	for _, o := range file.Objects {
		s, err := o.value.shape()
		d.add(s, atLine(where, o.line), err)
	}
	return &document{format: "Pascal VOC", single: true, drawings: []*drawing{d}}, nil
}

// shape converts the first and the last pixel, counted from 1, to edges.
func (o vocObject) shape() (shape, error) {
	if o.Box == nil {
		return shape{}, errors.New("the object has no bndbox")
	}
	n, err := parseNumbers(o.Box.Left, o.Box.Top, o.Box.Right, o.Box.Bottom)
	if err != nil {
		return shape{}, err
	}
	difficult := strings.TrimSpace(o.Difficult)
	return shape{class: className(o.Name), box: target.Rect{n[0] - 1, n[1] - 1, n[2], n[3]}, crowd: difficult == "1" || strings.EqualFold(difficult, "true")}, nil
}
