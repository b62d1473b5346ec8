package main

import (
	"context"
	"fmt"
	"os"
	"runtime"
	"time"

	"pupil/internal/base/random"
	"pupil/internal/learn/review"
	"pupil/internal/tools/stored"
)

// scale reviews many blends of three images' features, each with the pixels of another. A tenth has no label, and a hundredth is a near copy.
func scale(name string, f *stored.Features) error {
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
	set := review.Set{Classes: f.Classes, Features: make([]float32, 0, *images*f.Width)}
	var a, b, c int
	for i := range *images {
		if i%100 != 99 {
			a, b, c = r.IntN(len(f.Labels)), r.IntN(len(f.Labels)), r.IntN(len(f.Labels))
		}
		for j, v := range f.Row(a) {
			set.Features = append(set.Features, v+0.7*(f.Row(b)[j]-f.Row(c)[j])+float32(r.Uniform(-0.5, 0.5)))
		}
		own := *pixels[(i-i%100/99)%len(pixels)]
		p := review.Picture{Name: fmt.Sprint(i, ".jpg"), Label: f.Labels[a], Sum: fmt.Sprint(i), Pixels: &own}
		if i%10 == 0 {
			p.Label = -1
		}
		set.Images = append(set.Images, p)
	}
	began := time.Now()
	report, err := review.Run(context.Background(), set, review.Options{Next: 50, Threads: runtime.NumCPU()})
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
	fmt.Printf("%d blends of %s: %.0f s, %.2f GB; %d of %d copies found\n", *images, name, time.Since(began).Seconds(), float64(memory.Sys)/1e9, found, *images/100)
	return nil
}
