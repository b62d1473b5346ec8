//go:build slow

package command

import "testing"

// A run's images say which groups its student has learned, though none of them is among the test images. This student has no classifier.
func TestAgainstLeavesOutLearnedGroups(t *testing.T) {
	t.Parallel()
	student, images := trainedOn(t, clothes(t, 0, 4, "Shirt", "Bag")), clothes(t, 10, 10, "Shirt", "Bag")
	for _, pair := range [][2]string{{student, teacher}, {teacher, student}} {
		if r := against(t, pair[0], pair[1], images, "--groups", `(\d)\.png`); !r.Identities || r.Images != 12 || r.LeftOut.Grouped != 8 || r.LeftOut.Learned != 0 {
			t.Errorf("%+v%s", r.LeftOut, r.Text())
		}
	}
}
