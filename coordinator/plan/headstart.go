package plan

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"sync"

	"pupil/augment"
	"pupil/coordinator/plan/recipe"
	"pupil/internal/data/dataset"
	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/internal/teach/extract"
	"pupil/internal/zoo/stock"
)

// aheadFolder holds the images of a round of the head start.
const aheadFolder = "ahead"

// headStart has a cluster's idle workers run the likely teacher on the images that this machine has read so far. Features are stored by the content of
// their images, so the trials and the run find them. A wrong guess of the teacher or its view costs nothing but the workers' idle time, and no job
// depends on it. A nil headStart does nothing.
type headStart struct {
	request
	teacher network
	least   int // images of a round

	read    chan imageReader // of the images that wait for a round
	cancel  context.CancelFunc
	running sync.WaitGroup

	// The rounds' goroutine owns these until stop has returned.
	options  *extract.Options // nil: there has been no round
	seen     int              // images whose features are stored
	computed wire.Pace        // those of them that were timed
}

type imageReader = func(context.Context) ([]byte, error)

// startTeacher gives the default teacher a head start if the job is likely to have it, and its run follows on a cluster. It downloads no new model for a guess.
func (v *surveyor) startTeacher(ctx context.Context) {
	const most = 50_000 // images, which bounds their temporary copies on the cluster
	t, machines := network{model: v.given.model}, v.executor.speed().machines
	plain := v.Inclusive && !v.sample && !v.replaces && !v.traits().Dense && v.Start != None && v.Classes == nil
	if v.ExtractAhead == nil || !plain || machines.Memory > 0 && machines.Memory < stock.DINOv2.Memory() {
		return
	}
	if v.Teacher == "" && stock.DINOv2.Cached(ctx) {
		t.model, _ = v.models.fetch(ctx, "the teacher", stock.DINOv2) // the stage that chooses the teacher reports an error
	}
	if t.model == nil || !stock.DINOv2.Is(t.model.Location) {
		return
	}
	t.int8 = v.executor.quantizes(t.model)
	h := &headStart{request: v.request, teacher: t, least: min(2*machines.Workers*wire.ShardSize(0), 1024), read: make(chan imageReader, most)}
	ctx, h.cancel = context.WithCancel(ctx)
	h.running.Go(func() {
		for h.seen < most && h.round(ctx) == nil { // whatever has failed, the job's own passes report it if they meet it too
		}
	})
	v.executor.ahead = h
}

// follow returns a function that passes on the progress of a survey of some images, and queues each for a round once about so many have been read.
func (h *headStart) follow(images []dataset.Image, progress func(done, total int)) func(done, total int) {
	if h == nil {
		return progress
	}
	readers := make([]imageReader, min(len(images), cap(h.read))) // taken now, since the survey writes to the images
	for i := range readers {
		readers[i] = images[i].Reader()
	}
	return func(done, total int) {
		if progress(done, total); done <= len(readers) && len(h.read) < cap(h.read) {
			h.read <- readers[done-1]
		}
	}
}

// stop ends the head start, and leaves the workers to the trials. It may be called more than once.
func (h *headStart) stop() {
	if h != nil {
		h.cancel()
		h.running.Wait()
	}
}

// round waits for enough images to keep the workers busy, and has them extract the features.
func (h *headStart) round(ctx context.Context) error {
	var readers []imageReader
	for len(readers) < h.least || len(readers) < 4*h.least && len(h.read) > 0 {
		select {
		case read := <-h.read:
			readers = append(readers, read)
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	defer h.work.remove(aheadFolder)
	side, err := h.pack(ctx, readers)
	if err == nil && h.options == nil {
		h.options, err = h.guess(len(readers), side)
	}
	if err != nil {
		return err
	}
	c := extract.TeachConfig{Trial: true} // which reports no features
	spec, err := h.options.Job(c)
	if err != nil {
		return err
	}
	spec.Dataset.Broken = job.BrokenSkip
	before := h.seen
	run, err := h.ExtractAhead(ctx, spec, func(done, _ int) { h.seen = before + done })
	if err != nil {
		return err
	}
	result, err := extract.ReadReport(ctx, run, c)
	if err != nil {
		return err
	}
	h.seen = before + result.Seen
	h.computed.Images, h.computed.Seconds = h.computed.Images+result.Seen-result.Cached, h.computed.Seconds+result.Seconds
	return nil
}

// pack puts some images into the aheadFolder, and returns the median of their shorter sides. It decodes only one, since this machine is busy enough.
func (h *headStart) pack(ctx context.Context, readers []imageReader) (side int, err error) {
	to, err := h.work.bucket(aheadFolder)
	if err != nil {
		return 0, err
	}
	w, err := dataset.NewWriter(to, dataset.WriterOptions{})
	if err != nil {
		return 0, err
	}
	var sides []int
	for i, read := range readers {
		data, unread := read(ctx)
		_, width, height, unknown := augment.Describe(data)
		if unread != nil || unknown != nil { // the survey reports it
			continue
		}
		add := w.AddUndecoded
		if len(sides) == 0 {
			add = w.Add
		}
		if add(ctx, fmt.Sprint(i), -1, data) == nil { // Close repeats any error that is not the image's
			sides = append(sides, min(width, height))
		}
	}
	if err := w.Close(ctx); err != nil {
		return 0, err
	}
	slices.Sort(sides)
	return sides[len(sides)/2], nil
}

// guess returns how the teacher would see ordinary photographs with some shorter side.
func (h *headStart) guess(images, side int) (*extract.Options, error) {
	r, err := recipe.Choose(recipe.Requirements{
		Teacher: h.teacher.model, Int8: h.teacher.int8, Pictures: recipe.Pictures{Train: images, Side: side, Channels: 3, Whole: true},
	})
	if err != nil {
		return nil, err
	}
	o, err := h.work.options(r, extract.Options{Train: aheadFolder})
	return &o, err
}

// guessed reports whether a stopped head start has computed all kinds of features of some options.
func (h *headStart) guessed(o extract.Options) bool {
	if h == nil || h.options == nil {
		return false
	}
	a, b := h.options.Teacher, o.Teacher
	return a.Model == b.Model && a.Size == b.Size && a.Quantized == b.Quantized && b.Patches == 0 && b.Second.Model == "" && reflect.DeepEqual(h.options.Views, o.Views)
}

// restorePace gives a teacher's pass the seconds that it would have taken without the head start, which tell the pace of the images to come.
func (h *headStart) restorePace(o extract.Options, look *wire.Look) {
	if h.guessed(o) && h.computed.Images > 0 {
		look.Cached, look.Seconds = 0, h.computed.Seconds*float64(look.Seen)/float64(h.computed.Images)
	}
}

// unseen returns how many of some images the teacher of some options has still to see, if they are a fair sample of all that were read.
func (h *headStart) unseen(o extract.Options, images, read int) int {
	if !h.guessed(o) {
		return images
	}
	return images - images*min(h.seen, read)/read
}
