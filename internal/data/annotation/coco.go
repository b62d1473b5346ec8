package annotation

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"pupil/internal/data/target"
)

// PredictedCOCO is how the files of pupil predict begin. An image without objects in such a file has been looked at.
const PredictedCOCO = `{"info":{"description":"predicted by a Pupil student"},"licenses":[],`

// cocoFile is described at https://cocodataset.org/#format-data.
type cocoFile struct {
	cocoIndex
	Annotations []cocoAnnotation
}

// cocoIndex says what the ids of images and categories stand for.
type cocoIndex struct {
	Images []struct {
		ID            scalar
		Name          string `json:"file_name"`
		Width, Height numeric
	}
	Categories []struct {
		ID            scalar
		Name          scalar
		Supercategory scalar
	}
}

type cocoAnnotation struct {
	ID           scalar
	Image        scalar   `json:"image_id"`
	Category     scalar   `json:"category_id"`
	Name         scalar   `json:"category_name"` // SAHI adds it to a detector's boxes
	Box          numerics `json:"bbox"`          // left, top, width, height
	Crowd        scalar   `json:"iscrowd"`
	Keypoints    numerics // x, y and visibility of each
	Score        *numeric
	Segmentation json.RawMessage
	Attributes   json.RawMessage // CVAT's
}

// scalar is a JSON value that tools write as a number or as a string.
type scalar string

func (s *scalar) UnmarshalJSON(data []byte) error {
	if json.Unmarshal(data, (*string)(s)) != nil {
		*s = scalar(strings.TrimSuffix(string(data), ".0"))
	}
	return nil
}

// numeric is a number that may be in quotes. Any other text becomes NaN, which is refused where it is used.
type numeric float64

func (n *numeric) UnmarshalJSON(data []byte) error {
	if text := string(bytes.Trim(data, `" `)); text != "null" && text != "" {
		*n = numeric(numberOrNaN(data))
	}
	return nil
}

func numberOrNaN(data []byte) float64 {
	x, err := strconv.ParseFloat(string(bytes.Trim(data, `" `)), 64)
	if err != nil {
		return math.NaN()
	}
	return x
}

// numerics is a list of such numbers, none of which may be null.
type numerics []float64

func (n *numerics) UnmarshalJSON(data []byte) error {
	if !bytes.ContainsAny(data, `"n`) {
		return json.Unmarshal(data, (*[]float64)(n))
	}
	var all []json.RawMessage
	err := json.Unmarshal(data, &all)
	for _, text := range all {
		*n = append(*n, numberOrNaN(text))
	}
	return err
}

// crowd reports whether an annotation is of many objects. CVAT also sets iscrowd for one that was painted as a mask, since it stores that as runs.
func (a cocoAnnotation) crowd() bool {
	painted := opens(a.Segmentation, "{") && bytes.Contains(a.Attributes, []byte(`"occluded"`))
	return (a.Crowd == "1" || a.Crowd == "true") && !painted
}

// rotation is the angle by which CVAT has turned a box clockwise around its centre.
func (a cocoAnnotation) rotation() float64 {
	var attributes struct{ Rotation numeric }
	_ = json.Unmarshal(a.Attributes, &attributes) // other tools have other attributes
	return float64(attributes.Rotation)
}

// named reports whether a detector's box has the name of its class. For a model without names, SAHI repeats the number.
func (a cocoAnnotation) named() bool { return a.Name != "" && a.Name != a.Category }

func (a cocoAnnotation) hasOutline() bool { return bytes.ContainsAny(a.Segmentation, "0123456789") }

func (a cocoAnnotation) hasShape() bool { return len(a.Box)+len(a.Keypoints) > 0 || a.hasOutline() }

func parseCOCO(data []byte, where string) (*document, error) { return decodeCOCO(data, where, false) }

// decodeCOCO prefers a box's category_name only in a detector's results, since a person who corrects a box may change just its category_id.
func decodeCOCO(data []byte, where string, detected bool) (*document, error) {
	if !opens(data, "{") {
		return nil, nil
	}
	var file cocoFile
	if err := decodeJSON(data, &file); err != nil {
		return nil, err
	}
	if len(file.Images) == 0 || len(file.Annotations) > 0 && !slices.ContainsFunc(file.Annotations, cocoAnnotation.hasShape) {
		return nil, nil // captions, or classes of whole images
	}
	doc, byID := &document{format: "COCO"}, map[scalar]*drawing{}
	for _, m := range file.Images {
		if byID[m.ID] != nil {
			return nil, fmt.Errorf("two images have the id %.40s; export it again", m.ID)
		}
		d := &drawing{image: m.Name, where: fmt.Sprintf("%s, image %.200q", where, m.Name)}
		d.setSize(float64(m.Width), float64(m.Height))
		d.predicted = opens(data, PredictedCOCO)
		d.listed = !d.predicted
		byID[m.ID], doc.drawings = d, append(doc.drawings, d)
	}
	names, parents, drawn := map[scalar]string{}, map[scalar]bool{}, map[scalar]bool{}
	for _, c := range file.Categories {
		names[c.ID], parents[c.Supercategory] = className(string(c.Name)), parents[c.Supercategory] || c.Supercategory != c.Name
	}
	for _, a := range file.Annotations {
		at := fmt.Sprintf("%s, annotation %.40s", where, a.ID)
		d := byID[a.Image]
		if d == nil {
			d = &drawing{where: at}
			byID[a.Image], doc.drawings = d, append(doc.drawings, d)
		}
		shapes, err := a.shapes(d)
		name := names[a.Category]
		if detected && a.named() {
			name = className(string(a.Name))
		}
		if drawn[a.Category] = true; name == "" {
			err = fmt.Errorf("its category %.40q is not among the file's categories", a.Category)
		}
		if err != nil {
			d.add(shape{}, at, err)
			continue
		}
		if len(shapes) == 0 {
			d.present = append(d.present, name)
		}
		for _, s := range shapes {
			s.class, s.category, s.crowd, s.score = name, string(a.Category), a.crowd(), a.Score
			d.add(s, at, nil)
		}
	}
	for _, c := range file.Categories {
		if drawn[c.ID] || !parents[c.Name] { // Roboflow lists the dataset's name as the parent of all
			doc.classes = append(doc.classes, names[c.ID])
		}
	}
	return doc, nil
}

// shapes returns the annotation's object, or its points if that is all it has. An annotation of the whole image has none.
func (a cocoAnnotation) shapes(d *drawing) (shapes []shape, err error) {
	var s shape
	if a.hasOutline() {
		if s, err = cocoOutline(a.Segmentation, d); err != nil {
			return nil, err
		}
	}
	switch b := a.Box; {
	case len(b) != 0 && len(b) != 4:
		return nil, fmt.Errorf("its bbox has %d numbers, not 4", len(b))
	case len(b) == 4 && (b[2] != 0 || b[3] != 0):
		s.stated = &target.Rect{b[0], b[1], b[0] + b[2], b[1] + b[3]}
		if angle := a.rotation(); angle != 0 && !s.outlined() {
			*s.stated = corners(*s.stated).rotated(angle, point{b[0] + b[2]/2, b[1] + b[3]/2}).bounds()
		}
		if !s.outlined() {
			s.box = *s.stated
		}
	case s.outlined():
	case len(a.Keypoints) > 0:
		for k := range slices.Chunk(a.Keypoints, 3) {
			if len(k) == 3 && k[2] > 0 {
				shapes = append(shapes, dot(point{k[0], k[1]}))
			}
		}
		return shapes, nil
	case len(b) == 4 && (b[0] != 0 || b[1] != 0): // four zeros stand for no box
		s = dot(point{b[0], b[1]})
	default:
		return nil, nil
	}
	return []shape{s}, nil
}

// cocoOutline reads a list of polygons, or a run-length encoding of the whole image.
func cocoOutline(data []byte, d *drawing) (shape, error) {
	if opens(data, "[") {
		var lists []numerics
		if json.Unmarshal(data, &lists) != nil {
			if lists = make([]numerics, 1); json.Unmarshal(data, &lists[0]) != nil {
				return shape{}, errors.New("its segmentation is not a list of polygons")
			}
		}
		var polygons []polygon
		for _, list := range lists {
			if len(list)%2 == 1 {
				return shape{}, errors.New("its polygon has an odd number of coordinates")
			} else if len(list) >= 6 {
				polygons = append(polygons, polygonOf(list))
			}
		}
		return outline(polygons...), nil
	}
	var rle struct {
		Size   [2]numeric // height, width
		Counts json.RawMessage
	}
	var runs numerics
	var text string
	if json.Unmarshal(data, &rle) != nil || json.Unmarshal(rle.Counts, &runs) != nil && json.Unmarshal(rle.Counts, &text) != nil {
		return shape{}, errors.New("its segmentation is neither polygons nor a run-length encoding")
	}
	counts := cocoCounts(text)
	for _, n := range runs {
		if !plausible(n) {
			n = -1
		}
		counts = append(counts, int(n))
	}
	if d.width == 0 {
		d.setSize(float64(rle.Size[1]), float64(rle.Size[0]))
	}
	if rle.Size != [2]numeric{numeric(d.height), numeric(d.width)} {
		return shape{}, fmt.Errorf("its runs are for %v x %v pixels, but the image has %d x %d", rle.Size[1], rle.Size[0], d.width, d.height)
	}
	return (&bitmap{width: d.width, height: d.height, byColumn: true}).withRuns(counts)
}

// cocoCounts undoes rleToString of COCO's maskApi.c. A count is signed groups of five bits, the lowest first, and from the fourth on it is the
// difference to the last but one. It returns a negative count if the text is damaged.
func cocoCounts(text string) (counts []int) {
	const more, sign, longest = 0x20, 0x10, 45
	n, bits := 0, 0
	for _, c := range []byte(text) {
		if c -= '0'; c >= 2*more || bits == longest {
			return []int{-1}
		}
		n, bits = n|int(c&(more-1))<<bits, bits+5
		if c&more != 0 {
			continue
		}
		if c&sign != 0 {
			n -= 1 << bits
		}
		if len(counts) > 2 {
			n += counts[len(counts)-2]
		}
		counts, n, bits = append(counts, n), 0, 0
	}
	return counts
}
