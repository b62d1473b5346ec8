package pack

import (
	"context"
	"errors"
	"slices"

	"pupil/internal/base/plural"
	"pupil/internal/base/subset"
	"pupil/internal/data/dataset"
	"pupil/internal/data/intake"
	"pupil/internal/data/partition"
	"pupil/internal/data/source"
	"pupil/internal/data/splitname"
	"pupil/internal/job"
)

// findGroups gives the images their groups.
func (p *Packer) findGroups(ctx context.Context, parts dataset.Parts, o source.Options, c *job.Pack) error {
	if p.groups == "" && c.FindGroups {
		rule, err := intake.DetectGroups(ctx, parts, o, func(text string) { p.note("%s", text) })
		if err != nil {
			return err
		}
		p.groups = rule
	}
	if p.groups == "" {
		return nil
	}
	err := intake.FindGroups(ctx, parts, p.groups, o)
	if errors.Is(err, source.ErrNoGroups) && p.purpose == job.PackForUpdate { // the planner knows whether the user has asked for them
		p.note("new images cannot follow their groups: %v", err)
		return nil
	} else if err != nil {
		return err
	}
	found, doubts := partition.DescribeGroups(parts, c.HoldOut >= 0)
	if c.Groups != "" {
		p.note("%s", found)
	}
	p.report.Notes = append(p.report.Notes, doubts...)
	return nil
}

// keepApart returns the unlabelled images whose groups are not held out. Of the user's own splits, it only notes the groups that are in both.
func (p *Packer) keepApart(train, test *dataset.Source, unlabelled []dataset.Image) []dataset.Image {
	if p.report.Split != "" {
		learned := partition.GroupsOf(train.Images, unlabelled)
		if n := len(subset.Where(len(test.Images), func(i int) bool { return learned.Has(test.Images[i]) })); n > 0 {
			p.note("%s", partition.SharedGroups(n, len(test.Images), p.report.Split, splitname.Train))
		}
		return unlabelled
	}
	all := len(unlabelled)
	if unlabelled = slices.DeleteFunc(unlabelled, partition.GroupsOf(test.Images).Has); len(unlabelled) < all {
		p.note("left out: %s of the held-out groups", plural.Count(all-len(unlabelled), "unlabelled image"))
	}
	return unlabelled
}
