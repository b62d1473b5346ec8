package student

import (
	"cmp"
	"fmt"
	"maps"
	"math"

	"pupil/augment"
	"pupil/internal/learn/confidence"
	"pupil/internal/model"
)

// Option changes how a model is opened. Each stands for the flag of pupil predict with the same name, which errors mention.
type Option func(*options)

type options struct {
	model.Adjustment
	model.Limits
	threads, maxPixels int
	size               *int
	aligned            bool
	finder             []byte
}

func (o *options) check() error {
	switch {
	case o.threads < 1:
		return fmt.Errorf("--threads is %d; it must be at least 1", o.threads)
	case o.maxPixels < augment.MaxPixels || o.maxPixels > math.MaxInt32:
		return fmt.Errorf("--max-pixels is %d; give %d to %d", o.maxPixels, augment.MaxPixels, math.MaxInt32)
	}
	return cmp.Or(o.Limits.Check(), o.MinRecall.Check())
}

// Threads sets how many images are computed at the same time. Further calls wait. The default is one for each core.
func Threads(n int) Option { return func(o *options) { o.threads = n } }

// Int8 computes in int8 and int16, which is faster on most Intel and AMD processors, and changes the answers a little.
func Int8() Option { return func(o *options) { o.Int8 = true } }

// Size sets the side of the network's input in pixels. For masks and boxes it is the shorter side. The default is that of training.
func Size(pixels int) Option { return func(o *options) { o.size = &pixels } }

// MaxPixels accepts images of more than the usual 67 million pixels.
func MaxPixels(n int) Option { return func(o *options) { o.maxPixels = n } }

// Top sets the number of an answer's Classes. The default is 5.
func Top(n int) Option { return func(o *options) { o.Top = &n } }

// Threshold sets the score from which a tag or a box counts, in place of each one's own. For classes, it sets the probability below which an answer is
// None, and replaces the novelty unless MaxNovelty is given too.
func Threshold(least float64) Option { return func(o *options) { o.Threshold = &least } }

// MaxNovelty sets the novelty above which an answer is None. The default is 1.
func MaxNovelty(most float64) Option { return func(o *options) { o.MaxNovelty = &most } }

// MinRecall gives some classes, tags or kinds of box as often as it takes to find these shares of them. It replaces the recalls that the model was
// trained with, so an empty map asks for none.
func MinRecall(shares map[string]float64) Option {
	return func(o *options) {
		o.MinRecall = confidence.Recalls{}
		maps.Copy(o.MinRecall, shares)
	}
}

// Prior expects the classes to be as frequent as in the training images ("labels"), or as at the site of this name.
func Prior(name string) Option { return func(o *options) { o.Prior = name } }

// TeacherShare moves a cascade's threshold, so that its teacher gets this share of images like the held-out ones.
func TeacherShare(share float64) Option { return func(o *options) { o.TeacherShare = &share } }

// FaceFinder finds and aligns the largest face of each photograph, given the content of YuNet's ONNX file. Without it, a model for faces takes only
// images of its own size, which it takes for aligned faces.
func FaceFinder(onnx []byte) Option { return func(o *options) { o.finder = onnx } }

// AlignedFaces lets a model for faces take images of any size as they are, like --faces=false.
func AlignedFaces() Option { return func(o *options) { o.aligned = true } }
