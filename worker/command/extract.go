package command

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"pupil/internal/base/plural"
	"pupil/internal/cli/config"
	"pupil/internal/model/table"
	"pupil/internal/net/graph"
	"pupil/internal/teach/extract"
)

// extraction holds the flags of extract.
type extraction struct {
	use
	extract.WriteOptions
}

func extractCommand() *cobra.Command {
	var e extraction
	cmd := &cobra.Command{
		Use:   "extract STUDENT IMAGES...",
		Short: "Extract features from images with a student or teacher",
		Long: "Extract writes the features of each image, in input order. The output is JSON lines or CSV with the image names,\n" +
			"or a NumPy .npy file with a separate list of names. Images are preprocessed as the model's files specify. The\n" +
			"result does not depend on --batch or --threads.\n\n" +
			"A face network gives a row for each face, the largest first, with its box as left, top, right and bottom.\n\n" +
			imagesHelp,
		Example: "  pupil extract runs/one/student photos/ --out features.npy\n" +
			"  pupil extract runs/one/student 'photos/*.jpg' --normalize --out features.csv\n" +
			"  pupil extract s3://models/student s3://bucket/faces --out faces.jsonl --threads 4\n" +
			"  cat cat.jpg | pupil extract runs/one/student -",
		Args: atLeast(2, "a student's folder and images"),
		RunE: func(cmd *cobra.Command, args []string) error { return e.run(cmd, args[0], args[1:]) },
	}
	e.flags(cmd)
	f := cmd.Flags()
	f.StringVar(&e.Out, "out", "-", "file to write, or - for standard output")
	replaceFlag(f, &e.Replace)
	f.StringVar(&e.Format, "format", "", "output format: "+strings.Join(table.Formats(), ", ")+" (default: from the extension of --out; jsonl on standard output)")
	f.StringVar(&e.Names, "names", "", "file for the image names of an .npy file's rows (default: --out with the extension .names.txt)")
	f.StringVar(&e.Output, "output", graph.Pooled.String(), "what to write: pooled, logits, projection, or map for a vector per patch")
	f.BoolVar(&e.Normalize, "normalize", false, "L2-normalise each feature vector")
	f.BoolVar(&e.Whole, "whole", false, "resize images to a square instead of cropping them")
	return cmd
}

func (e *extraction) run(cmd *cobra.Command, from string, args []string) error {
	runner, err := e.start(cmd)
	if err != nil {
		return err
	}
	if e.Out == "-" && e.json {
		return config.Usagef("--json and the features cannot both go to standard output; give --out FILE")
	}
	if err := e.Complete(); err != nil {
		return err
	}
	m, err := openLikeHead(cmd, from)
	if err != nil {
		return err
	}
	summary, err := extract.Write(cmd.Context(), runner, m, args, e.WriteOptions)
	if err != nil || e.Out == "-" {
		return err
	}
	if e.json {
		return json.NewEncoder(cmd.OutOrStdout()).Encode(summary)
	}
	rows := plural.Count(summary.Images, "image")
	if summary.Faces != nil {
		rows = plural.Count(*summary.Faces, "face") + " in " + rows
	}
	fmt.Fprintf(cmd.OutOrStdout(), "%s: %s, %s each%s\n", e.Out, rows, plural.Count(summary.Width, "feature"), skippedText(summary.Skipped))
	return nil
}

// skippedText reports images that were left out, if there are some.
func skippedText(n int) string {
	if n == 0 {
		return ""
	}
	return fmt.Sprintf("; %s left out: decoding failed", plural.Count(n, "image"))
}
