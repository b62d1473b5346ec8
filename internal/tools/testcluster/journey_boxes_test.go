//go:build journeys

package testcluster_test

import (
	"bytes"
	"fmt"
	"image"
	"image/png"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/image/draw"

	"pupil/internal/base/random"
	"pupil/internal/tools/testfile"
)

// TestJourneyOfADetector trains on boxes in YOLO's layout. Tests do not ask YOLOX's makers for its weights, so unless those are in the cache, the student
// starts from the network that users get in its place.
func TestJourneyOfADetector(t *testing.T) {
	j := newJourney(t)
	classes := []string{"Bag", "Sneaker", "Trouser"}
	j.shelves("shelves", classes, articles(t, "train", 100, classes...))
	j.shelves("new", classes, articles(t, "test", 80, classes...))
	j.train("pupil train shelves finder --minutes 600 --set epochs=10")

	found := regexp.MustCompile(`AP50: ([\d.]+)%`).FindStringSubmatch(j.run(0, "pupil eval finder --test new"))
	if found == nil {
		t.Fatal("eval gives no AP50")
	}
	percent, _ := strconv.ParseFloat(found[1], 64) // It has only digits.
	j.reaches("the AP50", percent/100, 0.6)
	expect(t, j.run(0, "pupil predict finder new/images --json"), `"counts":{"Bag":1,"Sneaker":1,"Trouser":1}`)
}

// shelves writes images that each show three articles at random sizes and places, with their boxes.
func (j journey) shelves(folder string, classes []string, all []article) {
	const width, height, cell = 192, 128, 64
	testfile.Write(j, j.path(folder+"/classes.txt"), []byte(strings.Join(classes, "\n")))
	for i := range len(all) / 3 {
		r, shelf, boxes := random.New(random.PurposeTest, uint64(len(all)), uint64(i)), image.NewGray(image.Rect(0, 0, width, height)), []byte{}
		for column, a := range all[3*i:][:3] {
			photo, err := png.Decode(bytes.NewReader(a.data))
			if err != nil {
				j.Fatal(err)
			}
			side := 40 + r.IntN(cell-40)
			place := image.Rect(0, 0, side, side).Add(image.Pt(cell*column+r.IntN(cell-side), r.IntN(height-side)))
			draw.BiLinear.Scale(shelf, place, photo, photo.Bounds(), draw.Src, nil)
			box := outline(shelf, place)
			centre, size := box.Min.Add(box.Max), box.Size()
			boxes = fmt.Appendf(boxes, "%d %g %g %g %g\n", slices.Index(classes, a.class),
				float64(centre.X)/2/width, float64(centre.Y)/2/height, float64(size.X)/width, float64(size.Y)/height)
		}
		testfile.Write(j, j.path(fmt.Sprintf("%s/images/%d.png", folder, i)), testfile.PNG(j, shelf))
		testfile.Write(j, j.path(fmt.Sprintf("%s/labels/%d.txt", folder, i)), boxes)
	}
}

// outline is the box around what is not black in a part of an image.
func outline(m *image.Gray, part image.Rectangle) (box image.Rectangle) {
	for y := part.Min.Y; y < part.Max.Y; y++ {
		for x := part.Min.X; x < part.Max.X; x++ {
			if m.GrayAt(x, y).Y > 20 {
				box = box.Union(image.Rect(x, y, x+1, y+1))
			}
		}
	}
	return box
}
