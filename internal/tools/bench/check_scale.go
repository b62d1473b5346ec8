package main

import (
	"context"
	"fmt"
	"os"
	"runtime"
	"time"

	"pupil/internal/base/random"
	"pupil/internal/review"
)

// scale reviews many blends of three images' features, each with the pixels of another. A tenth has no label, and a hundredth is a near copy.
func (b *featureBench) scale(ctx context.Context, name string, f *featureSet) error {
	pixels := make([]*review.Pixels, len(f.Names))
	for i, file := range f.Names {
		data, err := os.ReadFile(file)
		if err == nil {
			pixels[i], err = review.Measure(data)
		}
		if err != nil {
			return err
		}
	}
	r := random.New(random.PurposeTest)
	set := review.Set{Classes: f.Classes, Features: make([]float32, 0, b.images*f.Width)}
	var x, y, z int
	for i := range b.images {
		if i%100 != 99 {
			x, y, z = r.IntN(len(f.Labels)), r.IntN(len(f.Labels)), r.IntN(len(f.Labels))
		}
		for j, v := range f.Row(x) {
			set.Features = append(set.Features, v+0.7*(f.Row(y)[j]-f.Row(z)[j])+float32(r.Uniform(-0.5, 0.5)))
		}
		own := *pixels[(i-i%100/99)%len(pixels)]
		p := review.Picture{Name: fmt.Sprint(i, ".jpg"), Label: f.Labels[x], Sum: fmt.Sprint(i), Pixels: &own}
		if i%10 == 0 {
			p.Label = -1
		}
		set.Images = append(set.Images, p)
	}
	began := time.Now()
	report, err := review.Run(ctx, set, review.Options{Next: 50, Threads: runtime.NumCPU()})
	if err != nil {
		return err
	}
	found := 0
	for _, finding := range report.Of(review.Duplicate) {
		for k, i := range finding.Images[1:] {
			if i%100 == 99 && finding.Images[k] == i-1 {
				found++
			}
		}
	}
	var memory runtime.MemStats
	runtime.ReadMemStats(&memory)
	fmt.Printf("%d blends of %s: %.0f s, %.2f GB; %d of %d copies found\n", b.images, name, time.Since(began).Seconds(), float64(memory.Sys)/1e9, found, b.images/100)
	return nil
}
