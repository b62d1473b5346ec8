package comparison

import "math"

// This file estimates how far the difference between two models could be chance.

// A term reads one figure, with the number of images or objects that it rests on.
type term func(reading) (value float64, count int)

// estimate is a row in the making, whose figure is the mean of some terms.
type estimate struct {
	row   *Row
	terms []term

	sizes, squares float64 // the sums of the blocks' contributions, without their signs and squared
	spread         float64 // that of their squared distances from their shares of the whole difference
	blocks         int     // that have any of the row's images
}

// pair has the readings of the old and the new model for the same images.
type pair struct{ old, updated reading }

func (p pair) difference(t term) (difference float64, count int) {
	old, n := t(p.old)
	updated, m := t(p.updated)
	return updated - old, max(n, m)
}

// add takes the contribution of a block to the difference, given the readings with and without it. Where a term is a mean over images, that is the sum of
// the block's own differences, divided by the number of all images. For other terms it is the jackknife's pseudo-value, on the same scale.
func (e *estimate) add(all, rest pair) {
	var contribution, distance float64
	present := 0
	for _, t := range e.terms {
		whole, n := all.difference(t)
		part, m := rest.difference(t)
		contribution += (whole - float64(part*share(m, n))) / float64(len(e.terms))
		distance += (whole - part) * share(m, n) / float64(len(e.terms))
		present = max(present, min(1, n-m))
	}
	e.sizes, e.squares = e.sizes+math.Abs(contribution), e.squares+float64(contribution*contribution)
	e.spread, e.blocks = e.spread+float64(distance*distance), e.blocks+present
}

// margin is half the 95% interval of a difference. If the models are equally good, each block's contribution is as likely to have the other sign, so
// their squares add up to the variance. One typical contribution is added as a correction for continuity. For the accuracy on single images this is
// McNemar's test with Edwards' correction (1948).
//
// That variance grows with the difference itself. Once this is beyond chance, its margin therefore follows from how the blocks vary around it.
func (e *estimate) margin(difference float64) float64 {
	if e.sizes == 0 {
		return 0
	}
	step := e.squares / e.sizes
	chance := float64(1.96*math.Sqrt(e.squares)) + step
	if math.Abs(difference) <= chance {
		return chance
	}
	freedom := float64(max(1, e.blocks-1))
	return min(chance, float64((1.96+3/freedom)*math.Sqrt(e.spread*(freedom+1)/freedom))+step) // The first factor is close to Student's quantile.
}

// complete gives the estimates' rows their figures and margins.
func complete(estimates []*estimate, old, updated *sample, blocks int) {
	all := pair{old.without(none), updated.without(none)}
	for block := range blocks {
		rest := pair{old.without(block), updated.without(block)}
		for _, e := range estimates {
			e.add(all, rest)
		}
	}
	for _, e := range estimates {
		e.row.Old, e.row.New = mean(e.terms, all.old), mean(e.terms, all.updated)
		e.row.Margin = e.margin(e.row.New - e.row.Old)
	}
}

func mean(terms []term, r reading) (sum float64) {
	for _, t := range terms {
		value, _ := t(r)
		sum += value
	}
	return sum / float64(len(terms))
}

// each returns a term for each class.
func each(classes []string, of func(class string) term) (terms []term) {
	for _, class := range classes {
		terms = append(terms, of(class))
	}
	return terms
}

// valueOf is the task's measure for a class, in which a model that lacks the class has 0.
func valueOf(class string) term {
	return func(r reading) (float64, int) { return r.parts[class].Value, r.parts[class].Count }
}

func recallOf(class string) term {
	return func(r reading) (float64, int) {
		p := r.parts[class]
		return share(p.Found, p.Count), p.Count
	}
}

func falseAlarmsOf(class string) term {
	return func(r reading) (float64, int) {
		p := r.parts[class]
		return share(p.False, p.Others), p.Others
	}
}

// accuracyOn is the accuracy on the images of some classes.
func accuracyOn(classes []string) term {
	return func(r reading) (float64, int) {
		right, images := 0, 0
		for _, class := range classes {
			right, images = right+r.parts[class].Found, images+r.parts[class].Count
		}
		return share(right, images), images
	}
}

func aucOf(r reading) (float64, int) { return r.auc.Value, r.auc.Count }
