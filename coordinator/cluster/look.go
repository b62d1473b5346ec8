package cluster

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"pupil/internal/base/plural"
	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/internal/ops/phases"
)

// Look is how far a run's teacher is with the images that it must see before the first step. Workers store the features of one shard after the other,
// and then one of them gathers them. A resumed run begins a new look, in which stored shards take no time.
type Look struct {
	Began    time.Time `json:"began"`    // zero: it has not
	Images   int       `json:"images"`   // 0 until a worker has counted them
	Next     int       `json:"next"`     // the first shard that nobody was given
	Open     []int     `json:"open"`     // shards that were given and are not stored, whether their workers live or not
	Seen     int       `json:"seen"`     // images of the stored shards
	Computed int       `json:"computed"` // those of them that were neither stored nor cached before
	Failure  string    `json:"failure"`  // of the worker that answered last; "": it succeeded
	Done     bool      `json:"done"`
}

// Task is the shard that a worker looks at. The zero value is none.
type Task struct {
	Run   string `json:"run"`
	Shard int    `json:"shard"` // or wire.Gather
	Turn  uint64 `json:"turn"`  // the Sequence of the command that gave it
}

// Looking says whether the run's look is under way. Its phase is Waiting meanwhile: it has no plan.
func (r *Run) Looking() bool { return r.Phase == Waiting && !r.Look.Began.IsZero() && !r.Look.Done }

// Packs says whether the run's shards are images to pack, rather than its teacher's.
func (r *Run) Packs() bool { return r.Spec.Pack != nil && !r.Packed }

// hasShards says whether the run has a look, whether that is due, under way or done.
func (r *Run) hasShards() bool { return r.Packs() || r.Spec.Looks() }

// Looks says what the workers do with the run's shards.
func (r *Run) Looks() string {
	if r.Packs() && r.Spec.Pack.For == job.PackForPlan {
		return "the workers take a sample of the images"
	}
	if r.Packs() {
		return "the workers pack the images"
	}
	return "the teacher looks at the images"
}

// pinned says whether workers have computed for the run, so that all others need their kernels and numerics.
func (r *Run) pinned() bool { return r.Begun || r.Packed || !r.Look.Began.IsZero() }

// size is the number of images in a shard; 0 beyond the last.
func (l *Look) size(shard int) int {
	size := wire.ShardSize(l.Images)
	return min(size, max(0, l.Images-shard*size))
}

// due returns the shard that a free worker should get, besides those that others hold.
func (l *Look) due(held map[int]bool) (shard int, ok bool) {
	if i := slices.IndexFunc(l.Open, func(shard int) bool { return !held[shard] }); i >= 0 {
		return l.Open[i], true
	}
	if l.Images == 0 || l.size(l.Next) > 0 {
		return l.Next, true
	}
	return wire.Gather, len(l.Open) == 0
}

// held are the shards of a run that workers look at.
func (s *State) held(r *Run) map[int]bool {
	held := map[int]bool{}
	for _, w := range s.Workers {
		if w.Task.Run == r.Run {
			held[w.Task.Shard] = true
		}
	}
	return held
}

// decideLook gives a shard to a free worker. A look takes any number of them, whatever the run's lanes.
func decideLook(s *State, r *Run, p *pool, kernel string) (Decision, string) {
	held := s.held(r)
	_, free := p.candidates(r)
	free = slices.DeleteFunc(free, func(id string) bool { return !s.Worker(id).supports(kernel) })
	slices.SortStableFunc(free, s.byShardTime)
	if r.Packs() && r.Look.Images == 0 && len(held) > 0 { // One worker lists the images, and leaves the list for the others.
		free = nil
	}
	if shard, ok := r.Look.due(held); ok && len(free) > 0 && r.takesLooker(len(held)) {
		if shard == wire.Gather && r.Packs() { // those that have waited would have to read the list of images again
			slices.SortStableFunc(free, s.lastDoneFirst)
		}
		return Decision{Kind: DoLook, Run: r.Run, Command: ShardAssigned{Worker: free[0], Run: r.Run, Shard: shard, Kernel: kernel}}, "worker " + free[0] + " is free"
	}
	shard, helper, until := s.overdueShard(r, free, p.now)
	if helper != "" && r.takesLooker(len(p.looking[r.Run])) {
		return Decision{Kind: DoLook, Run: r.Run, Command: ShardAssigned{Worker: helper, Run: r.Run, Shard: shard, Kernel: kernel}}, fmt.Sprintf("shard %d is overdue", shard)
	}
	if r.Look.Failure != "" && !slices.ContainsFunc(s.Workers, func(w Worker) bool { return r.suits(&w) }) {
		return r.conclude(Failed, r.Look.Failure)
	}
	if len(held) == 0 {
		return Decision{Kind: DoNothing, Run: r.Run}, "no worker is free to extract features"
	}
	return r.await(until), r.Looks()
}

// takesLooker reports whether a run's look may have a worker besides so many.
func (r *Run) takesLooker(has int) bool {
	return r.MaxWorkers == 0 || r.ExtractOnAll || has < r.MaxWorkers
}

// leastOverdue is the shortest time after which a shard is overdue.
const leastOverdue = 10 * time.Second

// overdueShard finds a shard that its only worker has held for twice as long as the fastest free worker took for its last one. That worker then does
// it too, so that a slow machine does not hold the end of a look up. Without a helper, until is when to look again.
func (s *State) overdueShard(r *Run, free []string, now time.Time) (shard int, helper string, until time.Time) {
	if len(free) == 0 || s.Worker(free[0]).ShardTime == 0 {
		return 0, "", until
	}
	patience := max(leastOverdue, 2*s.Worker(free[0]).ShardTime)
	holders := map[int]int{}
	for _, w := range s.Workers {
		if w.Task.Run == r.Run {
			holders[w.Task.Shard]++
		}
	}
	for _, w := range s.Workers {
		if w.Task.Run != r.Run || w.Task.Shard == wire.Gather || holders[w.Task.Shard] > 1 || !slices.Contains(r.Look.Open, w.Task.Shard) {
			continue
		}
		due := w.ShardBegan.Add(patience)
		if !now.Before(due) {
			return w.Task.Shard, free[0], time.Time{}
		}
		until = earlier(until, due)
	}
	return 0, "", until
}

// byShardTime orders workers by how long their last shards took; those that have done none come last.
func (s *State) byShardTime(a, b string) int {
	return cmp.Compare(cmp.Or(s.Worker(a).ShardTime, math.MaxInt64), cmp.Or(s.Worker(b).ShardTime, math.MaxInt64))
}

// lastDoneFirst orders workers by when their last shards ended, the latest first.
func (s *State) lastDoneFirst(a, b string) int {
	ended := func(w *Worker) time.Time { return w.ShardBegan.Add(w.ShardTime) }
	return ended(s.Worker(b)).Compare(ended(s.Worker(a)))
}

// ShardAssigned has a worker look at a shard. Decide makes it.
type ShardAssigned struct {
	Worker string `json:"worker"`
	Run    string `json:"run"`
	Shard  int    `json:"shard"`
	Kernel string `json:"kernel,omitempty"`
}

func (ShardAssigned) kind() string { return "shard_given" }

func (c ShardAssigned) apply(s *State, at time.Time) error {
	w, r := s.Worker(c.Worker), s.Run(c.Run)
	switch {
	case w == nil:
		return refuse(ErrUnknown, "there is no worker %s", c.Worker)
	case r == nil:
		return refuse(ErrUnknown, "there is no run %s", c.Run)
	case r.Phase != Waiting || r.Look.Done:
		return refuse(ErrRefused, "run %s has no features to extract", c.Run)
	case w.Run != "" || w.Task.Run != "":
		return refuse(ErrRefused, "worker %s is not free", c.Worker)
	}
	l := &r.Look
	if l.Began.IsZero() {
		s.pin(r, w, c.Kernel, at)
		l.Began, r.Losses = at, nil
		s.event(at, r.Run, "", "%s", r.Looks())
	}
	if !slices.Contains(l.Open, c.Shard) {
		l.Open, l.Next = append(l.Open, c.Shard), max(l.Next, c.Shard+1)
	}
	w.Task, w.ShardBegan = Task{Run: c.Run, Shard: c.Shard, Turn: s.Sequence}, at
	return nil
}

// Looked is a worker's answer to ShardAssigned. One that has failed is left out of the run, and its shard goes to another.
type Looked struct {
	wire.Looked

	Usage *phases.Usage `json:"usage,omitempty"` // for the run's timeline; may be nil
}

func (Looked) kind() string { return "looked" }

func (c Looked) apply(s *State, at time.Time) error {
	w, err := s.session(c.Worker, c.Session)
	if err != nil {
		return err
	}
	if w.Task.Run == "" || w.Task.Turn != c.Turn { // it has said so before, or the look is over
		return nil
	}
	r, shard := s.Run(w.Task.Run), w.Task.Shard
	l := &r.Look
	r.Timeline = r.Timeline.Charge(c.Usage)
	w.Task, l.Failure = (Task{}), ""
	if c.Error != "" {
		l.Failure = fmt.Sprintf("worker %s: %s", w.ID, c.Error)
		s.exclude(w, r.Run, at)
		s.event(at, r.Run, w.ID, "cannot look at the images, and is left out: %s", c.Error)
		return nil
	}
	l.Images, l.Computed = c.Images, l.Computed+c.Computed
	if !c.Done {
		if l.size(shard) > 0 && !w.ShardBegan.IsZero() {
			w.ShardTime = at.Sub(w.ShardBegan)
		}
		if i := slices.Index(l.Open, shard); i >= 0 { // else another worker was faster
			l.Open, l.Seen = slices.Delete(l.Open, i, i+1), l.Seen+l.size(shard)
		}
		return nil
	}
	l.Open, l.Seen, l.Done = nil, l.Images, true
	s.cancelShards(r.Run)
	for _, note := range c.Notes {
		s.event(at, r.Run, "", "%s", note)
	}
	if r.Packs() {
		s.event(at, r.Run, "", "the workers have read %s", plural.Count(l.Images, "image"))
		if r.Spec.Trains() { // for which a worker need not be able to read the unpacked images
			r.Look, r.Packed = Look{}, true
			s.clearExclusions(r.Run)
		}
		return nil
	}
	s.event(at, r.Run, "", "the teacher has seen %s, of which this run has computed %d", plural.Count(l.Images, "image"), l.Computed)
	return nil
}

// cancelShards takes a run's shards from its workers.
func (s *State) cancelShards(run string) {
	for i := range s.Workers {
		if w := &s.Workers[i]; w.Task.Run == run {
			w.Task = Task{}
		}
	}
}
