package review

import (
	"cmp"
	"context"
	"math"
	"slices"
)

const (
	sameScene   = 0.85   // cosine from which on two images of a class show one scene
	mostCrops   = 40_000 // pairs, the most similar ones, in which crops are searched for
	mostEdits   = 6      // different files of one image; a longer chain of near copies is a clip
	seriesShare = 0.25   // share of the images in series from which on a random split flatters
)

// link joins two images.
type link struct {
	a, b     int
	strength float32
	reason   string
}

// partition is a union-find forest of images. A part's root is its first image.
type partition []int

func (p partition) root(i int) int {
	for p[i] != i {
		p[i] = p[p[i]]
		i = p[i]
	}
	return i
}

// with returns the partition in which linked parts are one.
func (p partition) with(links []link) partition {
	p = slices.Clone(p)
	for _, l := range links {
		a, b := p.root(l.a), p.root(l.b)
		p[max(a, b)] = min(a, b)
	}
	return p
}

// parts lists some images by their parts, in the order in which these first appear.
func (p partition) parts(images []int) (parts [][]int) {
	place := map[int]int{}
	for _, i := range images {
		at, known := place[p.root(i)]
		if !known {
			at, parts = len(parts), append(parts, nil)
			place[p.root(i)] = at
		}
		parts[at] = append(parts[at], i)
	}
	return parts
}

// findGroups reports duplicates and series. It returns the partitions into duplicates and into [Report.Groups].
func (r *Report) findGroups(ctx context.Context) (copies, groups partition, err error) {
	s, all := r.space, upTo(len(r.space.images))
	identical, sequences := s.identical(), s.sequences()
	files := partition(all).with(identical)
	edits, err := s.edits(ctx, files)
	if err != nil {
		return nil, nil, err
	}
	clips, chains, long := partition(all).with(sequences), files.with(edits), map[int]bool{}
	for _, part := range chains.parts(all) {
		long[part[0]] = len(files.parts(part)) > mostEdits
	}
	ties := slices.Concat(sequences, s.scenes())
	for _, l := range edits { // frames of a clip are near copies too
		if long[chains.root(l.a)] || clips.root(l.a) == clips.root(l.b) && l.strength < 0.995 {
			ties = append(ties, link{l.a, l.b, l.strength, "nearly the same pixels"})
		} else {
			identical = append(identical, l)
		}
	}
	copies = partition(all).with(identical)
	ties = slices.DeleteFunc(ties, func(l link) bool { return copies.root(l.a) == copies.root(l.b) })
	series := copies.with(ties)
	r.Findings = slices.Concat(r.Findings, describe(Duplicate, copies, identical), describe(Series, series, ties))
	r.count(copies, series)
	groups = copies.with(s.separable(series, ties))
	r.Groups = slices.DeleteFunc(groups.parts(all), func(part []int) bool { return len(part) == 1 })
	return copies, groups, nil
}

// identical links images with the same bytes.
func (s *space) identical() (links []link) {
	first := map[string]int{}
	for i, p := range s.images {
		if j, known := first[p.Sum]; known {
			links = append(links, link{j, i, 1, "the same file"})
		} else if p.Sum != "" {
			first[p.Sum] = i
		}
	}
	return links
}

// edits links the near neighbours of which one is a copy of the other: resized, saved again, cropped, mirrored or made lighter.
func (s *space) edits(ctx context.Context, files partition) ([]link, error) {
	const tried, similar = 3, 0.45
	var pairs []link
	for i, near := range s.neighbours {
		left := tried
		for _, n := range near {
			if j := int(n.image); left > 0 && n.cosine >= similar && files.root(i) != files.root(j) {
				pairs, left = append(pairs, link{min(i, j), max(i, j), n.cosine, "resized, cropped or edited"}), left-1
			}
		}
	}
	slices.SortFunc(pairs, func(x, y link) int { return cmp.Or(cmp.Compare(y.strength, x.strength), x.a-y.a, x.b-y.b) })
	pairs = slices.Compact(pairs)
	crops := mostCrops
	if !s.semantic { // pixels make neighbours of slight crops only, and those come early
		crops /= 10
	}
	err := s.parallel(ctx, len(pairs), func(i int, _ *scratch) {
		pairs[i].strength = min(likeness(s.images[pairs[i].a].Pixels, s.images[pairs[i].b].Pixels, i < crops), 0.999)
	})
	return slices.DeleteFunc(pairs, func(l link) bool {
		return l.strength < sameEdges || l.strength < certainMatch && (!s.semantic || s.images[l.a].Label != s.images[l.b].Label)
	}), err
}

// scenes links neighbours whose features are so similar that they show the same thing, unless their labels say otherwise.
func (s *space) scenes() (links []link) {
	for i, near := range s.neighbours {
		for _, n := range near {
			a, b := s.images[i].Label, s.images[n.image].Label
			if s.semantic && n.cosine >= sameScene && (a == b || a < 0 || b < 0) {
				links = append(links, link{i, int(n.image), n.cosine, "the same scene or object"})
			}
		}
	}
	return links
}

// separable drops the links of series that hold nearly all of a class: with these held out whole, the class could not be both learned and measured.
func (s *space) separable(series partition, links []link) []link {
	tooLarge := map[int]bool{}
	for _, members := range s.byClass()[:s.classes] {
		for _, part := range series.parts(members) {
			if len(part) > 1 && 5*len(part) > 4*len(members) {
				tooLarge[series.root(part[0])] = true
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(links), func(l link) bool { return tooLarge[series.root(l.a)] })
}

// describe makes a finding of each part that has links. Its score is their mean strength, and its reason that of the weakest.
func describe(kind Kind, p partition, links []link) (found []Finding) {
	byRoot := map[int][]link{}
	for _, l := range links {
		byRoot[p.root(l.a)] = append(byRoot[p.root(l.a)], l)
	}
	for _, part := range p.parts(upTo(len(p))) {
		if own := byRoot[part[0]]; own != nil {
			f := Finding{Kind: kind, Images: part, Suggested: -1}
			f.Reason = slices.MinFunc(own, func(a, b link) int { return cmp.Compare(a.strength, b.strength) }).reason
			for _, l := range own {
				f.Score += float64(l.strength)
			}
			f.Score = min(max(f.Score/float64(len(own)), 0), 1)
			found = append(found, f)
		}
	}
	return found
}

// count fills in InSeries and Leaked.
func (r *Report) count(copies, series partition) {
	images, serial := r.space.images, 0
	for _, part := range series.parts(upTo(len(images))) {
		if len(part) > 1 && len(copies.parts(part)) > 1 {
			serial += len(part)
		}
		tests := 0
		for _, i := range part {
			if images[i].Test {
				tests++
			}
		}
		if tests < len(part) {
			r.Leaked += tests
		}
	}
	sampled := float64(len(images)) / float64(len(images)+r.space.omitted) // in a sample, many images have lost the rest of their series
	r.InSeries = float64(serial) >= seriesShare*max(math.Sqrt(sampled), 1.0/3)*float64(len(images))
}
