package annotation

import (
	"fmt"
	"math"
	"slices"
)

// labelMeFile is what LabelMe and its relatives save for one image.
type labelMeFile struct {
	Image  string  `json:"imagePath"`
	Width  numeric `json:"imageWidth"`
	Height numeric `json:"imageHeight"`
	Shapes []labelMeShape
	Flags  any
}

type labelMeShape struct {
	Label     scalar
	Kind      string `json:"shape_type"`
	Points    [][2]numeric
	Group     scalar `json:"group_id"`
	Difficult bool
	Mask      []byte // a PNG, whose corner is the first point
}

func parseLabelMe(data []byte, where string) (*document, error) {
	if !opens(data, "{") {
		return nil, nil
	}
	var file labelMeFile
	if err := decodeJSON(data, &file); err != nil || file.Shapes == nil {
		return nil, err
	}
	d := &drawing{image: file.Image, where: where}
	d.setSize(float64(file.Width), float64(file.Height))
	flags, _ := file.Flags.(map[string]any)
	for name, set := range flags {
		if set == true {
			d.tags = append(d.tags, className(name))
		}
	}
	groups := map[[2]scalar]int{} // polygons of one class and group are one object
	for i, drawn := range file.Shapes {
		s, err := drawn.shape()
		s.class, s.crowd = className(string(drawn.Label)), drawn.Difficult
		group := [2]scalar{drawn.Label, drawn.Group}
		first, met := groups[group]
		part := err == nil && drawn.Group != "" && s.polygons != nil && drawn.Kind != "rectangle"
		if part && met && plausible(s.box[:]...) {
			whole := &d.shapes[first]
			whole.polygons, whole.box = append(whole.polygons, s.polygons...), slices.Concat(corners(whole.box), corners(s.box)).bounds()
			continue
		}
		if d.add(s, fmt.Sprintf("%s, shape %d", where, i+1), err); part && d.fault == nil {
			groups[group] = len(d.shapes) - 1
		}
	}
	return &document{format: "LabelMe", single: true, drawings: []*drawing{d}}, nil
}

func (s labelMeShape) shape() (shape, error) {
	var p polygon
	for _, q := range s.Points {
		p = append(p, point{float64(q[0]), float64(q[1])})
	}
	switch {
	case len(p) == 0:
	case s.Kind == "point":
		return dot(p[0]), nil
	case s.Kind == "rectangle":
		return rectangle(p.bounds()), nil
	case s.Kind == "circle" && len(p) == 2:
		radius := math.Hypot(p[1].x-p[0].x, p[1].y-p[0].y)
		return outline(ellipse(p[0], radius, radius)), nil
	case s.Kind == "mask" && plausible(p[0].x, p[0].y):
		return labelMeMask(s.Mask, p[0])
	case slices.Contains([]string{"", "polygon", "rotation", "oriented_rectangle"}, s.Kind):
		return outline(p), nil
	}
	return shape{ignored: true}, nil
}

func labelMeMask(png []byte, corner point) (shape, error) {
	r, err := decodeRaster(png)
	if err != nil {
		return shape{}, fmt.Errorf("its mask: %w", err)
	}
	b, rows := &bitmap{left: int(corner.x), top: int(corner.y), width: r.width, height: r.height}, len(r.values)/r.columns
	for y := range r.height {
		for x := range r.width {
			b.add(1, r.values[y*rows/r.height*r.columns+x*r.columns/r.width].colour != colour{})
		}
	}
	return b.shape()
}
