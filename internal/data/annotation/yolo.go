package annotation

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"pupil/internal/base/charset"
	"pupil/internal/base/plural"
	"pupil/internal/data/target"
)

const formatYOLO = "YOLO"

// parseYOLO reads a line for each object: the number of its class, and then its centre and size or the points of its outline, as fractions of the
// image. A score may follow. It returns nil unless the file is empty or some line has five numbers.
func parseYOLO(data []byte, where string, list *classList) *document {
	return parseRows(data, where, func(numbers []float64) (shape, error) { return yoloShape(numbers, list) })
}

// parseRows is parseYOLO with any meaning of a line's numbers.
func parseRows(data []byte, where string, shapeOf func([]float64) (shape, error)) *document {
	d := &drawing{where: where, relative: true, predicted: target.ArePredictedBoxes(data)}
	line, numeric := 0, false
	for text := range strings.Lines(string(data)) {
		line++
		fields := strings.Fields(text)
		if len(fields) == 0 || strings.HasPrefix(fields[0], "#") {
			continue
		}
		numbers, err := parseNumbers(fields...)
		numeric = numeric || len(numbers) >= 5
		var s shape
		if err == nil {
			s, err = shapeOf(numbers)
		}
		d.add(s, atLine(where, line), err)
	}
	if d.fault != nil && !numeric {
		return nil
	}
	return &document{format: formatYOLO, single: true, drawings: []*drawing{d}}
}

func yoloShape(numbers []float64, list *classList) (s shape, err error) {
	class, n := int(numbers[0]), numbers[1:]
	var score *numeric
	if len(n) > 4 && list != nil && list.pose > 0 {
		n = n[:4]
	}
	if len(n)%2 == 1 && len(n) > 4 && n[len(n)-1] >= 0 && n[len(n)-1] <= 1 {
		n, score = n[:len(n)-1], new(numeric(n[len(n)-1]))
	}
	switch {
	case len(n) < 4 || len(n)%2 == 1:
		return s, fmt.Errorf("it has %s, but a box has 5: class, x and y of the centre, width and height", plural.Count(len(numbers), "number"))
	case float64(class) != numbers[0] || class < 0:
		return s, fmt.Errorf("the class is %v, but must be an integer from 0", numbers[0])
	case slices.Max(n) >= 2:
		return s, errors.New("its coordinates are not fractions of the image; divide pixels by the width and height")
	case len(n) == 4:
		s.box, s.point = target.Rect{n[0] - n[2]/2, n[1] - n[3]/2, n[0] + n[2]/2, n[1] + n[3]/2}, n[2] == 0 && n[3] == 0
	default:
		s = outline(polygonOf(n))
	}
	s.class, s.numbered, s.score = strconv.Itoa(class), true, score
	return s, nil
}

// ReadYOLO reads the label file of one image, for an editor. Outlines become their boxes. classes are as from ReadNames, and where names the file in errors.
func ReadYOLO(data []byte, where string, classes []string) ([]target.Box, error) {
	d := parseYOLO(charset.Lines(data), where, nil)
	if d == nil {
		return nil, fmt.Errorf("%s is not in YOLO's format", where)
	}
	boxes := []target.Box{}
	for _, s := range d.drawings[0].shapes {
		class, _ := strconv.Atoi(s.class) // yoloShape has written it
		switch box := s.box.Within(target.Rect{0, 0, 1, 1}); {
		case class < 0 || class >= len(classes):
			return nil, fmt.Errorf("%s: class %s has no name in the list of classes", s.where, s.class)
		case box.Area() == 0:
			return nil, fmt.Errorf("%s: the box has no area within the image", s.where)
		default:
			boxes = append(boxes, target.Box{Class: classes[class], Box: box})
		}
	}
	return boxes, d.drawings[0].fault
}

// FormatYOLO is the inverse of ReadYOLO. An image without boxes gets an empty line.
func FormatYOLO(boxes []target.Box, classes []string) string {
	var lines []string
	for _, b := range boxes {
		r := b.Box
		lines = append(lines, fmt.Sprintf("%d %.6f %.6f %.6f %.6f", slices.Index(classes, b.Class), (r[0]+r[2])/2, (r[1]+r[3])/2, r.Width(), r.Height()))
	}
	return strings.Join(lines, "\n") + "\n"
}

// RenumberYOLO gives the boxes of a class another number, or for -1 removes them. All else stays as it is written.
func RenumberYOLO(text string, from, to int) string {
	var out strings.Builder
	for line := range strings.Lines(string(charset.Lines([]byte(text)))) {
		first := cmp.Or(strings.Fields(line)...)
		if class, err := strconv.ParseFloat(first, 64); err != nil || class != float64(from) {
			out.WriteString(line)
		} else if to >= 0 {
			out.WriteString(strings.Replace(line, first, strconv.Itoa(to), 1))
		}
	}
	return cmp.Or(out.String(), "\n")
}

// ReadNames reads a classes.txt. The index of a name is its number in the label files.
func ReadNames(data []byte) ([]string, error) {
	l := &classList{file: File{Path: ListNames[0]}, names: map[int]string{}, colours: map[colour]string{}}
	if len(bytes.TrimSpace(data)) == 0 {
		return nil, nil
	}
	data, err := charset.UTF8(data)
	if err != nil {
		return nil, err
	}
	if err := l.parse(charset.Lines(data)); err != nil {
		return nil, err
	}
	for number := range len(l.names) {
		if l.names[number] == "" {
			return nil, fmt.Errorf("class %d has no name; write one name on each line", number)
		}
	}
	return l.ordered(), nil
}
