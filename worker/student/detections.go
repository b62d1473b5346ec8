package student

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"pupil/coordinator/job"
	"pupil/internal/base/plural"
	"pupil/internal/base/subset"
	"pupil/internal/data/target"
	"pupil/internal/task"
	"pupil/internal/task/detector"
	"pupil/internal/task/patches"
	"pupil/internal/task/scene"
	"pupil/worker/student/images"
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
	numbers = slices.DeleteFunc(numbers, func(image int) bool { return !x.has(image) })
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
	heap, err := s.find(ctx, finder)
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

// find collects a finder's boxes in all images. A namer settles their classes in groups of images, each of which is spread over the dataset.
func (s *Extraction) find(ctx context.Context, finder detector.Finder) (*detector.Heap, error) {
	x, numbers := s.from, slices.Sorted(slices.Values(s.numbers))
	heap := &detector.Heap{Finder: finder, Crops: x.job.Spec.Teacher.Head.Crops}
	add := func(image int, values []float32) error {
		heap.Add(image, values)
		return nil
	}
	if x.namer == nil {
		return heap, x.each(ctx, numbers, add)
	}
	groups := make([][]int, 1+len(numbers)/detector.SettledTogether)
	for i, image := range numbers {
		groups[i%len(groups)] = append(groups[i%len(groups)], image)
	}
	for _, group := range groups {
		if err := x.each(ctx, group, add); err != nil {
			return nil, err
		}
		names, err := x.storedNames(ctx, group)
		if err == nil {
			err = heap.Settle(ctx, names)
		}
		if err != nil {
			return nil, err
		}
	}
	return heap, nil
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
	score, err := t.words.Finder().Validate(ctx, examples, func(i int) ([]float32, string, error) {
		values, err := t.from.features(ctx, numbers[i:i+1])
		return values, t.from.targets[numbers[i]], err
	})
	t.Accuracy, t.Figure, t.Tried = score.Value, score.Figure, score.Images
	return err
}

// detectHeldOut has the job's teacher label the held-out images that the student has not seen. It returns their numbers, and their targets by checksum.
func (e *evaluation) detectHeldOut(ctx context.Context) (numbers []int, targets map[string]string, err error) {
	const most = 200
	sums, err := e.test.Sums(ctx)
	if err != nil {
		return nil, nil, err
	}
	numbers = subset.Spread(subset.Where(len(sums), func(i int) bool { return !e.seen[sums[i]] }), most)
	a, err := AnswersOf(ctx, e.job, ExtractConfig{Threads: e.Threads, Cache: e.Cache})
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
	teacher, err := extractingTeacher(e.job, e.Cache)
	if err != nil {
		return nil, err
	}
	words, err := wordsOf(e.job)
	if err != nil {
		return nil, err
	}
	words.Threads = e.Threads
	second, err := newNamer(e.job, teacher, words, e.Cache)
	if err != nil {
		return nil, err
	}
	read, _, err := teacher.Describe(ctx, words)
	if err != nil {
		return nil, err
	}
	targets, err := e.job.Data.Targets(ctx)
	if err != nil {
		return nil, err
	}
	fitted, _ := priority(task.Labelled(targets), min(cmp.Or(e.job.Spec.Teacher.Head.Labelled, scene.HeadImages), scene.HeadImages))
	head := read.Finder()
	if head != nil {
		head.Restore(a.Head.Weights, subset.Pick(targets, fitted))
	}
	heap, crops := &detector.Heap{Finder: read.finder, Crops: e.job.Spec.Teacher.Head.Crops}, map[int][]target.Rect{}
	c, rest := e.counting(len(numbers), "held-out images"), numbers
	c.Dense, c.tiles = true, tilesOf(e.job.Spec)
	err = teacher.Stream(ctx, images.FromNumbers(e.test, numbers), c, func(r Result) error {
		if r.Broken == nil {
			if heap.Add(rest[0], r.Dense.Values); second != nil {
				crops[rest[0]] = head.Ambiguous(r.Dense.Values, heap.Crops)
			}
		}
		rest = rest[1:]
		return nil
	})
	if err != nil || second == nil {
		return heap, err
	}
	names, err := second.name(ctx, e.test, crops)
	if err != nil {
		return nil, err
	}
	return heap, heap.Settle(ctx, names)
}

func tilesOf(s *job.Spec) int { return max(1, s.Teacher.Head.Tiles) }
