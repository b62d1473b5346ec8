package train

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"pupil/internal/kernel"
	"pupil/internal/net/graph"
	"pupil/loss"
)

var errNonFinite = errors.New("a value is not finite")

// Trainer runs a worker's lanes through a job's steps, from generation to generation.
type Trainer struct {
	config     Config
	state      *State
	layout     *layout
	exchange   *exchange
	lanes      map[int]*lane // that it runs
	spare      []*lane       // graphs that no lane has now
	idle       *loss.Lane    // takes part in the loss's sums for a worker without lanes
	idleResult evaluated     // its result
	places     chan struct{}
	averaged   averaged
	computed   computed
	directions *directions // nil: the update finds any that it needs
	sharing    sharing
	saver      saver
	pending    *pending // nil between two steps
	position   int      // the pending step's place in the job's plan, for the lanes
	trace      Trace    // of the step; nil: none

	living context.Context // of the lanes' goroutines
	end    context.CancelFunc

	gradients, statistics []float32        // sums over all lanes
	sent                  []float32        // of the gradients: they themselves, or their sketch
	largest               []float64        // by tensor, of the step's sums
	saturated             []int            // by tensor
	workspace             kernel.Workspace // of the update
}

// New prepares a worker for a job. state is changed by Run.
func New(c Config, state *State) (*Trainer, error) {
	if c.Threads < 1 {
		return nil, fmt.Errorf("train: threads is %d; it must be at least 1", c.Threads)
	}
	t := &Trainer{
		config: c, state: state, layout: newLayout(c.Student, c.BucketBytes, state.compressor, c.FreezeNorms), lanes: map[int]*lane{},
		places: c.Places,
	}
	if t.places == nil {
		t.places = make(chan struct{}, c.Threads)
	}
	if c.WideStatistics && !c.FreezeNorms {
		t.layout.addRemainders()
	}
	t.living, t.end = context.WithCancel(context.Background())
	t.gradients = make([]float32, len(state.Model.Params))
	t.statistics = make([]float32, max(len(state.Model.Buffers), t.layout.sizes[1]))
	t.sent = t.sentOf(t.gradients)
	t.largest = make([]float64, len(t.layout.tensors))
	t.saturated = make([]int, len(t.layout.tensors))
	t.exchange = newExchange(t.layout, state.Scales)
	t.directions = newDirections(c, state, t.layout)
	t.workspace.Share(t.places)
	return t, t.computed.follow(state, &c)
}

// Close ends what a step under way still computes, and releases the lanes' graphs. There is no error.
func (t *Trainer) Close() error {
	t.drop()
	t.end()
	for _, l := range t.lanes {
		l.close()
	}
	for _, l := range t.spare {
		l.close()
	}
	clear(t.lanes)
	t.spare = nil
	return nil
}

// drop gives up a step that is under way.
func (t *Trainer) drop() {
	if t.pending != nil {
		t.pending.discard()
		t.pending = nil
	}
}

// Run trains a part until the job is done, a stop or the generation's end is asked for, or an error ends it. After an
// error of the reducer, or the end of ctx, Run can be called again with the part of another generation. After other
// errors the state must not be used: it is in the middle of an update, or the job itself is at fault.
func (t *Trainer) Run(ctx context.Context, part Part) (Outcome, error) {
	from, err := t.meet(ctx, part)
	if err != nil {
		return 0, err
	}
	if err := t.carry(part.Carried); err != nil {
		return 0, err
	}
	t.saver, t.sharing = saver{to: part.Saver, saved: max(0, part.Saved)}, sharing{}
	t.config.Control.Began(t.state.Step, from)
	for t.state.Step < t.steps() {
		if over, err := t.config.Plateau.watch(ctx, t.state); err != nil {
			return 0, err
		} else if over {
			break
		}
		if err := t.watchGains(ctx, part); err != nil {
			return 0, err
		}
		agreed, err := t.step(ctx, part)
		if err != nil {
			return 0, err
		}
		t.sharing.agreed = agreed.share
		t.sharing.stepped(time.Now())
		done := t.state.Step
		stop := agreed.stop && done < t.steps()
		if t.saves(done, agreed) {
			begun := time.Now()
			if err := t.saver.save(t.living, t.state); err != nil {
				return 0, err
			}
			if t.saver.to != nil {
				t.span(spanCopy, 0, begun)
			}
		}
		t.traced()
		switch {
		case stop:
			return Stopped, nil
		case agreed.yield && done < t.steps():
			return Yielded, nil
		}
	}
	if t.saver.saved < t.state.Step { // the worker that should have saved the last step has gone
		if err := t.saver.save(t.living, t.state); err != nil {
			return 0, err
		}
	}
	return Finished, nil
}

// saves says whether all workers agree to save a checkpoint after a step.
func (t *Trainer) saves(done int, agreed votes) bool {
	return agreed.stop || done == t.steps() || t.saver.due(done, t.config.CheckpointStep)
}

// Prepare builds the graphs of some lanes, and computes once with each, so that the first part that runs so many begins
// without delay. Nothing of the state is changed. It ends early, between two lanes, when ctx does.
func (t *Trainer) Prepare(ctx context.Context, lanes int) error {
	for range lanes {
		if err := context.Cause(ctx); err != nil {
			return err
		}
		l, err := newLane(t)
		if err != nil {
			return err
		}
		t.spare = append(t.spare, l)
		if err := l.among(lanes); err != nil {
			return err
		}
		if err := l.warm(); err != nil {
			return err
		}
	}
	return nil
}

// carry gives each lane that is new to this worker a graph. Those of lanes that others run now are kept for lanes to come.
func (t *Trainer) carry(lanes []int) error {
	if err := t.config.Source.Carry(lanes); err != nil {
		return err
	}
	if missing := t.state.Feedback.Missing(lanes); len(missing) > 0 {
		return fmt.Errorf("the error feedback of lanes %v as of step %d is not here", missing, t.state.Step)
	}
	if p := t.pending; p != nil && !p.continues(lanes) {
		t.drop()
	}
	for n, l := range t.lanes {
		if !slices.Contains(lanes, n) {
			t.spare = append(t.spare, l)
			delete(t.lanes, n)
		}
	}
	for _, n := range lanes {
		if t.lanes[n] != nil {
			continue
		}
		if len(t.spare) == 0 {
			l, err := newLane(t)
			if err != nil {
				return fmt.Errorf("lane %d: %w", n, err)
			}
			t.spare = append(t.spare, l)
		}
		last := len(t.spare) - 1
		t.lanes[n], t.spare = t.spare[last], t.spare[:last]
		t.lanes[n].become(n)
	}
	for n, l := range t.lanes {
		if t.pending != nil && slices.Contains(t.pending.started, n) {
			continue // it may be computing, and keeps its teacher for this generation
		}
		if err := l.among(len(lanes)); err != nil {
			return fmt.Errorf("lane %d: %w", n, err)
		}
	}
	if len(lanes) == 0 && t.idle == nil {
		t.idle = t.config.Loss.Lane(0, 0)
	}
	return nil
}

// progress is the share of the job's steps that are done.
func (t *Trainer) progress() float64 {
	return float64(t.scheduled(t.state.Step)) / float64(cmp.Or(t.config.Retiming.Steps, t.config.Steps))
}

// begin lets the lanes that this worker runs compute their part of the next step, unless they do already. What they give
// is summed as soon as the step enters a generation.
func (t *Trainer) begin(carried []int) error {
	if t.pending == nil {
		if err := t.computed.follow(t.state, &t.config); err != nil {
			return err
		}
		t.pending = newPending(t.living, t.state.Step)
		t.position = t.planned(t.state.Step)
		t.exchange.begin(t.exponents())
		t.tracing(t.state.Step)
	}
	for _, n := range carried {
		t.pending.start(n, t.lanes[n].step)
	}
	if len(carried) == 0 {
		t.pending.start(idleLane, t.takePart)
	}
	return nil
}

// step makes one step, or ends the one that an earlier generation has begun, and says what the workers ask for.
func (t *Trainer) step(ctx context.Context, part Part) (agreed votes, err error) {
	step := t.state.Step
	ring := ringFirst + uint64(step)
	if err := t.begin(part.Carried); err != nil {
		return agreed, fmt.Errorf("step %d: %w", step+1, err)
	}
	p, group := t.pending, newTaskGroup(ctx)
	t.exchange.enter(&attempt{reducer: part.Reducer, step: ring, lanes: max(1, len(part.Carried)), alone: part.Size == 1, group: group})
	if t.directions != nil {
		group.run(func(ctx context.Context) error { return t.findDirections(ctx, part, ring, t.sharing.agreed) })
	}
	if err := p.wait(group.ctx); err != nil { // some lanes may still compute
		group.cancel(err)
		_ = t.exchange.leave() // err again
		return agreed, fmt.Errorf("step %d: %w", step+1, err)
	}
	p.computed = time.Now()
	agreed.skipped = t.skipped()
	stop := t.workAhead(ctx, part, p)
	defer stop()
	group.run(func(ctx context.Context) error { return t.vote(ctx, &agreed, part, ring) })
	if part.Meanwhile != nil {
		part.Meanwhile(t.position)
	}
	if err := t.exchange.leave(); err != nil {
		return agreed, fmt.Errorf("step %d: %w", step+1, err)
	}
	if err := t.compare(agreed.digests, part.Rank); err != nil {
		return agreed, fmt.Errorf("step %d: %w", step+1, err)
	}
	p.complete, p.skipped = true, agreed.skipped
	if t.saves(step+1, agreed) {
		if err := t.state.Feedback.gatherNext(ctx, part.Reducer, ring); err != nil {
			return agreed, fmt.Errorf("step %d: %w", step+1, err)
		}
	}
	begun := time.Now()
	if err := part.Reducer.Commit(ctx, ring); err != nil {
		return agreed, fmt.Errorf("step %d: commit: %w", step+1, err)
	}
	t.span(spanCommit, 0, begun)
	stop()
	return agreed, t.finish()
}

// takePart is the step of a worker without lanes: nothing is added to the sums.
func (t *Trainer) takePart(ctx context.Context) (err error) {
	t.exchange.giveNothing()
	call := 0
	t.idleResult, err = t.evaluate(t.idle, t.emptyBatch(), func(sums []int64) error {
		call++
		return t.exchange.sum(ctx, call-1, sums)
	})
	return err
}

// finish applies the sums of the step, which all workers have, and reports it.
func (t *Trainer) finish() error {
	p, reduced := t.pending, time.Now()
	t.pending = nil
	p.cancel(nil) // its lanes have ended; the contexts of steps must not pile up on that of the trainer
	step := t.state.Step
	result := t.idleResult
	if n := p.started[0]; n != idleLane {
		result = t.lanes[n].result
	}
	rate := t.rate(step)
	norm, saturated, err := t.update(result.Result, rate)
	if err == nil {
		err = t.calibrate()
	}
	if err != nil {
		return fmt.Errorf("step %d: %w", step+1, err)
	}
	if from, rates := t.refit(); rates.Steps > 0 && t.state.Step == from {
		s := t.state.Student()
		t.state.Measured = &graph.State{Params: slices.Clone(s.Params), Buffers: slices.Clone(s.Buffers), Batches: s.Batches, Ranges: s.Ranges}
	}
	t.span(spanUpdate, 0, reduced)
	progress := Progress{
		Step: t.state.Step, Total: t.steps(), Epoch: t.config.Epoch(step), LearningRate: rate,
		Loss: result.Loss, Terms: result.Terms, Health: result.Health, Joints: result.Joints, Priors: t.state.Loss.Priors, Rank: result.rank, RankMeasured: t.measuresRank(step),
		Images: t.config.Batch, Skipped: p.skipped, GradientNorm: norm, Saturated: saturated,
		Times: Times{
			Step: time.Since(p.begun).Seconds(), Reduce: reduced.Sub(p.computed).Seconds(), Update: time.Since(reduced).Seconds(),
		},
	}
	if t.directions != nil { // finding them is a part of the update, and no wait for the network
		_, after := t.directions.working.take(p.computed)
		progress.Times.Reduce, progress.Times.Update = progress.Times.Reduce-after.Seconds(), progress.Times.Update+after.Seconds()
	}
	under, exposed := t.exchange.overlap.take(p.computed)
	progress.Times.Exchange, progress.Times.Exposed = under.Seconds(), exposed.Seconds()
	for _, l := range t.lanes {
		l.phases.add(&progress.Times)
		progress.Times.Compute += l.clock.total.Seconds()
	}
	t.config.Control.Committed(progress)
	return t.config.Collapse.watch(&t.state.Collapsing, t.state.Step, result.Health, result.rank,
		t.measuresRank(step), t.config.RankEvery)
}

// evaluated is what a step's loss says.
type evaluated struct {
	*loss.Result
	rank float64 // if it is measured in this step
}

// evaluate is a lane's part of the step's loss.
func (t *Trainer) evaluate(l *loss.Lane, b loss.Batch, reduce loss.Reduce) (e evaluated, err error) {
	if e.Result, err = l.Evaluate(b, t.state.Loss, t.progress(), reduce); err != nil {
		return evaluated{}, err
	}
	if t.measuresRank(t.state.Step) {
		e.rank, err = l.EffectiveRank(b, reduce)
	}
	return e, err
}

// measuresRank says whether the effective rank is measured in a step.
func (t *Trainer) measuresRank(step int) bool {
	return t.config.RankEvery > 0 && step%t.config.RankEvery == 0
}

func (t *Trainer) emptyBatch() loss.Batch {
	return loss.Batch{Heads: make([]loss.Pair, len(t.config.Heads)), Labels: []int{}}
}

// skipped is the number of broken images that this worker's lanes replaced in the step.
func (t *Trainer) skipped() (n int) {
	for _, l := range t.lanes {
		n += l.skipped
	}
	return n
}
