package album

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"pupil/coordinator/studio/sorter"
	"pupil/internal/base/system"
)

// sorted is the result of one sorting. It is immutable.
type sorted struct {
	edits, extractions int                // of the album, when it began
	verdicts           map[uint64]verdict // by sum
	sums               []uint64           // of the images, ascending
	members            []sorter.Member    // likewise
	answers            map[Sum]string     // the classes that the test images are taken for
	openGroups         int
	estimate           *sorter.Estimate
	byWords            bool
	wordsIdle          bool // the names were tried, and claimed no image
	wordsError         string
}

// verdict is what the teacher makes of an image.
type verdict struct {
	seen       bool
	guess      string // "": none
	confidence float32
	stray      bool    // it looks like none of the classes
	novel      float32 // see sorter.Set.Novel
	novelGroup int
	sorter.Member
}

// sample is the images that a network has seen, without the test set, each content once, in the order of their sums.
type sample struct {
	sums     []uint64
	features [][]float32
	labels   []int
}

// sampleOf needs a.mu.
func (a *Album) sampleOf(n *network) (s sample) {
	labels := make(map[uint64]int, len(a.listing.Files))
	for _, f := range a.pool().Files {
		if p := a.images[f.stamp]; p != nil && p.fault == "" && n.features[p.sum] != nil {
			if label, twice := labels[p.sum]; !twice {
				labels[p.sum], s.sums = f.label, append(s.sums, p.sum)
			} else if label < 0 {
				labels[p.sum] = f.label
			}
		}
	}
	slices.Sort(s.sums)
	for _, sum := range s.sums {
		s.features, s.labels = append(s.features, n.features[sum]), append(s.labels, labels[sum])
	}
	return s
}

// testSample returns the test images that the teacher has seen, without labels. It needs a.mu.
func (a *Album) testSample() (s sample) {
	for _, sum := range slices.Sorted(maps.Keys(a.settings.Test)) {
		if row := a.teacher.features[uint64(sum)]; row != nil {
			s.sums, s.features = append(s.sums, uint64(sum)), append(s.features, row)
		}
	}
	return s
}

func (a *Album) sortLoop(ctx context.Context) {
	for a.toSort.wait(ctx) {
		began := time.Now()
		s, err := a.sort(ctx)
		if err != nil { // the end of ctx
			return
		}
		a.mu.Lock()
		a.sorted = s
		a.publish()
		looking := a.progress(a.teacher, true).busy() || a.progress(a.reader, a.settings.Words).busy()
		a.mu.Unlock()
		a.toReview.raise()
		if looking { // new features can wait, and labels cannot
			rest, done := context.WithTimeout(ctx, max(time.Second, 10*time.Since(began)))
			a.await(rest, func() bool { return a.edits != s.edits })
			done()
		}
	}
}

func (a *Album) sort(ctx context.Context) (*sorted, error) {
	a.mu.Lock()
	s, before := &sorted{edits: a.edits, extractions: a.extractions, verdicts: map[uint64]verdict{}, answers: map[Sum]string{}}, a.sorted
	listing, seen := a.pool(), a.sampleOf(a.teacher)
	test, settings := a.testSample(), a.settings
	a.mu.Unlock()
	if len(seen.sums) == 0 {
		return s, nil
	}
	set := sorter.Set{Classes: len(listing.Classes), Features: seen.features, Labels: seen.labels, Test: test.features}
	for _, sum := range seen.sums {
		kind, _ := settings.Assisted.Kind(Sum(sum).String())
		set.Assisted = append(set.Assisted, kind)
	}
	var novel []float32
	var batches []sorter.Member
	var guesses []sorter.Guess
	var work errgroup.Group
	work.Go(func() (err error) {
		if s.sums, s.members = seen.sums, before.members; !slices.Equal(s.sums, before.sums) {
			s.members = regroup(seen, before)
		}
		old := oldOnes(seen, settings.Known)
		batches = groupApart(seen, s.members, old)
		novel = set.Novel(batches, old)
		if s.openGroups = openGroups(s.members, seen.labels); s.openGroups == 0 {
			s.estimate, err = set.Estimate(ctx)
		}
		return err
	})
	named := set
	var err error
	if named.Words, err = a.wordLogits(ctx, listing, seen.sums); err != nil {
		s.wordsError = err.Error()
	}
	named.Threads = max(1, system.Threads()-1)
	guesses, err = named.Guess(ctx)
	if err := cmp.Or(work.Wait(), err); err != nil {
		return nil, err
	}
	s.byWords = slices.ContainsFunc(guesses, func(g sorter.Guess) bool { return g.ByName })
	s.wordsIdle = named.Words != nil && guesses != nil && !s.byWords
	if s.byWords { // these two go by the labels alone
		s.estimate = nil
		clear(novel)
	}
	for i, g := range guesses[min(len(guesses), len(seen.sums)):] {
		s.answers[Sum(test.sums[i])] = listing.Classes[g.Class]
	}
	for i, sum := range seen.sums {
		v := verdict{seen: true, Member: s.members[i]}
		if novel[i] > 0 && !slices.Contains(settings.Dismissed[ShowNovel], Sum(sum).String()) {
			v.novel, v.novelGroup = novel[i], batches[i].Group
		}
		if guesses != nil {
			if v.confidence, v.stray = guesses[i].Probability, guesses[i].Class < 0; !v.stray {
				v.guess = listing.Classes[guesses[i].Class]
			}
		}
		s.verdicts[sum] = v
	}
	return s, nil
}

// regroup keeps the groups if images have only left them, so that removing one does not shuffle the rest.
func regroup(seen sample, before *sorted) []sorter.Member {
	members := make([]sorter.Member, len(seen.sums))
	for i, sum := range seen.sums {
		v := before.verdicts[sum]
		if !v.seen {
			return sorter.Group(seen.features)
		}
		members[i] = v.Member
	}
	return members
}

// openGroups counts the groups without a label, if they hold more than a fifth of the images. Whole classes may then be missing, and no estimate
// would know of them.
func openGroups(members []sorter.Member, labels []int) (groups int) {
	sizes, labelled, open := map[int]int{}, map[int]bool{}, 0
	for i, m := range members {
		sizes[m.Group]++
		labelled[m.Group] = labelled[m.Group] || labels[i] >= 0
	}
	for group, size := range sizes {
		if !labelled[group] {
			groups, open = groups+1, open+size
		}
	}
	if 5*open <= len(members) {
		return 0
	}
	return groups
}
