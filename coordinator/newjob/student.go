package newjob

import (
	"context"
	"fmt"
	"strings"

	"pupil/coordinator/recipe"
	"pupil/internal/models/stock"
)

// student is the network to train.
type student struct {
	start   *recipe.Model // nil: it starts from random weights
	small   bool          // speed is worth some accuracy
	maxSize int           // pixels of its input; 0: any number

	integer, budgeted, knows, gentle bool // as in recipe.Requirements
}

// chooseStudent takes the cut teacher or the user's student, or else the first stock student that is available. If none is, a job without limits starts from random weights.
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
	var missing []string
	for i, weights := range all {
		if chosen.start, err = p.models.fetch(ctx, "the student's weights", weights); ctx.Err() != nil {
			return chosen, ctx.Err()
		} else if err != nil {
			missing = append(missing, weights.Name)
			continue
		}
		if chosen.start.Stock = true; p.limited() {
			chosen.maxSize = p.adopt(s.shortlist[i])
		}
		if len(missing) > 0 {
			p.warn("the student starts from %s, since %s cannot be downloaded from the hub", weights.Name, strings.Join(missing, " and "))
		}
		return chosen, nil
	}
	if p.limited() || p.budgeted() {
		return chosen, fmt.Errorf("no student within the limits can be downloaded: %w; %s", err, offlineAdvice("--start-from", all[0]))
	}
	p.fallBack("the student starts from random weights: %v. With a few thousand photographs or fewer, that costs 10 points of accuracy or more. For pretrained "+
		"weights, %s", err, offlineAdvice("--start-from", all[0]))
	return chosen, nil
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
