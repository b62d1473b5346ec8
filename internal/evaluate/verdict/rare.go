package verdict

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"pupil/internal/base/plural"
	"pupil/internal/job/wire"
	"pupil/internal/learn/confidence"
)

const (
	rarer, scarcer = 2, 3 // times fewer labels, or held-out images, than the largest class make a class rare
	measurable     = 10   // held-out images of a class give its recall to about 25 points
)

// ByClass summarises the recalls of classes with so many training labels each, whose held-out images have a design effect. It returns nil if the
// classes are about equally frequent.
func ByClass(recalls []wire.Recall, labels []int, effect float64) *wire.ByClass {
	b := &wire.ByClass{}
	var sum, below, above float64 // the distances to the ends of each interval add in quadrature
	mostLabels := slices.Max(labels)
	mostHeld := slices.MaxFunc(recalls, func(a, b wire.Recall) int { return a.Of - b.Of }).Of
	for class, r := range recalls {
		if rarer*labels[class] < mostLabels || scarcer*r.Of < mostHeld {
			b.Rare = append(b.Rare, r)
		}
		if r.Of > 0 {
			b.Classes++
			sum += recall(r)
			low, high := confidence.Interval(recall(r), confidence.Worth(r.Of, effect))
			below, above = math.Hypot(below, recall(r)-low), math.Hypot(above, high-recall(r))
		}
	}
	if b.Rare == nil {
		return nil
	}
	slices.SortStableFunc(b.Rare, func(a, b wire.Recall) int { return cmp.Compare(recall(a), recall(b)) })
	if b.Classes > 1 {
		b.Mean, b.Margin = new(sum/float64(b.Classes)), max(below, above)/float64(b.Classes)
		b.Low, b.High = meanInterval(recalls, b.Rare, effect)
	}
	return b
}

// meanInterval is where the mean recall of all classes falls on a few hundred new images. The distances to the ends of each class's interval add in
// quadrature (Newcombe 1998). A class without held-out images may have any recall, and most likely has that of the rare classes.
func meanInterval(recalls, rare []wire.Recall, effect float64) (low, high float64) {
	usual := wire.Recall{Right: 1, Of: 2}
	for _, r := range rare {
		usual.Right, usual.Of = usual.Right+r.Right, usual.Of+r.Of
	}
	var sum, below, above float64
	each := max(1, fresh/len(recalls))
	for _, r := range recalls {
		share, least, most := recall(usual), 0.0, 1.0
		if r.Of > 0 {
			share = recall(r)
			least, most = confidence.Interval(share, max(1, confidence.Worth((r.Of*each+(r.Of+each)/2)/(r.Of+each), effect)))
		}
		sum, below, above = sum+share, math.Hypot(below, share-least), math.Hypot(above, most-share)
	}
	return (sum - below) / float64(len(recalls)), (sum + above) / float64(len(recalls))
}

func recall(r wire.Recall) float64 { return float64(r.Right) / float64(max(1, r.Of)) }

// beatsGuessing compares a classifier with one that ignores the image. Where classes are uneven it goes by their mean, since always naming the largest
// class has a high accuracy. decisive is false if the held-out images are too few to tell.
func beatsGuessing(c wire.Classifier, effect float64) (word string, decisive bool) {
	word = compare(*c.Accuracy, c.Images, *c.Guessing, math.MaxInt) // The accuracy of guessing is known exactly.
	b := c.ByClass
	switch {
	case word == better:
		return better, true
	case b == nil:
		return word, compare(1, c.Images, *c.Guessing, math.MaxInt) == better
	case b.Classes-len(b.Rare) < 2 && !slices.ContainsFunc(b.Rare, func(r wire.Recall) bool { return r.Of >= measurable }) || b.Mean == nil:
		return alike, false
	case *b.Mean-b.Margin > 1/float64(b.Classes):
		return better, true
	}
	return alike, *b.Mean-b.Margin/math.Sqrt(max(1, effect)) <= 1/float64(b.Classes) // The tie is not decisive if it is only due to too few groups.
}

// rareClasses reports the mean over classes, and the rare ones by name.
func rareClasses(c wire.Classifier, effect float64) (out []string) {
	b := c.ByClass
	if b == nil {
		return nil
	}
	if b.Leads {
		low, high := Interval(deref(c.Accuracy), c.Images, effect)
		out = append(out, fmt.Sprintf("The classes are uneven, and the student has learned to find all equally well. Where they are as frequent as in training, "+
			"expect an accuracy of %s to %s, and more with --prior labels.", percent(low), percent(high)))
	} else if b.Mean != nil {
		out = append(out, fmt.Sprintf("The classes are uneven, so go by the mean over classes: %s (± %s), where guessing gets %s.",
			percent(*b.Mean), plural.Count(Points(b.Margin), "point"), percent(1/float64(b.Classes))))
	}
	var measured, unmeasured []string
	for _, r := range b.Rare {
		switch text := fmt.Sprintf("%s (%d of %d right)", Plain(r.Class), r.Right, r.Of); {
		case r.Of >= measurable:
			measured = append(measured, text)
		case r.Of > 0:
			unmeasured = append(unmeasured, text)
		default:
			unmeasured = append(unmeasured, Plain(r.Class)+" (none held out)")
		}
	}
	if measured != nil {
		out = append(out, "Rare: "+shortList(measured)+".")
	}
	if unmeasured != nil {
		out = append(out, fmt.Sprintf("Too rare to measure: %s. That takes at least %d held-out images of a class, so more images of these would help most.",
			shortList(unmeasured), measurable))
	}
	return out
}

// moreOfRare is the advice for rare classes that are unmeasured or often missed; "" if there are none.
func moreOfRare(b *wire.ByClass) string {
	var names []string
	for i := 0; b != nil && i < len(b.Rare); i++ {
		if r := b.Rare[i]; r.Of < measurable || recall(r) < 0.8 {
			names = append(names, Plain(r.Class))
		}
	}
	if names == nil {
		return ""
	}
	return "Add images of " + shortList(names) + "."
}

// shortList is list for the first few of many parts.
func shortList(parts []string) string {
	const most = 5
	if len(parts) > most {
		parts = append(parts[:most:most], fmt.Sprintf("%d more", len(parts)-most))
	}
	return list(parts)
}
