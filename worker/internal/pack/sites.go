package pack

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"pupil/internal/base/subset"
	"pupil/internal/data/dataset"
	"pupil/internal/data/intake"
	"pupil/internal/data/partition"
	"pupil/internal/data/site"
	"pupil/internal/data/source"
	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/internal/task/sitelabels"
	"pupil/internal/task/tasks"
)

// siteImages is the images of all sites, by where they go.
type siteImages struct {
	labelled, unlabelled, held []dataset.Image

	origins       map[string]bool // of them all
	anyUnlabelled bool            // even if they are withheld
}

// listSites finds the sites' images, and holds out those that measure the student at each, as `pupil init` does. o is for the images from home.
func (p *Packer) listSites(ctx context.Context, c *job.Pack, home *dataset.Source, o source.Options) (all siteImages, err error) {
	all.origins = map[string]bool{}
	for _, at := range c.SiteList() {
		s, err := p.readSite(ctx, at, home, o)
		if err != nil {
			return all, fmt.Errorf("pack.sites: %w", err)
		}
		var labelled, unlabelled, held []dataset.Image
		for _, image := range s.Images {
			if all.origins[image.Origin] = true; isLabelled(image) {
				labelled = append(labelled, image)
			} else {
				unlabelled, all.anyUnlabelled = append(unlabelled, image), true
			}
		}
		if c.HoldOut >= 0 {
			labelled, held = holdOutAtSite(labelled, partition.LabelledAtSite(len(labelled)), home.Task, home.Classes)
		}
		if c.HoldOut >= 0 && len(held) < partition.EnoughAtSite && tasks.Traits(home.Task).SemiSupervised {
			var compared []dataset.Image
			unlabelled, compared = holdOutAtSite(unlabelled, partition.UsualAtSite(len(unlabelled)), "", nil)
			held = append(held, compared...)
		}
		if slices.Contains(strings.Split(c.Withheld, "/"), at.Name) { // The held-out ones stay, since the job may name their checksum.
			unlabelled = nil
		}
		all.labelled, all.unlabelled, all.held = append(all.labelled, labelled...), append(all.unlabelled, unlabelled...), append(all.held, held...)
	}
	return all, nil
}

func (p *Packer) readSite(ctx context.Context, at job.PackSite, home *dataset.Source, o source.Options) (*dataset.Source, error) {
	if len(home.Classes) == 0 {
		return nil, errors.New("a site is for a student that learns classes or other labels; to add images to this job, use --unlabelled")
	}
	read := func(how source.Options) (dataset.Parts, error) {
		parts, err := p.read(ctx, at.URL, how)
		if err == nil && p.groups != "" {
			if err = intake.FindGroups(ctx, parts, p.groups, o); errors.Is(err, source.ErrNoGroups) {
				err = nil
			}
		}
		return parts, err
	}
	return sitelabels.Reader{
		Annotated: func() (dataset.Parts, error) { return read(source.Options{Task: home.Task, Assume: o.Assume}) },
		Plain: func() (*dataset.Source, error) {
			parts, err := read(source.Options{Labels: source.None})
			if err != nil {
				return nil, err
			}
			return parts[0], nil
		},
		Warn: p.note,
	}.Read(at.Name, home)
}

// holdOutAtSite takes about so many images out of a site's, in runs of names or in whole groups.
func holdOutAtSite(images []dataset.Image, count int, task string, classes []string) (train, held []dataset.Image) {
	if count == 0 {
		return images, nil
	}
	return partition.ByName(&dataset.Source{Task: task, Classes: classes, Images: images}, float64(count)/float64(len(images)))
}

// join adds the sites' labelled and held-out images to the splits. It returns the unlabelled images from everywhere, of which each counts once.
func (a siteImages) join(train, test *dataset.Source, unlabelled []dataset.Image) []dataset.Image {
	if len(a.held) > 0 { // The user's own split may lack some classes.
		partition.Relabel(test, slices.Concat(train.Classes, subset.Without(test.Classes, train.Classes)))
	}
	train.Images, test.Images = append(train.Images, a.labelled...), append(test.Images, a.held...)
	return append(slices.DeleteFunc(unlabelled, func(image dataset.Image) bool { return a.origins[image.Origin] }), a.unlabelled...)
}

// countSites says how many images each site has in the splits.
func countSites(c *job.Pack, train, test *dataset.Source) (counts []wire.PackedSite) {
	for _, at := range c.SiteList() {
		count := wire.PackedSite{Name: at.Name}
		for _, image := range train.Images {
			if site.Of(image.Name) != at.Name {
				continue
			}
			if count.Train++; !isLabelled(image) {
				count.Unlabelled++
			}
		}
		count.HeldOut = len(subset.Where(len(test.Images), func(i int) bool { return site.Of(test.Images[i].Name) == at.Name }))
		counts = append(counts, count)
	}
	return counts
}

func isLabelled(image dataset.Image) bool { return image.Label >= 0 || image.Target != "" }

func isFromSite(image dataset.Image) bool { return site.Of(image.Name) != "" }
