package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"pupil/internal/app/inference"

	"github.com/spf13/cobra"

	"pupil/internal/app/extract"
	"pupil/internal/base/disk"
	"pupil/internal/base/plural"
	"pupil/internal/cli/config"
	"pupil/internal/learn/feature"
	"pupil/storage/location"
	"pupil/worker/nn"
	"pupil/worker/student"
	"pupil/worker/student/table"
)

// extraction is what the command was asked.
type extraction struct {
	use
	out, format, names, output string
	normalize, whole           bool
}

func extractCommand() *cobra.Command {
	var e extraction
	cmd := &cobra.Command{
		Use:   "extract STUDENT IMAGES...",
		Short: "Extract features from images with a student or teacher",
		Long: "Extract writes the features of each image, in input order. The output is JSON lines or CSV with the image names,\n" +
			"or a NumPy .npy file with a separate list of names. Images are preprocessed as the model's files specify. The\n" +
			"result does not depend on --batch or --threads.\n\n" +
			imagesHelp,
		Example: "  worker extract runs/one/student photos/ --out features.npy\n" +
			"  worker extract runs/one/student 'photos/*.jpg' --normalize --out features.csv\n" +
			"  worker extract s3://models/student s3://bucket/faces --out faces.jsonl --threads 4\n" +
			"  cat cat.jpg | worker extract runs/one/student -",
		Args: atLeast(2, "a student's folder and images"),
		RunE: func(cmd *cobra.Command, args []string) error { return e.run(cmd, args[0], args[1:]) },
	}
	e.flags(cmd)
	f := cmd.Flags()
	f.StringVar(&e.out, "out", "-", "file to write, or - for standard output")
	f.StringVar(&e.format, "format", "", "output format: "+strings.Join(table.Formats(), ", ")+" (default: from the extension of --out; jsonl on standard output)")
	f.StringVar(&e.names, "names", "", "file for the image names of an .npy file's rows (default: --out with the extension .names.txt)")
	f.StringVar(&e.output, "output", nn.Pooled.String(), "what to write: pooled, logits, projection, or map for a vector per patch")
	f.BoolVar(&e.normalize, "normalize", false, "L2-normalise each feature vector")
	f.BoolVar(&e.whole, "whole", false, "resize images to a square instead of cropping them")
	return cmd
}

// extracted is the summary that --json prints.
type extracted struct {
	Images  int    `json:"images"`
	Skipped int    `json:"skipped"`
	Cached  int    `json:"cached"` // images that came from the feature cache
	Width   int    `json:"width"`
	File    string `json:"file"`
	Names   string `json:"names,omitempty"`
	Student string `json:"student"` // digest
}

func (e *extraction) run(cmd *cobra.Command, from string, args []string) error {
	runner, err := e.start(cmd)
	if err != nil {
		return err
	}
	format, err := e.checkOutput()
	if err != nil {
		return err
	}
	m, err := openLikeHead(cmd, from)
	if err != nil {
		return err
	}
	maps := e.output == "map"
	x, err := extract.New(cmd.Context(), m, feature.Spec{Int8: e.int8, Whole: e.whole, Projected: e.output == "projection", Logits: e.output == "logits", Map: maps})
	if err != nil {
		return err
	}
	width, vector := x.Width(), x.Width()
	if width == 0 {
		return config.Usagef("--output is %s, but this model has none; use pooled", e.output)
	}
	if maps {
		var rows, columns int
		rows, columns, vector = m.Network.FeatureMap()
		printNotes(cmd, []string{fmt.Sprintf("each row is a map of %d x %d x %d values, channels last", rows, columns, vector)})
	}
	set, err := runner.OpenImages(cmd.Context(), args, runner.Labels, inference.EveryImage(true))
	if err != nil {
		return err
	}
	defer set.Close() // temporary files only
	summary := extracted{Width: width, File: e.out, Student: m.Digest}
	write := func(w, names io.Writer) error {
		t, err := table.New(w, format, width)
		if err != nil {
			return err
		}
		if names != nil {
			t.Names(names)
		}
		summary.Skipped, err = runner.Stream(cmd.Context(), m, set, student.StreamConfig{Maps: maps}, func(r student.Result) error {
			values := x.Of(r)
			if e.normalize {
				values = student.Unit(values, vector)
			}
			return t.Row(table.Row{Name: r.Name, Class: inference.ClassName(set.Classes, r.Label), Values: values})
		})
		summary.Images, summary.Cached = t.Rows(), runner.Cached
		return errors.Join(err, t.Close())
	}
	switch {
	case e.out == "-":
		return write(cmd.OutOrStdout(), nil)
	case format == table.NPY:
		summary.Names = e.names
		err = disk.Together(func(b *disk.Batch) error {
			return b.Write(e.names, 0o644, func(names io.Writer) error {
				return b.Write(e.out, 0o644, func(w io.Writer) error { return write(w, names) })
			})
		})
	default:
		err = disk.Write(e.out, 0o644, func(w io.Writer) error { return write(w, nil) })
	}
	if err != nil {
		return err
	}
	if e.json {
		return json.NewEncoder(cmd.OutOrStdout()).Encode(summary)
	}
	fmt.Fprintf(cmd.OutOrStdout(), "%s: %s, %s each%s\n",
		e.out, plural.Count(summary.Images, "image"), plural.Count(width, "feature"), skippedText(summary.Skipped))
	return nil
}

// skippedText reports images that were left out, if there are some.
func skippedText(n int) string {
	if n == 0 {
		return ""
	}
	return fmt.Sprintf("; %s left out: decoding failed", plural.Count(n, "image"))
}

// checkOutput validates the flags, and fills in what follows from others.
func (e *extraction) checkOutput() (table.Format, error) {
	format := table.Format(e.format)
	switch {
	case e.format == "" && e.out == "-":
		format = table.JSONL
	case e.format == "":
		f, err := table.FormatOf(e.out)
		if err != nil {
			return "", config.Usagef("--out: %w with --format", err)
		}
		format = f
	}
	switch {
	case !slices.Contains([]string{"pooled", "logits", "projection", "map"}, e.output):
		return "", config.Usagef("--output is %q; give pooled, logits, projection or map", e.output)
	case e.out == "-" && format == table.NPY:
		return "", config.Usagef("an .npy cannot be written to standard output; give --out FILE.npy, or another --format")
	case e.out == "-" && e.json:
		return "", config.Usagef("--json and the features cannot both go to standard output; give --out FILE")
	case strings.Contains(e.out, "://"):
		return "", config.Usagef("--out is %q; features can be written to a file or to standard output, not to a bucket", location.Redact(e.out))
	case e.out != "-" && !inference.IsFolder(filepath.Dir(e.out)):
		return "", config.Usagef("--out is %q, but the folder %s does not exist; create it, or choose another", e.out, filepath.Dir(e.out))
	case e.names != "" && format != table.NPY:
		return "", config.Usagef("--names is only for .npy; %s already includes the names", format)
	case e.names == "":
		e.names = strings.TrimSuffix(e.out, filepath.Ext(e.out)) + ".names.txt"
	}
	if _, err := table.New(io.Discard, format, 1); format != table.NPY && err != nil {
		return "", config.Usagef("--format: %w", err)
	}
	return format, nil
}

var _ io.WriteSeeker = (*os.File)(nil) // what an .npy is written to
