package prelabel

import (
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/data/target"
	"pupil/internal/task/boxes"
	"pupil/internal/task/detector"
)

const grid, width = 16, 384 // as wide as DINOv2, for which the penalties are

var classes = []string{"large", "small"}

// scene returns an object of each class at random. A patch's features say which object it shows and where in it, beside noise.
func scene(seed uint64) Example {
	r, e := random.New(random.PurposeTest, seed), Example{Values: make([]float32, grid*grid*width)}
	for i := range e.Values {
		e.Values[i] = float32(r.Float64()-0.5) / 50
	}
	for class, side := range []int{6, 3} {
		left, top := class*grid/2+r.IntN(grid/2-side), r.IntN(grid-side)
		e.Boxes = append(e.Boxes, target.Box{Class: classes[class], Box: target.Rect{float64(left), float64(top), float64(left + side), float64(top + side)}.Scaled(1.0/grid, 1.0/grid)})
		for i := range side * side {
			x, y := (float32(i%side)+0.5)/float32(side)-0.5, (float32(i/side)+0.5)/float32(side)-0.5
			copy(e.Values[((top+i/side)*grid+left+i%side)*width+4*class:], []float32{1, x, y, x*x + y*y})
		}
	}
	return e
}

func TestCentresFindWhatWasAnnotated(t *testing.T) {
	c := FitCentres([]Example{scene(0), scene(1), scene(2)}, classes, grid)
	for seed := uint64(3); seed < 13; seed++ {
		e := scene(seed)
		guess := c.Judge([][]boxes.Found{c.Find(e.Values)})[0]
		if right, edits := mistakes(guess.Boxes, e.Boxes); right != 2 || edits != 0 {
			t.Errorf("scene %d has %v, and the guess is %v", seed, e.Boxes, guess)
		}
	}
}

func TestCentresWithoutBoxes(t *testing.T) {
	if found := FitCentres([]Example{{Values: scene(0).Values}}, classes, grid).Find(scene(1).Values); found != nil {
		t.Errorf("an empty image has taught %v", found)
	}
}

func TestDoubtIsHighestAtTheThreshold(t *testing.T) {
	doubt := func(score float64) float64 { return guessOf([]boxes.Found{{Score: score}}, classes).Doubt }
	if doubt(0.5) != 1 || doubt(0.95) > 0.11 || doubt(0.25) != 0.5 {
		t.Error(doubt(0.5), doubt(0.95), doubt(0.25))
	}
}

func TestWordsAreNeededForAClassWithoutBoxes(t *testing.T) {
	words, found := Words{&detector.Head{Classes: classes}}, [][]boxes.Found{{{Class: 1, Score: 0.8}, {Class: 0, Score: 0.05}}}
	for annotated, want := range map[string]bool{"large": true, "small": false} {
		if got := words.SeesUnannotated(found, []target.Box{{Class: annotated}}); got != want {
			t.Errorf("with a box of %s: %t", annotated, got)
		}
	}
}
