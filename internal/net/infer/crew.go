package infer

import (
	"errors"

	"pupil/internal/kernel"
	"pupil/internal/net/backend"
)

// crew computes the first stages of an inference, with a part of the batch for each thread: so threads wait for each other once,
// and not after every layer.
type crew struct {
	ws    *kernel.Workspace // that threads come to
	parts []*segment
	first []int // image of each part, and the end of the batch
	image int   // values of an image
	errs  []error
	do    func(from, to int)
	given []float32 // images of the run
}

// divide builds an inference for some threads. A batch has an image for each of them at least.
func (i *Inference) divide(wanted []int, batch, threads int) *segment {
	f := i.frozen
	cuts, layers, last := f.divided(wanted, batch, threads)
	if len(layers) == 0 {
		return i.segments(f.stages(wanted, batch), i.outputs, &i.ws)
	}
	size := f.net.Values[last.from].Len()
	s := &segment{image: f.net.Values[0].Len(), in: i.take(batch * size), program: i.compile(last, i.outputs, &i.ws)}
	s.crew = &crew{ws: &i.ws, image: s.image, errs: make([]error, threads), first: []int{0}}
	for k := range threads {
		from, to := s.crew.first[k], batch*(k+1)/threads
		into := map[int]*backend.Memory{last.from: s.in.Part(from*size, (to-from)*size)}
		part := i.segments(f.stagesAt(cuts, layers, to-from), into, new(kernel.Workspace))
		s.crew.parts, s.crew.first = append(s.crew.parts, part), append(s.crew.first, to)
	}
	s.crew.do = s.crew.some
	return s
}

// partWork is how many multiplications a part has at least: it is always worth a thread.
const partWork = 1 << 24

func (c *crew) run(images []float32) error {
	c.given = images
	c.ws.Divide(len(c.parts), partWork, c.do)
	c.given = nil
	return errors.Join(c.errs...)
}

func (c *crew) some(from, to int) {
	for k := from; k < to; k++ {
		c.errs[k] = c.parts[k].run(c.given[c.first[k]*c.image : c.first[k+1]*c.image])
	}
}
