// Package review finds what is wrong with a collection of images, from their features and a few facts about each: wrong labels, classes that are one
// class under two names, duplicates, series, outliers and images of poor quality. It also estimates accuracies, and chooses what to label next.
//
// It reads no file and runs no network. Time grows as n log n with the number of images, and the result does not depend on the number of threads.
// The constants were chosen on four sets of photographs with DINOv2-small's features; docs/check.md has the figures.
package review

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
)

// Picture describes an image apart from its features.
type Picture struct {
	Name   string    // slash-separated path within its class folder
	Label  int       // -1: none
	Target string    // the label for another task than classes; "": none
	Group  string    // the user's, such as a patient; "": none
	Sum    string    // checksum of the file; "": not known
	Taken  time.Time // zero: not known
	Pixels *Pixels   // nil: not known

	Test      bool // it belongs to the user's test set
	Predicted bool // its label is a model's answer, which is reviewed but measures nothing
}

// Set is a collection of images.
type Set struct {
	Classes int
	Images  []Picture
	Omitted int // if Images is a random sample, the number of images outside it

	// The features are one matrix [images, width] or a row for each image. Run neither changes nor copies them. If both are nil, it uses only
	// pixels, names and times.
	Features []float32
	Rows     [][]float32

	Judge Judge // is called if there are features; nil: the labels are classes
}

// Options configure Run.
type Options struct {
	Next    int // unlabelled images to choose for labelling, up to MaxNext
	Threads int // 0: one

	// Progress is told how far the search for copies and series is, counted in images. One goroutine calls it at a time. It may be nil.
	Progress func(done, total int)
}

// Kind is a kind of finding.
type Kind string

// The kinds of findings.
const (
	Label     Kind = "label"     // an image whose label is probably wrong
	Duplicate Kind = "duplicate" // copies of one image, also resized, cropped or mirrored
	Series    Kind = "series"    // different images of one scene or object
	Outlier   Kind = "outlier"   // an image far from all others
	Quality   Kind = "quality"   // an image that shows little
	Next      Kind = "next"      // an image that is worth labelling
)

// Kinds lists the kinds in the order of a report.
func Kinds() []Kind { return []Kind{Label, Duplicate, Series, Outlier, Quality, Next} }

// Finding is something that the owner of the images may want to look at.
type Finding struct {
	Kind      Kind
	Images    []int   // ascending
	Suggested int     // the likeliest class, for Label and Next; -1: none
	Score     float64 // 0 to 1, higher is more confident
	Reason    string  // a few words
}

// Report is the result of a review.
type Report struct {
	Findings []Finding // by kind, the most confident first
	Twins    []Twins   // the most confident first
	Traits   []Trait
	Accuracy *Accuracy // nil without features, or with too few labels

	// Groups lists the duplicates and series that a split must keep together. It omits a series that makes up nearly all of its class.
	Groups   [][]int
	InSeries bool // so many images are in series that a random split overestimates accuracy
	Leaked   int  // test images that share a duplicate or a series with other images
}

// reviewer is a report in progress. The finished Report does not keep the features alive.
type reviewer struct {
	*Report
	space *space
}

// Of returns the findings of a kind.
func (r *Report) Of(kind Kind) []Finding {
	return slices.DeleteFunc(slices.Clone(r.Findings), func(f Finding) bool { return f.Kind != kind })
}

// Run reviews a set.
func Run(ctx context.Context, set Set, o Options) (*Report, error) {
	if err := set.validate(o); err != nil {
		return nil, err
	}
	s, err := newSpace(set, o)
	if err != nil {
		return nil, err
	}
	r := reviewer{new(Report), s}
	r.addFaults(poorQuality(set.Images))
	copies, series, err := r.findGroups(ctx)
	if err != nil {
		return nil, err
	}
	if s.semantic {
		r.addFaults(s.outliers(r.unfit()))
		if err := r.checkLabels(ctx, copies, series); err != nil {
			return nil, err
		}
	}
	if s.semantic && set.Judge != nil {
		if err := r.checkTargets(ctx, set.Judge, copies); err != nil {
			return nil, err
		}
	}
	next, err := s.next(ctx, o.Next, r.unfit(), copies)
	if err != nil {
		return nil, err
	}
	r.Findings = append(r.Findings, next...)
	kinds := Kinds()
	slices.SortStableFunc(r.Findings, func(a, b Finding) int {
		return cmp.Or(slices.Index(kinds, a.Kind)-slices.Index(kinds, b.Kind), cmp.Compare(b.Score, a.Score))
	})
	return r.Report, nil
}

// unfit marks the outliers and the images of poor quality, which are left out of further findings.
func (r reviewer) unfit() []bool {
	unfit := make([]bool, len(r.space.images))
	for _, f := range r.Findings {
		if f.Kind == Quality || f.Kind == Outlier {
			unfit[f.Images[0]] = true
		}
	}
	return unfit
}

func (s Set) validate(o Options) error {
	switch {
	case len(s.Images) == 0:
		return errors.New("there are no images to review")
	case s.Features != nil && (len(s.Features) == 0 || len(s.Features)%len(s.Images) != 0):
		return fmt.Errorf("%d values do not match the features of %d images", len(s.Features), len(s.Images))
	case s.Rows != nil && len(s.Rows) != len(s.Images):
		return fmt.Errorf("%d rows of features do not match %d images", len(s.Rows), len(s.Images))
	case slices.ContainsFunc(s.Rows, func(row []float32) bool { return len(row) == 0 || len(row) != len(s.Rows[0]) }):
		return errors.New("the rows of features are empty or differ in width")
	case o.Next < 0 || o.Next > MaxNext:
		return fmt.Errorf("cannot suggest %d images to label next; the number must be 0 to %d", o.Next, MaxNext)
	}
	for _, p := range s.Images {
		if p.Label < -1 || p.Label >= s.Classes {
			return fmt.Errorf("%s has the label %d, but there are only %d classes", p.Name, p.Label, s.Classes)
		}
	}
	return nil
}
