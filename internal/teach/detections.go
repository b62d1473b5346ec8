package teach

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"pupil/internal/base/plural"
	"pupil/internal/base/subset"
	"pupil/internal/data/dataset"
	"pupil/internal/data/grouping"
	"pupil/internal/data/target"
	"pupil/internal/job"
	"pupil/internal/job/setup"
	"pupil/internal/model"
	"pupil/internal/task/detector"
	"pupil/internal/task/patches"
	"pupil/internal/task/scene"
	"pupil/storage/mem"
)

// This file holds the teacher of a job with teacher.head.detect. Its Answers are rows of boxes. Their Head has the corrections of a detector.Head as its
// weights, and each class's threshold as its bias.

func (x *Extractor) detects() bool { return x.job.Spec.Teacher.Head.Detect }

// checkDetector refuses a job whose keys and teacher disagree on whether that finds objects.
func (x *Extractor) checkDetector() error {
	switch head := x.job.Spec.Teacher.Head; {
	case x.teacher.File() != nil:
	case head.Detect && head.Trained != x.teacher.FindsOwn():
		return fmt.Errorf("%w: teacher.head.trained must be true for a detector with classes of its own, and only then; the teacher is %s", model.ErrWords, x.teacher.Config.Architecture)
	case head.Trained:
	case head.Detect && !x.teacher.Detects():
		return fmt.Errorf("%w: teacher.head.detect needs a detector such as OWL-ViT, but the teacher is %s", model.ErrWords, x.teacher.Config.Architecture)
	case !head.Detect && head.Prompt != "" && x.teacher.Detects():
		return fmt.Errorf("%w: %s finds objects, and does not classify whole images; use --task boxes, or SigLIP or CLIP", model.ErrWords, x.teacher.Config.Architecture)
	}
	return nil
}

// examples matches the annotated images, or a sample of them, with their patches. It also returns their numbers.
func (s *Extraction) examples(ctx context.Context) (examples []detector.Example, numbers []int, err error) {
	x := s.from
	numbers, _ = priority(x.labels, 0)
	numbers = x.seen(numbers)
	numbers = numbers[:min(len(numbers), scene.HeadImages)]
	err = x.each(ctx, numbers, func(image int, values []float32) error {
		label, err := target.DecodeObjects(x.targets[image])
		if err != nil {
			return fmt.Errorf("the label of image %d: %w", image, err)
		}
		examples = append(examples, s.words.Finder().NewExample(values, label, patches.Enough/len(numbers)))
		return nil
	})
	return examples, numbers, err
}

// fitted returns the finder as the annotations correct it. A trained detector stays as it is.
func (s *Extraction) fitted(ctx context.Context) (_ detector.Finder, corrections []float32, err error) {
	head := s.words.Finder()
	if head == nil {
		return s.words.AnyFinder(), nil, nil
	}
	examples, _, err := s.examples(ctx)
	if err == nil {
		head, err = head.Fit(ctx, examples)
	}
	if err != nil {
		return nil, nil, err
	}
	return head, head.Corrections, nil
}

// detections fits the words to the annotations, finds each class's threshold, and gives each unlabelled image its boxes.
func (s *Extraction) detections(ctx context.Context) (*Answers, error) {
	x, classes := s.from, s.words.Classes
	finder, corrections, err := s.fitted(ctx)
	if err != nil {
		return nil, err
	}
	heap, err := s.find(ctx, finder, x.storedCandidates(ctx, corrections))
	if err != nil {
		return nil, err
	}
	a := &Answers{Extraction: s, Head: &model.Head{Classes: classes, Width: HeadWidth(x.job), Student: x.job.TeacherDigest}}
	a.Head.Weights = append(corrections, make([]float32, len(classes)*a.Head.Width-len(corrections))...)
	annotated := target.Boxed(x.targets)
	for k, c := range heap.Survey() {
		if a.Head.Bias = append(a.Head.Bias, float32(c.Threshold)); c.Clearest < detector.Visible && !annotated[classes[k]] {
			a.Unseen = append(a.Unseen, classes[k])
		}
	}
	a.Probabilities, a.Assigned = heap.Answers(a.thresholds(), x.targets)
	return a, nil
}

// find collects a finder's boxes in all images, some of whose candidates are known. A namer settles their classes in groups of images, each of which is
// spread over the dataset.
func (s *Extraction) find(ctx context.Context, finder detector.Finder, known map[uint64]detector.Candidates) (*detector.Heap, error) {
	x, numbers := s.from, slices.Sorted(slices.Values(s.numbers))
	heap := &detector.Heap{Finder: finder, Crops: x.job.Spec.Teacher.Head.Crops}
	if x.namer == nil {
		_, err := x.collect(ctx, heap, numbers, known)
		return heap, err
	}
	groups := make([][]int, 1+len(numbers)/detector.SettledTogether)
	for i, image := range numbers {
		groups[i%len(groups)] = append(groups[i%len(groups)], image)
	}
	for _, group := range groups {
		names, err := x.collect(ctx, heap, group, known)
		if err == nil {
			err = heap.Settle(ctx, names)
		}
		if err != nil {
			return nil, err
		}
	}
	return heap, nil
}

// collect moves some images' candidates into a heap, and returns the namer's logits for them if there is a namer.
func (x *Extractor) collect(ctx context.Context, heap *detector.Heap, numbers []int, known map[uint64]detector.Candidates) (map[int][]float32, error) {
	if err := x.addCandidates(ctx, known, heap, numbers); err != nil {
		return nil, err
	}
	for _, image := range numbers {
		heap.Take(image, known[x.keys[image]])
	}
	for _, image := range numbers { // only now, since copies of an image share theirs
		delete(known, x.keys[image])
	}
	if x.namer == nil {
		return nil, nil
	}
	return x.storedNames(ctx, numbers)
}

func (a *Answers) thresholds() (all []float64) {
	for _, t := range a.Head.Bias {
		all = append(all, float64(t))
	}
	return all
}

// CheckSeen returns an error if a detector has not seen each class, so that a student could not learn them.
func (a *Answers) CheckSeen() error {
	if len(a.Unseen) == 0 {
		return nil
	}
	it := plural.Word(len(a.Unseen), "it", "them")
	return fmt.Errorf("the teacher does not see %.200s in %s; annotate %s in 5 to 10 images, or try other words (--classes 'NAME=WORDS|OTHER WORDS'), "+
		"or leave %[3]s out", strings.Join(a.Unseen, ", "), plural.Count(len(a.numbers), "image"), it)
}

// scoreDetector gives the trial the AP50 of the fitted words.
func (t *Trial) scoreDetector(ctx context.Context) error {
	examples, numbers, err := t.examples(ctx)
	if err != nil {
		return err
	}
	score, err := t.words.Finder().Validate(ctx, examples, grouping.Pick(t.from.groups, numbers), func(i int) ([]float32, string, error) {
		values, err := t.from.features(ctx, numbers[i:i+1])
		return values, t.from.targets[numbers[i]], err
	})
	t.Accuracy, t.Figure, t.Tried = score.Value, score.Figure, score.Images
	return err
}

// collectFrom is collect for images of another dataset, which the teachers may not have seen yet.
func (x *Extractor) collectFrom(ctx context.Context, d *dataset.Dataset, heap *detector.Heap, numbers []int) (map[int][]float32, error) {
	other, err := x.over(ctx, d)
	if err == nil {
		err = other.ensureNamed(ctx, numbers)
	}
	if err != nil {
		return nil, err
	}
	return other.collect(ctx, heap, other.seen(numbers), map[uint64]detector.Candidates{})
}

func tilesOf(s *job.Spec) int { return max(1, s.Teacher.Head.Tiles) }

// Detect labels some images of another dataset with the teachers and the head that gave a job its answers. It returns the targets by the images' numbers.
func (a *Answers) Detect(ctx context.Context, j *setup.Job, c ExtractConfig, d *dataset.Dataset, numbers []int, progress func(done int)) (map[int]string, error) {
	x, err := c.extractor(ctx, j)
	if err != nil {
		return nil, err
	}
	read, _, err := x.teacher.Describe(ctx, x.words)
	if err != nil {
		return nil, err
	}
	fitted, _ := priority(x.labels, min(cmp.Or(j.Spec.Teacher.Head.Labelled, scene.HeadImages), scene.HeadImages))
	if head := read.Finder(); head != nil {
		head.Restore(a.Head.Weights, subset.Pick(x.targets, fitted))
	}
	heap, names, done := &detector.Heap{Finder: read.AnyFinder(), Crops: j.Spec.Teacher.Head.Crops}, map[int][]float32{}, 0
	for some := range slices.Chunk(numbers, max(16, c.Threads)) {
		if c.Store == nil { // the patches of all images could fill the memory
			x.bucket = mem.New()
		}
		named, err := x.collectFrom(ctx, d, heap, some)
		if err != nil {
			return nil, err
		}
		maps.Copy(names, named)
		done += len(some)
		progress(done)
	}
	if err := heap.Settle(ctx, names); err != nil {
		return nil, err
	}
	return heap.Targets(a.thresholds()), nil
}

// MostDetected is how many held-out images a detector labels, to measure its student.
const MostDetected = 200
