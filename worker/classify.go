package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
	"pupil/internal/cli/config"
	"pupil/storage"
	"pupil/worker/student"
	"pupil/worker/student/images"
)

// classification is what the command was asked.
type classification struct {
	use
	words     wording
	head      string
	top       int
	threshold float64
	novelty   float64
	explain   string
}

func classifyCommand() *cobra.Command {
	var c classification
	cmd := &cobra.Command{
		Use:   "classify STUDENT IMAGES...",
		Short: "Classify images and print the probabilities",
		Long: "Classify prints the most likely classes of each image. It uses the head that worker fit-head saved in the\n" +
			"student's folder, or else the student's own classifier. If the images are labelled, it also prints the accuracy.\n\n" +
			"An image-text model such as SigLIP needs no classifier: name the classes in English with --classes, and\n" +
			"optionally describe them with --prompt.\n\n" +
			"A line ends with \"none of these?\" if the image is unlike the training images, that is, if its novelty score (see\n" +
			"--json) is above 1. This also happens to about 5% of new images of the known classes. Classifiers from older\n" +
			"versions use a probability threshold instead.\n\n" +
			"--explain saves each image with a heat map of the evidence for its top class. It does not support vision\n" +
			"transformers.\n\n" +
			imagesHelp,
		Example: "  worker classify runs/one/student cat.jpg\n" +
			"  worker classify runs/one/student photos/ --top 3 --json\n" +
			"  worker classify runs/one/student photos/ --explain heat/\n" +
			"  worker classify runs/one/student photos/ --head other-head.safetensors\n" +
			"  worker classify hf://google/siglip-base-patch16-224 photos/ --classes 'cat,dog,red fox'\n" +
			"  cat cat.jpg | worker classify runs/one/student -",
		Args: atLeast(2, "a student's folder and images"),
		RunE: func(cmd *cobra.Command, args []string) error { return c.run(cmd, args[0], args[1:]) },
	}
	c.flags(cmd)
	c.words.flags(cmd)
	cmd.Flags().StringVar(&c.head, "head", "",
		"file or URL of a head, or own for the student's own classifier (default: "+student.HeadFile+" in the student's folder)")
	cmd.Flags().IntVar(&c.top, "top", 5, "number of classes to print per image")
	cmd.Flags().Float64Var(&c.threshold, "threshold", 0, "mark an image as none of the classes if its top probability is below this; 0: never.\n"+
		"It replaces the novelty score, unless --max-novelty is given too\n"+
		"(default: use the novelty score, or else the classifier's threshold)")
	cmd.Flags().Float64Var(&c.novelty, "max-novelty", 1, "mark an image as none of the classes if its novelty is above this; higher values accept more images")
	cmd.Flags().StringVar(&c.explain, "explain", "", "folder or URL to save a heat map of each image to, as NAME.heat.jpg")
	cmd.Flags().Lookup("json").Usage = "print JSON, one object per line"
	return cmd
}

// classified is what --json prints of an image.
type classified struct {
	Name    string          `json:"name"`
	Label   string          `json:"label,omitempty"` // its class, where that is known
	Classes []student.Guess `json:"classes"`
	None    bool            `json:"none,omitempty"` // it perhaps shows none of the classes
	Novelty *float64        `json:"novelty,omitempty"`

	Explanation *explained `json:"explanation,omitempty"`
}

// String is the image's line on a terminal.
func (c classified) String() string {
	var b strings.Builder
	b.WriteString(plain.Text(c.Name))
	for _, g := range c.Classes {
		fmt.Fprintf(&b, "\t%s %.1f%%", plain.Text(g.Class), 100*g.Probability)
	}
	if c.Explanation != nil {
		b.WriteString("\t" + plain.Text(c.Explanation.File))
	}
	if c.None {
		b.WriteString("\tnone of these?")
	}
	return b.String()
}

func (c *classification) run(cmd *cobra.Command, from string, args []string) error {
	if err := c.use.check(); err != nil {
		return err
	}
	if c.top < 1 {
		return config.Usagef("--top is %d; it must be at least 1", c.top)
	}
	if !(c.threshold >= 0 && c.threshold <= 1) {
		return config.Usagef("--threshold is %v; it must be 0 to 1", c.threshold)
	}
	if !(c.novelty > 0) {
		return config.Usagef("--max-novelty is %v; it must be above 0", c.novelty)
	}
	if err := c.words.check(cmd, c.head); err != nil {
		return err
	}
	m, err := openStudent(cmd, from)
	if err != nil {
		return err
	}
	classifier, err := c.classifier(cmd, m)
	if err != nil {
		return err
	}
	refuses, err := c.refusal(cmd, m, classifier)
	if err != nil {
		return err
	}
	set, err := openImages(cmd, args, &c.labels, everyImage(true))
	if err != nil {
		return err
	}
	defer set.Close() // temporary files only
	maps, err := c.openHeatMaps(cmd, m, classifier)
	if err != nil {
		return err
	}
	lines := json.NewEncoder(cmd.OutOrStdout())
	right, left, places := 0, unmeasured{}, images.Match(set.Classes, classifier.Classes)
	var sums []string // of the images whose class is known
	skipped, err := c.stream(cmd, m, set, func(r student.Result) error {
		guesses := student.Top(classifier.Classes, classifier.Probabilities(r.Pooled, r.Logits), c.top)
		label := className(set.Classes, r.Label)
		if label == "" || places[r.Label] < 0 {
			left[label]++
		} else {
			sums = append(sums, r.Sum)
			if guesses[0].Class == classifier.Classes[places[r.Label]] {
				right++
			}
		}
		novelty := classifier.Novelty(r.Pooled)
		explanation, err := maps.write(cmd.Context(), r)
		if err != nil {
			return err
		}
		answer := classified{r.Name, label, guesses, refuses(guesses[0], novelty), novelty, explanation}
		if c.json {
			return lines.Encode(answer)
		}
		_, err = fmt.Fprintln(cmd.OutOrStdout(), answer)
		return err
	})
	if err != nil {
		return err
	}
	if err := printAccuracy(cmd, m, right, sums); err != nil {
		return err
	}
	left.print(printLine(cmd), len(sums), unknownClass)
	if skipped > 0 {
		fmt.Fprintf(cmd.ErrOrStderr(), "%s left out: decoding failed\n", plural.Count(skipped, "image"))
	}
	return nil
}

// printAccuracy says how many of the images with these sums were classified correctly, and how many the student was trained on.
func printAccuracy(cmd *cobra.Command, m *student.Model, right int, sums []string) error {
	if len(sums) == 0 {
		return nil
	}
	fmt.Fprintf(cmd.ErrOrStderr(), "right: %d of %s whose class is known, %.1f%%\n", right, plural.Count(len(sums), "image"),
		100*float64(right)/float64(len(sums)))
	t, err := m.Training(cmd.Context())
	if errors.Is(err, student.ErrNoTraining) {
		return nil
	}
	if err == nil && t.Images.Count(sums) > 0 {
		fmt.Fprintf(cmd.ErrOrStderr(), "the student was trained on %d of them, so expect lower accuracy on new images\n", t.Images.Count(sums))
	}
	return err
}

func (c *classification) classifier(cmd *cobra.Command, m *student.Model) (*student.Classifier, error) {
	if c.words.Classes == nil {
		return openClassifier(cmd, m, c.head)
	}
	m.Cache = c.cache
	return c.words.classifier(cmd, m, c.threads)
}

// noDetector says why a classifier has no novelty, and what to do.
const noDetector = "this classifier has no novelty score; add one with worker eval RUN --write, or fit a head on 20 or more images with worker fit-head"

// refusal reports whether an image shows none of the classes: by what the flags name, else by its novelty, else by the first guess.
func (c *classification) refusal(cmd *cobra.Command, m *student.Model, classifier *student.Classifier) (func(student.Guess, *float64) bool, error) {
	given := cmd.Flags().Changed
	if given("max-novelty") && classifier.Detector == nil {
		return nil, config.Usagef("--max-novelty: %s", noDetector)
	}
	byNovelty := classifier.Detector != nil && (given("max-novelty") || !given("threshold"))
	if classifier.Detector != nil && !byNovelty {
		printNotes(cmd, []string{"--threshold replaces the novelty check; add --max-novelty 1 to use both"})
	}
	var threshold *student.Threshold
	var err error
	if !byNovelty || given("threshold") {
		threshold, err = c.confidenceThreshold(cmd, m, classifier)
	}
	return func(first student.Guess, novelty *float64) bool {
		return byNovelty && *novelty > c.novelty || threshold.None(first)
	}, err
}

// confidenceThreshold is the threshold of a classifier's first guesses: that of the user, of the head, or of the student's own classifier.
func (c *classification) confidenceThreshold(cmd *cobra.Command, m *student.Model, classifier *student.Classifier) (*student.Threshold, error) {
	switch {
	case cmd.Flags().Changed("threshold"):
		return &student.Threshold{Probability: c.threshold}, nil
	case classifier.Own():
		return m.OwnThreshold(cmd.Context())
	case classifier.Head() == nil:
		return nil, nil
	}
	return classifier.Head().Threshold, nil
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

// classifierOf is a head, or without one the student's own classifier, with its detector.
func classifierOf(cmd *cobra.Command, m *student.Model, h *student.Head) (*student.Classifier, error) {
	c, err := m.Classifier(h)
	if err != nil {
		return nil, config.Usage(err)
	}
	if c.Own() {
		c.Detector, err = m.OwnDetector(cmd.Context())
	}
	return c, err
}
