package annotation

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"pupil/augment/filetype"
	"pupil/internal/base/bounded"
	"pupil/internal/data/labelfile"
	"pupil/internal/data/spelling"
	"pupil/internal/data/splitname"
	"pupil/internal/data/target"
)

// notation is what the four numbers of a box are.
type notation int

const (
	edges          notation = iota // left, top, right and bottom
	cornerAndSize                  // left, top, width and height
	centreAndSize                  // x and y of the centre, width and height
	pointAndSize                   // one of the last two, which the numbers must show
	edgesOrCorner                  // one of the first two, likewise
	edgesUnlessOdd                 // the first, unless the numbers rule it out
)

// boxHeaders are the headers of the numbers, as labelfile.Fold has them. The first that a table has count.
var boxHeaders = []struct {
	names string
	notation
}{
	{"xmin ymin xmax ymax", edges},
	{"minx miny maxx maxy", edges},
	{"x0 y0 x1 y1", edges},
	{"x1 y1 x2 y2", edges},
	{"xtl ytl xbr ybr", edges},
	{"left top right bottom", edges},
	{"bboxx1 bboxy1 bboxx2 bboxy2", edges},
	{"bboxx bboxy bboxwidth bboxheight", cornerAndSize},
	{"bboxx bboxy bboxw bboxh", cornerAndSize},
	{"left top width height", cornerAndSize},
	{"xmin ymin w h", cornerAndSize},
	{"xmin ymin width height", cornerAndSize},
	{"xcenter ycenter w h", centreAndSize},
	{"xcenter ycenter width height", centreAndSize},
	{"centerx centery width height", centreAndSize},
	{"cx cy w h", centreAndSize},
	{"xc yc w h", centreAndSize},
	{"x y w h", pointAndSize},
	{"x y width height", pointAndSize},
	{"bbox", edgesOrCorner},
	{"box", edgesOrCorner},
}

// boxTable is where a table has what. A column that it lacks is -1.
type boxTable struct {
	box []int // four columns, or one with a list
	notation
	image, class, split, crowd, score, width, height int
	headers                                          []string // nil: it has none
}

// tableRow is a row that names an image.
type tableRow struct {
	*drawing
	class, where string
	numbers      []float64 // nil: the image has no object
	crowd        bool
	err          error
}

// parseTable reads a table with a row for each box. It returns nil, nil for another table.
func (s *Set) parseTable(data []byte, where string) (*document, error) {
	const patience = 20 // rows above the header
	all, text, err := labelfile.Rows(data, s.columns.Encoding)
	if err != nil {
		if bounded.Refused(err) || s.chosen {
			return nil, err
		}
		return nil, nil
	}
	var t *boxTable
	var rows []tableRow
	doc, byName, skipped := &document{format: "a table"}, map[[2]string]*drawing{}, 0
	for line, row := range all {
		if t == nil {
			if t, err = findBoxColumns(row, s.columns); err != nil || t == nil && skipped == patience {
				return nil, text.Explain(err)
			} else if skipped++; t == nil || t.headers != nil {
				continue
			}
		}
		name, split := t.names(row)
		if name == "" {
			continue
		}
		if score, _ := strconv.ParseFloat(cell(row, t.score), 64); score > 0 && score < 1 && !s.chosen {
			return nil, errors.New("its scores suggest predictions; to learn them, pass it to --labels")
		}
		d := byName[[2]string{name, split}]
		if d == nil {
			d = &drawing{image: strings.Clone(name), split: split, where: atLine(where, line)}
			byName[[2]string{d.image, split}], doc.drawings = d, append(doc.drawings, d)
			if size, err := parseNumbers(cell(row, t.width), cell(row, t.height)); err == nil {
				d.setSize(size[0], size[1])
			}
		}
		rows = append(rows, t.read(row, d, atLine(where, line)))
	}
	if !slices.ContainsFunc(rows, func(r tableRow) bool { return r.numbers != nil || r.err != nil }) {
		return nil, nil
	}
	if t.class < 0 {
		if err := text.Check(t.headers...); err != nil { // One of them may be the word for class.
			return nil, err
		}
		s.remarks.say("%s has no column called class or label, so all its boxes are of one class; choose a column with --label-columns", where)
	}
	if err := t.draw(rows); err != nil {
		return nil, err
	}
	return s.readable(doc, text, false)
}

func cell(row []string, i int) string {
	if i < 0 || i >= len(row) {
		return ""
	}
	return row[i]
}

// findBoxColumns takes a row for the header, or for the first box of a table without one. It returns nil if the row is neither.
func findBoxColumns(row []string, chosen labelfile.Columns) (*boxTable, error) {
	header := make([]string, len(row))
	for i, name := range row {
		header[i] = labelfile.Fold(name[strings.LastIndex(name, ".")+1:])
	}
	t := &boxTable{headers: slices.Clone(row)}
	find := func(names string) int {
		for name := range strings.FieldsSeq(names) {
			if i := slices.Index(header, name); i >= 0 && !slices.Contains(t.box, i) {
				return i
			}
		}
		return -1
	}
	for _, h := range boxHeaders {
		var box []int
		for name := range strings.FieldsSeq(h.names) {
			box = append(box, find(name))
		}
		if !slices.Contains(box, -1) && find("x3") < 0 {
			t.box, t.notation = box, h.notation
			break
		}
	}
	if t.box == nil {
		return headerless(row), nil
	}
	t.image = find("filename file imagepath imagename image imagefile filepath path img imageurl imageid frame patientid name id")
	t.class, t.split, t.crowd = labelfile.ClassColumn(row), find("split subset set partition mluse"), find("iscrowd isgroupof difficult")
	t.width, t.height, t.score = find("imagewidth imgwidth width"), find("imageheight imgheight height"), find("score confidence conf")
	if t.class == t.image {
		t.class = -1
	}
	if chosen.Image != "" {
		if t.image, t.class = labelfile.Position(row, chosen.Image), labelfile.Position(row, chosen.Label); t.class < 0 {
			t.image = -1
		}
	}
	if t.image < 0 {
		return nil, fmt.Errorf("it has boxes, but it is unclear which of its columns %.200q have the image and the class; choose them with --label-columns", row)
	}
	return t, nil
}

// headerless recognises the rows of Keras RetinaNet, "a.jpg,10,20,50,60,cat", and of Vertex AI, "TRAIN,gs://b/a.jpg,cat,0.1,0.2,,,0.5,0.6,,".
func headerless(row []string) *boxTable {
	t := &boxTable{image: slices.IndexFunc(row, filetype.Picture), split: -1, crowd: -1, score: -1, width: -1, height: -1}
	switch at := t.image; {
	case at == 0 && len(row) == 6:
		t.box, t.class, t.notation = []int{1, 2, 3, 4}, 5, edgesUnlessOdd
	case at >= 0 && at <= 1 && len(row) == at+10:
		t.box, t.class, t.split = []int{at + 2, at + 3, at + 6, at + 7}, at+1, at-1
	default:
		return nil
	}
	r := t.read(row, nil, "")
	if _, numeric := strconv.ParseFloat(r.class, 64); r.err != nil || numeric == nil && slices.Max(append(r.numbers, 0)) <= 1 { // a column for each tag
		return nil
	}
	return t
}

func (t *boxTable) names(row []string) (image, split string) {
	split, _ = splitname.Of(cell(row, t.split))
	return cell(row, t.image), split
}

// thousands is a number whose comma may be a decimal one.
var thousands = regexp.MustCompile(`^[1-9]\d{0,2},\d{3}$`)

func (t *boxTable) read(row []string, d *drawing, where string) tableRow {
	r := tableRow{drawing: d, where: where, class: strings.Clone(spelling.Cell(cell(row, t.class)))}
	if r.crowd = slices.Contains([]string{"1", "1.0", "true"}, strings.ToLower(cell(row, t.crowd))); t.class < 0 {
		r.class = object
	}
	var fields []string
	for _, i := range t.box {
		fields = append(fields, cell(row, i))
	}
	if len(fields) == 1 {
		fields = strings.FieldsFunc(fields[0], func(r rune) bool { return strings.ContainsRune("[](), ", r) })
	}
	switch at := slices.IndexFunc(fields, thousands.MatchString); {
	case !slices.ContainsFunc(fields, func(field string) bool { return spelling.Cell(field) != "" }):
	case len(fields) != 4:
		r.err = fmt.Errorf("its box has %d numbers, not 4; write a row for each box", len(fields))
	case at >= 0:
		r.err = fmt.Errorf("the comma in %s is ambiguous; write numbers with a decimal point and no thousands separator", fields[at])
	default:
		r.numbers, r.err = parseNumbers(fields...)
	}
	return r
}

// draw adds the rows' boxes to their drawings.
func (t *boxTable) draw(rows []tableRow) error {
	boxes := where(rows, func(r tableRow) bool { return r.numbers != nil })
	relative := !slices.ContainsFunc(boxes, func(r tableRow) bool { return slices.Max(r.numbers) >= 2 })
	numbered := !slices.ContainsFunc(boxes, func(r tableRow) bool { n, err := strconv.Atoi(r.class); return err != nil || n < 0 })
	notation, err := t.decide(boxes, relative)
	if err != nil {
		return err
	}
	for _, r := range rows {
		s, n := shape{class: r.class, crowd: r.crowd, numbered: numbered}, r.numbers
		switch r.relative = relative; {
		case r.err == nil && n == nil:
			if t.class >= 0 && r.class != "" {
				r.tags = append(r.tags, r.class)
			}
			continue
		case r.err != nil:
		case notation == edges:
			s.box = target.Rect(n)
		case notation == cornerAndSize:
			s.box = target.Rect{n[0], n[1], n[0] + n[2], n[1] + n[3]}
		default:
			s.box = target.Rect{n[0] - n[2]/2, n[1] - n[3]/2, n[0] + n[2]/2, n[1] + n[3]/2}
		}
		r.add(s, r.where, r.err)
	}
	return nil
}

// decide finds the notation that the numbers fit, where the header leaves it open.
func (t *boxTable) decide(boxes []tableRow, relative bool) (notation, error) {
	const edge, enough = 1.01, 10
	often := func(test func(n []float64) bool) bool {
		return 20*len(where(boxes, func(r tableRow) bool { return test(r.numbers) })) > len(boxes)
	}
	advice := errors.New("it is unclear what the numbers of its boxes are; give them the headers xmin,ymin,xmax,ymax, or left,top,width,height, " +
		"or x_center,y_center,width,height")
	crossed := often(func(n []float64) bool { return n[2] <= n[0] || n[3] <= n[1] })
	switch {
	case t.notation < pointAndSize:
		return t.notation, nil
	case t.notation == edgesUnlessOdd && !crossed, t.notation == edgesOrCorner && !crossed && len(boxes) >= enough:
		return edges, nil
	case t.notation == edgesOrCorner && !crossed:
		return 0, advice
	case !relative:
		return cornerAndSize, nil
	}
	noCorner := often(func(n []float64) bool { return max(n[0]+n[2], n[1]+n[3]) > edge })
	noCentre := often(func(n []float64) bool { return min(n[0]-n[2]/2, n[1]-n[3]/2) < 1-edge })
	switch {
	case noCorner == noCentre:
		return 0, advice
	case noCorner:
		return centreAndSize, nil
	}
	return cornerAndSize, nil
}
