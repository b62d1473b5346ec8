package augment_test

import (
	"math"
	"testing"

	"pupil/augment"
)

// numbered is a grey image whose pixels have the numbers 0, 1, 2, ...
func numbered(size int) *augment.Image {
	img := &augment.Image{Width: size, Height: size, Channels: 1, Pix: make([]uint8, size*size)}
	for i := range img.Pix {
		img.Pix[i] = uint8(i)
	}
	return img
}

// movedBy says how far a view of a numbered image went, from its pixel in the middle, and checks that all others went as far: what comes in from
// beyond a border is a mirror image.
func movedBy(t *testing.T, view []float32, size int) (right, down int) {
	t.Helper()
	number := func(x, y int) int { return int(math.Round(float64(255 * view[y*size+x]))) }
	mirror := func(i int) int { return min(max(i, -i), 2*(size-1)-i) }
	middle := size / 2
	right, down = number(middle, middle)%size-middle, number(middle, middle)/size-middle
	for y := range size {
		for x := range size {
			if got, want := number(x, y), mirror(y+down)*size+mirror(x+right); got != want {
				t.Fatalf("moved by %d and %d: the pixel at %d, %d is number %d, want %d", right, down, x, y, got, want)
			}
		}
	}
	return right, down
}

// TestShift: each place up to the limit is as likely as another.
func TestShift(t *testing.T) {
	const size, limit, n = 12, 3, 4900
	c := plain(size, 1)
	c.Shift = float64(limit) / size
	seen := map[[2]int]int{}
	p, view := pipeline(t, c), make([]float32, size*size)
	for sample := range uint64(n) {
		p.Apply(view, numbered(size), augment.Key{Sample: sample})
		right, down := movedBy(t, view, size)
		seen[[2]int{right, down}]++
	}
	if len(seen) != 49 {
		t.Errorf("%d places of 49: %v", len(seen), seen)
	}
	for place, times := range seen {
		if times < n/49*6/10 || times > n/49*14/10 { // four standard deviations
			t.Errorf("%v came %d times of %d", place, times, n)
		}
	}
}

// TestShiftOfTwoViews: a student that sees the teacher's view at twice the size sees it moved by twice as many pixels. Of nested views both shifts add up, and
// something stays in sight.
func TestShiftOfTwoViews(t *testing.T) {
	for _, c := range []struct {
		policy           augment.Policy
		size             int // the teacher's; the student's is 12
		teacher, student float64
		most, step       int // of the student's movement, in pixels
	}{
		{augment.PolicySame, 6, 2. / 6, 0, 4, 2},
		{augment.PolicyNested, 12, 3. / 12, 2. / 12, 5, 1},
		{augment.PolicyNested, 12, 0.5, 0.5, 0, 1}, // the middle can be a mirror image: only that there is a view
	} {
		teacher, student := plain(c.size, 1), plain(12, 1)
		teacher.Shift, student.Shift = c.teacher, c.student
		v := views(t, teacher, student, c.policy)
		furthest := 0
		for sample := range uint64(400) {
			_, view := both(v, numbered(12), augment.Key{Sample: sample})
			if c.most == 0 {
				continue
			}
			right, down := movedBy(t, view, 12)
			if right%c.step != 0 || down%c.step != 0 {
				t.Fatalf("%+v: moved by %d and %d pixels", c, right, down)
			}
			furthest = max(furthest, right, -right, down, -down)
		}
		if furthest != c.most {
			t.Errorf("%+v: moved by up to %d pixels", c, furthest)
		}
	}
}
