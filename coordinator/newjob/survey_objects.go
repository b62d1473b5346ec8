package newjob

import (
	"context"
	"slices"

	"pupil/augment"
	"pupil/coordinator/check"
	"pupil/coordinator/recipe"
	"pupil/internal/app/extract"
	"pupil/internal/base/subset"
	"pupil/internal/task/detector"
	"pupil/internal/task/tasks"
	"pupil/storage/dataset"
)

// usualSide is the shorter side of a packed image, in pixels. A random quarter of such an image nearly fills the largest student, whereas a whole
// photograph would take longer to decode than to learn from.
const usualSide = check.Side

// packedSide is the shorter side of this job's packed images, which small objects may raise.
func (v *surveyor) packedSide() int { return max(usualSide, v.detail) }

// objectSizes are the sizes of small and of large objects, as shares of an image's shorter side. They are 0 if no label marks objects.
type objectSizes struct{ small, large float64 }

func sizesOf(task string, targets []string) (o objectSizes) {
	const sample = 200
	if measure := tasks.Traits(task).ObjectSizes; measure != nil && len(targets) > 0 {
		o.small, o.large = measure(subset.Spread(targets, sample))
	}
	return o
}

// detail is the shorter side at which the small objects can be told apart.
func (o objectSizes) detail(task string) int { return recipe.Frame{Small: o.small}.Detail(task) }

// measureObjects finds out how large the objects of a source are, if its labels mark any, and so how large its images must stay.
func (v *surveyor) measureObjects(s *dataset.Source) { v.measureTargets(s.Task, targetsOf(s)) }

// targetsOf returns the targets of the images that have one.
func targetsOf(s *dataset.Source) (targets []string) {
	for _, image := range s.Images {
		if image.Target != "" {
			targets = append(targets, image.Target)
		}
	}
	return targets
}

func (v *surveyor) measureTargets(task string, targets []string) {
	const zoomed = 1.25
	if sizes := sizesOf(task, targets); sizes != (objectSizes{}) {
		v.objects, v.detail = sizes, max(v.detail, int(zoomed*float64(sizes.detail(task))))
	}
}

// glance lets the detector see a few of a source's images before they are packed, if these are large and nothing else says how small their objects are.
func (v *surveyor) glance(ctx context.Context, s *dataset.Source) error {
	const most = 8
	annotated := slices.ContainsFunc(s.Images, func(image dataset.Image) bool { return image.Target != "" })
	if v.Detector && v.Classes == nil && tasks.Traits(s.Task).Detected && !annotated && !v.listsOnly && v.Update == nil {
		return v.findClasses(ctx, s)
	}
	if !tasks.Traits(s.Task).Detected || v.Classes == nil || annotated || v.Detections || v.sample || v.listsOnly || v.Update != nil {
		return nil
	}
	var large []dataset.Image
	for _, image := range subset.Spread(s.Images, most) {
		data, _ := image.Read(ctx) // packing reports what cannot be read
		if _, width, height, err := augment.Describe(data); err == nil && min(width, height) > 3*usualSide/2 {
			large = append(large, image)
		}
	}
	if 2*len(large) < min(most, len(s.Images)) {
		return ctx.Err()
	}
	teacher, err := v.openDetector(ctx, v.given.model)
	if err != nil || teacher == nil || !teacher.Detects && !teacher.Finds { // chooseDetector says so
		return ctx.Err()
	}
	words, least := extract.Words{Classes: v.Classes, Prompts: []string{v.prompt()}, Descriptions: v.Descriptions}, detector.Visible
	if teacher.Finds {
		least = detector.TrainedThreshold
	}
	targets, err := extract.Glance(ctx, v.work.place(teacher), words, least, large, nil)
	v.measureTargets(s.Task, targets)
	return err
}
