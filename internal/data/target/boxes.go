package target

import (
	"encoding/json"
	"fmt"
	"slices"
)

// Objects is the label of an image with boxes. Whatever is outside all of them is background, or of a class that was not sought.
type Objects struct {
	Boxes    []Box    `json:"boxes"`
	Unsought []string `json:"unknown,omitempty"` // classes that nobody has looked for in this image
}

// Box is one object.
type Box struct {
	Class string `json:"class"`           // by name, since datasets number them differently
	Box   Rect   `json:"box"`             // as fractions of the upright image
	Crowd bool   `json:"crowd,omitempty"` // it holds many objects or a doubtful one: neither finding nor missing them counts
	Point bool   `json:"point,omitempty"` // only its centre was labelled, and its size is a guess
}

// Rect is the left, top, right and bottom edge of a box.
type Rect [4]float64

// Width is negative if the edges are crossed.
func (r Rect) Width() float64 { return r[2] - r[0] }

// Height is like Width.
func (r Rect) Height() float64 { return r[3] - r[1] }

// Area is 0 if the edges are crossed.
func (r Rect) Area() float64 { return float64(max(0, r.Width()) * max(0, r.Height())) }

// Within returns the part that lies in another rectangle.
func (r Rect) Within(s Rect) Rect {
	return Rect{max(r[0], s[0]), max(r[1], s[1]), min(r[2], s[2]), min(r[3], s[3])}
}

// IoU is the area of the intersection over that of the union.
func (r Rect) IoU(s Rect) float64 {
	both := r.Within(s).Area()
	if both == 0 {
		return 0
	}
	return both / (r.Area() + s.Area() - both)
}

// Scaled multiplies the horizontal and the vertical coordinates.
func (r Rect) Scaled(x, y float64) Rect {
	return Rect{float64(r[0] * x), float64(r[1] * y), float64(r[2] * x), float64(r[3] * y)}
}

// Encode returns the target. The boxes must have an area, and lie within the image.
func (o Objects) Encode() string {
	data, _ := json.Marshal(Objects{append([]Box{}, o.Boxes...), o.Unsought}) // such numbers are finite
	return string(data)
}

// Boxed returns the classes of which some targets have a single object. Damaged targets are left out.
func Boxed(targets []string) map[string]bool {
	boxed := map[string]bool{}
	for _, text := range targets {
		if text == "" {
			continue
		}
		o, _ := DecodeObjects(text)
		for _, b := range o.Boxes {
			boxed[b.Class] = boxed[b.Class] || !b.Crowd
		}
	}
	return boxed
}

// DecodeObjects reads what Objects.Encode wrote.
func DecodeObjects(target string) (o Objects, err error) {
	odd := func(b Box) bool { return b.Box.Area() == 0 || b.Box.Within(Rect{0, 0, 1, 1}) != b.Box }
	if json.Unmarshal([]byte(target), &o) != nil || o.Boxes == nil || slices.ContainsFunc(o.Boxes, odd) {
		return Objects{}, fmt.Errorf("%.80q is not a list of boxes within an image", target)
	}
	return o, nil
}
