package review

import (
	"context"
	"math"
	"slices"

	"pupil/internal/base/random"
	"pupil/internal/kernel"
)

// MaxNext is the most images that are chosen for labelling at once.
const MaxNext = 2000

// poolSize bounds the unlabelled images that are chosen from, and the labelled ones that they are compared with.
const poolSize = 5000

// next chooses unlabelled images one by one, each time the one that brings the others closest to a labelled image: greedy facility location.
// Without labels these are the centres of clusters. With labels, images count by how uncertain a head is of them.
func (s *space) next(ctx context.Context, n int, unfit []bool, copies partition) ([]Finding, error) {
	var pool []int
	for _, part := range copies.parts(upTo(len(s.images))) {
		if !unfit[part[0]] && !slices.ContainsFunc(part, func(i int) bool { return s.images[i].Label >= 0 }) {
			pool = append(pool, part[0])
		}
	}
	if n = min(n, len(pool)); n == 0 {
		return nil, nil
	}
	order := random.New(random.PurposeReview).Perm(len(pool))[:min(len(pool), poolSize)]
	for i, at := range order {
		order[i] = pool[at]
	}
	pool = order
	uncertainty, guesses, err := s.uncertainty(ctx, pool)
	if err != nil {
		return nil, err
	}
	rows, ws := s.rows(nil, pool), new(kernel.Workspace)
	c := coverage{cosines: s.products(nil, rows, rows, ws), weights: uncertainty, covered: make([]float32, len(pool))}
	labelled := slices.DeleteFunc(upTo(len(s.images)), func(i int) bool { return s.images[i].Label < 0 || s.images[i].Test })
	var cosines []float32
	for some := range slices.Chunk(spread(labelled, 4*poolSize), 256) {
		cosines = s.products(cosines, s.rows(nil, some), rows, ws)
		for row := range slices.Chunk(cosines, len(pool)) {
			c.cover(row)
		}
	}
	found := make([]Finding, n)
	chosen, gains := c.choose(n)
	for k, at := range chosen {
		found[k] = Finding{Kind: Next, Images: []int{pool[at]}, Suggested: guesses[at], Score: gains[k] / max(gains[0], 1e-9), Reason: "typical of many unlabelled images"}
	}
	return found, ctx.Err()
}

// uncertainty returns how uncertain a head is of each image, from 0 to 1, and its answer. Without a head all are 1 and -1.
func (s *space) uncertainty(ctx context.Context, pool []int) (uncertainty []float32, guesses []int, err error) {
	uncertainty, guesses = slices.Repeat([]float32{1}, len(pool)), slices.Repeat([]int{-1}, len(pool))
	if !s.semantic || !s.sortable() {
		return uncertainty, guesses, nil
	}
	h, err := s.fit(ctx, func(int) bool { return true })
	if err != nil {
		return nil, nil, err
	}
	place := make(map[int]int, len(pool))
	for at, i := range pool {
		place[i] = at
	}
	return uncertainty, guesses, s.predict(ctx, h, pool, func(i int, logits []float32) {
		best, second, sum := argmax(logits), 0.0, 0.0
		for k, logit := range logits {
			p := math.Exp(float64(logit - logits[best]))
			sum += p
			if k != best {
				second = max(second, p)
			}
		}
		margin := (1 - second) / sum
		uncertainty[place[i]], guesses[place[i]] = float32((1-margin)*(1-margin)), best
	})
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

// choose returns n images and what each has gained. Gains only fall, so only the largest of the old ones needs computing again (Minoux 1978).
func (c *coverage) choose(n int) (chosen []int, gains []float64) {
	bounds := make([]float64, len(c.covered))
	for i := range bounds {
		bounds[i] = c.gain(i)
	}
	for len(chosen) < n {
		best := 0
		for i, bound := range bounds {
			if bound > bounds[best] {
				best = i
			}
		}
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
