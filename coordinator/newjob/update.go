package newjob

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"time"

	"pupil/augment"
	"pupil/coordinator/internal/lineage"
	"pupil/coordinator/job"
	"pupil/coordinator/recipe"
	"pupil/internal/base/system"
	"pupil/internal/base/usage"
	"pupil/internal/data/classname"
	"pupil/internal/data/npy"
	"pupil/internal/task/tasks"
	"pupil/storage/location"
)

// Update asks for a job that continues a student. Config.Pictures then has the images to add, among which may be old ones with corrected labels.
// Config.Minutes may be 0, for a length that suits the share of new images.
type Update struct {
	From    string // the folder of a job, a run or a student
	Replace bool   // Config.Pictures has all images: other old ones are dropped, and so are their classes
	Views   int    // Changes.Views, if From is itself an update
}

// Changes is what an update changes.
type Changes struct {
	From       string   `json:"from"`        // the student's folder
	Parent     string   `json:"from_sha256"` // of its weights
	New        int      `json:"new"`         // images
	Relabelled int      `json:"relabelled"`  // old images with a new label
	Known      int      `json:"known"`       // old images that were given again
	Removed    int      `json:"removed"`
	Old        int      `json:"old"` // images that are taken over
	Added      []string `json:"added_classes"`
	Dropped    []string `json:"dropped_classes,omitempty"`
	Views      int      `json:"views"` // images that the steps of the first run took, the yardstick for each update's length
}

// unlimited is the minutes of an update whose length is set by its images.
const unlimited = 30 * 24 * 60

// findParent opens the student to continue, and sets what follows from it for reading the images.
func (m *maker) findParent(ctx context.Context) (err error) {
	if m.parent, err = lineage.Find(ctx, m.Update.From); err != nil {
		return usage.Mark(err)
	}
	t, err := tasks.Find(m.parent.Config.Task)
	if err != nil {
		return usage.Mark(err)
	}
	if m.parent.Config.Embedding {
		return usage.Errorf("%s is a student for faces, which needs no update for new people: enrol them with worker enroll; "+
			"to learn from more faces, use coordinator train --faces --start-from", m.parent.Student)
	}
	m.Task, m.result.Task = t.Name(), tasks.Stored(t)
	if m.parent.Extractor() {
		m.Labels = None
	}
	m.result.Listing = m.parent.Config.Provenance.Weights
	return nil
}

// makeUpdate is make for a job that continues a student.
func (m *maker) makeUpdate(ctx context.Context, w recipe.Requirements) (err error) {
	if err := m.findParent(ctx); err != nil {
		return err
	}
	p, timed := m.parent, m.Minutes > 0
	m.Notice("continuing " + p.Student)
	if err := m.checkOldFile(); err != nil {
		return err
	}
	if _, err := os.Stat(filepath.Join(p.Student, "head.safetensors")); err == nil {
		m.warn("the update continues the student without the head that was fitted to it; fit that again afterwards, or add its images")
	}
	if p.Extractor() {
		m.Notice("the student is a feature extractor, so the images' labels are ignored; to give it classes, use coordinator train --start-from")
	}
	m.Minutes = cmp.Or(m.Minutes, unlimited)
	m.result.Update = &Changes{From: p.Student, Parent: p.Config.Provenance.Weights, Views: m.firstViews()}
	w.Minutes, w.Task, w.Previous = m.Minutes, m.result.Task, previousOf(p)
	if err := m.inheritNames(&w); err != nil {
		return usage.Mark(err)
	}
	if err := m.packUpdate(ctx, &w); err != nil {
		return err
	}
	if c := m.result.Update; !timed {
		w.Previous.Length = recipe.UpdateLength(c.Views, c.New+c.Relabelled, c.New+m.oldImages())
		if m.traits().Dense && len(c.Added) > 0 { // which cannot be fitted in advance
			w.Previous.Length = max(w.Previous.Length, c.Views)
		}
	}
	if w.Start, err = m.open(ctx, "the old student", m.Start, "start"); err != nil {
		return err
	}
	if err := m.prepareUpdate(ctx, &w); err != nil {
		return err
	}
	before, err := m.teachUpdate(ctx, &w)
	if err != nil {
		return err
	}
	if err := m.review(ctx, &w); err != nil {
		return err
	}
	return m.plan(ctx, w, before)
}

func (m *maker) firstViews() int {
	batch := 32 // the usual one
	if s := m.parent.Spec; s != nil {
		batch = s.Batch
	}
	return cmp.Or(m.Update.Views, batch*m.parent.Config.Provenance.Step)
}

// oldImages counts the images that an update adds to. If only exemplars are left, it estimates how many they stand for. Counting the exemplars would
// lengthen the update, which then overfits them and loses old classes to similar new ones: that cost 6 points on TrashNet.
func (m *maker) oldImages() int {
	p, kept := m.parent, m.result.Update.Old
	if p.Gone == nil || m.Update.Replace || p.Spec == nil || p.Spec.Epochs == 0 {
		return kept
	}
	return max(kept, int(float64(p.Spec.Batch*p.Config.Provenance.Step)/p.Spec.Epochs))
}

// previousOf says what an update must keep of a student.
func previousOf(p *lineage.Parent) *recipe.Previous {
	c := p.Config
	return &recipe.Previous{
		Job: p.Spec, Whole: c.Crop == string(augment.CutSquash), Resize: c.Resize, Decoder: c.Decoder, Aspect: c.Aspect,
	}
}

// prepareUpdate is prepare, but analyses the images only if the old job cannot say how to augment them.
func (m *maker) prepareUpdate(ctx context.Context, w *recipe.Requirements) error {
	m.warnUnread()
	w.Pictures.Background, w.Pictures.Levels = m.parent.Config.Background, m.parent.Config.Levels
	train, err := m.packed(ctx, w.Train)
	if err != nil {
		return err
	}
	if m.parent.Spec == nil {
		_, found, err := analyse(ctx, train)
		if err != nil {
			return err
		}
		m.chooseMirroring(&w.Pictures, found, m.result.Classes)
	}
	if !m.traits().Dense {
		return nil
	}
	if needed, has := min(m.frame.Detail(w.Task), w.Pictures.Side), w.Previous.Resize; 4*needed > 5*has {
		m.warn("the new annotations have objects that call for %d pixels, but the student sees %d; if it misses them, use --set student.resize=%d", needed, has, (needed+31)/32*32)
	}
	if w.Pictures.Targets == 0 {
		return nil
	}
	return m.drawLabels(ctx, train)
}

// oldTeacher returns the teacher of the parent's job, or nil.
func (m *maker) oldTeacher() *job.Teacher {
	if m.parent.Spec == nil {
		return nil
	}
	return m.parent.Spec.Teacher
}

// inheritNames lets the teacher read the classes' names as it did before, if they were the user's; see inheritCalibration.
func (m *maker) inheritNames(w *recipe.Requirements) error {
	t := m.oldTeacher()
	if t == nil || t.Head.Prompt == "" || t.Head.Calibrate || m.Teacher == None {
		if m.Classes != nil {
			return errors.New("--classes needs a student that was trained from class names; label a few images of each new class instead")
		}
		return nil
	}
	w.Prompt, w.Other, w.Descriptions = t.Head.Prompt, t.Head.Other, t.Head.Descriptions
	if more := classname.Descriptions(m.Descriptions).String(); more != "" && w.Descriptions != "" {
		w.Descriptions += "," + more
	} else if more != "" {
		w.Descriptions = more
	}
	return nil
}

// teachUpdate keeps the old job's teacher, whose features of the old images are cached. A teacher is chosen afresh only if the user names one, or
// unlabelled images need one. It returns the minutes that the run needs before its first step.
func (m *maker) teachUpdate(ctx context.Context, w *recipe.Requirements) (minutes float64, err error) {
	t := m.oldTeacher()
	if t != nil && m.Teacher == "" && !npy.Named(t.Model) {
		if err := m.inheritTeacher(ctx, w, t); errors.Is(err, ErrUsage) && w.Prompt == "" {
			m.warn("continuing without %v", err)
			w.Teacher, w.Second = nil, nil
		} else if err != nil {
			return 0, fmt.Errorf("%w; name a copy with --teacher, or use --teacher none", err)
		} else if m.traits().Dense || !w.Head && !w.Stored() {
			return 0, nil
		} else {
			m.until = host.now().Add(time.Duration(m.teacherMinutes(w) * float64(time.Minute)))
			return m.sort(ctx, w, 0)
		}
	}
	if m.Teacher == "" && !w.Head && w.Supervised() {
		m.Teacher = None
	}
	if m.traits().Dense {
		return m.teachDense(ctx, w)
	}
	return m.chooseTeacher(ctx, w)
}

func (m *maker) inheritTeacher(ctx context.Context, w *recipe.Requirements, t *job.Teacher) (err error) {
	if m.traits().Dense && !w.Head { // all images are annotated by now
		return nil
	}
	if w.Teacher, err = m.open(ctx, "the old teacher", localPath(t.Model), "teacher"); err != nil {
		return err
	}
	if w.Second, err = m.open(ctx, "the old second teacher", localPath(t.Second.Model), "second"); err != nil {
		return err
	}
	w.Expert = m.traits().ByClass && !t.Head.Fit && !w.Head && len(w.Pictures.Classes) > 1 && sameClasses(m.result.Classes, w.Teacher)
	w.Head = w.Head || w.Supervised() && !w.Expert
	w.Previous.Taught, w.Int8, w.SecondInt8, w.Labelled = true, t.Quantized, t.Second.Quantized, t.Head.Labelled
	w.Detects, w.Pictures.Frame.Tiles, w.Unlabelled = t.Head.Detect, t.Head.Tiles, t.Head.Unlabelled
	inheritCalibration(w, t.Head, m.result.Classes)
	return nil
}

// inheritCalibration lets an old teacher go on reading the names of folders, as long as all are words and have labels to correct them.
func inheritCalibration(w *recipe.Requirements, old job.Head, classes []string) {
	if old.Calibrate && classname.Readable(classes) && !slices.Contains(w.Pictures.Classes, 0) {
		w.Prompt, w.Calibrate = old.Prompt, true
	}
}

// localPath turns the URL of a file on this machine into its path, so that a new job gets its own copy.
func localPath(address string) string {
	if u, err := url.Parse(address); err == nil && location.Local(address) {
		return system.FilePath(u.Path)
	}
	return address
}
