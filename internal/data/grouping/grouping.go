// Package grouping keeps the images of one patient, part or day together when some images are held out. A group is a name, and "" stands for an image
// that is on its own.
package grouping

import (
	"cmp"
	"crypto/sha256"
	"slices"

	"pupil/internal/base/subset"
)

// Join merges the parts of images that have the same group.
func Join(p subset.Partition, group func(image int) string) {
	first := map[string]int{}
	for i := range p {
		if at, met := first[group(i)]; met {
			p.Join(i, at)
		} else if group(i) != "" {
			first[group(i)] = i
		}
	}
}

// LeastMeasured is the fewest images of one kind that get a score of their own.
const LeastMeasured = 20

// Scarce reports whether a class has too few images to spare one, beside a largest class of so many. Where all classes are small, each has to.
func Scarce(images, largest int) bool {
	const fewest, skew = 5, 3
	return images < fewest && skew*images <= largest
}

// Unit is some images that are held out together or not at all.
type Unit struct {
	Strata []int  // of each image, such as its class; from 0
	Key    string // decides the order in which units are tried
	Stays  bool   // it must not be held out
}

// HoldOut chooses units with about a share of each stratum, beginning with the rarest. Each stratum keeps at least half of its images, or what the share
// leaves. With classes, the Scarce ones keep all, and the others give more where a class would else go unmeasured.
func HoldOut(units []Unit, share float64, classes bool) (held []bool) {
	t := newTally(units, share, classes)
	for _, stratum := range subset.Order(t.sizes) {
		for _, u := range t.having[stratum] {
			if t.taken[stratum] < t.wanted[stratum] && t.fits(u, t.near) {
				t.take(u)
			}
		}
	}
	for _, stratum := range subset.Order(t.sizes) { // whose groups may all be larger than its share
		spare := slices.DeleteFunc(slices.Clone(t.having[stratum]), func(u int) bool { return !t.fits(u, t.half) })
		if 2*t.taken[stratum] < t.wanted[stratum] && len(spare) > 0 {
			t.take(slices.MinFunc(spare, func(a, b int) int { return len(units[a].Strata) - len(units[b].Strata) }))
		}
	}
	if classes {
		t.measureAll()
	}
	return t.held
}

// measureAll gives each class that has no held-out image the unit that costs any class the least share of its images, short of all.
func (t *tally) measureAll() {
	cost := func(unit int) (most float64) {
		for stratum, n := range t.counts[unit] {
			most = max(most, float64(t.taken[stratum]+n)/float64(t.sizes[stratum]))
		}
		return most
	}
	for _, stratum := range subset.Order(t.sizes) {
		spare := slices.DeleteFunc(slices.Clone(t.having[stratum]), func(u int) bool { return !t.fits(u, t.allButOne) })
		if t.taken[stratum] == 0 && len(spare) > 0 {
			t.take(slices.MinFunc(spare, func(a, b int) int { return cmp.Compare(cost(a), cost(b)) }))
		}
	}
}

// tally is a hold-out in progress.
type tally struct {
	counts []map[int]int // of each unit's images, by stratum
	held   []bool

	// By stratum:
	having               [][]int // the units that may be held out, in random order
	sizes, wanted, taken []int
}

func newTally(units []Unit, share float64, classes bool) *tally {
	t, strata := &tally{counts: make([]map[int]int, len(units)), held: make([]bool, len(units))}, 1
	keys := make([]string, len(units))
	for u, unit := range units {
		sum := sha256.Sum256([]byte(unit.Key))
		keys[u], t.counts[u], strata = string(sum[:]), map[int]int{}, max(strata, slices.Max(unit.Strata)+1)
	}
	t.having, t.sizes, t.wanted, t.taken = make([][]int, strata), make([]int, strata), make([]int, strata), make([]int, strata)
	for _, u := range subset.Order(keys) {
		for _, stratum := range units[u].Strata {
			if t.counts[u][stratum] == 0 && !units[u].Stays {
				t.having[stratum] = append(t.having[stratum], u)
			}
			t.counts[u][stratum]++
			t.sizes[stratum]++
		}
	}
	for stratum, having := range t.having {
		LargeLast(having, func(u int) int { return t.counts[u][stratum] }, share)
	}
	largest := slices.Max(t.sizes)
	for stratum, n := range t.sizes {
		if n > 1 && (!classes || !Scarce(n, largest)) {
			t.wanted[stratum] = min(max(int(float64(share*float64(n))+0.5), 1), n-1)
		}
	}
	return t
}

// LargeLast moves to the end the groups that would make up too much of a held-out share of all their images, the largest last. A score is only as sure as
// its groups are many. The other groups keep their order, and the smaller half always do, so that the score is not just that of the smallest.
func LargeLast[Group any](groups []Group, size func(Group) int, share float64) {
	const parts = 10
	sizes, all := make([]int, len(groups)), 0
	for i, g := range groups {
		sizes[i] = size(g)
		all += sizes[i]
	}
	if slices.Sort(sizes); all == 0 {
		return
	}
	usual := max(sizes[(len(sizes)-1)/2], int(share*float64(all)/parts))
	slices.SortStableFunc(groups, func(a, b Group) int { return max(size(a), usual) - max(size(b), usual) })
}

// near, half and allButOne are limits on a stratum's held-out images.
func (t *tally) near(stratum int) int {
	return min(t.wanted[stratum]+max(t.wanted[stratum]/4, 1), t.half(stratum))
}

func (t *tally) half(stratum int) int {
	if t.wanted[stratum] == 0 {
		return 0
	}
	return max(t.sizes[stratum]/2, t.wanted[stratum])
}

func (t *tally) allButOne(stratum int) int {
	if t.wanted[stratum] == 0 {
		return 0
	}
	return t.sizes[stratum] - 1
}

func (t *tally) fits(unit int, limit func(stratum int) int) bool {
	for stratum, n := range t.counts[unit] {
		if t.taken[stratum]+n > limit(stratum) {
			return false
		}
	}
	return !t.held[unit]
}

func (t *tally) take(unit int) {
	t.held[unit] = true
	for stratum, n := range t.counts[unit] {
		t.taken[stratum] += n
	}
}

// Folds gives each image one of so many folds, the same to all of a group, so that each fold has about as many images of each label. An image with a
// negative label gets subset.Never. So does a group that has all images of a label, which nothing else could teach.
func Folds(groups []string, labels []int, folds int) []int {
	joined, sizes := subset.Partition(subset.All(len(groups))), map[int]int{}
	Join(joined, func(i int) string { return groups[i] })
	for _, label := range labels {
		sizes[label]++
	}
	parts := joined.Parts(subset.Where(len(labels), func(i int) bool { return labels[i] >= 0 }))
	slices.SortStableFunc(parts, func(a, b []int) int { return len(b) - len(a) })
	assigned, totals, counts := slices.Repeat([]int{subset.Never}, len(groups)), make([]int, folds), map[[2]int]int{}
	for _, part := range parts {
		own := map[int]int{}
		for _, i := range part {
			own[labels[i]]++
		}
		if slices.ContainsFunc(part, func(i int) bool { return own[labels[i]] == sizes[labels[i]] }) {
			continue
		}
		rarest := slices.MinFunc(subset.Pick(labels, part), func(a, b int) int { return sizes[a] - sizes[b] })
		fold := slices.MinFunc(subset.All(folds), func(a, b int) int {
			return cmp.Or(counts[[2]int{a, rarest}]-counts[[2]int{b, rarest}], totals[a]-totals[b])
		})
		for _, i := range part {
			assigned[i] = fold
			counts[[2]int{fold, labels[i]}]++
		}
		totals[fold] += len(part)
	}
	return assigned
}

// Turns is Folds for n images without classes. They take the folds in turn if groups is nil, or if all are in one.
func Turns(groups []string, n, folds int) []int {
	assigned := Folds(groups, make([]int, len(groups)), folds)
	if len(assigned) == 0 || assigned[0] == subset.Never {
		assigned = subset.All(n)
		for i := range assigned {
			assigned[i] %= folds
		}
	}
	return assigned
}

// Pick returns the groups of some images, or nil if groups is.
func Pick(groups []string, images []int) []string {
	if groups == nil {
		return nil
	}
	return subset.Pick(groups, images)
}
