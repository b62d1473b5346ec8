package video

import (
	"math"
	"strings"
	"time"
)

// stamp is what ffmpeg has logged of a frame.
type stamp struct {
	seconds float64 // by the input's timestamps; NaN: it has none
	arrival float64 // of a stream's frame, in seconds since 1970
	demuxer string
}

// clock gives the frames of a stream their times, and chooses the first of each interval.
//
// Only the demuxer tells whether timestamps are real: where a format has none, ffmpeg makes them up at 25 frames a second. Such frames are timed by the
// later of that and their arrival, so that neither a recording nor a slow camera loses any. Multipart JPEG from the network is a camera's, whose frames
// are timed by their arrival alone, until they come faster than a camera films.
type clock struct {
	rate   float64
	camera bool // the stream may be one

	first    *stamp
	interval float64
}

// time returns a frame's time since the first one, and whether the frame is wanted.
func (c *clock) time(s stamp) (_ time.Duration, wanted bool) {
	const (
		fastest = 8    // times 25 frames a second
		burst   = 0.45 // seconds of frames that a camera may send at once
	)
	if c.first == nil {
		c.first, c.interval = &s, math.NaN()
	}
	seconds, arrival := s.seconds-c.first.seconds, s.arrival-c.first.arrival
	c.camera = c.camera && s.demuxer == "mpjpeg" && seconds < fastest*arrival+burst
	switch {
	case c.camera, math.IsNaN(seconds):
		seconds = arrival
	case untimed(s.demuxer):
		seconds = max(seconds, arrival)
	}
	interval := math.Floor((seconds+2e-6)*c.rate + 1e-6) // the log has whole microseconds
	wanted, c.interval = interval != c.interval, interval
	return milliseconds(seconds), wanted
}

// untimed reports whether a demuxer reads a mere series of images.
func untimed(demuxer string) bool {
	return demuxer == "mpjpeg" || demuxer == "mjpeg" || strings.HasSuffix(demuxer, "_pipe")
}

func milliseconds(seconds float64) time.Duration {
	if math.IsNaN(seconds) {
		return 0
	}
	return time.Duration(math.Round(1000*seconds)) * time.Millisecond
}
