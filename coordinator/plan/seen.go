package plan

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"pupil/coordinator/plan/recipe"
	"pupil/internal/base/plural"
	"pupil/internal/base/subset"
	"pupil/internal/data/dataset"
	"pupil/internal/job/learned"
	"pupil/internal/job/refit"
	"pupil/internal/job/wire"
)

// This file keeps the images that the job's networks have already learned out of its scores.

// history returns what a network that the library has opened has learned. The model may be nil.
func (l *library) history(model *recipe.Model) learned.History {
	if model == nil {
		return learned.History{}
	}
	return l.histories[model.Location]
}

// among returns the checksums of the images that are in a set. An image that is packed smaller is also known by its file, and entries counts both.
func among(ctx context.Context, set learned.Images, images []dataset.Image, sum func(i int) string) (found map[string]bool, entries int) {
	found = map[string]bool{}
	for i := 0; i < len(images) && len(set) > 0; i++ {
		if sum(i) == "" || found[sum(i)] {
			continue
		}
		if original, _ := images[i].Original(ctx); set.Has(original) { // the image has been read
			found[sum(i)], entries = true, entries+2
		} else if set.Has(sum(i)) {
			found[sum(i)], entries = true, entries+1
		}
	}
	return found, entries
}

// beforeRefit replaces a student by its state before the refit, if the new job has all the images that the refit added. They can then be held out again.
// Any other model is returned as it is.
func (v *surveyor) beforeRefit(ctx context.Context, doing, flag, address, folder string, model *recipe.Model) (*recipe.Model, error) {
	final, before := v.models.history(model), filepath.Join(address, "..", refit.Folder)
	if _, missing := os.Stat(before); missing != nil || v.HoldOut < 0 || v.holdOut < 0 && !v.sample || len(final.Images) == 0 || filepath.Base(address) != wire.StudentFolder {
		return model, nil
	}
	measured, err := learned.Open(ctx, before)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", flag, err)
	}
	added := final.Images.Without(measured.Images)
	has, err := v.hasAgain(ctx, added)
	if err != nil {
		return nil, err
	}
	if !has || measured.Incomplete && !final.Incomplete {
		return model, nil
	}
	v.explain(fmt.Sprintf("%s from %s, the same student before it learned its held-out images, so that these can measure the new one", doing, before))
	if err := v.work.remove(folder); err != nil {
		return nil, err
	}
	return v.models.open(ctx, flag, before, folder)
}

// hasAgain reports whether the job has the images of a set, which is not empty. Of images that the workers pack, only the held-out ones are known, so any
// of these must do.
func (v *surveyor) hasAgain(ctx context.Context, set learned.Images) (bool, error) {
	if !v.sample {
		_, entries := among(ctx, set, v.labelled.Images, v.inspection.Sum)
		return len(set) > 0 && entries >= len(set), nil
	}
	if v.Packed.Report.Split != "" {
		return false, nil
	}
	held, err := v.Packed.heldOut(ctx)
	if err != nil {
		return false, err
	}
	found, err := set.Among(ctx, held)
	return len(found) > 0, err
}

// markLearned finds the images that must not be held out, because the initial weights or the teacher know them.
func (v *surveyor) markLearned(ctx context.Context) error {
	start, teacher := v.models.history(v.start), v.models.history(v.given.model)
	if v.labelled == nil || len(v.labelled.Classes) == 0 { // the student is only compared with its teacher
		teacher = learned.History{}
	}
	const unrecorded = "%s has no full record of the images that it has learned; if some are among these, the scores will be too high"
	if start.Incomplete && v.HoldOut >= 0 {
		v.warn(unrecorded, "the student to start from")
	} else if teacher.Incomplete && v.HoldOut >= 0 {
		v.warn(unrecorded, "the teacher")
	}
	all := start.Images.With(teacher.Images)
	v.learned, _ = among(ctx, all, v.unlabelled, func(i int) string { return v.checksums[i] })
	if err := v.findCopies(all, len(teacher.Images) > 0 && !v.replaces); err != nil {
		return err
	}
	if maps.Copy(v.learned, v.copies); v.inspection == nil {
		return nil
	}
	labelled, _ := among(ctx, all, v.labelled.Images, v.inspection.Sum)
	if v.replaces && 10*len(labelled) > 9*len(v.labelled.Images) { // held-out images still show how well the student stands in for its teacher
		labelled, _ = among(ctx, start.Images, v.labelled.Images, v.inspection.Sum)
	}
	if v.inspection.Seen == nil {
		v.inspection.Seen = map[string]bool{}
	}
	maps.Copy(labelled, v.copies)
	for sum := range labelled {
		v.learned[sum], v.inspection.Seen[sum] = true, true
	}
	if predicted := subset.Where(len(v.labelled.Images), func(i int) bool { return v.ownAnswer(v.labelled.Images[i]) }); len(predicted) > 0 && v.autoSplit {
		for _, i := range predicted {
			v.inspection.Seen[v.inspection.Sum(i)] = true
		}
		v.notice(fmt.Sprintf("learned, but not held out: %s", predictedLabels(len(predicted))))
	}
	return nil
}

// findCopies finds the images that are not in a set, but are copies of what the initial weights have learned, or perhaps the teacher.
func (v *surveyor) findCopies(known learned.Images, taught bool) error {
	v.copies = map[string]bool{}
	for _, model := range []*recipe.Model{v.start, v.given.model} {
		if model == nil || model != v.start && !taught || v.models.copies[model.Location] == nil {
			continue
		}
		for i, image := range v.all.Images {
			signature, err := image.Signature()
			if err != nil {
				return err
			}
			if sum := v.all.Pictures[i].Sum; !known.Has(sum) && v.models.copies[model.Location].Has(signature) {
				v.copies[sum] = true
			}
		}
	}
	return nil
}

// ownAnswer reports whether an image's label may have come from the student's start or from its teacher.
func (v *surveyor) ownAnswer(image dataset.Image) bool {
	return image.Predicted && (v.Update != nil || v.given.model != nil || v.start != nil && v.start.Student)
}

func predictedLabels(images int) string {
	return plural.Count(images, "image") + " with predicted labels; if you have checked them all, pass --assume checked"
}

// unlearned returns checksums for partition.ByChecksum, which holds out no image without one.
func (s *survey) unlearned(sums []string) []string {
	sums = slices.Clone(sums)
	for i, sum := range sums {
		if s.learned[sum] {
			sums[i] = ""
		}
	}
	return sums
}
