package recipe_test

import (
	"math"
	"slices"
	"testing"

	"pupil/coordinator/plan/recipe"
)

// onMachines is an entry of the table for some machines, with many images.
func onMachines(name string, workers, threads int) recipe.Requirements {
	w := examples[name]
	w.Name, w.Train, w.Reserved, w.Pictures.Train, w.Minutes = "t", "train", 0, 50000, 30
	w.Workers, w.Threads, w.Measuring = workers, threads, 2
	return w
}

// TestNetworks: only the default recipe gets gradient_rank, and only where that more than doubles its epochs. Other jobs then use fewer machines.
func TestNetworks(t *testing.T) {
	for _, c := range []struct {
		example          string
		workers, threads int
		network          float64
		machines, rank   int
	}{
		{"default", 1, 8, 1e6, 1, 0},
		{"default", 2, 8, 0, 2, 0},
		{"default", 8, 8, 1e9, 8, 0},
		{"default", 8, 8, 100e6, 8, recipe.GradientRank},
		{"default", 2, 1, 10e9, 2, 0},
		{"default", 2, 8, 1e6, 1, 0},
		{"start", 2, 2, 10e9, 2, 0},
		{"start", 2, 2, 100e6, 1, 0},
	} {
		w := onMachines(c.example, c.workers, c.threads)
		w.Network = c.network
		r := fitted(t, w, mobileNet)
		s := r.Summary()
		if s.Machines != c.machines || s.GradientRank != c.rank || jobOf(t, r).GradientRank != c.rank {
			t.Errorf("%+v: got %+v", c, s)
		}
		if alone := s.Speedup == 0 && s.Network == 0; alone != (c.machines == 1) || !alone && (s.Speedup <= 1 || s.Speedup >= float64(c.machines)) {
			t.Errorf("%+v: a speed-up of %g at %g bits a second", c, s.Speedup, s.Network)
		}
		if probe, _ := r.Probe(); slices.Contains(probe, "gradient_rank=0") != (c.rank > 0) {
			t.Errorf("%+v: the probe is %q", c, probe)
		}
	}
}

// TestGradientBits: only jobs for several machines round their gradients, if their batch norms are frozen. Their probes send all bits.
func TestGradientBits(t *testing.T) {
	for _, c := range []struct {
		example string
		workers int
		round   bool
	}{{"labelled", 1, false}, {"labelled", 8, true}, {"start", 2, false}, {"masks", 8, true}} {
		w := onMachines(c.example, c.workers, 2)
		r := fitted(t, w, mobileNet)
		probe, _ := r.Probe()
		if bits := jobOf(t, r).GradientBits; bits > 0 != c.round || slices.Contains(probe, "gradient_bits=0") != c.round {
			t.Errorf("%+v: %d bits, and the probe %q", c, bits, probe)
		}
		if eight := r.Forecasts(0, 0)[3]; eight.GradientBits > 0 != (c.example != "start") {
			t.Errorf("%+v: the forecast is %+v", c, eight)
		}
	}
}

// TestLaterViews: the teacher's views wait for the steps only where all machines train, and have pauses to fill.
func TestLaterViews(t *testing.T) {
	for _, c := range []struct {
		workers int
		network float64
		later   bool
	}{{1, 1e9, false}, {8, 300e6, true}, {2, 100e9, false}, {64, 1e9, false}} {
		w := onMachines("labelled", c.workers, 2)
		w.Pictures.Train, w.Pictures.Side, w.Network, w.Minutes = 880, 384, c.network, max(8, 45/float64(c.workers))
		w.Distils, w.TeacherSeconds = true, 0.17/float64(c.workers)
		r, err := recipe.Choose(w)
		if err != nil {
			t.Fatal(err)
		}
		r.Needs = mobileNet
		r.Descend(0.7, 0)
		j := jobOf(t, r)
		if v := j.Views; !v.Stored || v.Interval > 0 != c.later || float64(v.Interval*v.Repeat) > j.Epochs {
			t.Errorf("%+v: %d views at an interval of %d, in %g epochs", c, v.Repeat, v.Interval, j.Epochs)
		}
	}
}

// TestProjectionRank: only a short job on a very slow network is worth its loss of accuracy.
func TestProjectionRank(t *testing.T) {
	for network, want := range map[float64]int{1e9: 0, 30e6: recipe.ProjectionRank} {
		w, needs := onMachines("default", 4, 8), mobileNet
		w.Minutes, w.Network, needs.Lean = 5, network, needs.Projections/2
		if got := jobOf(t, fitted(t, w, needs)).ProjectionRank; got != want {
			t.Errorf("at %s: %d, want %d", recipe.Rate(network), got, want)
		}
	}
}

// TestUnequalMachines: a job has lanes for each machine's share, so that a small one helps a large one.
func TestUnequalMachines(t *testing.T) {
	w := onMachines("default", 2, 2)
	w.Cores, w.Network = []int{8, 2}, 10e9
	if s := fitted(t, w, mobileNet).Summary(); s.Machines != 2 || s.Lanes%5 != 0 || s.Speedup < 1.1 || s.Speedup > 1.25 {
		t.Errorf("%+v", s)
	}
}

// TestCalibrate: a plan goes by the speeds and the link that the cluster's probe has shown, unless the link was stated.
func TestCalibrate(t *testing.T) {
	calibrated := func(stated, second float64) recipe.Summary {
		w := onMachines("default", 2, 2)
		w.Network = stated
		r := fitted(t, w, mobileNet)
		if _, workers := r.ClusterProbe(5); workers != 2 {
			t.Errorf("the probe is for %d workers", workers)
		}
		r.Probe()
		const step = 0.2 // of 2 lanes
		r.Calibrate(step, []recipe.Timing{{Threads: 2, Lanes: 2, Computing: step, Exchange: 1.8}, {Threads: 2, Lanes: 2, Computing: second * step, Exchange: 1.5}})
		r.Fit(step, 0)
		return r.Summary()
	}
	const link = 8 * 17e6 * 0.5 / 1.5 / 0.9
	if s := calibrated(0, 1.1); math.Abs(s.Network-link) > 1 || s.GradientRank == 0 || s.Lanes%2 != 0 || s.Speedup < 1.7 {
		t.Errorf("alike: %+v", s)
	}
	if s := calibrated(10e9, 2); s.Network != 10e9 || s.Lanes%3 != 0 || s.Speedup < 1.2 || s.Speedup > 1.5 {
		t.Errorf("one half as fast: %+v", s)
	}
}

// TestSooner: extraction gains from every machine, the steps less than their speed says, and the rest of a job not at all.
func TestSooner(t *testing.T) {
	r := fitted(t, onMachines("default", 8, 2), mobileNet)
	steps := r.Sooner(0, 0)
	if speedup := r.Summary().Speedup; steps <= 1 || steps >= speedup {
		t.Errorf("%g times as soon with steps that are %g times as fast", steps, speedup)
	}
	if extracting, waiting := r.Sooner(0, 1e6), r.Sooner(1e6, 0); extracting != 8 || waiting != 1 {
		t.Errorf("%g if all is extraction, and %g if all is fixed", extracting, waiting)
	}
	if alone := fitted(t, onMachines("default", 1, 2), mobileNet).Sooner(1, 1); alone != 0 {
		t.Errorf("%g for one machine", alone)
	}
}

// On a fast link, gradients are under way for as long as the backward pass lasts, and the little time after it tells the link's speed.
func TestCalibrateByExposedTime(t *testing.T) {
	network := func(exposed float64) float64 {
		r := fitted(t, onMachines("default", 2, 2), mobileNet)
		r.Probe()
		r.Calibrate(0.2, slices.Repeat([]recipe.Timing{{Threads: 2, Lanes: 2, Computing: 0.2, Exchange: 0.2, Exposed: exposed}}, 2))
		r.Fit(0.2, 0)
		return r.Summary().Network
	}
	if slow, fast := network(0.15), network(0.02); slow != network(0) || math.Abs(fast/slow-2) > 0.1 {
		t.Errorf("%g and %g bits a second", slow, fast)
	}
}

func TestNoCompressionWithMinutesToSpare(t *testing.T) {
	for _, network := range []float64{10e6, 100e6, 1e9} {
		w := onMachines("default", 8, 2)
		w.Pictures.Train, w.Network = 1500, network
		if s := fitted(t, w, mobileNet).Summary(); s.GradientRank > 0 || s.Epochs != 100 {
			t.Errorf("at %s: %+v", recipe.Rate(network), s)
		}
	}
}

// due is a job with some images that must end in so many minutes. A step of its first rung takes so many seconds.
func due(t *testing.T, example string, images, workers int, minutes, step float64) *recipe.Recipe {
	t.Helper()
	w := onMachines(example, workers, 2)
	w.Pictures.Train, w.Pictures.Held, w.Minutes, w.Left, w.Inclusive = images, images/9, minutes, minutes, true
	r, err := recipe.Choose(w)
	if err != nil {
		t.Fatal(err)
	}
	r.Needs = mobileNet
	r.Descend(step, 0)
	return r
}

// A cluster that is given the minutes that one machine has forecast for it plans the same work, with the forecast's batch.
func TestClustersKeepTheForecast(t *testing.T) {
	const images, step = 6600, 0.4
	one := due(t, "labelled", images, 1, 30, step)
	alone, forecasts := one.Summary(), one.Forecasts(0, 0)
	if own := forecasts[0].Minutes; math.Abs(own-30) > 0.3 {
		t.Errorf("a job of 30 minutes is forecast to take %g", own)
	}
	for _, f := range forecasts[1:4] {
		s := due(t, "labelled", images, f.Machines, f.Minutes, step).Summary()
		if s.Machines != f.Machines || s.Batch != f.Batch || s.Size != alone.Size || math.Abs(s.Epochs/alone.Epochs-1) > 0.05 {
			t.Errorf("%+v: got %+v, and alone %+v", f, s, alone)
		}
	}
}

// A job that is too short for enough steps of any batch uses all machines, since that costs it hardly any steps.
func TestShortJobsUseAllMachines(t *testing.T) {
	for _, example := range []string{"labelled", "masks"} {
		if s := due(t, example, 1000, 8, 1, 0.4).Summary(); s.Machines != 8 {
			t.Errorf("%s: %+v", example, s)
		}
	}
}

// Machines whose cores and links are ten times as slow share a job of ten times the minutes in the same way.
func TestSlowMachinesPlanAlike(t *testing.T) {
	planned := func(slowdown float64) recipe.Summary {
		w := onMachines("labelled", 8, 2)
		w.Pictures.Train, w.Minutes, w.Network = 6600, 4*slowdown, 1e9/slowdown
		r, err := recipe.Choose(w)
		if err != nil {
			t.Fatal(err)
		}
		r.Needs = mobileNet
		r.Descend(0.3*slowdown, 0)
		return r.Summary()
	}
	if fast, slow := planned(1), planned(10); fast.Batch != slow.Batch || fast.Size != slow.Size || math.Abs(slow.Epochs/fast.Epochs-1) > 0.1 {
		t.Errorf("%+v, and slowed %+v", fast, slow)
	}
}
