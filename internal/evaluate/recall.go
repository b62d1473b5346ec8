package evaluate

import (
	"context"
	"fmt"

	"pupil/internal/base/plain"
	"pupil/internal/job/wire"
	"pupil/internal/learn/confidence"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/storage"
)

// recallsInForce returns those of the model that answers for the run before a new choice, or nil.
func (e *evaluation) recallsInForce(ctx context.Context, student *model.Model) (confidence.Recalls, error) {
	m, err := model.Load(ctx, storage.Prefix(e.Run, wire.BestFolder))
	if err != nil { // There is none, or one that is replaced because it is damaged.
		m = student
	}
	c, err := m.Present(ctx)
	if err != nil || c == nil {
		return nil, context.Cause(ctx)
	}
	return c.Recalls(), nil
}

// operate gives the models that the run leaves their recalls, and reports what these cost in the one that answers for it. The student has the job's, unless its
// user has chosen others since. A new best model has those that were in force before it.
func (e *evaluation) operate(ctx context.Context, student *model.Model, r *Report) error {
	wanted, err := e.job.Spec.Evaluate.Recalls()
	if err != nil || len(wanted)+len(e.inForce) == 0 {
		return err
	}
	refusal, err := e.hold(ctx, student, wanted, false, r)
	if err == nil && r.Choice != nil && e.job.Spec.Evaluate.Best != "" {
		var best *model.Model
		if best, err = model.Load(ctx, storage.Prefix(e.Run, wire.BestFolder)); err == nil && e.inForce != nil {
			refusal, err = e.hold(ctx, best, e.inForce, true, r)
		} else if err == nil {
			refusal, err = e.hold(ctx, best, wanted, false, r)
		}
	}
	if refusal != nil && e.inForce != nil {
		r.Beyond = fmt.Sprintf("it cannot give --min-recall %s: %v", plain.Text(e.inForce.String()), refusal)
	}
	if v := r.Verdict; v != nil && refusal != nil {
		finding := fmt.Sprintf("It cannot give the recall that was asked for: %v. Until then, it answers only with --min-recall %s, or with a recall that it can give.",
			refusal, confidence.NoRecalls)
		v.Findings, v.Brief, v.Caveats = append(v.Findings, finding), append(v.Brief, finding), append(v.Caveats, finding)
	}
	return err
}

// hold makes some recalls a model's default, if it has none or they are to replace its own. It reports what they cost, or returns why they cannot hold.
func (e *evaluation) hold(ctx context.Context, m *model.Model, wanted confidence.Recalls, replace bool, r *Report) (refusal, err error) {
	c, err := m.Present(ctx)
	if err != nil || c == nil || len(wanted) == 0 {
		return nil, err
	}
	if refusal = c.CheckRecalls(wanted); refusal != nil {
		return refusal, nil
	}
	if e.Run != nil && (replace || c.Recalls() == nil) {
		if err := m.SaveRecalls(ctx, c, wanted); err != nil {
			return nil, err
		}
	}
	refusal = c.UseRecalls(nil)
	r.Points = c.Points()
	return refusal, nil
}

// reach measures the student in a folder at the recalls of Config.MinRecall, on the held-out images.
func (e *evaluation) reach(ctx context.Context, folder storage.Bucket, r *Report) error {
	final, m, err := e.load(ctx, folder)
	if err != nil {
		return err
	}
	choice := inference.Choice{MinRecall: *e.MinRecall}
	own, err := final.Present(ctx)
	if err != nil || len(choice.MinRecall) == 0 && (own == nil || own.Recalls() == nil || choice.MinRecall != nil) {
		return err
	}
	c, err := m.Present(ctx)
	if err != nil {
		return err
	}
	if choice.MinRecall == nil {
		choice.MinRecall = own.Recalls()
	}
	if err := choice.Adjust(c); err != nil && *e.MinRecall != nil {
		return err
	} else if err != nil { // The verdict says that the default cannot hold.
		return nil
	}
	r.Points, e.network = c.Points(), "the student"
	d, numbers, err := e.commonImages(ctx)
	if err != nil || len(numbers) == 0 || d != e.test {
		return err
	}
	side, err := e.side(ctx, &model.Predictor{Model: m, Classifier: c}, d, numbers)
	if err == nil {
		r.Recalls = side.Profile().Recalls
	}
	return err
}

// auc returns that of a classifier for two classes on some images, or nil if it has other classes, or the images lack one.
func (e *evaluation) auc(c *model.Classifier, f model.Features) *float64 {
	var scores [2][]float32
	if len(c.Classes) != 2 || len(e.classes) != 2 {
		return nil
	}
	for i, label := range f.Labels {
		r := f.Result(i)
		z := c.RawLogits(r.Pooled, r.Logits)
		if e.classes[label] == c.Classes[0] {
			scores[0] = append(scores[0], float32(z[0]-z[1]))
		} else {
			scores[1] = append(scores[1], float32(z[0]-z[1]))
		}
	}
	if scores[0] == nil || scores[1] == nil {
		return nil
	}
	return new(confidence.AUC(scores[0], scores[1]))
}
