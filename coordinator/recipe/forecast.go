package recipe

import "math"

// Forecast is how long a job would take on some machines, with the same teacher, pixels and views.
type Forecast struct {
	Machines int     `json:"machines"`
	Minutes  float64 `json:"minutes"`
}

// Forecasts are those of the fitted job for 1, 2, 4 and 8 machines, and for further doublings while these Pay. The other arguments are those of Sooner.
func (r *Recipe) Forecasts(fixed, extraction float64) (all []Forecast) {
	const usual, most = 8, 1024
	shared := extraction * float64(r.request.Workers)
	for machines := 1; machines <= usual || machines <= most && Pays(all) == machines/2; machines *= 2 {
		minutes := fixed + shared/float64(machines) + r.minutesOn(machines)
		all = append(all, Forecast{machines, math.Round(100*minutes) / 100})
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

// minutesOn is the time of the job's steps and of its teacher's views under the best plan for some machines, without projected gradients.
func (r *Recipe) minutesOn(machines int) float64 {
	if machines == r.request.Workers {
		return r.minutes + r.cost.views/60
	}
	other := *r
	other.request.Workers = machines
	views := 60 * r.minutes / r.cost.step * float64(r.plan.batch())
	steps := func(p plan) float64 { return views / float64(p.batch()) }
	p := other.bestWith(other.plans(), r.measured, steps)
	teacher := (r.cost.views + r.cost.overlap) * float64(r.request.Workers) / float64(machines)
	return (steps(p)*other.step(p, r.measured) + teacher - other.overlap(p, r.measured, teacher)) / 60
}
