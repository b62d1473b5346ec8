package serve

import (
	"errors"
	"fmt"
	"log/slog"
	"time"

	"pupil/augment"
	"pupil/internal/learn/face"
	"pupil/internal/learn/unsure"
	"pupil/internal/model"
	"pupil/internal/model/gallery"
	"pupil/internal/task/labelstudio"
)

// Config are a server's bounds.
type Config struct {
	Threads  int           // batches that are computed at the same time
	Batch    int           // images of a batch at most
	Delay    time.Duration // how long an image waits for others to share its batch
	Requests int           // at a time; more are refused with 429
	Images   int           // of a request
	MaxBody  int64         // bytes of a request
	Pixels   int           // of an image
	Timeout  time.Duration // of a request: to be read, and then to be answered
	Drain    time.Duration // for what has begun when the server ends
	Tokens   []string      // bearer tokens, of which a request must have one; empty: anybody may ask
	Origins  []string      // of other pages that may ask, as http://localhost:3000; "*": all
	Version  string        // of the program
	Logger   *slog.Logger  // nil: no logs

	// Private says that only the server's own user can reach it. A request may then name any of that user's files and folders.
	Private bool

	// LabelStudio is the URL of the one Label Studio whose images the server may fetch, and LabelStudioToken that of a user there. "": the server is no backend.
	LabelStudio, LabelStudioToken string

	// LabelStudioImages are other URLs below which its tasks' images may be fetched, such as that of a bucket. They never get the token.
	LabelStudioImages []string

	// TeacherQueue is the most images that wait for a cascade's teacher, which has Threads of its own. The student answers for any more.
	TeacherQueue int

	// Keep is given each encoded image that a cascade's teacher has computed, with the teacher's features. It holds up the teacher, and may be nil.
	Keep func(image []byte, features []float32)

	// SiteKeeper is offered the images while they are from another site, and may be nil. SiteWarning then goes to the log, or to a Private server's client.
	SiteKeeper  *unsure.Keeper
	SiteWarning string

	// FaceFinder is called for each gallery of faces; nil: such a gallery is refused.
	FaceFinder func(*gallery.Faces) (*face.Finder, error)

	// Faces returns the search for the classifier with a head or, if that is nil, for the network's own outputs. Where the function or its search is nil,
	// images are taken as they are.
	Faces func(*model.Head) (*face.Search, error)
}

// DefaultConfig is a server on one thread.
func DefaultConfig() Config {
	return Config{
		Threads: 1, Batch: 16, Delay: 2 * time.Millisecond, Requests: 128, Images: 16, MaxBody: 16 << 20, Pixels: 25_000_000,
		Timeout: 10 * time.Second, Drain: 10 * time.Second, TeacherQueue: 32,
	}
}

// Validate lists every fault of the fields.
func (c Config) Validate() error {
	var faults []error
	fault := func(ok bool, format string, args ...any) {
		if !ok {
			faults = append(faults, fmt.Errorf(format, args...))
		}
	}
	fault(c.Threads >= 1 && c.Threads <= 1024, "threads is %d; it must be in 1..1024", c.Threads)
	fault(c.Batch >= 1 && c.Batch <= model.MaxBatch, "batch is %d; it must be in 1..%d", c.Batch, model.MaxBatch)
	fault(c.Delay >= 0 && c.Delay <= time.Second, "delay is %s; it must be 0s to 1s", c.Delay)
	fault(c.Requests >= 1 && c.Requests <= 1<<16, "requests is %d; it must be in 1..%d", c.Requests, 1<<16)
	fault(c.Images >= 1 && c.Images <= 1<<12, "images is %d; it must be in 1..%d", c.Images, 1<<12)
	fault(c.MaxBody >= 1<<10 && c.MaxBody <= 1<<30, "max body is %d bytes; it must be 1 KiB to 1 GiB", c.MaxBody)
	fault(c.Pixels >= 1 && c.Pixels <= augment.MaxPhoto, "pixels is %d; it must be in 1..%d", c.Pixels, augment.MaxPhoto)
	fault(c.Timeout > 0 && c.Timeout <= time.Hour, "timeout is %s; it must be above 0s and at most 1h", c.Timeout)
	fault(c.Drain > 0 && c.Drain <= time.Hour, "drain is %s; it must be above 0s and at most 1h", c.Drain)
	fault(c.TeacherQueue >= 0 && c.TeacherQueue <= 1<<16, "teacher queue is %d; it must be in 0..%d", c.TeacherQueue, 1<<16)
	for _, origin := range c.Origins {
		if err := checkOrigin(origin); err != nil {
			faults = append(faults, err)
		}
	}
	if c.LabelStudio != "" || len(c.LabelStudioImages) > 0 {
		_, err := labelstudio.NewClient(c.LabelStudio, c.LabelStudioToken, c.LabelStudioImages)
		faults = append(faults, err)
	}
	for i, t := range c.Tokens {
		fault(len(t) >= minToken, "token %d has %d characters; it must have at least %d", i+1, len(t), minToken)
	}
	return errors.Join(faults...)
}

// minToken is the length of a token that nobody guesses.
const minToken = 16
