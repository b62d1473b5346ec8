package student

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
	case x.teacher.file != nil:
	case head.Detect && head.Trained != x.teacher.findsOwn():
		return fmt.Errorf("%w: teacher.head.trained must be true for a detector with classes of its own, and only then; the teacher is %s", ErrWords, x.teacher.Config.Architecture)
	case head.Trained:
	case head.Detect && !x.teacher.detects():
		return fmt.Errorf("%w: teacher.head.detect needs a detector such as OWL-ViT, but the teacher is %s", ErrWords, x.teacher.Config.Architecture)
	case !head.Detect && head.Prompt != "" && x.teacher.detects():
		return fmt.Errorf("%w: %s finds objects, and does not classify whole images; use --task boxes, or SigLIP or CLIP", ErrWords, x.teacher.Config.Architecture)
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
		return s.words.finder, nil, nil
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
	a := &Answers{Extraction: s, Head: &Head{Classes: classes, Width: headWidth(x.job), Student: x.job.TeacherDigest}}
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

// mostDetected is how many held-out images a detector labels, to measure its student.
const mostDetected = 200

// detectHeldOut has the job's teacher label the held-out images that the student has not seen. It returns their numbers, and their targets by checksum.
func (e *evaluation) detectHeldOut(ctx context.Context) (numbers []int, targets map[string]string, err error) {
	sums, err := e.test.Sums(ctx)
	if err != nil {
		return nil, nil, err
	}
	numbers = subset.Spread(subset.Where(len(sums), func(i int) bool { return !e.seen[sums[i]] }), mostDetected)
	a, err := AnswersOf(ctx, e.job, e.extraction(ctx))
	if err != nil || len(numbers) == 0 {
		return nil, nil, err
	}
	heap, err := e.findHeldOut(ctx, a, numbers)
	if err != nil {
		return nil, nil, err
	}
	targets = map[string]string{}
	labels := heap.Targets(a.thresholds())
	for _, image := range numbers {
		if label, found := labels[image]; found {
			targets[sums[image]] = label
		}
	}
	return numbers, targets, nil
}

// findHeldOut collects the boxes in some held-out images, by the teachers and the head that gave some answers.
func (e *evaluation) findHeldOut(ctx context.Context, a *Answers, numbers []int) (*detector.Heap, error) {
	c := e.extraction(ctx)
	x, err := c.extractor(ctx, e.job)
	if err != nil {
		return nil, err
	}
	read, _, err := x.teacher.Describe(ctx, x.words)
	if err != nil {
		return nil, err
	}
	fitted, _ := priority(x.labels, min(cmp.Or(e.job.Spec.Teacher.Head.Labelled, scene.HeadImages), scene.HeadImages))
	if head := read.Finder(); head != nil {
		head.Restore(a.Head.Weights, subset.Pick(x.targets, fitted))
	}
	heap, names, done := &detector.Heap{Finder: read.finder, Crops: e.job.Spec.Teacher.Head.Crops}, map[int][]float32{}, 0
	for some := range slices.Chunk(numbers, max(16, e.Threads)) {
		if c.Store == nil { // the patches of all images could fill the memory
			x.bucket = mem.New()
		}
		named, err := x.collectFrom(ctx, e.test, heap, some)
		if err != nil {
			return nil, err
		}
		maps.Copy(names, named)
		done += len(some)
		e.report("%d of %d held-out images", done, len(numbers))
	}
	return heap, heap.Settle(ctx, names)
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
