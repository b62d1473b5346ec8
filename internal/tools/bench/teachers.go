package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"pupil/internal/base/random"
	"pupil/internal/base/subset"
	"pupil/internal/data/classname"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/fewshot"
	"pupil/internal/models/stock"
	"pupil/worker/student"
)

// teachersBench compares what a head with few labels makes of several teachers' features.
type teachersBench struct {
	draws, labels int
	reader        string
}

func teachersCommand() *cobra.Command {
	var b teachersBench
	title := sync.OnceFunc(func() {
		header("accuracy, %", "labels", "and names", "calibrated", "with one of them meaningless", "calibrated", "names alone", "labels, cross-validated")
	})
	cmd := forEach("teachers FIRST.npy[+SECOND.npy]...", "Compare teachers, pairs of them and the classes' names, with few labels", func(ctx context.Context, files string) error {
		title()
		return b.measure(ctx, files)
	})
	cmd.Long = cmd.Short + ".\nThe figure is the head's accuracy on the unlabelled images, which is what a student learns from. Both files of a pair have the same images."
	cmd.Flags().IntVar(&b.draws, "draws", 5, "random draws to average")
	cmd.Flags().IntVar(&b.labels, "labels", 10, "labelled images of each class")
	cmd.Flags().StringVar(&b.reader, "reader", "", "the model of the first file, if it is to read the folders' names too")
	return cmd
}

func (b *teachersBench) measure(ctx context.Context, files string) error {
	first, other, pair := strings.Cut(files, "+")
	f, err := readFeatures(first)
	if err != nil {
		return err
	}
	p := fewshot.Problem{Width: f.Width, Classes: f.Classes, Features: f.Values, Information: 1, Threads: runtime.NumCPU()}
	if pair {
		second, err := readRows(other)
		if err != nil || !slices.Equal(second.Names, f.Names) {
			return cmp.Or(err, errors.New("the two files have different images"))
		}
		p.Width, p.Second, p.Features = f.Width+second.Width, second.Width, nil
		for i := range f.Names {
			p.Features = append(append(p.Features, f.Row(i)...), second.Row(i)...)
		}
	}
	texts, err := b.read(ctx, f)
	if err != nil {
		return err
	}
	var sums [7]float64
	for seed := range b.draws {
		r := random.New(random.PurposeTest, uint64(seed))
		p.Labels = slices.Repeat([]int{-1}, len(f.Labels))
		for _, images := range subset.ByClass(f.Labels, f.Classes) {
			for _, i := range r.Perm(len(images))[:min(b.labels, len(images))] {
				p.Labels[images[i]] = f.Labels[images[i]]
			}
		}
		problems := []fewshot.Problem{p}
		if texts != nil {
			named, spoiled := withNames(p, f, texts[:f.Classes]), slices.Clone(texts[:f.Classes])
			spoiled[seed%f.Classes] = texts[f.Classes]
			misread := withNames(p, f, spoiled)
			problems = append(problems, named, named, misread, misread)
			sums[5] += right(named.Names.Scores, f, p.Labels)
		}
		validated, _, err := fewshot.Validate(ctx, p)
		if sums[6] += validated; err != nil {
			return err
		}
		for k, p := range problems {
			if k > 0 && k%2 == 0 {
				if p.Names, err = fewshot.Calibrate(ctx, p); err != nil {
					return err
				}
			}
			h, err := fewshot.Fit(ctx, p)
			if err != nil {
				return err
			}
			sums[k] += right(h.Answers, f, p.Labels)
		}
	}
	fmt.Printf("| %s |", files)
	for _, sum := range sums {
		if sum > 0 { // else there is no reader
			fmt.Printf(" %.1f", 100*sum/float64(b.draws))
		}
		fmt.Print(" |")
	}
	fmt.Println()
	return nil
}

// read embeds the names of the classes' folders, and then one that means nothing. It returns nil without a reader.
func (b *teachersBench) read(ctx context.Context, f *featureSet) ([][]float32, error) {
	if b.reader == "" {
		return nil, nil
	}
	m, err := student.Open(ctx, b.reader)
	if err != nil {
		return nil, err
	}
	texts := make([]string, f.Classes)
	for i, name := range f.Names {
		texts[f.Labels[i]] = strings.Replace(stock.Prompt(""), "{}", classname.Spaced(filepath.Base(filepath.Dir(name))), 1)
	}
	vectors, projected, err := m.Embed(ctx, append(texts, "a photo of a type b."), runtime.NumCPU())
	if projected {
		return nil, errors.New("--reader must compare texts with its pooled features, as SigLIP does")
	}
	return vectors, err
}

// withNames adds the zero-shot scores of some texts to a problem.
func withNames(p fewshot.Problem, f *featureSet, texts [][]float32) fewshot.Problem {
	p.Names = &fewshot.Names{Other: -1}
	for i := range f.Names {
		image := student.Unit(f.Row(i), f.Width)
		for _, text := range texts {
			p.Names.Scores = append(p.Names.Scores, float32(vector.Dot(image, text)))
		}
	}
	return p
}

// right is the share of the images without a given label whose highest score is that of their class.
func right(scores []float32, f *featureSet, given []int) float64 {
	unlabelled := subset.Where(len(given), func(i int) bool { return given[i] < 0 })
	hits := slices.DeleteFunc(slices.Clone(unlabelled), func(i int) bool { return vector.Argmax(scores[i*f.Classes:][:f.Classes]) != f.Labels[i] })
	return float64(len(hits)) / float64(len(unlabelled))
}
