package evaluate

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"golang.org/x/sync/errgroup"

	"pupil/internal/base/subset"
	"pupil/internal/data/dataset"
	"pupil/internal/data/exemplar"
	"pupil/internal/data/images"
	"pupil/internal/data/splitname"
	"pupil/internal/job"
	"pupil/internal/job/card"
	"pupil/internal/job/learned"
	"pupil/internal/job/setup"
	"pupil/internal/job/wire"
	"pupil/internal/learn/confidence"
	"pupil/internal/learn/featurecache"
	"pupil/internal/model"
	"pupil/internal/net/nn"
	"pupil/internal/net/novelty"
	"pupil/internal/task"
	"pupil/internal/task/comparison"
	"pupil/internal/task/tasks"
	"pupil/internal/teach"
	"pupil/storage"
)

// Report is how good a job's networks are on its held-out images. Classes are compared by their names; images of classes that the
// training images lack do not count.
type Report struct {
	KNN      Accuracies `json:"knn"`      // of k-nearest-neighbour classification by pooled features, see KNN
	Probe    Accuracies `json:"probe"`    // of a linear classifier of pooled features, see Probe
	Accuracy *float64   `json:"accuracy"` // top-1 of the student's logits; nil when they do not stand for the dataset's classes
	Images   int        `json:"images"`   // held out

	// These replace the accuracies if the task is not classes:
	Task         string      `json:"task,omitempty"`
	Score        *task.Score `json:"score,omitempty"`
	TeacherScore *task.Score `json:"teacher_score,omitempty"` // of its head; by cross-validation if there is no Score
	Agreement    *task.Score `json:"agreement,omitempty"`     // in place of Score: against a detector's boxes in unlabelled images that the student has not seen
	StartScore   *task.Score `json:"start_score,omitempty"`   // of the student before its first step, with student.compare_start

	ChosenSize int `json:"chosen_size,omitempty"` // of the student's input, if student.choose_size has made that smaller

	Cached int `json:"cached,omitempty"` // results of any of the networks that came from the feature cache

	Classifier *wire.Classifier `json:"classifier,omitempty"` // nil: the images have no classes
	Verdict    *wire.Verdict    `json:"verdict,omitempty"`    // likewise
	Costs      *wire.Costs      `json:"costs,omitempty"`      // only with Config.Run
	Neighbours *wire.Neighbours `json:"neighbours,omitempty"` // only for a student that has a teacher and no logits
	People     *wire.People     `json:"people,omitempty"`     // only for a student for faces whose test split names people
	Fidelity   *wire.Fidelity   `json:"fidelity,omitempty"`   // only with student.replaces

	// Points say what the recalls of evaluate.min_recall cost. All other figures are those without them.
	Points []confidence.Point `json:"operating_points,omitempty"`

	Sites task.Sites `json:"sites,omitempty"` // of a job with dataset.sites; all other figures are then from home

	Recalls []comparison.Reached `json:"recalls,omitempty"` // on the held-out images, only with Config.MinRecall

	Comparison *comparison.Table `json:"comparison,omitempty"` // with the student that the job continues
	Choice     *wire.Choice      `json:"choice,omitempty"`     // only with Config.Run: if the job has evaluate.best or quick_student, or its teacher is clearly ahead

	Beyond string `json:"beyond_limits,omitempty"` // how the delivered model exceeds one of the user's limits, or lacks a recall; "": it keeps them
}

// Shortfall says what the user has asked for and the delivered model lacks, or returns "".
func (r *Report) Shortfall() string {
	if r.Beyond == "" && r.Choice.Missed() {
		return "the held-out images do not show that it has --min-accuracy"
	}
	return r.Beyond
}

// Accuracies are those of a job's networks; nil: not measured.
type Accuracies struct {
	Teacher   *float64 `json:"teacher"`
	Untrained *float64 `json:"untrained"` // the student before its first step
	Student   *float64 `json:"student"`
}

// Config says how a run is evaluated.
type Config struct {
	Threads  int
	Cache    *featurecache.Cache // see Model.Cache
	Progress func(status string) // is told what the evaluation is doing, after each batch of images; may be nil

	// Run gets what a finished run leaves for its user and does not have yet: a classifier next to the student, and the sheet of the
	// worst mistakes. nil: nothing is written.
	Run   storage.Bucket
	Place string // of the run, as its user names it

	Brief  bool    // measure only what the verdict needs; see job.Evaluate
	NoKNN  bool    // leave out the k-NN accuracies, which no verdict needs
	Shares *Shares // what other workers have computed; nil: nothing
	Stored bool    // the job's teacher.store is within reach, and has features that need not be computed again

	// MinRecall asks for Report.Recalls, at these recalls or, if it points to nil, at the student's default ones.
	MinRecall *confidence.Recalls

	Mistakes *[]Mistake // gets those of the sheet, with their images; may be nil
}

// Evaluate measures the teacher, the untrained and the trained student of a job on its held-out images. folder holds the
// trained student. With Config.Run, it also leaves in the run what its user needs.
func Evaluate(ctx context.Context, j *setup.Job, folder storage.Bucket, c Config) (*Report, error) {
	e, err := newEvaluation(ctx, j, c)
	if err != nil {
		return nil, err
	}
	var keeping errgroup.Group // beside the evaluation, much of which has work for one core only
	if each := j.Spec.Evaluate.Exemplars; c.Run != nil {
		keeping.Go(func() error {
			return errors.Join(exemplar.Keep(ctx, c.Run, splitname.Test, e.test, each), exemplar.Keep(ctx, c.Run, splitname.Train, j.Data, each))
		})
	}
	r, err := e.measureAll(ctx, folder)
	if err == nil && c.Run != nil {
		err = e.writeCards(ctx, folder, r)
	}
	if err == nil && c.MinRecall != nil {
		err = e.reach(ctx, folder, r)
	}
	if err == nil && j.Spec.Student.Continues {
		r.Comparison, err = e.compareWithPrevious(ctx, folder)
	}
	return r, cmp.Or(err, keeping.Wait())
}

// measureAll measures the student in a folder against the labels of its task. A student without logits is also measured against its teacher's features.
func (e *evaluation) measureAll(ctx context.Context, folder storage.Bucket) (*Report, error) {
	r := &Report{Task: tasks.Stored(e.job.Task), Images: e.homeImages()}
	score := e.scoringStage()
	if score == nil && !e.byTeacher() && !e.job.Spec.Student.Replaces && e.job.Spec.Evaluate.Best == "" {
		return r, nil // nothing to compare with
	}
	final, m, err := e.load(ctx, folder)
	if err == nil && e.job.Spec.Student.ChooseSize && final.Config.Size < e.job.Spec.Student.Size {
		r.ChosenSize = final.Config.Size
		e.job, err = e.job.Smaller() // The untrained student gets that size too.
	}
	if err == nil && e.Run != nil {
		r.Costs, err = e.costs(m)
	}
	if score != nil && err == nil {
		err = e.scoreLabels(ctx, score, final, m, r)
	}
	if err == nil {
		err = e.scoreSites(ctx, m, r)
	}
	if e.byTeacher() && err == nil {
		r.Neighbours, err = e.compareNeighbours(ctx, m)
	}
	if e.byTeacher() && err == nil {
		r.People, err = e.comparePeople(ctx, m)
	}
	if e.job.Spec.Student.Replaces && err == nil {
		r.Fidelity, err = e.compareWithTeacher(ctx, final, m)
	}
	if e.Run != nil && err == nil {
		err = e.chooseBest(ctx, final, m, r)
	}
	if err == nil {
		err = cmp.Or(e.checkLimits(ctx, final, r), e.operate(ctx, final, r))
	}
	if err != nil {
		return nil, err
	}
	return r, nil
}

// load returns the final student, and the student to measure. If the run ended by learning the held-out images, the second is the student from before that.
func (e *evaluation) load(ctx context.Context, folder storage.Bucket) (final, measured *model.Model, err error) {
	if final, err = model.Load(ctx, folder); err != nil {
		return nil, nil, fmt.Errorf("load the student: %w", err)
	}
	if measured, err = learned.Measured(ctx, final); err == nil && measured != final {
		e.measuredStep = measured.Config.Provenance.Step
	}
	return final, measured, err
}

// scoreClasses is the scoringStage for classes. It also measures the student's features and baselines, and fits a head if the student has no classifier.
func (e *evaluation) scoreClasses(ctx context.Context, final, m *model.Model, r *Report) error {
	if err := e.matchClasses(ctx); err != nil {
		return err
	}
	if e.measurable() && e.job.Spec.Evaluate.Baselines {
		if err := e.baselines(ctx, r); err != nil {
			return err
		}
	}
	present, err := m.Present(ctx)
	if err != nil {
		return err
	}
	var trained measured
	sample, headless := e.plan.Student, present == nil || !present.Knows(e.classes)
	if headless && !e.plan.Probes { // a head needs images of each class
		const each = 5
		sample.Training = max(sample.Training, each*len(e.classes))
	}
	if e.measurable() || headless {
		e.network = "the student"
		if trained, err = e.measure(ctx, m, sample); err != nil {
			return fmt.Errorf("evaluate the student: %w", err)
		}
		if e.Brief { // A brief evaluation leaves out only the baselines' probes.
			if trained.probe, err = e.probe(trained); err != nil {
				return fmt.Errorf("evaluate the student: %w", err)
			}
		}
	}
	if e.measurable() {
		r.KNN.Student, r.Probe.Student, r.Accuracy = trained.knn, trained.probe, trained.top
	}
	r.Cached = e.cached
	if err := e.conclude(ctx, m, present, trained, r); err != nil || m == final || e.Run == nil {
		return err
	}
	return e.calibrateFinal(ctx, final, m)
}

// openTeacher returns the job's teacher; if its features were extracted, it computes as it did then.
func (e *evaluation) openTeacher() (m *model.Model, err error) {
	if e.model == nil {
		if e.model, err = teach.Teacher(e.job); err == nil {
			e.model.Int8 = e.job.Spec.Looks() && e.job.Spec.Teacher.Quantized
		}
	}
	return e.model, err
}

// extraction says how the evaluation gets the teacher's features.
func (e *evaluation) extraction(ctx context.Context) teach.ExtractConfig {
	c := teach.ExtractConfig{Threads: e.Threads, Cache: e.Cache}
	if e.Stored && e.job.Spec.Teacher.Store != "" {
		c.Store, _ = teach.FeatureBucket(ctx, e.job) // Without the store, the features are computed.
	}
	return c
}

// openUntrained returns the student before its first step.
func (e *evaluation) openUntrained(ctx context.Context) (*model.Model, error) {
	start, err := e.job.FirstWeights(ctx)
	if err != nil {
		return nil, err
	}
	network, c := e.job.Student, e.job.StudentConfig
	if c.Embedding { // The embedding starts at zero, so the untrained student is measured without it.
		c.Embedding = false
		if network, err = nn.New(c.Config); err != nil {
			return nil, err
		}
	}
	return model.NewModel(network, start, c)
}

// baselines measures what a trained student is compared with.
func (e *evaluation) baselines(ctx context.Context, r *Report) error {
	j := e.job
	e.network = "the teacher"
	if j.Spec.FitsHead() {
		if err := e.teacherWithHead(ctx); err != nil {
			return fmt.Errorf("evaluate the teacher: %w", err)
		}
	} else if j.Taught() {
		teacher, err := e.openTeacher()
		if err != nil {
			return err
		}
		m, err := e.measure(ctx, teacher, e.plan.Teacher)
		if err != nil {
			return fmt.Errorf("evaluate the teacher: %w", err)
		}
		r.KNN.Teacher, r.Probe.Teacher, e.teacher, e.teacherRecall = m.knn, m.probe, m.top, m.recall
		if e.taught = m.top != nil; !e.taught {
			if e.teacher, err = e.withHead(m, true); err != nil {
				return fmt.Errorf("evaluate the teacher: %w", err)
			}
		}
	}
	if !e.measuresUntrained() {
		return nil
	}
	e.network = "the untrained student"
	student, err := e.openUntrained(ctx)
	if err != nil {
		return err
	}
	untrained, err := e.measure(ctx, student, e.plan.Untrained)
	if err == nil {
		e.untrained, err = e.withHead(untrained, !e.Brief)
	}
	if err != nil {
		return fmt.Errorf("evaluate the untrained student: %w", err)
	}
	r.KNN.Untrained, r.Probe.Untrained = untrained.knn, untrained.probe
	return nil
}

type evaluation struct {
	Config

	job     *setup.Job
	plan    job.EvaluationPlan
	network string           // that is being measured, for Progress
	classes []string         // of the training images
	test    *dataset.Dataset // nil: there is none
	spare   *dataset.Dataset // in place of test, if the held-out images have no labels but the teacher's answers
	labels  []int            // of the held-out images, by their numbers; -1: the training images have no such class
	sites   []int            // likewise, as package site numbers them; nil: the job has none
	missing []string         // classes of the held-out images that the training images lack
	known   int              // held-out images that are training images, too

	teacherCost *wire.Cost         // nil: it has not been measured yet
	inForce     confidence.Recalls // that the run has answered with before a new choice of model; nil: there are none
	seen        map[string]bool    // sums of the held-out and validation images that the student has learned, and of the familiar ones
	numbers     map[string]int     // of the held-out images that are none, by their sums
	fitted      bool               // the classifier next to the student is one that this evaluation has fitted
	cached      int                // results that came from the cache

	validation *dataset.Dataset // chooses thresholds and temperatures; nil: test does
	review     dataset.Review   // of the training images, compared with the held-out ones

	groups   map[string]string // of the held-out images, by their sums
	setAside []int             // held-out images of series that the student has learned

	mistakes     []Mistake // of the student, as they are graded
	measuredStep int       // see wire.Classifier
	figures      figures

	spareFeatures *model.Features                 // the student's, once they are computed
	detector      *novelty.Detector               // that this evaluation has fitted to the measured student; nil: none
	familiarTo    map[*model.Model]model.Features // the training images that the last detector was fitted to
	noveltyNote   string                          // why that is missing or rough; "": it is neither

	heldFeatures map[*dataset.Dataset]model.Features // the first teacher's, once they are computed

	model              *model.Model // of the teacher, once it is open
	teacher, untrained *float64     // accuracies that the student's is compared with
	teacherRecall      *float64     // the mean one, of a teacher with a head or with these classes
	teacherOwn         *float64     // see wire.Classifier
	taught             bool         // the teacher's is that of its logits
}

func newEvaluation(ctx context.Context, j *setup.Job, c Config) (e *evaluation, err error) {
	e = &evaluation{Config: c, job: j, classes: j.Data.Manifest().Classes, heldFeatures: map[*dataset.Dataset]model.Features{}}
	e.figures.offered = map[string]card.Measurement{}
	e.plan = j.Spec.Evaluate.Plan(len(e.classes))
	if e.validation, err = j.OpenValidation(ctx); err != nil {
		return nil, err
	}
	if e.test, err = j.OpenTest(ctx); e.test != nil && len(e.test.Manifest().Classes) == 0 && j.Spec.FitsHead() && j.Task.Traits().ByClass {
		e.test, e.spare = nil, e.test
	}
	return e, cmp.Or(err, e.findSites(ctx))
}

// measuresUntrained reports whether the student before its first step is a baseline. That of an update is compared by its own classifier instead.
func (e *evaluation) measuresUntrained() bool {
	return !e.job.Spec.Student.Continues && e.plan.Covers(e.plan.Untrained, len(e.classes))
}

// byTeacher reports whether the student is judged by the teacher's neighbours.
func (e *evaluation) byTeacher() bool {
	return e.job.Taught() && e.job.StudentConfig.Outputs == 0 && e.job.Spec.Evaluate.Baselines
}

// stream is how a network's outputs are computed.
func (e *evaluation) stream(ctx context.Context, m *model.Model) model.StreamConfig {
	return model.StreamConfig{SkipBroken: e.job.Spec.Dataset.Broken == job.BrokenSkip, Threads: e.Threads, Stored: e.Shares.lookUp(ctx, m)}
}

// report shows what is being done with the network that is measured.
func (e *evaluation) report(format string, args ...any) {
	if e.Progress != nil {
		e.Progress("evaluating " + e.network + ": " + fmt.Sprintf(format, args...))
	}
}

// collect computes a network's outputs for a set of images, or takes them from the cache or from other workers. progress is called after each batch.
func (e *evaluation) collect(ctx context.Context, m *model.Model, set *images.Set, progress func(done int)) (model.Features, error) {
	c := e.stream(ctx, m)
	m.Cache, c.Progress = e.Cache, progress
	return m.Collect(ctx, set, c)
}

// features are those of a dataset's images with labels that are indices of the training images' classes, up to a limit; 0: all.
func (e *evaluation) features(ctx context.Context, m *model.Model, d *dataset.Dataset, limit int) (model.Features, error) {
	set := images.FromDataset(d, limit).As(e.classes)
	if d == e.test && e.sites != nil {
		set = images.FromNumbers(d, subset.Spread(subset.Where(d.Count(), e.atHome), cmp.Or(limit, d.Count()))).As(e.classes)
	}
	if e.job.Spec.FitsHead() && d != e.spare { // Nearly all of such a job's images may be without a label.
		set = set.Labelled()
	}
	kind := "training"
	if d != e.job.Data {
		kind = "held-out"
	}
	if set.Count > 0 {
		kind = fmt.Sprintf("of %d %s", set.Count, kind)
	}
	f, err := e.collect(ctx, m, set, func(done int) { e.report("%d %s images", done, kind) })
	if e.cached += f.Cached; d == e.spare {
		return f, err
	}
	return f.Labelled(), err
}

// measured is what one network reaches on the held-out images.
type measured struct {
	knn, probe *float64 // nil: no training image has a label, or the plan leaves it out
	top        *float64 // accuracy of the logits; nil unless they stand for the dataset's classes
	recall     *float64 // their mean recall, likewise

	training, test model.Features
	covered        bool // the training images suffice to fit a classifier, and there are held-out ones to judge it
}

func (e *evaluation) measure(ctx context.Context, network *model.Model, n job.Sample) (m measured, err error) {
	if m.training, err = e.features(ctx, network, e.job.Data, n.Training); err != nil || !e.measurable() {
		return m, err
	}
	if m.test, err = e.features(ctx, network, e.test, n.Test); err != nil {
		return m, err
	}
	if m.test = m.test.Pick(e.unknown(m.test)); len(m.test.Labels) == 0 && (network.File() != nil || e.known > 0) {
		return m, nil
	}
	if own, err := network.Classifier(nil); err == nil && own.Knows(e.presentClasses()) {
		m.recall = e.meanRecall(own, m.test)
		if m.top, err = e.accuracy(own, m.test); err != nil {
			return m, err
		}
	}
	if m.covered = len(m.training.Labels) > 0 && e.plan.Covers(n, len(e.classes)); !m.covered {
		return m, nil
	}
	if v := e.job.Spec.Evaluate; !e.NoKNN {
		m.knn = new(float64)
		e.report("nearest neighbours")
		*m.knn, err = model.KNN(m.training, m.test, min(v.Neighbors, len(m.training.Labels)), v.Temperature, e.Threads)
	}
	if err != nil || e.Brief {
		return m, err
	}
	m.probe, err = e.probe(m)
	return m, err
}

// probe is the accuracy of a linear probe; nil: the plan leaves it out.
func (e *evaluation) probe(m measured) (*float64, error) {
	if !m.covered || !e.plan.Probes {
		return nil, nil
	}
	e.report("linear probe")
	accuracy, err := model.Probe(m.training, m.test, model.DefaultProbeConfig(), e.Threads)
	return &accuracy, err
}

// withHead is the accuracy of a classifier that is fitted as a student's is. The probe's fixed penalty overfits many features of few images:
// compared with it, even a student that has learned nothing would look better. Without a search, the penalty is the usual one.
func (e *evaluation) withHead(m measured, search bool) (*float64, error) {
	const enough = 1000 // images to choose the penalty by
	if !m.covered {
		return nil, nil
	}
	e.report("fitting a classifier")
	if !e.plan.Probes {
		means, err := model.FitMeans(m.training)
		if err != nil {
			return nil, err
		}
		return new(means.Share(m.test, e.Threads)), nil
	}
	config, sample := model.DefaultProbeConfig(), m.training
	if !search {
		config.C = model.UsualPenalty()
	} else {
		if len(sample.Labels) > enough {
			sample = sample.Pick(dataset.SpreadLabels(sample.Labels, enough))
		}
		if v, err := model.ChoosePenalty(sample, config, e.Threads); err == nil {
			config.C = v.C
		} else if !errors.Is(err, model.ErrSingles) {
			return nil, err
		}
	}
	accuracy, err := model.Probe(m.training, m.test, config, e.Threads)
	return &accuracy, err
}
