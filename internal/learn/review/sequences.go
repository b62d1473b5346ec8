package review

import (
	"cmp"
	"path"
	"slices"
	"strings"
	"time"

	"pupil/internal/base/subset"
	"pupil/internal/data/duplicate"
	"pupil/internal/data/framename"
	"pupil/internal/kernel/vector"
)

// Names and times only suggest a series: IMG_0041 follows IMG_0040 whatever they show. So they lower the required similarity. Distances
// (1 - cosine) are given as shares of the mean distance within the class.
const (
	numberedApart = 0.3 // neighbours by name, with no other sign of a series
	clipApart     = 0.6 // most neighbours of a clip
	burstApart    = 0.8 // images taken within a burst
	sessionApart  = 0.4 // images taken within a session

	burst   = 2 * time.Second
	session = time.Minute
)

// sequences links similar images that are consecutive by name or time.
func (s *space) sequences() (links []link) {
	unlabelled := subset.Where(len(s.images), func(i int) bool { return s.images[i].Label < 0 })
	for _, members := range append(slices.Clip(s.members), unlabelled) {
		mean := s.vectors.Pick(members).Mean()
		usual := (1 - vector.Dot32(mean, mean)) * float32(len(members)) / float32(max(1, len(members)-1))
		within := func(l link, share float32) bool { return 1-l.strength <= share*usual }
		runs := s.runs(members)
		distant := s.distant(runs)
		chance := func(share float32) float64 {
			return float64(len(subset.Where(len(distant), func(i int) bool { return within(distant[i], share) }))) / float64(max(1, len(distant)))
		}
		by := luck{clip: chance(clipApart), numbered: chance(numberedApart)}
		for _, run := range runs {
			links = append(links, s.linkRun(run, len(members), within, by)...)
		}
		timed := slices.DeleteFunc(slices.Clone(members), func(i int) bool { return s.images[i].Taken.IsZero() })
		slices.SortStableFunc(timed, func(a, b int) int { return s.images[a].Taken.Compare(s.images[b].Taken) })
		for _, l := range s.chain(timed, "taken one after the other") {
			if gap := s.images[l.b].Taken.Sub(s.images[l.a].Taken); gap <= burst && within(l, burstApart) || gap <= session && within(l, sessionApart) {
				links = append(links, l)
			}
		}
	}
	return links
}

// clips links the frames that were taken from one video, however little they look alike.
func (s *space) clips() (links []link) {
	type scope struct {
		label int
		test  bool
	}
	for _, frames := range framename.Clips(len(s.images), func(i int) (string, scope) { return s.images[i].Name, scope{s.images[i].Label, s.images[i].Test} }) {
		links = append(links, s.chain(frames, "frames of one clip")...)
	}
	return links
}

// chain links each image with the next.
func (s *space) chain(images []int, reason string) (links []link) {
	if len(images) < 2 {
		return nil
	}
	links = make([]link, 0, len(images)-1)
	previous := make([]float32, s.vectors.Width)
	for i, row := range s.vectors.Pick(images).All {
		if i > 0 {
			links = append(links, link{images[i-1], images[i], vector.Dot32(previous, row), reason})
		}
		copy(previous, row)
	}
	return links
}

// luck holds the shares of a class's unrelated pairs of images that are within clipApart and numberedApart. Consecutive names must do better.
type luck struct{ clip, numbered float64 }

// distant pairs some images of a class's runs with those that are furthest from them by name.
func (s *space) distant(runs [][]int) (pairs []link) {
	const enough = 200
	var order []int
	listed := map[int]bool{} // an image can be in two runs
	for _, i := range slices.Concat(runs...) {
		if !listed[i] {
			listed[i], order = true, append(order, i)
		}
	}
	if len(order) < neighbours { // no two are far apart
		return nil
	}
	for _, at := range subset.Spread(subset.All(len(order)/2), enough) {
		pairs = append(pairs, s.chain([]int{order[at], order[at+len(order)/2]}, "")...)
	}
	return pairs
}

// linkRun links a whole run if it is one of several clips in its class. Otherwise it links only the consecutive images that are similar.
func (s *space) linkRun(run []int, class int, within func(link, float32) bool, by luck) []link {
	all := s.chain(run, "alike, and named alike")
	alike := slices.DeleteFunc(slices.Clone(all), func(l link) bool { return !within(l, clipApart) })
	switch clip := len(alike) >= 2 && 2*float64(len(alike)) > (1+by.clip)*float64(len(all)); {
	case clip && 5*len(run) <= 4*class:
		return all
	case clip:
		return alike
	case s.semantic:
		if alike = slices.DeleteFunc(alike, func(l link) bool { return !within(l, numberedApart) }); float64(len(alike)) > 2*by.numbered*float64(len(all)) {
			return alike
		}
	}
	return nil
}

// runs groups images by subfolder, and by names that differ only in their last number. Each run is sorted by that number.
func (s *space) runs(members []int) (runs [][]int) {
	place, numbers := map[string]int{}, make(map[int]string, len(members))
	add := func(key string, i int) {
		if _, known := place[key]; !known {
			place[key], runs = len(runs), append(runs, nil)
		}
		runs[place[key]] = append(runs[place[key]], i)
	}
	for _, i := range members {
		folder, file := path.Split(duplicate.Original(s.images[i].Name))
		stem, number := splitNumber(file)
		numbers[i] = number
		if number != "" {
			add(folder+stem, i)
		}
		if folder != "" {
			add(folder, i)
		}
	}
	for _, run := range runs {
		slices.SortStableFunc(run, func(a, b int) int {
			return cmp.Or(len(numbers[a])-len(numbers[b]), strings.Compare(numbers[a], numbers[b]))
		})
	}
	return runs
}

// splitNumber takes the last number out of a name without an extension: "clip3_frame07" gives "clip3_frame#" and "07".
func splitNumber(file string) (stem, number string) {
	const digits = "0123456789"
	end := strings.LastIndexAny(file, digits) + 1
	before := strings.TrimRight(file[:end], digits)
	return before + "#" + file[end:], file[len(before):end]
}
