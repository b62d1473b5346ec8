package dataset

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"pupil/internal/base/schema"
	"pupil/storage"
)

// reviewKey is the object with a dataset's Review. Only `pupil init` writes one, and older builds do not look for it.
const reviewKey = "review.json"

// mostReview is a Review's size in bytes, at most. That lists over a million held-out images twice.
const mostReview = 64 << 20

// Review is what is known of a training set that bears on the accuracies of its students. The zero value knows nothing.
type Review struct {
	InSeries bool `json:"in_series,omitempty"` // so many images are in series that a random split flatters

	// Accuracies of a head on a teacher's features, by cross-validation; 0: not known.
	Alike  float64 `json:"alike,omitempty"`  // on images like these
	Scenes float64 `json:"scenes,omitempty"` // on new scenes

	NoGroups bool `json:"no_groups,omitempty"` // the user has declined groups

	// The rest holds for the held-out images with this digest; "": for a job without any.
	Test         string `json:"test,omitempty"`
	Leaked       int    `json:"leaked,omitempty"`        // of them count in the scores, but have an image of their series among the training images
	Copies       int    `json:"copies,omitempty"`        // of them do not count; see Dataset.Copies
	ChoseTeacher bool   `json:"chose_teacher,omitempty"` // images that measure the teacher have helped to choose it

	// These list held-out images by their sums.
	Series   [][]string `json:"series,omitempty"`   // those that are copies of each other, or of one series
	Familiar []string   `json:"familiar,omitempty"` // those that are Leaked

	// These are not stored, but read off the datasets.
	Grouped bool `json:"-"` // some images have groups
	Partly  bool `json:"-"` // others, which the student has learned or is measured on, have none
	Shared  int  `json:"-"` // held-out images of groups that have training images too
}

// Write stores the review in a dataset's bucket.
func (r Review) Write(ctx context.Context, b storage.Bucket) error {
	data, err := json.Marshal(r)
	if err != nil {
		return err
	}
	return storage.WriteAll(ctx, b, reviewKey, data)
}

// Review returns what is known of the dataset when it is measured with some held-out images, which may be nil.
func (d *Dataset) Review(ctx context.Context, test *Dataset) (r Review, err error) {
	r, err = d.storedReview(ctx, test)
	for _, side := range []*Dataset{d, test} {
		if side != nil && err == nil && d.manifest.Groups != "" {
			err = side.each(ctx, func(e entry) { r.Grouped, r.Partly = r.Grouped || e.Group != "", r.Partly || e.Group == "" })
		}
	}
	if r.Grouped && test != nil && err == nil {
		r.Shared, err = d.Shared(ctx, test)
	}
	return r, err
}

func (d *Dataset) storedReview(ctx context.Context, test *Dataset) (r Review, err error) {
	data, err := storage.ReadAll(ctx, d.bucket, reviewKey, mostReview)
	if errors.Is(err, storage.ErrNotFound) {
		return r, nil
	}
	if err == nil {
		err = schema.One(data, &r)
	}
	if err == nil && (r.Scenes < 0 || r.Scenes > r.Alike || r.Alike > 1 || r.Leaked < 0) {
		err = errors.New("its values are out of range")
	}
	if err != nil {
		return Review{}, fmt.Errorf("%s in %s: %w; it can be removed", reviewKey, d.bucket.URL(), err)
	}
	if test == nil && r.Test != "" || test != nil && r.Test != test.Digest() {
		r.Leaked, r.Copies, r.ChoseTeacher, r.Series, r.Familiar = 0, 0, false, nil, nil
	}
	return r, nil
}
