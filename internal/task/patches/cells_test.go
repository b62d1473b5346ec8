package patches_test

import (
	"math"
	"slices"
	"testing"

	"pupil/augment"
	"pupil/internal/base/random"
	"pupil/internal/kernel"
	"pupil/internal/kernel/vector"
	"pupil/internal/task/patches"
)

func TestPool(t *testing.T) {
	for side, want := range map[int]int{2: 2, 8: 8, 9: 5, 14: 7, 16: 8, 37: 8} {
		if got := (patches.Grid{Side: side}).Coarse().Side; got != want {
			t.Errorf("a side of %d is stored as %d, want %d", side, got, want)
		}
	}
	g := patches.Grid{Side: 10, Channels: 2}
	m := slices.Repeat([]float32{0, 2}, 100)
	m[0], m[1] = 1000, 0
	if got := g.Pool(m); len(got) != 5*5*2 || !slices.Equal(got[:4], []float32{0.25, 0.75, 0, 1}) {
		t.Errorf("a huge patch must count like the others: %v", got)
	}
}

// What a position always shows is lost. The two directions in which the images differ stay, with variances in the ratio of their deviations.
func TestReducer(t *testing.T) {
	const images = 2000
	g, r := patches.Grid{Side: 2, Channels: 3}, random.New(random.PurposeTest, 5)
	var maps []float32
	for cell := range images * 4 {
		maps = append(maps, float32(r.Normal()), float32(100*(cell%4)), float32(3*r.Normal()))
	}
	reduced := patches.NewReducer(slices.Clone(maps), g, 3).Reduce(maps)
	var variances [3]float64
	for i, v := range reduced {
		variances[i%3] += float64(v*v) / (images * 4)
	}
	for k, want := range []float64{2.25, 0.75, 0} {
		if math.Abs(variances[k]-want) > 0.05 {
			t.Fatalf("the components have the variances %.2f", variances)
		}
	}
	same := slices.Repeat([]float32{1}, 2*g.Len())
	if got := patches.NewReducer(slices.Clone(same), g, 5).Reduce(same); !slices.Equal(got, make([]float32, 2*4*5)) {
		t.Errorf("equal maps give %v", got)
	}
}

// If the teacher's map is its view of the image, the cells that a student learns are its own view.
func TestWindow(t *testing.T) {
	const width, height, teacherSide, studentSide = 300, 200, 8, 5
	img := &augment.Image{Width: width, Height: height, Channels: 3}
	for i := range width * height {
		img.Pix = append(img.Pix, uint8(255*(i%width)/width), uint8(255*(i/width)/height), 128)
	}
	pipeline := func(size int) *augment.Pipeline {
		p, err := augment.New(augment.Config{Size: size, Channels: 3, Flip: 0.5, Crop: augment.Crop{Scale: [2]float64{0.4, 0.9}, Ratio: [2]float64{0.7, 1.4}}})
		if err != nil {
			t.Fatal(err)
		}
		return p
	}
	views, _ := augment.NewViews(pipeline(teacherSide), pipeline(studentSide), augment.PolicyNested)
	for seed := range uint64(50) {
		stored, own := augment.Key{Seed: seed}, augment.Key{Seed: seed, Epoch: 3}
		teacher, student := make([]float32, views.Teacher().Len()), make([]float32, views.Student().Len())
		views.Teacher().Apply(teacher, img, stored)
		views.ApplyAfter(student, img, stored, own)
		w := patches.NewWindow(func(x, y float64) (_, _ [2]float64) { return views.LocateAfter(img, stored, own, x, y) })
		cells := make([]float32, len(student))
		w.Sample(cells, studentSide, teacher, patches.Grid{Side: teacherSide, Channels: 3}, new(kernel.Workspace))
		for i := 0; i < len(cells); i += 3 {
			got, want := cells[i:i+3], student[i:i+3]
			if cosine := vector.Dot(got, want) / math.Sqrt(vector.Dot(got, got)*vector.Dot(want, want)); !(cosine > 0.998) {
				t.Fatalf("seed %d: cell %d learns %.2f, but shows %.2f", seed, i/3, got, want)
			}
		}
	}
}

func TestWindowBeyondTheTeacher(t *testing.T) {
	w := patches.NewWindow(func(x, y float64) (_, _ [2]float64) { return [2]float64{2 * x, y}, [2]float64{x, y} })
	cells := make([]float32, 4)
	if w.Sample(cells, 2, []float32{1}, patches.Grid{Side: 1, Channels: 1}, new(kernel.Workspace)); !slices.Equal(cells, []float32{1, 0, 1, 0}) {
		t.Errorf("the teacher has seen the left half, and the cells learn %v", cells)
	}
}
