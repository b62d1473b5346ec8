package appearance

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"

	"pupil/augment"
	"pupil/internal/base/subset"
	"pupil/internal/data/matters"
)

// Change is one of a job's augmentations.
type Change struct {
	Of   matters.Set    // the property that the augmentation changes
	View augment.Config // only its operations count
}

// Confusion is a change that moves images into another class.
type Confusion struct {
	Of      matters.Set
	Classes [2]string

	// The shares of these classes' images that are taken for the other class, without the change and with it. Guessing gives 0.5.
	Plain, Changed float64
}

// Network gives the features of a trained network. They tell apart what the descriptors cannot, but take ten times as long.
type Network struct {
	View     augment.Config                          // its input's size, channels and normalisation
	Features func(view []float32) ([]float32, error) // is called from several goroutines
}

// The limits of the test; docs/views.md has the trials behind them.
const (
	harm         = 0.1 // by which a change must raise the error between two classes
	fewest       = 4   // images of a class
	firstRound   = 24  // images of each class, which double while the answer is in doubt
	lastRound    = 96
	fewClasses   = 3 // up to which all pairs are tested
	mostSuspects = 3 // pairs of classes that are tested for each change
)

// Confusions tests whether each change moves labelled images into another class, and returns those that do. network may be nil.
//
// A linear classifier learns to tell two classes apart in plain views, and judges each image without having learned it. A change confuses the classes
// if it clearly raises the errors.
func (s Sample) Confusions(ctx context.Context, found Findings, changes []Change, network *Network) (all []Confusion, err error) {
	classes := s.classes()
	pairs := len(classes) * (len(classes) - 1) / 2
	if pairs == 0 || !slices.ContainsFunc(classes, func(c class) bool { return trial{images: 2 * len(c.images)}.apart(pairs) }) {
		return nil, nil
	}
	if s.objects != nil { // a part that is cut out cannot show what a crop or a change of light does to the whole image
		changes = slices.DeleteFunc(slices.Clone(changes), func(c Change) bool { return c.Of != matters.Orientation })
	}
	v, err := newViewer(s, found, changes, network)
	if err != nil {
		return nil, err
	}
	for change := range changes {
		suspects, err := v.suspects(ctx, classes, change)
		if err != nil {
			return nil, err
		}
		for _, pair := range suspects {
			t, err := v.judge(ctx, pair, change, len(classes) <= fewClasses)
			if err != nil {
				return nil, err
			}
			if t.harmful() && t.apart(pairs) {
				all = append(all, Confusion{changes[change].Of, [2]string{pair[0].name, pair[1].name}, t.plain, t.changed})
				break
			}
		}
	}
	return all, nil
}

// Labelled reports whether the sample has classes that a change could confuse.
func (s Sample) Labelled() bool { return len(s.classes()) > 1 }

// class has the numbers of images in the dataset.
type class struct {
	name            string
	sampled, images []int // images begins with those that are sampled
}

// classes returns those of the sample that have enough images.
func (s Sample) classes() (classes []class) {
	sampled, others := map[int][]int{}, map[int][]int{}
	for number, label := range s.labels {
		if _, in := slices.BinarySearch(s.numbers, number); in {
			sampled[label] = append(sampled[label], number)
		} else {
			others[label] = append(others[label], number)
		}
	}
	for _, label := range slices.Sorted(maps.Keys(sampled)) {
		if own := sampled[label]; label >= 0 && len(own) >= fewest {
			first := subset.Spread(own, min(len(own), firstRound))
			rest := slices.DeleteFunc(slices.Concat(own, others[label]), func(image int) bool { return slices.Contains(first, image) })
			classes = append(classes, class{s.names[label], first, slices.Concat(first, subset.Spread(rest, min(len(rest), lastRound-len(first))))})
		}
	}
	return classes
}

// suspects returns the pairs of classes that a change seems to confuse most, by the descriptors of the sample.
func (v *viewer) suspects(ctx context.Context, classes []class, change int) (pairs [][2]class, err error) {
	var groups [][]int
	for _, c := range classes {
		groups = append(groups, c.sampled)
	}
	var plain, changed [][]float64
	if len(classes) > fewClasses {
		if plain, err = v.pairErrors(ctx, groups, noChange); err != nil {
			return nil, err
		}
		if changed, err = v.pairErrors(ctx, groups, change); err != nil {
			return nil, err
		}
	}
	type suspect struct {
		pair [2]class
		rise float64
	}
	var all []suspect
	for a := range classes {
		for b := a + 1; b < len(classes); b++ {
			s := suspect{[2]class{classes[a], classes[b]}, harm}
			if plain != nil { // a pair that is clear to begin with is the likelier one
				s.rise = changed[a][b] - 2*plain[a][b]
			}
			if s.rise >= harm/2 {
				all = append(all, s)
			}
		}
	}
	slices.SortStableFunc(all, func(a, b suspect) int { return cmp.Compare(b.rise, a.rise) })
	for _, s := range all[:min(len(all), mostSuspects)] {
		pairs = append(pairs, s.pair)
	}
	return pairs, nil
}

// trial is the errors between two classes.
type trial struct {
	images         int
	plain, changed float64
	deviation      float64 // the standard error of their difference
}

func (t trial) rise() float64 { return t.changed - t.plain }

// settled reports whether more images would hardly give another answer.
func (t trial) settled() bool { return math.Abs(t.rise()-harm) > 2*t.deviation }

func (t trial) harmful() bool { return t.rise() > max(harm, 3*t.deviation) }

// apart reports whether the plain views tell the classes apart more clearly than luck would for any of so many pairs, by Chernoff's bound.
func (t trial) apart(pairs int) bool {
	const luck = 0.02
	p := max(t.plain, 1e-9)
	information := math.Ln2 + p*math.Log(p) + (1-p)*math.Log(1-p) // nats for each image
	return float64(t.images)*information > math.Log(float64(pairs*(descriptors+1))/luck)
}

// judge tests a pair. Without a network, a change is harmful if it confuses every descriptor. With one, it is enough that it confuses a descriptor that
// tells the classes apart best, unless the network still does: the student starts from that network's features. Since these are slow, they are otherwise
// computed only in a thorough test of classes that no descriptor tells apart.
func (v *viewer) judge(ctx context.Context, pair [2]class, change int, thorough bool) (trial, error) {
	if v.network == nil {
		return v.settle(ctx, pair, change, descriptors, func(plain, changed [][]float64) trial { return compare(least(plain), least(changed)) })
	}
	t, err := v.settle(ctx, pair, change, descriptors, func(plain, changed [][]float64) (worst trial) {
		worst = compare(least(plain), least(changed))
		for kind := range plain {
			if t := compare(plain[kind], changed[kind]); t.plain <= mean(least(plain))+harm/2 && t.rise() > worst.rise() {
				worst = t
			}
		}
		return worst
	})
	if err != nil || !t.harmful() && (!thorough || t.plain <= harm) {
		return t, err
	}
	return v.settle(ctx, pair, change, ofNetwork+1, func(plain, changed [][]float64) trial { return compare(least(plain), changed[ofNetwork]) })
}

// settle repeats a trial of the first kinds of features with more images, until its answer is clear or the classes have no more.
func (v *viewer) settle(ctx context.Context, pair [2]class, change, kinds int, try func(plain, changed [][]float64) trial) (t trial, err error) {
	most := min(len(pair[0].images), len(pair[1].images))
	for n := min(firstRound, most); ; n = min(2*n, most) {
		images, plain, changed := slices.Concat(pair[0].images[:n], pair[1].images[:n]), make([][]float64, kinds), make([][]float64, kinds)
		for kind := range kinds {
			if plain[kind], changed[kind], err = v.imageErrors(ctx, images, change, kind); err != nil {
				return t, err
			}
		}
		if t = try(plain, changed); t.settled() || n == most {
			return t, nil
		}
	}
}

// least returns the errors of the kind of features that makes the fewest.
func least(byKind [][]float64) []float64 {
	return slices.MinFunc(byKind, func(a, b []float64) int { return cmp.Compare(mean(a), mean(b)) })
}

// compare sums up the same images' errors in plain and in changed views.
func compare(plain, changed []float64) trial {
	t, n := trial{images: len(plain), plain: min(mean(plain), 0.5), changed: min(mean(changed), 0.5)}, float64(len(plain))
	squares := 0.5 // so that a few images which happen to agree prove nothing
	for i := range plain {
		squares += math.Pow(changed[i]-plain[i]-t.rise(), 2)
	}
	t.deviation = math.Sqrt(squares) / n
	return t
}

func mean(values []float64) (m float64) {
	for _, v := range values {
		m += v
	}
	return m / float64(max(1, len(values)))
}
