package plan

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"

	"pupil/coordinator/plan/recipe"
	"pupil/coordinator/plan/threshold"
	"pupil/internal/base/plural"
	"pupil/internal/data/splitname"
	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/internal/ops/phases"
	"pupil/internal/teach/extract"
	"pupil/storage/npy"
)

// SheetFile is in the job's folder, and shows the unlabelled images that each class has caught.
const SheetFile = "caught.png"

// Trial is how a teacher has done on a sample of the labelled images.
type Trial struct {
	Teacher  string  `json:"teacher"`
	Accuracy float64 `json:"accuracy"` // of a head on its features, by cross-validation
	Pictures int     `json:"pictures"`
	Chosen   bool    `json:"chosen"`
}

// teaching says which networks teach the student, how, and on how many images. Most fields are explained in recipe.Requirements.
type teaching struct {
	network // without a model, the job has no teacher
	second  network
	names

	head, expert, weak, distils, detects bool
	inherited                            bool // the teacher is that of the job that an update continues
	ownHead                              bool // its last layer takes the place of a fitted head
	unmapped                             bool // it has seen the images without keeping their maps

	known job.Kept // features that need not be computed

	// For masks and boxes:
	size, tiles int
	uniform     bool
	objects     objectSizes // as a detector sees them, if no annotation does

	// What the teacher has time for. Zeros mean all images.
	labelled, unlabelled int
	kept, omitted        int             // unlabelled images that stay in the job, and that leave it
	seen                 map[string]bool // the checksums of the images that must stay, since their features are known

	before, after float64 // minutes that the run needs for the teacher, before its first step and after its last
	viewSeconds   float64 // that the run's machines take for a view; 0: not measured
	inRun         bool    // the teacher's pass counts against the run's own minutes, because the job was sized for that

	// What planning has seen of the teacher:
	refusals  []refusal // the job cannot go on with these images
	trials    []Trial
	exam      *exam    // nil: no held-out image has scored it
	lastLayer *float64 // the score of that layer; nil: it cannot be the head
	advice    string   // as in Result
	look      *wire.Look
	sheet     string        // the path of the SheetFile; "": there is none
	features  featureStream // nil: none were extracted
}

// network is a teacher, and how it computes.
type network struct {
	model  *recipe.Model
	int8   bool
	change float64 // by what share int8 changes its features; 0: not measured
	pace   float64 // minutes that it takes for an image on this machine; 0: not measured
}

// names says how a teacher reads the names of the classes. Without a prompt, it reads none.
type names struct {
	prompt, descriptions, other string
	calibrate                   bool
}

// featureStream passes on the features of some images, each with its image's checksum.
type featureStream = func(take func(sum string, features []float32) error) error

// dismissed returns the teaching of a job that does without this teacher.
func (t teaching) dismissed() teaching {
	trials := slices.Clone(t.trials)
	for i := range trials {
		trials[i].Chosen = false
	}
	return teaching{trials: trials, advice: t.advice}
}

// selector chooses a job's teachers, and runs them within their share of the minutes.
type selector struct {
	planner
	until   float64 // the spent minutes at which the teachers' time is over
	checked bool    // a draft of the job has been found valid
	hard    bool    // the default teacher gets many labels wrong, so a better one has much to teach
}

// choose settles what kind of teacher the job has, which the split depends on.
func (s *selector) choose(ctx context.Context, d draft) (teaching, error) {
	if s.Detections || d.survey.replaces {
		return d.teacher, nil
	}
	if d.survey.update != nil {
		if t, settled, err := s.inherit(ctx, d); settled || err != nil {
			return t, err
		}
		if s.Teacher == "" && !d.teacher.head && d.survey.supervised() && !d.asked.Best.Admits(firstDelivered) { // an update takes a new teacher only if it needs one
			s.Teacher = None
		}
	}
	if !d.traits().Dense {
		return s.choosePooled(ctx, d)
	}
	if d.traits().Detected {
		t, err := s.chooseDetector(ctx, d)
		if d.teacher.trials = t.trials; t.detects || err != nil {
			return t, err
		}
	}
	return s.choosePatches(ctx, d)
}

// teach lets the chosen teacher see the images, for as long as there is time. On the way, a rival may take its place.
func (s *selector) teach(ctx context.Context, d draft) (_ teaching, err error) {
	t := &d.teacher
	switch {
	case s.Detections:
		*t, _, err = s.label(ctx, d, "reading boxes")
		return *t, err
	case t.detects && !t.inherited:
		return s.detect(ctx, d)
	case t.model == nil || d.traits().Dense: // maps are too large to cache, so the run computes them
		return *t, nil
	case d.survey.sample && npy.Named(s.Teacher): // the file has nothing to compute, and may be too large to try
		return *t, nil
	case d.survey.replaces && s.Faces: // the features must be those of the teacher's galleries
	case !t.inherited:
		t.network, err = s.quantize(ctx, d)
	}
	if err == nil && s.specialist(d) {
		*t, err = s.examine(ctx, d)
	}
	if err != nil || !t.head && !d.requirements().Stored() { // such a teacher runs in the steps
		return *t, err
	}
	return s.teachPooled(ctx, d)
}

// optional reports whether the job may go without its teacher to save time: nobody named one, all images have labels, and only the student is wanted.
func (s *selector) optional(d draft) bool {
	return s.Teacher == "" && s.dispensable(d)
}

// dispensable is optional, whether or not the user has named the teacher.
func (s *selector) dispensable(d draft) bool {
	return s.Inclusive && s.Update == nil && s.Classes == nil && len(d.survey.unlabelled) == 0 && d.survey.supervised() && !d.asked.Best.Admits(firstDelivered)
}

// share returns all the time that the job has for trying teachers and extracting features.
func (s *selector) share(d draft) allowance {
	a := allowance{s.budget.share(1), s.executor.speed().speedup}
	if s.optional(d) && !s.hard {
		a.minutes *= threshold.HelpfulTeacher
	} else if s.Inclusive {
		a.minutes *= threshold.NeededTeacher
	}
	return a
}

func (s *selector) startClock(d draft) { s.until = s.budget.spent() + s.share(d).minutes }

// noteHard gives an optional teacher as much time as one that the job needs, unless the student could then not learn what it teaches. pace is the first
// teacher's.
func (s *selector) noteHard(d draft, pace float64) {
	rest := allowance{s.budget.share(1 - threshold.NeededTeacher), s.executor.speed().speedup}
	if s.optional(d) && !rest.covers(threshold.HardPasses*pace, d.split.train.images) {
		return
	}
	began := s.until - s.share(d).minutes
	s.hard = true
	s.until = began + s.share(d).minutes
}

// left returns what remains of the share. Its minutes are never 0, which would mean no limit to an extraction.
func (s *selector) left() allowance {
	return allowance{max(s.until-s.budget.spent(), 0.001), s.executor.speed().speedup}
}

// try cross-validates the draft's teacher on so many labelled images, or on as many as some minutes allow. 0 minutes are no limit.
func (s *selector) try(ctx context.Context, d draft, images int, minutes float64) (*wire.Look, error) {
	d.teacher.labelled = images
	trial, err := s.extract(ctx, d, "trying "+d.teacher.model.Architecture, extract.TeachConfig{Trial: true, Minutes: minutes})
	if err != nil {
		return nil, err
	}
	return new(trial.Look), nil
}

// figure is the result of a trial, for people.
func figure(trial *wire.Look) string {
	return cmp.Or(trial.Figure, fmt.Sprintf("%.0f%%", 100*trial.Accuracy))
}

// label runs the draft's teacher on the images for the rest of its time, and returns the teaching with its look and its sheet.
func (s *selector) label(ctx context.Context, d draft, doing string) (teaching, pass, error) {
	s.Stopwatch.Enter(phases.Extracting)
	t := d.teacher
	result, err := s.extract(ctx, d, doing, extract.TeachConfig{Minutes: s.left().minutes, Sheet: s.work.path(SheetFile), HeldOut: !t.detects})
	if err != nil {
		return t, result, err
	}
	if t.look = new(result.Look); t.look.Drawn > 0 {
		t.sheet = filepath.Join(s.Folder, SheetFile)
	}
	for _, note := range t.look.Notes {
		s.warn("%s", note)
	}
	return t, result, nil
}

// reportPartlySeen warns that a teacher of some pace sees only some of the unlabelled images. It returns the job's advice, which is new if many are missing.
func (s *selector) reportPartlySeen(d draft, pace float64, seen, unlabelled int) string {
	s.warn("the teacher has time for %d of the %s, and the student learns only those; more --minutes or more machines give it the rest",
		seen, plural.Count(unlabelled, "unlabelled image"))
	if 3*seen > 2*unlabelled {
		return d.teacher.advice
	}
	return s.adviseMinutes(d, pace, d.split.train.images, fmt.Sprintf("it would learn from all %d unlabelled images instead of %d", unlabelled, seen))
}

// extract has the executor run the draft's teacher.
func (s *selector) extract(ctx context.Context, d draft, doing string, c extract.TeachConfig) (pass, error) {
	o, err := s.options(d)
	if err != nil {
		return pass{}, err
	}
	bar := s.Progress(doing, "images")
	defer bar.Close()
	c.Progress = bar.Set
	began := s.budget.spent()
	result, err := s.executor.extract(ctx, d, o, c)
	if !result.sample {
		s.budget.extracted += s.budget.spent() - began
	}
	if err != nil {
		return result, fmt.Errorf("extract the teacher's features: %w", err)
	}
	return result, nil
}

// options says how the draft's job would extract its teacher's features. The first call also checks that job, so that a wrong prompt or student is refused
// before the teacher spends minutes on the images.
func (s *selector) options(d draft) (o extract.Options, err error) {
	r, err := d.recipe()
	if err == nil && !s.checked {
		s.checked = true
		_, err = s.decode(r, nil)
	}
	if err != nil {
		return o, err
	}
	o = extract.Options{Task: d.survey.task, Train: splitname.Train, Partial: d.split.partial, Sites: d.split.siteList()}
	if !d.survey.sample {
		o.Test = cmp.Or(d.split.test.place, d.split.spare.place)
	}
	return s.work.options(r, o)
}

// options adds a recipe's teacher to the options that name some images in the workspace.
func (w workspace) options(r *recipe.Recipe, o extract.Options) (_ extract.Options, err error) {
	o.Teacher, o.Views = r.Teacher()
	o.DefaultSize = r.Summary().Size
	o.Folder, err = filepath.Abs(string(w))
	return o, err
}

// quantize returns the draft's teacher in int8 where that is faster, unless int8 changes its features too much on the user's images.
func (s *selector) quantize(ctx context.Context, d draft) (network, error) {
	n, most := network{model: d.teacher.model}, threshold.LiveChange
	if d.teacher.head || d.requirements().Stored() { // whatever learns from the teacher then sees only the changed features
		most = threshold.StoredChange
	}
	if npy.Named(n.model.Location) || !s.executor.quantizes(n.model) {
		return n, nil
	}
	d.teacher.network = n
	o, err := s.options(d)
	if err == nil {
		n.change, err = s.executor.int8Change(ctx, o)
	}
	if n.int8 = n.change <= most; !n.int8 {
		s.explain(fmt.Sprintf("%s runs in float32, because int8 would change its features on your images by %.1f%%", n.model.Architecture, 100*n.change))
	}
	return n, err
}

// adviseMinutes says with how many minutes a teacher of some pace would see so many images, and what that would gain.
func (s *selector) adviseMinutes(d draft, pace float64, images int, gain string) string {
	const trials = 0.5                                                         // minutes
	if d.split.unlabelled == 0 && d.survey.supervised() && !d.traits().Raced { // nothing shows that a teacher adds much
		return ""
	}
	share := s.share(d)
	_, needed := share.afford(pace, images)
	minutes := s.budget.grown((needed + trials) / share.minutes)
	return fmt.Sprintf("More time should give a better student: with --minutes %.0f, %s.", minutes, gain)
}
