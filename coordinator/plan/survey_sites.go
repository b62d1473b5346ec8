package plan

import (
	"context"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"pupil/coordinator/plan/lineage"
	"pupil/internal/base/plural"
	"pupil/internal/base/subset"
	"pupil/internal/base/usage"
	"pupil/internal/data/classname"
	"pupil/internal/data/dataset"
	"pupil/internal/data/site"
	"pupil/internal/data/source"
	"pupil/internal/data/splitname"
	"pupil/internal/task/sitelabels"
	"pupil/storage/location"
)

// This file reads the images of --site.

var errSiteNeedsLabels = usage.Errorf("--site is for a student that learns classes or other labels; to add images to this job, use --unlabelled")

// addSites adds the images of all sites to a source, with the classes of the images from home.
func (v *surveyor) addSites(ctx context.Context, home, to *dataset.Source) error {
	if len(v.Sites) > 0 && len(home.Classes) == 0 && v.Classes == nil && !v.Detections && !v.Detector {
		return errSiteNeedsLabels
	}
	v.sites, to.Task, to.Classes = SiteNames(v.Sites), home.Task, home.Classes
	if v.sample { // which has some images of each site
		return nil
	}
	for i, place := range v.Sites {
		s, err := v.openSite(ctx, v.sites[i], place, home)
		if err != nil {
			return fmt.Errorf("--site: %w", err)
		}
		v.warnOtherFiles(s)
		to.Images, to.Refused = append(to.Images, s.Images...), append(to.Refused, s.Refused...)
		labelled := len(slices.DeleteFunc(s.Images, func(image dataset.Image) bool { return !lineage.Labelled(image) }))
		v.explain(fmt.Sprintf("the site %s is in %s, with %s", v.sites[i], location.Redact(place), plural.Count(labelled, "labelled image")))
	}
	return nil
}

// takeLabelled keeps the labelled images of a source as those of the sites, and returns the others.
func (v *surveyor) takeLabelled(s *dataset.Source) (unlabelled []dataset.Image) {
	for _, image := range s.Images {
		if lineage.Labelled(image) {
			v.atSites = append(v.atSites, image)
		} else {
			unlabelled = append(unlabelled, image)
		}
	}
	return unlabelled
}

// openSite finds the images of one site.
func (v *surveyor) openSite(ctx context.Context, name, place string, home *dataset.Source) (*dataset.Source, error) {
	defer func(home objectSizes) { v.objects = home }(v.objects)
	return sitelabels.Reader{
		Annotated: func() (dataset.Parts, error) {
			return v.openImages(ctx, place, source.Options{Task: home.Task, Assume: v.Assume})
		},
		Plain: func() (*dataset.Source, error) { return v.openPlain(ctx, place) },
		Warn:  v.warn,
	}.Read(name, home)
}

// SiteNames names each site after its folder, or after the nearest one above that says more than "images".
func SiteNames(places []string) (names []string) {
	vague := []string{"images", "photos", "pictures", "frames", "data", splitname.Train, splitname.Validation, splitname.Test}
	for _, place := range places {
		if place = location.Redact(place); !strings.Contains(place, "://") {
			place, _ = filepath.Abs(place) // which fails only without a current folder
		} else {
			place, _, _ = strings.Cut(place, "?")
		}
		folder := path.Clean(filepath.ToSlash(place))
		for (classname.Unlabelled(path.Base(folder)) || slices.Contains(vague, strings.ToLower(path.Base(folder)))) && path.Dir(folder) != "/" {
			folder = path.Dir(folder)
		}
		name := jobName(path.Base(folder))
		for n, stem := 2, name; slices.Contains(names, name); n++ {
			name = fmt.Sprintf("%s-%d", stem, n)
		}
		names = append(names, name)
	}
	return names
}

// newAtSites counts the unlabelled images that the job adds from sites.
func (s *survey) newAtSites() int {
	return len(subset.Where(len(s.unlabelled), func(i int) bool { return site.Of(s.unlabelled[i].Name) != "" }))
}
