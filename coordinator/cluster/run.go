package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"pupil/internal/base/plural"
	"pupil/internal/job/wire"
	"pupil/internal/ops/phases"
)

// Planned gives a run's lanes to workers: a new generation, at the run's beginning or in place of another one. Decide
// makes it.
type Planned struct {
	Run    string `json:"run"`
	Plan   Plan   `json:"plan"`
	Kernel string `json:"kernel,omitempty"`
	Reason string `json:"reason"`
}

func (Planned) kind() string { return "planned" }

func (c Planned) apply(s *State, at time.Time) error {
	r := s.Run(c.Run)
	switch {
	case r == nil:
		return refuse(ErrUnknown, "there is no run %s", c.Run)
	case r.Phase.Over():
		return refuse(ErrRefused, "run %s is %s", c.Run, r.Phase)
	case c.Plan.Generation != s.Generation+1:
		return refuse(ErrStale, "a plan of generation %d, when %d is due", c.Plan.Generation, s.Generation+1)
	case len(c.Plan.Members) == 0 || len(c.Plan.Members) > maxMembers:
		return refuse(ErrRefused, "a plan of %d workers", len(c.Plan.Members))
	}
	for _, m := range c.Plan.Members {
		if w := s.Worker(m.Worker); w == nil || w.Run != "" && w.Run != r.Run || w.Task.Run != "" {
			return refuse(ErrRefused, "worker %s is not free", m.Worker)
		}
	}
	if err := checkLanes(r.Spec.Lanes, c.Plan.Members); err != nil {
		return refuse(ErrRefused, "%v", err)
	}
	text := fmt.Sprintf("generation %d: %s on %s", c.Plan.Generation,
		plural.Count(r.Spec.Lanes, "lane"), plural.Count(len(c.Plan.Members), "worker"))
	if r.Plan != nil && r.Begun {
		text += fmt.Sprintf(", %d of them moved", moved(r.Plan.Members, c.Plan.Members))
	}
	s.excludeFailed(r, at)
	s.pin(r, s.Worker(c.Plan.Members[0].Worker), c.Kernel, at)
	r.plan(c.Plan, at)
	s.Generation = c.Plan.Generation
	s.free(r.Run, c.Plan.Members)
	for _, m := range c.Plan.Members {
		w := s.Worker(m.Worker)
		w.Run, w.Generation, w.Done, w.Evicted = r.Run, c.Plan.Generation, false, ""
		w.Diverted = w.Preparing != "" && w.Preparing != r.Run
	}
	s.event(at, r.Run, "", "%s: %s", text, c.Reason)
	return nil
}

// plan replaces the run's plan.
func (r *Run) plan(p Plan, at time.Time) {
	if r.Begun && len(r.Spans) > 0 && r.Spans[len(r.Spans)-1].Generation == r.generation() &&
		r.Spans[len(r.Spans)-1].From < r.Position {
		r.Fruitless = 0
	} else if r.Begun {
		r.Fruitless++
	}
	if !r.Begun {
		r.Position = max(0, p.Restore)
	}
	r.Plan, r.Losses, r.Endings, r.Blocked = &p, nil, nil, time.Time{}
	r.Begun, r.Yielding, r.Handover, r.Evaluating, r.Length = true, "", false, false, 0
	if r.Phase == Waiting {
		r.enter(Running, "", at)
	}
}

// Began says that the workers of a generation have found their common step. The worker of rank 0 reports it, and each
// one that has taken the state from elsewhere.
type Began struct {
	Worker     string `json:"worker"`
	Run        string `json:"run"`
	Generation uint64 `json:"generation"`
	Step       int    `json:"step"` // committed
	From       string `json:"from"` // where the worker has the state from; "": it had it

	Need wire.Need `json:"need,omitzero"`

	Usage *phases.Usage `json:"usage,omitempty"` // for the run's timeline; may be nil
}

func (Began) kind() string { return "began" }

func (c Began) apply(s *State, at time.Time) error {
	r, err := s.current(c.Run, c.Generation)
	switch {
	case err != nil:
		return err
	case r.Phase.Over() || r.Phase == Waiting:
		return refuse(ErrStale, "run %s is %s", c.Run, r.Phase)
	case c.Step < 0:
		return refuse(ErrRefused, "a generation that begins after step %d", c.Step)
	case r.Plan.Rank(c.Worker) < 0:
		return refuse(ErrStale, "worker %s is no member of generation %d", c.Worker, c.Generation)
	}
	r.Timeline = r.Timeline.Charge(c.Usage)
	r.Need = cmp.Or(c.Need, r.Need)
	if r.Plan.Rank(c.Worker) == 0 && r.begin(c.Generation, c.Step) {
		s.event(at, r.Run, "", "generation %d goes on after step %d", c.Generation, c.Step)
	}
	if c.From != "" {
		s.event(at, r.Run, c.Worker, "has the state of step %d from %s", c.Step, c.From)
	}
	return nil
}

// begin opens the generation's span of the ledger. It says whether it was not open already.
func (r *Run) begin(generation uint64, step int) bool {
	if n := len(r.Spans); n > 0 && r.Spans[n-1].Generation == generation {
		return false
	}
	// What was committed after the step is not on the way any more; what was not reported is.
	r.Spans = slices.DeleteFunc(r.Spans, func(s Span) bool { return s.From >= step })
	if n := len(r.Spans); n > 0 {
		r.Spans[n-1].To = step
	}
	r.Spans = append(r.Spans, Span{Generation: generation, From: step, To: step})
	if len(r.Spans) > maxSpans {
		r.Spans[1].From = r.Spans[0].From
		r.Spans = slices.Delete(r.Spans, 0, 1)
	}
	r.Position = step
	r.Committed = max(r.Committed, step)
	return true
}

// Committed says that a generation has committed so many steps. It may come rarely, and late.
type Committed struct {
	Run        string `json:"run"`
	Generation uint64 `json:"generation"`
	Step       int    `json:"step"`

	Left time.Duration `json:"left_ns,omitempty"` // until the last step; 0: unknown

	Usage *phases.Usage `json:"usage,omitempty"` // for the run's timeline; may be nil
}

func (Committed) kind() string { return "committed" }

func (c Committed) apply(s *State, _ time.Time) error {
	r, err := s.current(c.Run, c.Generation)
	if err != nil {
		return err
	}
	if r.Phase.Over() {
		return refuse(ErrStale, "run %s is %s", c.Run, r.Phase)
	}
	r.commit(c.Step)
	r.Timeline = r.Timeline.Charge(c.Usage)
	r.Left = cmp.Or(c.Left, r.Left)
	return nil
}

func (r *Run) commit(step int) {
	r.Position = max(r.Position, step)
	r.Committed = max(r.Committed, step)
	if n := len(r.Spans); n > 0 && r.Spans[n-1].Generation == r.generation() {
		r.Spans[n-1].To = max(r.Spans[n-1].To, step)
	}
}

// Checkpointed says that a generation has saved a whole checkpoint. It may be one that is over: every step is the same
// wherever it was made.
type Checkpointed struct {
	Run        string `json:"run"`
	Generation uint64 `json:"generation"`
	Step       int    `json:"step"`
}

func (Checkpointed) kind() string { return "checkpointed" }

func (c Checkpointed) apply(s *State, at time.Time) error {
	r := s.Run(c.Run)
	switch {
	case r == nil:
		return refuse(ErrUnknown, "there is no run %s", c.Run)
	case c.Generation == 0 || c.Generation > r.generation():
		return refuse(ErrStale, "run %s has had no generation %d", c.Run, c.Generation)
	case c.Step < 0:
		return refuse(ErrRefused, "a checkpoint of step %d", c.Step)
	case c.Generation == r.generation():
		r.commit(c.Step)
	}
	r.Blocked, r.UnsavedHandovers = time.Time{}, 0
	i, found := slices.BinarySearch(r.Checkpoints, c.Step)
	if found {
		return nil
	}
	r.Checkpoints = slices.Insert(r.Checkpoints, i, c.Step)
	if n := len(r.Checkpoints) - maxCheckpoints; n > 0 {
		r.Checkpoints = slices.Delete(r.Checkpoints, 0, n)
	}
	s.event(at, r.Run, "", checkpointEvent, c.Step)
	return nil
}

// Ended says how a member's part of a generation ended. Only the first one counts.
type Ended struct {
	Worker     string `json:"worker"`
	Run        string `json:"run"`
	Generation uint64 `json:"generation"`
	Outcome    Phase  `json:"outcome"` // Finished, Stopped, Failed, Yielded or Interrupted
	Step       int    `json:"step"`    // committed steps
	Error      string `json:"error"`   // of a failure or an interruption
	Weights    string `json:"weights"` // SHA-256 of the weights after Step

	Need wire.Need `json:"need,omitzero"`

	Usage *phases.Usage `json:"usage,omitempty"` // for the run's timeline; may be nil
}

func (Ended) kind() string { return "ended" }

func (c Ended) apply(s *State, at time.Time) error {
	r, err := s.current(c.Run, c.Generation)
	if err != nil {
		return err
	}
	switch {
	case r.Plan.Rank(c.Worker) < 0:
		return refuse(ErrStale, "worker %s is no member of generation %d", c.Worker, c.Generation)
	case !c.Outcome.Over() && c.Outcome != Yielded && c.Outcome != Interrupted:
		return refuse(ErrRefused, "a part cannot end as %q", c.Outcome)
	case r.ending(c.Worker) != nil:
		return nil
	}
	r.Timeline, c.Usage = r.Timeline.Charge(c.Usage), nil
	r.Endings, r.Need = append(r.Endings, c), cmp.Or(c.Need, r.Need)
	if w := s.Worker(c.Worker); w != nil && w.Generation == c.Generation {
		w.Done = true
	}
	if c.Outcome == Failed || c.Outcome == Interrupted {
		s.event(at, r.Run, c.Worker, "%s: %s", c.Outcome, c.Error)
		return nil
	}
	r.commit(c.Step)
	s.event(at, r.Run, c.Worker, "%s after step %d", c.Outcome, c.Step)
	return nil
}

// StopRequested asks a run to stop after a step. To ask again changes nothing.
type StopRequested struct {
	Run    string `json:"run"`
	Reason string `json:"reason"`
}

func (StopRequested) kind() string { return "stop_requested" }

func (c StopRequested) apply(s *State, at time.Time) error {
	r := s.Run(c.Run)
	switch {
	case r == nil:
		return refuse(ErrUnknown, "there is no run %s", c.Run)
	case r.Phase.Over():
		return refuse(ErrRefused, "run %s is %s", c.Run, r.Phase)
	case r.StopAsked:
		return nil
	}
	r.StopAsked = true
	if r.Phase == Running {
		r.enter(Stopping, c.Reason, at)
	} else {
		r.Reason = c.Reason
	}
	s.event(at, r.Run, "", "asked to stop: %s", c.Reason)
	return nil
}

// YieldRequested asks a generation to end after a step, so that another one takes in workers that have come, or continues
// without some that want to leave. Decide makes it.
type YieldRequested struct {
	Run        string `json:"run"`
	Generation uint64 `json:"generation"`
	Reason     string `json:"reason"`
	Handover   bool   `json:"handover"`         // save a checkpoint: the run may be left without workers
	Length     int    `json:"length,omitempty"` // with Handover: the steps that the job is to have afterwards, see Retimed; 0: the same
}

func (YieldRequested) kind() string { return "yield_requested" }

func (c YieldRequested) apply(s *State, at time.Time) error {
	r, err := s.current(c.Run, c.Generation)
	switch {
	case err != nil:
		return err
	case r.Phase != Running:
		return refuse(ErrRefused, "run %s is %s", c.Run, r.Phase)
	case c.Reason == "":
		return refuse(ErrRefused, "generation %d shall end for no reason", c.Generation)
	}
	r.Yielding, r.Handover, r.Length = c.Reason, c.Handover, c.Length
	s.event(at, r.Run, "", "generation %d is to end after a step: %s", c.Generation, c.Reason)
	return nil
}

// Suspended lets a run wait for workers. Decide makes it.
type Suspended struct {
	Run        string `json:"run"`
	Generation uint64 `json:"generation"` // of the run's newest plan
	Reason     string `json:"reason"`
}

func (Suspended) kind() string { return "suspended" }

func (c Suspended) apply(s *State, at time.Time) error {
	r, err := s.current(c.Run, c.Generation)
	switch {
	case err != nil:
		return err
	case r.Phase != Running && r.Phase != Stopping:
		return refuse(ErrRefused, "run %s is %s", c.Run, r.Phase)
	}
	if !r.Blocked.IsZero() {
		r.UnsavedHandovers++
	}
	s.suspend(r, c.Reason, at)
	return nil
}

func (s *State) suspend(r *Run, reason string, at time.Time) {
	s.excludeFailed(r, at)
	s.free(r.Run, nil)
	r.Losses, r.Endings, r.Yielding, r.Handover = nil, nil, "", false
	if !r.StopAsked { // else the reason is that of the stop
		r.Reason = reason
	}
	r.enter(Waiting, r.Reason, at)
	s.event(at, r.Run, "", "waits for workers: %s", reason)
}

// Concluded ends a run. Decide makes it.
type Concluded struct {
	Run        string `json:"run"`
	Generation uint64 `json:"generation"` // of the run's newest plan; 0: it has none
	Phase      Phase  `json:"phase"`      // Finished, Stopped or Failed
	Reason     string `json:"reason"`
	Weights    string `json:"weights"` // SHA-256 of the final weights
	Step       int    `json:"step"`    // committed steps
}

func (Concluded) kind() string { return "concluded" }

func (c Concluded) apply(s *State, at time.Time) error {
	r := s.Run(c.Run)
	switch {
	case r == nil:
		return refuse(ErrUnknown, "there is no run %s", c.Run)
	case r.generation() != c.Generation:
		return refuse(ErrStale, "generation %d of run %s is over", c.Generation, c.Run)
	case r.Phase.Over():
		return refuse(ErrRefused, "run %s is %s", c.Run, r.Phase)
	case !c.Phase.Over():
		return refuse(ErrRefused, "a run cannot end as %q", c.Phase)
	}
	r.enter(c.Phase, c.Reason, at)
	r.Weights, r.EndedStep = c.Weights, c.Step
	r.Yielding, r.Handover, r.Evaluating = "", false, false
	if r.Found != nil && r.Found.Written.Before(at) {
		r.Since = r.Found.Written
	}
	s.free(r.Run, nil)
	s.cancelShards(r.Run)
	text := string(c.Phase)
	if c.Reason != "" {
		text += ": " + c.Reason
	}
	s.event(at, r.Run, "", "%s", text)
	return nil
}

// current returns the run of a name when its newest plan is of the given generation.
func (s *State) current(run string, generation uint64) (*Run, error) {
	r := s.Run(run)
	if r == nil {
		return nil, refuse(ErrUnknown, "there is no run %s", run)
	}
	if generation == 0 || r.generation() != generation {
		return nil, refuse(ErrStale, "generation %d of run %s is over", generation, run)
	}
	return r, nil
}

// newest is the step of the newest checkpoint to restore from, or -1.
func (r *Run) newest() int {
	if n := len(r.Checkpoints); n > 0 {
		return max(r.Restore, r.Checkpoints[n-1])
	}
	return r.Restore
}

// generation is that of the run's newest plan; 0: it has none.
func (r *Run) generation() uint64 {
	if r.Plan == nil {
		return 0
	}
	return r.Plan.Generation
}
