package annotation

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"pupil/internal/base/plural"
	"pupil/internal/data/target"
)

const formatYOLO = "YOLO"

// parseYOLO reads a line for each object: the number of its class, and then its centre and size or the points of its outline, as fractions of the
// image. A score may follow. It returns nil unless the file is empty or some line has five numbers.
func parseYOLO(data []byte, where string, list *classList) *document {
	d := &drawing{where: where, relative: true}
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
			s, err = yoloShape(numbers, list)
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
	if len(n) > 4 && list != nil && list.keypoints {
		n = n[:4]
	}
	if len(n)%2 == 1 && len(n) > 4 && n[len(n)-1] >= 0 && n[len(n)-1] <= 1 {
		n = n[:len(n)-1] // the score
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
	s.class, s.numbered = strconv.Itoa(class), true
	return s, nil
}
