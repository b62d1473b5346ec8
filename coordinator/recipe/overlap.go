package recipe

// Machines wait for their gradients in every step. With views.interval, the teacher fills these pauses with its later views.

// overlap returns how many of the seconds for the teacher's views vanish in the pauses of a plan. It is 0 if the job had better do without views.interval.
func (r *Recipe) overlap(p plan, measured, views float64) float64 {
	const worth = 0.1 // of those seconds
	n := float64(r.rung.views)
	if n <= 2 || p.machines == 1 || p.machines < r.request.Workers { // machines without lanes help only before the first step
		return 0
	}
	later := views * (n - 2) / (n - 1)
	steps := r.rung.epochs * float64(r.request.Pictures.Train/p.batch()) * (n - 2) / n // while views are still to come
	if saved := min(later, steps*r.pause(p, r.slowest(p, measured))); saved > worth*views {
		return saved
	}
	return 0
}

// interval is the fitted job's views.interval. It leaves the last epochs to all views alike.
func (r *Recipe) interval() int {
	if r.cost.overlap == 0 {
		return 0
	}
	return max(1, int(r.epochs)/r.rung.views)
}

func (r *Recipe) writeInterval() {
	if epochs := r.interval(); epochs > 0 {
		r.file.set("views.interval", epochs, "epochs until an image gets its next view, which the teacher computes while gradients are under way")
	}
}
