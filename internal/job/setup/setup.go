// Package setup opens what a job describes: its data, networks, views and loss. The planner, the teacher's passes, training and evaluation all start
// here, so they see the same student.
package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"pupil/augment"
	"pupil/internal/base/plural"
	"pupil/internal/base/warm"
	"pupil/internal/data/dataset"
	"pupil/internal/data/viewset"
	"pupil/internal/job"
	"pupil/internal/job/refit"
	"pupil/internal/job/wire"
	"pupil/internal/learn/featurefile"
	"pupil/internal/learn/retiming"
	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/net/infer"
	"pupil/internal/net/integer"
	"pupil/internal/net/nn"
	nettrain "pupil/internal/net/train"
	"pupil/internal/task"
	"pupil/internal/task/objective"
	"pupil/internal/task/tasks"
	"pupil/internal/zoo/weights"
	"pupil/loss"
	"pupil/storage"
	"pupil/storage/buckets"
	"pupil/storage/diskcache"
	"pupil/storage/npy"
)

// Job is a job with all that it names opened and checked against each other.
type Job struct {
	Spec  *job.Spec
	Task  task.Task
	Data  *dataset.Dataset
	Order dataset.Order
	Steps int // of the whole job
	Refit refit.Plan

	Retiming retiming.History

	Student       *nn.Network
	Trained       *nn.Network    // Student as the steps compute it: at student.train_size, with the same parameters
	Halved        *nn.Network    // Trained at half its size; nil without student.half_every
	StudentConfig nn.ModelConfig // config.json of the student's folder

	Teacher       *nn.Network // nil: supervised, or taught by TeacherFile
	TeacherState  *graph.State
	TeacherDigest string // "" without a teacher
	TeacherConfig nn.ModelConfig

	TeacherFile *featurefile.Teacher // in place of Teacher, if teacher.model is a file of features
	TeacherKept *featurefile.Teacher // of teacher.kept; nil: there is none

	TeacherLicence string         // as the Hugging Face hub names it; "": not known
	TeacherSource  *weights.Model // as it was found, without its tensors

	Second *Job // has only the data, and teacher.second as its teacher; nil: there is none

	Loss  *loss.Loss
	Heads []objective.Head // where the loss's heads come from
	Views *augment.Views

	Stored *viewset.Set // the teacher's views, of a job with views.stored; else nil

	Scenes *objective.Scenes // nil unless the task is masks or boxes

	Threads int // that the optimiser may use; 0: one

	// Notes are for the user: what was assumed of weights, and what of them was not taken. Those of student.init come with the first
	// State.
	Notes   []string
	started bool

	folded    *folded   // what a student of the architecture onnx starts from
	continued []float32 // the initial parameters of an update, once they are known

	run  storage.Bucket // see OpenRun
	kept *warm.Cache    // see OpenWarm
}

// Open reads the dataset's manifest and the teacher, and builds what the job describes.
func Open(ctx context.Context, spec *job.Spec) (*Job, error) { return OpenRun(ctx, spec, nil) }

// OpenRun is Open for the job of a run, whose storage may hold copies of the models that it names on the Hugging Face hub.
func OpenRun(ctx context.Context, spec *job.Spec, run storage.Bucket) (*Job, error) {
	if !spec.Trains() {
		return nil, errors.New("teacher.only: the job has no student")
	}
	return OpenWarm(ctx, spec, run, nil)
}

// OpenWarm is OpenRun, but also takes a job with teacher.only, of which it opens the data and the teacher alone. kept is a cache of teachers, and may be nil.
func OpenWarm(ctx context.Context, spec *job.Spec, run storage.Bucket, kept *warm.Cache) (*Job, error) {
	if spec.Pack != nil && !spec.Trains() {
		return nil, errors.New("pack: the job has no networks")
	}
	t, err := tasks.Find(spec.Task)
	if err != nil {
		return nil, err
	}
	j := &Job{Spec: spec, Task: t, run: run, kept: kept}
	if err := j.openData(ctx); err != nil {
		return nil, err
	}
	if err := j.openTeacher(ctx, "teacher", wire.TeacherFolder); err != nil {
		return nil, err
	}
	if err := j.openKept(ctx); err != nil {
		return nil, fmt.Errorf("teacher.kept: %w; restore the job's files, or remove the key to compute those features", err)
	}
	if err := j.openSecond(ctx); err != nil {
		return nil, err
	}
	if !spec.Trains() {
		j.prepareImages()
		return j, nil
	}
	if err := j.buildStudent(ctx); err != nil {
		return nil, err
	}
	if err := j.buildViews(); err != nil {
		return nil, err
	}
	if err := j.buildStored(ctx); err != nil {
		return nil, err
	}
	if err := j.buildLoss(ctx); err != nil {
		return nil, err
	}
	return j, nil
}

// OpenTest opens the held-out images, or returns nil when the job names none.
func (j *Job) OpenTest(ctx context.Context) (*dataset.Dataset, error) {
	if j.Spec.Dataset.Test == "" {
		return nil, nil
	}
	return j.openDataset(ctx, "dataset.test", j.Spec.Dataset.Test)
}

// OpenValidation opens the images that make the run's choices in place of the test images, or returns nil when the job names none.
func (j *Job) OpenValidation(ctx context.Context) (*dataset.Dataset, error) {
	if j.Spec.Dataset.Validation == "" {
		return nil, nil
	}
	return j.openDataset(ctx, "dataset.validation", j.Spec.Dataset.Validation)
}

// weightsOptions say how a model of the job is read: from the run's copy if there is one, and through the cache on disk if it is remote.
func (j *Job) weightsOptions(ctx context.Context, sha256, folder string) (o weights.Options, err error) {
	o.SHA256 = sha256
	if j.run != nil {
		if o.Copy, err = modelCopy(ctx, j.run, folder); err != nil {
			return o, err
		}
	}
	o.Cache, err = diskcache.FromEnvironment(os.Getenv, nil)
	return o, err
}

// modelCopy opens the shared copy that a run's record names for a folder, or else that folder of the run.
func modelCopy(ctx context.Context, run storage.Bucket, folder string) (storage.Bucket, error) {
	record, err := wire.ReadRecord(ctx, run)
	if errors.Is(err, storage.ErrUnavailable) {
		return nil, err
	}
	if err == nil && *record.Models.ByFolder()[folder] != "" {
		return buckets.Open(ctx, *record.Models.ByFolder()[folder])
	}
	return storage.Prefix(run, folder), nil
}

// openTeacher opens the teacher that a section of the job file names, and whose copy may be in a folder of the run.
func (j *Job) openTeacher(ctx context.Context, section, folder string) error {
	t := j.Spec.Teacher
	if t == nil {
		return nil
	}
	if n := len(j.logits()); t.Head.Fit && n < 2 && j.dense() == nil {
		return fmt.Errorf("teacher.head: dataset.train has %s, but a head needs two or more; name them with pupil init --classes", plural.Count(n, "class"))
	}
	if npy.Named(t.Model) {
		if err := j.openFile(ctx); err != nil {
			return fmt.Errorf("%s.model: %w", section, err)
		}
		return nil
	}
	o, err := j.weightsOptions(ctx, t.SHA256, folder)
	if err != nil {
		return err
	}
	o.Size = cmp.Or(t.Size, j.Spec.Student.Size)
	m, err := j.loadTeacher(ctx, section, o)
	if err != nil {
		return err
	}
	j.TeacherLicence, j.TeacherSource = m.Licence, m.Source
	j.Teacher, j.TeacherState, j.TeacherConfig, j.TeacherDigest = m.Network, m.State, m.Config, m.Digest
	for _, note := range m.Notes {
		j.Notes = append(j.Notes, section+".model: "+note)
	}
	if err := j.checkPatches(); err != nil {
		return fmt.Errorf("teacher.patches: %w", err)
	}
	if t.Int8 && !t.Quantized {
		j.Notes = append(j.Notes, "teacher.int8: can change the teacher's features by a quarter of their size; in new jobs use teacher.quantized")
	}
	const imageNetClasses, enough = 1000, 96 // pixels (docs/loss.md)
	if c := m.Config; t.Size == 0 && c.Outputs == imageNetClasses && c.Size == j.Spec.Student.Size && c.Size < enough {
		j.Notes = append(j.Notes, fmt.Sprintf("%s.size: is not set, so the teacher sees %d pixels, like the student; "+
			"that is too few for a network trained on ImageNet, so give 128 or more", section, c.Size))
	}
	return nil
}

// Run is the storage that OpenRun was given; nil: none.
func (j *Job) Run() storage.Bucket { return j.run }

// Live says whether the teacher computes in each step. Otherwise it has seen the images before the first.
func (j *Job) Live() bool { return j.Teacher != nil && !j.Spec.Looks() }

// logits names the outputs that the task needs for the training images.
func (j *Job) logits() []string { return j.Task.Logits(j.Data.Manifest()) }

// answers are the number of the teacher's logits, and their names if these are known.
func (j *Job) answers() (int, []string) {
	if j.Spec.FitsHead() {
		names := j.logits()
		return len(names), names
	}
	return j.TeacherConfig.Outputs, j.TeacherConfig.Classes
}

// FreezeTeacher prepares the teacher for all lanes of a worker. Without a teacher, or with one that sees each image only once, it returns nil.
func (j *Job) FreezeTeacher() (*nn.Frozen, error) {
	if !j.Live() {
		return nil, nil
	}
	return j.Teacher.Freeze(j.TeacherState, j.TeacherFreeze())
}

// TeacherFreeze says how the job wants its teacher prepared.
func (j *Job) TeacherFreeze() infer.FreezeConfig {
	t := j.Spec.Teacher
	if t == nil {
		return infer.FreezeConfig{}
	}
	return infer.FreezeConfig{Direct: !t.Winograd, Quantized: t.Quantized, Coarse: t.Coarse, Int8: t.Int8 && !t.Quantized}
}

func (j *Job) buildStudent(ctx context.Context) (err error) {
	s := j.Spec.Student
	c := s.Backbone()
	if j.Spec.Uses(job.FeaturesLogits) { // else a classifier would never learn
		c.Outputs = j.outputs()
	}
	names := j.outputNames(c.Outputs)
	if t := j.dense(); t != nil {
		names = j.logits()
		c.Decoder, c.Pyramid, c.Outputs = s.Decoder, s.Pyramid, t.Channels(len(names), s.Decoder)
	}
	if j.Spec.Uses(job.FeaturesPooled) && s.Projection {
		c.Projection = j.TeacherFeatures()
	}
	if j.Spec.Uses(job.FeaturesMap) {
		c.Projection = cmp.Or(j.Spec.Teacher.Head.Components, j.Spec.Patches(), j.Teacher.Width(graph.FeatureMap))
	}
	c.Embedding = j.Spec.Dataset.Faces && s.Projection
	j.StudentConfig = nn.ModelConfig{Config: c, Task: j.Data.Manifest().Task, Classes: names}
	if s.Architecture == arch.ONNX || s.Replaces && s.Widths != "" {
		if err := j.openFolded(ctx); err != nil {
			return fmt.Errorf("student.init: %w", err)
		}
	}
	if j.Student, err = nn.New(j.StudentConfig.Config); err == nil {
		err = nettrain.Check(j.Student.Graph())
	}
	if j.Trained = j.Student; err == nil && s.TrainSize > 0 {
		c.Size = s.TrainSize
		j.Trained, err = nn.New(c)
	}
	if err == nil && s.HalfEvery > 0 {
		c.Size /= 2
		j.Halved, err = nn.New(c)
	}
	if err != nil {
		return fmt.Errorf("student: %w", err)
	}
	if _, err := j.Student.Graph().Stages(s.Freeze); err != nil {
		return fmt.Errorf("student.freeze: %w", err)
	}
	if s.Integer > 0 {
		if err := integer.Check(j.Student.Graph()); err != nil {
			return fmt.Errorf("student.integer: %w", err)
		}
	}
	if j.Spec.Dataset.Faces {
		return j.inheritLandmarks()
	}
	return nil
}

// inheritLandmarks gives the student its teacher's landmarks, at its own size.
func (j *Job) inheritLandmarks() error {
	t := j.TeacherConfig
	if len(t.Landmarks) == 0 {
		return fmt.Errorf("dataset.faces: the config.json of %s has no landmarks; use a teacher for faces", j.Spec.Teacher.Model)
	}
	j.StudentConfig.Landmarks = t.LandmarksAt(j.StudentConfig.Size)
	return nil
}

// outputs is the width of the student's logits.
func (j *Job) outputs() int {
	if n := j.Spec.Student.Outputs; n > 0 {
		return n
	}
	if n, _ := j.answers(); j.imitates() {
		return n
	}
	return len(j.logits())
}

// outputNames are the names of the student's outputs, when they are known: those of the labels that it learns, else the teacher's.
func (j *Job) outputNames(outputs int) []string {
	switch _, names := j.answers(); {
	case outputs == 0:
	case j.labelled() && len(j.logits()) == outputs:
		return j.logits()
	case j.imitates() && len(names) == outputs:
		return names
	}
	return nil
}

// prepareImages says in the networks' configs how their images are cut, toned and normalised.
func (j *Job) prepareImages() {
	s := j.Spec
	m := j.Data.Manifest()
	fallback := &nn.Normalize{Mean: m.Mean, Std: m.Std}
	for _, c := range []*nn.ModelConfig{&j.StudentConfig, &j.TeacherConfig} {
		c.Background, c.Levels = cmp.Or(s.Views.Background, c.Background), cmp.Or(s.Views.Levels, c.Levels)
		if s.Views.Whole {
			c.Resize, c.Crop = c.Size, string(augment.CutSquash)
		}
	}
	if j.StudentConfig.Draft = s.Student.Draft; j.dense() != nil {
		j.prepareScenes()
	}
	if j.Teacher != nil {
		if j.TeacherConfig.Normalize != nil {
			fallback = j.TeacherConfig.Normalize
		} else if s.Views.Teacher.Normalize == nil {
			j.Notes = append(j.Notes, "teacher.model: its normalisation is not specified, so the dataset's mean and std are used; "+
				"override them with views.teacher.normalize")
		}
		j.TeacherConfig.Normalize = choose(s.Views.Teacher.Normalize, fallback, j.TeacherConfig.Channels)
	}
	j.StudentConfig.Normalize = choose(s.Views.Student.Normalize, cmp.Or(j.StudentConfig.Normalize, fallback), s.Student.Channels)
}

func (j *Job) buildViews() (err error) {
	s := j.Spec
	j.prepareImages()
	var teacher *augment.Pipeline
	if j.Live() {
		if teacher, err = j.TeacherView(); err != nil {
			return err
		}
	}
	trained := j.StudentConfig
	trained.Size = cmp.Or(s.Student.TrainSize, trained.Size)
	student, err := view(s.Views.Student, s.Views.Whole, trained)
	if err != nil {
		return fmt.Errorf("views.student: %w", err)
	}
	policy := augment.Policy(s.Views.Policy)
	if teacher == nil {
		policy = augment.PolicyIndependent // there is one view
	}
	if j.Views, err = augment.NewViews(teacher, student, policy); err != nil {
		return fmt.Errorf("views: %w", err)
	}
	j.Views = j.Views.Repeat(s.Views.Repeat)
	return nil
}

// adapt makes per-channel values of a dataset fit a network that takes another number of channels.
func adapt(v []float64, channels int) []float64 {
	switch {
	case len(v) == channels:
		return v
	case len(v) == 1:
		return slices.Repeat(v, channels)
	}
	sum := 0.0
	for _, x := range v {
		sum += x
	}
	return []float64{sum / float64(len(v))}
}

// choose is what the job says, or else the fallback for a number of channels.
func choose(n *job.Normalize, fallback *nn.Normalize, channels int) *nn.Normalize {
	if n == nil {
		return &nn.Normalize{Mean: adapt(fallback.Mean, channels), Std: adapt(fallback.Std, channels)}
	}
	return &nn.Normalize{Mean: n.Mean, Std: n.Std}
}

// view is what a network sees, whose normalisation is set.
func view(v job.View, whole bool, c nn.ModelConfig) (*augment.Pipeline, error) {
	return augment.New(augment.Config{
		Size: c.Size, Channels: c.Channels, Tones: c.Tones(),
		Crop:       augment.Crop{Scale: v.Crop.Scale, Ratio: v.Crop.Ratio, Squash: whole},
		Shift:      v.Shift,
		Flip:       v.Flip,
		Warp:       v.Warp,
		Rotate:     v.Rotate,
		Brightness: v.Brightness, Contrast: v.Contrast, Saturation: v.Saturation, Hue: v.Hue, Degrade: augment.Degrade(v.Degrade),
		Occlude: augment.Occlude{
			Probability: v.Occlude.Probability, Scale: v.Occlude.Scale, Ratio: v.Occlude.Ratio, Value: v.Occlude.Value,
		},
		Mean: c.Normalize.Mean, Std: c.Normalize.Std,
	})
}

// Channels are those that images are decoded with: of colour images three, if one of the networks sees colours.
func (j *Job) Channels() int { return max(j.Spec.Student.Channels, j.TeacherConfig.Channels) }
