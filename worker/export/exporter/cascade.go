package exporter

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"pupil/internal/base/plural"
	"pupil/internal/base/system"
	"pupil/internal/base/usage"
	"pupil/internal/data/images"
	"pupil/internal/job/learned"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/worker/export"
)

// CascadeSummary says when the file of a cascade runs its teacher.
type CascadeSummary struct {
	Teacher   string  `json:"teacher"`       // digest
	Threshold float64 `json:"threshold"`     // of the gap between the student's two largest logits
	Share     float64 `json:"teacher_share"` // of the Images, or of the held-out images if that is 0
	Images    int     `json:"images,omitempty"`
}

// QuickSummary says how many images the file's quick student passes on.
type QuickSummary struct {
	Share  float64 `json:"student_share"` // of the Images, or of the held-out images if that is 0
	Images int     `json:"images,omitempty"`
}

// singleStaged names an option that a file with several stages cannot have, or returns "".
func (e *Exporter) singleStaged() string {
	switch {
	case e.Target != "" && e.Target != "onnxruntime":
		return "--for " + e.Target
	case e.ending == safetensors:
		return "safetensors"
	case export.Precision(e.Precision) != export.Float32:
		return "--precision " + e.Precision
	case e.Novelty != "":
		return "--novelty"
	}
	return ""
}

// checkCascade refuses the options that a cascade's file cannot have.
func (e *Exporter) checkCascade() error {
	what := e.singleStaged()
	if what == "" {
		return nil
	}
	return usage.Errorf("this model is a cascade, which cannot be exported with %s; export its student, FOLDER/student in the folder of the training, "+
		"or export the cascade as ONNX in float32, plain or --for onnxruntime", what)
}

// checkQuick refuses --quick for a model or a file that cannot have a quick student.
func (e *Exporter) checkQuick(c export.Config) error {
	switch what := e.singleStaged(); {
	case !c.Own:
		return usage.Errorf("--quick works only with the student's own classifier; leave it out, or use --head %s", inference.OwnHead)
	case !e.hasQuick && c.Confidence != nil && len(c.Confidence.MinRecall) > 0:
		return usage.Errorf("--quick: with --min-recall, the student answers alone; leave the flag out")
	case !e.hasQuick && e.cascade != nil:
		return usage.Errorf("--quick: this cascade has no quick student; leave the flag out")
	case !e.hasQuick:
		return usage.Errorf("--quick: this model has no quick student; give its run's folder, after pupil eval RUN --best=quick if the run has none")
	case what != "":
		return usage.Errorf("--quick does not work with %s; it takes ONNX in float32, plain or --for onnxruntime", what)
	}
	return nil
}

// cascadeFiles returns the files of a model with several stages, whose student has a Config, and completes their summary.
func (e *Exporter) cascadeFiles(ctx context.Context, key string, c export.Config, s *Summary) ([]export.File, error) {
	c.Detector = nil
	s.describe(e.task, c)
	own := e.cascade.Model
	stages := export.Cascade{Student: export.Member{Network: own.Network, State: own.State, Config: c}}
	if q := e.cascade.Classifier.Quick(); q != nil {
		stages.Quick, s.Quick = &export.Quick{Weights: q.Weights, Bias: q.Bias, Detector: q.Detector, Threshold: q.Threshold}, &QuickSummary{Share: q.Share}
	}
	if rule := e.cascade.Classifier.Cascade(); rule != nil {
		stages.Teacher, stages.Threshold = e.member(rule.Teacher, c.Fold), rule.Threshold
		s.Cascade = &CascadeSummary{Teacher: rule.Teacher.Model.Digest, Threshold: rule.Threshold, Share: rule.Share()}
	}
	s.Features, s.Usage = 0, stages.Usage(key)
	if len(e.Images) > 0 { // The run's held-out images have set the thresholds, and a refit may have learned them.
		if err := e.measureCascade(ctx, c.Classes(), s); err != nil {
			return nil, err
		}
	}
	data, err := stages.ONNX()
	files := []export.File{{Name: key, Data: data}}
	if t := e.target; t != nil {
		files = append(files, export.File{Name: t.LabelsOf(key), Data: t.Names(c.Classes())})
	}
	return files, err
}

// member returns a cascade's teacher as its file has it.
func (e *Exporter) member(teacher *model.Predictor, fold bool) *export.Member {
	m := teacher.Model
	c := export.Config{Model: m.Config, Student: m.Digest, Fold: fold, Head: headOf(teacher.Classifier)}
	if e.target != nil {
		c = e.target.Adapt(c)
	}
	if m.Config.Int8 {
		e.console.Note("the file has the teacher in float32, so it is larger than the cascade's folder, and a close call may go the other way than in predict")
	}
	return &export.Member{Network: m.Network, State: m.State, Config: c}
}

// measureCascade scores a sample of the Images as predict answers them, which the file does too. Their labels may be the classes' new names.
func (e *Exporter) measureCascade(ctx context.Context, renamed []string, s *Summary) error {
	set, err := e.openImages(ctx, e.cascade.Model, slices.Concat(renamed, e.cascade.Classifier.Classes))
	if err != nil {
		return err
	}
	defer set.Close() // temporary files only
	if e.cascade.Memory, err = learned.MemoryOf(ctx, e.cascade.Model, e.head, set.GroupRule()); err != nil {
		return err
	}
	stride, number := max(1, (set.Count+mostImages-1)/mostImages), 0
	var unread error
	some := images.FromSeq(func(ctx context.Context, yield func(images.Item) bool) {
		for item, err := range set.All(ctx) {
			if unread = err; err != nil || number == stride*mostImages || number%stride == 0 && !yield(item) {
				return
			}
			number++
		}
	})
	if set.Count >= 0 {
		some.Count = (set.Count + stride - 1) / stride
	}
	meter := e.console.Meter("measuring the cascade", "images")
	defer meter.Close()
	stream := model.StreamConfig{SkipBroken: true, Threads: system.Threads(), Progress: func(done int) { meter.Set(done, some.Count) }}
	results, trained := e.cascade.Results(ctx, some, stream), e.cascade.Classifier.Classes
	results.Classes = relabel(set.Classes, trained, renamed, trained)
	scoring, err := e.cascade.Score(results, nil)
	if err := errors.Join(err, unread); err != nil {
		return err
	}
	if scoring.Broken > 0 {
		meter.Note("left out " + plural.Count(scoring.Broken, "broken image"))
	}
	if score := brief(scoring); score != nil {
		s.Accuracy, s.Measured = &score.Value, score.Images
		if set.Count > mostImages {
			meter.Note(fmt.Sprintf("the %s is measured on a sample of %d of the %d images", score.Name, scoring.Answered, set.Count))
		}
	}
	inference.SayExcluded(meter.Notice, e.cascade.Memory, scoring.Excluded, s.Measured)
	inference.Unmeasured(scoring.Unknown).Print(meter.Notice, s.Measured, inference.UnknownClass)
	if scoring.Answered > 0 && s.Quick != nil {
		s.Quick.Images, s.Quick.Share = scoring.Answered, 1-float64(scoring.ByQuick)/float64(scoring.Answered)
	}
	if scoring.Answered > 0 && s.Cascade != nil {
		s.Cascade.Images, s.Cascade.Share = scoring.Answered, float64(scoring.ByTeacher)/float64(scoring.Answered)
	}
	return nil
}

// text says how the file is used. c may be nil.
func (c *CascadeSummary) text() string {
	if c == nil {
		return ""
	}
	return fmt.Sprintf("the teacher answers %s, and runs only for those; --teacher-share changes that\n"+
		"the file takes each image twice, prepared for the student and for the teacher", shareOf(c.Share, c.Images))
}

// text says how often the student runs. q may be nil.
func (q *QuickSummary) text() string {
	if q == nil {
		return ""
	}
	return fmt.Sprintf("the quick student passes on %s, and the student runs only for those", shareOf(q.Share, q.Images))
}

// shareOf describes a share of so many images or, with 0, of the held-out ones.
func shareOf(share float64, images int) string {
	of := "the held-out images"
	if images > 0 {
		of = imageCount(images, false)
	}
	return fmt.Sprintf("%.0f%% of %s", 100*share, of)
}
