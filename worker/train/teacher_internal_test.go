package train

import (
	"slices"
	"testing"

	"pupil/internal/random"
	"pupil/worker/nn"
)

// What the teacher makes of an image, its map included, is the same in a whole batch and among the few that a cache lacks.
func TestTeacherOfFewImages(t *testing.T) {
	const batch, size = 8, 40
	n, err := nn.New(nn.Config{Architecture: "resnet10_cifar", Width: 0.125, Outputs: 3, Size: size, Channels: 1})
	if err != nil {
		t.Fatal(err)
	}
	state := n.NewState()
	n.Init(state, 1)
	frozen, err := n.Freeze(state, nn.FreezeConfig{})
	if err != nil {
		t.Fatal(err)
	}
	views, s := make([]float32, batch*size*size), random.New(random.PurposeTest, 1)
	for i := range views {
		views[i] = float32(s.Normal())
	}
	for _, h := range []Head{{nn.Pooled, nn.Projection}, {nn.FeatureMap, nn.ProjectedMap}} {
		teacher, err := newTeacher(Config{Student: n, Teacher: frozen, Heads: []Head{h}}, batch, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer teacher.close()
		all, err := teacher.ask(views)
		if err != nil {
			t.Fatal(err)
		}
		pooled, logits, width := slices.Clone(all.Pooled), slices.Clone(all.Logits), h.Positions(n)*n.Features()
		for _, images := range []int{1, 2, 5} {
			first := batch - images
			few, err := teacher.ask(views[first*size*size:])
			if err != nil || !slices.Equal(few.Pooled, pooled[first*width:]) || !slices.Equal(few.Logits, logits[first*3:]) {
				t.Errorf("%s: the last %d images give other outputs by themselves (error %v)", h.Teacher, images, err)
			}
		}
	}
}
