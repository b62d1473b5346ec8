package newjob

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"pupil/coordinator/check"
	"pupil/coordinator/recipe"
	"pupil/internal/base/plural"
	"pupil/internal/base/usage"
	"pupil/internal/models/stock"
	"pupil/storage/dataset"
)

// relabel gives a source other classes, by their names. Images of the rest lose their label, and keep their folder in their name.
func relabel(s *dataset.Source, classes []string) {
	labels := make([]int, len(s.Classes))
	for i, class := range s.Classes {
		labels[i] = slices.Index(classes, class)
	}
	for i, image := range s.Images {
		if image.Label < 0 {
			continue
		}
		class := s.Classes[image.Label]
		if s.Images[i].Label = labels[image.Label]; s.Images[i].Label < 0 {
			s.Images[i].Name = path.Join(class, image.Name)
		}
	}
	s.Classes = classes
}

// separate takes the images without a label out of a source, if the user has asked to learn from such; else unlabelled is nil.
func (m *maker) separate(s *dataset.Source) (unlabelled []dataset.Image, err error) {
	classes := slices.DeleteFunc(slices.Clone(s.Classes), check.IsUnlabelled)
	partly := len(classes) > 0 && slices.ContainsFunc(s.Images, func(image dataset.Image) bool { return image.Label < 0 })
	if m.Classes != nil {
		if others := slices.DeleteFunc(classes, func(c string) bool { return slices.Contains(m.Classes, c) }); len(others) > 0 {
			m.warn("images in folders that are not in --classes count as unlabelled: %s", some(others))
		}
		classes = m.Classes
	} else if m.Unlabelled == "" && len(classes) == len(s.Classes) && !partly {
		return nil, nil
	}
	if len(classes) < 2 {
		return nil, usage.Mark(errors.New("labelling unlabelled images requires at least two classes: put a few images of each class in a folder named after " +
			"it, or name the classes with --classes"))
	}
	relabel(s, classes)
	unlabelled = []dataset.Image{}
	s.Images = slices.DeleteFunc(s.Images, func(image dataset.Image) bool {
		if image.Label < 0 {
			unlabelled = append(unlabelled, image)
		}
		return image.Label < 0
	})
	return unlabelled, nil
}

// some lists the first of many names.
func some(names []string) string {
	const most = 8
	if len(names) <= most {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
}

// addUnlabelled adds the unlabelled images to those to train on, but for copies of these and of the held-out ones. It tells p their shape.
func (m *maker) addUnlabelled(ctx context.Context, unlabelled []dataset.Image, folder string, p *recipe.Pictures) error {
	if len(unlabelled) == 0 {
		return nil
	}
	known := map[string]bool{}
	for _, img := range m.inputs.all.Pictures {
		known[img.Sum] = true
	}
	survey, err := m.survey(ctx, &dataset.Source{Place: m.inputs.labelled.Place, Images: unlabelled}, folder, false, "unlabelled images")
	if err != nil {
		return err
	}
	p.Side = survey.Side
	copies := 0
	for i, image := range unlabelled {
		sum := survey.Sum(i)
		if known[sum] && sum != "" {
			copies++
			continue
		}
		known[sum], m.inputs.unlabelled = true, append(m.inputs.unlabelled, image)
	}
	if copies > 0 {
		m.Notice(fmt.Sprintf("left out of the unlabelled images: %s of other images", plural.Count(copies, "duplicate")))
	}
	return nil
}

// openUnlabelled finds the images of --unlabelled, whatever folders they are in.
func (m *maker) openUnlabelled(ctx context.Context) (*dataset.Source, error) {
	parts, err := m.openImages(ctx, m.Unlabelled, dataset.SourceOptions{Labels: dataset.LabelsNone})
	if err != nil {
		return nil, fmt.Errorf("--unlabelled: %w", err)
	}
	s := parts[0]
	for i := range s.Images {
		s.Images[i].Name = path.Join("--unlabelled", s.Images[i].Name) // so that it cannot be the name of another image
	}
	m.warnOtherFiles(s)
	for _, text := range s.Notes {
		m.Notice("note: " + text)
	}
	return s, nil
}

// prompt is the text around the names of --classes.
func (m *maker) prompt() string {
	if m.Classes == nil {
		return ""
	}
	return stock.Prompt(m.About)
}
