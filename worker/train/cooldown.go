package train

import (
	"context"
	"fmt"

	"pupil/internal/net/graph"
	"pupil/worker/optim"
)

// Cooldown shortens a run that has stopped gaining. The learning rate then falls linearly to zero, in the last fifth of the steps before the refit, and
// the refit shrinks with the run. All workers get the same scores, and so reach the same decision.
type Cooldown struct {
	Patience int // scores in each of the two windows that are compared; 0: the run makes all its steps
	Every    int // steps between scores

	// Score measures a student on validation images. It must give the same bits on every worker.
	Score func(ctx context.Context, step int, student *graph.State) (accuracy, loss float64, err error)
	// Shared, if set, replaces Score. It measures only the images of some lanes, and calls sum once to add up a vector over all workers.
	Shared func(ctx context.Context, step int, student *graph.State, lanes []int, sum func([]int64) error) (accuracy, loss float64, err error)
	// Refit returns Config.Refit for a run of fewer steps.
	Refit func(steps int) optim.Schedule
}

// cooling is the part of the State that a Cooldown keeps. Package refit reads Steps from checkpoints.
type cooling struct {
	Scores  *[]score `json:"scores"`            // the latest two windows, oldest first; a pointer keeps State comparable
	Stalled int      `json:"stalled,omitempty"` // the step at which the rate starts to fall
	Steps   int      `json:"steps,omitempty"`   // of the shortened run; 0 while it gains
}

func (c cooling) scores() []score {
	if c.Scores == nil {
		return nil
	}
	return *c.Scores
}

// scored reports whether the latest score is that of a step.
func (c cooling) scored(step int) bool {
	scores := c.scores()
	return len(scores) > 0 && scores[len(scores)-1].Step == step
}

type score struct {
	Step     int     `json:"step"`
	Accuracy float64 `json:"accuracy"`
	Loss     float64 `json:"loss"`
}

// gaining reports whether the second half of the scores has a better mean accuracy or loss than the first. On a few hundred images the best score so far
// is mostly luck, and would hide the slow progress that follows it.
func gaining(scores []score) bool {
	const leastAccuracy, leastLoss = 0.01, 0.002 // accuracy moves by whole images, and is far noisier
	var accuracy, loss float64
	n := len(scores) / 2
	for i, after := range scores[n:] {
		accuracy += after.Accuracy - scores[i].Accuracy
		loss += scores[i].Loss - after.Loss
	}
	return accuracy/float64(n) > leastAccuracy || loss/float64(n) > leastLoss
}

// watchGains scores the student if that is due, and shortens the run if it has stopped gaining.
func (t *Trainer) watchGains(ctx context.Context, part Part) error {
	s, c, window := t.state, &t.state.cooling, 2*t.config.Cooldown.Patience
	if s.Step <= t.config.Retiming.Last() { // the scores so far depend on the length that the job had then
		c.Scores = nil
		return nil
	}
	due := t.scoreDue()
	helps := t.config.Cooldown.Shared != nil && part.Size > 1 && c.scored(s.Step) // others may have lost this score with the last generation
	if !due && !helps {
		return nil
	}
	accuracy, loss, err := t.score(ctx, part)
	if err != nil {
		return fmt.Errorf("validate the student of step %d: %w", s.Step, err)
	}
	if !due {
		return nil
	}
	scores := append(c.scores(), score{s.Step, accuracy, loss})
	scores = scores[max(0, len(scores)-window):]
	c.Scores = &scores
	if len(scores) == window && !gaining(scores) {
		c.Stalled, c.Steps = s.Step, t.shortened(s.Step)
	}
	return nil
}

func (t *Trainer) score(ctx context.Context, part Part) (accuracy, loss float64, err error) {
	c, step := t.config.Cooldown, t.state.Step
	if c.Shared == nil {
		return c.Score(ctx, step, t.state.Student())
	}
	return c.Shared(ctx, step, t.state.Student(), part.Carried, func(v []int64) error {
		return part.Reducer.ReduceInt64(ctx, ringFirst+uint64(step), bucketScores, v)
	})
}

// scoreDue reports whether the current step needs a score. None is taken during the warm-up, or when a decision would come too late to save steps.
func (t *Trainer) scoreDue() bool {
	c, schedule := t.config.Cooldown, t.config.Schedule
	step, scores := t.state.Step, t.state.cooling.scores()
	switch {
	case c.Patience == 0, t.state.cooling.Steps > 0, step%c.Every != 0, float64(t.scheduled(step)) <= schedule.Warmup*float64(schedule.Steps):
		return false
	case t.state.cooling.scored(step): // an earlier generation took it
		return false
	}
	decision := step + max(0, 2*c.Patience-len(scores)-1)*c.Every
	return cooled(decision) < t.config.Steps-t.config.Refit.Steps
}

// cooled returns the step by which the rate of a run that has stalled can reach zero.
func cooled(stalled int) int { return stalled + (stalled+3)/4 }

// shortened returns the length of the shortest run that has room to cool down before its refit.
func (t *Trainer) shortened(stalled int) int {
	steps := cooled(stalled)
	for steps-t.config.Cooldown.Refit(steps).Steps < cooled(stalled) {
		steps++
	}
	return steps
}

// steps returns the length of the run as it stands.
func (t *Trainer) steps() int {
	if n := t.state.cooling.Steps; n > 0 {
		return n
	}
	return t.config.Steps
}

// refit returns the refit's first step and its learning rates. Without a refit, that step is the run's end.
func (t *Trainer) refit() (from int, rates optim.Schedule) {
	rates = t.config.Refit
	if n := t.state.cooling.Steps; n > 0 {
		rates = t.config.Cooldown.Refit(n)
	}
	return t.steps() - rates.Steps, rates
}

// rate returns the learning rate of a step.
func (t *Trainer) rate(step int) float64 {
	from, rates := t.refit()
	switch stalled := t.state.cooling.Stalled; {
	case step >= from:
		return rates.Rate(step - from)
	case stalled > 0:
		return t.config.Schedule.Rate(t.scheduled(stalled)) * float64(from-step) / float64(from-stalled)
	}
	return t.config.Schedule.Rate(t.scheduled(step))
}

// planned returns the step of the job's plan whose images a step trains on. A shortened run jumps ahead to the refit, so the order of the images never
// depends on scores.
func (t *Trainer) planned(step int) int {
	if from, _ := t.refit(); step >= from {
		return t.config.Steps - t.config.Refit.Steps + step - from
	}
	return step
}
