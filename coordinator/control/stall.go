package control

import (
	"time"

	"pupil/coordinator/cluster"
)

// Progress is overdue after so many times its usual interval, and never sooner than leastStall.
const (
	stallFactor = 10
	leastStall  = 30 * time.Second
)

// sign is what a run's workers show of it at one moment.
type sign struct {
	generation uint64
	position   int           // steps, or images while it extracts
	usual      time.Duration // between two positions; 0: none is due
	missing    string        // what it means that the position stays
	forming    bool          // the generation has reported no step yet, so that of the one before is usual

	worker, outage string // the first worker whose storage does not answer, and what it says
}

// pulse follows the signs of a run.
type pulse struct {
	sign
	moved time.Time // when the position last changed
	why   string    // it is stalled; "": it is not
}

// take notes a sign, and returns the event of an outage that begins or ends with it.
func (p *pulse) take(now time.Time, s sign) (event cluster.Noticed) {
	if p.moved.IsZero() || s.generation != p.generation || s.position != p.position || p.outage != "" {
		p.moved = now
	} else if s.usual > 0 && p.usual > 0 {
		s.usual = p.usual // a mean rate sinks while nothing happens
	}
	if s.forming {
		s.usual = p.usual
	}
	switch {
	case s.outage != "" && p.outage == "":
		event = cluster.Noticed{Worker: s.worker, Text: s.outage}
	case s.outage == "" && p.outage != "":
		event.Text = "the storage answers again"
	}
	p.sign, p.why = s, s.outage
	if p.why == "" && s.usual > 0 && now.Sub(p.moved) > max(leastStall, stallFactor*s.usual) {
		p.why = s.missing + " since " + p.moved.UTC().Format("15:04:05 UTC")
	}
	return event
}

// checkPulses sees which runs are stalled, and reports outages.
func (s *Service) checkPulses(now time.Time) {
	st, before := s.Status(), s.pulses
	if st.State == nil {
		return
	}
	s.pulses = map[string]*pulse{}
	for i := range st.State.Runs {
		r := &st.State.Runs[i]
		sign, working := st.sign(r, now)
		if !working {
			continue
		}
		p := before[r.Run]
		if p == nil {
			p = &pulse{}
		}
		s.pulses[r.Run] = p
		if event := p.take(now, sign); event.Text != "" {
			event.Run = r.Run
			s.notice(event)
		}
	}
}

// sign returns a run's sign, and whether it has workers.
func (s Status) sign(r *cluster.Run, now time.Time) (x sign, working bool) {
	for _, w := range s.Workers {
		if w.Run == r.Run || w.Task.Run == r.Run {
			working = true
			if x.outage == "" {
				x.worker, x.outage = w.ID, w.Outage
			}
		}
	}
	seconds := 0.0
	if l := s.Look(r, now); r.Looking() && l.ImagesPerSecond > 0 {
		const batch = 32 // images that a worker may report at once
		x.position, x.missing = l.Seen, "no image has been processed"
		seconds = batch * float64(len(l.Workers)) / l.ImagesPerSecond
	} else if p := s.Reports[r.Run]; p != nil && p.Step < p.Total && !r.Looking() {
		x.generation, x.position, x.missing, seconds = p.Generation, p.Step, "no step has been reported", p.Seconds
	} else if p == nil && training(r) {
		x.generation, x.position, x.missing, x.forming = r.Plan.Generation, -1, "the workers have been forming a ring, or sharing their state,", true
	}
	x.usual = time.Duration(seconds * float64(time.Second))
	return x, working
}

func (s *Service) stalled() map[string]string {
	stalled := map[string]string{}
	for run, p := range s.pulses {
		if p.why != "" {
			stalled[run] = p.why
		}
	}
	return stalled
}
