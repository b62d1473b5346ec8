package review

import (
	"cmp"
	"context"
	"iter"
	"math"
	"slices"

	"pupil/internal/base/parallel"
	"pupil/internal/base/subset"
	"pupil/internal/data/duplicate"
	"pupil/internal/data/target"
)

const (
	mostCrops   = 40_000                 // only this many of the most similar pairs are searched for crops
	mostEdits   = duplicate.MostVersions // different files of one image; a longer chain of near copies is a clip
	mostTurned  = 32                     // likewise, if some of them are turned or mirrored
	seriesShare = 0.25                   // share of the images in series above which a random split overestimates accuracy
)

// link joins two images.
type link struct {
	a, b     int
	strength float32
	reason   string
}

// pair is a possible link, in less than a third of the memory.
type pair struct {
	a, b     int32
	strength float32
}

func newPair(i, j int, strength float32) pair {
	return pair{int32(min(i, j)), int32(max(i, j)), strength}
}

// linked returns links for the pairs that drop does not reject.
func linked(pairs []pair, reason string, drop func(pair) bool) (links []link) {
	for _, p := range slices.DeleteFunc(pairs, drop) {
		links = append(links, link{int(p.a), int(p.b), p.strength, reason})
	}
	return links
}

// joined returns a copy of p in which linked parts are merged.
func joined(p subset.Partition, links iter.Seq[link]) subset.Partition {
	p = slices.Clone(p)
	for l := range links {
		p.Join(l.a, l.b)
	}
	return p
}

// except filters links. They are streamed because an image in a series has one for each of its neighbours.
func except(drop func(link) bool, sources ...iter.Seq[link]) iter.Seq[link] {
	return func(yield func(link) bool) {
		for _, links := range sources {
			for l := range links {
				if !drop(l) && !yield(l) {
					return
				}
			}
		}
	}
}

// findGroups reports duplicates and series. It returns the partitions into duplicates and into [Report.Groups].
func (r reviewer) findGroups(ctx context.Context) (copies, groups subset.Partition, err error) {
	s, all := r.space, subset.All(len(r.space.images))
	filmed := s.clips()
	videos, sequences := joined(all, slices.Values(filmed)), slices.Concat(filmed, s.sequences())
	identical, frames, err := s.copies(ctx, videos, joined(all, slices.Values(sequences)))
	if err != nil {
		return nil, nil, err
	}
	copies = joined(all, slices.Values(identical))
	ties := except(func(l link) bool { return copies.Root(l.a) == copies.Root(l.b) }, slices.Values(sequences), s.scenes(), slices.Values(frames))
	series := joined(copies, ties)
	r.Findings = slices.Concat(r.Findings, describe(Duplicate, copies, slices.Values(identical)), describe(Series, series, ties))
	r.count(copies, series)
	groups = joined(copies, s.separable(series, ties))
	groups = joined(groups, s.separable(videos, slices.Values(filmed))) // also where all clips of a fixed camera are one series
	r.Groups = groups.Groups()
	return copies, groups, nil
}

// copies links the copies of each image. Frames of a clip are near copies too, and are returned apart.
func (s *space) copies(ctx context.Context, videos, clips subset.Partition) (copies, frames []link, err error) {
	copies = slices.Concat(s.identical(), s.named())
	files := joined(subset.All(len(s.images)), slices.Values(copies))
	turned, err := s.turned(ctx)
	if err == nil {
		err = s.findNeighbours(ctx) // which take much memory, and so come as late as they can
	}
	if err != nil {
		return nil, nil, err
	}
	edits, err := s.edits(ctx, files)
	if err != nil {
		return nil, nil, err
	}
	s.meter.finish()
	turned = slices.DeleteFunc(turned, func(l link) bool { return files.Root(l.a) == files.Root(l.b) })
	edits = append(edits, turned...)
	chains, lengths, turns := joined(files, slices.Values(edits)), make([]int, len(s.images)), map[int]int{}
	for i := range lengths {
		if files.Root(i) == i {
			lengths[chains.Root(i)]++
		}
	}
	for _, l := range turned {
		turns[chains.Root(l.a)]++
	}
	for _, l := range edits {
		chain := chains.Root(l.a)
		long := lengths[chain] > mostTurned || lengths[chain] > mostEdits+turns[chain]
		if long || videos.Root(l.a) == videos.Root(l.b) || clips.Root(l.a) == clips.Root(l.b) && l.strength < 0.995 {
			frames = append(frames, link{l.a, l.b, l.strength, "nearly the same pixels"})
		} else {
			copies = append(copies, l)
		}
	}
	return copies, frames, nil
}

// identical links images with the same bytes.
func (s *space) identical() (links []link) {
	sums := make([]string, len(s.images))
	for i, p := range s.images {
		sums[i] = p.Sum
	}
	for _, same := range duplicate.Identical(sums) {
		for _, i := range same[1:] {
			links = append(links, link{same[0], i, 1, "the same file"})
		}
	}
	return links
}

// edits links neighbours where one is a resized, recompressed, cropped, mirrored or brightened copy of the other. Features only show that two images are
// similar, so their pixels decide.
func (s *space) edits(ctx context.Context, files subset.Partition) ([]link, error) {
	const tried, similar = 3, 0.45
	pairs := make([]pair, 0, tried*len(s.images))
	for i, near := range s.neighbours {
		left := tried
		for _, n := range near {
			if j := int(n.Index); left > 0 && n.Cosine >= similar && files.Root(i) != files.Root(j) {
				pairs, left = append(pairs, newPair(i, j, n.Cosine)), left-1
			}
		}
	}
	slices.SortFunc(pairs, func(x, y pair) int { return cmp.Or(cmp.Compare(y.strength, x.strength), int(x.a-y.a), int(x.b-y.b)) })
	pairs = slices.Compact(pairs)
	crops := mostCrops
	if !s.semantic { // without features only slight crops are neighbours, and they sort first
		crops /= 10
	}
	advance := s.meter.stage(editsShare)
	err := parallel.ForContext(ctx, len(pairs), s.threads, func(i int) {
		defer advance(1 / float64(len(pairs)))
		crowded := s.inCrowd(link{a: int(pairs[i].a), b: int(pairs[i].b), strength: pairs[i].strength}) // whose pixels are alike too
		pairs[i].strength = 0
		if a, b := s.images[pairs[i].a].Pixels, s.images[pairs[i].b].Pixels; a != nil && b != nil && !a.Blank() && !b.Blank() {
			pairs[i].strength = min(duplicate.Likeness(new(a.thumbnail()), new(b.thumbnail()), i < crops), 0.999)
		}
		if crowded && pairs[i].strength < duplicate.Exact {
			pairs[i].strength = 0
		}
	})
	return linked(pairs, "resized, cropped or edited", func(l pair) bool {
		a, b := s.images[l.a], s.images[l.b]
		return l.strength < duplicate.Likely || l.strength < duplicate.Certain && (!s.semantic || a.Label != b.Label || a.Target != b.Target)
	}), err
}

// separable drops the links of any series that makes up nearly all of a class. Keeping it together would leave the class either untrained or untested.
func (s *space) separable(series subset.Partition, links iter.Seq[link]) iter.Seq[link] {
	tooLarge := map[int]bool{}
	targets := make([]string, len(s.images))
	for i, p := range s.images {
		targets[i] = p.Target
	}
	strata := append(target.Strata(targets), -1) // they stand in for classes
	for _, members := range slices.Concat(s.members, subset.ByClass(strata, slices.Max(strata)+1)) {
		for _, part := range series.Parts(members) {
			if len(part) > 1 && 5*len(part) > 4*len(members) {
				tooLarge[series.Root(part[0])] = true
			}
		}
	}
	return except(func(l link) bool { return tooLarge[series.Root(l.a)] }, links)
}

// describe returns a finding for each part that has links, with their mean strength as its score and the weakest one's reason.
func describe(kind Kind, p subset.Partition, links iter.Seq[link]) (found []Finding) {
	type tally struct {
		weakest    link
		sum, count float64
	}
	byRoot := map[int]tally{}
	for l := range links {
		t := byRoot[p.Root(l.a)]
		if t.count == 0 || l.strength < t.weakest.strength {
			t.weakest = l
		}
		byRoot[p.Root(l.a)] = tally{t.weakest, t.sum + float64(l.strength), t.count + 1}
	}
	for _, part := range p.Groups() {
		if t, ok := byRoot[part[0]]; ok {
			found = append(found, Finding{Kind: kind, Images: part, Suggested: -1, Score: min(max(t.sum/t.count, 0), 1), Reason: t.weakest.reason})
		}
	}
	return found
}

// count fills in InSeries and Leaked.
func (r reviewer) count(copies, series subset.Partition) {
	images, serial := r.space.images, 0
	for _, part := range series.Groups() {
		if slices.ContainsFunc(part, func(i int) bool { return copies.Root(i) != part[0] }) {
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
