package job

import (
	"pupil/internal/task/tasks"
	"pupil/storage/npy"
)

// taughtByFile reports whether the teacher is a file of features or boxes instead of a network.
func (s *Spec) taughtByFile() bool { return s.Teacher != nil && npy.Named(s.Teacher.Model) }

// checkKept refuses kept features that are not pinned, or that the job would not use.
func (d *decoder) checkKept(s *Spec) {
	if s.Teacher == nil || s.Teacher.Kept == (Kept{}) || !d.ok("teacher.kept.features", "teacher.kept.sha256") {
		return
	}
	switch k := s.Teacher.Kept; {
	case !npy.Named(k.Features):
		d.fault("teacher.kept.features", "is %q; name an .npy file, or remove teacher.kept", k.Features)
	case k.SHA256 == "":
		d.fault("teacher.kept.sha256", "is missing; restore the value that pupil update wrote, or remove teacher.kept")
	case !s.Looks() || s.taughtByFile():
		d.fault("teacher.kept", "has no effect unless a network's features are extracted before the first step; remove it")
	default:
		d.checkSHA256("teacher.kept.sha256", k.SHA256, "teacher.kept.features", k.Features)
	}
}

// checkFileTeacher refuses what only a network can do.
func (d *decoder) checkFileTeacher(s *Spec) {
	const is = "teacher.model is a file of features"
	if s.Teacher != nil && npy.Named(s.Teacher.Second.Model) {
		d.fault("teacher.second.model", "is a file of features, which only teacher.model can be; swap the two, or join their features in one file")
	}
	switch t := s.Teacher; {
	case !s.taughtByFile():
	case t.Head.Detect:
		d.refuse([]setting{{"teacher.head.prompt", t.Head.Prompt != ""}, {"teacher.head.tiles", t.Head.Tiles > 0}, {"teacher.second.model", t.Second.Model != ""}},
			"has no effect, since teacher.model is a file of boxes; remove it")
	case tasks.Traits(s.Task).Dense:
		d.fault("teacher.model", "is a file with features of whole images, but %s need those of each patch; name a network, or remove the teacher", s.Task)
	case t.Only:
		d.fault("teacher.only", "is true, but %s, so there is nothing to extract; name a network", is)
	case t.Head.Prompt != "":
		d.fault("teacher.head.prompt", "needs a network that reads text, but %s; label a few images of each class instead", is)
	case !s.Looks():
		d.fault("teacher.once", "is false, but %s, which cannot run in the steps; set it to true, or name a network", is)
	}
}
