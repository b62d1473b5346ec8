package train

import (
	"slices"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/net/infer"
	"pupil/internal/net/nn"
	"pupil/internal/task/objective"
)

const teacherSize = 40

func frozenTeacher(t *testing.T) *nn.Frozen {
	t.Helper()
	n, err := nn.New(arch.Config{Architecture: "resnet10_cifar", Width: 0.125, Outputs: 3, Size: teacherSize, Channels: 1})
	if err != nil {
		t.Fatal(err)
	}
	state := n.NewState()
	n.Init(state, 1)
	frozen, err := n.Freeze(state, infer.FreezeConfig{})
	if err != nil {
		t.Fatal(err)
	}
	return frozen
}

// A lane's teacher cuts its batch into parts only for the threads that other lanes leave it: with one it is the teacher of a single thread.
func TestTeacherSuitsTheThreads(t *testing.T) {
	frozen := frozenTeacher(t)
	l := &lane{size: 8, trainer: &Trainer{config: Config{Teacher: frozen, Threads: 4}, places: make(chan struct{}, 4)}}
	defer l.close()
	alone, err := frozen.Network().InferenceBytes(l.size)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ lanes, threads int }{{1, 4}, {4, 1}, {3, 2}, {8, 1}} {
		if err := l.among(c.lanes); err != nil {
			t.Fatal(err)
		}
		if got := l.teacher.config.Threads; got != c.threads || (l.teacher.all.Bytes() == alone) != (got == 1) {
			t.Errorf("among %d lanes: %d threads and %d bytes, where one thread takes %d", c.lanes, got, l.teacher.all.Bytes(), alone)
		}
	}
}

// What the teacher makes of an image, its map included, is the same in a whole batch and among the few that a cache lacks.
func TestTeacherOfFewImages(t *testing.T) {
	const batch, size = 8, teacherSize
	frozen := frozenTeacher(t)
	n := frozen.Network()
	views, s := make([]float32, batch*size*size), random.New(random.PurposeTest, 1)
	for i := range views {
		views[i] = float32(s.Normal())
	}
	for _, h := range []objective.Head{{Teacher: graph.Pooled, Student: graph.Projection}, {Teacher: graph.FeatureMap, Student: graph.ProjectedMap}} {
		teacher, err := newTeacher(Config{Student: n, Teacher: frozen, Heads: []objective.Head{h}}, nn.InferenceConfig{Batch: batch})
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
