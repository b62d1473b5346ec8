package student

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"pupil/coordinator/job"
	"pupil/internal/featurecache"
	"pupil/internal/fewshot"
	"pupil/internal/kernel"
	"pupil/storage"
	"pupil/storage/safetensors"
	"pupil/worker/setup"
	"pupil/worker/student/images"
)

// AnswersFile is in the folder of a run with teacher.head.
const AnswersFile = "answers.safetensors"

// Answers are what a job's teacher says of the training images, through a head that is fitted to them.
type Answers struct {
	Head          *Head
	Probabilities []float32 // [images, classes], in the dataset's order

	// Of answers that were computed, not read:
	Labels []int    // of those images; -1: none
	Cached int      // images whose features came from the cache
	Notes  []string // for the user
}

// LookConfig says how a teacher looks at a job's images. Only Until changes the answers.
type LookConfig struct {
	Threads  int
	Cache    *featurecache.Cache
	Progress func(done int) // may be nil
	Until    time.Time      // after which it looks at no more images, and answers for the first ones only; zero: it takes its time
}

// AnswersOf reads the answers from the job's run if they are there, and else computes them.
func AnswersOf(ctx context.Context, j *setup.Job, c LookConfig) (*Answers, error) {
	if a, err := loadAnswers(ctx, j); a != nil || err != nil {
		return a, err
	}
	teacher, err := Teacher(j)
	if err != nil {
		return nil, err
	}
	teacher.Int8, teacher.Cache = j.Spec.Teacher.Quantized, c.Cache
	head, classes, a := j.Spec.Teacher.Head, j.Data.Manifest().Classes, &Answers{}
	var words *Classifier
	if head.Prompt != "" {
		if words, a.Notes, err = teacher.Describe(ctx, Words{Classes: classes, Prompts: []string{head.Prompt}, Threads: c.Threads}); err != nil {
			return nil, err
		}
	} else if err := checkLabelled(ctx, j); err != nil {
		return nil, err
	}
	p := fewshot.Problem{Width: j.Teacher.Features(), Classes: len(classes), Information: head.Information, Threads: c.Threads}
	broken, err := a.look(ctx, teacher, j, c, func(r Result) {
		if p.Features, p.Labels = append(p.Features, r.Pooled...), append(p.Labels, r.Label); words != nil {
			p.Hints = append(p.Hints, words.Probabilities(r.Pooled, nil)...)
		}
	})
	if err != nil {
		return nil, err
	}
	fit, err := fewshot.Fit(ctx, p)
	if err != nil {
		return nil, err
	}
	a.Head, a.Probabilities = &Head{Classes: classes, Width: p.Width, Weights: fit.Weights, Bias: fit.Bias, Student: teacher.Digest}, fit.Answers
	for _, image := range broken { // training replaces these
		a.Probabilities = slices.Insert(a.Probabilities, image*len(classes), make([]float32, len(classes))...)
	}
	return a, nil
}

// checkLabelled refuses a class that nothing tells the head about.
func checkLabelled(ctx context.Context, j *setup.Job) error {
	labels, err := j.Data.Labels(ctx)
	if err != nil {
		return err
	}
	has := map[int]bool{}
	for _, label := range labels {
		has[label] = true
	}
	for label, class := range j.Data.Manifest().Classes {
		if !has[label] {
			return fmt.Errorf("no training image has the label %.80q; label some, or give teacher.head.prompt and a teacher that reads text", class)
		}
	}
	return nil
}

// look hands on the features of the job's images, and returns the numbers of those that have none because they are broken.
func (a *Answers) look(ctx context.Context, teacher *Model, j *setup.Job, c LookConfig, take func(Result)) (broken []int, err error) {
	enough := errors.New("the time is over")
	stream := StreamConfig{Batch: 4, Threads: c.Threads, SkipBroken: j.Spec.Dataset.Broken == job.BrokenSkip, Progress: c.Progress}
	err = teacher.Stream(ctx, images.FromDataset(j.Data, 0), stream, func(r Result) error {
		if r.Broken != nil {
			broken = append(broken, len(a.Labels))
		} else {
			take(r)
		}
		if a.Labels = append(a.Labels, r.Label); r.Cached {
			a.Cached++
		}
		if !c.Until.IsZero() && time.Now().After(c.Until) {
			return enough
		}
		return nil
	})
	if errors.Is(err, enough) {
		err = nil
	}
	return broken, err
}

// Caught lists for each class the unlabelled images that computed answers take for it, the surest first.
func (a *Answers) Caught() [][]int {
	classes := len(a.Head.Classes)
	caught := make([][]int, classes)
	for image, label := range a.Labels {
		row := a.Probabilities[image*classes:][:classes]
		if top := slices.Max(row); label < 0 && top > 0 {
			class := slices.Index(row, top)
			caught[class] = append(caught[class], image)
		}
	}
	for class, images := range caught {
		slices.SortStableFunc(images, func(x, y int) int {
			return cmp.Compare(a.Probabilities[y*classes+class], a.Probabilities[x*classes+class])
		})
	}
	return caught
}

// answersIdentity is all that the answers of a job depend on.
func answersIdentity(j *setup.Job) map[string]string {
	return map[string]string{"job": j.Spec.Digest(), "dataset": j.Data.Digest(), "teacher": j.TeacherDigest, "kernel": kernel.Class()}
}

// Save stores computed answers in the job's run, for workers that join and for a resume.
func (a *Answers) Save(ctx context.Context, j *setup.Job) error {
	if a.Labels == nil {
		return nil
	}
	classes := len(a.Head.Classes)
	f := &safetensors.File{Metadata: answersIdentity(j), Tensors: []safetensors.Tensor{
		safetensors.FromFloat32("answers", []int{len(a.Labels), classes}, a.Probabilities),
		safetensors.FromFloat32("head.weight", []int{classes, a.Head.Width}, a.Head.Weights),
		safetensors.FromFloat32("head.bias", []int{classes}, a.Head.Bias),
	}}
	f.Metadata["sha256"] = checksum(f)
	return safetensors.Put(ctx, j.Run(), AnswersFile, f)
}

func checksum(f *safetensors.File) string {
	sum := sha256.New()
	for _, t := range f.Tensors {
		sum.Write(t.Data)
	}
	return fmt.Sprintf("%x", sum.Sum(nil))
}

// loadAnswers returns nil if the run has none that are whole and belong to the job: they can be computed again.
func loadAnswers(ctx context.Context, j *setup.Job) (*Answers, error) {
	if j.Run() == nil {
		return nil, nil
	}
	classes, width := j.Data.Manifest().Classes, j.Teacher.Features()
	lengths := []int{j.Data.Count() * len(classes), len(classes) * width, len(classes)}
	data, err := storage.ReadAll(ctx, j.Run(), AnswersFile, 4*int64(lengths[0]+lengths[1]+lengths[2])+1<<20)
	if errors.Is(err, storage.ErrNotFound) || errors.Is(err, storage.ErrSize) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	f, err := safetensors.Decode(data)
	if err != nil {
		return nil, nil
	}
	want := answersIdentity(j)
	want["sha256"] = checksum(f)
	var parts [][]float32
	for _, t := range f.Tensors {
		values, _ := t.Float32() // another type has the wrong length
		parts = append(parts, values)
	}
	if !maps.Equal(f.Metadata, want) || !slices.EqualFunc(parts, lengths, func(v []float32, n int) bool { return len(v) == n }) {
		return nil, nil
	}
	return &Answers{Head: &Head{Classes: classes, Width: width, Weights: parts[1], Bias: parts[2], Student: j.TeacherDigest}, Probabilities: parts[0]}, nil
}
