package check

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"image"
	"slices"

	"pupil/augment"
	"pupil/internal/base/plural"
	"pupil/internal/base/subset"
	"pupil/internal/data/target"
	"pupil/internal/learn/review"
	"pupil/internal/task/overlay"
	"pupil/internal/task/patches"
	"pupil/internal/task/scene"
	"pupil/internal/teach/extract"
	"pupil/internal/zoo/weights"
)

// addMissed looks for objects that masks or boxes lack, with a head on the model's patches.
func (c Config) addMissed(ctx context.Context, model *weights.Model, r *Result) error {
	const usualSize = 448
	all := r.from
	labelled := subset.Where(len(all.Pictures), func(i int) bool { return all.Pictures[i].Target != "" })
	if len(labelled) == 0 || len(all.Classes) == 0 || all.sameness(subset.Pick(all.Pictures, labelled)) != "" {
		return nil
	}
	spec := extract.Choose(model, c.Model, all.side)
	spec.Map, spec.Size = true, cmp.Or(c.Size, usualSize)
	x, err := extract.Open(ctx, spec)
	if err != nil {
		return err
	}
	grid, _, width := x.Network.FeatureMap()
	each := func(what string, images []int, visit func(image int, p patches.Image)) (fault error) {
		bar := c.Progress(what, "images")
		defer bar.Close()
		err := x.Each(ctx, len(images), func(i int) ([]byte, error) { return all.read(ctx, images[i]) }, func(i int, features []float32) {
			if label, err := all.dense.Label(all.Pictures[images[i]].Target, all.Classes); err != nil {
				fault = fmt.Errorf("the label of %s: %w", all.paths[images[i]], err)
			} else {
				visit(images[i], patches.Image{Features: features, Shares: label.Shares(grid)})
			}
			bar.Set(i+1, len(images))
		})
		return cmp.Or(err, fault)
	}

	var sample []patches.Image
	if err := each("learning the objects", subset.Spread(labelled, scene.HeadImages), func(_ int, p patches.Image) { sample = append(sample, p) }); err != nil {
		return err
	}
	finder, err := patches.NewFinder(ctx, sample, grid, width, len(all.Classes))
	if errors.Is(err, patches.ErrUnlabelled) {
		r.remarks = append(r.remarks, "missed objects are not looked for, because "+err.Error())
		return nil
	} else if err != nil {
		return err
	}
	var found []Finding
	err = each("looking for missed objects", labelled, func(image int, p patches.Image) {
		for class, misses := range finder.Missed(p) {
			if misses != nil {
				found = append(found, all.missed(image, class, misses))
			}
		}
	})
	slices.SortStableFunc(found, func(a, b Finding) int { return cmp.Compare(b.Score, a.Score) })
	r.Findings, r.sought = append(found, r.Findings...), true
	return err
}

func (c *Collection) missed(image, class int, misses []patches.Miss) Finding {
	f := Finding{Kind: review.Label, Files: []string{c.paths[image]}, Suggested: c.Classes[class], Score: rounded(misses[0].Score), images: []int{image}}
	f.Reason = fmt.Sprintf("%s like %s", plural.Count(len(misses), "place")+plural.Word(len(misses), " looks", " look"), f.Suggested)
	for _, m := range misses {
		f.Missed = append(f.Missed, m.Box)
	}
	return f
}

// outlined returns an image at some longer side, with boxes on it.
func outlined(img *augment.Image, boxes []target.Rect, side int) image.Image {
	var objects []overlay.Object
	for _, box := range boxes {
		objects = append(objects, overlay.Object{Box: box})
	}
	return overlay.Boxes(img, objects, []string{""}, side).Image
}
