package carry_test

import (
	"strings"
	"testing"

	"pupil/storage/diskcache"
	"pupil/worker/carry"
	"pupil/worker/feed"
)

// TestTeacherCache: jobs whose teacher sees the same views share its outputs, and no others do.
func TestTeacherCache(t *testing.T) {
	disk := diskcache.New(t.TempDir(), 1<<20, nil)
	first, err := openExample(t)
	if err != nil {
		t.Fatal(err)
	}
	c, err := carry.TeacherCache(first, disk)
	if err != nil {
		t.Fatal(err)
	}
	images := first.Spec.Batch / first.Spec.Lanes
	c.Store(t.Context(), 2, 1, feed.Outputs{
		Pooled: make([]float32, images*first.Teacher.Features()), Logits: make([]float32, images*first.TeacherConfig.Outputs),
	})
	for _, x := range []struct {
		override string
		shared   bool
	}{
		{"seed=1", true}, // as it is
		{"loss=[{name: l2}]", true},
		{"student.width=0.25", true},
		{"views.student.rotate=40", true},
		{"views.policy=nested", true},
		{"optimizer.learning_rate=0.5", true},
		{"epochs=1", true},
		{"loss=[{features: map}]", false},
		{"seed=2", false},
		{"batch=256", false},
		{"lanes=16", false},
		{"dataset.chunk=7", false},
		{"dataset.broken=skip", false},
		{"dataset.train=../../deploy/examples/fashion-mnist/test", false},
		{"teacher.winograd=false", false},
		{"teacher.int8=true", false},
		{"views.teacher.rotate=4", false},
		{"views.teacher.normalize={mean: [0.5], std: [0.5]}", false},
		{"views.student.normalize={mean: [0.9], std: [0.5]}", false}, // images are decoded over its colour
	} {
		j, err := openExample(t, x.override)
		if err != nil {
			t.Errorf("%s: %v", x.override, err)
			continue
		}
		c, err := carry.TeacherCache(j, disk)
		if err != nil {
			t.Fatal(err)
		}
		if _, ok := c.Load(2, 1); ok != x.shared {
			t.Errorf("with %s the outputs are shared: %t, want %t", x.override, ok, x.shared)
		}
	}
	if c, err := carry.TeacherCache(first, nil); c != nil || err != nil {
		t.Errorf("without a folder: %v, %v", c, err)
	}
	supervised, err := openExample(t, "teacher=null", "loss=[{name: cross_entropy}]")
	if err != nil {
		t.Fatal(err)
	}
	if c, err := carry.TeacherCache(supervised, disk); c != nil || err != nil {
		t.Errorf("without a teacher: %v, %v", c, err)
	}
}

func TestSmallImageCacheIsNoted(t *testing.T) {
	for _, c := range []struct {
		limit  int64
		epochs string
		noted  bool
	}{{1e6, "3", true}, {1e9, "3", false}, {1e6, "2", false}} {
		j, err := openExample(t, "views.repeat=2", "epochs="+c.epochs)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := carry.ImageCache(j, diskcache.New(t.TempDir(), c.limit, nil)); err != nil {
			t.Fatal(err)
		}
		if notes := strings.Join(j.Notes, "\n"); strings.Contains(notes, "--teacher-cache-size 1GB") != c.noted {
			t.Errorf("%+v: %q", c, notes)
		}
	}
}
