package video

import (
	"context"
	"iter"
	"time"
)

const (
	// Rate is the usual number of frames to take per second.
	Rate = 2
	// Side is a shorter side that is enough for any student that sees an image as a whole.
	Side = 720

	usualPatience = time.Minute
	queued        = 2 // frames that wait for the caller
)

// Options say which frames are wanted.
type Options struct {
	Rate    float64 // frames per second, at most; above 0
	Side    int     // larger frames are reduced to this shorter side; 0: none
	Threads int     // for decoding; 0: one for each core

	patience time.Duration // with an input that gives no frame; 0: usualPatience
}

// Frame is an upright image with square pixels.
type Frame struct {
	Time          time.Duration // since the first frame, in whole milliseconds; it always increases
	Number        int           // from 0; a gap means that frames of a stream were dropped
	Width, Height int
	PPM           []byte
}

// pixels are [Height, Width, 3].
func (f Frame) pixels() []byte { return f.PPM[len(f.PPM)-3*f.Width*f.Height:] }

// Frames gives the first frame of each interval of 1/Rate seconds that has one. An error is the last that it gives.
//
// A file waits for a slow caller. A stream waits only while it is ahead of the clock, as a piped recording is, and otherwise drops its oldest frames.
func (in Input) Frames(ctx context.Context, o Options) iter.Seq2[Frame, error] {
	return func(yield func(Frame, error) bool) {
		ctx, stop := context.WithCancel(ctx)
		q := &queue{frames: make(chan Frame, queued), drops: in.stream}
		var err error
		go func() {
			defer close(q.frames)
			live := clock{rate: o.Rate, camera: in.stdin == nil}
			err = in.decode(ctx, o, func(f Frame, s stamp) {
				wanted := true
				if f.Time = milliseconds(s.seconds); in.stream {
					f.Time, wanted = live.time(s)
				}
				if wanted {
					q.put(f, time.UnixMicro(int64(1e6*s.arrival)))
				}
			})
		}()
		defer func() {
			stop()
			for range q.frames { // until ffmpeg has ended
			}
		}()
		for f := range q.frames {
			if !yield(f, nil) {
				return
			}
		}
		if err != nil {
			yield(Frame{}, err)
		}
	}
}

// queue puts frames on one timeline, and holds them for the caller.
type queue struct {
	frames chan Frame
	drops  bool

	count        int
	began        time.Time     // when a stream's first frame arrived
	origin, last time.Duration // ffmpeg's time for our 0, and our time of the last frame
}

func (q *queue) put(f Frame, arrival time.Time) {
	if q.count == 0 {
		now := time.Now()
		q.began, q.origin = now.Add(arrival.Sub(now)), f.Time // on the monotonic clock
	} else if f.Time-q.origin <= q.last { // the timestamps start again
		q.origin = f.Time - q.last - time.Millisecond
	}
	f.Time, f.Number = f.Time-q.origin, q.count
	q.last, q.count = f.Time, q.count+1
	if q.drops && len(q.frames) == cap(q.frames) {
		select {
		case q.frames <- f:
			return
		case <-time.After(time.Until(q.began.Add(f.Time))):
		}
		select {
		case <-q.frames:
		default: // the caller has just caught up
		}
	}
	q.frames <- f
}
