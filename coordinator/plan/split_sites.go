package plan

import (
	"context"
	"slices"
	"strings"

	"pupil/coordinator/plan/threshold"
	"pupil/internal/base/subset"
	"pupil/internal/data/dataset"
	"pupil/internal/data/partition"
	"pupil/internal/data/site"
)

// holdOutAtSites adds the sites' labelled images to a selection, and holds out those that measure the student at each site. If a site has too few labels
// for that, and a teacher gives classes, some unlabelled images are held out to compare the two.
func (c *selection) holdOutAtSites(ctx context.Context, d draft) error {
	s := d.survey
	if len(s.sites) == 0 {
		return nil
	}
	if err := s.comparePixels(ctx); err != nil {
		return err
	}
	old, _ := s.takenOver()
	for _, name := range s.sites {
		images, sums := fromSite(name, s.atSites, s.siteSums)
		count := partition.LabelledAtSite(len(images))
		if s.holdOut < 0 {
			count = 0
		}
		trained := partition.GroupsOf(old, c.train.Images, c.learned) // the site's unlabelled images are worth more than its measurement
		learned, held := partition.ByChecksum(images, outside(trained, images, s.unlearned(sums)), nil, count)
		c.train.Images, c.atSites = slices.Concat(c.train.Images, learned), append(c.atSites, held...)
		if len(held) >= partition.EnoughAtSite || s.holdOut < 0 || !d.traits().SemiSupervised {
			continue
		}
		images, sums = fromSite(name, s.unlabelled, s.checksums)
		trained = partition.GroupsOf(old, c.train.Images)
		_, held = partition.ByChecksum(images, outside(trained, images, s.unlearned(sums)), s.groups, partition.UsualAtSite(len(images)))
		c.atSites = append(c.atSites, held...)
		c.learned = slices.DeleteFunc(slices.Clone(c.learned), func(image dataset.Image) bool {
			return slices.ContainsFunc(held, func(other dataset.Image) bool { return other.Name == image.Name })
		})
	}
	if len(c.held.Images) == 0 {
		c.held = &dataset.Source{Place: c.train.Place, Task: c.train.Task, Classes: c.train.Classes}
	}
	return nil
}

// fromSite returns the images of one site with their checksums. The name "" stands for home.
func fromSite(name string, images []dataset.Image, sums []string) ([]dataset.Image, []string) {
	found := subset.Where(len(images), func(i int) bool { return site.Of(images[i].Name) == name })
	return subset.Pick(images, found), subset.Pick(sums, found)
}

// countSites lists the sites that the user has given, and any others that the images are from.
func countSites(given []string, train, held []dataset.Image) (sites []Site) {
	find := func(name string) *Site {
		at := slices.IndexFunc(sites, func(s Site) bool { return s.Name == name })
		if at < 0 {
			at, sites = len(sites), append(sites, Site{Name: name})
		}
		return &sites[at]
	}
	for _, name := range given {
		find(name)
	}
	for _, image := range train {
		if name := site.Of(image.Name); name != "" {
			find(name).Train++
		}
	}
	for _, image := range held {
		if name := site.Of(image.Name); name != "" {
			find(name).HeldOut++
		}
	}
	return sites
}

// siteList is the split's dataset.sites.
func (s split) siteList() string {
	var names []string
	for _, site := range s.sites {
		names = append(names, site.Name)
	}
	return strings.Join(names, "/")
}

// heldAtSites counts the held-out images that are not from home.
func (s split) heldAtSites() (images int) {
	for _, site := range s.sites {
		images += site.HeldOut
	}
	return images
}

// adapts reports whether the student learns unlabelled images, and some from a site.
func (s split) adapts() bool {
	return s.unlabelled > 0 && slices.ContainsFunc(s.sites, func(site Site) bool { return site.Train > 0 })
}

// enoughLabelled is how many labelled images a teacher must see before it turns to the others.
func (s split) enoughLabelled() int {
	if s.adapts() {
		return min(s.labelled(), max(threshold.LabelledForSites, 10*len(s.classes)))
	}
	return min(s.labelled(), threshold.EnoughLabelled)
}
