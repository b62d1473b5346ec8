package newjob

import (
	"context"
	"slices"

	"pupil/coordinator/recipe"
	"pupil/internal/base/subset"
	"pupil/internal/base/usage"
	"pupil/internal/data/matters"
)

// Frigate is the value of Config.For for that program.
const Frigate = "frigate"

// frameBoxes adds to the views' frame how other programs will show images to a detector. For that it reads a sample's sizes from before the packing.
func (p planner) frameBoxes(ctx context.Context, d draft, v views) (recipe.Frame, error) {
	const sample = 64
	f := v.Frame
	if !d.traits().Detected {
		return f, nil
	}
	if p.For == Frigate && v.Matters.Any(matters.Size) {
		return f, usage.Errorf("--for %s trains on objects of all sizes, but their size matters here; leave out one of --for and --matters size", Frigate)
	}
	f.CloseUps = p.For == Frigate || d.student.start != nil && d.student.start.CloseUps
	var lengths []int
	var sum float64
	for _, image := range subset.Spread(d.survey.all.Images, sample) {
		if width, height, err := image.FileSize(ctx); err == nil { // packing has reported what cannot be read
			lengths, sum = append(lengths, max(width, height)), sum+float64(max(width, height))/float64(min(width, height))
		}
	}
	if slices.Sort(lengths); len(lengths) > 0 {
		f.Length, f.Longer = sum/float64(len(lengths)), lengths[len(lengths)*3/4]
	}
	return f, ctx.Err()
}
