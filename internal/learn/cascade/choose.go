package cascade

import (
	"fmt"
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

	Quick *Cost    // the mean, of the student after its quick student; nil: it has none
	Lead  *float64 // the teacher's in accuracy or skill; nil: not measured
	Curve *Curve   // nil: there can be no cascade
}

// Lead is that of Options for some trials, of which there must be at least one.
func Lead(trials []Trial) (mean float64) {
	for _, t := range trials {
		mean += t.weight() * (t.Teacher - t.Student) / float64(len(trials))
	}
	return mean
}

// Threshold is the cascade's: the most accurate one within a limit on the time, or else the cheapest that loses little. There must be a Curve.
func (o Options) Threshold() float64 {
	if o.Limit.Milliseconds == 0 {
		return o.Curve.cheapest()
	}
	return o.Curve.within((o.Limit.Milliseconds - o.Student.Milliseconds) / o.Teacher.Milliseconds)
}

// Both is the mean cost of a cascade whose teacher takes a share of the images.
func (o Options) Both(share float64) Cost {
	return Cost{o.Student.Milliseconds + share*o.Teacher.Milliseconds, o.Student.Megabytes + o.Teacher.Megabytes}
}

// exceeded names the limit that a cost is above, or returns "".
func (o Options) exceeded(c Cost) string {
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
	switch over := o.exceeded(o.Teacher); {
	case o.Lead != nil && *o.Lead <= Point:
		return Student, "the held-out images do not show that its teacher is clearly better"
	case over != "" && gain > Point && o.exceeded(both) == "":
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

// WithoutTeacher is Choose among the student alone and the student after its quick student, which must exist. A limit asks for the most accurate model.
func (o Options) WithoutTeacher() (model, reason string) {
	switch over := o.exceeded(o.Student); {
	case o.Limit == Cost{}:
		return Quick, QuickReason
	case over == "":
		return Student, "no model that is clearly more accurate is within the limits"
	case o.exceeded(*o.Quick) == "":
		return Quick, "it is the most accurate model within " + over
	default:
		return Quick, "no model is within " + over + ", and it comes nearest"
	}
}
