package main

import (
	"encoding/json"
	"fmt"
	"strings"

	"pupil/internal/app/inference"

	"github.com/spf13/cobra"

	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
	"pupil/internal/cli/config"
	"pupil/worker/student"
	"pupil/worker/student/gallery"
)

// identification is what the command was asked.
type identification struct {
	use
	gallery   string
	top       int
	threshold float64
}

func identifyCommand() *cobra.Command {
	var i identification
	cmd := &cobra.Command{
		Use:   "identify STUDENT IMAGES... --gallery FILE",
		Short: "Match images against the identities in a gallery",
		Long: "Identify compares each image with a gallery created by worker enroll, and prints the closest identities. An\n" +
			"image is unknown if its cosine similarity to the closest one is below the gallery's threshold. A line ends with\n" +
			"\"not sure\" if the second match is almost as close as the first.\n\n" +
			imagesHelp,
		Example: "  worker identify runs/one/student door.jpg --gallery people.gallery\n" +
			"  worker identify runs/one/student photos/ --gallery people.gallery --top 3 --json\n" +
			"  worker identify runs/one/student door.jpg --gallery people.gallery --threshold 0.8",
		Args: atLeast(2, "a student's folder and images"),
		RunE: func(cmd *cobra.Command, args []string) error { return i.run(cmd, args[0], args[1:]) },
	}
	i.flags(cmd)
	f := cmd.Flags()
	f.StringVar(&i.gallery, "gallery", "", "file or URL of the gallery")
	f.IntVar(&i.top, "top", 3, "number of identities to print per image")
	f.Float64Var(&i.threshold, "threshold", 0, "minimum cosine similarity for a match (default: the gallery's threshold)")
	f.Lookup("json").Usage = "print JSON, one object per line"
	return cmd
}

// identified is what --json prints of an image.
type identified struct {
	Name  string `json:"name"`
	Label string `json:"label,omitempty"` // its identity, where that is known
	gallery.Answer
}

func (i *identification) run(cmd *cobra.Command, from string, args []string) error {
	runner, err := i.start(cmd)
	if err != nil {
		return err
	}
	if i.top < 1 {
		return config.Usagef("--top is %d; it must be at least 1", i.top)
	}
	m, g, err := i.open(cmd, from)
	if err != nil {
		return err
	}
	set, err := runner.OpenImages(cmd.Context(), args, runner.Labels, inference.EveryImage(false))
	if err != nil {
		return err
	}
	defer set.Close() // temporary files only
	lines := json.NewEncoder(cmd.OutOrStdout())
	labelled, right, unknown, left := 0, 0, 0, inference.Unmeasured{}
	skipped, err := runner.Stream(cmd.Context(), m, set, student.StreamConfig{}, func(r student.Result) error {
		answer, err := g.Identify(r.Pooled, i.top)
		if err != nil {
			return err
		}
		label := inference.ClassName(set.Classes, r.Label)
		if label == "" {
			left[label]++
		} else {
			labelled++
			if answer.Identity == label {
				right++
			}
		}
		if !answer.Known {
			unknown++
		}
		if i.json {
			return lines.Encode(identified{r.Name, label, answer})
		}
		_, err = fmt.Fprintln(cmd.OutOrStdout(), plain.Text(r.Name)+"\t"+inWords(answer))
		return err
	})
	if err != nil {
		return err
	}
	if labelled > 0 {
		fmt.Fprintf(cmd.ErrOrStderr(), "right: %d of %s whose identity is known, %d taken for unknown\n",
			right, plural.Count(labelled, "image"), unknown)
	}
	left.Print(runner.Say, labelled, "")
	if g.Threshold.Cautious && unknown > 0 {
		fmt.Fprintln(cmd.ErrOrStderr(), "note: the gallery's threshold is a conservative default; calibrate it with worker enroll --strangers")
	}
	if skipped > 0 {
		fmt.Fprintf(cmd.ErrOrStderr(), "%s left out: decoding failed\n", plural.Count(skipped, "image"))
	}
	return nil
}

func inWords(a gallery.Answer) string {
	var b strings.Builder
	b.WriteString(plain.Text(a.Identity))
	if !a.Known {
		b.WriteString("unknown")
	}
	for _, c := range a.Candidates {
		fmt.Fprintf(&b, "\t%s %.4f", plain.Text(c.Identity), c.Cosine)
	}
	if a.Unsure {
		b.WriteString("\tnot sure")
	}
	return b.String()
}

func (i *identification) open(cmd *cobra.Command, from string) (*student.Model, *gallery.Gallery, error) {
	m, err := openForGallery(cmd, from, i.gallery)
	if err != nil {
		return nil, nil, err
	}
	b, key, err := inference.OpenObject(cmd.Context(), i.gallery)
	if err != nil {
		return nil, nil, err
	}
	g, err := console(cmd).LoadGallery(cmd.Context(), b, key, m)
	if err != nil {
		return nil, nil, err
	}
	if cmd.Flags().Changed("threshold") {
		if !(i.threshold >= -1 && i.threshold <= 1) {
			return nil, nil, config.Usagef("--threshold is %v; it must be -1 to 1", i.threshold)
		}
		t := gallery.Threshold{Cosine: i.threshold}
		if g.Threshold != nil {
			t.Margin = g.Threshold.Margin
		}
		g.Threshold = &t
	}
	if err := g.Ready(); err != nil {
		return nil, nil, config.Usage(err)
	}
	return m, g, nil
}
