package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"pupil/internal/config"
	"pupil/internal/plain"
	"pupil/internal/plural"
	"pupil/storage"
	"pupil/worker/student"
)

// classification is what the command was asked.
type classification struct {
	use
	words     wording
	head      string
	top       int
	threshold float64
}

func classifyCommand() *cobra.Command {
	var c classification
	cmd := &cobra.Command{
		Use:   "classify STUDENT IMAGES...",
		Short: "Tell the classes of images, with probabilities",
		Long: "Classify prints the most probable classes of each image, by the head that worker fit-head has left beside the\n" +
			"student, or without one by the student's own classifier. Where the images' classes are known, it also says how\n" +
			"often it was right.\n\n" +
			"A model that reads text, such as SigLIP, needs neither: --classes names the classes in English, and --prompt can say\n" +
			"what kind of things they are.\n\n" +
			"An image whose first guess is less probable than nearly all guesses for held-out images were perhaps shows something else:\n" +
			"its line ends with \"none of these?\". --threshold decides otherwise.\n\n" + imagesHelp,
		Example: "  worker classify runs/one/student cat.jpg\n" +
			"  worker classify runs/one/student photos/ --top 3 --json\n" +
			"  worker classify runs/one/student photos/ --head other-head.safetensors\n" +
			"  worker classify hf://google/siglip-base-patch16-224 photos/ --classes 'cat,dog,red fox'\n" +
			"  cat cat.jpg | worker classify runs/one/student -",
		Args: atLeast(2, "a student's folder and images"),
		RunE: func(cmd *cobra.Command, args []string) error { return c.run(cmd, args[0], args[1:]) },
	}
	c.flags(cmd)
	c.words.flags(cmd)
	cmd.Flags().StringVar(&c.head, "head", "", "file or URL of a head; own: the student's own classifier (default: "+student.HeadFile+" beside the student)")
	cmd.Flags().IntVar(&c.top, "top", 5, "classes that are printed of each image")
	cmd.Flags().Float64Var(&c.threshold, "threshold", 0, "probability below which an image perhaps shows none of the classes; 0: never\n(default: the classifier's, from held-out images)")
	cmd.Flags().Lookup("json").Usage = "print JSON, an object a line"
	return cmd
}

// classified is what --json prints of an image.
type classified struct {
	Name    string          `json:"name"`
	Label   string          `json:"label,omitempty"` // its class, where that is known
	Classes []student.Guess `json:"classes"`
	None    bool            `json:"none,omitempty"` // it perhaps shows none of the classes: the first guess is below the threshold
}

func (c *classification) run(cmd *cobra.Command, from string, args []string) error {
	if err := c.use.check(); err != nil {
		return err
	}
	if c.top < 1 {
		return config.Usagef("--top is %d; it must be at least 1", c.top)
	}
	if !(c.threshold >= 0 && c.threshold <= 1) {
		return config.Usagef("--threshold is %v; a probability is in 0..1", c.threshold)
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
	threshold, err := c.believe(cmd, m, classifier)
	if err != nil {
		return err
	}
	set, err := openImages(cmd, args)
	if err != nil {
		return err
	}
	lines := json.NewEncoder(cmd.OutOrStdout())
	known, right := 0, 0
	var sums []string // of the images whose class is known
	skipped, err := c.stream(cmd, m, set, func(r student.Result) error {
		guesses := student.Top(classifier.Classes, classifier.Probabilities(r.Pooled, r.Logits), c.top)
		label := className(set.Classes, r.Label)
		if slices.Contains(classifier.Classes, label) {
			known++
			sums = append(sums, r.Sum)
			if guesses[0].Class == label {
				right++
			}
		}
		if c.json {
			return lines.Encode(classified{r.Name, label, guesses, threshold.None(guesses[0])})
		}
		var b strings.Builder
		b.WriteString(plain.Text(r.Name))
		for _, g := range guesses {
			fmt.Fprintf(&b, "\t%s %.1f%%", plain.Text(g.Class), 100*g.Probability)
		}
		if threshold.None(guesses[0]) {
			b.WriteString("\tnone of these?")
		}
		_, err := fmt.Fprintln(cmd.OutOrStdout(), b.String())
		return err
	})
	if err != nil {
		return err
	}
	if known > 0 {
		fmt.Fprintf(cmd.ErrOrStderr(), "right: %d of %s whose class is known, %.1f%%\n", right, plural.Count(known, "image"),
			100*float64(right)/float64(known))
		t, err := m.Training(cmd.Context())
		if err != nil && !errors.Is(err, student.ErrNoTraining) {
			return err
		}
		if err == nil && t.Images.Count(sums) > 0 {
			fmt.Fprintf(cmd.ErrOrStderr(), "the student was trained on %d of them: it classifies fewer new images correctly\n", t.Images.Count(sums))
		}
	}
	if skipped > 0 {
		fmt.Fprintf(cmd.ErrOrStderr(), "%s left out, which cannot be decoded\n", plural.Count(skipped, "image"))
	}
	return nil
}

func (c *classification) classifier(cmd *cobra.Command, m *student.Model) (*student.Classifier, error) {
	if c.words.Classes == nil {
		return openClassifier(cmd, m, c.head)
	}
	m.Cache = c.cache
	return c.words.classifier(cmd, m, c.threads)
}

// believe is the threshold of a classifier's first guesses: that of the user, of the head, or of the student's own classifier.
func (c *classification) believe(cmd *cobra.Command, m *student.Model, classifier *student.Classifier) (*student.Threshold, error) {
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

// openClassifier is the head in a file, or beside the student, or the student's own.
func openClassifier(cmd *cobra.Command, m *student.Model, head string) (*student.Classifier, error) {
	b, key := m.Folder, student.HeadFile
	switch head {
	case "own":
		c, err := m.Classifier(nil)
		return c, config.Usage(err)
	case "":
	default:
		var err error
		if b, key, err = openObject(cmd, head); err != nil {
			return nil, err
		}
	}
	notes := len(m.Notes)
	h, err := student.LoadHead(cmd.Context(), b, key, m)
	tellNotes(cmd, m.Notes[notes:])
	if errors.Is(err, storage.ErrNotFound) && head == "" {
		h, err = nil, nil
	}
	if errors.Is(err, student.ErrHead) || errors.Is(err, storage.ErrNotFound) {
		return nil, config.Usage(err)
	}
	if err != nil {
		return nil, err
	}
	c, err := m.Classifier(h)
	return c, config.Usage(err)
}
