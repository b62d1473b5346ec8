package infer

import (
	"cmp"
	"fmt"
	"runtime/debug"

	"pupil/internal/kernel"
	"pupil/internal/kernel/transformer"
	"pupil/internal/net/backend"
)

// Inference is a frozen network in evaluation mode for a fixed batch. It is not safe for concurrent use.
type Inference struct {
	frozen  *Frozen
	batch   int
	last    *segment // nil: closed
	outputs map[int]*backend.Memory
	bytes   int64
	ws      kernel.Workspace // of all stages, which run one after the other
	scratch map[*kernel.Workspace]*transformer.Workspace
}

// segment is a stage with its memory. Stages are nested: one fills its input by running the one before it.
type segment struct {
	program *program
	before  *segment        // nil for the first stage
	in      *backend.Memory // what the stage before gives, of all images
	out     *backend.Memory // the part of it that the next run of the stage before writes
	image   int             // values of an image of the network
	crew    *crew           // fills the input instead of a stage before; nil: there is one, or none is needed
}

// Config is what an Inference needs besides the frozen network.
type Config struct {
	Batch   int           // images of a run
	Values  []int         // that it gives, each once
	Places  chan struct{} // bounds how many goroutines compute; nil: one does
	Threads int           // how many of the places a run can count on; 0: all
}

// New builds the programs of a batch.
func New(f *Frozen, c Config) (*Inference, error) {
	if c.Batch < 1 {
		return nil, fmt.Errorf("nn: inference: batch is %d; it must be at least 1", c.Batch)
	}
	if err := Check(f.net); err != nil {
		return nil, err
	}
	f = new(*f)
	f.net = f.net.Narrow(c.Values...)
	i := &Inference{frozen: f, batch: c.Batch, outputs: map[int]*backend.Memory{}, scratch: map[*kernel.Workspace]*transformer.Workspace{}}
	i.ws.Share(c.Places)
	values := c.Values
	for _, v := range values {
		i.outputs[v] = i.take(c.Batch * f.net.Values[v].Len())
	}
	if threads := min(cap(c.Places), cmp.Or(c.Threads, c.Batch), c.Batch); threads > 1 {
		i.last = i.divide(values, c.Batch, threads)
	} else {
		i.last = i.segments(f.stages(values, c.Batch), i.outputs, &i.ws)
	}
	return i, nil
}

// take makes memory of n values, or only counts it where it is planned.
func (i *Inference) take(n int) *backend.Memory {
	i.bytes += 4 * int64(n)
	if i.frozen.weights == nil {
		return backend.Given(nil).Part(0, n)
	}
	return backend.Given(make([]float32, n))
}

// segments builds the stages, the last one first, and returns it. It gives the outputs.
func (i *Inference) segments(stages []stage, outputs map[int]*backend.Memory, ws *kernel.Workspace) *segment {
	last, values := len(stages)-1, i.frozen.net.Values
	own := stages[last]
	s := &segment{image: values[0].Len(), program: i.compile(own, outputs, ws)}
	if last > 0 {
		s.in = i.take(own.images * values[own.from].Len())
		s.out = s.in.Part(0, stages[last-1].images*values[own.from].Len())
		s.before = i.segments(stages[:last], map[int]*backend.Memory{own.from: s.out}, ws)
	}
	return s
}

func (i *Inference) compile(s stage, outputs map[int]*backend.Memory, ws *kernel.Workspace) *program {
	p, plan := i.frozen.compile(s, outputs, ws)
	if i.scratch[ws] == nil {
		i.scratch[ws] = &transformer.Workspace{Threads: ws}
	}
	p.scratch = i.scratch[ws]
	i.bytes += plan.Place()
	if i.frozen.weights != nil {
		plan.Allocate()
	}
	return p
}

// run computes what the stage gives for the images that go through it at once. The stage before is run for some of them
// after the other, the last of which may be some of those before.
func (s *segment) run(images []float32) (err error) {
	defer func() { // a kernel's broken invariant must not end a server
		if r := recover(); r != nil {
			err = fmt.Errorf("nn: inference: panic: %v\n%s", r, debug.Stack())
		}
	}()
	switch {
	case s.crew != nil:
		err = s.crew.run(images)
	case s.before == nil:
		return s.program.run(images)
	default:
		chunk, count, size := s.before.program.batch, s.program.batch, len(s.in.Data)/s.program.batch
		for at := 0; at < count && err == nil; at += chunk {
			from := min(at, count-chunk)
			s.out.Data = s.in.Data[from*size:][:chunk*size]
			err = s.before.run(images[from*s.image:][:chunk*s.image])
		}
	}
	if err != nil {
		return err
	}
	return s.program.run(s.in.Data)
}

// Run computes images [batch, height, width, channels].
func (i *Inference) Run(images []float32) error {
	if i.last == nil {
		return backend.ErrClosed
	}
	if err := backend.CheckImages(images, i.batch, i.frozen.net.Values[0]); err != nil {
		return err
	}
	defer i.ws.Join()
	return i.last.run(images)
}

// Value is what the last Run computed of one of Config.Values, else nil. It is valid until the next Run.
func (i *Inference) Value(v int) []float32 {
	if m := i.outputs[v]; m != nil {
		return m.Data
	}
	return nil
}

// Bytes is the memory of activations, which is kept between runs.
func (i *Inference) Bytes() int64 { return i.bytes }

// Close releases the memory. No Run may follow.
func (i *Inference) Close() { i.last, i.outputs, i.scratch = nil, nil, nil }
