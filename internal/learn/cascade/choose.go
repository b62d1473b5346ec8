package cascade

import (
	"cmp"
	"fmt"
	"slices"
)

// Cascade names the model that has both networks, beside Student and Teacher.
const Cascade = "cascade"

// Point is the accuracy that a dearer model must add to be worth its cost.
const Point = 0.01

// LeastImages is the fewest held-out images that can set a cascade's threshold.
const LeastImages = 20

// Cost is what a model takes, or may take. In a limit, 0 means any.
type Cost struct{ Milliseconds, Megabytes float64 }

// Options are the models that a run has, and the limits that the chosen one must keep.
type Options struct {
	Student, Teacher, Limit Cost

	Lead    *float64 // the teacher's in accuracy or skill; nil: not measured
	Curve   *Curve   // nil: there can be no cascade
	Lacking *float64 // what the student lacks of the accuracy that is wanted; nil: none is
}

// Lead is that of Options for some trials, of which there must be at least one.
func Lead(trials []Trial) (mean float64) {
	for _, t := range trials {
		mean += t.weight() * (t.Teacher - t.Student) / float64(len(trials))
	}
	return mean
}

// Threshold is the cascade's: the most accurate one within a limit on the time, or else the cheapest that loses little. A lower one will do if it gives the
// accuracy that is wanted. There must be a Curve.
func (o Options) Threshold() float64 { return o.threshold(o.Curve.cheapest()) }

// QuickerThreshold is Threshold for the options whose Student is a quick student, and whose Teacher is the student. Unless they ask for a time or an accuracy,
// the least sure tenth of the images goes on, since that mends most of the quick student's mistakes.
func (o Options) QuickerThreshold() float64 { return o.threshold(o.Curve.Gaps.Threshold(0.1)) }

func (o Options) threshold(usual float64) float64 {
	limited := o.Limit.Milliseconds > 0
	if limited {
		usual = o.Curve.within((o.Limit.Milliseconds - o.Student.Milliseconds) / o.Teacher.Milliseconds)
	}
	if o.Lacking != nil {
		if enough, found := o.Curve.reaching(*o.Lacking); found && (!limited || enough < usual) {
			return enough
		}
	}
	return usual
}

// Both is the mean cost of a cascade whose teacher takes a share of the images.
func (o Options) Both(share float64) Cost {
	return Cost{o.Student.Milliseconds + share*o.Teacher.Milliseconds, o.Student.Megabytes + o.Teacher.Megabytes}
}

// Exceeded names the limit that a cost is above, or returns "".
func (o Options) Exceeded(c Cost) string {
	if limit := o.Limit.Megabytes; limit > 0 && c.Megabytes > limit {
		return fmt.Sprintf("--max-mb %g", limit)
	} else if limit := o.Limit.Milliseconds; limit > 0 && c.Milliseconds > limit {
		return fmt.Sprintf("--max-ms %g", limit)
	}
	return ""
}

// Choose returns the most accurate model within the limits, or without any the cheapest that is within a Point of the most accurate. The student is enough
// unless its teacher is more than a Point ahead.
func (o Options) Choose() (model, reason string) {
	var both Cost
	var gain float64
	if o.Curve != nil {
		both, gain = o.Both(o.Curve.Gaps.Share(o.Threshold())), o.Curve.Gain(o.Threshold())
	}
	switch over := o.Exceeded(o.Teacher); {
	case o.Lead != nil && *o.Lead <= Point:
		return Student, "the held-out images do not show that its teacher is clearly better"
	case over != "" && gain > Point && o.Exceeded(both) == "":
		return Cascade, "it is the most accurate model within " + over
	case over != "":
		return Student, "no model that is clearly more accurate is within " + over
	case o.Lead == nil:
		return Teacher, "too few images are held out to compare the models, and a teacher is usually the more accurate"
	case o.Limit == Cost{} && gain > 0 && both.Milliseconds < o.Teacher.Milliseconds:
		return Cascade, "it is the cheapest model that should be within a point of the most accurate"
	}
	return Teacher, "it is the most accurate model"
}

// QuickReason says why the model with a quick student is chosen.
const QuickReason = "it is the cheapest model that should be within half a point of the student"

// Candidate is one of a run's models.
type Candidate struct {
	Model string
	Score float64 // on the held-out images; only Reaching looks at it
	Cost
}

// WithoutTeacher is Choose among the student and its faster forms, which come in the order of falling accuracy. A limit asks for the most accurate model.
func (o Options) WithoutTeacher(forms []Candidate) (model, reason string) {
	switch over, allowed := o.Exceeded(o.Student), o.allowed(forms); {
	case o.Limit == Cost{} && slices.ContainsFunc(forms, func(c Candidate) bool { return c.Model == Quick }):
		return Quick, QuickReason
	case o.Limit == Cost{}:
		return Student, "no faster model should be within half a point of it"
	case over == "":
		return Student, "no model that is clearly more accurate is within the limits"
	case len(allowed) > 0:
		return allowed[0].Model, "it is the most accurate model within " + over
	case o.Exceeded(Cost{Megabytes: o.Student.Megabytes}) != "":
		return Student, "no model is within " + over + ", and none is smaller"
	default:
		return slices.MinFunc(forms, byTime).Model, "no model is within " + over + ", and it comes nearest"
	}
}

// Reaching returns the fastest model within the limits that has some score, or else the most accurate one. Of equals it takes the first. If no model is within
// the limits, it returns "".
func (o Options) Reaching(all []Candidate, score float64) (model string, reached bool) {
	allowed := o.allowed(all)
	if enough := slices.DeleteFunc(slices.Clone(allowed), func(c Candidate) bool { return c.Score < score }); len(enough) > 0 {
		return slices.MinFunc(enough, byTime).Model, true
	} else if len(allowed) == 0 {
		return "", false
	}
	return slices.MaxFunc(allowed, func(a, b Candidate) int { return cmp.Compare(a.Score, b.Score) }).Model, false
}

func (o Options) allowed(all []Candidate) []Candidate {
	return slices.DeleteFunc(slices.Clone(all), func(c Candidate) bool { return o.Exceeded(c.Cost) != "" })
}

func byTime(a, b Candidate) int { return cmp.Compare(a.Milliseconds, b.Milliseconds) }
