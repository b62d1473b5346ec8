package train

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"strings"
	"time"

	"pupil/internal/kernel"
	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
	nettrain "pupil/internal/net/train"
	"pupil/loss"
	"pupil/worker/feed"
)

// lane computes one lane's part of a step: its own graph and buffers over the weights that all lanes share. It may be
// another lane of the job in another generation.
type lane struct {
	trainer     *Trainer
	number      int // of the job's lanes
	size        int // images
	warming     bool
	whole, half sized
	*sized                 // the one of these that the lane computes now
	halves      []float32  // the views of a step at half the size
	teacher     *teacher   // nil: supervised
	scenes      *sceneLane // nil unless the job has Scenes
	loss        *loss.Lane
	divide      func(n, each int, f func(from, to int)) // the graph's

	gradients, statistics []float32
	sent                  []float32        // of the gradients: they themselves, or their sketch
	workspace             kernel.Workspace // of the sketch
	pairs                 []loss.Pair      // by head
	before, after         []float32        // error feedback of the gradients; nil: sums of 32 bits
	missing               []int            // by bucket: tensors that are not complete yet
	ahead                 ahead            // of the next step

	// of the step
	ctx       context.Context // of the call that is running; the graph's callbacks have no parameter for it
	batch     *feed.Batch
	result    evaluated
	err       error // of a callback that cannot return one
	clock     stopwatch
	phases    phases
	begun     time.Time // when the phase that runs has
	computing bool      // the lane has one of the places
	skipped   int
	calls     int // of the loss's sums, so far
}

// sized is a lane's graph for views of one size.
type sized struct {
	training *nettrain.Training // nil: it has not been needed yet
	network  *graph.Graph       // of training
}

func (s *sized) close() {
	if s.training != nil {
		s.training.Close()
	}
}

// newLane makes a graph that has to become a lane.
func newLane(t *Trainer) (*lane, error) {
	c := t.config
	size := c.Batch / c.Lanes
	l := &lane{
		trainer: t, size: size,
		gradients:  make([]float32, len(t.gradients)),
		statistics: make([]float32, len(t.statistics)),
		missing:    make([]int, len(t.layout.buckets)),
	}
	l.sent = t.sentOf(l.gradients)
	for _, h := range c.Heads {
		rows := size * h.Positions(c.Student)
		p := loss.Pair{Student: make([]float64, rows*c.Student.Width(h.Student))}
		if c.Teacher != nil {
			p.Teacher = make([]float64, rows*c.Teacher.Network().Width(h.Teacher))
		} else if h.Teacher != graph.Logits {
			p.Teacher = make([]float64, rows*c.Features)
		} else if c.Answers > 0 {
			p.Teacher = make([]float64, rows*c.Answers)
		}
		l.pairs = append(l.pairs, p)
	}
	if c.Scenes != nil {
		l.scenes = newSceneLane(c, size)
		l.pairs = []loss.Pair{sampledPair(size, c.Scenes.Classes)}
		if p := l.scenes.patches; p != nil {
			l.pairs = append(l.pairs, sampledPair(size, p.shape.C))
		}
	}
	return l, l.build(0)
}

// build makes the lane compute the network of a position in the job's plan, and gives it a graph of that unless it has one.
func (l *lane) build(position int) (err error) {
	t, c := l.trainer, &l.trainer.config
	next, network := &l.whole, t.computed.graph
	if c.HalfEvery > 0 && position%c.HalfEvery == c.HalfEvery-1 {
		next, network = &l.half, c.Halved.Graph()
	}
	if l.sized != next || next.network != network {
		l.sized, l.ahead.begun = next, false
	}
	if l.network == network {
		l.divide = l.training.Divide
		return nil
	}
	l.sized.close()
	var outputs []graph.Output
	for _, h := range c.Heads {
		outputs = append(outputs, h.Student)
	}
	l.training, err = nettrain.New(network, t.computed.weights, nettrain.Config{
		Batch: l.size, Freeze: c.Freeze, FreezeNorms: c.FreezeNorms, Outputs: outputs, Loss: l.criterion,
		Gradients: l.gradients, Statistics: l.statistics[:len(t.state.Model.Buffers)], OnGradient: l.onGradient, Places: t.places,
	})
	if err != nil {
		return fmt.Errorf("student: %w", err)
	}
	l.network, l.divide = network, l.training.Divide
	return nil
}

// input returns a batch's views as the lane's graph takes them.
func (l *lane) input(views []float32) []float32 {
	if l.sized == &l.whole {
		return views
	}
	c := l.trainer.config.Student.Config()
	l.halves = kernel.AppendHalved(l.halves[:0], views, c.Size, c.Channels)
	return l.halves
}

// among gives the lane a teacher that suits its share of the threads, as one of so many lanes.
func (l *lane) among(lanes int) (err error) {
	c := l.trainer.config
	threads := (c.Threads + lanes - 1) / lanes
	if c.Teacher == nil || l.teacher != nil && l.teacher.config.Threads == threads {
		return nil
	}
	if l.teacher != nil {
		l.teacher.close()
	}
	if l.teacher, err = newTeacher(c, nn.InferenceConfig{Batch: l.size, Places: l.trainer.places, Threads: threads}); err != nil {
		return fmt.Errorf("teacher: %w", err)
	}
	return nil
}

// become makes it a lane of the job.
func (l *lane) become(number int) {
	if l.loss == nil || l.number != number {
		l.number, l.loss = number, l.trainer.config.Loss.Lane(number*l.size, l.size)
	}
}

// warm computes once with black images and gradients of zero, so that code and memory are there when they are needed.
func (l *lane) warm() error {
	l.trainer.places <- struct{}{}
	defer func() { <-l.trainer.places }()
	l.warming = true
	defer func() { l.warming = false }()
	black := func(c arch.Config) []float32 { return make([]float32, l.size*c.Size*c.Size*c.Channels) }
	if l.teacher != nil {
		if _, err := l.teacher.ask(black(l.trainer.config.Teacher.Network().Config())); err != nil {
			return fmt.Errorf("teacher: %w", err)
		}
	}
	return l.training.Run(l.input(black(l.trainer.config.Student.Config())))
}

// close releases the lane's graphs.
func (l *lane) close() {
	l.ahead.release()
	l.whole.close()
	l.half.close()
	if l.teacher != nil {
		l.teacher.close()
	}
}

// step computes one batch and gives its gradients to the exchange.
func (l *lane) step(ctx context.Context) (err error) {
	t := l.trainer
	l.ctx, l.err, l.result, l.skipped, l.calls = ctx, nil, evaluated{}, 0, 0
	if err := l.build(t.position); err != nil {
		return err
	}
	l.begin()
	begun, err := l.take(ctx)
	if err != nil {
		return err
	}
	defer l.batch.Release()
	l.end(spanInput, &l.phases.input)
	l.skipped = l.batch.Skipped
	for i, b := range t.layout.buckets {
		l.missing[i] = b.last - b.first
		if b.statistics {
			l.missing[i] = 1 // complete as a whole when the forward pass is
		}
	}
	if f := t.state.Feedback; f != nil {
		l.before, l.after = f.take(l.number)
	}
	if err := l.acquire(); err != nil {
		return err
	}
	defer l.release()
	runtime.Gosched() // lanes that begin with this one get their places before its helpers do, which would keep them waiting
	l.begun = time.Now()
	if l.teacher != nil || t.config.Answers > 0 || t.config.Features > 0 || l.scenes != nil {
		if err := l.teach(); err != nil {
			return fmt.Errorf("lane %d: teacher: %w", l.number, err)
		}
		l.end(spanTeacher, &l.phases.teacher)
	}
	if begun {
		err = l.training.Continue()
	} else {
		err = l.training.Run(l.input(l.batch.Student))
	}
	if err != nil {
		return fmt.Errorf("lane %d: %w", l.number, err)
	}
	l.end(spanBackward, &l.phases.backward)
	if l.err != nil {
		return fmt.Errorf("lane %d: %w", l.number, l.err)
	}
	if f := t.state.Feedback; f != nil {
		f.give(l.number)
	}
	return nil
}

// teach takes the teacher's outputs for the batch, which are computed unless they are known.
func (l *lane) teach() error {
	if l.scenes != nil {
		return l.guess()
	}
	o, err := l.batch.Teach(l.ctx, l.teacher.ask)
	if err != nil {
		return err
	}
	for i, h := range l.trainer.config.Heads {
		widen(l.pairs[i].Teacher, pick(h.Teacher, o.Pooled, o.Logits))
	}
	return nil
}

// criterion is called by the graph between forward and backward, with the heads' features.
func (l *lane) criterion(features, gradients [][]float32) (float64, error) {
	if l.warming {
		for _, g := range gradients {
			clear(g)
		}
		return 0, nil
	}
	l.end(spanForward, &l.phases.forward)
	evaluate := l.imageLoss
	if l.scenes != nil {
		evaluate = l.sceneLoss
	}
	result, err := evaluate(features, gradients)
	if err != nil {
		return 0, l.named(err)
	}
	l.result = result
	l.end(spanLoss, &l.phases.joint)
	return result.Loss, nil
}

// imageLoss evaluates the loss of a batch whose labels are of whole images.
func (l *lane) imageLoss(features, gradients [][]float32) (evaluated, error) {
	for i, p := range l.pairs {
		widen(p.Student, features[i])
	}
	b := l.batch
	result, err := l.trainer.evaluate(l.loss, loss.Batch{Heads: l.pairs, Labels: b.Labels, Others: b.Others, Shares: b.Shares, Targets: b.Targets}, l.reduce)
	if err != nil {
		return result, err
	}
	for i, g := range result.Gradients {
		for k, v := range g {
			gradients[i][k] = float32(v)
		}
	}
	return result, nil
}

// named adds to an error of the loss the name of the sample that it is about.
func (l *lane) named(err error) error {
	var s *loss.SampleError
	if errors.As(err, &s) && s.Sample < len(l.batch.Samples) {
		return fmt.Errorf("image %s: %w", l.batch.Samples[s.Sample].Name, err)
	}
	return err
}

// images names the batch's first images, for an error that any of them may have caused.
func (l *lane) images() string {
	const most = 4
	var names []string
	for _, s := range l.batch.Samples[:min(most, len(l.batch.Samples))] {
		names = append(names, s.Name)
	}
	if more := len(l.batch.Samples) - len(names); more > 0 {
		names = append(names, fmt.Sprintf("%d more", more))
	}
	return strings.Join(names, ", ")
}

// reduce lets another lane compute while this one waits for the sum.
func (l *lane) reduce(sums []int64) error {
	l.release()
	err := l.trainer.exchange.sum(l.ctx, l.calls, sums)
	l.calls++
	if again := l.acquire(); err == nil {
		err = again
	}
	return err
}

// onGradient is called by the graph when a parameter's gradient is complete.
func (l *lane) onGradient(param int) {
	if l.err != nil || l.warming {
		return
	}
	layout := l.trainer.layout
	if layout.buckets[0].statistics && l.missing[0] > 0 {
		l.trainer.exchange.findRemainders(l.statistics)
		l.complete(0)
	}
	if c := l.trainer.state.compressor; c != nil {
		c.Project(param, l.gradients, l.sent, &l.workspace)
	}
	l.complete(layout.bucketOf[param])
}

func (l *lane) complete(b int) {
	l.missing[b]--
	if l.missing[b] == 0 && l.err == nil {
		if l.err = l.trainer.exchange.give(b, l); errors.Is(l.err, errNonFinite) {
			l.err = fmt.Errorf("images %s: %w", l.images(), l.err)
		}
	}
}

// acquire takes one of the worker's places to compute.
func (l *lane) acquire() error {
	select {
	case l.trainer.places <- struct{}{}:
		l.computing = true
		l.clock.since = time.Now()
		return nil
	case <-l.ctx.Done():
		return context.Cause(l.ctx)
	}
}

// release gives the place back, if the lane has one.
func (l *lane) release() {
	if l.computing {
		l.computing = false
		l.clock.total += time.Since(l.clock.since)
		<-l.trainer.places
	}
}

func widen(dst []float64, src []float32) {
	for i, x := range src {
		dst[i] = float64(x)
	}
}

func pick(o graph.Output, pooled, logits []float32) []float32 {
	if o == graph.Logits {
		return logits
	}
	return pooled
}
