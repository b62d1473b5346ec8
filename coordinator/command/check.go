package command

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"pupil/coordinator/plan/check"
	"pupil/internal/base/disk"
	"pupil/internal/base/interrupt"
	"pupil/internal/base/plain"
	"pupil/internal/base/stamp"
	"pupil/internal/base/usage"
	"pupil/internal/cli/config"
	"pupil/internal/learn/review"
	"pupil/internal/model/inference"
	"pupil/internal/task"
)

// checking is what the command was asked.
type checking struct {
	check.Config
	labels config.Labels
	page   string
	asJSON bool
}

func checkCommand() *cobra.Command {
	var c checking
	cmd := &cobra.Command{
		Use:   "check IMAGES",
		Short: "Find wrong labels, duplicates and outliers, and choose what to label next",
		Long: "Check runs a model on your images and reports likely label errors, classes that appear under two names,\n" +
			"duplicates, series of the same scene, outliers, and black, blank or blurred images. It never modifies your\n" +
			"images.\n\n" +
			"IMAGES can have any layout that init reads, such as one folder per class, or no labels at all. Images outside\n" +
			"the class folders, or in a folder named unlabelled, count as unlabelled. --next suggests which of them to label.\n" +
			"With tags or numbers, check reports wrong or missing tags, or numbers that are far from what the image shows.\n" +
			"With masks or boxes, it reports objects that seem to have been missed.\n\n" +
			"The default model is DINOv2-small (88 MB, Apache-2.0), downloaded once from the Hugging Face hub. Features are\n" +
			"cached, so a second check takes seconds. If the hub is unreachable and --model is not given, only pixels, file\n" +
			"names and timestamps are compared.",
		Example: "  pupil check photos/ --html report.html\n" +
			"  pupil check photos/ --task number --labels labels.csv --label-columns file,severity\n" +
			"  pupil check unsorted/ --next 50\n" +
			"  pupil check few/ --unlabelled many/ --next 50\n" +
			"  pupil check photos/ --model models/resnet50.pth\n" +
			"  pupil check photos/ --json | jq -r '.findings[] | select(.kind == \"label\") | .files[0]'",
		Args: config.Args(1, "a folder of images"),
		RunE: func(cmd *cobra.Command, args []string) error {
			c.Pictures = args[0]
			return c.run(cmd)
		},
	}
	flags := cmd.Flags()
	c.labels.Add(flags)
	c.labels.AddTask(flags)
	config.AddGroups(flags, &c.Groups)
	flags.StringVar(&c.page, "html", "", "write a self-contained HTML report with the images to this file")
	flags.BoolVar(&c.asJSON, "json", false, "print all findings as JSON on standard output")
	flags.IntVar(&c.Next, "next", 0, "suggest this many unlabelled images to label next")
	flags.StringVar(&c.Unlabelled, "unlabelled", "", "additional images without labels")
	flags.StringVar(&c.Model, "model", "", "network that extracts the features: a file, a folder, a name such as resnet50, hf://OWNER/NAME,\n"+
		"an .npy of the images' features (see train --teacher), or none to compare only pixels (default "+check.DefaultModel+")")
	flags.StringVar(&c.Model, "teacher", "", "alias for --model")
	flags.IntVar(&c.Size, "size", 0, "input size in pixels; smaller is faster (default: the model's own, or less for small images)")
	flags.StringVar(&c.WorkerBinary, "worker-binary", "", "deprecated: has no effect")
	return cmd
}

func (c *checking) validate() (err error) {
	c.Labels, c.Task, c.Assume = c.labels.From, c.labels.Task, c.labels.Assume
	if c.Columns, err = c.labels.Columns(); err != nil {
		return err
	}
	if c.Next < 0 || c.Next > review.MaxNext {
		return config.Usagef("--next is %d; give 0 to %d", c.Next, review.MaxNext)
	}
	if c.Size < 0 {
		return config.Usagef("--size is %d; give a number of pixels, such as 168", c.Size)
	}
	folder, err := os.Stat(filepath.Dir(c.page))
	if c.page != "" && (!slices.Contains([]string{".html", ".htm"}, strings.ToLower(filepath.Ext(c.page))) || err != nil || !folder.IsDir()) {
		return config.Usagef("--html is %q; give a name that ends in .html, in a folder that exists", c.page)
	}
	return inference.CheckRewritable("--html", c.page, inference.IsReport)
}

func (c *checking) run(cmd *cobra.Command) error {
	if err := c.validate(); err != nil {
		return err
	}
	debug.SetGCPercent(25) // most of the heap is features, which stay, and which the collector need not scan
	ctx, stop := interrupt.Context(cmd.Context())
	defer stop()
	messages := cmd.ErrOrStderr()
	c.Notice = func(text string) { fmt.Fprintln(messages, plain.Line(text)) }
	c.Progress = func(what, unit string) task.Progress { return config.Meter(messages, what, unit) }
	r, err := check.Run(ctx, c.Config)
	if err == nil {
		defer r.Close()
		if c.page != "" {
			err = disk.Write(c.page, 0o644, stamp.HTML.Around(func(w io.Writer) error { return r.WritePage(ctx, w) }))
		}
	}
	switch {
	case ctx.Err() != nil:
		return errors.New("interrupted; the features computed so far are cached")
	case errors.Is(err, usage.Err):
		return config.Usage(err)
	case err != nil:
		return err
	case c.asJSON:
		return printJSON(cmd.OutOrStdout(), r)
	}
	_, err = io.WriteString(cmd.OutOrStdout(), c.summary(r))
	return err
}

func (c *checking) summary(r *check.Result) string {
	lines, gist := []string{r.Subject()}, r.Highlights()
	for _, line := range gist {
		lines = append(lines, "  "+line)
	}
	switch unchecked := r.Unchecked(); {
	case len(gist) == 0 && unchecked == "":
		lines = append(lines, "  no problems found")
	case len(gist) == 0:
		lines = append(lines, "  no duplicates, series or images of poor quality; "+unchecked)
	case unchecked != "":
		lines = append(lines, "  "+unchecked)
	}
	if outlook := r.AccuracyText(); outlook != "" {
		lines = append(lines, outlook)
	}
	if r.Score != nil {
		for _, note := range r.Score.Notes {
			lines = append(lines, "  "+note)
		}
	}
	if next := r.Of(review.Next); len(next) > 0 {
		lines = append(lines, "Label these next (most useful first):")
		for _, f := range next {
			lines = append(lines, "  "+plain.Text(f.Files[0]))
		}
	} else if r.Unlabelled > 0 && c.Next == 0 {
		lines = append(lines, "Use --next 50 to see which images are most worth labelling.")
	}
	if c.page != "" {
		lines = append(lines, "Open "+plain.Text(c.page)+" to see the images.")
	} else if len(gist) > len(r.Problems) {
		lines = append(lines, "Use --html report.html to see the images, or --json to list all findings.")
	}
	return strings.Join(lines, "\n") + "\n"
}
