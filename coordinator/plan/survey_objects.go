package plan

import (
	"context"
	"math"
	"slices"

	"pupil/augment"
	"pupil/coordinator/plan/recipe"
	"pupil/coordinator/plan/threshold"
	"pupil/internal/base/subset"
	"pupil/internal/data/dataset"
	"pupil/internal/data/imagefile"
	"pupil/internal/data/target"
	"pupil/internal/model"
	"pupil/internal/task/detector"
	"pupil/internal/task/tasks"
	"pupil/internal/teach/extract"
)

// usualSide is the shorter side of a packed image, in pixels. A random quarter of such an image nearly fills the largest student, whereas a whole
// photograph would take longer to decode than to learn from.
const usualSide = imagefile.Side

// packedSide is the shorter side of this job's packed images, which small objects may raise.
func (v *surveyor) packedSide() int { return max(usualSide, v.detail) }

// objectSizes are the sizes of small and of large objects, as target.Sizes gives them. They are 0 if no label marks objects.
type objectSizes struct{ small, large float64 }

func sizesOf(task string, targets []string) (o objectSizes) {
	const sample = 200
	empty := target.Objects{}.Encode() // as most of a camera's frames may be
	targets = slices.DeleteFunc(slices.Clone(targets), func(text string) bool { return text == "" || text == empty })
	if measure := tasks.Traits(task).ObjectSizes; measure != nil && len(targets) > 0 {
		o.small, o.large = measure(subset.Spread(targets, sample))
	}
	return o
}

// in returns the sizes as shares of the shorter side, in images of some width over height. Those of masks are that already.
func (o objectSizes) in(task string, aspect float64) objectSizes {
	if aspect == 0 || !tasks.Traits(task).Detected {
		return o
	}
	factor := math.Sqrt(max(aspect, 1/aspect))
	return objectSizes{factor * o.small, factor * o.large}
}

// detail is the shorter side at which the small objects can be told apart.
func (o objectSizes) detail(task string) int { return recipe.Frame{Small: o.small}.Detail(task) }

// targetsOf returns the targets of the images that have one.
func targetsOf(s *dataset.Source) (targets []string) {
	for _, image := range s.Images {
		if image.Target != "" {
			targets = append(targets, image.Target)
		}
	}
	return targets
}

// measureTargets finds out how large the objects are, if the labels mark any, and so how large the images must stay.
func (v *surveyor) measureTargets(task string, targets []string) {
	zoomed := 1.25
	if m := v.executor.speed().machines; tasks.Traits(task).Detected && v.budget.share(1)*float64(m.Workers*m.Threads) >= threshold.LavishMinutes {
		zoomed = 2
	}
	if sizes := sizesOf(task, targets); sizes != (objectSizes{}) {
		v.objects, v.detail = sizes, max(v.detail, int(zoomed*float64(sizes.detail(task))))
	}
}

// firstGlance is the number of images that a glance begins with.
const firstGlance = 8

// glance lets the detector see a few of a source's images before they are packed, if these are large and nothing else says how small their objects are.
func (v *surveyor) glance(ctx context.Context, s *dataset.Source) error {
	annotated := slices.ContainsFunc(s.Images, func(image dataset.Image) bool { return image.Target != "" })
	if v.Detector && v.Classes == nil && tasks.Traits(s.Task).Detected && !annotated && !v.listsOnly && v.Update == nil {
		return v.findClasses(ctx, s)
	}
	if !tasks.Traits(s.Task).Detected || v.Classes == nil || annotated || v.Detections || v.sample || v.listsOnly || v.Update != nil {
		return nil
	}
	var large []dataset.Image
	for _, image := range subset.Spread(s.Images, firstGlance) {
		data, _ := image.Read(ctx) // packing reports what cannot be read
		if _, width, height, err := augment.Describe(data); err == nil && min(width, height) > 3*usualSide/2 {
			large = append(large, image)
		}
	}
	if 2*len(large) < min(firstGlance, len(s.Images)) {
		return ctx.Err()
	}
	teacher, err := v.openDetector(ctx, v.given.model)
	if err != nil || teacher == nil || !teacher.Detects && !teacher.Finds { // chooseDetector says so
		return ctx.Err()
	}
	return v.seekObjects(ctx, s, teacher, large)
}

// seekObjects measures the objects in a sample, and in larger ones while some class does not show. If that class is too rare even for the last, the images
// stay large enough for small objects, which the teacher's whole pass then measures.
func (v *surveyor) seekObjects(ctx context.Context, s *dataset.Source, teacher *recipe.Model, sample []dataset.Image) error {
	const growth, cautiousSide = 4, 1280
	words := model.Words{Classes: v.Classes, Prompts: []string{v.prompt()}, Descriptions: v.Descriptions}
	least, most := detector.Visible, 32 // a score, and images
	if teacher.Finds {                  // which is usually much faster
		least, most = detector.TrainedThreshold, 128
	}
	var targets []string
	for n := firstGlance; ; n *= growth {
		more, err := extract.Glance(ctx, v.work.place(teacher), words, least, sample, nil)
		if err != nil {
			return err
		}
		if targets = append(targets, more...); len(target.Boxed(targets)) >= len(v.Classes) {
			break
		}
		if n >= min(most, len(s.Images)) {
			v.detail = max(v.detail, cautiousSide)
			break
		}
		sample = subset.Spread(s.Images, growth*n)
	}
	v.measureTargets(s.Task, targets)
	return nil
}
