package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"pupil/internal/app/extract"
	"pupil/internal/base/random"
	"pupil/internal/base/subset"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/feature"
	"pupil/internal/learn/fewshot"
	"pupil/internal/models/stock"
	"pupil/worker/student"
	"pupil/worker/student/images"
)

// siteBench compares the heads that a teacher can have at another site.
type siteBench struct {
	models  []string
	foreign string
}

func sitesCommand() *cobra.Command {
	var b siteBench
	cmd := forEach("sites HOME=SITE...", "Compare the terms by which a teacher's head adapts to a site", b.measure)
	cmd.Long = cmd.Short + ".\nBoth folders have a subfolder for each class. Those of SITE only score the heads."
	cmd.Flags().StringSliceVar(&b.models, "models", []string{"hf://" + stock.DINOv2.Name, "hf://" + stock.SigLIP.Name}, "teachers")
	cmd.Flags().StringVar(&b.foreign, "foreign", "", "folder with images of other classes, which make up a tenth of the site in one more row")
	return cmd
}

// measure prints the rows of one site.
func (b *siteBench) measure(ctx context.Context, arg string) error {
	home, site, found := strings.Cut(arg, "=")
	if !found {
		return errors.New("give two folders, as in photos=sketches")
	}
	header("site", "teacher", "classes", "coherence", "not adapted", "no term", "TIM", "uniform prior", "learnt prior", "with names", "one head", "strays")
	for _, model := range b.models {
		x, err := extract.Open(ctx, feature.Spec{Address: model, Int8: true})
		if err != nil {
			return err
		}
		var sets [3]student.Features
		var classes []string
		for i, folder := range []string{b.foreign, site, home} {
			if folder == "" {
				continue
			}
			if sets[i], classes, err = folderFeatures(ctx, x.Model, folder); err != nil {
				return err
			}
		}
		reader, _, _ := x.Describe(ctx, student.Words{Classes: classes, Prompts: []string{stock.Prompt("")}}) // nil if the teacher cannot read
		for _, mix := range siteMixes(sets[1], sets[0], len(classes)) {
			row, err := siteRow(ctx, sets[2], mix.Features, len(classes), reader)
			if err != nil {
				return err
			}
			fmt.Printf("| %s | %s | %s | %s |\n", filepath.Base(filepath.Dir(site)), filepath.Base(model), mix.name, strings.Join(row, " | "))
		}
	}
	return nil
}

func folderFeatures(ctx context.Context, m *student.Model, folder string) (student.Features, []string, error) {
	set, err := images.OpenLabelled(ctx, []string{folder}, nil, images.Options{Say: func(string) {}})
	if err != nil {
		return student.Features{}, nil, err
	}
	defer set.Close()
	f, err := m.Collect(ctx, set, student.StreamConfig{Threads: runtime.NumCPU()})
	return f, set.Classes, err
}

// siteMix is some of a site's images.
type siteMix struct {
	name string
	student.Features
}

// siteMixes returns a site as it is, thinned until one class has ten times as many images as another, with only two classes, and with foreign images.
func siteMixes(site, foreign student.Features, classes int) []siteMix {
	byClass := subset.Pick(subset.ByClass(site.Labels, classes), random.New(random.PurposeLook).Perm(classes))
	var thinned []int
	for rank, members := range byClass {
		share := math.Pow(10, -float64(rank)/float64(classes-1))
		thinned = append(thinned, subset.Spread(members, max(2, int(share*float64(len(site.Labels)/classes))))...)
	}
	mixes := []siteMix{{"all", site}, {"thinned", site.Pick(thinned)}, {"two", site.Pick(slices.Concat(byClass[:2]...))}}
	if some := foreign.Pick(subset.Spread(subset.All(len(foreign.Labels)), len(site.Labels)/9)); len(some.Labels) > 0 {
		site.Values, site.Labels = slices.Concat(site.Values, some.Values), slices.Concat(site.Labels, slices.Repeat([]int{-1}, len(some.Labels)))
		mixes = append(mixes, siteMix{"and foreign", site})
	}
	return mixes
}

// siteRow fits each head, and returns the cells of a row. The reader may be nil.
func siteRow(ctx context.Context, home, site student.Features, classes int, reader *student.Classifier) (cells []string, err error) {
	labelled, n := len(home.Labels), len(site.Labels)
	p := fewshot.Problem{
		Width: home.Width, Classes: classes, Features: slices.Concat(home.Values, site.Values), Information: 1, Threads: runtime.NumCPU(),
		Labels: slices.Concat(home.Labels, slices.Repeat([]int{-1}, n)), Sites: slices.Concat(make([]int, labelled), slices.Repeat([]int{1}, n)),
	}
	score := func(h *fewshot.Head) {
		right, of := 0.0, float64(len(subset.Where(n, func(i int) bool { return site.Labels[i] >= 0 })))
		h.Logits(vector.Flat(site.Values, site.Width), 1, func(i int, logits []float32) {
			if vector.Argmax(logits) == site.Labels[i] {
				right++
			}
		})
		cells = append(cells, percent(new(right/of)))
	}
	unadapted, err := fewshot.Train(ctx, fewshot.From(vector.Flat(home.Values, home.Width), home.Labels, classes, p.Threads))
	if err != nil {
		return nil, err
	}
	score(unadapted)
	var a *fewshot.Adapted
	for _, term := range []fewshot.Term{fewshot.NoTerm, fewshot.TIM, fewshot.UniformPrior, fewshot.LearntPrior} {
		if a, err = fewshot.Adapt(ctx, p, 1, term); err != nil {
			return nil, err
		}
		score(&a.Head)
	}
	if cells = slices.Insert(cells, 0, percent(&a.Coherence)); reader == nil {
		cells = append(cells, "")
	} else {
		if p.Names, err = readNames(ctx, p, reader); err == nil {
			a, err = fewshot.Adapt(ctx, p, 1, fewshot.LearntPrior)
		}
		if err != nil {
			return nil, err
		}
		score(&a.Head)
	}
	all, err := fewshot.Fit(ctx, p)
	if err != nil {
		return nil, err
	}
	score(all)
	strays := subset.Where(n, func(i int) bool { return a.Strays[i] })
	rightly := len(slices.DeleteFunc(slices.Clone(strays), func(i int) bool { return site.Labels[i] >= 0 }))
	return append(cells, fmt.Sprintf("%d, %d of them foreign", len(strays), rightly)), nil
}

// readNames returns the scores that a job with teacher.head.calibrate gives the classes' names.
func readNames(ctx context.Context, p fewshot.Problem, reader *student.Classifier) (*fewshot.Names, error) {
	p.Names = &fewshot.Names{Other: -1}
	for row := range slices.Chunk(p.Features, p.Width) {
		for _, probability := range reader.Probabilities(row, nil) {
			p.Names.Scores = append(p.Names.Scores, float32(math.Log(max(probability, 1e-30))))
		}
	}
	return fewshot.Calibrate(ctx, p)
}
