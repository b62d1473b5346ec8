package plan

import (
	"context"
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"pupil/coordinator/plan/recipe"
	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
	"pupil/internal/base/subset"
	"pupil/internal/base/usage"
	"pupil/internal/data/annotation"
	"pupil/internal/data/dataset"
	"pupil/internal/data/source"
	"pupil/internal/data/target"
	"pupil/internal/task/boxfile"
	"pupil/storage/location"
)

// This file holds what making a job does differently if the teacher is another detector's results.

// boxesFile is the job's own copy of the boxes that it learns.
const boxesFile = "teacher/boxes.npy"

// detectionsUpdateAdvice says how to continue a student with such results.
const detectionsUpdateAdvice = "to learn from results for the old and the new images, run `pupil train ALL_IMAGES NEW_FOLDER --teacher RESULTS --start-from OLD_STUDENT`"

// lesson is what the results teach about the unlabelled images.
type lesson struct {
	*boxfile.Lesson
	numbers map[string]int // of the images that the detector has seen, by their origins
}

// readDetected is the survey for such a teacher.
func (v *surveyor) readDetected(ctx context.Context) error {
	parts, unlabelled, l, err := v.openDetected(ctx)
	if err != nil {
		return err
	}
	if err := checkClasses(len(parts[0].Images)+len(unlabelled), len(l.Classes), true); err != nil {
		return err
	}
	if err := v.readAll(ctx, parts, unlabelled); err != nil {
		return err
	}
	var sums []string
	var numbers []int
	known := map[string]bool{"": true}
	for i, image := range v.all.Images {
		number, ok := l.numbers[image.Origin]
		if !ok {
			number = -1
		}
		if sum := v.all.Pictures[i].Sum; !known[sum] {
			known[sum], sums, numbers = true, append(sums, sum), append(numbers, number)
		}
	}
	m := &recipe.Model{Location: boxesFile, Architecture: plain.Text(filepath.Base(location.Redact(v.Teacher)))}
	if m.SHA256, err = l.Save(v.work.create(boxesFile), sums, numbers); err != nil {
		return fmt.Errorf("--teacher: copy the boxes into the job folder: %w", err)
	}
	v.given.model, v.given.head, v.given.detects = m, true, true
	return nil
}

// openDetected finds the images, and the results for the unlabelled ones. It leaves out those that the detector has not seen.
func (v *surveyor) openDetected(ctx context.Context) (parts dataset.Parts, unlabelled []dataset.Image, l lesson, err error) {
	if parts, err = v.openLabelled(ctx); err != nil {
		return nil, nil, l, err
	}
	train, more := parts[0], &dataset.Source{}
	v.task = train.Task
	if err = v.checkFlags(); err == nil && v.Unlabelled != "" {
		more, err = v.openUnlabelled(ctx)
	}
	if err == nil {
		err = v.addSites(ctx, train, more)
	}
	if err == nil {
		more.Images = v.takeLabelled(more)
		l, err = v.readLesson(ctx, parts, more)
	}
	if err != nil {
		return nil, nil, l, err
	}
	v.Classes, train.Refused = l.Classes, append(train.Refused, more.Refused...)
	v.measureTargets(v.task, append(targetsOf(train), l.Sample()...))
	for _, s := range v.sources {
		s.Smaller(v.packedSide())
	}
	unlabelled, err = v.separate(train)
	unseen := func(image dataset.Image) bool { _, ok := l.numbers[image.Origin]; return !ok }
	return parts, slices.DeleteFunc(append(unlabelled, more.Images...), unseen), l, err
}

// readLesson reads the results, and reports the images and classes that do not match. Without --classes, any annotations choose the classes.
func (v *surveyor) readLesson(ctx context.Context, parts dataset.Parts, more *dataset.Source) (l lesson, err error) {
	name := location.Redact(v.Teacher)
	images, wanted := v.imagesToMatch(parts, more)
	if wanted == 0 {
		return l, usage.Errorf("--teacher: all images to train on are annotated, so %s has none to label; add images with --unlabelled, "+
			"ignore the annotations with --labels none, or leave out --teacher", name)
	}
	o := annotation.DetectionOptions{Faint: boxfile.Faint, Wanted: wanted}
	if len(v.Descriptions) == 0 && !slices.ContainsFunc(v.Classes, func(class string) bool { return strings.Trim(class, "0123456789") == "" }) {
		o.Names = v.Classes
	}
	results, err := source.ReadDetections(ctx, v.Teacher, v.Pictures, images, v.Assume, o)
	if err == nil {
		l.numbers, err = v.admitResults(results, images)
	}
	c := boxfile.Choice{Classes: v.Classes, Sources: v.Descriptions, Annotated: target.Boxed(targetsOf(parts[0]))}
	if c.Classes == nil && len(c.Annotated) > 0 {
		c.Classes = parts[0].Classes
		for _, class := range c.Classes { // a class that the annotations only list is no reason to stop
			c.Annotated[class] = true
		}
	}
	if err == nil {
		l.Lesson, err = boxfile.Judge(results, c)
	}
	if err != nil {
		return l, fileError(ctx, fmt.Errorf("%s: %w", name, err))
	}
	rule := fmt.Sprintf("boxes with a score of %.2g or more are learned as objects", l.Threshold)
	if l.Repeats > 0 {
		rule += fmt.Sprintf(", except %d that mostly %s a better one", l.Repeats, plural.Word(l.Repeats, "overlaps", "overlap"))
	}
	v.notice(rule)
	for _, note := range l.Notes {
		v.warn("%s: %s", name, note)
	}
	return l, nil
}

// imagesToMatch lists all images. The first so many are those that the detector must label.
func (v *surveyor) imagesToMatch(parts dataset.Parts, more *dataset.Source) (images []source.Image, wanted int) {
	var others []source.Image
	ignored := v.Classes != nil && len(subset.Without(v.Classes, parts[0].Classes)) == len(v.Classes) // the annotations have none of the classes
	known := map[string]bool{}
	for _, s := range append(slices.Clip(parts), more) {
		for _, image := range s.Images {
			switch m := (source.Image{Origin: image.Origin, Read: image.Read}); {
			case known[m.Origin]:
			case s == more || s == parts[0] && (image.Target == "" || ignored):
				images = append(images, m)
			default:
				others = append(others, m)
			}
			known[image.Origin] = true
		}
	}
	return append(images, others...), len(images)
}

// admitResults adds the results to the listing, and returns the numbers of the images that have usable ones.
func (v *surveyor) admitResults(results *annotation.Detections, images []source.Image) (map[string]int, error) {
	name, numbers, listing := location.Redact(v.Teacher), map[string]int{}, sha256.New()
	fmt.Fprintln(listing, v.listing)
	for i, m := range results.Images {
		if fmt.Fprintln(listing, m.Fault == nil, m.Boxes); m.Fault == nil {
			numbers[images[i].Origin] = i
		} else {
			v.leaveOut(images[i].Origin, m.Fault.Error())
		}
	}
	v.listing = fmt.Sprintf("%x", listing.Sum(nil))
	v.notice(fmt.Sprintf("%s labels %d of %s: %s", name, len(numbers), plural.Count(len(results.Images), "unlabelled image"), results.Format))
	for _, note := range results.Notes {
		v.warn("%s: %s", name, note)
	}
	if len(numbers) == 0 {
		return nil, fmt.Errorf("it has results only for annotated or held-out images; run the detector on the others, such as %s", images[0].Origin)
	}
	return numbers, nil
}
