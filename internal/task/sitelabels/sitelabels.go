// Package sitelabels finds the images of a site, and gives them labels in terms of the images from home. The planner and a cluster's workers both read a
// site through it.
package sitelabels

import (
	"maps"
	"path"
	"slices"
	"strings"

	"pupil/internal/base/subset"
	"pupil/internal/data/classname"
	"pupil/internal/data/dataset"
	"pupil/internal/data/partition"
	"pupil/internal/data/site"
	"pupil/internal/data/spelling"
	"pupil/internal/data/target"
	"pupil/internal/task"
)

// Reader opens one site's folder.
type Reader struct {
	Annotated func() (dataset.Parts, error)    // with the labels of the task at home
	Plain     func() (*dataset.Source, error)  // without labels
	Warn      func(format string, args ...any) // of labels that are not used
}

// Read finds the images, and puts the site's name into theirs. Classes come from the names of its folders, and other labels from its annotations, if it has any.
func (r Reader) Read(name string, home *dataset.Source) (*dataset.Source, error) {
	s, err := r.labelled(home)
	if err != nil {
		return nil, err
	}
	for i, image := range s.Images {
		s.Images[i].Name = site.Mark(name, image.Name)
	}
	return s, nil
}

func (r Reader) labelled(home *dataset.Source) (*dataset.Source, error) {
	if home.Task == "" {
		s, err := r.Plain()
		if err == nil {
			r.labelByFolders(s, home.Classes)
		}
		return s, err
	}
	parts, unannotated := r.Annotated()
	if unannotated == nil {
		return r.joinAnnotated(parts, home), nil
	}
	s, err := r.Plain()
	if err == nil && len(s.Others) > 0 {
		r.Warn("%s has other files beside its images, but they give no labels, so all its images count as unlabelled: %v", s.Place, unannotated)
	}
	return s, err
}

// joinAnnotated makes one source of a site's splits, and warns of the classes that the images from home lack.
func (r Reader) joinAnnotated(parts dataset.Parts, home *dataset.Source) *dataset.Source {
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
		r.Warn("%s has labels of %s, which the other images lack; the images with these count as unlabelled", all.Place, some(unknown))
	}
	return all
}

// labelByFolders gives each image the class of the nearest folder above it that is named after one.
func (r Reader) labelByFolders(s *dataset.Source, classes []string) {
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
		r.Warn("these folders of %s are not named after a class, so their images count as unlabelled ones of your classes: %s", s.Place, some(others))
	}
}

func some(names map[string]bool) string { return task.Some(slices.Sorted(maps.Keys(names)), 8) }
