package fewshot

import (
	"context"
	"math"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/kernel/vector"
)

// This file keeps a class from claiming the unlabelled images of a similar one. A head does that if the one has many more labels than the other, and
// the fit on the unlabelled images then makes it sure of its mistake.

// fitChecked is Fit for a problem with CheckClaims. It labels the images that the head has claimed for a wrong class, and fits it again.
func fitChecked(ctx context.Context, p Problem) (*Head, error) {
	const refits = 3
	p.CheckClaims, p.Labels = false, slices.Clone(p.Labels)
	s, err := newStandard(p)
	if err != nil {
		return nil, err
	}
	for round := 0; ; round++ {
		h, err := Fit(ctx, p)
		if err != nil || s == nil || round == refits || !s.returnClaims(h, p.Labels) {
			return h, err
		}
	}
}

// standard measures images against the labelled ones in a way that does not favour the classes with more labels. For two classes, an image's lead is
// its cosine to the centroid of the one, less that to the centroid of the other. A labelled image is left out of its own centroid, so its lead is like that
// of an unlabelled image of its class.
type standard struct {
	classes int
	cosines []float32 // [images, classes]
	members [][]int   // the labelled images of each class, or a sample of them
	pool    []int     // the unlabelled images
}

// newStandard returns nil if the problem lacks labelled or unlabelled images.
func newStandard(p Problem) (*standard, error) {
	const references = 4000
	known := slices.DeleteFunc(sample(p.Labels, p.Classes, references), func(image int) bool { return p.Labels[image] < 0 })
	s := &standard{classes: p.Classes, members: make([][]int, p.Classes), pool: subset.Where(len(p.Labels), func(i int) bool { return p.Labels[i] < 0 })}
	if len(known) == 0 || len(s.pool) == 0 {
		return nil, nil
	}
	rows, err := p.read(subset.Spread(subset.All(len(p.Labels)), references)) // the centre of the labelled images alone would lie in the largest class
	if err != nil {
		return nil, err
	}
	mean, scale := standardise(rows, p.Width, p.Second)
	if rows, err = p.read(known); err != nil {
		return nil, err
	}
	for row := range slices.Chunk(rows, p.Width) {
		direction(mean, scale)(row)
	}
	centroids, own, _ := centroidsOf(rows, subset.Pick(p.Labels, known), p.Classes)
	s.cosines = make([]float32, len(p.Labels)*p.Classes)
	err = p.batches(func(first int, rows vector.Rows) {
		rows.Map(direction(mean, scale)).Products(centroids, p.Threads, func(i int, cosines []float32) { copy(s.cosines[(first+i)*p.Classes:], cosines) })
	})
	for i, image := range known {
		label := p.Labels[image]
		s.members[label], s.cosines[image*p.Classes+label] = append(s.members[label], image), own[i]
	}
	return s, err
}

func (s *standard) lead(image, class, rival int) float64 {
	return float64(s.cosines[image*s.classes+class]) - float64(s.cosines[image*s.classes+rival])
}

// border returns the lead of a class below which an image is the rival's. That is halfway between their labelled images, but no further than the rival's
// own reach: labels from one series have a large lead, which other images of their class do not.
func (s *standard) border(class, rival int) float64 {
	const reach = 3 // standard deviations
	moments := func(images []int) (mean, deviation float64) {
		for _, image := range images {
			mean += s.lead(image, class, rival) / float64(len(images))
		}
		for _, image := range images {
			d := s.lead(image, class, rival) - mean
			deviation += float64(d*d) / float64(len(images)-1)
		}
		return mean, math.Sqrt(deviation)
	}
	own, _ := moments(s.members[class])
	other, deviation := moments(s.members[rival])
	return min((own+other)/2, other+float64(reach*deviation))
}

// outnumbers reports whether a class has half as many labels again as a rival that has enough to be measured. Other pairs are left to the head: if the
// unlabelled images are the hard ones, as those of a cascade are, many lie beyond a border without being claimed wrongly.
func (s *standard) outnumbers(class, rival int) bool {
	const fewest = 3
	return len(s.members[rival]) >= fewest && 2*len(s.members[class]) >= 3*len(s.members[rival])
}

// returnClaims gives a rival's label to the unlabelled images that a head has given to a class, but that lie beyond its border. It does so only if
// clearly more of them lie there than of the class's labelled images, since a head is otherwise the better judge. It reports whether it has labelled any.
func (s *standard) returnClaims(h *Head, labels []int) (changed bool) {
	claims, depths := make([][]int, s.classes), map[int]float64{}
	for _, image := range s.pool {
		if class := vector.Argmax(h.Answers[image*s.classes:][:s.classes]); labels[image] < 0 && !h.Strays[image] && class >= 0 {
			claims[class] = append(claims[class], image)
		}
	}
	for class, claimed := range claims {
		for rival := range s.classes {
			if len(claimed) == 0 || !s.outnumbers(class, rival) {
				continue
			}
			border := s.border(class, rival)
			beyond := func(images []int) []int {
				return slices.DeleteFunc(slices.Clone(images), func(image int) bool { return s.lead(image, class, rival) >= border })
			}
			wrong := beyond(claimed)
			if !clearlyMore(len(wrong), len(claimed), len(beyond(s.members[class])), len(s.members[class])) {
				continue
			}
			for _, image := range wrong {
				if depth := border - s.lead(image, class, rival); depth > depths[image] {
					labels[image], depths[image] = rival, depth
				}
			}
		}
	}
	return len(depths) > 0
}

// clearlyMore reports whether a of n is a larger share than b of m, by the z-test for two proportions.
func clearlyMore(a, n, b, m int) bool {
	const significant = 2 // standard errors
	pooled := float64(a+b) / float64(n+m)
	return float64(a)/float64(n)-float64(b)/float64(m) > significant*math.Sqrt(pooled*(1-pooled)*(1/float64(n)+1/float64(m)))
}
