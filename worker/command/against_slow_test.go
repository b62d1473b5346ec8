//go:build slow

package command

import (
	"strings"
	"testing"
)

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

func TestCalibrateLeavesOutLearnedGroups(t *testing.T) {
	t.Parallel()
	student := trainedOn(t, clothes(t, 0, 4, "Shirt", "Bag"))
	succeeds(t, fails(fitHeadCommand(), student, clothes(t, 0, 4, "Shirt", "Bag"), "--c", "1"))
	out, said, err := perform(calibrateCommand(), nil, student, clothes(t, 10, 20, "Shirt", "Bag"), "--groups", `(\d)\.png`)
	if err != nil || !strings.Contains(out, "calibrated on 24 images") || !strings.Contains(said, "16 images of groups that it has learned") {
		t.Errorf("%s%s%v", out, said, err)
	}
}
