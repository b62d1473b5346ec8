package annotation

import (
	"context"
	"fmt"
	"math"
	"path"
	"slices"
	"strings"

	"pupil/augment/filetype"
	"pupil/internal/base/charset"
	"pupil/internal/base/parallel"
	"pupil/internal/base/subset"
)

// This file finds out what the columns of a detector's text files mean. Ultralytics writes the class, then a box, four corners or an outline, then any
// keypoints, then the score if asked, and then the id of a track. One line seldom shows which of these it has, so a sample of all files decides.

// columns describe the numbers after the class. The zero value reads each line as an annotation, which may have a score.
type columns struct {
	tracked  bool // a line may end with an id
	pose     int  // how many numbers follow the box as keypoints
	outlines bool // every line is an outline with a score, even if it has fewer than three points
}

// shape reads the numbers of a line.
func (c columns) shape(numbers []float64) (shape, error) {
	if c.tracked && endsWithID(numbers[1:]) {
		numbers = numbers[:len(numbers)-1]
	}
	switch n := len(numbers) - 1; {
	case c.pose > 0 && n != 4+c.pose && n != 5+c.pose:
		return shape{}, fmt.Errorf("it has %d numbers, unlike the other lines, which have a box and keypoints; write the results into an empty folder", n+1)
	case c.pose > 0:
		numbers = slices.Delete(numbers, 5, 5+c.pose)
	case c.outlines && n < 6 && n%2 == 1:
		numbers = []float64{numbers[0], 0, 0, 0, 0, numbers[n]} // a box without area, which is reported and left out
	}
	return yoloShape(numbers, nil)
}

func endsWithID(row []float64) bool {
	return len(row) > 4 && row[len(row)-1] >= 1 && row[len(row)-1] == math.Floor(row[len(row)-1])
}

// mostly reports whether more than half of some rows pass a test.
func mostly(rows [][]float64, test func([]float64) bool) bool {
	return 2*len(where(rows, test)) > len(rows)
}

// sampleRows returns the numbers after the class, for the first lines of some files.
func sampleRows(ctx context.Context, files []File) [][][]float64 {
	const mostFiles, mostLines = 128, 16
	files = subset.Spread(files, mostFiles)
	byFile := make([][][]float64, len(files))
	parallel.For(len(files), threads(), func(i int) {
		data, _ := files[i].read(ctx) // whoever parses the file reports the error
		for line := range strings.Lines(string(charset.Lines(data))) {
			if len(byFile[i]) == mostLines {
				break
			} else if numbers, _ := parseNumbers(strings.Fields(line)...); len(numbers) > 4 {
				byFile[i] = append(byFile[i], numbers[1:])
			}
		}
	})
	return byFile
}

// columnsOf decides how the text files among some results are to be read.
func (s *Set) columnsOf(ctx context.Context, files []File) (c columns, err error) {
	const widestPose = 1000
	files = where(files, func(f File) bool {
		return filetype.Ending(f.Path) == ".txt" && f.Size > 0 && !IsList(path.Base(f.Path))
	})
	byFile := sampleRows(ctx, files)
	rows := slices.Concat(byFile...)
	if len(rows) == 0 {
		return c, nil
	}
	stated := 0
	for _, l := range s.results.lists {
		if mostly(rows, func(row []float64) bool { return len(row) >= 4+l.pose && len(row) <= 6+l.pose }) {
			stated = max(stated, l.pose)
		}
	}
	c.tracked = tracked(byFile) && !mostly(rows, func(row []float64) bool { return len(row) == 4+stated })
	for i, row := range rows {
		if c.tracked && endsWithID(row) {
			rows[i] = row[:len(row)-1]
		}
	}
	slices.SortStableFunc(rows, func(a, b []float64) int { return len(a) - len(b) })
	width := len(rows[len(rows)/2])
	switch alike := where(rows, func(row []float64) bool { return len(row) == width }); {
	case width < 6:
	case stated > 0:
		c.pose = stated
	case 4*len(alike) >= 3*len(rows) && width <= widestPose && !mostly(alike, turnedBox):
		var sure bool
		if c.pose, sure = poseOf(alike); !sure && !s.assume.Intended {
			return c, fmt.Errorf("it is unclear whether the lines of %d numbers, as in %s, are outlines or boxes with keypoints; for keypoints, put the "+
				"model's data.yaml with its kpt_shape next to the results, and for outlines, pass --assume intended", width+1, files[0])
		}
	}
	c.outlines = c.pose == 0 && mostly(rows, func(row []float64) bool { return len(row) > 6 && len(row)%2 == 1 })
	return c, nil
}

// tracked reports whether lines end with the ids of tracks. Right after a box, an integer could also be a score in percent, but ids start low and differ
// within an image.
func tracked(byFile [][][]float64) bool {
	const lowID = 5
	rows := slices.Concat(byFile...)
	if ids := where(rows, endsWithID); mostly(ids, func(row []float64) bool { return len(row) > 5 }) {
		return 2*len(ids) > len(rows) || slices.ContainsFunc(ids, func(row []float64) bool { return row[len(row)-1] > 1 })
	}
	low, several := false, false
	for _, rows := range byFile {
		seen := map[float64]bool{}
		for _, row := range where(rows, func(row []float64) bool { return len(row) == 5 }) {
			if !endsWithID(row) || seen[row[4]] {
				return false
			}
			seen[row[4]], low, several = true, low || row[4] <= lowID, several || row[4] > 1
		}
	}
	return low && several
}

// turnedBox reports whether a row has the corners of a rotated box, which are a parallelogram in fractions of the image.
func turnedBox(row []float64) bool {
	return len(row)/2 == 4 && math.Abs(row[0]+row[4]-row[2]-row[6])+math.Abs(row[1]+row[5]-row[3]-row[7]) < 0.002
}

// poseOf returns how many numbers of some equally long rows are keypoints, or 0 for outlines. Keypoints lie in their box, and an outline does not cross
// itself. The result is not sure if both or neither hold, or if the last number could be a score or a part of a keypoint.
func poseOf(rows [][]float64) (pose int, sure bool) {
	const enough, lead = 0.7, 0.02 // shares of the keypoints
	const human, manyPoints = 17, 6
	width := len(rows[0])
	var shares [2]float64 // without and with a score
	for scores := range shares {
		for _, each := range []int{2, 3} {
			if n := width - 4 - scores; n%each == 0 {
				share := shareInside(rows, n, each)
				if n == human*each { // the keypoints of COCO, which most models have
					share += 2 * lead
				}
				shares[scores] = max(shares[scores], share)
			}
		}
	}
	simple := mostly(rows, func(row []float64) bool { return !polygonOf(row).crosses() })
	switch {
	case max(shares[0], shares[1]) < enough:
		return 0, simple
	case simple && mostly(rows, func(row []float64) bool { return inBox(row, row[2], row[3]) }): // the box's size is like one more point
		return 0, width >= 2*manyPoints
	case shares[0] > shares[1]+lead:
		return width - 4, true
	case shares[1] > shares[0]+lead:
		return width - 5, true
	}
	return 0, false
}

// shareInside is the share of the visible keypoints that lie in their box, if n numbers after the box are keypoints of so many numbers each.
func shareInside(rows [][]float64, n, each int) float64 {
	inside, visible := 0, 0
	for _, row := range rows {
		for k := range slices.Chunk(row[4:4+n], each) {
			if k[0] == 0 && k[1] == 0 || each == 3 && k[2] < 0.5 {
				continue
			}
			if visible++; inBox(row, k[0], k[1]) {
				inside++
			}
		}
	}
	return float64(inside) / float64(max(1, visible))
}

// inBox reports whether a row begins with a box within the image, and a point lies in or near that box.
func inBox(row []float64, x, y float64) bool {
	along := func(centre, size, at float64) bool {
		return math.Abs(centre-0.5)+size/2 <= 0.5+slight && math.Abs(at-centre) <= 0.6*size
	}
	return along(row[0], row[2], x) && along(row[1], row[3], y)
}

// crosses reports whether two of a polygon's edges cross each other.
func (p polygon) crosses() bool {
	side := func(a, b, c point) float64 { return float64((b.x-a.x)*(c.y-a.y)) - float64((b.y-a.y)*(c.x-a.x)) }
	for i, a := range p {
		b := p[(i+1)%len(p)]
		for j, c := range p[:i] {
			if d := p[j+1]; side(a, b, c)*side(a, b, d) < 0 && side(c, d, a)*side(c, d, b) < 0 {
				return true
			}
		}
	}
	return false
}
