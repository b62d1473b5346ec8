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
	"pupil/internal/data/dataset"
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

// TrialImages is how many unlabelled images of each site a teacher is tried on.
func TrialImages(classes, sites int) int {
	const least, perClass, most = 200, 12, 1000
	return max(least/2, min(max(least, perClass*classes), most/max(1, sites)))
}

// Sample returns the first of some images from each site, up to a limit for each. numbers are those of [Numbers].
func Sample(images, numbers []int, limit int) (sample []int) {
	counts := map[int]int{}
	for _, image := range images {
		if counts[numbers[image]]++; numbers[image] != Home && counts[numbers[image]] <= limit {
			sample = append(sample, image)
		}
	}
	return sample
}
