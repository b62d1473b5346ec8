package check

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/base/system"
	"pupil/internal/data/dataset"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/fewshot"
	"pupil/internal/learn/review"
	"pupil/internal/task"
	"pupil/internal/task/scene"
	"pupil/internal/task/tasks"
)

// fewestTargets is the number of labelled images below which cross-validation says too little.
const fewestTargets = 10

// targeting is the task of a collection whose labels are not classes.
type targeting struct {
	name  string // as it is stored
	task  task.Targeted
	names []string   // of its logits
	dense scene.Task // in their place
}

// adopt takes the task from the first source that has one.
func (t *targeting) adopt(s *dataset.Source) {
	t.name = cmp.Or(t.name, s.Task)
	found, _ := tasks.Find(s.Task) // the labels of an unknown task are not reviewed
	if dense, ok := found.(scene.Task); ok {
		t.dense = dense
	}
	if targeted, ok := found.(task.Targeted); ok && t.names == nil {
		t.task, t.names = targeted, targeted.Logits(dataset.Manifest{Task: s.Task, Classes: s.Classes})
	}
}

// conflict reports whether some images' targets contradict each other. What one of them leaves unknown contradicts nothing.
func (t targeting) conflict(images []review.Picture) bool {
	if t.task == nil {
		return false
	}
	encode, wanted, known := t.task.Encoder(t.names), make([]float64, len(t.names)), slices.Repeat([]float64{task.Unknown}, len(t.names))
	for _, p := range images {
		if encode(p.Target, wanted) != nil {
			continue
		}
		for k, w := range wanted {
			if w != task.Unknown && known[k] != task.Unknown && w != known[k] {
				return true
			}
			known[k] = max(known[k], w)
		}
	}
	return false
}

// judge reviews the targets of a collection with its task's head.
type judge struct {
	*Collection
	features []float32

	head   *task.Head // nil: the labels were not judged
	doubts []task.Doubt
	score  task.Score
	remark string // why they were not
}

// run is a review.Judge.
func (j *judge) run(ctx context.Context, images []int) (uncertainty []float32, err error) {
	if len(images) < fewestTargets {
		if len(images) > 0 {
			j.remark = fmt.Sprintf("the labels are not judged, because that takes at least %d different labelled images", fewestTargets)
		}
		return nil, nil
	}
	if err := j.task.Check(j.names, nil); err != nil || len(j.names) == 0 {
		j.remark = "the labels are not judged, because they are all the same"
		return nil, nil
	}
	targets := make([]string, len(j.Pictures))
	for _, i := range images {
		targets[i] = j.Pictures[i].Target
	}
	p := fewshot.Problem{Width: len(j.features) / len(targets), Features: j.features, Threads: system.Threads()}
	if j.head, err = j.task.Fit(ctx, j.names, targets, p); err != nil {
		return nil, err
	}
	own := slices.DeleteFunc(slices.Clone(j.head.Validated), func(e task.Example) bool { return j.Pictures[e.Image].Predicted })
	scorer, err := task.Validate(j.task, j.names, own)
	if err != nil {
		return nil, err
	}
	j.score = scorer.Score()
	if j.doubts, err = j.task.Doubts(j.names, j.examples(targets)); err != nil {
		return nil, err
	}
	uncertainty = make([]float32, len(targets))
	for _, i := range subset.Where(len(targets), func(i int) bool { return !j.Pictures[i].Labelled() }) {
		_, u := j.task.Guess(j.names, j.logits(i))
		uncertainty[i] = float32(u)
	}
	return uncertainty, nil
}

// examples returns all images with a target. The head learns from only a sample of very many, and can judge the others as it is.
func (j *judge) examples(targets []string) []task.Example {
	examples, rest := slices.Clone(j.head.Validated), slices.Clone(targets)
	for _, e := range examples {
		rest[e.Image] = ""
	}
	for i, target := range rest {
		if target != "" {
			examples = append(examples, task.Example{Image: i, Logits: j.logits(i), Target: target})
		}
	}
	return examples
}

func (j *judge) logits(image int) []float64 {
	answer, logits := j.head.Answers[image*len(j.names):][:len(j.names)], make([]float32, len(j.names))
	j.task.Blend(logits, answer, answer, 0)
	return vector.Convert[float64](logits)
}

// report adds the judgement to a result.
func (j *judge) report(r *Result) {
	if j.remark != "" {
		r.remarks = append(r.remarks, j.remark)
	}
	if j.head == nil {
		return
	}
	if j.score.Images > 0 {
		r.Score = new(j.score)
	} else {
		r.remarks = append(r.remarks, j.score.Text) // says why
	}
	for i, f := range r.Findings {
		if f.Kind == review.Next {
			r.Findings[i].Suggested, _ = j.task.Guess(j.names, j.logits(f.images[0]))
		}
	}
	slices.SortStableFunc(j.doubts, func(a, b task.Doubt) int { return cmp.Compare(b.Score, a.Score) })
	for _, d := range j.doubts {
		r.Findings = append(r.Findings, Finding{
			Kind: review.Label, Files: []string{j.paths[d.Image]}, Label: d.Label, Suggested: d.Suggested, Score: rounded(d.Score), Reason: d.Reason,
			images: []int{d.Image},
		})
	}
}
