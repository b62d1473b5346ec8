package recipe_test

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"testing"

	"pupil/coordinator/plan/recipe"
)

// mobileNet is what worker inspect reports for MobileNetV3-Large at 224 pixels.
var mobileNet = recipe.Needs{Shared: 357e6, Lane: 17e6, Picture: 24e6, Gradients: 17e6, Projections: 1.7e6}

// planned is the default recipe for some machines, measured on two cores that take 12 ms each for an image.
func planned(t *testing.T, images, workers, cores int, memory int64, minutes float64) *recipe.Recipe {
	t.Helper()
	w := examples["default"]
	w.Name, w.Train, w.Reserved, w.Pictures.Train, w.Minutes = "t", "train", 0, images, minutes
	w.Workers, w.Threads, w.Measuring, w.Memory = workers, cores, 2, memory
	return fitted(t, w, mobileNet)
}

// fitted is the recipe of some requirements, measured likewise.
func fitted(t *testing.T, w recipe.Requirements, needs recipe.Needs) *recipe.Recipe {
	t.Helper()
	r, err := recipe.Choose(w)
	if err != nil {
		t.Fatal(err)
	}
	r.Needs = needs
	r.Fit(0.006*float64(r.Summary().Batch), 0)
	return r
}

// TestPlans: the batch grows with the cores and machines, as far as memory, time and the number of images allow.
func TestPlans(t *testing.T) {
	for _, c := range []struct {
		images, workers, cores int
		memory                 int64
		minutes                float64
		machines, lanes, batch int
	}{
		{1500, 1, 2, 0, 30, 1, 2, 32},
		{100000, 1, 2, 0, 30, 1, 2, 64},
		{1500, 1, 8, 0, 30, 1, 4, 32},
		{1500, 1, 64, 0, 30, 1, 17, 136},
		{1500, 1, 64, 4e9, 30, 1, 8, 64},
		{1500, 3, 2, 0, 30, 3, 6, 96},
		{1500, 16, 2, 0, 30, 16, 32, 256},
		{1500, 16, 2, 0, 1, 16, 16, 128},
		{100, 16, 2, 0, 30, 3, 3, 24},
		{100000, 4, 2, 0, 30, 4, 8, 128},
		{100000, 16, 16, 0, 30, 16, 128, 1024},
	} {
		r := planned(t, c.images, c.workers, c.cores, c.memory, c.minutes)
		if s := r.Summary(); s.Machines != c.machines || s.Lanes != c.lanes || s.Batch != c.batch {
			t.Errorf("%+v: got %+v", c, s)
		}
	}
}

// Whatever the machines, a job is valid, keeps to its time and their memory, has a lane for each machine that it counts on, and says if that is not all.
func TestPlansHold(t *testing.T) {
	for _, images := range []int{3, 40, 1500, 1e6} {
		for _, workers := range []int{1, 3, 16, 1e6} {
			for _, cores := range []int{1, 6, 64} {
				for _, memory := range []int64{0, 3e9} {
					r := planned(t, images, workers, cores, memory, 30)
					s, spec, small := r.Summary(), jobOf(t, r), planned(t, images, 1, 2, 0, 30).Summary().Batch
					each := int64(s.Lanes / s.Machines)
					needs := mobileNet.Shared + each*mobileNet.Lane + int64(s.Batch/s.Machines)*mobileNet.Picture
					said := slices.ContainsFunc(r.Warnings(), func(w string) bool { return strings.Contains(w, "machines can speed up") })
					rate := 0.0006 * math.Sqrt(max(1, float64(s.Batch)/float64(small)))
					if s.Lanes%s.Machines != 0 || s.Minutes > 30 || memory > 0 && needs > memory || said != (s.Machines < workers) ||
						math.Abs(spec.Optimizer.LearningRate-rate) > 1e-5 || s.Batch > small && s.Epochs*float64(images/s.Batch) < 300 {
						t.Errorf("%d images, %d machines with %d cores and %d bytes: %+v, rate %g, %q", images, workers, cores, memory, s, spec.Optimizer.LearningRate, r.Warnings())
					}
				}
			}
		}
	}
}

func TestTooLittleMemory(t *testing.T) {
	if said := strings.Join(planned(t, 1500, 1, 2, 1e9, 30).Warnings(), "\n"); !strings.Contains(said, "needs up to 1.4 GB for this job, but the machine has 1.0 GB") {
		t.Error(said)
	}
}

// The probe is a machine's share of a step, as far as the measuring threads compute it at once.
func TestProbe(t *testing.T) {
	if probe, fresh := planned(t, 1500, 1, 2, 0, 30).Probe(); fresh || !slices.Equal(probe[:2], []string{"batch=32", "lanes=2"}) {
		t.Errorf("2 cores: %q, fresh %t", probe, fresh)
	}
	if probe, fresh := planned(t, 1500, 1, 8, 0, 30).Probe(); !fresh || !slices.Equal(probe[:2], []string{"batch=16", "lanes=2"}) {
		t.Errorf("8 cores: %q, fresh %t", probe, fresh)
	}
}

func TestSaturated(t *testing.T) {
	if short, long := planned(t, 1500, 1, 2, 0, 10), planned(t, 1500, 1, 2, 0, 60); short.Saturated() || !long.Saturated() || long.Summary().Minutes > 20 {
		t.Errorf("in 10 minutes %+v, and in 60 %+v", short.Summary(), long.Summary())
	}
}

// A teacher's time is divided among all machines, the steps only among those that the images have a use for, and the fixed time among none.
func TestForecasts(t *testing.T) {
	r := planned(t, 100, 1, 2, 0, 30)
	all := r.Forecasts(1, 64)
	for _, f := range all[1:] {
		if want := all[1].Minutes - 32 + 64/float64(f.Machines); math.Abs(f.Minutes-want) > 0.1 || want < 1+r.Summary().Minutes {
			t.Errorf("got %+v, want %.2f minutes", f, want)
		}
	}
	if pays := recipe.Pays(all); pays != 64 || all[len(all)-1].Machines != 128 {
		t.Errorf("%d machines pay, of %v", pays, all)
	}
	if many := planned(t, 100000, 1, 2, 0, 120).Forecasts(0, 0); many[3].Minutes > many[0].Minutes/4 || many[3].Minutes < many[0].Minutes/8 {
		t.Errorf("with many images: %v", many)
	}
}

// A picture takes 24 MB at 224 pixels, and memory in proportion to its area.
func TestEconomise(t *testing.T) {
	for memory, want := range map[int64]string{
		4e9: "", 1e9: "batches of 16 at 224 pixels", 7e8: "batches of 16 at 128 pixels", 5e8: "batches of 4 at 96 pixels", 1e8: "needs up to 490 MB",
	} {
		w := examples["default"]
		w.Name, w.Train, w.Pictures.Train, w.Threads, w.Memory = "t", "train", 1500, 2, memory
		r := fitted(t, w, mobileNet)
		for smaller := true; smaller; smaller = r.Economise() {
			spec := jobOf(t, r)
			side := int64(cmp.Or(spec.Student.TrainSize, spec.Student.Size))
			r.Needs.Picture = mobileNet.Picture * side * side / (224 * 224)
		}
		if said := strings.Join(r.Warnings(), "\n"); !strings.Contains(said, want) || want == "" && said != "" {
			t.Errorf("with %d bytes: %q, want %q", memory, said, want)
		}
	}
}

func TestLittleDisk(t *testing.T) {
	for disk, want := range map[int64]struct {
		keep int
		said string
	}{0: {3, ""}, 1e9: {3, ""}, 3e8: {1, "one recent checkpoint"}, 5e7: {1, "needs about 260 MB, but its disk has only 50 MB free"}} {
		w := examples["default"]
		w.Name, w.Train, w.Disk, w.Start = "t", "train", disk, new(*w.Start)
		w.Start.Weights = 4e6
		r := fitted(t, w, mobileNet)
		if said, keep := strings.Join(r.Warnings(), "\n"), jobOf(t, r).Checkpoint.Keep; keep != want.keep || !strings.Contains(said, want.said) || want.said == "" && said != "" {
			t.Errorf("with %d bytes: %d checkpoints, and %q", disk, keep, said)
		}
	}
}
