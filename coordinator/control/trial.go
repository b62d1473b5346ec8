package control

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"pupil/coordinator/cluster"
	"pupil/internal/job/wire"
)

// A worker that joins a run is on trial: it stays only if the steps are no slower than before. This catches whatever makes a machine a burden, also what no
// pace and no probe shows, such as a link that carries handshakes but no gradients.
const (
	trialLength   = 30.0 // seconds of steps, after which the verdict is final
	clearlySlower = 1.25 // steps that take so many times as long end a trial sooner
	// Newcomers are evicted when no step has ended for so many worker timeouts, and so many usual steps.
	trialTimeouts, trialSteps = 7, 5
	// recentSteps bounds the steps whose mean is a run's usual one.
	recentSteps = 256
	// lastingOutage is how long a storage must be away before a hand-over stops counting on its checkpoint.
	lastingOutage = 10 * time.Second
)

// course is how a run's newest generation goes. It lives in memory only, so a trial ends with the leadership.
type course struct {
	plan    *cluster.Plan
	moved   time.Time // when the generation was first seen, or its last step was reported
	done    bool      // all steps are made
	steps   []float64 // seconds of its recent steps
	usual   float64   // their mean; at first that of the generation before, if it had the same members. 0: unknown
	trial   trial
	doubted time.Time // when its links were last doubted, see doubtLinks

	pace     pace      // since the members last changed
	answered time.Time // when the run's storage was last known to answer
}

// pace is the mean time of a step over the last minutes. Estimates of hours need more than the few steps that judge a trial.
type pace struct{ seconds, steps float64 }

func (p *pace) add(seconds float64) {
	const memory, outlier = 300, 10 // seconds, and usual steps
	if p.seconds > 0 {
		seconds = min(seconds, outlier*p.mean()) // an outage says nothing about the steps to come
	}
	kept := memory / (memory + seconds)
	p.seconds, p.steps = kept*p.seconds+seconds, kept*p.steps+1
}

// mean is in seconds; 0: unknown.
func (p pace) mean() float64 { return p.seconds / max(1, p.steps) }

// trial is the zero value when nobody is on trial.
type trial struct {
	newcomers []string
	before    float64 // seconds of a step without them
	lasted    float64 // seconds of the steps with them
}

// course returns the course of a run that has a plan.
func (s *Service) course(r *cluster.Run, now time.Time) *course {
	c := s.courses[r.Run]
	if c == nil {
		c = &course{plan: r.Plan, moved: now, answered: now}
		s.courses[r.Run] = c
	}
	if c.plan.Generation != r.Plan.Generation {
		c.follow(r.Plan, now)
	}
	return c
}

// follow begins the next generation.
func (c *course) follow(next *cluster.Plan, now time.Time) {
	came, went := absent(next, c.plan), absent(c.plan, next)
	t := &c.trial
	if len(t.newcomers) == 0 {
		*t = trial{before: c.usual}
	}
	if slices.ContainsFunc(went, func(id string) bool { return !slices.Contains(t.newcomers, id) }) {
		*t = trial{} // the steps before were those of other workers
	}
	if t.before > 0 {
		t.newcomers = append(slices.DeleteFunc(t.newcomers, func(id string) bool { return slices.Contains(went, id) }), came...)
	}
	if len(came) > 0 {
		t.lasted = 0
	}
	if len(came)+len(went) > 0 {
		c.usual, c.pace = 0, pace{}
	}
	c.plan, c.moved, c.done, c.steps = next, now, false, nil
}

// absent returns the members of one plan that the other lacks.
func absent(one, other *cluster.Plan) (workers []string) {
	for _, m := range one.Members {
		if other.Rank(m.Worker) < 0 {
			workers = append(workers, m.Worker)
		}
	}
	return workers
}

// step notes a committed step.
func (c *course) step(m wire.Report, now time.Time) {
	c.moved, c.done = now, m.Step >= m.Total
	c.trial.lasted += m.Seconds
	c.steps = append(c.steps[max(0, len(c.steps)-recentSteps):], m.Seconds)
	sum, n := 0.0, 0
	for i := len(c.steps) - 1; i > 0 && sum < trialLength; i-- { // without a generation's first step, which waits for its slowest starter
		sum, n = sum+c.steps[i], n+1
	}
	if n > 0 {
		c.usual = sum / float64(n)
		c.pace.add(m.Seconds)
	}
}

// mean is the seconds of the newest few steps; 0: none was reported.
func (c *course) mean(steps int) (seconds float64) {
	newest := c.steps[max(0, len(c.steps)-steps):]
	for _, step := range newest {
		seconds += step / float64(len(newest))
	}
	return seconds
}

// slower is how many times as long a step takes with the newcomers; 0: there are none, or that is not known yet.
func (c *course) slower() float64 {
	if len(c.trial.newcomers) == 0 || len(c.steps) < 2 {
		return 0
	}
	return c.usual / c.trial.before
}

// dismiss returns the commands that set newcomers aside.
func (s *Service) dismiss(r *cluster.Run, newcomers []string, remedy cluster.Remedy, why string) (commands []cluster.Noticed) {
	for _, id := range newcomers {
		if w := s.state.Worker(id); w != nil && w.Evicted == "" {
			commands = append(commands, cluster.Noticed{Worker: id, Run: r.Run, Text: why, Remedy: remedy})
		}
	}
	return commands
}

func (c *course) verdict() string {
	return fmt.Sprintf("a step takes %.3gs with it, and took %.3gs without", c.usual, c.trial.before)
}

// overdueTrial ends a trial that has lasted long enough, and returns what is to be done about its newcomers.
func (s *Service) overdueTrial(r *cluster.Run) []cluster.Noticed {
	c := s.course(r, time.Now())
	switch slower := c.slower(); {
	case slower == 0 || c.trial.lasted < trialLength:
		return nil
	case slower <= 1+cluster.Tolerance/2: // which leaves the other half to the measurement's noise
		c.trial = trial{}
		return nil
	}
	return s.dismiss(r, c.trial.newcomers, cluster.SetAside, c.verdict())
}

// failedTrial returns the command that sets aside the most likely cause, if steps are clearly slower although the lanes are well spread.
func (s *Service) failedTrial(r *cluster.Run, w window) []cluster.Noticed {
	c := s.course(r, time.Now())
	if c.slower() < clearlySlower {
		return nil
	}
	culprit := s.suspect(r, w)
	if !slices.Contains(c.trial.newcomers, culprit) {
		seconds := map[string]float64{}
		for _, p := range w.paces {
			seconds[p.Worker] = p.Seconds
		}
		culprit = slices.MaxFunc(c.trial.newcomers, func(a, b string) int { return cmp.Compare(seconds[a], seconds[b]) })
	}
	return s.dismiss(r, []string{culprit}, cluster.SetAside, c.verdict())
}

// watchCourses looks at the runs whose steps fail to come.
func (s *Service) watchCourses(now time.Time) {
	for name := range s.courses {
		if r := s.state.Run(name); r == nil || !training(r) {
			delete(s.courses, name)
		}
	}
	st := s.state
	for i := range st.Runs {
		r := &st.Runs[i]
		if !training(r) {
			continue
		}
		c := s.course(r, now)
		outage := s.pulses[r.Run] != nil && s.pulses[r.Run].outage != ""
		if !outage {
			c.answered = now
		} else if (r.Handover || r.StopAsked) && r.Blocked.IsZero() && now.Sub(c.answered) > lastingOutage {
			_ = s.apply(cluster.Noticed{Run: r.Run, Text: "cannot save a checkpoint while its storage does not answer", Remedy: cluster.Release}) // a log that fails ends the loop
		}
		if c.done || outage {
			c.moved = now // no step is due
			continue
		}
		c.doubtLinks(now, s.config.Timeout)
		patience := max(trialTimeouts*s.config.Timeout, time.Duration(trialSteps*c.trial.before*float64(time.Second)))
		if s.config.Decide.Backoff > 0 && now.Sub(c.moved) > patience {
			s.remedy(s.dismiss(r, c.trial.newcomers, cluster.Evict, fmt.Sprintf("no step has ended for %s with it", patience.Round(time.Second)))...)
		}
	}
}

// training says whether a run's plan is under way.
func training(r *cluster.Run) bool { return r.Phase == cluster.Running || r.Phase == cluster.Stopping }
