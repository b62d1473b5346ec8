package plan

import (
	"context"
	"fmt"
	"maps"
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
	"pupil/internal/data/partition"
	"pupil/internal/data/site"
	"pupil/internal/data/source"
	"pupil/internal/data/spelling"
	"pupil/internal/data/splitname"
	"pupil/internal/data/target"
	"pupil/storage/location"
)

// This file reads the images of --site.

var errSiteNeedsLabels = usage.Errorf("--site is for a student that learns classes or other labels; to add images to this job, use --unlabelled")

// addSites adds the images of all sites to a source, with the classes of the images from home.
func (v *surveyor) addSites(ctx context.Context, home, to *dataset.Source) error {
	if len(v.Sites) > 0 && len(home.Classes) == 0 && v.Classes == nil && !v.Detections && !v.Detector {
		return errSiteNeedsLabels
	}
	v.sites, to.Task, to.Classes = siteNames(v.Sites), home.Task, home.Classes
	for i, place := range v.Sites {
		s, err := v.openSite(ctx, place, home)
		if err != nil {
			return fmt.Errorf("--site: %w", err)
		}
		v.warnOtherFiles(s)
		for _, image := range s.Images {
			image.Name = site.Mark(v.sites[i], image.Name)
			to.Images = append(to.Images, image)
		}
		to.Refused = append(to.Refused, s.Refused...)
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

// openSite finds the images of one site. Classes come from the names of its folders, and other labels from its annotations, if it has any.
func (v *surveyor) openSite(ctx context.Context, place string, home *dataset.Source) (*dataset.Source, error) {
	defer func(home objectSizes) { v.objects = home }(v.objects)
	if home.Task == "" {
		s, err := v.openPlain(ctx, place)
		if err == nil {
			v.labelByFolders(s, home.Classes)
		}
		return s, err
	}
	parts, unannotated := v.openImages(ctx, place, source.Options{Task: home.Task, Assume: v.Assume})
	if unannotated == nil {
		return v.joinAnnotated(parts, home), nil
	}
	s, err := v.openPlain(ctx, place)
	if err == nil && len(s.Others) > 0 {
		v.warn("%s has other files beside its images, but they give no labels, so all its images count as unlabelled: %v", s.Place, unannotated)
	}
	return s, err
}

// joinAnnotated makes one source of a site's splits, and warns of the classes that the images from home lack.
func (v *surveyor) joinAnnotated(parts dataset.Parts, home *dataset.Source) *dataset.Source {
	all := &dataset.Source{Place: parts[0].Place, Others: parts[0].Others}
	for _, s := range parts {
		partition.Respell(s, home.Classes)
		for _, image := range s.Images {
			image.Name = path.Join(s.Split, image.Name)
			all.Images = append(all.Images, image)
		}
		all.Refused = append(all.Refused, s.Refused...)
	}
	unknown := map[string]bool{}
	for i, image := range all.Images {
		if others := subset.Without(target.Shown(image.Target), home.Classes); len(others) > 0 {
			all.Images[i].Target = ""
			for _, class := range others {
				unknown[class] = true
			}
		}
	}
	if len(unknown) > 0 {
		v.warn("%s has labels of %s, which the other images lack; the images with these count as unlabelled", all.Place, some(slices.Sorted(maps.Keys(unknown))))
	}
	return all
}

// labelByFolders gives each image the class of the nearest folder above it that is named after one.
func (v *surveyor) labelByFolders(s *dataset.Source, classes []string) {
	labels, others, found := map[string]int{}, map[string]bool{}, false
	for i, image := range s.Images {
		folders := strings.Split(path.Dir(image.Name), "/")
		for _, folder := range slices.Backward(folders) {
			if _, known := labels[folder]; !known {
				labels[folder] = classname.Index(classes, spelling.Class(folder))
			}
			if s.Images[i].Label = labels[folder]; labels[folder] >= 0 || classname.Unlabelled(folder) {
				break
			}
		}
		if found = found || s.Images[i].Label >= 0; s.Images[i].Label < 0 && folders[0] != "." && !slices.ContainsFunc(folders, classname.Unlabelled) {
			others[folders[0]] = true
		}
	}
	if found && len(others) > 0 {
		v.warn("these folders of %s are not named after a class, so their images count as unlabelled ones of your classes: %s", s.Place,
			some(slices.Sorted(maps.Keys(others))))
	}
}

// siteNames names each site after its folder, or after the nearest one above that says more than "images".
func siteNames(places []string) (names []string) {
	vague := []string{"images", "photos", "pictures", "frames", "data", splitname.Train, splitname.Validation, splitname.Test}
	for _, place := range places {
		if place = location.Redact(place); !strings.Contains(place, "://") {
			place, _ = filepath.Abs(place) // which fails only without a current folder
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
