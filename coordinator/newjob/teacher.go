package newjob

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"pupil/coordinator/recipe"
	"pupil/coordinator/wire"
	"pupil/internal/app/extract"
	"pupil/internal/base/plural"
	"pupil/internal/data/classname"
	"pupil/internal/data/npy"
	"pupil/internal/models/stock"
	"pupil/storage/dir"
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

// The choice of a teacher.
const (
	trialShare     = 0.15 // of the minutes that the first teacher's trial may take
	triedImages    = 400  // labelled ones that it takes at most, unless there are many classes
	slower         = 3    // how many times as long SigLIP takes as DINOv2
	worthIt        = 0.02 // of accuracy, that it must gain
	enoughLabelled = 2000 // labelled images that a teacher should have the time to see
	compared       = 1000 // held-out images that it sees at the end of a run, at most
)

// teach prepares the teacher of a job that extracts features first: it is chosen, and extracts features, both within the job's minutes. It returns the minutes that the
// run will need for the rest.
func (m *maker) teach(ctx context.Context, w *recipe.Requirements) (minutes float64, err error) {
	if m.Classes != nil {
		m.readNames(w)
		if err := m.addSecond(ctx, w); err != nil {
			return 0, err
		}
	}
	m.until = host.now().Add(time.Duration(m.teacherMinutes(w) * float64(time.Minute)))
	labelled := w.Pictures.Train - m.result.Unlabelled
	if labelled == 0 || !w.Head {
		return m.sort(ctx, w, 0)
	}
	trial, err := m.try(ctx, *w, max(triedImages, 3*len(w.Pictures.Classes)), trialShare*m.teacherMinutes(w))
	if err == nil && m.forgoTeacher(w, pace(trial)) {
		return 0, errors.Join(os.RemoveAll(filepath.Join(m.work, wire.FeaturesFolder)), m.split(ctx, w)) // few labels need a hold-out again
	}
	if err == nil && m.Teacher == "" && m.Classes == nil && trial.Tried > 0 {
		trial, err = m.challenge(ctx, w, trial)
	}
	if err != nil {
		return 0, err
	}
	if each := pace(trial); float64(labelled+m.result.Unlabelled)*each > m.affordable() {
		room := max(trial.Seen, int(m.affordable()/each)-min(m.result.Unlabelled, leastHeap))
		if m.result.Unlabelled > 0 { // their answers are only as good as the head
			room = max(room, enoughLabelled)
		}
		if room < labelled {
			w.Labelled = room
			m.explain(fmt.Sprintf("the teacher has time for %d of the %d labelled images; the student learns the rest from their labels", room, labelled))
		}
	}
	if err := m.weigh(ctx, w, trial); err != nil {
		return 0, err
	}
	return m.sort(ctx, w, pace(trial)+m.secondPace)
}

// weigh repeats the teacher's trial with the student's initial weights. Fine-tuning will improve on these, so a teacher that is not clearly ahead of them
// would hold the student back.
func (m *maker) weigh(ctx context.Context, w *recipe.Requirements, teacher *wire.Look) error {
	const clearly = 0.75 // of the student's errors
	if !w.Stored() || w.Start == nil || teacher.Tried == 0 {
		return nil
	}
	self := recipe.Requirements{Name: w.Name, Task: w.Task, Train: w.Train, Pictures: w.Pictures, Teacher: w.Start, Start: w.Start, Head: true}
	student, err := m.try(ctx, self, teacher.Seen, 0)
	if err != nil {
		return err
	}
	w.Weak = 1-teacher.Accuracy > clearly*(1-student.Accuracy)
	if w.Weak {
		m.explain(fmt.Sprintf("the teacher's features reach %s and the untrained student's %s, so they get a low weight in the loss", figure(teacher), figure(student)))
	}
	if m.traits().StudentFeatures && w.Second == nil && m.result.Unlabelled > 0 { // they cost little, and gain a point or two
		w.Second = w.Start
		m.explain("the features of the teacher and of the untrained student label the images together")
	}
	return nil
}

// figure is the result of a trial, for people.
func figure(trial *wire.Look) string {
	return cmp.Or(trial.Figure, fmt.Sprintf("%.0f%%", 100*trial.Accuracy))
}

// left are the minutes that teachers may still take.
func (m *maker) left() float64 { return max(m.until.Sub(host.now()).Minutes(), 0.001) }

// pace is the minutes that a teacher takes for an image; 0: it has found too many in the cache to measure it.
func pace(look *wire.Look) float64 {
	if computed := look.Seen - look.Cached; computed > look.Cached/10 {
		return look.Seconds / 60 / float64(computed)
	}
	return 0
}

// try measures the teacher of some requirements on so many labelled images, or on as many as the minutes allow.
func (m *maker) try(ctx context.Context, w recipe.Requirements, images int, minutes float64) (*wire.Look, error) {
	w.Labelled = images
	return m.extract(ctx, w, "trying "+w.Teacher.Architecture, extract.TeachConfig{Trial: true, Minutes: minutes})
}

// challenge tries SigLIP on the images of DINOv2's trial if it could see all others in time, and takes it if it is clearly better. If most images are
// unlabelled and there is time, the head takes the features of the loser too. It returns the winner's trial.
func (m *maker) challenge(ctx context.Context, w *recipe.Requirements, first *wire.Look) (*wire.Look, error) {
	m.result.Trials = []Trial{{stock.DINOv2.Name, first.Accuracy, first.Tried, true}}
	found := fmt.Sprintf("cross-validated on %s, %s reaches %s", plural.Count(first.Tried, "image"), stock.DINOv2.Name, figure(first))
	keep := func(why string, args ...any) (*wire.Look, error) {
		m.explain(found + "; using it as the teacher, since " + fmt.Sprintf(why, args...))
		return first, ctx.Err()
	}
	needed := m.result.Unlabelled + min(w.Pictures.Train-m.result.Unlabelled, enoughLabelled)
	if first.Accuracy > 1-worthIt {
		return keep("no other could do much better")
	} else if minutes := rivalMinutes(first, needed, stock.SigLIP.Cached(ctx) && m.Extract == nil); minutes > m.affordable() {
		return keep("%s would need about %s for these images (raise --minutes to try it)", stock.SigLIP.Name, plural.Count(int(minutes/m.speedup())+1, "minute"))
	}
	rival, began := *w, host.now()
	var err error
	if rival.Teacher, err = m.fetch(ctx, "a second teacher to try", stock.SigLIP); err != nil {
		return keep("there is no other to try: %v", err)
	}
	m.until = m.until.Add(host.now().Sub(began)) // a download is not the teacher's time
	if err := m.quantize(ctx, &rival); err != nil {
		return nil, err
	}
	second, err := m.tryNames(ctx, &rival, first)
	switch {
	case err != nil:
		return nil, err
	case second.Seen < first.Seen || pace(second)*float64(needed-second.Seen) > m.affordable():
		return keep("%s is too slow for the time budget (raise --minutes to try it)", stock.SigLIP.Name)
	}
	wins := second.Accuracy >= first.Accuracy+worthIt || rival.Prompt != ""
	if rival.Prompt != "" {
		m.explain(fmt.Sprintf("%s gets %.0f%% of the labels right from the names of the classes alone, so it reads them too", stock.SigLIP.Name, 100*second.Named))
	}
	m.result.Trials[0].Chosen = !wins
	m.result.Trials = append(m.result.Trials, Trial{stock.SigLIP.Name, second.Accuracy, second.Tried, wins})
	loser, trial, lost := rival, first, second
	if wins {
		*w, loser, trial, lost = rival, *w, second, first
	}
	switch rest := float64(needed - second.Seen); {
	case 2*m.result.Unlabelled >= w.Pictures.Train && (pace(first)+pace(second))*rest <= m.affordable():
		w.Second, w.SecondInt8, m.secondPace = loser.Teacher, loser.Int8, pace(lost)
		m.explain(fmt.Sprintf("%s, and %s %s; they label the images together", found, stock.SigLIP.Name, figure(second)))
	case wins:
		m.explain(fmt.Sprintf("%s; %s reaches %s, so it is the teacher", found, stock.SigLIP.Name, figure(second)))
	default:
		return keep("%s is slower and not clearly better, at %s", stock.SigLIP.Name, figure(second))
	}
	return trial, nil
}

// tryNames is the rival's trial, on the images of the first. Where labels are few, it keeps a prompt if the names of the classes mean nearly as much to it
// as the labels do to either teacher. docs/few-labels.md has the trials.
func (m *maker) tryNames(ctx context.Context, rival *recipe.Requirements, first *wire.Look) (*wire.Look, error) {
	const (
		few    = 20  // labels of a class
		nearly = 0.2 // of accuracy
	)
	classes, minutes := m.result.Classes, m.left()/2
	labelled := rival.Pictures.Train - m.result.Unlabelled
	if !m.traits().ByClass || m.Update != nil || labelled > min(m.result.Unlabelled, few*len(classes)) || !classname.Readable(classes) || m.ForCluster && m.Extract == nil {
		return m.try(ctx, *rival, first.Seen, minutes)
	}
	named := *rival
	named.Prompt, named.Calibrate = stock.Prompt(""), true
	trial, err := m.try(ctx, named, first.Seen, minutes)
	if errors.Is(err, extract.ErrWords) {
		return m.try(ctx, *rival, first.Seen, minutes)
	}
	if err == nil && trial.Named >= max(first.Accuracy, trial.Accuracy)-nearly {
		*rival = named
	}
	return trial, err
}

// addSecond gives SigLIP's head the features of DINOv2 too, if the minutes are enough for both on cores half as fast as the best.
func (m *maker) addSecond(ctx context.Context, w *recipe.Requirements) (err error) {
	const margin = 2
	if m.Teacher != "" || m.result.Unlabelled == 0 || margin*(1+slower)*bestPace(w.Pictures)*float64(w.Pictures.Train) > m.teacherMinutes(w)*m.speedup() {
		return nil
	}
	second := *w
	if second.Teacher, err = m.fetch(ctx, "a second teacher", stock.DINOv2); err != nil {
		m.explain(fmt.Sprintf("using one teacher only: %v", err))
		return ctx.Err()
	}
	if err := m.quantize(ctx, &second); err != nil {
		return err
	}
	w.Second, w.SecondInt8 = second.Teacher, second.Int8
	return nil
}

// rivalMinutes estimates from DINOv2's trial how much time must be left for SigLIP to see the needed images. Before a download or an
// upload it errs on the long side.
func rivalMinutes(first *wire.Look, needed int, there bool) float64 {
	const (
		loading   = 0.25      // minutes to read the weights and try int8
		usualPace = 0.16 / 60 // minutes that DINOv2 takes for an image on one core; see docs/benchmarks.md
		timed     = 32        // images that it takes to measure a pace
		margin    = 1.3
	)
	each := pace(first)
	if there {
		return slower * each * float64(needed)
	}
	if each == 0 || first.Seen-first.Cached < timed {
		each = max(each, usualPace/float64(host.cores))
	}
	return loading + margin*slower*each*float64(max(needed, 2*first.Seen)) // its trial gets half of the time
}

// sort extracts the images' features, which fills the feature cache for the run, and reports what it makes of them. each is its pace, if that is known.
func (m *maker) sort(ctx context.Context, w *recipe.Requirements, each float64) (minutes float64, err error) {
	look, err := m.extract(ctx, *w, "extracting features", extract.TeachConfig{Minutes: m.minutesHere(), Sheet: filepath.Join(m.work, SheetFile), HeldOut: true})
	if err != nil {
		return 0, err
	}
	m.result.Look = look
	if look.Drawn > 0 {
		m.result.Sheet = filepath.Join(m.Folder, SheetFile)
	}
	for _, note := range look.Notes {
		m.warn("%s", note)
	}
	var empty []string
	for _, c := range look.Classes {
		if c.Images == 0 {
			empty = append(empty, c.Class)
		}
	}
	if len(empty) > 0 && len(empty) < len(look.Classes) && look.Seen == look.Images && m.Packed == nil && m.Extract == nil {
		m.warn("the teacher assigned no unlabelled image to %s", some(empty))
	}
	if pace(look) > 0 && (each == 0 || m.Extract == nil) { // the workers' sample has few images that the trials had not
		each = pace(look)
	}
	if m.Packed != nil || m.Extract != nil {
		look.Images = w.Pictures.Train
		if w.Labelled > 0 {
			look.Images = max(look.Seen, w.Labelled+m.result.Unlabelled)
		}
	}
	if err := m.thin(ctx, w, look, each); err != nil {
		return 0, err
	}
	if m.delegates() {
		w.Reserved = each * float64(min(w.Pictures.Held+w.Pictures.Spare, compared)) / m.speedup()
		return each * float64(look.Images-look.Seen) / m.speedup(), nil
	}
	if host.now().After(m.until) { // else it has seen the held-out images too
		w.Reserved = each * float64(min(w.Pictures.Held+w.Pictures.Spare, compared))
	}
	if minutes = each * float64(look.Images-look.Seen); minutes >= 1 {
		m.warn("in %.3g minutes the teacher processed %d of the %s; the run will need about %.0f more minutes for the rest before it trains",
			m.teacherMinutes(w), look.Seen, plural.Count(look.Images, "image"), minutes)
	}
	return minutes, nil
}

// extract runs the teacher of some requirements on its images.
func (m *maker) extract(ctx context.Context, w recipe.Requirements, doing string, c extract.TeachConfig) (*wire.Look, error) {
	taught, err := m.teachWith(ctx, w, doing, c)
	if err != nil {
		return nil, err
	}
	if !c.Trial {
		m.features = taught.Features
	}
	return new(taught.Look), nil
}

// teachWith is extract with all of its result.
func (m *maker) teachWith(ctx context.Context, w recipe.Requirements, doing string, c extract.TeachConfig) (*extract.Result, error) {
	o, err := m.extraction(w)
	if err != nil {
		return nil, err
	}
	bar := m.Progress(doing, "images")
	defer bar.Close()
	c.Progress = bar.Set
	var taught *extract.Result
	if m.Extract != nil && !npy.Named(w.Teacher.Location) {
		taught, err = m.teachOnCluster(ctx, w, o, c)
	} else if c.Store, err = dir.New(filepath.Join(m.work, wire.FeaturesFolder)); err == nil {
		taught, err = host.teach(o, ctx, c)
	}
	if err != nil {
		return nil, fmt.Errorf("extract the teacher's features: %w", err)
	}
	return taught, nil
}
