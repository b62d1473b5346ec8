package predict

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strings"

	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
	"pupil/internal/base/progress"
	"pupil/internal/data/framename"
	"pupil/internal/data/images"
	"pupil/internal/data/spelling"
	"pupil/internal/data/video"
	"pupil/internal/model"
	"pupil/internal/task"
	"pupil/internal/task/timeline"
)

// predictClips writes the predictions for all videos. A broken clip in a folder is only reported, since a flat battery leaves one on many a card.
func (p *run) predictClips(ctx context.Context) error {
	if p.Sorting.MinPrecision != nil && len(p.videos.clips) > 0 {
		p.Note("--min-precision was measured on single images; a clip goes by its best frame, and may be right less often")
	}
	p.out.model.Cache = nil // frames would crowd out the images
	read := 0
	meter := p.Meter("running the model", "clips")
	defer meter.Close()
	if p.Terminal && p.CSV != "-" { // a bar would overwrite the lines
		meter = progress.New(p.Err, false, "", "")
	}
	for i, c := range p.videos.clips {
		if c.stream != nil && c.stream.Caveat() != "" {
			meter.Notice("warning: " + c.stream.Caveat())
		}
		seen, err := p.summarise(ctx, c, func(time float64) {
			meter.Show(i, len(p.videos.clips), fmt.Sprintf("running the model: video %d of %d, at %s", i+1, len(p.videos.clips), timeline.Clock(math.Floor(time))), false)
		})
		switch {
		case errors.Is(err, video.ErrUntrusted):
			return fmt.Errorf("%s: %w; give the camera's certificate or its CA's with --stream-ca, or accept any with --stream-verify=false", c.name, err)
		case errors.Is(err, video.ErrUnreadable) && (!c.named || p.SkipBroken):
			meter.Notice(plain.Text(fmt.Sprintf("left out: %s: %v", c.name, err)))
		case err != nil:
			return fmt.Errorf("%s: %w", c.name, err)
		case seen.Fault != "" && p.videos.stalled == nil:
			meter.Notice(plain.Text(fmt.Sprintf("warning: %s: %s", c.name, seen.Fault)))
		}
		if seen.Dropped > 0 {
			meter.Notice(fmt.Sprintf("%s dropped to keep up with the stream; lower --fps, or give a recording as a file", plural.Count(seen.Dropped, "frame")))
		}
		read += seen.Frames
	}
	if n := p.videos.faceless; n > 0 {
		meter.Notice("left out: " + plural.Count(n, "frame") + " without a face")
	} else if read == 0 && p.videos.alone && len(p.videos.clips) > 0 {
		return errors.New("none of the videos can be read")
	}
	return nil
}

// summarise writes the predictions for a clip's frames if they are wanted, and then its summary.
func (p *run) summarise(ctx context.Context, c clip, progress func(time float64)) (*timeline.Timeline, error) {
	working, seen := ctx, timeline.New()
	if c.stream != nil { // Ctrl-C ends only the reading
		working = context.WithoutCancel(ctx)
	}
	each := p.videos.Mode == videoFrames || p.videos.Mode == "" && (c.named || p.savesFrames())
	reading, stop := context.WithCancel(ctx)
	defer stop()
	var ended error
	err := c.read(ctx, func(in video.Input) error {
		frames := images.FromSeq(func(within context.Context, yield func(images.Item) bool) {
			defer context.AfterFunc(within, stop)()
			seen.Dropped, ended = p.frames(reading, in, c.name, yield)
		})
		how := p.extras
		how.Batch, how.Threads = 1, p.Threads
		if p.Search != nil {
			how.Faces = new(*p.Search)
			how.Faces.Upright = true // ffmpeg has turned the frames
		}
		return p.source.Frames(working, frames, how, func(r model.Result, prediction task.Prediction) error {
			record := task.Record{Name: c.name, Time: new(framename.Time(r.Name)), Prediction: prediction}
			seen.Add(*record.Time, record.Prediction)
			if progress(*record.Time); !each {
				return nil
			}
			return p.out.write(working, record, r)
		})
	})
	switch {
	case err != nil:
		return seen, err
	case seen.Frames == 0:
		return seen, ended
	case ended == nil, c.stream != nil && ctx.Err() != nil:
	case errors.Is(ended, video.ErrDamaged):
		seen.Fault = ended.Error()
	case c.stream != nil:
		seen.Fault, p.videos.stalled = ended.Error(), fmt.Errorf("%s: %w", c.name, ended)
	default:
		return seen, ended
	}
	return seen, p.out.writeSummary(working, task.Record{Name: c.name, Prediction: seen.Prediction(p.videos.Background), Clip: seen})
}

// frames yields the frames of an input, and returns how many were dropped and why they ended.
func (p *run) frames(ctx context.Context, in video.Input, name string, yield func(images.Item) bool) (dropped int, err error) {
	o, taken := video.Options{Rate: p.videos.Rate, Side: video.Side}, 0
	if p.source.Form().InPixels || p.Search != nil {
		o.Side = 0
	}
	for f, err := range in.Frames(ctx, o) {
		if err != nil || !yield(images.Of(framename.Of(name, f.Time), -1, f.PPM)) {
			return dropped, err
		}
		dropped, taken = f.Number-taken, taken+1
	}
	return dropped, nil
}

// writeSummary is write for a whole clip, which has no pixels to draw on.
func (o *output) writeSummary(ctx context.Context, record task.Record) error {
	const spans = 3
	seen := record.Clip.(*timeline.Timeline)
	fields, warning := record.Prediction.Text()
	return o.report(ctx, record, append(fields, strings.TrimSuffix(plural.Count(seen.Frames, "frame")+": "+seen.Text(spans), ": ")), warning)
}

// lineName begins a line of text. That of a frame has its time.
func lineName(r task.Record) string {
	if r.Time == nil {
		return r.Name
	}
	return r.Name + "@" + timeline.Clock(*r.Time)
}

// videoColumns end a table that has videos.
var videoColumns = []string{"time", "frames", "seen"}

func (o *output) videoCells(r task.Record) []string {
	const spans = 100 // a spreadsheet's cell is limited
	switch seen, isClip := r.Clip.(*timeline.Timeline); {
	case !o.video:
		return nil
	case isClip:
		return []string{"", fmt.Sprint(seen.Frames), spelling.Guard(seen.Text(spans))}
	case r.Time != nil:
		return []string{fmt.Sprintf("%.3f", *r.Time), "", ""}
	}
	return make([]string, len(videoColumns))
}
