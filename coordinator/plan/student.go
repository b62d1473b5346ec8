package plan

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"pupil/coordinator/plan/recipe"
	"pupil/coordinator/plan/threshold"
	"pupil/internal/base/plural"
	"pupil/internal/base/usage"
	"pupil/internal/data/classname"
	"pupil/internal/net/anchor"
	"pupil/internal/net/arch"
	"pupil/internal/teach/dryrun"
	"pupil/internal/zoo/stock"
)

// student is the network to train.
type student struct {
	start   *recipe.Model // nil: it starts from random weights
	small   bool          // speed is worth some accuracy
	maxSize int           // pixels of its input; 0: any number

	integer, budgeted, knows, gentle bool // as in recipe.Requirements
}

// chooseStudent takes the cut teacher or the user's student, or else the first stock student that is available.
func (p planner) chooseStudent(ctx context.Context, d draft) (_ student, err error) {
	s := d.survey
	if s.uncut != nil {
		if cut, err := p.shrinkTeacher(ctx, d); cut.start != nil || err != nil {
			return cut, err
		}
	}
	chosen := student{start: s.start, small: p.Small}
	if s.start != nil || p.Start == None {
		if s.shortlist != nil {
			chosen.maxSize = p.adopt(s.shortlist[0])
		}
		return chosen, nil
	}
	if p.suitsDetector(d) {
		chosen.start, err = p.models.fetchDetector(ctx)
	}
	if chosen.start != nil || err != nil || p.limited() && d.traits().Detected { // limitDetector refuses limits without YOLOX
		return chosen, err
	}
	all := p.students(s.shortlist)
	const usual = 450e6 // bytes that the smallest job for stock.LargeStudent takes, with the coordinator
	if memory := d.asked.Memory; memory > 0 && memory < usual && !p.Small && !p.limited() && !p.budgeted() {
		p.warn("to fit into %s of memory, the student is that of --small", plural.Bytes(memory))
		chosen.small, all = true, Config{Small: true}.students(nil)
	}
	var first error // why the best student is missing
	for i, weights := range all {
		if chosen.start, err = p.models.fetch(ctx, "the student's weights", weights); ctx.Err() != nil {
			return chosen, ctx.Err()
		} else if err != nil {
			first = cmp.Or(first, err)
			continue
		}
		if chosen.start.Stock = true; p.limited() {
			var fitted candidate
			if chosen.start, fitted, err = p.cutToLimit(ctx, d, chosen.start, s.shortlist[i]); err != nil {
				return chosen, fmt.Errorf("cut %s: %w", s.shortlist[i].network.Architecture, err)
			}
			chosen.maxSize = p.adopt(fitted)
		}
		if first != nil {
			p.fallBack("the student starts from %s, since %s cannot be downloaded: %v", weights.Name, all[0].Name, first)
		}
		return chosen, nil
	}
	if p.limited() || p.budgeted() {
		return chosen, fmt.Errorf("no student within the limits can be downloaded: %w; %s", first, offlineAdvice("--start-from", all[0]))
	}
	if d.asked.Overrides.Sets("student.init", "student.architecture") { // The job would not have started from them.
		return chosen, nil
	}
	return chosen, fmt.Errorf("the student's pretrained weights cannot be downloaded: %w%s. --start-from none does without them, "+
		"which costs 10 points of accuracy or more with a few thousand photographs", first, orCopy(first, "--start-from", all[0]))
}

// students lists the stock students that suit the flags, in order of preference.
func (c Config) students(shortlist []candidate) (all []stock.Model) {
	switch {
	case c.limited():
		for _, c := range shortlist {
			all = append(all, c.weights)
		}
		return all
	case c.budgeted():
		return stock.ForChips
	case c.Small:
		return append([]stock.Model{stock.SmallStudent}, stock.Students...)
	}
	return stock.Students
}

func (s student) yolox() bool { return s.start != nil && arch.IsDetector(s.start.Architecture) }

// suitsDetector reports whether a job can start from stock.Detector, which does not run in integers.
func (p planner) suitsDetector(d draft) bool {
	return d.traits().Detected && !p.Integer && !p.budgeted()
}

// detectorPatience is how long the download of stock.Detector may stall.
const detectorPatience = 5 * time.Second

// fetchDetector opens stock.Detector. If that cannot be downloaded, it says what the job loses, and returns nil.
func (l *library) fetchDetector(ctx context.Context) (*recipe.Model, error) {
	const role = "the student's weights"
	s, resume := stock.Detector, l.budget.pause()
	err := stock.FetchDetector(ctx, detectorPatience, func() { l.announce(role, s.Name, s) })
	if resume(); err == nil {
		return l.open(ctx, role, s.Name, startFolder)
	}
	if ctx.Err() == nil {
		l.missing = append(l.missing, s.Name)
		l.fallBack("the student will be larger and its boxes looser, since %s cannot be downloaded: %v. To start from it, get %[1]s.onnx from "+
			"https://github.com/Megvii-BaseDetection/YOLOX/releases, and pass it to --start-from", s.Name, err)
	}
	return nil, ctx.Err()
}

// tryStart finds out whether a detector's start knows all the classes, and how well. Without annotations to say otherwise, it is taken to be good.
// An update is compared with its start in another way.
func (p planner) tryStart(ctx context.Context, d draft) (student, error) {
	s := d.student
	unknown := func(class string) bool { return classname.Index(s.start.Classes, class) < 0 }
	if !s.yolox() || d.survey.update != nil || slices.ContainsFunc(d.split.classes, unknown) {
		return s, nil
	}
	score, err := dryrun.ScoreDetector(ctx, p.work.place(s.start), d.split.train.data)
	if err != nil {
		return s, fmt.Errorf("score the student's start: %w", err)
	}
	s.knows, s.gentle = true, score.Images == 0 || score.Value >= threshold.GoodStart
	found := "the student's start knows these classes"
	if score.Images > 0 {
		found += fmt.Sprintf(", and has %s on %s", score.Figure, plural.Count(score.Images, "annotated image"))
	}
	if s.gentle {
		found += ", so training is gentle"
	}
	p.explain(found)
	return s, nil
}

// limitDetector holds a student for boxes to --max-ms and --max-mb. Its time depends on the proportions of the images.
func (p planner) limitDetector(d draft) (student, error) {
	s := d.student
	if !p.limited() || !d.traits().Detected {
		return s, nil
	}
	if !s.yolox() {
		return s, usage.Errorf("--max-ms and --max-mb apply to %s only if the student starts from YOLOX, and this one does not; use --small instead", d.survey.task)
	}
	classes := d.split.classes
	l := limits{p.MaxMilliseconds, p.MaxMegabytes, func(n dryrun.Student) (float64, error) {
		return n.SceneMilliseconds(d.survey.task, classes, d.views.Frame.Aspect)
	}}
	c, err := l.resized(dryrun.Student{
		Architecture: s.start.Architecture, Width: s.start.Width, Channels: s.start.Channels, Size: leastInput,
		Decoder: anchor.PyramidStride, Outputs: anchor.Pyramid.Channels(len(classes)),
	}, min(max(d.views.Side, mostInput), arch.MaxSize))
	if err == nil && !l.allow(c) {
		return s, usage.Mark(l.refusal(c))
	} else if err == nil {
		s.maxSize = p.adopt(c)
	}
	return s, err
}
