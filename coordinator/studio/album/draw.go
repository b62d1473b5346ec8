package album

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"pupil/coordinator/studio/sorter"
	"pupil/internal/base/random"
)

// This file chooses the images of the test set.

// lot is an image's place in a random order. Draws follow that order, so drawing again after an undo cannot pick easier images.
func lot(sum Sum) uint64 { return random.New(random.PurposeReview, uint64(sum)).Uint64() }

func byLot(a, b Sum) int { return cmp.Compare(lot(a), lot(b)) }

// Reserve says which of the labelled images must stay in training. The function must not call the album.
func (a *Album) Reserve(reserved func(Sum) bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.reserved = reserved
}

// guessed reports whether an image was labelled with a guess in sight.
func (v view) guessed(f File) bool {
	return f.label >= 0 && len(v.settings.Assisted) > 0 && v.settings.Assisted.Has(v.sumOf(f).String())
}

// supply is the pool while test images are taken from it.
type supply struct {
	view
	files    []File
	all, own []int // each class's labels that are left, and those of them that were given without a guess
}

func (v view) supply() supply {
	pool := v.pool()
	all, _ := pool.Counts()
	s := supply{v, pool.Files, all, slices.Clone(all)}
	for _, f := range s.files {
		if v.guessed(f) {
			s.own[f.label]--
		}
	}
	return s
}

// take reports whether the test set may have an image. Each class keeps a few labels, and first of all the user's own.
func (s supply) take(f File) bool {
	if f.label < 0 {
		return true
	}
	own := !s.guessed(f)
	if s.all[f.label] <= sorter.FewLabels || own && s.own[f.label] <= sorter.FewLabels || s.reserved != nil && s.reserved(s.sumOf(f)) {
		return false
	}
	if s.all[f.label]--; own {
		s.own[f.label]--
	}
	return true
}

// spare counts the images that the test set may have among some, up to a limit.
func (v view) spare(most int, among func(File) bool) (n int) {
	if most <= 0 {
		return 0
	}
	s := v.supply()
	for _, f := range s.files {
		if n < most && among(f) && s.take(f) {
			n++
		}
	}
	return n
}

// room is the size of the next draw. The test set takes at most a third of the images, and is not begun if it cannot give a score.
func (v view) room(drawn int) int {
	n := v.spare(min(TestBatch, len(v.listing.Files)/3-drawn), func(File) bool { return true })
	if drawn+n < LeastTest {
		return 0
	}
	return n
}

// due counts the new images that the test set lacks, up to one batch. It also returns the share of them that it is to have. That is its share of the old
// images, but at most a fifth, since the new ones are all that an update has to learn from.
func (v view) due(images []TestImage) (n int, share float64) {
	const most = 0.2
	if len(images) == 0 || v.settings.Known == nil {
		return 0, 0
	}
	added, tested := 0, 0
	for _, f := range v.listing.Files {
		if v.isNew(f) {
			added++
		}
	}
	for _, m := range images {
		if v.isNew(m.Files[0]) {
			tested++
		}
	}
	share = min(most, float64(len(images)-tested)/float64(max(1, len(v.listing.Files)-added)))
	return v.spare(min(TestBatch, int(math.Round(share*float64(added))))-tested, v.isNew), share
}

// Draw chooses up to n more test images among those that are identified, with some exceptions. It takes them whether and however they are labelled, since
// any one kind is easier or harder than the rest. It leaves only the reserved ones, and a few labels of each class.
func (a *Album) Draw(n int, except map[Sum]bool) (drawn []Sum) {
	a.mu.Lock()
	defer a.mu.Unlock()
	v := a.view()
	s, images := v.supply(), v.testImages()
	due, share := v.due(images)
	onlyNew := n <= due // which no student has seen
	files, offered, taken := map[Sum]File{}, map[int]float64{}, map[int]float64{}
	for _, f := range s.files {
		sum := a.sumOf(f)
		if _, twice := files[sum]; sum != 0 && (!twice || f.label >= 0) && (!onlyNew || v.isNew(f)) {
			files[sum] = f
			offered[f.label]++
		}
	}
	n = min(n, v.room(len(images)))
	for _, sum := range slices.SortedFunc(maps.Keys(files), byLot) {
		if len(drawn) >= n {
			break
		}
		f := files[sum]
		if onlyNew && f.label >= 0 && taken[f.label] >= share*offered[f.label] { // Chance must not cost a new class most of its images.
			continue
		}
		if !except[sum] && s.take(f) {
			drawn = append(drawn, sum)
			taken[f.label]++
		}
	}
	return drawn
}
