package job

import (
	"cmp"
	"fmt"
	"net/url"
	"strings"

	"pupil/internal/data/classname"
	"pupil/internal/net/arch"
	"pupil/internal/task/tasks"
	"pupil/internal/zoo/hubref"
)

// check finds problems that involve several keys.
func (d *decoder) check(s *Spec) {
	d.checkName(s)
	d.checkLocations(s)
	d.checkPack(s)
	d.checkLength(s)
	d.checkRetime(s)
	d.checkCheckpoint(s)
	d.checkBatch(s)
	d.checkWire(s)
	d.checkViews(s)
	d.checkStoredViews(s)
	d.checkLoss(s)
	d.checkMilestones(s)
	d.checkTeacher(s.Teacher)
	d.checkOwn(s)
	d.checkFileTeacher(s)
	d.checkKept(s)
	d.checkStudent(s.Student)
	d.checkTrainSize(s)
	d.checkHalfEvery(s)
	d.checkOutputs(s)
	d.checkDense(s)
	d.checkPatches(s)
	if _, err := s.Evaluate.Recalls(); err != nil {
		d.fault("evaluate.min_recall", "is %.80q: %v", s.Evaluate.MinRecall, err)
	}
	if v := s.Evaluate; d.ok("evaluate.best", "evaluate.min_accuracy") && v.MinAccuracy > 0 && (v.Best == "" || v.MinRecall != "" || s.Dataset.Sites != "") {
		d.fault("evaluate.min_accuracy", "needs evaluate.best, and cannot be combined with evaluate.min_recall or dataset.sites; change these, or remove it")
	}
	if s.Dataset.Faces && d.ok("teacher", "student.projection") && d.okTerms(s, "features") &&
		(s.Teacher == nil || !s.Student.Projection && s.Student.Architecture != arch.ONNX || !s.Uses(FeaturesPooled) || s.Uses(FeaturesLogits)) {
		d.fault("dataset.faces", "needs a student that learns only a teacher's pooled features, through its projection; remove the other terms, or this key")
	}
	if d.ok("plateau.patience", "dataset.test", "dataset.validation") && s.Plateau.Patience > 0 && s.Dataset.Test == "" && s.Dataset.Validation == "" {
		d.fault("plateau.patience", "is %d, but there is no dataset.test to measure on; add one, or remove plateau", s.Plateau.Patience)
	}
	if d.ok("plateau.patience", "student.integer") && s.Plateau.Patience > 0 && s.Student.Integer > 0 {
		d.fault("plateau.patience", "is %d, which could end the run before student.integer begins to round; use cooldown instead", s.Plateau.Patience)
	}
	if t := s.Teacher; t != nil && t.Coarse && !t.Quantized && d.ok("teacher.quantized") {
		d.fault("teacher.coarse", "needs teacher.quantized; set that, or remove this key")
	}
	if s.Student.Replaces && d.ok("teacher", "student.projection") && d.okTerms(s, "features") &&
		(s.Teacher == nil || s.taughtByFile() || s.FitsHead() || s.Student.Projection || !s.Uses(FeaturesPooled)) {
		d.fault("student.replaces", "needs a teacher network without teacher.head, a loss term on pooled features, and student.projection: false; "+
			"set these, or remove this key")
	}
	if d.ok("optimizer.nesterov", "optimizer.momentum", "optimizer.name") &&
		s.Optimizer.Name != OptimizerAdamW && s.Optimizer.Nesterov && s.Optimizer.Momentum == 0 {
		d.fault("optimizer.nesterov", "is true, but momentum is 0; set a momentum above 0, or remove nesterov")
	}
}

// checkLocations rejects a leading ~, malformed hub names and URLs with credentials.
func (d *decoder) checkLocations(s *Spec) {
	for _, l := range s.locations() {
		if *l.at == "~" || strings.HasPrefix(*l.at, "~/") {
			d.fault(l.key, "is %q, but ~ is not expanded in job files; write the full path", shorten(*l.at))
		}
		if _, err := hubref.Parse(*l.at); l.weights && hubref.Explicit(*l.at) && err != nil {
			d.fault(l.key, "%v", err)
		}
		if isURL(*l.at) && hasCredentials(*l.at) {
			d.fault(l.key, "is a URL with a password or key, which would be stored with the run and sent to the workers; "+
				"put credentials in the environment (PUPIL_S3_ACCESS_KEY, PUPIL_S3_SECRET_KEY)")
		}
	}
}

// checkSHA256 checks the hash of the weights that another key names.
func (d *decoder) checkSHA256(key, sum, of, address string) {
	switch {
	case sum == "" || !d.ok(key, of):
	case len(sum) != 64 || strings.Trim(sum, "0123456789abcdef") != "":
		d.fault(key, "is %q; use the 64 digits that sha256sum prints", shorten(sum))
	case address == "":
		d.fault(key, "is set without %s; remove it", of)
	}
}

// hasCredentials reports whether a URL has user information, or a parameter whose name suggests a secret.
func hasCredentials(address string) bool {
	u, err := url.Parse(address)
	if err != nil {
		return strings.Contains(address, "@")
	}
	if u.User != nil {
		return true
	}
	query, err := url.ParseQuery(u.RawQuery)
	for name := range query {
		name = strings.ToLower(name)
		for _, word := range []string{"secret", "password", "token", "access", "signature"} {
			if strings.Contains(name, word) {
				return true
			}
		}
		if strings.HasSuffix(name, "key") {
			return true
		}
	}
	return err != nil
}

func (d *decoder) checkCheckpoint(s *Spec) {
	if c := s.Checkpoint; d.ok("checkpoint.unsaved", "checkpoint.every") && c.Unsaved > 0 && c.Unsaved < c.Every {
		d.fault("checkpoint.unsaved", "is %d, less than checkpoint.every (%d); increase it, or remove it", c.Unsaved, c.Every)
	}
}

// MaxUnsaved returns the number of steps without a checkpoint after which the job fails.
func (c Checkpoint) MaxUnsaved() int {
	const times = 10
	if c.Unsaved > 0 {
		return c.Unsaved
	}
	return times * c.Every
}

func (d *decoder) checkLength(s *Spec) {
	if !d.ok("steps", "epochs") {
		return
	}
	switch {
	case s.Steps == 0 && s.Epochs == 0:
		d.fault("epochs", "neither epochs nor steps is set; set one of them")
	case s.Steps > 0 && s.Epochs > 0:
		key := "epochs"
		if d.written["steps"].value.Line > d.written["epochs"].value.Line {
			key = "steps"
		}
		d.fault(key, "steps (%d) and epochs (%v) are both set; remove one", s.Steps, s.Epochs)
	}
}

func (d *decoder) checkBatch(s *Spec) {
	if !d.ok("batch", "lanes") || s.Batch%s.Lanes == 0 {
		return
	}
	key := "batch"
	if _, ok := d.written[key]; !ok {
		key = "lanes"
	}
	low := s.Batch / s.Lanes * s.Lanes
	near := fmt.Sprintf("%d or %d", low, low+s.Lanes)
	if low == 0 {
		near = fmt.Sprint(s.Lanes)
	}
	d.fault(key, "a batch of %d is not divisible by %d lanes; use a batch of %s, or change lanes",
		s.Batch, s.Lanes, near)
}

// MaxLanesInt16 is the largest number of lanes whose sums fit in 16 bits, with 7 bits and a sign for each lane.
const MaxLanesInt16 = 258

const leastGradientBits = 8

func (d *decoder) checkWire(s *Spec) {
	if d.ok("wire", "lanes") && s.Wire == WireInt16 && s.Lanes > MaxLanesInt16 {
		d.fault("wire", "sums of %d lanes do not fit in 16 bits; use %d lanes or fewer, or int32", s.Lanes, MaxLanesInt16)
	}
	if d.ok("wire", "gradient_rank") && s.Wire == WireInt16 && s.GradientRank > 0 {
		d.fault("wire", "int16 cannot be combined with gradient_rank, which saves more traffic; use int32")
	}
	if d.ok("gradient_bits") && s.GradientBits > 0 && s.GradientBits < leastGradientBits {
		d.fault("gradient_bits", "%d bits would round most gradients to 0; use %d or more, or 0 to keep all", s.GradientBits, leastGradientBits)
	}
	if d.ok("gradient_rank", "projection_rank") && s.ProjectionRank > 0 && s.GradientRank == 0 {
		d.fault("projection_rank", "needs gradient_rank; set both, or neither")
	}
}

// The smallest and the largest input of a network, in pixels.
const minSize, maxSize = 28, 512

func (d *decoder) checkTeacher(t *Teacher) {
	if t == nil {
		return
	}
	d.checkModel("teacher", t.Model, t.SHA256, t.Size)
	d.checkSecond(t)
	d.checkNames(t.Head)
	if t.Report != "" && !t.Only && d.ok("teacher.report", "teacher.only") {
		d.fault("teacher.report", "has no effect without teacher.only; remove it")
	}
	if !d.ok("teacher.head.fit", "teacher.head.information", "teacher.head.prompt", "teacher.head.labelled", "teacher.head.balance") {
		return
	}
	if t.Store != "" && !t.Head.Fit && !t.Once && !t.Only && d.ok("teacher.store", "teacher.once", "teacher.only") {
		d.fault("teacher.store", "has no effect without teacher.head.fit, teacher.once or teacher.only; remove it")
	}
	if h := t.Head; !h.Fit && h != (Head{}) {
		d.fault("teacher.head.fit", "is false, so the other keys of teacher.head have no effect; set it to true, or remove them")
	} else if h.Prompt != "" && strings.Count(h.Prompt, "{}") != 1 {
		d.fault("teacher.head.prompt", "is %.80q; it must contain {} exactly once, in place of the class name", h.Prompt)
	}
}

// checkModel checks the keys that both teachers have.
func (d *decoder) checkModel(section, model, sha256 string, size int) {
	d.checkSHA256(section+".sha256", sha256, section+".model", model)
	if d.ok(section+".size") && size > 0 && size < minSize {
		d.fault(section+".size", "is %d; use %d pixels or more, or 0 for the size that the teacher was trained with", size, minSize)
	}
}

func (d *decoder) checkSecond(t *Teacher) {
	switch s := t.Second; {
	case s == Second{} || !d.ok("teacher.second.model", "teacher.head.fit"):
	case s.Model == "":
		d.fault("teacher.second.model", "is missing; name a network, or remove teacher.second")
	case !t.Head.Fit:
		d.fault("teacher.second", "has no effect without teacher.head.fit; remove it")
	default:
		d.checkModel("teacher.second", s.Model, s.SHA256, s.Size)
	}
}

// checkOwn checks that a teacher's last layer can take the place of the job's head.
func (d *decoder) checkOwn(s *Spec) {
	if t := s.Teacher; t != nil && t.Head.Own && (!tasks.Traits(s.Task).Raced || t.Head.Prompt != "" || t.Second.Model != "") {
		d.fault("teacher.head.own", "is only for the task classes, without a prompt or a second teacher; remove it")
	}
}

// checkNames checks the keys that say how a head uses the names of the classes.
func (d *decoder) checkNames(h Head) {
	if _, err := classname.Parse(h.Descriptions); err != nil {
		d.fault("teacher.head.descriptions", "%v", err)
	}
	if h.Prompt == "" && (h.Refine || h.Descriptions != "") && d.ok("teacher.head.prompt") {
		d.fault("teacher.head.prompt", "is missing, so refine and descriptions have no effect; set it, or remove them")
	}
	if h.Other != "" && !h.Refine && d.ok("teacher.head.refine") {
		d.fault("teacher.head.other", "requires teacher.head.refine; set that to true")
	}
	if h.Calibrate && !h.Refine && d.ok("teacher.head.refine") {
		d.fault("teacher.head.calibrate", "requires teacher.head.refine; set that to true")
	}
}

// checkStudent builds the student's graph to find out whether the architecture supports the width.
func (d *decoder) checkStudent(s Student) {
	d.checkSHA256("student.init_sha256", s.InitSHA256, "student.init", s.Init)
	d.checkSHA256("student.origin", s.Origin, "student.init", s.Init)
	for _, pair := range s.Renamed {
		if old, name, _ := strings.Cut(pair, "="); (old == "" || name == "") && d.ok("student.renamed") {
			d.fault("student.renamed", "has %q; expected OLD=NEW, such as cat=Bengal", shorten(pair))
		}
	}
	if !d.ok("student.architecture", "student.width", "student.widths", "student.size", "student.channels") {
		return
	}
	if d.ok("student.continues", "student.init") && s.Continues && s.Init == "" {
		d.fault("student.continues", "is true, but there is no student to continue; set student.init, or remove it")
	}
	if d.ok("student.freeze_norms", "student.init") && s.FreezeNorms && s.Init == "" {
		d.fault("student.freeze_norms", "is true, but random weights have no statistics to keep; set student.init, or remove it")
	}
	if s.Architecture == arch.ONNX {
		d.checkFolded(s)
		return
	}
	g, err := arch.New(s.Backbone())
	if err != nil && s.Widths != "" {
		d.fault("student.widths", "does not suit %v", err)
	} else if err != nil {
		d.fault("student.width", "does not suit %v", err)
	} else if !d.ok("student.freeze", "student.init") {
		return
	} else if _, err := g.Stages(s.Freeze); err != nil {
		d.fault("student.freeze", "is %d, but %v", s.Freeze, err)
	} else if s.Freeze > 0 && s.Init == "" {
		d.fault("student.freeze", "is %d, and those stages would keep random weights; set student.init, or remove it", s.Freeze)
	}
}

func (d *decoder) checkTrainSize(s *Spec) {
	const key = "student.train_size"
	switch size := s.Student.TrainSize; {
	case size == 0 && s.Student.ChooseSize && d.ok(key):
		d.fault("student.choose_size", "chooses between student.size and student.train_size, which is not set; set that, or remove it")
	case size == 0 || !d.ok(key, "student.size"):
	case size < minSize || size > s.Student.Size:
		d.fault(key, "is %d; use from %d pixels up to student.size (%d), or remove it", size, minSize, s.Student.Size)
	case s.Student.Architecture == arch.ONNX || s.Student.Integer > 0 || s.Dataset.Faces || s.Uses(FeaturesMap) && !s.LearnsStored():
		d.fault(key, "cannot be combined with the architecture onnx, student.integer, dataset.faces or a loss on a live teacher's map; remove it")
	}
}

func (d *decoder) checkHalfEvery(s *Spec) {
	const key = "student.half_every"
	switch v, size := s.Student, cmp.Or(s.Student.TrainSize, s.Student.Size); {
	case v.HalfEvery == 0 || !d.ok(key, "student.size", "student.train_size"):
	case v.HalfEvery == 1:
		d.fault(key, "is 1, so no step would have the full size; use 2 or more, or halve student.size")
	case size%2 != 0 || size < 2*minSize:
		d.fault(key, "needs views with an even size of %d pixels or more, but they have %d; change that, or remove it", 2*minSize, size)
	case v.Architecture == arch.ONNX || v.Integer > 0 || v.Decoder > 0 || s.Dataset.Faces || s.Uses(FeaturesMap):
		d.fault(key, "cannot be combined with the architecture onnx, student.integer, a decoder, dataset.faces or a loss on a map; remove it")
	}
}

// checkFolded checks a student whose layers are known only once student.init is opened.
func (d *decoder) checkFolded(s Student) {
	if d.ok("student.init") && s.Init == "" {
		d.fault("student.init", "is missing, but the architecture onnx takes its layers from it; name a folder with model.onnx")
	}
	if s.Widths != "" {
		d.fault("student.widths", "is set, but the architecture onnx has the widths of student.init; remove it")
	}
	if s.Width != 1 {
		d.fault("student.width", "is %v, but the architecture onnx has the widths of student.init; remove it", s.Width)
	}
}

func (d *decoder) checkOutputs(s *Spec) {
	n := s.Student.Outputs
	if !d.ok("student.outputs") || n == 0 {
		return
	}
	if n == 1 {
		d.fault("student.outputs", "is 1, but a classifier needs at least 2 classes; use 2 or more, or 0 to follow the teacher or the dataset")
	}
	if d.okTerms(s, "name") && d.okTerms(s, "features") && !s.Uses(FeaturesLogits) {
		d.fault("student.outputs", "is %d, but no loss term uses logits, so the student has no classifier; "+
			"remove outputs, or set features: logits on a term", n)
	}
}

func (d *decoder) checkViews(s *Spec) {
	if v := s.Views.Strength; d.ok("views.strength") && v > 0 && v < 1 {
		d.fault("views.strength", "is %v, which would make the student's view weaker than the teacher's; use 1 or more, or 0 to turn it off", v)
	}
	if d.ok("views.repeat", "views.mix", "views.stored") && s.Views.Repeat > 0 && s.Views.Mix > 0 && !s.Views.Stored {
		d.fault("views.repeat", "is %d, but views.mix changes the teacher's views in every epoch; remove one of the two", s.Views.Repeat)
	}
	if b := s.Views.Background; d.ok("views.background") && b != "" && b != "white" && b != "black" && b != "grey" {
		d.fault("views.background", "is %.40q; use white, black or grey", b)
	}
	if l := s.Views.Levels; d.ok("views.levels") && l[0] == l[1] && l[0] != 0 {
		d.fault("views.levels", "is [%g, %g]; the value for white must be higher than that for black", l[0], l[1])
	}
	d.checkView("views.teacher", s.Views.Teacher, s.Student.Channels)
	if _, written := d.written["views.student.normalize"]; written || !s.derives() { // else it is the teacher's
		d.checkView("views.student", s.Views.Student, s.Student.Channels)
	}
}

func (d *decoder) checkStoredViews(s *Spec) {
	const key = "views.stored"
	switch t := s.Teacher; {
	case !s.Views.Stored && s.Views.Interval > 0:
		d.fault("views.interval", "requires views.stored; set that to true, or remove this key")
	case !s.Views.Stored || t == nil || !d.ok("task", "teacher.once", "teacher.model", "views.repeat"):
	case !tasks.Traits(s.Task).Croppable:
		d.fault(key, "is true, but the task %s has no stored views; remove it", s.Task)
	case s.taughtByFile():
		d.fault(key, "is true, but teacher.model is a file of features, which cannot see new views; name a network, or remove it")
	case !t.Once:
		d.fault(key, "requires teacher.once; set that to true")
	case s.Views.Repeat == 0:
		d.fault(key, "requires views.repeat; set that to the number of views of each image")
	}
}

func (d *decoder) checkView(path string, v View, channels int) {
	if v.Normalize == nil || !d.ok("student.channels") {
		return
	}
	for _, x := range []struct {
		key    string
		values []float64
	}{{"mean", v.Normalize.Mean}, {"std", v.Normalize.Std}} {
		key := path + ".normalize." + x.key
		if d.ok(key) && len(x.values) != channels {
			d.fault(key, "has %s, but student.channels is %d; use one value per channel", count(len(x.values), "value"),
				channels)
		}
	}
}

func (d *decoder) checkMilestones(s *Spec) {
	const key = "schedule.milestones"
	if s.Schedule.Name != ScheduleStep || !d.ok(key, "schedule.warmup", "schedule.name") {
		return
	}
	last := s.Schedule.Warmup
	for _, m := range s.Schedule.Milestones {
		if m <= last {
			d.fault(key, "are %v; use increasing fractions of all steps, each above %v (the warm-up or the previous milestone)",
				s.Schedule.Milestones, last)
			return
		}
		last = m
	}
}

// count formats a number with its noun, such as "2 values".
func count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}
