package plan

import (
	"slices"
	"strings"

	"pupil/internal/data/dataset"
	"pupil/internal/data/framename"
	"pupil/internal/data/grouping"
)

// holdOutFamiliar also holds out a few images of the series that stay in training. Series are only a guess, and whether the user's future images belong to
// the same ones is not known, so the student is measured on both kinds. Groups and video clips are no guess.
func (c *selection) holdOutFamiliar(s *survey) {
	const part, most = 10, 80
	if s.update != nil || s.holdOut > 0 || len(s.serial) == 0 || c.train.Grouped() || len(c.held.Images) < grouping.LeastMeasured {
		return
	}
	type identity struct {
		label int
		name  string
	}
	sums := map[identity]string{}
	for i, image := range s.labelled.Images {
		sums[identity{image.Label, image.Name}] = s.inspection.Sum(i)
	}
	sum := func(image dataset.Image) string { return sums[identity{image.Label, image.Name}] }
	byClass, serial := make([][]dataset.Image, len(c.train.Classes)), 0
	for _, image := range c.train.Images {
		if image.Label >= 0 && s.serial[sum(image)] && !s.learned[sum(image)] && !s.inspection.Seen[sum(image)] && framename.Clip(image.Name) == image.Name {
			byClass[image.Label], serial = append(byClass[image.Label], image), serial+1
		}
	}
	var familiar []dataset.Image
	for _, images := range byClass {
		slices.SortFunc(images, func(a, b dataset.Image) int { return strings.Compare(sum(a), sum(b)) })
		familiar = append(familiar, images[:len(images)*most/max(serial, part*most)]...)
	}
	if 2*len(familiar) < 3*grouping.LeastMeasured {
		return
	}
	taken := map[string]bool{}
	for _, image := range familiar {
		taken[sum(image)] = true
	}
	c.held.Images = append(c.held.Images, familiar...)
	c.train.Images = slices.DeleteFunc(c.train.Images, func(image dataset.Image) bool { return taken[sum(image)] })
}
