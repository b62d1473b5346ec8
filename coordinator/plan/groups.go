package plan

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"pupil/internal/base/plural"
	"pupil/internal/base/usage"
	"pupil/internal/data/dataset"
	"pupil/internal/data/intake"
	"pupil/internal/data/partition"
	"pupil/internal/data/site"
	"pupil/internal/data/source"
)

// This file keeps each group on one side of the split.

// findGroups gives the images of a place their groups. Only the main images need have any, and only if the user has asked for that in this command.
func (v *surveyor) findGroups(ctx context.Context, parts dataset.Parts, main bool) error {
	o := source.Options{Labels: v.Labels, Columns: v.Columns}
	if main && v.Groups == "" { // a packed dataset may have some
		if v.grouping = parts[0].Groups; v.grouping == "" && !v.sample && !v.Faces {
			rule, err := intake.DetectGroups(ctx, parts, o, v.notice)
			if err != nil {
				return err
			}
			v.Groups, v.detected = rule, rule != ""
		}
	}
	rule := v.Groups
	if rule == None {
		v.noGroups = true
		parts.Ungroup()
	}
	if rule == "" || rule == None {
		return nil
	}
	v.grouping = rule
	err := intake.FindGroups(ctx, parts, rule, o)
	switch lacks := errors.Is(err, source.ErrNoGroups); {
	case lacks && !main:
		v.explain(fmt.Sprintf("--groups finds no groups in %s", parts[0].Place))
	case lacks && v.update != nil && v.update.grouped:
		v.warn("the old job has --groups, but new images cannot follow their groups, which may inflate the scores: %v", err)
	case err != nil:
		return usage.Errorf("--groups: %w", err)
	}
	return nil
}

// reportGroups says what --groups has found among the main images, and what may be wrong with their groups.
func (v *surveyor) reportGroups(parts dataset.Parts) {
	if v.sample || v.listsOnly || !parts[0].Grouped() {
		return
	}
	found, doubts := partition.DescribeGroups(parts, v.Update == nil && v.HoldOut >= 0)
	if !v.detected {
		v.notice(found)
	}
	for _, text := range doubts {
		v.warn("%s", text)
	}
}

// inheritGroups gives an update the rule of the old job, unless the user names another.
func (v *surveyor) inheritGroups(ctx context.Context) {
	if old := v.update.parent.Train; old != nil && v.Groups == "" {
		v.Groups = old.Manifest().Groups
		v.update.grouped = v.Groups != ""
		if r, _ := old.Review(ctx, nil); r.NoGroups { // a damaged review says nothing
			v.Groups = None
		}
	}
	if v.noGroups = v.Groups == None; !v.noGroups {
		v.grouping = v.Groups
	}
}

// outside returns checksums for partition.ByChecksum, which then holds out no image of some groups.
func outside(groups partition.Groups, images []dataset.Image, sums []string) []string {
	sums = slices.Clone(sums)
	for i, image := range images {
		if groups[image.Group] {
			sums[i] = ""
		}
	}
	return sums
}

// takenOver returns the old images of an update, or none.
func (s *survey) takenOver() (train, test []dataset.Image) {
	if s.update == nil {
		return nil, nil
	}
	return s.update.old.Train.Images, s.update.old.Test.Images
}

// follow lets the images to train on follow their groups, if these are held out. Those without a label cannot measure anything, and are left out.
func (c *selection) follow(s *survey) {
	oldTrain, oldTest := s.takenOver()
	if s.ownSplit && !s.autoSplit { // the user has said where each image goes
		oldTest = nil
	}
	labelled := partition.GroupsOf(c.train.Images)
	c.spare = slices.DeleteFunc(slices.Clone(c.spare), labelled.Has)
	held, torn := partition.GroupsOf(c.held.Images, c.atSites, c.spare), partition.GroupsOf(oldTrain)
	for group := range partition.GroupsOf(oldTest) {
		held[group] = held[group] || !torn[group]
	}
	if len(held) == 0 {
		return
	}
	for _, image := range c.train.Images {
		if held.Has(image) && site.Of(image.Name) != "" {
			c.atSites = append(c.atSites, image)
		} else if held.Has(image) {
			c.held.Images = append(c.held.Images, image)
		}
	}
	all := len(c.learned)
	c.train.Images, c.learned = slices.DeleteFunc(slices.Clone(c.train.Images), held.Has), slices.DeleteFunc(slices.Clone(c.learned), held.Has)
	c.unused = all - len(c.learned)
}

// checkGroups says what the groups have cost, and warns of those that are on both sides.
func (f finished) checkGroups(ctx context.Context) error {
	s := f.split
	if f.survey.grouping == "" || f.survey.sample {
		return nil
	}
	if s.unused > 0 {
		f.notice(fmt.Sprintf("left out: %s of the held-out groups", plural.Count(s.unused, "unlabelled image")))
	}
	if f.survey.autoSplit && f.survey.holdOut >= 0 && s.test.data == nil && !labelsAreScarce(f.draft) {
		f.warn("no image is held out, because each group has too much of some class; to measure the student, use smaller groups, or add more")
	}
	for _, pair := range [][2]part{{s.train, s.test}, {s.train, s.validation}, {s.validation, s.test}} {
		if pair[0].data == nil || pair[1].data == nil {
			continue
		}
		if n, err := pair[0].data.Shared(ctx, pair[1].data); err != nil {
			return err
		} else if n > 0 {
			f.warn("%s", partition.SharedGroups(n, pair[1].images, pair[1].place, pair[0].place))
		}
	}
	return nil
}

// checkCopiedGroups is findGroups for the executor's copies, which come with their groups.
func (v *surveyor) checkCopiedGroups(copies dataset.Parts) error {
	if v.Groups == "" { // the workers may have found some
		v.grouping = copies[0].Groups
	}
	if v.Groups == "" || v.Groups == None {
		return nil
	}
	if v.grouping = v.Groups; !copies[0].Grouped() && (v.update == nil || !v.update.grouped) {
		return usage.Errorf("--groups: the workers have found no image with a group; correct the column or the expression")
	}
	return nil
}
