package recipe

import "math"

// Forecast is how long a job would take on some machines, with the same teacher, pixels and views.
type Forecast struct {
	Machines int     `json:"machines"`
	Minutes  float64 `json:"minutes"`

	// The job keys that so many machines need.
	Batch        int     `json:"batch"`
	Lanes        int     `json:"lanes"`
	LearningRate float64 `json:"learning_rate"`
	Interval     int     `json:"interval,omitempty"` // of the views
	GradientBits int     `json:"gradient_bits,omitempty"`
}

// Forecasts are those of the fitted job for 1, 2, 4 and 8 machines, and for further doublings while these Pay. The other arguments are those of Sooner.
func (r *Recipe) Forecasts(fixed, extraction float64) (all []Forecast) {
	const usual, most = 8, 1024
	shared := extraction * float64(r.request.Workers)
	for machines := 1; machines <= usual || machines <= most && Pays(all) == machines/2; machines *= 2 {
		f := r.forecast(machines)
		f.Minutes = math.Round(100*(fixed+shared/float64(machines)+f.Minutes)) / 100
		all = append(all, f)
	}
	return all
}

// Pays returns the number of machines up to which each doubling saves a fifth of the time.
func Pays(all []Forecast) (machines int) {
	for i, f := range all {
		if i > 0 && f.Minutes > 0.8*all[i-1].Minutes {
			break
		}
		machines = f.Machines
	}
	return machines
}

// forecast covers the job's steps and its teacher's views, under the best plan for some machines. It adds no projection of the gradients.
func (r *Recipe) forecast(machines int) Forecast {
	other, views := *r, 60*r.minutes/r.cost.step*float64(r.plan.batch())
	if machines != r.request.Workers {
		steps := func(p plan) float64 { return views / float64(p.batch()) }
		other.request.Workers = machines
		other.plan = other.bestWith(other.plans(), r.measured, steps)
		other.minutes = steps(other.plan) * other.step(other.plan, r.measured) / 60
		teacher := (r.cost.views + r.cost.overlap) * float64(r.request.Workers) / float64(machines)
		other.cost.overlap = other.overlap(other.plan, r.measured, teacher)
		other.cost.views = teacher - other.cost.overlap
		other.write()
	}
	return Forecast{
		Machines: machines, Minutes: other.minutes + other.cost.views/60, Batch: other.plan.batch(), Lanes: other.plan.lanes,
		LearningRate: get[float64](other.file, "optimizer.learning_rate"), Interval: other.interval(), GradientBits: other.bits(other.plan),
	}
}
