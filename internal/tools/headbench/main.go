// Headbench measures what unlabelled images add to a head that has few labels, on stored features. docs/few-labels.md has the result.
//
//	worker extract MODEL cats/train --out cats.npy
//	go run ./internal/tools/headbench cats.npy ...
//
// Each draw sets a fifth of the images aside as new ones, labels a few of each class, and leaves the rest as an unlabelled set.
package main

import (
	"context"
	"flag"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"pupil/internal/base/random"
	"pupil/internal/learn/fewshot"
	"pupil/internal/tools/stored"
	"pupil/worker/student"
)

func main() {
	labels, draws := flag.Int("labels", 5, "labelled pictures of each class"), flag.Int("draws", 5, "draws that are averaged")
	flag.Parse()
	fmt.Println("| % right on new pictures | heap | labels alone | with the prior mutual information |\n| --- | --- | --- | --- |")
	for _, file := range flag.Args() {
		if err := measure(file, *labels, *draws); err != nil {
			fmt.Fprintln(os.Stderr, "headbench:", err)
			os.Exit(1)
		}
	}
}

func measure(file string, labels, draws int) error {
	f, err := stored.Read(file)
	if err != nil {
		return err
	}
	for i, skew := range []float64{1, 10} {
		fmt.Printf("| %s | %s |", strings.TrimSuffix(filepath.Base(file), ".npy"), []string{"as it is", "10 to 1"}[i])
		for _, information := range []float64{0, 1} {
			sum := 0.0
			for seed := range draws {
				accuracy, err := trial(f, labels, skew, information, seed)
				if err != nil {
					return err
				}
				sum += accuracy
			}
			fmt.Printf(" %.1f |", 100*sum/float64(draws))
		}
		fmt.Println()
	}
	return nil
}

// trial returns the accuracy on new images. Among these and in the unlabelled set, the classes are thinned out by factors from 1 to skew.
func trial(f *stored.Features, labels int, skew, information float64, seed int) (float64, error) {
	r, classes := random.New(random.PurposeTest, uint64(seed)), f.Classes
	order, ranks := r.Perm(len(f.Labels)), r.Perm(classes)
	kept := func(image int) float64 { return math.Pow(skew, -float64(ranks[f.Labels[image]])/float64(classes-1)) }
	p, seen := fewshot.Problem{Width: f.Width, Classes: classes, Information: information, Threads: runtime.NumCPU()}, make([]int, classes)
	for _, image := range order[len(order)/5:] {
		label := f.Labels[image]
		if seen[label]++; seen[label] > labels {
			label = -1
			if r.Uniform(0, 1) > kept(image) {
				continue
			}
		}
		p.Labels, p.Features = append(p.Labels, label), append(p.Features, f.Row(image)...)
	}
	h, err := fewshot.Fit(context.Background(), p)
	if err != nil {
		return 0, err
	}
	head := student.Head{Classes: make([]string, classes), Width: f.Width, Weights: h.Weights, Bias: h.Bias}
	var right, all float64
	for _, image := range order[:len(order)/5] {
		probabilities := head.Probabilities(f.Row(image))
		all += kept(image)
		if probabilities[f.Labels[image]] == slices.Max(probabilities) {
			right += kept(image)
		}
	}
	return right / all, nil
}
