package command

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"pupil/augment"
	"pupil/augment/sheet"
	"pupil/internal/base/disk"
	"pupil/internal/base/plural"
	"pupil/internal/cli/config"
	"pupil/internal/data/classname"
	"pupil/internal/data/dataset"
	"pupil/internal/model/inference"
	"pupil/internal/task/tasks"
)

func inspectDataCommand() *cobra.Command {
	var out string
	var images int
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "inspect DATASET",
		Short: "Show what a dataset contains",
		Long: "Inspect reads a dataset and shows its classes and the number, formats and sizes of its images. It lists damaged\n" +
			"shards and images with unreadable headers. Use verify to decode every image as well.",
		Example: "  pupil data inspect packed/train --sheet sheet.png",
		Args:    config.Args(1, "a packed dataset"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if images < 1 || images > 512 {
				return config.Usagef("--images is %d; it must be 1 to 512", images)
			}
			if err := inference.CheckRewritable("--sheet", out, sheet.Is); err != nil {
				return err
			}
			d, s, err := survey(cmd, args[0], false)
			if err != nil {
				return err
			}
			if err := report(cmd, d, s, asJSON); err != nil {
				return err
			}
			if out != "" {
				if err := drawSheet(cmd.Context(), d, out, images); err != nil {
					return err
				}
				fmt.Fprintf(cmd.ErrOrStderr(), "%s: %s\n", out, count(min(images, d.Count()), "image"))
			}
			return verdict(s)
		},
	}
	cmd.Flags().StringVar(&out, "sheet", "", "write a contact sheet of images from all classes to this PNG file")
	cmd.Flags().IntVar(&images, "images", 40, "number of images on the contact sheet")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print the result as JSON on standard output")
	return cmd
}

func verifyDataCommand() *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "verify DATASET",
		Short: "Check a dataset's hashes and decode every image",
		Long: "Verify checks the SHA-256 of every shard and index, compares the tar files with their indexes, and decodes every\n" +
			"image the way training does. It prints each problem, and exits with code 1 if there are any.",
		Example: "  pupil data verify s3://bucket/train",
		Args:    config.Args(1, "a packed dataset"),
		RunE: func(cmd *cobra.Command, args []string) error {
			d, s, err := survey(cmd, args[0], true)
			if err != nil {
				return err
			}
			if err := report(cmd, d, s, asJSON); err != nil {
				return err
			}
			return verdict(s)
		},
	}
	cmd.Flags().BoolVar(&asJSON, "json", false, "print the result as JSON on standard output")
	return cmd
}

func survey(cmd *cobra.Command, place string, decode bool) (*dataset.Dataset, *dataset.Summary, error) {
	b, err := openPlace(cmd.Context(), place)
	if err != nil {
		return nil, nil, err
	}
	d, err := dataset.Open(cmd.Context(), b)
	if err != nil {
		return nil, nil, err
	}
	bar := config.Meter(cmd.ErrOrStderr(), "reading", "images")
	defer bar.Close()
	s, err := d.Inspect(cmd.Context(), dataset.InspectOptions{Decode: decode, Progress: bar.Set})
	return d, s, err
}

// verdict is the error of a dataset that is not whole.
func verdict(s *dataset.Summary) error {
	if len(s.Damaged)+len(s.Broken) == 0 {
		return nil
	}
	return fmt.Errorf("damaged: %s; broken: %s; pack the dataset again, or restore it from an intact copy",
		count(len(s.Damaged), "shard"), count(len(s.Broken), "image"))
}

func report(cmd *cobra.Command, d *dataset.Dataset, s *dataset.Summary, asJSON bool) error {
	for _, list := range [][]error{s.Damaged, s.Broken} {
		for _, err := range list {
			fmt.Fprintln(cmd.ErrOrStderr(), err)
		}
	}
	m := d.Manifest()
	if asJSON {
		text := func(list []error) []string {
			out := []string{}
			for _, err := range list {
				out = append(out, err.Error())
			}
			return out
		}
		return printJSON(cmd.OutOrStdout(), struct {
			*dataset.Summary
			Task    string    `json:"task,omitempty"`
			Digest  string    `json:"digest"`
			Classes []string  `json:"classes"`
			Mean    []float64 `json:"mean"`
			Std     []float64 `json:"std"`
			Damaged []string  `json:"damaged"`
			Broken  []string  `json:"broken"`
		}{s, m.Task, d.Digest(), m.Classes, m.Mean, m.Std, text(s.Damaged), text(s.Broken)})
	}
	printDataset(cmd.OutOrStdout(), d, s)
	return nil
}

func printDataset(w io.Writer, d *dataset.Dataset, s *dataset.Summary) {
	m := d.Manifest()
	t := newTable(w)
	row := func(name string, value any) { t.row(name, value) }
	row("images", fmt.Sprintf("%d of %d", s.Count, m.Count))
	row("shards", fmt.Sprintf("%d of %d, %s", s.Shards, len(m.Shards), plural.Bytes(m.Bytes())))
	row("bytes of an image", s.Images/int64(max(s.Count, 1)))
	row("channels, mean, deviation", fmt.Sprintf("%d, %.3f, %.3f", m.Channels, m.Mean, m.Std))
	row("digest", d.Digest())
	for _, name := range slices.Sorted(maps.Keys(s.Formats)) {
		row("format "+name, s.Formats[name])
	}
	most := 0
	for _, bar := range s.Sides {
		most = max(most, bar.Count)
	}
	for _, bar := range s.Sides {
		const width = 30
		row(fmt.Sprintf("longer side up to %d", bar.Pixels), fmt.Sprintf("%-*s %d", width,
			strings.Repeat("#", max(1, bar.Count*width/most)), bar.Count))
	}
	if traits := tasks.Traits(m.Task); traits.ByClass || traits.MultiLabel {
		for label, name := range m.Classes {
			row(fmt.Sprintf("%s %d %s", traits.Noun, label, name), s.Labels[label])
		}
	} else {
		row("labels", s.Targets)
	}
	if s.Unlabelled > 0 {
		row("without a label", s.Unlabelled)
	}
	t.Flush()
}

// drawSheet draws images from all classes. One that cannot be decoded is left out.
func drawSheet(ctx context.Context, d *dataset.Dataset, file string, images int) error {
	numbers, err := d.Spread(ctx, images)
	if err != nil {
		return err
	}
	var cells []sheet.Cell
	for _, number := range numbers {
		sample, data, err := d.Sample(ctx, number)
		if err != nil {
			return err
		}
		if img, err := augment.DecodeAtLeast(data, 3, sheet.Side); err == nil {
			cells = append(cells, sheet.Cell{Name: classname.OwnName(sample.Name), Image: img})
		}
	}
	return disk.Write(file, 0o644, func(w io.Writer) error { return sheet.WriteGrid(w, cells) })
}
