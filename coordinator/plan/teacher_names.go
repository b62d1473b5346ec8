package plan

import (
	"strings"

	"pupil/coordinator/plan/threshold"
	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
	"pupil/internal/base/usage"
	"pupil/internal/data/assume"
	"pupil/internal/data/classname"
	"pupil/internal/job/wire"
	"pupil/storage/location"
)

// onlyExamples reports whether some classes of a first student have labels, and others only their names. Such labels show the teacher what a name means.
// They are no sample of the images, so they can neither compare teachers, nor measure the student, nor tell how frequent a class is.
func (d draft) onlyExamples() bool {
	s := d.survey.labelled
	if !d.traits().SemiSupervised || d.survey.given.prompt == "" || d.survey.update != nil || len(d.survey.unlabelled) == 0 || len(s.Images) == 0 {
		return false
	}
	for label, images := range byClass(s) {
		if images == 0 && !classname.MeansOther(s.Classes[label]) {
			return true
		}
	}
	return false
}

// checkFound stops a job that would never learn one of its classes, because no image has that label and the teacher gives it next to none. A vague name
// such as "trash" loses all of its images to the more exact ones. An update needs no new images of each class.
func (s *selector) checkFound(d draft, look *wire.Look) error {
	sorted := 0
	for _, c := range look.Classes {
		sorted += c.Images
	}
	mean := sorted / max(1, len(look.Classes))
	if s.Update != nil || sorted == 0 || look.Seen < look.Images && mean < threshold.TellingImages {
		return nil
	}
	var empty, lost []string
	for label, c := range look.Classes {
		if d.traits().SemiSupervised && d.split.byClass[label] == 0 && c.Images < max(1, min(threshold.FoundImages, mean/threshold.FoundImages)) {
			lost = append(lost, c.Class)
		} else if c.Images == 0 && look.Seen == look.Images {
			empty = append(empty, c.Class)
		}
	}
	if empty != nil {
		s.warn("the teacher assigned no unlabelled image to %s", some(empty))
	}
	if lost == nil {
		return nil
	}
	found := "the teacher recognises next to no image as " + some(lost) + ", so the student would not learn " + plural.Word(len(lost), "that class", "those classes")
	if assumed, _ := assume.Parse(s.Assume); assumed.Intended { // The flag has checked the words.
		s.warn("%s", found)
		return nil
	}
	return usage.Errorf("%s. Put about ten examples into %s, or describe the class, as in --classes '%s=one kind|another kind,...'. If it does not occur, "+
		"leave it out, or keep it with --assume intended. The teacher's features are cached, so the next attempt is quick",
		found, strings.TrimSuffix(location.Redact(s.Pictures), "/")+"/"+plain.Text(lost[0]), plain.Text(lost[0]))
}
