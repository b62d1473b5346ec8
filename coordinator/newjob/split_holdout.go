package newjob

import (
	"cmp"
	"context"

	"pupil/internal/data/partition"
	"pupil/storage/dataset"
)

// holdOut decides which images are held out from the training.
func holdOut(ctx context.Context, d draft) (c selection, err error) {
	s := d.survey
	c = selection{train: new(*s.labelled), held: &dataset.Source{}, learned: s.unlabelled}
	switch {
	case s.holdOut < 0:
	case s.autoSplit && (s.holdOut > 0 || !labelsAreScarce(d)):
		c.train, c.held = c.train.HoldOut(s.inspection, cmp.Or(s.holdOut, partition.Share(c.train)))
	case len(c.train.Classes) == 0 && len(c.train.Images) > 0 && !s.ownSplit && (s.replaces || d.requirements().Extractor()):
		c.train, c.held, err = s.holdOutQueries(ctx)
	}
	if err == nil && len(c.held.Images) == 0 && s.holdOut == 0 && !s.ownSplit && s.update == nil {
		c.learned, c.spare, err = s.holdOutUnlabelled(ctx, d)
	} else if err == nil && len(c.held.Images) == 0 && s.update != nil && d.best.Model != "" {
		c.spare, err = s.update.spare(ctx)
	}
	return c, err
}

// labelsAreScarce reports whether each label is worth more to the student than to its measurement.
func labelsAreScarce(d draft) bool {
	s := d.survey
	if least := s.traits().LeastToHoldOut; least > 0 {
		return len(s.labelled.Images) < least
	}
	if d.best.Model != "" && len(s.unlabelled) == 0 { // nothing else could choose the model
		return false
	}
	imitates := d.teacher.head && (s.traits().ByClass || len(s.unlabelled) > 0) // only a student that imitates a head can take over its calibration
	return imitates && partition.FewLabels(s.labelled)
}

// holdOutQueries holds out some unlabelled images, on which the student is compared with its teacher.
func (s *survey) holdOutQueries(ctx context.Context) (train, held *dataset.Source, err error) {
	all, n := s.labelled, len(s.labelled.Images)
	sums := make([]string, n)
	for i := range sums {
		sums[i] = s.inspection.Sum(i)
	}
	if err := s.comparePixels(ctx); err != nil {
		return nil, nil, err
	}
	train, held = new(*all), &dataset.Source{Place: all.Place}
	train.Images, held.Images = partition.ByChecksum(all.Images, s.unlearned(sums), s.groups, int(cmp.Or(s.holdOut*float64(n), float64(partition.UsualQueries(n)))))
	return train, held, nil
}

// holdOutUnlabelled sets some unlabelled images aside where the labels are too few to hold any out. The teacher is then measured by cross-validation,
// and the student by how often it agrees with the teacher on these.
func (s *survey) holdOutUnlabelled(ctx context.Context, d draft) (learned, spare []dataset.Image, err error) {
	count := partition.UsualSpare(len(s.unlabelled))
	validates := s.traits().ByClass && (s.autoSplit && len(s.labelled.Images) > len(s.labelled.Classes) || d.best.Model != "") // or they set a threshold
	if d.teacher.detects {                                                                                                     // a detector needs no labels
		count, validates = partition.UsualDetected(len(s.unlabelled)), true
	}
	if count == 0 || !validates {
		return s.unlabelled, nil, nil
	}
	if err := s.comparePixels(ctx); err != nil {
		return nil, nil, err
	}
	if learned, spare = partition.ByChecksum(s.unlabelled, s.unlearned(s.checksums), s.groups, count); 2*len(spare) < count { // nearly all are in long series
		return s.unlabelled, nil, nil
	}
	return learned, spare, nil
}

// thin leaves out the unlabelled images for which the teacher has no time. It keeps those that the teacher has seen already, which are a random sample.
func thin(d draft, images []dataset.Image) []dataset.Image {
	type identity struct{ origin, name string }
	all, seen := &d.survey.all, map[identity]bool{}
	for i, image := range all.Images {
		if d.teacher.seen[all.Pictures[i].Sum] {
			seen[identity{image.Origin, image.Name}] = true
		}
	}
	return partition.Thin(images, d.teacher.kept, func(image dataset.Image) bool { return seen[identity{image.Origin, image.Name}] })
}
