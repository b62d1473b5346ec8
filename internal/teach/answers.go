package teach

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/job/setup"
	"pupil/internal/job/wire"
	"pupil/internal/kernel"
	"pupil/internal/kernel/vector"
	"pupil/internal/model"
	"pupil/internal/task"
	"pupil/internal/task/detector"
	"pupil/internal/task/scene"
	"pupil/storage"
	"pupil/storage/safetensors"
)

// Answers are what a job's teacher says of the training images, through a head that is fitted to them.
type Answers struct {
	Head          *model.Head // on the features of teacher.model, followed by those of teacher.second
	Probabilities []float32   // [images, classes], in the dataset's order; for masks and boxes their logarithms, [images, patches, kinds]; a detector's boxes

	// Of answers that were computed, not read:
	*Extraction
	Assigned [][]int  // for each class the unlabelled images that it gets, the most confident first unless the teacher is a detector
	Strays   []int    // unlabelled images that seem to be of no class
	Unseen   []string // classes that a detector does not find

	Far       int     // as in wire.Look
	Coherence float64 // likewise
}

// AnswersOf reads the answers from the job's run if they are there, and else computes them in this process.
func AnswersOf(ctx context.Context, j *setup.Job, c ExtractConfig) (*Answers, error) {
	if a, err := LoadAnswers(ctx, j); a != nil || err != nil {
		return a, err
	}
	s, err := Extract(ctx, j, c)
	if err != nil {
		return nil, err
	}
	return s.answers(ctx)
}

// answers fits a head to the features.
func (s *Extraction) answers(ctx context.Context) (*Answers, error) {
	if s.from.detects() && s.from.teacher.File() != nil {
		return s.fileDetections()
	}
	if s.from.detects() {
		return s.detections(ctx)
	}
	if t, dense := s.from.job.Task.(scene.Task); dense {
		return s.patchAnswers(ctx, t)
	}
	j, problem := s.from.job, s.problem(ctx)
	if err := s.hint(ctx, &problem); err != nil {
		return nil, err
	}
	if err := s.calibrate(ctx, &problem); err != nil {
		return nil, err
	}
	fit, err := j.Task.(task.Pooled).FitHead(ctx, j.Data, s.numbers, problem)
	if err == nil && j.Spec.Teacher.Head.Own {
		err = s.useLastLayer(ctx, fit)
	}
	if err != nil {
		return nil, err
	}
	classes := j.Task.Logits(j.Data.Manifest())
	a := &Answers{Extraction: s, Probabilities: fit.Answers, Assigned: fit.Assigned, Strays: subset.Where(len(fit.Strays), func(i int) bool { return fit.Strays[i] })}
	a.Far, a.Coherence = fit.Far, fit.Coherence
	for _, adapted := range fit.Sites {
		a.Sites = append(a.Sites, s.from.siteLook(adapted))
	}
	if j.Run() != nil && j.Task.Traits().SemiSupervised { // On a cluster, the planner has seen only a sample.
		s.noteUnfound(classes, a.Assigned)
	}
	a.Head = &model.Head{Classes: classes, Width: problem.Width, Weights: fit.Weights, Bias: fit.Bias, Student: j.TeacherDigest}
	return a, nil
}

// checkLabelled refuses a class that no label tells the head about.
func checkLabelled(labels []int, classes []string) error {
	has := map[int]bool{}
	for _, label := range labels {
		has[label] = true
	}
	for label, class := range classes {
		if !has[label] {
			return fmt.Errorf("no training image has the label %.80q; label some, or use an image-text teacher with teacher.head.prompt, and without calibrate", class)
		}
	}
	return nil
}

// answersIdentity is all that the answers of a job depend on.
func answersIdentity(j *setup.Job) map[string]string {
	return map[string]string{"job": j.Spec.Retimed(0).Digest(), "dataset": j.Data.Digest(), "teacher": j.TeachersDigest(), "kernel": kernel.Class()}
}

// Save stores computed answers in the job's run, for workers that join and for a resume.
func (a *Answers) Save(ctx context.Context, j *setup.Job) error {
	if a.Extraction == nil {
		return nil
	}
	classes, row := len(a.Head.Classes), len(a.Head.Classes)
	if a.from.detects() {
		row = detector.RowWidth
	}
	f := &safetensors.File{Metadata: answersIdentity(j), Tensors: []safetensors.Tensor{
		safetensors.ViewOfFloat32("answers", []int{len(a.Probabilities) / row, row}, a.Probabilities),
		safetensors.FromFloat32("head.weight", []int{classes, a.Head.Width}, a.Head.Weights),
		safetensors.FromFloat32("head.bias", []int{classes}, a.Head.Bias),
	}}
	f.Metadata["sha256"] = checksum(f)
	return safetensors.Put(ctx, j.Run(), wire.AnswersName, f)
}

func checksum(f *safetensors.File) string {
	sum := sha256.New()
	for _, t := range f.Tensors {
		sum.Write(t.Data)
	}
	return fmt.Sprintf("%x", sum.Sum(nil))
}

// LoadAnswers returns nil if the run has none that are whole and belong to the job: they can be computed again.
func LoadAnswers(ctx context.Context, j *setup.Job) (*Answers, error) {
	if j.Run() == nil {
		return nil, nil
	}
	classes, places := answerShape(j)
	width := HeadWidth(j)
	lengths := []int{j.Data.Count() * places * len(classes), len(classes) * width, len(classes)}
	if j.Spec.Teacher.Head.Detect { // at most
		lengths[0] = scene.MaxAnswers / 4
	}
	data, err := storage.ReadAll(ctx, j.Run(), wire.AnswersName, 4*int64(lengths[0]+lengths[1]+lengths[2])+1<<20)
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
		values, _ := t.View() // another type has the wrong length
		parts = append(parts, values)
	}
	if j.Spec.Teacher.Head.Detect && len(parts) > 0 {
		lengths[0] = len(parts[0])
	}
	if !maps.Equal(f.Metadata, want) || !slices.EqualFunc(parts, lengths, func(v []float32, n int) bool { return len(v) == n }) {
		return nil, nil
	}
	// The head outlives the file, so its values are copied.
	head := &model.Head{Classes: classes, Width: width, Weights: slices.Clone(parts[1]), Bias: slices.Clone(parts[2]), Student: j.TeacherDigest}
	return &Answers{Head: head, Probabilities: parts[0]}, nil
}

// Lessons returns the teacher's features of the images that it has answered, and a row of its answers for each.
func (a *Answers) Lessons(ctx context.Context, j *setup.Job, c ExtractConfig) (f model.Features, answers []float64, err error) {
	const most = 10_000 // of the labelled images, and of the others
	x, err := c.extractor(ctx, j)
	if err != nil {
		return f, answers, err
	}
	seen, err := x.byPriority()
	if err != nil {
		return f, answers, err
	}
	width, counts := len(a.Head.Classes), map[bool]int{}
	answer := func(image int) []float32 { return a.Probabilities[image*width:][:width] }
	seen = slices.DeleteFunc(seen, func(image int) bool {
		unlabelled := x.labels[image] < 0
		counts[unlabelled]++
		return counts[unlabelled] > most || unlabelled && width > 1 && slices.Min(answer(image)) == slices.Max(answer(image))
	})
	s, err := x.extract(ctx, seen, c)
	if err != nil {
		return f, answers, err
	}
	f.Width, f.Labels = j.TeacherFeatures(), subset.Pick(x.labels, s.numbers)
	if x.targets != nil {
		f.Targets = subset.Pick(x.targets, s.numbers)
	}
	for _, image := range s.numbers {
		answers = append(answers, vector.Convert[float64](answer(image))...)
	}
	f.Values, err = x.features(ctx, s.numbers)
	return f, answers, err
}
