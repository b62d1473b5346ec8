package newjob

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"

	"pupil/coordinator/job"
	"pupil/internal/base/system"
	"pupil/internal/data/classname"
	"pupil/internal/data/npy"
	"pupil/storage/location"
)

// inherit keeps the old job's teacher, whose features of the old images are cached. It settles nothing if the user names a teacher, or if the old one is lost.
func (s *selector) inherit(ctx context.Context, d draft) (t teaching, settled bool, err error) {
	t, old := d.teacher, d.survey.update.teacher()
	switch {
	case old == nil || s.Teacher != "" || npy.Named(old.Model):
		return t, false, nil
	case d.traits().Dense && !t.head: // all images are annotated by now
		return t.dismissed(), true, nil
	}
	if t.model, err = s.models.open(ctx, "the old teacher", localPath(old.Model), "teacher"); err == nil {
		t.second.model, err = s.models.open(ctx, "the old second teacher", localPath(old.Second.Model), "second")
	}
	if errors.Is(err, ErrUsage) && t.prompt == "" {
		s.warn("continuing without %v", err)
		return d.teacher, false, nil
	} else if err != nil {
		return t, false, fmt.Errorf("%w; name a copy with --teacher, or use --teacher none", err)
	}
	t.expert = !old.Head.Fit && !t.head && d.survey.supervised() && d.survey.knowsClasses(t.model, d.split.classes)
	t.head = t.head || d.survey.supervised() && !t.expert
	t.inherited, t.int8, t.second.int8 = true, old.Quantized, old.Second.Quantized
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

// localPath turns the URL of a file on this machine into its path, so that a new job gets its own copy.
func localPath(address string) string {
	if u, err := url.Parse(address); err == nil && location.Local(address) {
		return system.FilePath(u.Path)
	}
	return address
}
