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
	contribution := 0.0
	for _, t := range e.terms {
		whole, n := all.difference(t)
		part, m := rest.difference(t)
		contribution += (whole - float64(part*share(m, n))) / float64(len(e.terms))
	}
	e.sizes, e.squares = e.sizes+math.Abs(contribution), e.squares+float64(contribution*contribution)
}

// margin is half the 95% interval of the difference. If the models are equally good, each block's contribution is as likely to have the other sign, so
// their squares add up to the variance. One typical contribution is added as a correction for continuity. For the accuracy on single images this is
// McNemar's test with Edwards' correction (1948), and for groups it is that of Durkalski et al. (2003), weighted by their sizes.
func (e *estimate) margin() float64 {
	if e.sizes == 0 {
		return 0
	}
	return float64(1.96*math.Sqrt(e.squares)) + e.squares/e.sizes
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
		e.row.Old, e.row.New, e.row.Margin = mean(e.terms, all.old), mean(e.terms, all.updated), e.margin()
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
