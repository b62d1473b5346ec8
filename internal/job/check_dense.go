package job

import (
	"slices"

	"pupil/internal/net/anchor"
	"pupil/internal/net/arch"
	"pupil/internal/task/tasks"
)

// This file holds the rules of jobs for masks and boxes, which learn from scenes (docs/masks.md).

// setting is a key, and whether a job uses it.
type setting struct {
	key  string
	used bool
}

func (d *decoder) checkDense(s *Spec) {
	if !d.ok("task") || s.Teacher != nil && s.Teacher.Report != "" { // which has no student
		return
	}
	if s.Teacher != nil {
		d.checkDetector(s)
	}
	if arch.IsDetector(s.Student.Architecture) {
		d.checkYOLOX(s)
	} else {
		d.refuse([]setting{{"student.compare_start", s.Student.CompareStart != ""}}, "is only for a YOLOX, whose start finds objects already; remove it")
	}
	d.checkMosaics(s.Views)
	if !tasks.Traits(s.Task).Detected {
		d.refuse([]setting{{"student.aligned", s.Student.Aligned}, {"views.mosaic", s.Views.Mosaic > 0}, {"views.close_up", s.Views.CloseUp > 0}},
			"is only for the task boxes; remove it")
	}
	if !tasks.Traits(s.Task).Dense {
		d.refuse(s.denseSettings(), "is only for the tasks masks and boxes; remove it")
		return
	}
	d.refuse(s.otherSettings(), "does not apply to the task "+s.Task+"; remove it")
	d.checkDecoder(s.Student)
	d.checkComponents(s)
	if s.Teacher != nil && !s.Teacher.Head.Fit {
		d.fault("teacher.head.fit", "is false, but a teacher of %s needs a head; set it to true", s.Task)
	}
	detects := s.Teacher != nil && s.Teacher.Head.Detect
	for i, t := range s.Loss {
		switch path := termPath(i); {
		case !d.ok(path+".name", path+".features"):
		case t.Features == FeaturesMap && t.NeedsTeacher() && s.storesPatches():
		case t.Features != FeaturesLogits:
			d.fault(path+".features", "is %s, but a student of %s has only logits; use those, or map with teacher.head.components", t.Features, s.Task)
		case t.Name == TermPseudoLabels && s.Average.Decay == 0 && !detects:
			d.fault(path+".name", "pseudo_labels come from the averaged student; set average.decay, such as 0.99")
		case t.Name == TermPseudoLabels && s.Batch == s.Lanes && !detects && d.ok("batch", "lanes"):
			d.fault("lanes", "leaves each lane one image, but pseudo_labels needs room for an unlabelled one beside it; use fewer lanes or a larger batch")
		case !t.NeedsTeacher() && slices.ContainsFunc(s.Loss[:i], func(u Term) bool { return u.Name == t.Name }):
			d.fault(path+".name", "is a second %s; remove one", t.Name)
		}
	}
}

func (d *decoder) checkMosaics(v Views) {
	if v.Mosaic+v.CloseUp > 1 && d.ok("views.mosaic", "views.close_up") {
		d.fault("views.close_up", "is %v, and views.mosaic is %v; lower one, so that they add up to 1 at most", v.CloseUp, v.Mosaic)
	}
}

// checkDetector checks the keys of a teacher that finds objects.
func (d *decoder) checkDetector(s *Spec) {
	h := s.Teacher.Head
	if h.Detect && h.Trained {
		d.refuse([]setting{{"teacher.size", s.Teacher.Size > 0}, {"teacher.head.tiles", h.Tiles > 0}, {"teacher.head.rescale", h.Rescale}, {"teacher.head.crops", h.Crops > 0}},
			"does not apply with teacher.head.trained; remove it")
	}
	d.refuse([]setting{{"teacher.head.native", h.Native && !h.Trained}, {"teacher.head.crowds", h.Crowds && !h.Trained}},
		"has no effect without teacher.head.trained; remove it")
	switch {
	case !d.ok("teacher.head.detect", "teacher.head.prompt"):
	case !h.Detect:
		d.refuse([]setting{
			{"teacher.head.tiles", h.Tiles > 0},
			{"teacher.head.unlabelled", h.Unlabelled > 0},
			{"teacher.head.rescale", h.Rescale},
			{"teacher.head.crops", h.Crops > 0},
			{"teacher.head.trained", h.Trained},
		}, "has no effect without teacher.head.detect; remove it")
	case !tasks.Traits(s.Task).Detected:
		d.fault("teacher.head.detect", "is only for the task boxes; remove it")
	case h.Prompt == "" && !s.taughtByFile():
		d.fault("teacher.head.prompt", "is missing, but a detector needs words; set it, such as 'a photo of a {}.'")
	case h.Crops > 0 && s.Teacher.Second.Model == "" && d.ok("teacher.second.model"):
		d.fault("teacher.head.crops", "needs a network that names the crops; set teacher.second.model to a SigLIP or CLIP, or remove it")
	case h.Crops == 0 && s.Teacher.Second.Model != "" && !s.taughtByFile() && d.ok("teacher.head.crops"):
		d.fault("teacher.second.model", "has no effect on a detector without teacher.head.crops; set that, such as to 4")
	case d.okTerms(s, "name") && !slices.ContainsFunc(s.Loss, func(t Term) bool { return t.Name == TermPseudoLabels }):
		d.fault("teacher.head.detect", "has no effect without the term pseudo_labels, which learns the teacher's boxes; add that to loss")
	}
}

// checkYOLOX checks the keys of a student that has heads for boxes of its own.
func (d *decoder) checkYOLOX(s *Spec) {
	switch name := s.Student.Architecture; {
	case !tasks.Traits(s.Task).Detected:
		d.fault("student.architecture", "is %s, which is only for the task boxes; use another", name)
	case s.Student.Init == "" && d.ok("student.init"):
		d.fault("student.init", "is missing, but a %s starts from trained heads; give its ONNX file", name)
	case s.Student.Decoder != anchor.PyramidStride && d.ok("student.decoder"):
		d.fault("student.decoder", "is %d; for a %s, use %d", s.Student.Decoder, name, anchor.PyramidStride)
	default:
		d.refuse([]setting{
			{"student.pyramid", s.Student.Pyramid > 0},
			{"student.aligned", s.Student.Aligned},
			{"student.integer", s.Student.Integer > 0},
			{"teacher.head.components", s.storesPatches()},
		}, "does not apply to a "+name+"; remove it")
	}
}

// storesPatches reports whether the teacher leaves patch features behind, which follow the student's views.
func (s *Spec) storesPatches() bool { return s.Teacher != nil && s.Teacher.Head.Components > 0 }

// checkComponents checks the keys of a teacher whose patch features the student learns.
func (d *decoder) checkComponents(s *Spec) {
	const key = "teacher.head.components"
	switch t := s.Teacher; {
	case !s.storesPatches() || !d.ok(key):
	case d.okTerms(s, "features") && !s.Uses(FeaturesMap):
		d.fault(key, "has no effect without a term that has features: map; add one to loss")
	default:
		d.refuse([]setting{{"teacher.head.detect", t.Head.Detect}, {"teacher.head.labelled", t.Head.Labelled > 0}},
			"cannot be used with "+key+", which needs the patch features of every image; remove one of them")
	}
}

func (d *decoder) refuse(settings []setting, why string) {
	for _, s := range settings {
		if s.used && d.ok(s.key) {
			d.fault(s.key, "%s", why)
		}
	}
}

// denseSettings mean something only for masks and boxes.
func (s *Spec) denseSettings() []setting {
	all := []setting{
		{"student.decoder", s.Student.Decoder > 0},
		{"student.pyramid", s.Student.Pyramid > 0},
		{"student.resize", s.Student.Resize > 0},
		{"student.aspect", s.Student.Aspect > 0},
		{"student.letterbox", s.Student.Letterbox > 0},
		{"views.zoom", s.Views.Zoom > 0},
		{"views.turn", s.Views.Turn},
		{"views.paste", s.Views.Paste > 0},
		{"teacher.head.components", s.storesPatches()},
	}
	for i, t := range s.Loss {
		all = append(all, setting{termPath(i) + ".name", t.Name == TermPseudoLabels})
	}
	return all
}

// otherSettings mean nothing for them.
func (s *Spec) otherSettings() []setting {
	v, one := s.Views.Student, [2]float64{1, 1}
	all := []setting{
		{"student.outputs", s.Student.Outputs > 0},
		{"student.train_size", s.Student.TrainSize > 0},
		{"teacher.patches", s.Patches() > 0},
		{"views.whole", s.Views.Whole},
		{"views.mix", s.Views.Mix > 0},
		{"views.student.crop.scale", v.Crop.Scale != one},
		{"views.student.crop.ratio", v.Crop.Ratio != one},
		{"views.student.shift", v.Shift > 0},
		{"views.student.warp", v.Warp > 0},
		{"views.student.rotate", v.Rotate > 0},
		{"views.student.degrade", v.Degrade != Degrade{}},
	}
	if t := s.Teacher; t != nil {
		all = append(all, setting{"teacher.once", t.Once}, setting{"teacher.only", t.Only}, setting{"teacher.second.model", t.Second.Model != "" && !t.Head.Detect},
			setting{"teacher.head.prompt", t.Head.Prompt != "" && !t.Head.Detect}, setting{"teacher.head.refine", t.Head.Refine},
			setting{"teacher.head.information", t.Head.Information > 0}, setting{"teacher.head.balance", t.Head.Balance > 0}, setting{"teacher.head.open", t.Head.Open},
			setting{"teacher.head.outliers", t.Head.Outliers}, setting{"teacher.head.clusters", t.Head.Clusters}, setting{"teacher.kept", t.Kept != Kept{}},
			setting{"teacher.head.check_claims", t.Head.CheckClaims})
	}
	for i, t := range s.Loss {
		path := termPath(i)
		all = append(all, setting{path + ".label_smoothing", t.LabelSmoothing > 0}, setting{path + ".feature_groups", t.FeatureGroups > 1},
			setting{path + ".student_temperature", t.Name == TermCrossEntropy && t.StudentTemperature != 1})
	}
	return all
}

func (d *decoder) checkDecoder(s Student) {
	switch {
	case !d.ok("student.decoder", "student.size", "student.resize"):
	case s.Decoder != 4 && s.Decoder != 8 && !arch.IsDetector(s.Architecture):
		d.fault("student.decoder", "is %d; use the stride 4 for masks and small objects, or 8", s.Decoder)
	case s.Size%arch.Multiple != 0:
		d.fault("student.size", "is %d; with a decoder, use a multiple of %d", s.Size, arch.Multiple)
	case (s.Pyramid > 0 || arch.IsDetector(s.Architecture)) && s.Resize >= max(arch.Multiple, s.Size/2): // a crop may then hold the image's longer side
	case s.Resize > 0 && s.Resize < s.Size:
		d.fault("student.resize", "is %d, less than the crops of student.size; use %d or more", s.Resize, s.Size)
	}
	if s.Pyramid%arch.PyramidMultiple != 0 && d.ok("student.pyramid") {
		d.fault("student.pyramid", "is %d; use a multiple of %d", s.Pyramid, arch.PyramidMultiple)
	}
	if s.Aspect > 0 && s.Aspect < 1.0/64 && d.ok("student.aspect") {
		d.fault("student.aspect", "is %v; use 1/64 or more", s.Aspect)
	}
}
