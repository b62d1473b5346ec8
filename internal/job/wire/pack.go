package wire

import (
	"net/url"
	"slices"
	"strings"

	"pupil/internal/data/target"
	"pupil/internal/job"
)

// The names in the storage of a run that packs images. Its shards are handed out like those of a feature extraction.
const (
	PackedName   = "packed.json" // a Packed
	SampleFolder = "sample"      // a few hundred of the training images, as a dataset
)

// Packed is what the workers have found among the images.
type Packed struct {
	HeldOut bool      `json:"held_out"`        // dataset.test was written
	Split   string    `json:"split,omitempty"` // the user's split that it holds; "": the workers chose its images
	Notes   []string  `json:"notes"`
	LeftOut []LeftOut `json:"left_out"`

	Validation int `json:"validation,omitempty"` // with pack.for: plan, the images of the user's val split, if there is a test split too

	Census *Census `json:"census,omitempty"` // with pack.for: plan, of all the images that were listed

	Sites []PackedSite `json:"sites,omitempty"` // of pack.sites
}

// PackedSite counts the images that were listed at a site.
type PackedSite struct {
	Name       string `json:"name"`
	Train      int    `json:"train"`
	Unlabelled int    `json:"unlabelled"` // of those to train on
	HeldOut    int    `json:"held_out"`
}

// Census counts the images that a job is planned for.
type Census struct {
	Train   int   `json:"train"`
	HeldOut int   `json:"held_out"`
	Classes []int `json:"classes"`           // training images of each class
	Targets int   `json:"targets"`           // training images with a label of another task
	Partial bool  `json:"partial,omitempty"` // some annotations leave classes unknown
}

// NewCensus counts training images by their labels, which index so many classes, and by their targets.
func NewCensus(classes int, labels []int, targets []string) *Census {
	c := &Census{Train: len(labels), Classes: make([]int, classes), Partial: slices.ContainsFunc(targets, target.Partial)}
	for i, label := range labels {
		if label >= 0 {
			c.Classes[label]++
		} else if targets[i] != "" {
			c.Targets++
		}
	}
	return c
}

// LeftOut is an image that could not be packed.
type LeftOut struct {
	Origin string `json:"origin"`
	Reason string `json:"reason"`
}

// ListingName is the file with the objects of a job's buckets. It is in the folder of pack.listing, or in the storage of a run that packs.
const ListingName = "listing.gz"

// ListingFolder returns where a packing job's pack.listing is now, or "" if it has none. That key is part of the job's digest, so it keeps its value when a
// cluster's storage moves. A folder among the cluster's inputs is therefore looked for among those that have dataset.train, which does move.
func ListingFolder(s *job.Spec) string {
	const inputs = "/" + InputsFolder + "/"
	listing, err := url.Parse(s.Pack.Listing)
	if err != nil {
		return s.Pack.Listing
	}
	train, err := url.Parse(s.Dataset.Train)
	if err != nil {
		return s.Pack.Listing
	}
	_, key, isInput := strings.Cut(listing.Path, inputs)
	root, _, hasInputs := strings.Cut(train.Path, inputs)
	if !isInput || !hasInputs {
		return s.Pack.Listing
	}
	train.Path, train.RawPath = root+inputs+key, ""
	return train.String()
}
