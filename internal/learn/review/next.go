package review

import (
	"context"
	"slices"

	"pupil/internal/base/random"
	"pupil/internal/base/subset"
	"pupil/internal/kernel/vector"
)

// MaxNext limits Options.Next.
const MaxNext = 2000

// poolSize limits the unlabelled images that next chooses from.
const poolSize = 5000

// next chooses images to label by greedy facility location: each choice brings the remaining images closest to a labelled one. Without labels this picks
// cluster centres. With labels, images are weighted by a head's uncertainty. The likely members of rare classes come before all these.
func (s *space) next(ctx context.Context, n int, unfit []bool, copies subset.Partition) ([]Finding, error) {
	if n == 0 {
		return nil, nil
	}
	var pool []int
	for _, part := range copies.Parts(subset.All(len(s.images))) {
		if !unfit[part[0]] && !slices.ContainsFunc(part, func(i int) bool { return s.images[i].Labelled() }) {
			pool = append(pool, part[0])
		}
	}
	n = min(n, len(pool))
	if n == 0 {
		return nil, nil
	}
	found, err := s.rare(ctx, pool, n-n/4) // the rest may show what the head cannot know
	if n -= len(found); n == 0 || err != nil {
		return found, err
	}
	var picked []int
	for _, f := range found {
		picked = append(picked, f.Images[0])
	}
	pool = slices.DeleteFunc(pool, func(i int) bool { return slices.Contains(picked, i) })
	pool = subset.Pick(pool, random.New(random.PurposeReview).Perm(len(pool))[:min(len(pool), poolSize)])
	uncertainty, guesses, err := s.uncertainty(ctx, pool)
	if err != nil {
		return nil, err
	}
	rows := s.vectors.Pick(pool).Copy(nil)
	c := coverage{cosines: make([]float32, len(pool)*len(pool)), weights: uncertainty, covered: make([]float32, len(pool))}
	s.vectors.Pick(pool).Products(rows, s.threads, func(i int, cosines []float32) { copy(c.row(i), cosines) })
	labelled := subset.Where(len(s.images), func(i int) bool { return s.images[i].Labelled() && !s.images[i].Test })
	s.vectors.Pick(append(subset.Spread(labelled, 4*poolSize), picked...)).Products(rows, 1, func(_ int, cosines []float32) { c.cover(cosines) })
	chosen, gains := c.choose(n)
	for k, at := range chosen {
		score := gains[k] / max(gains[0], 1e-9)
		found = append(found, Finding{Kind: Next, Images: []int{pool[at]}, Suggested: guesses[at], Score: score, Reason: "typical of many unlabelled images"})
	}
	return found, ctx.Err()
}

// rare returns up to n images of a pool that seem to be of rare classes. Each goes to the class that has the fewest images so far.
func (s *space) rare(ctx context.Context, pool []int, n int) (found []Finding, err error) {
	const skew = 3 // a class is rare if another has so many times its images
	counts, largest := make([]int, s.classes), 0
	for class, members := range s.members {
		counts[class], largest = len(members), max(largest, len(members))
	}
	isRare := func(class int) bool { return counts[class] > 0 && skew*counts[class] <= largest }
	classes := subset.Where(s.classes, isRare)
	if len(classes) == 0 || !s.semantic || s.judged != nil {
		return nil, nil
	}
	doubts, guesses, err := s.uncertainty(ctx, pool)
	if err != nil {
		return nil, err
	}
	likely := make([][]int, s.classes) // the surest first
	for _, at := range subset.Order(doubts) {
		likely[guesses[at]] = append(likely[guesses[at]], pool[at])
	}
	for len(found) < n {
		if classes = slices.DeleteFunc(classes, func(class int) bool { return len(likely[class]) == 0 || !isRare(class) }); len(classes) == 0 {
			break
		}
		class := slices.MinFunc(classes, func(a, b int) int { return counts[a] - counts[b] })
		found = append(found, Finding{Kind: Next, Images: likely[class][:1:1], Suggested: class, Score: 1, Reason: "probably of a rare class"})
		likely[class], counts[class] = likely[class][1:], counts[class]+1
	}
	return found, nil
}

// uncertainty returns a head's uncertainty about each image, from 0 to 1, and its predicted class. If no head can be fitted, these are 1 and -1.
func (s *space) uncertainty(ctx context.Context, pool []int) (uncertainty []float32, guesses []int, err error) {
	uncertainty, guesses = slices.Repeat([]float32{1}, len(pool)), slices.Repeat([]int{-1}, len(pool))
	if s.judged != nil {
		return subset.Pick(s.judged, pool), guesses, nil
	}
	if !s.semantic || !s.sortable() {
		return uncertainty, guesses, nil
	}
	h, err := s.fit(ctx, subset.All(len(s.images)))
	if err != nil {
		return nil, nil, err
	}
	h.Logits(s.vectors.Pick(pool), s.threads, func(at int, logits []float32) {
		p := vector.Convert[float64](logits)
		vector.Softmax(p)
		best := vector.Argmax(p)
		first := p[best]
		p[best] = 0
		doubt := 1 - (first - slices.Max(p))
		uncertainty[at], guesses[at] = float32(doubt*doubt), best
	})
	return uncertainty, guesses, nil
}

// coverage is how close the images of a pool are to chosen or labelled ones.
type coverage struct {
	cosines []float32 // [pool, pool]
	weights []float32
	covered []float32 // the largest cosine so far, at least 0
}

func (c *coverage) row(i int) []float32 { return c.cosines[i*len(c.covered):][:len(c.covered)] }

func (c *coverage) cover(cosines []float32) {
	for j, cosine := range cosines {
		c.covered[j] = max(c.covered[j], cosine)
	}
}

func (c *coverage) gain(i int) (sum float64) {
	for j, cosine := range c.row(i) {
		if more := cosine - c.covered[j]; more > 0 {
			sum += float64(more * c.weights[j])
		}
	}
	return sum
}

// choose returns n images and their gains. Gains never rise, so only the largest stale one has to be recomputed (Minoux 1978).
func (c *coverage) choose(n int) (chosen []int, gains []float64) {
	bounds := make([]float64, len(c.covered))
	for i := range bounds {
		bounds[i] = c.gain(i)
	}
	for len(chosen) < n {
		best := vector.Argmax(bounds)
		if gain := c.gain(best); gain < bounds[best] {
			bounds[best] = gain
			continue
		}
		chosen, gains = append(chosen, best), append(gains, bounds[best])
		c.cover(c.row(best))
		bounds[best] = -1
	}
	return chosen, gains
}
