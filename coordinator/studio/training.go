package studio

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"pupil/coordinator/plan"
	"pupil/coordinator/run/local"
	"pupil/internal/base/disk"
	"pupil/internal/base/system"
	"pupil/internal/data/matters"
	"pupil/internal/job"
	"pupil/internal/job/wire"
)

// The names in a training's folder.
const (
	jobFolder       = "job"
	runFolder       = "run"
	requestFile     = "training.json"
	answersFile     = "answers.json"
	suspectsFile    = "suspects.json"
	snapshotFile    = "images.json"
	predictionsFile = "predictions.json"
	testedFile      = "tested.json"
)

// request is what a training was asked for, and what the planner has made of it.
type request struct {
	Minutes   float64      `json:"minutes"`
	Known     bool         `json:"known"` // it starts from pretrained weights
	Where     string       `json:"where,omitempty"`
	Matters   matters.Set  `json:"matters,omitempty"`
	Words     bool         `json:"words,omitempty"`
	About     string       `json:"about,omitempty"`
	From      int          `json:"from"`             // number of the training whose student it starts from; 0: none
	Update    bool         `json:"update,omitempty"` // it keeps the network, the input and the order of the classes of From
	Overrides []string     `json:"overrides"`
	Made      *plan.Result `json:"made"`          // nil: it was not made yet
	Run       string       `json:"run,omitempty"` // its name on the cluster; "": it runs on this machine
}

// ErrBusy says that a training is under way, or that none is. Test for it with errors.Is.
var ErrBusy = errors.New("that is not possible at the moment")

func (p *Project) training(number int, elements ...string) string {
	return p.path(append([]string{fmt.Sprintf("training-%d", number)}, elements...)...)
}

// trainings are the numbers of those that there are, the newest first.
func (p *Project) trainings() ([]int, error) {
	entries, err := os.ReadDir(p.Folder)
	var out []int
	for _, e := range entries {
		text, ok := strings.CutPrefix(e.Name(), "training-")
		if n, err := strconv.Atoi(text); ok && err == nil && n > 0 && text == strconv.Itoa(n) {
			out = append(out, n)
		}
	}
	slices.SortFunc(out, func(a, b int) int { return b - a })
	return out, err
}

// finished says whether a training has left a student.
func (p *Project) finished(number int) bool {
	_, err := os.Stat(p.training(number, answersFile))
	return err == nil
}

// students are the numbers of the finished trainings, the newest first.
func (p *Project) students() ([]int, error) {
	all, err := p.trainings()
	return slices.DeleteFunc(append([]int{}, all...), func(n int) bool { return !p.finished(n) }), err
}

// Train begins a training with the newest choices. further says that it continues from the student that is in use.
func (s *Studio) Train(further bool) error { return s.launch(further, false) }

func (s *Studio) launch(further, update bool) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.now != nil && s.now.Stage != stageFailed {
		return fmt.Errorf("%w: a training run is in progress", ErrBusy)
	}
	p := s.project
	c, err := p.Choices()
	if err != nil {
		return err
	}
	w := request{Minutes: c.Minutes, Known: c.Known, Where: c.Where, Matters: c.Matters, Words: c.words(), About: c.About, Update: update}
	for _, key := range slices.Sorted(maps.Keys(c.Overrides)) {
		w.Overrides = append(w.Overrides, key+"="+c.Overrides[key])
	}
	if err := p.checkOverrides(w); err != nil {
		return err
	}
	all, err := p.trainings()
	if err != nil {
		return err
	}
	if further || update {
		if w.From, err = p.shown(); err != nil {
			return err
		}
	}
	number := 1
	for _, n := range all {
		number = max(number, n+1)
		if !p.finished(n) { // it failed, and nobody can use what it has left
			if err := disk.RemoveAll(p.training(n)); err != nil {
				return err
			}
		}
	}
	if err := disk.Mkdir(p.training(number), 0o755); err != nil {
		return err
	}
	if err := writeJSON(p.training(number, requestFile), w); err != nil {
		return err
	}
	if err := p.choose(func(c *Choices) { c.Wanted = number }); err != nil {
		return err
	}
	s.begin(number)
	return nil
}

// shown is the number of the training whose student is in use; 0: there is none.
func (p *Project) shown() (int, error) {
	c, err := p.Choices()
	if err != nil || c.Shown > 0 && p.finished(c.Shown) {
		return c.Shown, err
	}
	all, err := p.students()
	return cmp.Or(all...), err
}

// begin runs a training in a goroutine of its own. The caller holds s.mu.
func (s *Studio) begin(number int) {
	ctx, cancel := context.WithCancel(s.life)
	s.now = &Training{Number: number, Stage: stagePreparing, Accuracies: []Point{}, Samples: []Answer{}, Notices: []string{}, Begun: time.Now()}
	s.stop, s.cancel = make(chan struct{}), cancel
	stop := s.stop
	s.running.Go(func() {
		defer cancel()
		shown, err := s.project.shown()
		if err == nil {
			err = s.execute(ctx, number, stop)
		}
		if err == nil && s.project.finished(number) {
			shown = s.better(ctx, number, shown)
			err = cmp.Or(s.project.choose(func(c *Choices) { c.Shown = shown }), s.settle())
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		switch {
		case s.closing(): // it continues when the studio is opened again
		case err == nil, ctx.Err() != nil:
			s.now = nil
			err = s.project.choose(func(c *Choices) { c.Wanted = 0 })
		default:
			s.now.Stage, s.now.Error = stageFailed, err.Error()
			s.config.Logger.Error("the training", "number", number, "err", err) // the page shortens the message
			err = s.project.choose(func(c *Choices) { c.Wanted = 0 })
		}
		if err != nil && s.life.Err() == nil {
			s.config.Logger.Error("the training", "number", number, "err", err)
		}
	})
}

// Stop ends the training that is under way: with the best student that it has, or with none when it has only begun.
func (s *Studio) Stop() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.now == nil:
		return fmt.Errorf("%w: no training run is in progress", ErrBusy)
	case s.now.Stage == stageFailed:
		s.now = nil
	case s.now.Stage == stagePreparing || s.now.Step == 0:
		s.cancel()
	case s.now.Stage == stageEvaluating:
		return fmt.Errorf("%w: training has finished, and the student is being evaluated", ErrBusy)
	case !s.now.Stopping:
		s.now.Stopping = true
		close(s.stop)
	}
	return nil
}

// execute takes a training from where it is to its end.
func (s *Studio) execute(ctx context.Context, number int, stop <-chan struct{}) error {
	defer system.KeepAwake()()
	p := s.project
	var w request
	if err := readJSON(p.training(number, requestFile), &w); err != nil {
		return err
	}
	s.pause(true)
	defer s.pause(false)
	page := &display{studio: s}
	there := s.remote(page)
	defer func() { there.Release(ctx) }()
	if w.Made == nil {
		if err := s.prepare(ctx, &there, number, &w); err != nil {
			return err
		}
	}
	file := p.training(number, jobFolder, plan.File)
	spec, err := job.Load(file, w.Overrides)
	if err != nil {
		return err
	}
	page.views = spec.Views.Stored
	s.change(func(t *Training) { t.Stage, t.Doing, t.Done, t.Total = stageTraining, "", 0, 0 })
	c := local.Config{
		Spec: spec, Program: os.Args[0], LogLevel: "warn", JobFile: file, Overrides: w.Overrides, Storage: p.training(number, runFolder),
		Workers: 1, MinWorkers: 1, Respawn: 3, Threads: system.Cores(), Version: s.config.Version, Display: page, Logger: s.config.Logger, SharesProcess: true,
	}
	if _, err := os.Stat(p.training(number, runFolder, wire.RecordName)); err == nil {
		c.Resume = true
	}
	run, err := openFolder(ctx, c.Storage)
	if err != nil {
		return err
	}
	if s.config.Cluster != nil && w.Run != "" {
		s.pause(false)
		run = there.Storage(w.Run)
	}
	looking, look := context.WithCancel(ctx)
	looked := make(chan struct{})
	go func() {
		defer close(looked)
		s.preview(looking, number, run)
	}()
	if w.Run == "" {
		err = s.trainLocally(ctx, c, stop)
	} else {
		err = s.trainOnCluster(ctx, there, &w, c, stop)
	}
	look()
	<-looked
	if err != nil || s.closing() {
		return err
	}
	if err := s.carry(ctx, number, w); err != nil {
		return err
	}
	return s.evaluate(ctx, number, w)
}

// pause leaves the cores to a training, or takes them back.
func (s *Studio) pause(paused bool) {
	s.album.Pause(paused)
	s.assistant.Pause(paused)
}

// trainLocally takes a run on this machine to its end.
func (s *Studio) trainLocally(ctx context.Context, c local.Config, stop <-chan struct{}) error {
	ending, halt := s.ending(ctx, stop)
	defer halt()
	summary, err := local.Run(ctx, c, ending)
	if err == nil && !s.closing() && summary.Resume != "" { // the user has stopped it
		_, err = local.Finish(ctx, c, summary)
	}
	return err
}

// ending is closed when the user stops the training, or the studio ends: the run then saves what it has.
func (s *Studio) ending(ctx context.Context, stop <-chan struct{}) (<-chan struct{}, func()) {
	out, done := make(chan struct{}), make(chan struct{})
	go func() {
		select {
		case <-stop:
			close(out)
		case <-s.close:
			close(out)
		case <-ctx.Done():
		case <-done:
		}
	}()
	return out, func() { close(done) }
}

// change changes what the page is told of the training.
func (s *Studio) change(f func(*Training)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.now != nil {
		f(s.now)
	}
}

func (s *Studio) notice(text string) {
	const most = 50
	text = strings.TrimPrefix(text, "warning: ")
	s.change(func(t *Training) {
		if slices.Contains(t.Notices, text) {
			return
		}
		t.Notices = append(t.Notices, text)
		t.Notices = slices.Clone(t.Notices[max(0, len(t.Notices)-most):])
	})
}

// display shows a run to the page.
type display struct {
	studio *Studio
	speed  local.Estimate
	views  bool // the teacher sees stored views of each image, and counts them all
}

func (d *display) Notice(text string) {
	if strings.HasPrefix(text, "warning: ") {
		d.studio.notice(text)
	}
}

func (d *display) Look(l *wire.LookStatus) {
	doing, unit := stages["extracting"], "images"
	if d.views {
		doing, unit = "analysing several views of each image", "views"
	}
	d.studio.change(func(t *Training) { t.Doing, t.Done, t.Total, t.Unit = doing, l.Seen, l.Images, unit })
}

func (d *display) Close() {
	d.studio.change(func(t *Training) { t.Stage, t.Left = stageEvaluating, 0 })
}

// Reason shows why a cluster's run makes no steps.
func (d *display) Reason(text string) {
	if text == wire.Evaluating {
		d.Close()
	} else {
		d.studio.notice(text)
	}
}

func (d *display) Progress(r wire.Report) {
	_, left := d.speed.Add(r)
	var measure string
	d.studio.change(func(t *Training) { t.Step, t.Steps, t.Left, measure = r.Step, r.Total, left.Seconds(), t.Measure })
	if accuracy, judged := r.Health[job.MetricHeldOut]; judged && measure == onHeldOut {
		d.studio.addAccuracy(r.Step, accuracy)
	}
}

// addAccuracy adds the accuracy at a step. Reports and checkpoints repeat the same values.
func (s *Studio) addAccuracy(step int, accuracy float64) {
	s.change(func(t *Training) {
		if n := len(t.Accuracies); n == 0 || t.Accuracies[n-1].Step < step {
			t.Accuracies = append(slices.Clone(t.Accuracies), Point{step, accuracy})
		}
	})
}

// remove removes a training that is not the one in use.
func (p *Project) remove(number int) error {
	shown, err := p.shown()
	if err != nil {
		return err
	}
	if number == shown || !p.finished(number) {
		return fmt.Errorf("%w: training %d is in use", ErrBusy, number)
	}
	// Without this file the training is not finished: what a failure leaves of it is not shown, and goes when the next one begins.
	if err := disk.Remove(p.training(number, answersFile)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return disk.RemoveAll(p.training(number))
}
