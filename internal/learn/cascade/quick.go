package cascade

import (
	"cmp"
	"math"
	"slices"
	"sort"

	"pupil/internal/kernel/vector"
)

// This file has the rule by which a quick student passes images on to the student. It compares the two networks' answers, so it needs no labels.

// Quick names the first stage of a cascade, and the model in which that stage answers before the student.
const Quick = "quick"

// QuickFile holds a quick student, in the folder of a run or of its best model.
const QuickFile = "quick.safetensors"

const (
	// LeastQuickImages is the fewest held-out images that can set a quick student's threshold.
	LeastQuickImages = 40

	// LeastQuickSize is the smallest input of a student that has a quick one. Below it, decoding an image takes about as long as the network.
	LeastQuickSize = 160

	// MostPassed is the largest share of the images that a quick student may pass on. It takes up to three tenths of the student's time, so it then saves a fifth.
	MostPassed = 0.5
)

// The shares of new images that may get another answer than the student's.
const (
	mostChanged        = Point / 2
	mostChangedOfClass = 2 * Point
)

// Glance has both networks' logits for an image, with any bias.
type Glance struct {
	Quick, Student []float32
	Novel          bool // The quick student passes it on whatever its gap.
}

// drop is by how much the lead of the quick student's answer is smaller in the student's logits. The answers differ if it exceeds the quick student's Gap.
func (g Glance) drop() float64 {
	best := vector.Argmax(g.Quick)
	return Gap(g.Quick) - float64(g.Student[best]-g.Student[rival(g.Student, best)])
}

// rival returns the class with the largest logit beside one.
func rival(logits []float32, class int) int {
	others := slices.Clone(logits)
	others[class] = float32(math.Inf(-1))
	return vector.Argmax(others)
}

// QuickThreshold returns the least gap at which a quick student may answer. There must be some held-out images; the learned ones are optional.
//
// The learned images are too easy to estimate chances from, but they show where the quick student is blind to a class that is too rare to be held out.
func QuickThreshold(held, learned []Glance) float64 {
	const (
		covered = 0.9 // of the drops' sizes, so that the threshold still holds where a prior has moved the boundaries
		passed  = 0.2 // of the held-out images at least, which costs little time and leaves room for later images that are harder
	)
	drops := dropsOf(held)
	var sizes, gaps []float64
	for i, g := range held {
		sizes, gaps = append(sizes, math.Abs(drops[i])), append(gaps, Gap(g.Quick))
	}
	slices.Sort(sizes)
	slices.Sort(gaps)
	return max(sizes[int(covered*float64(len(sizes)))], Gaps(gaps).Threshold(passed), firstUnsafe(held, drops.expected), firstUnsafe(learned, observed))
}

// Suffices reports whether the quicker network could answer all images alone, by the same limits on changed answers.
func Suffices(held []Glance) bool {
	return firstUnsafe(held, dropsOf(held).expected) == 0 && firstUnsafe(held, observed) == 0
}

// drops are those of the held-out images in ascending order, enlarged by two standard errors of their scale.
//
// A hundred images show hardly any changed answers, but each shows how far the student's logits fall from the quick student's. An image's chance of another
// answer is therefore taken as the share of all drops that exceed its gap.
type drops []float64

func dropsOf(held []Glance) (all drops) {
	for _, g := range held {
		all = append(all, g.drop()*(1+2/math.Sqrt(float64(len(held)))))
	}
	slices.Sort(all)
	return all
}

// expected says which class an image may be lost to, and how probably.
func (d drops) expected(g Glance) (class int, chance float64) {
	return rival(g.Quick, vector.Argmax(g.Quick)), 1 - float64(sort.SearchFloat64s(d, Gap(g.Quick)))/float64(len(d))
}

// observed is expected for what has really happened to the image.
func observed(g Glance) (class int, chance float64) {
	if class = vector.Argmax(g.Student); class != vector.Argmax(g.Quick) {
		chance = 1
	}
	return class, chance
}

// firstUnsafe lets the quick student answer ever less certain images, and returns a threshold just above the gap at which too many answers would change, of
// all images or of those that the student gives one class. It returns 0 if that never happens.
func firstUnsafe(images []Glance, risk func(Glance) (class int, chance float64)) float64 {
	const margin = 1.001
	members, lost, all := map[int]float64{}, map[int]float64{}, 0.0
	for _, g := range images {
		members[vector.Argmax(g.Student)]++
	}
	for _, g := range slices.SortedStableFunc(slices.Values(images), func(a, b Glance) int { return cmp.Compare(Gap(b.Quick), Gap(a.Quick)) }) {
		if g.Novel {
			continue
		}
		class, chance := risk(g)
		lost[class] += chance
		if all += chance; all > mostChanged*float64(len(images)) || lost[class] > mostChangedOfClass*max(1, members[class]) {
			return margin * Gap(g.Quick)
		}
	}
	return 0
}
