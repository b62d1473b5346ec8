package optim_test

import (
	"math"
	"testing"

	"pupil/worker/optim"
)

func TestConstant(t *testing.T) {
	if got := (optim.Schedule{Name: "constant", Peak: 3, Steps: 10}).Rate(9); got != 3 {
		t.Errorf("constant rate: %v", got)
	}
}

// oneCycle is PyTorch's one-cycle with its defaults.
func oneCycle(steps int) optim.Schedule {
	return optim.Schedule{
		Name: optim.ScheduleOneCycle, Peak: 1, Steps: steps, PctStart: 0.3, DivFactor: 25, FinalDivFactor: 1e4,
	}
}

// TestOneCycleAfterWarmup: the warm-up rises to where the cycle begins, and the cycle has the steps that are left.
func TestOneCycleAfterWarmup(t *testing.T) {
	warmed, plain := oneCycle(50), oneCycle(40)
	warmed.Warmup = 0.2
	for step := range 10 {
		if got, want := warmed.Rate(step), 0.04*float64(step+1)/10; math.Abs(got-want) > 1e-15 {
			t.Errorf("rate of step %d of the warm-up: %v, want %v", step, got, want)
		}
	}
	for step := range 40 {
		if got, want := warmed.Rate(10+step), plain.Rate(step); got != want {
			t.Errorf("rate of step %d of the cycle: %v, want %v", step, got, want)
		}
	}
}

// Where a phase has no length, PyTorch divides by 0.
func TestOneCycleWithoutWay(t *testing.T) {
	s := oneCycle(10)
	s.PctStart = 0.1
	if got := s.Rate(0); math.Abs(got-1) > 1e-15 {
		t.Errorf("a rise of one step begins at %v, want the peak", got)
	}
	s = oneCycle(1)
	s.PctStart = 1
	if got := s.Rate(0); math.Abs(got-1) > 1e-15 {
		t.Errorf("a cycle of one step that only rises has the rate %v, want the peak", got)
	}
}

// TestRatesStayInRange: above 0 and at most the peak in every step, for every schedule and many lengths.
func TestRatesStayInRange(t *testing.T) {
	for _, name := range optim.Schedules() {
		for _, warmup := range []float64{0, 0.01, 0.3, 1} {
			for steps := 1; steps < 60; steps++ {
				s := oneCycle(steps)
				s.Name, s.Warmup, s.Final, s.Gamma = name, warmup, 0.01, 0.1
				if warmup < 0.5 {
					s.Milestones = []float64{0.5, 0.75}
				}
				for step := range steps {
					if r := s.Rate(step); !(r > 0 && r <= s.Peak*(1+1e-15)) {
						t.Fatalf("%s, warm-up %v: rate of step %d of %d is %v", name, warmup, step, steps, r)
					}
				}
			}
		}
	}
}
