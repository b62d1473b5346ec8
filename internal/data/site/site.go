// Package site tells at which site a packed image was taken. A site is a place where a student is used, such as a camera or a clinic. All other
// images are from home.
//
// The site is a folder in the image's name, so it stays with the image through splits, uploads and updates.
package site

import (
	"context"
	"path"
	"slices"
	"strings"

	"pupil/internal/data/classname"
	"pupil/storage/dataset"
)

// Home is the number of the images that are from no site. Sites count from 1.
const Home = 0

// Mark returns the name that an image gets at a site.
func Mark(site, image string) string { return path.Join(classname.AtSite+site, image) }

// Of returns the site in an image's name, or "" for an image from home.
func Of(image string) string {
	for folder := range strings.SplitSeq(path.Dir(image), "/") {
		if name, marked := strings.CutPrefix(folder, classname.AtSite); marked {
			return name
		}
	}
	return ""
}

// Numbers returns the site of each image of a dataset: Home, or one more than the site's index in a list.
func Numbers(ctx context.Context, d *dataset.Dataset, sites []string) ([]int, error) {
	numbers := make([]int, d.Count())
	if len(sites) == 0 {
		return numbers, nil
	}
	names, err := d.Names(ctx)
	for i, name := range names {
		numbers[i] = 1 + slices.Index(sites, Of(name))
	}
	return numbers, err
}
