package plan

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"pupil/internal/base/plural"
	"pupil/internal/data/assisted"
)

// markAssisted keeps the labels that were given beside a guess in the studio out of the held-out images. Where they are most of some class, the rest are no
// fair sample, and none is held out.
func (v *surveyor) markAssisted(ctx context.Context) error {
	v.assisted = v.update != nil && v.update.parent.Spec != nil && v.update.parent.Spec.Dataset.Assisted
	var records []assisted.Record
	for _, place := range []string{v.Pictures, v.Unlabelled} {
		record, err := assisted.Of(place)
		if err != nil {
			return fmt.Errorf("read which labels were guessed: %w", err)
		}
		if len(record) > 0 {
			records = append(records, record)
		}
	}
	if records == nil || v.inspection == nil {
		return nil
	}
	guessed, lead := 0, map[int]int{} // by which a class's own labels outnumber the others
	for i, image := range v.labelled.Images {
		sum := v.inspection.Sum(i)
		original, _ := image.Original(ctx) // the image has been read
		if slices.ContainsFunc(records, func(r assisted.Record) bool { return r.Has(sum) || r.Has(original) }) {
			v.inspection.Seen[sum], v.assisted, guessed = true, true, guessed+1
			lead[image.Label]--
		} else {
			lead[image.Label]++
		}
	}
	if slices.ContainsFunc(slices.Collect(maps.Values(lead)), func(n int) bool { return n < 0 }) {
		for i := range v.labelled.Images {
			v.inspection.Seen[v.inspection.Sum(i)] = true
		}
	}
	if guessed > 0 {
		v.notice(fmt.Sprintf("%s given beside a guess in the studio, and cannot measure the student", plural.Count(guessed, "label")+plural.Word(guessed, " was", " were")))
	}
	return nil
}
