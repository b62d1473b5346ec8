package check

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"pupil/augment"
	"pupil/internal/base/subset"
	"pupil/internal/base/system"
	"pupil/internal/data/classname"
	"pupil/internal/data/dataset"
	"pupil/internal/data/imagefile"
	"pupil/internal/learn/review"
)

// Collection is the images of several sources that can be decoded. The zero value has none.
type Collection struct {
	Classes  []string
	Images   []dataset.Image
	Pictures []review.Picture

	targeting
	first      *dataset.Source // see take; may be nil
	spill      *review.Spill
	paths      []string
	unreadable []Finding
	omitted    int // by Only
	side       int // the median shorter side, in the last source that is not for measuring
	shapes     imagefile.Shapes
}

// Add surveys a source and adds its images. Their paths begin with folder, and test says that they are set aside for measuring. Classes are matched
// by their names. Progress may be nil. The source's list of images must not be changed in place afterwards.
func (c *Collection) Add(ctx context.Context, s *dataset.Source, folder string, test bool, progress func(done, total int)) (*dataset.Survey, error) {
	const many = 20000
	if len(s.Images) > many && c.spill == nil {
		c.spill = review.NewSpill()
	}
	c.Pictures = slices.Grow(c.Pictures, len(s.Images))
	images, faults := c.Pictures[len(c.Pictures):][:len(s.Images)], make([]error, len(s.Images))
	clear(images)
	survey, err := s.SurveyPixels(ctx, progress, review.MeasuredSide, func(i int, grey *augment.Image, taken time.Time, err error) {
		images[i].Taken, faults[i] = taken, err
		if err == nil {
			images[i].Pixels = review.Summarise(grey)
			c.spill.Take(images[i].Pixels)
		}
	})
	if err != nil {
		return nil, err
	}
	below := func(origin string) string {
		if rest, ok := strings.CutPrefix(filepath.ToSlash(origin), strings.TrimSuffix(filepath.ToSlash(s.Place), "/")+"/"); ok || s.Place == "." {
			if joined := path.Join(folder, rest); joined != rest {
				return joined
			}
			return rest // which takes no memory of its own
		}
		return origin
	}
	refuse := func(origin, reason string) {
		c.unreadable = append(c.unreadable, Finding{Kind: review.Quality, Files: []string{below(origin)}, Score: 1, Reason: "cannot be read: " + reason})
	}
	for _, r := range s.Refused {
		refuse(r.Origin, r.Reason)
	}
	if !test {
		c.side = survey.Side
	}
	c.paths = slices.Grow(c.paths, len(s.Images))
	c.take(s, faults)
	c.adopt(s)
	labels := c.match(s.Classes)
	for i, m := range s.Images {
		if faults[i] != nil {
			refuse(m.Origin, faults[i].Error())
			continue
		}
		p := images[i]
		c.shapes.Add(p.Pixels.Aspect())
		p.Name, p.Label, p.Target, p.Group, p.Test, p.Sum = m.Name, labels[m.Label+1], m.Target, m.Group, test, survey.Sum(i)
		c.Pictures, c.paths = append(c.Pictures, p), append(c.paths, below(m.Origin))
	}
	return survey, nil
}

// take adds the images of a source that have no fault. The first source, which is the large one, shares their memory if it has no faulty ones.
func (c *Collection) take(s *dataset.Source, faults []error) {
	if len(c.Images) == 0 && cmp.Or(faults...) == nil {
		c.Images, c.first = slices.Clip(s.Images), s
		return
	}
	before := c.Images
	c.Images = slices.Grow(c.Images, len(s.Images))
	for i, m := range s.Images {
		if faults[i] == nil {
			c.Images = append(c.Images, m)
		}
	}
	if first := c.first; first != nil && len(first.Images) > 0 && &first.Images[0] == &before[0] {
		first.Images = slices.Clip(c.Images[:len(first.Images)])
	}
}

func (c *Collection) read(ctx context.Context, image int) ([]byte, error) {
	data, err := c.Images[image].Read(ctx)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", c.Images[image].Origin, err)
	}
	return data, nil
}

// Economise keeps little garbage until undo is called, if the collection is so large that the garbage would matter.
func (c *Collection) Economise() (undo func()) {
	const large, percent = 100_000, 10
	if len(c.Images) < large {
		return func() {}
	}
	return system.CollectOften(percent)
}

// Long says whether many images are far from square.
func (c *Collection) Long() bool { return c.shapes.Long() }

// match returns the collection's labels by a source's label + 1, and adds the classes that are new.
func (c *Collection) match(classes []string) []int {
	known, labels := map[string]int{}, []int{-1}
	for label, class := range c.Classes {
		known[class] = label
	}
	for _, class := range classes {
		label, ok := known[class]
		if classname.Unlabelled(class) {
			label = -1
		} else if !ok {
			label, c.Classes = len(c.Classes), append(c.Classes, class)
		}
		labels = append(labels, label)
	}
	return labels
}

// With returns the part of the collection that has features, and these as a matrix. They are streamed by the images' sums, and read twice, so that the
// matrix is their only copy in memory.
func (c *Collection) With(features func(take func(sum string, row []float32) error) error) (part *Collection, matrix []float32, err error) {
	rows, width := map[string][]int{}, 0 // of the matrix, by sum
	err = features(func(sum string, row []float32) error {
		rows[sum], width = nil, len(row)
		return nil
	})
	if err != nil {
		return nil, nil, err
	}
	var kept []int
	for i, p := range c.Pictures {
		if others, ok := rows[p.Sum]; ok {
			rows[p.Sum], kept = append(others, len(kept)), append(kept, i)
		}
	}
	part = &Collection{Classes: c.Classes, Images: pick(c.Images, kept), Pictures: pick(c.Pictures, kept), paths: pick(c.paths, kept)}
	part.targeting, part.spill, part.unreadable, part.omitted = c.targeting, c.spill, slices.Clone(c.unreadable), len(c.Pictures)-len(kept)
	matrix = slices.Grow(matrix, len(kept)*width)[:len(kept)*width]
	return part, matrix, features(func(sum string, row []float32) error {
		for _, at := range rows[sum] {
			copy(matrix[at*width:], row)
		}
		return nil
	})
}

// pick returns the values at some ascending indices, without a copy if that is all of them.
func pick[T any](values []T, indices []int) []T {
	if len(indices) == len(values) {
		return slices.Clip(values)
	}
	return subset.Pick(values, indices)
}
