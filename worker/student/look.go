package student

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"pupil/coordinator/job"
	"pupil/internal/base/random"
	"pupil/internal/learn/feature"
	"pupil/internal/learn/fewshot"
	"pupil/worker/setup"
	"pupil/worker/student/images"
)

// LookConfig says how a teacher looks at a job's images. Only Until changes the answers.
type LookConfig struct {
	Threads  int
	Cache    *feature.Cache
	Progress func(done, total int) // may be nil
	Until    time.Time             // after which it looks at no more images; zero: it takes its time
}

// Extraction is what a teacher has seen of a job's images.
type Extraction struct {
	Wanted int      // images that the job lets it see
	Seen   int      // of these; fewer if the time was over
	Cached int      // of these, from the feature cache
	Notes  []string // for the user

	problem fewshot.Problem
	numbers []int // of the problem's images in the dataset
	names   []string
	sums    []string
}

// priority lists the images that a teacher is to see: the labelled ones, up to a limit (0: all) and of each class in turn, and then the others. Any first
// part of either kind is a fair sample of it.
func priority(labels []int, limit int) (labelled, others []int) {
	turn, counts := make([]int, len(labels)), map[int]int{}
	for _, image := range random.New(random.PurposeLook).Perm(len(labels)) {
		if label := labels[image]; label < 0 {
			others = append(others, image)
		} else {
			labelled, turn[image] = append(labelled, image), counts[label]
			counts[label]++
		}
	}
	slices.SortStableFunc(labelled, func(a, b int) int { return cmp.Compare(turn[a], turn[b]) })
	if limit > 0 {
		labelled = labelled[:min(len(labelled), max(limit, len(counts)))]
	}
	return labelled, others
}

// wanted returns the labels of a job's images, and those that its teacher is to see, by priority.
func wanted(ctx context.Context, j *setup.Job) (labels, numbers []int, err error) {
	if labels, err = j.Data.Labels(ctx); err != nil {
		return nil, nil, err
	}
	head := j.Spec.Teacher.Head
	if err := checkLabelled(labels, j.Data.Manifest().Classes); err != nil && head.Fit && head.Prompt == "" {
		return nil, nil, err
	}
	labelled, others := priority(labels, head.Labelled)
	return labels, append(labelled, others...), nil
}

// lookBatch is how many images go through a teacher at once.
const lookBatch = 4

func lookingTeacher(j *setup.Job, cache *feature.Cache) (*Model, error) {
	teacher, err := Teacher(j)
	if err == nil {
		teacher.Int8, teacher.Cache = j.Spec.Teacher.Quantized, cache
	}
	return teacher, err
}

// newExtraction has seen no image yet. Words is the classifier by the names of the classes; nil without a prompt.
func newExtraction(ctx context.Context, j *setup.Job, teacher *Model, threads int) (s *Extraction, words *Classifier, err error) {
	head, classes := j.Spec.Teacher.Head, j.Data.Manifest().Classes
	s = &Extraction{problem: fewshot.Problem{Width: j.Teacher.Features(), Classes: len(classes), Information: head.Information, Balance: head.Balance, Threads: threads}}
	if head.Prompt != "" {
		words, s.Notes, err = teacher.Describe(ctx, Words{Classes: classes, Prompts: []string{head.Prompt}, Threads: threads})
	}
	return s, words, err
}

// look computes the features of some of a job's images, and what the names of the classes say of them. Broken images are left out.
func look(ctx context.Context, j *setup.Job, numbers []int, c LookConfig) (*Extraction, error) {
	teacher, err := lookingTeacher(j, c.Cache)
	if err != nil {
		return nil, err
	}
	s, words, err := newExtraction(ctx, j, teacher, c.Threads)
	if err != nil {
		return nil, err
	}
	s.Wanted = len(numbers)
	if c.Until.IsZero() { // the order does not matter then, and this one is the quickest to read
		numbers = slices.Sorted(slices.Values(numbers))
	}
	enough := errors.New("the time limit was reached")
	stream := StreamConfig{Batch: lookBatch, Threads: c.Threads, SkipBroken: j.Spec.Dataset.Broken == job.BrokenSkip}
	err = teacher.Stream(ctx, images.FromNumbers(j.Data, numbers), stream, func(r Result) error {
		s.add(numbers[s.Seen], r, words)
		if c.Progress != nil {
			c.Progress(s.Seen, s.Wanted)
		}
		if !c.Until.IsZero() && time.Now().After(c.Until) {
			return enough
		}
		return nil
	})
	if err != nil && !errors.Is(err, enough) {
		return nil, err
	}
	return s, nil
}

func (s *Extraction) add(number int, r Result, words *Classifier) {
	s.Seen++
	if r.Cached {
		s.Cached++
	}
	if r.Broken != nil {
		return
	}
	p := &s.problem
	s.numbers, s.names, p.Features, p.Labels = append(s.numbers, number), append(s.names, r.Name), append(p.Features, r.Pooled...), append(p.Labels, r.Label)
	s.sums = append(s.sums, r.Sum)
	if words != nil {
		s.hint(words, r.Pooled)
	}
}

// hint adds what the names of the classes say of the next image.
func (s *Extraction) hint(words *Classifier, features []float32) {
	p, logits := &s.problem, words.words.logits(features)
	p.Likeness, p.Hints = append(p.Likeness, float32(slices.Max(logits))), append(p.Hints, Softmax(logits)...)
}

// Trial is how well a teacher's features distinguish the labelled images of a job, by cross-validation.
type Trial struct {
	*Extraction
	Accuracy float64
	Tried    int // images; 0: no class has two
}

// Try has a job's teacher look at the labelled images alone.
func Try(ctx context.Context, j *setup.Job, c LookConfig) (t Trial, err error) {
	labels, err := j.Data.Labels(ctx)
	if err != nil {
		return t, err
	}
	labelled, _ := priority(labels, j.Spec.Teacher.Head.Labelled)
	if len(labelled) == 0 {
		return t, fmt.Errorf("%s has no labelled image to try the teacher on", j.Spec.Dataset.Train)
	}
	if t.Extraction, err = look(ctx, j, labelled, c); err != nil {
		return t, err
	}
	order, all := make([]int, len(t.names)), t.problem
	for i := range order {
		order[i] = i
	}
	slices.SortFunc(order, func(a, b int) int {
		return cmp.Or(cmp.Compare(t.names[a], t.names[b]), cmp.Compare(t.numbers[a], t.numbers[b]))
	})
	named := fewshot.Problem{Width: all.Width, Classes: all.Classes, Balance: all.Balance, Threads: all.Threads}
	for _, i := range order {
		named.Features, named.Labels = append(named.Features, all.Features[i*all.Width:][:all.Width]...), append(named.Labels, all.Labels[i])
	}
	t.Accuracy, t.Tried, err = fewshot.Validate(ctx, named)
	return t, err
}
