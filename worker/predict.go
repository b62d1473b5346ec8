package main

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
	"pupil/internal/cli/config"
	"pupil/internal/task"
	"pupil/internal/task/tasks"
	"pupil/storage"
	"pupil/worker/student"
	"pupil/worker/student/images"
)

// prediction holds the flags of predict and classify.
type prediction struct {
	use
	words   wording
	head    string
	options task.Options

	explain, draw, csv string
	saved              labelFlags
	sorting            sortFlags
	videos             videos
	onlyClasses        bool
}

func predictCommand() *cobra.Command {
	var p prediction
	cmd := &cobra.Command{
		Use:   "predict STUDENT IMAGES...",
		Short: "Print, save or draw a student's predictions, or sort images by them",
		Long: "Predict prints a student's answer for each image, whatever its task.\n\n" +
			"The answer is the most likely classes, the tags that reach their thresholds, or a number with a range that holds\n" +
			"for 90% of new images. It comes from the head that worker fit-head saved in the student's folder, or else from its\n" +
			"own classifier. If the images are labelled, it also prints the accuracy, the mAP or the mean error. For a number,\n" +
			"--draw then adds " + plotFile + ", a plot of predicted against true values.\n\n" +
			"A student for masks gives each class's share of the image, and one for boxes the count of each class; --json adds\n" +
			"the boxes, in pixels of the upright image. With labels, the score is the mIoU or the AP50. These students see the\n" +
			"whole image with its shorter side as in training; use --size if objects look larger or smaller than they did\n" +
			"there. --masks, --yolo and --coco save predictions as labels, to correct in a labelling tool. They never replace\n" +
			"an image or its labels.\n\n" +
			"An image-text model such as SigLIP needs no classifier: name the classes in English with --classes, and\n" +
			"optionally describe them with --prompt.\n\n" +
			"A line ends with \"none of these?\" if the image is unlike the training images, that is, if its novelty score (see\n" +
			"--json) is above 1. This also happens to about 5% of new images of the known classes. Classifiers from older\n" +
			"versions use a probability threshold instead.\n\n" +
			"--explain saves each image with a heat map of the evidence for its top class or tag. It does not support\n" +
			"numbers, masks, boxes or vision transformers.\n\n" +
			sortHelp + videoHelp + imagesHelp,
		Example: "  worker predict runs/one/student cat.jpg\n" +
			"  worker predict runs/one/student photos/ --top 3 --json\n" +
			"  worker predict runs/one/student photos/ --csv answers.csv --draw shown/\n" +
			"  worker predict runs/one/student card/ --sort sorted/ --min-precision 0.98\n" +
			"  worker predict runs/one/student photos/ --xmp\n" +
			"  worker predict runs/one/student rtsp://camera.lan/stream --fps 1\n" +
			"  worker predict runs/leaves/student photos/ --json --masks out/ --draw shown/\n" +
			"  worker predict runs/cells/student photos/ --yolo labels/ --coco predicted.json\n" +
			"  worker predict runs/one/student photos/ --explain heat/\n" +
			"  worker predict runs/one/student photos/ --head other-head.safetensors\n" +
			"  worker predict hf://google/siglip-base-patch16-224 photos/ --classes 'cat,dog,red fox'\n" +
			"  cat cat.jpg | worker predict runs/one/student -",
	}
	cmd.Flags().StringVar(&p.csv, "csv", "", "file to save the predictions to, one row per image; - prints the table instead of the lines")
	cmd.Flags().StringVar(&p.draw, "draw", "", "folder or URL to save each image with its prediction to, as NAME.predicted.jpg")
	p.saved.flags(cmd)
	p.sorting.flags(cmd)
	p.videos.flags(cmd)
	return p.command(cmd)
}

func classifyCommand() *cobra.Command {
	p := prediction{onlyClasses: true}
	return p.command(&cobra.Command{
		Use:     "classify STUDENT IMAGES...",
		Short:   "Classify images and print the probabilities",
		Long:    "Classify is worker predict for classes only, without video, --csv, --draw, --sort and --xmp. See worker predict --help.",
		Example: "  worker classify runs/one/student photos/ --top 3 --json",
	})
}

// command adds what predict and classify have in common.
func (p *prediction) command(cmd *cobra.Command) *cobra.Command {
	cmd.Args = atLeast(2, "a student's folder and images")
	cmd.RunE = func(cmd *cobra.Command, args []string) error { return p.run(cmd, args[0], args[1:]) }
	p.flags(cmd)
	p.words.flags(cmd)
	cmd.Flags().StringVar(&p.head, "head", "",
		"file or URL of a head, or own for the student's own classifier (default: "+student.HeadFile+" in the student's folder)")
	cmd.Flags().IntVar(&p.options.Top, "top", 5, "number of classes to print per image")
	cmd.Flags().Float64Var(&p.options.Threshold, "threshold", 0, "mark an image as none of the classes if its top probability is below this; 0: never.\n"+
		"It replaces the novelty score, unless --max-novelty is given too\n"+
		"(default: use the novelty score, or else the classifier's threshold).\n"+
		"For tags: the score at which a tag applies, instead of each tag's own threshold.\n"+
		"For boxes: the score from which a box counts, instead of the student's own")
	cmd.Flags().Float64Var(&p.options.MaxNovelty, "max-novelty", 1, "mark an image as none of the classes if its novelty is above this; higher values accept more images")
	cmd.Flags().StringVar(&p.explain, "explain", "", "folder or URL to save a heat map of each image to, as NAME.heat.jpg")
	cmd.Flags().Lookup("json").Usage = "print JSON, one object per line"
	return cmd
}

func (p *prediction) checkFlags(cmd *cobra.Command) error {
	if err := p.use.check(); err != nil {
		return err
	}
	if p.options.Top < 1 {
		return config.Usagef("--top is %d; it must be at least 1", p.options.Top)
	}
	if !(p.options.Threshold >= 0 && p.options.Threshold <= 1) {
		return config.Usagef("--threshold is %v; it must be 0 to 1", p.options.Threshold)
	}
	if !(p.options.MaxNovelty > 0) {
		return config.Usagef("--max-novelty is %v; it must be above 0", p.options.MaxNovelty)
	}
	if err := p.checkTable(); err != nil {
		return err
	}
	return p.words.check(cmd, p.head)
}

func (p *prediction) run(cmd *cobra.Command, from string, args []string) error {
	if err := p.checkFlags(cmd); err != nil {
		return err
	}
	m, err := openStudent(cmd, from)
	if err != nil {
		return err
	}
	p.dense = m.Dense()
	if err := onlyForFeatures(cmd, m, "head", "classes", "max-novelty"); err != nil {
		return err
	}
	classifier, err := p.classifier(cmd, m)
	if err != nil {
		return err
	}
	if p.onlyClasses && classifier.Task() != tasks.Default {
		return config.Usagef("the task of %s is %s, not classes; use worker predict", from, classifier.Task().Name())
	}
	if err := p.checkTask(cmd, classifier.Task()); err != nil {
		return err
	}
	if err := p.saved.check(classifier.Task(), args); err != nil {
		return err
	}
	if err := p.chooseLimits(cmd, m, classifier); err != nil {
		return err
	}
	return p.answer(cmd, m, classifier, args)
}

// answer opens the images and all outputs, and predicts.
func (p *prediction) answer(cmd *cobra.Command, m *student.Model, classifier *student.Classifier, args []string) (err error) {
	sorter, err := p.sorting.newSorter(cmd, classifier, args)
	if err != nil {
		return err
	}
	if sorter != nil && isCard(args) {
		p.labels.From = cmp.Or(p.labels.From, "none")
	}
	set, err := p.openInputs(cmd, classifier, args)
	if err != nil {
		return err
	}
	defer set.Close() // temporary files only
	out, err := p.openOutput(cmd, m, classifier, args)
	if err != nil {
		return err
	}
	out.labels.plan(cmd.Context(), set)
	if out.sorter = sorter; sorter != nil {
		if set, err = sorter.open(cmd, set, &p.videos, args); err != nil {
			return err
		}
		defer func() { err = sorter.finish(cmd, err) }()
	}
	defer func() { err = cmp.Or(err, p.videos.stalled) }()
	predict := func() error { return p.predict(cmd, m, classifier, set, out) }
	if inner := predict; p.saved.coco != "" {
		predict = func() error { return out.withCOCO(p.saved.coco, classifier.Classes, inner) }
	}
	if p.csv == "" {
		return predict()
	}
	return out.withTable(p.csv, classifier.Task().Columns(classifier.Classes, p.options), predict)
}

// predict writes the prediction for each image, the score of the labelled ones, and then the predictions for videos.
func (p *prediction) predict(cmd *cobra.Command, m *student.Model, classifier *student.Classifier, set *images.Set, out *predictionOutput) error {
	scorer, left, places := classifier.Task().NewScorer(), unmeasured{}, images.Match(set.Classes, classifier.Classes)
	var sums []string // of the scored images
	skipped, err := p.stream(cmd, m, set, func(r student.Result) error {
		record := task.Record{Name: r.Name, Label: className(set.Classes, r.Label), Prediction: p.predictOne(classifier, r)}
		if err := out.write(cmd.Context(), record, r); err != nil {
			return err
		}
		if classifier.Task() != tasks.Default {
			if r.Target != "" {
				sums = append(sums, r.Sum)
			}
			return scorer.Add(record.Prediction, task.Truth{Target: r.Target})
		}
		if record.Label == "" || places[r.Label] < 0 {
			left[record.Label]++
			return nil
		}
		sums = append(sums, r.Sum)
		return scorer.Add(record.Prediction, task.Truth{Class: classifier.Classes[places[r.Label]]})
	})
	if err != nil {
		return err
	}
	if err := printScore(cmd, m, scorer.Score(), sums); err != nil {
		return err
	}
	if classifier.Task() != tasks.Default {
		qualifyScore(cmd, classifier.Head(), scorer.Score(), sums)
	}
	if err := out.plot(cmd, scorer); err != nil {
		return err
	}
	left.print(printLine(cmd), len(sums), unknownClass)
	if skipped > 0 {
		fmt.Fprintf(cmd.ErrOrStderr(), "%s left out: decoding failed\n", plural.Count(skipped, "image"))
	}
	return p.predictClips(cmd, classifier, out)
}

func (p *prediction) predictOne(classifier *student.Classifier, r student.Result) task.Prediction {
	if p.dense {
		return classifier.PredictMap(r.Dense, p.options)
	}
	return classifier.Predict(r.Pooled, r.Logits, p.options)
}

// printScore prints the score of the images with these checksums, and how many of them the student was trained on.
func printScore(cmd *cobra.Command, m *student.Model, score task.Score, sums []string) error {
	if score.Images == 0 {
		return nil
	}
	for _, line := range append([]string{score.Text}, score.Notes...) {
		fmt.Fprintln(cmd.ErrOrStderr(), plain.Text(line))
	}
	t, err := m.Training(cmd.Context())
	if errors.Is(err, student.ErrNoTraining) {
		return nil
	}
	if err == nil && t.Images.Count(sums) > 0 {
		fmt.Fprintf(cmd.ErrOrStderr(), "the student was trained on %d of them, so expect lower accuracy on new images\n", t.Images.Count(sums))
	}
	return err
}

func (p *prediction) classifier(cmd *cobra.Command, m *student.Model) (*student.Classifier, error) {
	if p.words.Classes == nil {
		return openClassifier(cmd, m, p.head)
	}
	m.Cache = p.cache
	return p.words.classifier(cmd, m, p.threads)
}

// noDetector says why a classifier has no novelty, and what to do.
const noDetector = "this classifier has no novelty score; add one with worker eval RUN --write, or fit a head on 20 or more images with worker fit-head"

// chooseLimits decides when an image shows none of the classes: by the flags, or else by its novelty, or else by the classifier's threshold.
func (p *prediction) chooseLimits(cmd *cobra.Command, m *student.Model, classifier *student.Classifier) (err error) {
	given := cmd.Flags().Changed
	var stored *student.Threshold
	switch {
	case classifier.Detector != nil:
		if given("threshold") && !given("max-novelty") && classifier.Task() == tasks.Default {
			printNotes(cmd, []string{"--threshold replaces the novelty check; add --max-novelty 1 to use both"})
			p.options.MaxNovelty = 0
		}
	case given("max-novelty"):
		return config.Usagef("--max-novelty: %s", noDetector)
	case given("threshold") || classifier.Task() != tasks.Default:
	case classifier.Own():
		stored, err = m.OwnThreshold(cmd.Context())
	case classifier.Head() != nil:
		stored = classifier.Head().Threshold
	}
	if stored != nil {
		p.options.Threshold = stored.Probability
	}
	return err
}

// openClassifier is the head in a file, or next to the student, or the student's own.
func openClassifier(cmd *cobra.Command, m *student.Model, head string) (*student.Classifier, error) {
	b, key := m.Folder, student.HeadFile
	switch head {
	case "own":
		return classifierOf(cmd, m, nil)
	case "":
	default:
		var err error
		if b, key, err = openObject(cmd, head); err != nil {
			return nil, err
		}
	}
	notes := len(m.Notes)
	h, err := student.LoadHead(cmd.Context(), b, key, m)
	printNotes(cmd, m.Notes[notes:])
	if errors.Is(err, storage.ErrNotFound) && head == "" {
		h, err = nil, nil
	}
	if errors.Is(err, student.ErrHead) || errors.Is(err, storage.ErrNotFound) {
		return nil, config.Usage(err)
	}
	if err != nil {
		return nil, err
	}
	return classifierOf(cmd, m, h)
}

// classifierOf is a head, or without one the student's own classifier, with its detector and calibration.
func classifierOf(cmd *cobra.Command, m *student.Model, h *student.Head) (*student.Classifier, error) {
	c, err := m.Classifier(h)
	if err != nil {
		return nil, config.Usage(err)
	}
	if err := m.Calibrate(cmd.Context(), c); err != nil {
		return nil, err
	}
	if c.Own() {
		c.Detector, err = m.OwnDetector(cmd.Context())
	}
	return c, err
}
