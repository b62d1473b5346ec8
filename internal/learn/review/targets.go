package review

import (
	"context"
	"slices"

	"pupil/internal/base/subset"
)

// Judge reviews labels that are targets, not classes. It gets the images whose targets can be cross-validated, in ascending order, and returns a
// head's uncertainty about each image of the set, from 0 to 1, or nil.
type Judge func(ctx context.Context, images []int) (uncertainty []float32, err error)

// Labelled reports whether the image has a class or a target.
func (p Picture) Labelled() bool { return p.Label >= 0 || p.Target != "" }

// checkTargets calls a judge. Of several copies it passes only one, since each would vouch for the other's label.
func (r reviewer) checkTargets(ctx context.Context, judge Judge, copies subset.Partition) (err error) {
	s, unfit := r.space, r.unfit()
	var images []int
	for _, part := range copies.Parts(subset.Where(len(s.images), func(i int) bool { return s.images[i].Target != "" && !unfit[i] })) {
		images = append(images, part[0])
	}
	slices.Sort(images)
	s.judged, err = judge(ctx, images)
	return err
}
