package teach

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"pupil/internal/base/pause"
	"pupil/internal/base/random"
	"pupil/internal/base/subset"
	"pupil/internal/data/grouping"
	"pupil/internal/data/images"
	"pupil/internal/job"
	"pupil/internal/job/setup"
	"pupil/internal/job/wire"
	"pupil/internal/learn/featurecache"
	"pupil/internal/learn/fewshot"
	"pupil/internal/model"
	"pupil/internal/task"
	"pupil/internal/task/scene"
	"pupil/storage"
	"pupil/storage/mem"
)

// ExtractConfig says how one process extracts the features of a job's images. Only Until and Most change the answers.
type ExtractConfig struct {
	Threads  int
	Cache    *featurecache.Cache
	Store    storage.Bucket        // holds the features meanwhile; nil: memory does
	Progress func(done, total int) // may be nil
	Until    time.Time             // when to stop, once the pace is known; zero: when all images are done
	Most     int                   // images after which to stop, cached ones included; 0: any number
}

var errTimeIsUp = errors.New("the time limit was reached")

// check returns errTimeIsUp once Until has passed.
func (c ExtractConfig) check() error {
	if !c.Until.IsZero() && pause.Now().After(c.Until) {
		return errTimeIsUp
	}
	return nil
}

func (c ExtractConfig) extractor(ctx context.Context, j *setup.Job) (*Extractor, error) {
	if c.Store == nil {
		c.Store = mem.New()
	}
	return newExtractor(ctx, j, c.Threads, c.Cache, c.Store)
}

// Extraction is the teacher's features of some of a job's images.
type Extraction struct {
	Wanted int      // images that the job lets the teacher see
	Seen   int      // of these; fewer if time ran out
	Cached int      // of these, from the feature cache
	Notes  []string // for the user

	Sites []wire.SiteLook // once a head for classes has been adapted to them

	from    *Extractor
	words   *model.Classifier // by the names of the classes; nil without a prompt
	numbers []int             // of the images that have features, in the dataset
}

// priority lists the images that a teacher is to see: the labelled ones, up to a limit (0: all) and of each class in turn, and then the others. Any first
// part of either kind is a fair sample of it.
func priority(labels []int, limit int) (labelled, others []int) {
	turn, counts := make([]int, len(labels)), map[int]int{}
	for _, image := range random.New(random.PurposeLook).Perm(len(labels)) {
		if label := labels[image]; label < 0 {
			others = append(others, image)
		} else {
			labelled, turn[image] = append(labelled, image), counts[label]
			counts[label]++
		}
	}
	slices.SortStableFunc(labelled, func(a, b int) int { return cmp.Compare(turn[a], turn[b]) })
	if limit > 0 {
		labelled = labelled[:min(len(labelled), max(limit, len(counts)))]
	}
	return labelled, others
}

// byPriority lists the images that the job's teacher is to see.
func (x *Extractor) byPriority() ([]int, error) {
	head := x.job.Spec.Teacher.Head
	if err := checkLabelled(x.labels, x.job.Data.Manifest().Classes); err != nil && x.targets == nil && head.Fit && (head.Prompt == "" || head.Calibrate) {
		return nil, err
	}
	if x.job.Spec.LearnsStored() || x.views != nil {
		head.Labelled = 0
	}
	labelled, others := priority(x.labels, head.Labelled)
	atHome := func(image int) int { return 1 - min(x.sites[image], 1) }
	slices.SortStableFunc(others, func(a, b int) int { return atHome(a) - atHome(b) }) // the sites come first
	if head.Unlabelled > 0 {
		others = others[:min(len(others), head.Unlabelled)]
	}
	return append(labelled, others...), nil
}

// extractBatch is how many images go through a teacher at once.
const extractBatch = 4

// CachedTeacher is Teacher in the precision that the job asks for, with a cache that may be nil.
func CachedTeacher(j *setup.Job, cache *featurecache.Cache) (*model.Model, error) {
	teacher, err := Teacher(j)
	if err == nil {
		teacher.Int8, teacher.Cache = j.Spec.Teacher.Quantized, cache
	}
	return teacher, err
}

// newExtraction returns one without images.
func (x *Extractor) newExtraction(ctx context.Context, wanted int) (s *Extraction, err error) {
	s = &Extraction{Wanted: wanted, from: x}
	if x.job.Spec.Teacher.Head.Prompt != "" {
		s.words, s.Notes, err = x.teacher.Describe(ctx, x.words)
	}
	return s, err
}

// extract computes the features of images in their order, for as long as there is time. Broken images are left out. It first counts those that are
// stored or cached, so that its progress tells how long the others will take.
func (x *Extractor) extract(ctx context.Context, numbers []int, c ExtractConfig) (*Extraction, error) {
	s, err := x.newExtraction(ctx, len(numbers))
	if err != nil {
		return nil, err
	}
	if c.Most > 0 {
		numbers = numbers[:min(len(numbers), c.Most)]
	}
	if c.Until.IsZero() { // the order does not matter then, and this one is the quickest to read
		numbers = slices.Sorted(slices.Values(numbers))
	}
	if err := errors.Join(x.recall(ctx, numbers), x.second.recall(ctx, numbers)); err != nil {
		return nil, err
	}
	var missing []int
	for _, image := range numbers {
		if x.has(image) && x.named(image) && (x.second == nil || x.second.has(image)) {
			s.numbers = append(s.numbers, image)
		} else {
			missing = append(missing, image)
		}
	}
	s.Seen, s.Cached = len(s.numbers), len(s.numbers)
	if len(missing) == 0 {
		c.progress(s)
	}
	err = x.computeUnkept(ctx, missing, func(image int, r model.Result) error {
		if s.Seen++; r.Cached {
			s.Cached++
		}
		if r.Broken == nil {
			s.numbers = append(s.numbers, image)
		}
		if c.progress(s); s.Seen-s.Cached <= x.round() {
			return nil
		}
		return c.check()
	})
	if err != nil && !errors.Is(err, errTimeIsUp) {
		return nil, err
	}
	slices.Sort(s.numbers)
	return s, nil
}

// round is how many images are computed before the first of them is done. A pace is measured from then on, so it takes one image more than that.
func (x *Extractor) round() int {
	images := max(1, x.threads)
	if !x.detects() { // a detector has no batches
		images *= extractBatch
	}
	if x.second != nil {
		return max(images, turn)
	}
	return images
}

// computeUnkept is computeBoth, but leaves the images whose features the job has kept to the second teacher alone.
func (x *Extractor) computeUnkept(ctx context.Context, numbers []int, done func(image int, r model.Result) error) error {
	isKept := func(image int) bool { return x.job.TeacherKept.Has(x.keys[image]) }
	others := slices.DeleteFunc(slices.Clone(numbers), isKept)
	if err := x.computeBoth(ctx, others, done); err != nil || len(others) == len(numbers) {
		return err
	}
	return x.second.compute(ctx, slices.DeleteFunc(slices.Clone(numbers), func(image int) bool { return !isKept(image) }), done)
}

func (c ExtractConfig) progress(s *Extraction) {
	if c.Progress != nil {
		c.Progress(s.Seen, s.Wanted)
	}
}

// recall finds the features that the store has, and adds those of some images that are in the cache. x may be nil.
func (x *Extractor) recall(ctx context.Context, numbers []int) error {
	if x == nil || x.store == nil {
		return nil
	}
	if err := x.store.Refresh(ctx); err != nil {
		return err
	}
	missing := slices.DeleteFunc(slices.Sorted(slices.Values(numbers)), x.has)
	if len(missing) == 0 || x.teacher.OpenCache(ctx, x.stream()).Empty() {
		return nil
	}
	x.cachedOnly = true
	defer func() { x.cachedOnly = false }()
	return x.compute(ctx, missing, func(int, model.Result) error { return nil })
}

// problem is that of fitting a head to the labels. It reads the features from the store as it needs them.
func (s *Extraction) problem(ctx context.Context) fewshot.Problem {
	j := s.from.job
	return fewshot.Problem{
		Width: HeadWidth(j), Second: HeadWidth(j) - j.TeacherFeatures(),
		Classes: len(j.Data.Manifest().Classes), Labels: subset.Pick(s.from.labels, s.numbers), Threads: s.from.threads,
		Information: j.Spec.Teacher.Head.Information, Balance: j.Spec.Teacher.Head.Balance, Open: j.Spec.Teacher.Head.Open,
		LabelPrior: j.Spec.Teacher.Head.LabelPrior, Outliers: j.Spec.Teacher.Head.Outliers, CheckClaims: j.Spec.Teacher.Head.CheckClaims, Term: siteTerm(j.Spec.Teacher.Head),
		Sites: subset.Pick(s.from.sites, s.numbers), Groups: grouping.Pick(s.from.groups, s.numbers),
		Read: func(some []int) ([]float32, error) { return s.from.headFeatures(ctx, subset.Pick(s.numbers, some)) },
	}
}

// Features reads the features from the store, and passes each on with its image's checksum.
func (s *Extraction) Features(take func(sum string, features []float32) error) error {
	if len(s.numbers) == 0 {
		return nil
	}
	return s.from.each(context.Background(), s.numbers, func(image int, features []float32) error {
		return take(fmt.Sprintf("%016x", s.from.keys[image]), features)
	})
}

// ExtractOthers extracts the teacher's features of other images than the job's, for as long as there is time, and passes them on as Features does.
func ExtractOthers(ctx context.Context, j *setup.Job, set *images.Set, c ExtractConfig, take func(sum string, features []float32) error) error {
	teacher, err := CachedTeacher(j, c.Cache)
	if err != nil || c.check() != nil {
		return err
	}
	stream := model.StreamConfig{Threads: c.Threads, SkipBroken: j.Spec.Dataset.Broken == job.BrokenSkip, Cells: j.Spec.Patches() > 0} // for a refit
	if c.Progress != nil {
		stream.Progress = func(done int) { c.Progress(done, set.Count) }
	}
	err = teacher.Stream(ctx, set, stream, func(r model.Result) error {
		if r.Broken != nil {
			return nil
		}
		return cmp.Or(take(r.Sum, r.Pooled), c.check())
	})
	if errors.Is(err, errTimeIsUp) {
		return nil
	}
	return err
}

// Extract computes the features of a job's images in this process.
func Extract(ctx context.Context, j *setup.Job, c ExtractConfig) (*Extraction, error) {
	x, err := c.extractor(ctx, j)
	if err != nil {
		return nil, err
	}
	numbers, err := x.byPriority()
	if err != nil {
		return nil, err
	}
	return x.extract(ctx, numbers, c)
}

// Trial is how well a teacher's features distinguish the labelled images of a job, by cross-validation.
type Trial struct {
	*Extraction
	Accuracy float64 // for tags or a number, task.Score.Skill
	Named    float64 // accuracy of the classes' names alone, if the job has a prompt
	Figure   string  // of tags or a number, for people
	Tried    int     // images; 0: no class has two, or the task cannot be cross-validated
}

// Try cross-validates a head on the teacher's features of a job's labelled images.
func Try(ctx context.Context, j *setup.Job, c ExtractConfig) (t Trial, err error) {
	x, err := c.extractor(ctx, j)
	if err != nil {
		return t, err
	}
	if x.detects() && j.TeacherFile != nil || j.Spec.Teacher.Head.Trained {
		return t, errors.New("the teacher is a file of boxes or a trained detector, which has no head to try")
	}
	labelled, others := priority(x.labels, j.Spec.Teacher.Head.Labelled)
	if len(labelled) == 0 {
		return t, fmt.Errorf("%s has no labelled image to try the teacher on", j.Spec.Dataset.Train)
	}
	if t.Extraction, err = x.extract(ctx, x.trialImages(labelled, others), c); err != nil {
		return t, err
	}
	if x.detects() {
		err = t.scoreDetector(ctx)
		return t, err
	}
	if dense, ok := j.Task.(scene.Task); ok {
		err = t.scorePatches(ctx, dense)
		return t, err
	}
	if x.targets != nil {
		err = t.scoreTargets(ctx)
		return t, err
	}
	if err := t.trySites(ctx); err != nil {
		return t, err
	}
	names, err := j.Data.Names(ctx)
	if err != nil {
		return t, err
	}
	slices.SortFunc(t.numbers, func(a, b int) int { return cmp.Or(cmp.Compare(names[a], names[b]), cmp.Compare(a, b)) }) // keeps series in one fold
	t.Accuracy, t.Tried, err = fewshot.Validate(ctx, t.problem(ctx))
	return t, cmp.Or(err, t.scoreNames(ctx))
}

func (t *Trial) scoreTargets(ctx context.Context) error {
	j := t.from.job
	targeted, ok := j.Task.(task.Targeted)
	if !ok { // its head cannot be cross-validated
		return nil
	}
	examples, err := t.leftOut(ctx)
	if err != nil {
		return err
	}
	_, score, err := CrossScore(targeted, j.Data.Manifest().Classes, examples)
	if score != nil {
		t.Accuracy, t.Figure, t.Tried = score.Skill(), score.Figure, score.Images
	}
	return err
}

// leftOut returns what a head makes of each labelled image of a Targeted task, if it is fitted to the others.
func (s *Extraction) leftOut(ctx context.Context) ([]task.Example, error) {
	j := s.from.job
	h, err := j.Task.(task.Targeted).Fit(ctx, j.Data.Manifest().Classes, subset.Pick(s.from.targets, s.numbers), s.problem(ctx))
	if err != nil {
		return nil, err
	}
	return h.Validated, nil
}

// LeftOut is Extraction.leftOut for a sample of a job's labelled images. There may be none.
func LeftOut(ctx context.Context, j *setup.Job, c ExtractConfig) ([]task.Example, error) {
	const most = 1000
	x, err := c.extractor(ctx, j)
	if err != nil {
		return nil, err
	}
	labelled, _ := priority(x.labels, most)
	s, err := x.extract(ctx, labelled, c)
	if err != nil || len(s.numbers) == 0 {
		return nil, err
	}
	return s.leftOut(ctx)
}

// CrossScore is task.Validate with its score, which is nil if there is nothing to measure.
func CrossScore(t task.Targeted, names []string, examples []task.Example) (task.Scorer, *task.Score, error) {
	scorer, err := task.Validate(t, names, examples)
	if err != nil {
		return nil, nil, err
	}
	if score := scorer.Score(); score.Images > 0 {
		return scorer, &score, nil
	}
	return scorer, nil, nil
}

// GroupsOf returns the groups of some of the job's images, given their checksums. It returns nil if the images have no groups.
func (s *Extraction) GroupsOf(sums []string) []string { return s.from.groupsOf(sums) }
