package newjob

import (
	"fmt"

	"pupil/coordinator/job"
	"pupil/internal/base/system"
	"pupil/internal/base/usage"
	"pupil/internal/models/stock"
	"pupil/internal/net/arch"
	"pupil/internal/novelty"
	"pupil/storage/location"
)

// This file holds the refusals of jobs that could teach a student nothing.

// checkClasses refuses more classes than a job can take, before any image is read. sorts says that a teacher has to sort unlabelled images.
func checkClasses(images, classes int, sorts bool) error {
	if classes > job.MaxInitClasses {
		return usage.Mark(fmt.Errorf("the images have %d classes, but init supports at most %d; merge or remove some, or write the job yourself (docs/job.md)",
			classes, job.MaxInitClasses))
	}
	if err := job.CheckHeadSize(images, classes); err != nil && sorts {
		return usage.Errorf("%w; omit the unlabelled images, or some classes", err)
	}
	return nil
}

// checkFlags refuses the flags that mean nothing for the task.
func (v *surveyor) checkFlags() error {
	switch yolox := v.start != nil && arch.IsDetector(v.start.Architecture); {
	case v.start != nil && v.start.Finds && v.start.Stride == 0:
		return usage.Errorf("--start-from: of the detectors in ONNX, only YOLOX can be trained; give this one as --teacher")
	case yolox && !v.traits().Detected:
		return usage.Errorf("--start-from: a %s learns only boxes; leave the flag out, or give one of the networks in docs/networks.md", v.start.Architecture)
	case yolox && (v.Integer || v.budgeted()):
		return usage.Errorf("--start-from: a %s cannot be trained for integers or cut for a chip; leave the flag out", v.start.Architecture)
	case v.Best != "" && (v.Faces || v.Shrink != 0 || v.Integer || v.budgeted()):
		return usage.Errorf("--best does not apply to a student for faces, for integers or for a chip, nor with --shrink; leave it out")
	case !v.traits().Dense:
	case v.Best != "":
		return usage.Errorf("--best does not apply to %s, whose only model is the student; leave it out", v.task)
	case v.Classes != nil && !v.traits().Detected:
		return usage.Errorf("%s cannot be learned from names; leave out --classes, and annotate a few images", v.task)
	case v.start != nil && v.start.Architecture == arch.ONNX && v.start.Decoder == 0 && !v.budgeted():
		return usage.Errorf("--start-from: a network from ONNX cannot learn %s; leave the flag out, or give one of the networks in docs/networks.md", v.task)
	case v.limited() && !v.traits().Detected:
		return usage.Errorf("--max-ms and --max-mb do not apply to %s; for a smaller student use --small", v.task)
	}
	return nil
}

// checkLearnable refuses images from which nothing can be learned, before any default network is downloaded.
func (p planner) checkLearnable(d draft) error {
	switch {
	case p.Update != nil:
		return checkClasses(d.split.train.images, len(d.split.classes), d.teacher.head)
	case d.traits().Dense && d.split.targets == 0 && d.teacher.prompt == "" && !p.Detections:
		return fmt.Errorf("no image has %s; annotate a few, or name their file or folder with --labels", d.survey.task)
	case !d.survey.supervised() && len(d.split.classes) == 1:
		return p.checkSingleClass(d)
	case d.split.train.images < 2 || !d.survey.supervised() && p.Teacher == None:
		_, err := d.recipe() // which says what is missing
		return err
	}
	return nil
}

// checkSingleClass tells the owner of a single class, such as good parts, what can be done with it. It is an error unless a teacher gives the student
// something else to learn.
func (p planner) checkSingleClass(d draft) error {
	advice := fmt.Sprintf("To flag images that are unlike these, no training is needed: run `worker fit-head %s %s --out MODEL/` on %d images or more, "+
		"then `worker predict MODEL NEW_IMAGES` (docs/unknown.md). For a classifier, put each class in a folder named after it, or name the classes with --classes",
		stock.DINOv2.Address(), system.Quote(location.Redact(p.Pictures)), novelty.LeastImages)
	if d.teacher.model == nil {
		return fmt.Errorf("the images have one class, %.80q, so there is nothing to learn from the labels. %s", d.split.classes[0], advice)
	}
	p.warn("the images have one class, %.80q, so the student cannot classify them, and learns only the teacher's outputs. %s", d.split.classes[0], advice)
	return nil
}
