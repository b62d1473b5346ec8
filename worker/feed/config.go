package feed

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"

	"pupil/augment"
	"pupil/internal/data/dataset"
	"pupil/internal/data/viewset"
	"pupil/internal/task/patches"
	"pupil/internal/task/scene"
)

// DefaultPrefetch is how many batches a lane is ahead when Config leaves it open.
const DefaultPrefetch = 2

// DefaultAhead is how many batches ahead a lane's images are fetched when Config leaves it open. So no step waits for a store that is
// as fast as training on average and whose outages are shorter.
const DefaultAhead = 8

// Config is what the batches of all lanes have in common.
type Config struct {
	Data     *dataset.Dataset
	Order    dataset.Order
	Views    *augment.Views
	Channels int     // of the decoded images, 1 or 3; 0: the student's
	Seed     uint64  // of the job
	Mix      float64 // the highest share of another image of the lane's batch that is blended into each, up to 0.5; 0: none

	Scenes *scene.Composer // draws the views for masks or boxes, of which the Order may count each image several times; nil: Views does

	TeacherCache TeacherCache // of the teacher's outputs, whose views are then not made; nil: none
	ImageCache   ImageCache   // the same for views that come back, image by image; nil: none. One of the two at most, and not with Mix

	HeldOut       *dataset.Dataset // the images of Order.Refit; nil: there is no refit
	HeldOutLabels []int            // their labels, as indices of Data's classes

	// Answers are the teacher's probabilities of each image's classes, [images, classes], which hold for all its views; nil: it sees views.
	// Those of HeldOut follow those of Data.
	Answers  []float32
	Features []float32 // likewise its pooled features; nil: the loss needs none
	// ReadFeatures takes the place of Features that are too many for memory. It returns the rows of some images, and lanes call it concurrently.
	ReadFeatures func(ctx context.Context, images []int) ([]float32, error)

	// Stored are the views that the teacher has seen before the first step, and ReadStored gives its outputs for them. They take the place of Mix and
	// Features; nil: there are none.
	Stored     *viewset.Set
	ReadStored viewset.Reader

	Patches *patches.Source // of the teacher's maps, whose cells take the place of its pooled features; nil: the loss needs none

	Untaught []bool // the images that the teacher has nothing for, which are replaced by others; nil: there are none

	SkipBroken bool // an image that cannot be decoded is replaced by another one; else it is an error
	Prefetch   int  // batches that a lane is ahead; 0: DefaultPrefetch
	Ahead      int  // batches ahead of the one that is made whose images are fetched; 0: DefaultAhead
	Workers    int  // goroutines that decode, for all lanes together; 0: as many as Go uses threads

	// Places bounds the threads that compute: making an image puts a value into it, except while the image is fetched. With the trainer's places, images are
	// made when a core is free, and do not interrupt threads that wait for each other. Nil means no bound.
	Places chan struct{}

	making chan struct{} // bounds the images that are made at a time by several feeds; nil: no bound
}

func (c Config) withDefaults() Config {
	if c.Channels == 0 && c.Views != nil {
		c.Channels = c.Views.Student().Config().Channels
	}
	c.Prefetch = cmp.Or(c.Prefetch, DefaultPrefetch)
	c.Ahead = cmp.Or(c.Ahead, DefaultAhead)
	if c.Workers == 0 {
		c.Workers = runtime.GOMAXPROCS(0)
	}
	return c
}

// images counts those of Data and HeldOut.
func (c Config) images() int { return c.Data.Count() + len(c.HeldOutLabels) }

// validate returns one error that lists every fault.
func (c Config) validate(lanes []int, firstStep, lastStep int) error {
	var faults []error
	fault := func(ok bool, format string, args ...any) {
		if !ok {
			faults = append(faults, fmt.Errorf(format, args...))
		}
	}
	fault(c.Data != nil, "there is no dataset")
	fault(c.Views != nil, "there are no views")
	fault(c.Channels == 1 || c.Channels == 3, "channels is %d; it must be 1 or 3", c.Channels)
	fault(c.Mix >= 0 && c.Mix <= 0.5, "mix is %g; it must be a share up to 0.5", c.Mix)
	fault(c.ImageCache == nil || c.TeacherCache == nil && c.Mix == 0, "an image cache cannot be combined with a teacher cache or with mixup")
	fault(c.Prefetch >= 1, "prefetch is %d; it must be 1 batch or more", c.Prefetch)
	fault(c.Ahead >= 1, "ahead is %d; it must be 1 batch or more", c.Ahead)
	fault(c.Workers >= 1, "workers is %d; it must be 1 goroutine or more", c.Workers)
	if err := c.Order.Validate(); err != nil {
		faults = append(faults, err)
	}
	if c.Data != nil {
		fault(c.Order.Count == c.Data.Count() || c.Scenes != nil && c.Order.Count > c.Data.Count(), "the order is one of %d images, the dataset has %d",
			c.Order.Count, c.Data.Count())
	}
	if c.Data != nil && c.Answers != nil {
		fault(len(c.Answers)%c.images() == 0, "%d answers do not fit %d images", len(c.Answers), c.images())
	}
	if n := c.Order.Refit.Count; n > 0 {
		fault(c.HeldOut != nil && c.HeldOut.Count() == n && len(c.HeldOutLabels) == n, "the order's refit needs %d held-out images and labels", n)
	}
	seen := map[int]bool{}
	for _, l := range lanes {
		fault(l >= 0 && l < c.Order.Lanes, "lane %d is not one of the order's %d", l, c.Order.Lanes)
		fault(!seen[l], "lane %d is given twice", l)
		seen[l] = true
	}
	fault(firstStep >= 0 && firstStep <= lastStep, "steps %d to %d are not a range", firstStep, lastStep)
	return errors.Join(faults...)
}
