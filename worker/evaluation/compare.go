package evaluation

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"pupil/internal/base/disk"
	"pupil/internal/base/plural"
	"pupil/internal/base/stamp"
	"pupil/internal/base/subset"
	"pupil/internal/base/usage"
	"pupil/internal/data/argument"
	"pupil/internal/data/images"
	"pupil/internal/data/site"
	"pupil/internal/evaluate"
	"pupil/internal/job"
	"pupil/internal/job/learned"
	"pupil/internal/job/setup"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/teach"
	"pupil/storage"
	"pupil/worker/evaluation/measure"
	"pupil/worker/evaluation/report"
)

// Comparer measures how well the features of a student and its teacher separate classes, and prints the report.
type Comparer struct {
	*inference.Runner
	inference.Choice // only its TeacherShare and MinRecall apply

	Teacher     string // "": that of the run, or none
	HTML        string // file for the report as a page; "": none
	JSON        bool
	Full        bool  // the features of a classifier are measured too, as those of any other network are
	Corruptions *bool // whether robustness is measured; nil: wherever the features are, but for transformers

	memory *model.Memory   // of all networks that are compared
	unfit  map[string]bool // the names of the test images that cannot measure them; nil until the first network has seen them
}

// contender is a network that is measured.
type contender struct {
	role, from string
	model      *model.Model
}

// Run measures a run's student and teacher on the images of its job.
func (c *Comparer) Run(ctx context.Context, run *evaluate.Run) error {
	opened, trained := run.Job, run.Student()
	c.Full = c.Full || !classifies(opened)
	c.Faces.Wanted = new(false) // a job's faces were aligned when they were packed
	test, err := opened.OpenTest(ctx)
	if err != nil {
		return err
	}
	if test == nil {
		return usage.Errorf("the run's job has no dataset.test; give the run's student folder instead, with --train and --test")
	}
	if len(test.Manifest().Classes) == 0 && opened.Spec.FitsHead() {
		return usage.Errorf("the run's held-out images have no labels; give the run's student folder instead, with --train and --test")
	}
	m, err := model.Load(ctx, trained)
	if err != nil {
		return err
	}
	if m, err = learned.Measured(ctx, m); err != nil {
		return err
	}
	all := []contender{{"student", m.Folder.URL(), m}}
	switch {
	case c.Teacher != "":
		t, err := c.OpenModel(ctx, c.Teacher)
		if err != nil {
			return err
		}
		all = append(all, contender{"teacher", c.Teacher, t})
	case opened.TeacherFile != nil:
		c.Note("the teacher is a file of features, so only the student is measured; plain pupil eval compares the two")
	case opened.Teacher != nil:
		t, err := teach.Teacher(opened)
		if err != nil {
			return err
		}
		all = append(all, contender{"teacher", opened.Spec.Teacher.Model, t})
	}
	c.SkipBroken = c.SkipBroken || opened.Spec.Dataset.Broken == job.BrokenSkip
	train, judged := images.FromDataset(opened.Data, opened.Spec.Evaluate.Bank), images.FromDataset(test, 0)
	if names := opened.Spec.Dataset.SiteNames(); len(names) > 0 {
		sites, err := site.Numbers(ctx, test, names)
		if err != nil {
			return err
		}
		home := subset.Where(len(sites), func(i int) bool { return sites[i] == site.Home })
		if len(home) == 0 {
			return usage.Errorf("the run's held-out images are all from its sites; give the run's student folder instead, with --train and --test")
		}
		c.Note("these figures are for images from home; plain pupil eval has a line for each site")
		judged = images.FromNumbers(test, home)
	}
	if opened.Spec.FitsHead() {
		labels, err := opened.Data.Labels(ctx)
		if err != nil {
			return err
		}
		if slices.Max(labels) < 0 {
			return usage.Errorf("--full and --html require labelled training images, and this run has none; give the student folder instead, with --train and --test")
		}
		train = train.Labelled()
	} else if train, err = c.OnlyLabelled(ctx, train); err != nil {
		return err
	}
	missing, err := evaluate.Missing(ctx, test, opened.Data)
	if err != nil {
		return err
	}
	if judged, err = c.OnlyLabelled(ctx, judged); err != nil {
		return err
	}
	if len(missing) > 0 {
		judged = judged.As(train.Classes).Labelled()
	}
	r := report.Report{Title: opened.Spec.Name, Missing: missing}
	if c.HTML != "" {
		if r.Answers, err = c.verdictOf(ctx, opened, trained); err != nil {
			return err
		}
		if r.Choice, err = run.Choice(ctx); err != nil {
			return err
		}
	}
	return c.measureAll(ctx, r, all, train, judged)
}

// verdictOf is what eval says of a run without --html, for the top of the page.
func (c *Comparer) verdictOf(ctx context.Context, opened *setup.Job, trained storage.Bucket) (*report.Answers, error) {
	r, err := evaluate.Evaluate(ctx, opened, trained, evaluate.Config{Threads: c.Threads, Cache: c.Cache, Brief: true, NoKNN: true, MinRecall: &c.MinRecall})
	if err != nil || r.Verdict == nil || r.Classifier.Accuracy == nil {
		return &report.Answers{}, err
	}
	if r.Recalls != nil { // The verdict is of the answers without them.
		return &report.Answers{Findings: report.Operating(r), Next: r.Verdict.Next}, nil
	}
	return &report.Answers{Range: r.Classifier.Range, Findings: r.Verdict.Findings[1:], Next: r.Verdict.Next}, nil // the first one is the accuracy
}

// Model measures a model, which its user calls from, on the user's own images.
func (c *Comparer) Model(ctx context.Context, m *model.Model, from string, trainImages, testImages []string) error {
	all := []contender{{"student", from, m}}
	if inference.Published(m) {
		all[0].role = "model"
	}
	if c.Teacher != "" {
		t, err := c.OpenModel(ctx, c.Teacher)
		if err != nil {
			return err
		}
		all = append(all, contender{"teacher", c.Teacher, t})
	}
	train, err := c.openSplit(ctx, trainImages, false)
	if err != nil {
		return err
	}
	defer train.Close() // temporary files only
	test, err := c.openSplit(ctx, testImages, true)
	if err != nil {
		return err
	}
	defer test.Close()
	r := report.Report{Title: from}
	if c.HTML != "" {
		r.Answers = &report.Answers{}
	}
	return c.measureAll(ctx, r, all, train, test)
}

// openSplit finds the labelled images to fit classifiers on, or those to test them on. The set must be closed.
func (c *Comparer) openSplit(ctx context.Context, args []string, test bool) (*images.Set, error) {
	set, err := c.OpenImages(ctx, args, c.Labels, argument.Options{Loose: true, GuessNames: true, Test: test})
	if err != nil {
		return nil, err
	}
	labelled, err := c.OnlyLabelled(ctx, set)
	if err != nil {
		return nil, errors.Join(err, set.Close())
	}
	return labelled, nil
}

// measureAll measures networks on the same images and reports it.
func (c *Comparer) measureAll(ctx context.Context, r report.Report, all []contender, train, test *images.Set) error {
	r.Classes = train.Classes
	if len(r.Classes) < 2 {
		return usage.Errorf("the training images have %s; a comparison needs two or more", plural.Count(len(r.Classes), "class"))
	}
	for _, class := range test.Classes {
		if !slices.Contains(train.Classes, class) {
			return usage.Errorf("the test images have the class %q, but the training images do not", class)
		}
	}
	test = test.As(train.Classes)
	c.Sign, c.memory, c.unfit = true, &model.Memory{}, nil
	for _, net := range all {
		if err := learned.Remember(ctx, c.memory, net.model); err != nil {
			return fmt.Errorf("%s: %w", net.role, err)
		}
	}
	for _, net := range all {
		n, err := c.measure(ctx, net, train, test, &r)
		if err != nil {
			return fmt.Errorf("%s: %w", net.role, err)
		}
		r.Networks = append(r.Networks, *n)
	}
	r.Cached = c.Cached
	if c.HTML != "" {
		if err := disk.Write(c.HTML, 0o644, stamp.HTML.Around(func(w io.Writer) error { return r.HTML(w) })); err != nil {
			return err
		}
	}
	if c.JSON {
		return json.NewEncoder(c.Out).Encode(r)
	}
	if err := r.Text(c.Out); err != nil {
		return err
	}
	if c.HTML != "" {
		fmt.Fprintf(c.Out, "\nwrote the report to %s\n", c.HTML)
	}
	return nil
}

// examine computes a network's features, and counts the images in the report.
func (c *Comparer) examine(ctx context.Context, net contender, train, test *images.Set, r *report.Report) (x examined, err error) {
	x.model = net.model
	if net.role != "teacher" {
		if x.classifier, err = net.model.Present(ctx); err != nil { // first, since a head can change the preparation
			return x, err
		}
		if err := c.Adjust(x.classifier); err != nil {
			return x, err
		}
	}
	if err := c.FindLargestFace(ctx, net.model, nil, train, test); err != nil {
		return x, err
	}
	var left, also int
	if x.learn, left, err = c.Collect(ctx, net.model, train); err != nil {
		return x, err
	}
	if x.judged, also, err = c.judge(ctx, x, test); err != nil {
		return x, err
	}
	for _, f := range []model.Features{x.learn, x.judged} {
		if i := slices.Index(f.Labels, -1); i >= 0 {
			return x, usage.Errorf("%s has no class; put each class into a folder of its own", f.Names[i])
		}
	}
	if c.unfit == nil {
		if err := c.findUnfit(x, r); err != nil {
			return x, err
		}
	}
	x.judged = x.judged.Pick(subset.Where(len(x.judged.Names), func(i int) bool { return !c.unfit[x.judged.Names[i]] }))
	r.Train, r.Test, r.Skipped = len(x.learn.Labels), len(x.judged.Labels), left+also
	return x, nil
}

// findUnfit finds the test images that a network, its head or the classifiers of the report have learned, and those with predicted labels.
func (c *Comparer) findUnfit(x examined, r *report.Report) error {
	if c.memory.AddImages(x.learn); x.classifier != nil {
		c.memory.AddHead(x.classifier.Head)
	}
	var excluded model.Excluded
	c.unfit = map[string]bool{}
	for i, name := range x.judged.Names {
		if !excluded.Admits(c.memory, x.judged.Sums[i], x.judged.Origins[i]) {
			c.unfit[name] = true
		}
	}
	scored := len(x.judged.Names) - excluded.Learned - excluded.Predicted
	r.Seen, r.Predicted = excluded.Learned, excluded.Predicted
	if scored == 0 && len(c.unfit) > 0 {
		return usage.Errorf("no test image is left to measure with; give new images to --test. %s", strings.Join(r.Notes(), " "))
	}
	inference.SayExcluded(c.Say, c.memory, model.Excluded{}, scored) // the report has the counts
	return nil
}

// judge is Collect for the test images, whose logits are those of the network that answers.
func (c *Comparer) judge(ctx context.Context, x examined, test *images.Set) (f model.Features, skipped int, err error) {
	if x.classifier == nil || x.classifier.Cascade() == nil {
		return c.Collect(ctx, x.model, test)
	}
	f = model.Features{Width: x.model.Network.Features(), Outputs: x.model.Config.Outputs}
	s, err := c.Score(ctx, &model.Predictor{Model: x.model, Classifier: x.classifier}, test, model.StreamConfig{}, func(a model.Answer) error {
		f.Add(x.classifier.Settle(a.Result))
		return nil
	})
	c.Note(fmt.Sprintf("the own classifier is the cascade, whose teacher answered %d of the %d test images; all other figures are of its student", s.ByTeacher, s.Answered))
	return f, s.Broken, err
}

func (c *Comparer) measure(ctx context.Context, net contender, train, test *images.Set, r *report.Report) (*report.Network, error) {
	x, err := c.examine(ctx, net, train, test, r)
	if err != nil {
		return nil, err
	}
	n, learn, judged := report.Describe(net.role, net.from, net.model.Network), x.learn, x.judged
	n.Config = net.model.Config.Config
	if net.role != "teacher" {
		if err := c.describe(ctx, x, test, r); err != nil {
			return nil, err
		}
	}
	if x.classifier != nil {
		judged.Logits = model.Shifted(judged.Logits, x.classifier.Confidence)
	}
	names := net.model.Config.Classes // the same ones, perhaps in another order
	places := images.Match(train.Classes, names)
	own := judged.Outputs > 0 && len(names) == len(places) && !slices.Contains(places, -1)
	if own {
		judged = judged.Reorder(places)
	}
	n.Measures, err = measure.Of(learn, judged, measure.Config{Classes: train.Classes, Threads: c.Threads, Own: own, Brief: !c.Full})
	if err != nil || !*cmp.Or(c.Corruptions, &c.Full) {
		return &n, err
	}
	if net.model.Config.Transformer.Depth > 0 && c.Corruptions == nil {
		c.Note(fmt.Sprintf("the %s was not evaluated under corruptions, which takes %d more passes over the test images; use --corruptions to include them",
			net.role, len(measure.Corruptions())))
		return &n, nil
	}
	if len(c.unfit) > 0 {
		test = test.Without(c.unfit)
	}
	return &n, n.Measures.Robust(ctx, net.model, test, model.StreamConfig{
		Batch: cmp.Or(c.Batch, net.model.Batch()), Threads: c.Threads, SkipBroken: c.SkipBroken, Faces: c.Search,
	})
}
