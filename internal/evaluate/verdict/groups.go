package verdict

import (
	"fmt"

	"pupil/internal/base/plural"
)

// groups says whether the range is for new groups, if the images have any.
func groups(f Figures) []string {
	switch n := f.Review.Shared; {
	case !f.Review.Grouped || f.Classifier.Range == nil:
		return nil
	case n > 0:
		return []string{fmt.Sprintf("The accuracy on new groups is unknown, because %d of the held-out images %s of groups that the student has learned. "+
			"To measure it, move some groups wholly into test.", n, plural.Word(n, "is", "are"))}
	case f.Review.Partly:
		return []string{"The range may be too high for new groups, because the student was trained or measured on images whose groups are not known."}
	}
	return []string{"The range is for images of new groups, since no group was both learned and used to measure."}
}
