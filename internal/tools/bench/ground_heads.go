package main

import (
	"context"
	"math"
	"runtime"
	"slices"

	"pupil/internal/base/random"
	"pupil/internal/base/subset"
	"pupil/internal/data/argument"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/feature"
	"pupil/internal/learn/fewshot"
	"pupil/internal/model"
	"pupil/internal/teach/extract"
	"pupil/internal/zoo/stock"
)

// This file holds the ground's quick tier. A head is scored on the unlabelled images that it was fitted to, since its answers there are what the student learns.

// headKind begins the kind of each situation of this tier.
const headKind = "head of "

// The ways of a head. The default's regret is against the simpler ones, and the others show what each part of it gains.
const (
	labelsOnly   = "labels alone"
	withoutTerm  = "no term"
	withTIM      = "TIM"
	laggingPrior = "lagging prior"
	uniformPrior = "uniform prior"
	withJoint    = "the sites' term"
)

var headTeachers = []struct {
	name string
	stock.Model
}{{"DINOv2", stock.DINOv2}, {"SigLIP", stock.SigLIP}}

// headWay is a way to answer a problem's unlabelled images. It gives no class to those that it withholds.
type headWay struct {
	name   string
	answer func(context.Context, fewshot.Problem) ([]int, error)
}

var (
	siteWays = []headWay{
		{byDefault, adapted(fewshot.LearntPrior)},
		{labelsOnly, unadapted},
		{withoutTerm, adapted(fewshot.NoTerm)},
		{withTIM, adapted(fewshot.TIM)},
		{laggingPrior, adapted(fewshot.LaggingPrior)},
		{uniformPrior, adapted(fewshot.UniformPrior)},
	}
	homeWays = []headWay{{byDefault, atHome}, {labelsOnly, unadapted}, {withJoint, jointAtHome}}
)

func adapted(term fewshot.Term) func(context.Context, fewshot.Problem) ([]int, error) {
	return func(ctx context.Context, p fewshot.Problem) ([]int, error) {
		p.Term = term
		a, err := fewshot.Adapt(ctx, p, 1)
		if err != nil {
			return nil, err
		}
		return classesOf(&a.Head, p.Classes), nil
	}
}

// jointAtHome takes all images for those of one site, so that none is moved.
func jointAtHome(ctx context.Context, p fewshot.Problem) ([]int, error) {
	p.Sites = slices.Repeat([]int{1}, len(p.Labels))
	return adapted(fewshot.LearntPrior)(ctx, p)
}

func atHome(ctx context.Context, p fewshot.Problem) ([]int, error) {
	p.Sites, p.Open = nil, true
	h, err := fewshot.Fit(ctx, p)
	if err != nil {
		return nil, err
	}
	return classesOf(h, p.Classes)[slices.Index(p.Labels, -1):], nil
}

func unadapted(ctx context.Context, p fewshot.Problem) (classes []int, err error) {
	labelled := slices.Index(p.Labels, -1)
	h, err := fewshot.Train(ctx, fewshot.From(vector.Flat(p.Features[:labelled*p.Width], p.Width), p.Labels[:labelled], p.Classes, p.Threads))
	if err == nil {
		h.Logits(vector.Flat(p.Features[labelled*p.Width:], p.Width), 1, func(_ int, logits []float32) { classes = append(classes, vector.Argmax(logits)) })
	}
	return classes, err
}

func classesOf(h *fewshot.Head, count int) (classes []int) {
	for answer := range slices.Chunk(h.Answers, count) {
		if classes = append(classes, vector.Argmax(answer)); slices.Min(answer) == slices.Max(answer) {
			classes[len(classes)-1] = -1
		}
	}
	return classes
}

// headTrial has a teacher's features of the sets that it has needed so far.
type headTrial struct {
	*ground
	teacher  string
	model    *model.Model
	features map[string]model.Features
}

func (g *ground) tryHeads(ctx context.Context) error {
	for _, teacher := range headTeachers {
		x, err := extract.Open(ctx, feature.Spec{Address: teacher.Address(), Int8: true})
		if err != nil {
			return err
		}
		t := headTrial{g, teacher.name, x.Model, map[string]model.Features{}}
		for _, group := range g.Sites {
			for _, home := range group {
				for _, site := range subset.Pick(group, subset.Where(len(group), func(i int) bool { return group[i] != home })) {
					if err := t.trySite(ctx, home, site); err != nil && !missing(home.Name+" to "+site.Name, err) {
						return err
					}
				}
			}
		}
		for _, home := range g.Homes {
			if err := t.tryHome(ctx, home); err != nil && !missing(home.Name, err) {
				return err
			}
		}
	}
	return nil
}

// mix is a choice among a set's images, given those of each class in a random order of the classes.
type mix struct {
	name   string
	choose func(byClass [][]int) []int
}

// These mixes also add other images to the site, or take labels away from home.
const withForeign, fromFew = "with foreign images", "300 images, from 20 labels per class"

var siteMixes = []mix{
	{"as they are", concat},
	{"thinned to 10:1", thinned},
	{"without two classes", func(byClass [][]int) []int { return concat(byClass[2:]) }},
	{"with two classes", func(byClass [][]int) []int { return concat(byClass[:2]) }},
	{withForeign, concat},
	{fromFew, func(byClass [][]int) []int { return subset.Spread(concat(byClass), 300) }},
}

func concat(byClass [][]int) []int { return slices.Concat(byClass...) }

// some takes up to so many images of each class.
func some(byClass [][]int, each int) (images []int) {
	for _, members := range byClass {
		images = append(images, subset.Spread(members, each)...)
	}
	return images
}

func thinned(byClass [][]int) (images []int) {
	most := 1.5 * float64(len(concat(byClass))) / float64(len(byClass))
	for rank, members := range byClass {
		images = append(images, subset.Spread(members, max(2, int(most*math.Pow(10, -float64(rank)/float64(len(byClass)-1)))))...)
	}
	return images
}

// shuffledClasses returns the images of each class, in an order of the classes that follows from a name.
func shuffledClasses(labels []int, name string) [][]int {
	byClass := subset.ByClass(labels, slices.Max(labels)+1)
	var key uint64
	for _, r := range name {
		key = 31*key + uint64(r)
	}
	return subset.Pick(byClass, random.New(random.PurposeLook, key).Perm(len(byClass)))
}

func (t headTrial) trySite(ctx context.Context, home, site labelledSet) error {
	for _, m := range siteMixes {
		s := situation{headKind + t.teacher + " at a site, " + m.name, home.Name + " to " + site.Name, home.Apart}
		if !t.only.MatchString(s.String()) {
			continue
		}
		labelled, err := t.read(ctx, home.Images)
		if err != nil {
			return err
		}
		there, err := t.read(ctx, site.Images)
		if err != nil {
			return err
		}
		if there = there.Pick(m.choose(shuffledClasses(there.Labels, s.Name))); m.name == withForeign {
			if there, err = t.addForeign(ctx, there); err != nil {
				return err
			}
		}
		if m.name == fromFew {
			labelled = labelled.Pick(some(shuffledClasses(labelled.Labels, s.Name), 20))
		}
		if err := t.try(ctx, s, siteWays, labelled, there); err != nil {
			return err
		}
	}
	return nil
}

// addForeign makes a tenth of a site's images show other things.
func (t headTrial) addForeign(ctx context.Context, there model.Features) (model.Features, error) {
	others, err := t.read(ctx, t.Foreign)
	others = others.Pick(subset.Spread(subset.All(len(others.Labels)), len(there.Labels)/9))
	there.Values, there.Labels = slices.Concat(there.Values, others.Values), slices.Concat(there.Labels, slices.Repeat([]int{-1}, len(others.Labels)))
	return there, err
}

// tryHome labels a few images of each class, in several draws.
func (t headTrial) tryHome(ctx context.Context, home labelledSet) error {
	for _, m := range siteMixes[:2] {
		for _, draw := range []struct {
			name         string
			first, count int
		}{{"3 labels", 0, 3}, {"10 labels", 3, 10}, {"30 labels", 13, 30}} {
			s := situation{headKind + t.teacher + " at home, " + m.name, home.Name + ", " + draw.name, home.Apart}
			if !t.only.MatchString(s.String()) {
				continue
			}
			all, err := t.read(ctx, home.Images)
			if err != nil {
				return err
			}
			byClass, labelled := shuffledClasses(all.Labels, s.Name), []int{}
			for i, members := range byClass {
				labelled, byClass[i] = append(labelled, members[draw.first:][:draw.count]...), members[draw.first+draw.count:]
			}
			if err := t.try(ctx, s, homeWays, all.Pick(labelled), all.Pick(m.choose(byClass))); err != nil {
				return err
			}
		}
	}
	return nil
}

// try fits the default, and the ways that have no result yet.
func (t headTrial) try(ctx context.Context, s situation, ways []headWay, labelled, others model.Features) error {
	known, n := len(labelled.Labels), len(others.Labels)
	p := fewshot.Problem{
		Width: labelled.Width, Classes: slices.Max(labelled.Labels) + 1, Features: slices.Concat(labelled.Values, others.Values), Information: 1, Threads: runtime.NumCPU(),
		Labels: slices.Concat(labelled.Labels, slices.Repeat([]int{-1}, n)), Sites: slices.Concat(make([]int, known), slices.Repeat([]int{1}, n)),
	}
	var done []attempt
	for _, way := range ways {
		a := attempt{situation: s, Way: way.name}
		if !t.ways.MatchString(a.Way) || a.Way != byDefault && !t.again && slices.ContainsFunc(t.kept, a.replaces) {
			continue
		}
		classes, err := way.answer(ctx, p)
		if err != nil {
			return err
		}
		marks := tally[int]{}
		for i, label := range others.Labels {
			if label >= 0 {
				marks.add(label, classes[i])
			}
		}
		a.Score, a.Worst = marks.accuracy(), marks.worst()
		done = append(done, a)
	}
	return t.keep(done...)
}

// read returns the teacher's features of a set, from the feature cache if it has them.
func (t headTrial) read(ctx context.Context, name string) (model.Features, error) {
	if f, found := t.features[name]; found {
		return f, nil
	}
	folder, err := t.folder(name)
	if err != nil {
		return model.Features{}, err
	}
	set, err := argument.OpenLabelled(ctx, []string{folder}, nil, argument.Options{Say: func(string) {}})
	if err != nil {
		return model.Features{}, err
	}
	defer set.Close()
	t.features[name], err = t.model.Collect(ctx, set, model.StreamConfig{Threads: runtime.NumCPU()})
	return t.features[name], err
}
