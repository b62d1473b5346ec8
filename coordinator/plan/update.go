package plan

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"pupil/augment"
	"pupil/coordinator/plan/lineage"
	"pupil/coordinator/plan/recipe"
	"pupil/internal/base/usage"
	"pupil/internal/data/classname"
	"pupil/internal/data/dataset"
	"pupil/internal/job"
	"pupil/internal/task/tasks"
	"pupil/internal/zoo/stock"
	"pupil/storage/npy"
)

// Update asks for a job that continues a student. Config.Pictures then has the images to add, among which may be old ones with corrected labels.
// Config.Minutes may be 0, for a length that suits the share of new images.
type Update struct {
	From    string // the folder of a job, a run or a student
	Replace bool   // Config.Pictures has all images: other old ones are dropped, and so are their classes
	Views   int    // Changes.Views, if From is itself an update

	Rejected   bool     // From's own comparison has advised against it
	PassedOver []Passed // the updates after From

	Heirs      lineage.Heirs // of the old classes; nil: they are found from the images and from Reclassify
	Reclassify []string      // OLD=NEW, for old classes that are renamed, split or merged
}

// Passed is an update that another does not build on.
type Passed struct {
	Folder   string `json:"folder"`
	Rejected bool   `json:"rejected"` // by its comparison
}

// heading says which student the update continues.
func (u *Update) heading(student string) string {
	line := "updating " + student
	if u.Rejected {
		line += ", which its comparison rejected"
	}
	var passed []string
	for _, p := range u.PassedOver {
		if passed = append(passed, p.Folder); p.Rejected {
			passed[len(passed)-1] += " (rejected by its comparison)"
		}
	}
	if len(passed) > 0 {
		line += fmt.Sprintf("; passing over %s, whose new images are not in it", some(passed))
	}
	return line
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

	Renamed      map[string]string `json:"renamed_classes,omitempty"` // the new names of old classes
	Reclassified lineage.Heirs     `json:"reclassified,omitempty"`    // the old classes that are split or merged
	Afresh       bool              `json:"afresh,omitempty"`          // the student starts from the weights that the first run started from

	PassedOver []Passed `json:"passed_over,omitempty"` // as in Update
}

// unlimited is the minutes of an update whose length is set by its images.
const unlimited = 30 * 24 * 60

// continuation is what the survey of an update knows about the old student.
type continuation struct {
	parent  *lineage.Parent
	old     *lineage.Merge // the images that are taken over
	changes Changes
	length  int  // as in recipe.Previous
	grouped bool // Config.Groups is that of the old job

	labels map[string]int // of each class, before the update
	grown  []string       // the classes whose labels are mostly new
	origin *recipe.Origin // nil: the update starts from the old student
}

// previous says what the job must keep of the old one. taught says that it has the same teacher, and classes are its own.
func (c *continuation) previous(taught bool, classes []string) *recipe.Previous {
	old, length := c.parent.Config, c.length
	if c.origin != nil && length > 0 {
		length = max(length, c.changes.Views)
	}
	return &recipe.Previous{
		Job: c.parent.Spec, Taught: taught, Length: length, Origin: c.origin, Exemplars: c.parent.Gone != nil,
		Renamed: c.parent.Heirs.Pairs(c.parent.OwnClasses(), classes),
		Whole:   old.Crop == string(augment.CutSquash), Resize: old.Resize, Decoder: old.Decoder, Aspect: old.Aspect,
	}
}

// teacher returns the teacher of the parent's job, or nil.
func (c *continuation) teacher() *job.Teacher {
	if c.parent.Spec == nil {
		return nil
	}
	return c.parent.Spec.Teacher
}

// spare returns the unlabelled images that the old job has held out, unless the update has labelled ones for that. A cascade's threshold needs them:
// the new images may be just those that the student is unsure of, which are no fair sample.
func (c *continuation) spare(ctx context.Context) ([]dataset.Image, error) {
	if c.parent.Test == nil || len(c.parent.Test.Manifest().Classes) > 0 || len(c.old.Test.Images) > 0 {
		return nil, nil
	}
	sums, err := c.parent.Test.Sums(ctx)
	return slices.DeleteFunc(slices.Clone(c.old.Train.Images), func(image dataset.Image) bool {
		return lineage.Labelled(image) || !slices.Contains(sums, image.Stamp)
	}), err
}

// trainImages returns the old images to train on, without those that stay spare.
func (c *continuation) trainImages(spare []dataset.Image) []dataset.Image {
	return slices.DeleteFunc(slices.Clone(c.old.Train.Images), func(image dataset.Image) bool {
		return slices.ContainsFunc(spare, func(held dataset.Image) bool { return held.Stamp == image.Stamp })
	})
}

// oldImages counts the images that an update adds to. If only exemplars are left, it estimates how many they stand for. Counting the exemplars would
// lengthen the update, which then overfits them and loses old classes to similar new ones: that cost 6 points on TrashNet.
func (c *continuation) oldImages(replace bool) int {
	p, kept := c.parent, c.changes.Old
	if p.Gone == nil || replace || p.Spec == nil || p.Spec.Epochs == 0 {
		return kept
	}
	return max(kept, int(float64(p.Spec.Batch*p.Config.Provenance.Step)/p.Spec.Epochs))
}

// readUpdate surveys the student to continue, and its old and new images.
func (v *surveyor) readUpdate(ctx context.Context) (err error) {
	if v.given.model, err = v.openTeacher(ctx); err != nil {
		return err
	}
	if err := v.findParent(ctx); err != nil {
		return err
	}
	u, p := v.update, v.update.parent
	v.notice(v.Update.heading(p.Student))
	if err := v.checkOldFile(); err != nil {
		return err
	}
	if _, err := os.Stat(filepath.Join(p.Student, "head.safetensors")); err == nil {
		v.warn("the update continues the student without the head that was fitted to it; fit that again afterwards, or add its images")
	}
	if p.Extractor() && len(p.Config.Classes) > 0 {
		v.notice("the student learned its classes from its teacher alone, so the images' labels are ignored; to learn labels, use pupil train --start-from")
	} else if p.Extractor() {
		v.notice("the student is a feature extractor, so the images' labels are ignored; to give it classes, use pupil train --start-from")
	}
	u.changes = Changes{From: p.Student, Parent: p.Config.Provenance.Weights, Views: v.firstViews(), PassedOver: v.Update.PassedOver}
	if err := v.inheritNames(); err != nil {
		return usage.Mark(err)
	}
	if err := v.readNewImages(ctx); err != nil {
		return err
	}
	if err := v.keepReplacing(ctx); err != nil {
		return err
	}
	if c := u.changes; v.budget.open() {
		u.length = recipe.UpdateLength(c.Views, c.New+c.Relabelled, c.New+u.oldImages(v.Update.Replace))
		if p.Config.Decoder > 0 && len(c.Added) > 0 { // a decoder's new class cannot be fitted in advance
			u.length = max(u.length, c.Views)
		}
	}
	if v.Start != p.Student {
		v.notice(fmt.Sprintf("the old student is taken from %s, which has not learned the held-out images", v.Start))
	}
	if v.start, err = v.models.open(ctx, "the old student", v.Start, startFolder); err != nil {
		return err
	}
	if err := v.checkSwapped(ctx); err != nil {
		return err
	}
	if err := v.renameInStart(); err != nil {
		return err
	}
	return v.keepOrigin(ctx)
}

// findParent opens the student to continue, and sets what follows from it for reading the images.
func (v *surveyor) findParent(ctx context.Context) (err error) {
	v.update = &continuation{}
	if v.update.parent, err = lineage.Find(ctx, v.Update.From); err != nil {
		return usage.Mark(err)
	}
	t, err := tasks.Find(v.update.parent.Config.Task)
	if err != nil {
		return usage.Mark(err)
	}
	if v.update.parent.Config.Embedding {
		return usage.Errorf("%s is a student for faces, which needs no update for new people: enrol them with pupil enroll; "+
			"to learn from more faces, use pupil train --faces --start-from", v.update.parent.Student)
	}
	v.Task, v.task = t.Name(), tasks.Stored(t)
	if v.update.parent.Extractor() {
		v.Labels = None
	}
	v.inheritGroups(ctx)
	v.listing = v.update.parent.Config.Provenance.Weights
	return v.declareHeirs()
}

// firstViews returns Changes.Views.
func (v *surveyor) firstViews() int {
	batch := 32 // the usual one
	if s := v.update.parent.Spec; s != nil {
		batch = s.Batch
	}
	return cmp.Or(v.Update.Views, batch*v.update.parent.Config.Provenance.Step)
}

// inheritNames lets the teacher read the classes' names as it did before, if they were the user's; see keepsCalibration.
func (v *surveyor) inheritNames() error {
	t, n := v.update.teacher(), &v.given.names
	if t == nil || t.Head.Prompt == "" || t.Head.Calibrate || v.Teacher == None {
		if v.Classes != nil {
			return errors.New("--classes needs a student that was trained from class names; label a few images of each new class instead")
		}
		return nil
	}
	heirs := v.update.parent.Heirs
	n.prompt, n.other, n.descriptions = t.Head.Prompt, cmp.Or(heirs.Renames()[t.Head.Other], t.Head.Other), t.Head.Descriptions
	described, _ := classname.Parse(n.descriptions) // The old job has checked them.
	for _, class := range v.update.parent.OwnClasses() {
		if heirs.Dissolved(class) && class == n.other || described[class] != nil && (heirs.Dissolved(class) || len(heirs[class]) == 1) {
			return fmt.Errorf("the teacher finds %.80q by its name or description, so an update cannot reclassify it; use pupil train with the new --classes", class)
		}
	}
	if more := classname.Descriptions(v.Descriptions).String(); more != "" && n.descriptions != "" {
		n.descriptions += "," + more
	} else if more != "" {
		n.descriptions = more
	}
	return nil
}

// inherit keeps the old job's teacher, whose features of the old images are cached. It settles nothing if the user names a teacher, if the old one is lost,
// or if the default teachers must race at a site.
func (s *selector) inherit(ctx context.Context, d draft) (t teaching, settled bool, err error) {
	t, old := d.teacher, d.survey.update.teacher()
	switch {
	case old == nil || s.Teacher != "" || npy.Named(old.Model):
		return t, false, nil
	case d.traits().Raced && d.split.labelled() > 0 && d.survey.newAtSites() > 0 && t.prompt == "" && stock.Has(old.Model): // the best at home may be poor there
		return t, false, nil
	case d.traits().Dense && !t.head: // all images are annotated by now
		return t.dismissed(), true, nil
	}
	if t.model, err = s.models.open(ctx, "the old teacher", localPath(old.Model), "teacher"); err == nil {
		t.second.model, err = s.models.open(ctx, "the old second teacher", localPath(old.Second.Model), "second")
	}
	if errors.Is(err, usage.Err) && t.prompt == "" {
		s.warn("continuing without %v", err)
		return d.teacher, false, nil
	} else if err != nil {
		return t, false, fmt.Errorf("%w; name a copy with --teacher, or use --teacher none", err)
	}
	t.expert = !old.Head.Fit && !t.head && d.survey.supervised() && d.survey.knowsClasses(t.model, d.split.classes)
	t.head = t.head || d.survey.supervised() && !t.expert
	t.inherited, t.int8, t.second.int8 = true, old.Quantized, old.Second.Quantized
	t.weak, t.unmapped = recipe.HadWeakTeacher(d.survey.update.parent.Spec), old.Patches == 0
	t.detects, t.tiles, t.labelled, t.unlabelled = old.Head.Detect, old.Head.Tiles, old.Head.Labelled, old.Head.Unlabelled
	if old.Head.Rescale {
		t.size = old.Size
	}
	if keepsCalibration(old.Head, d.split) {
		t.prompt, t.calibrate = old.Head.Prompt, true
	}
	return t, true, nil
}

// keepsCalibration reports whether an old teacher can go on reading the names of the folders. All must be words, and have labels to correct them.
func keepsCalibration(old job.Head, s split) bool {
	return old.Calibrate && classname.Readable(s.classes) && !slices.Contains(s.byClass, 0)
}
