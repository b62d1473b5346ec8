// Package views is the command that draws a job's augmented images. Both programs have it.
package views

import (
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"pupil/augment/sheet"
	"pupil/internal/base/disk"
	"pupil/internal/base/plural"
	"pupil/internal/cli/config"
	"pupil/internal/job"
	"pupil/internal/job/setup"
	"pupil/internal/model/inference"
	"pupil/storage"
	"pupil/storage/buckets"
	"pupil/storage/location"
)

// Command returns the command, which both programs have.
func Command() *cobra.Command {
	var out, run string
	var overrides []string
	var images, views int
	cmd := &cobra.Command{
		Use:   "views JOB.yaml",
		Short: "Preview the augmented images that teacher and student see",
		Long: "Views writes a PNG that shows the job's augmentations. Each row has one training image: the original, then the\n" +
			"teacher's views and the student's views from the first epochs.",
		Example: "  pupil views deploy/examples/fashion.yaml --out views.png\n" +
			"  pupil views job.yaml --out views.png --images 12 --set views.student.rotate=30",
		Args: config.Args(1, "one job file"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := checkSheet(out, images, views); err != nil {
				return config.Usage(err)
			}
			spec, err := job.Load(args[0], overrides)
			if err != nil {
				return config.Usage(err)
			}
			for _, w := range spec.Warnings() {
				fmt.Fprintln(cmd.ErrOrStderr(), "warning:", w)
			}
			var folder storage.Bucket
			if run != "" {
				url, err := location.FromPath(run)
				if err == nil {
					folder, err = buckets.Open(cmd.Context(), url)
				}
				if err != nil {
					return config.Usagef("--storage: %w", err)
				}
			}
			j, err := setup.OpenRun(cmd.Context(), spec, folder)
			if err != nil {
				return err
			}
			rows, err := j.Sheet(cmd.Context(), images, views)
			if err != nil {
				return err
			}
			if err := disk.Write(out, 0o644, func(w io.Writer) error { return sheet.Write(w, rows) }); err != nil {
				return err
			}
			fmt.Fprintf(cmd.OutOrStdout(), "%s: %s of %s, %s each\n",
				out, plural.Count(len(rows), "image"), spec.Dataset.Train, plural.Count(views, "view"))
			return nil
		},
	}
	cmd.Flags().StringVar(&out, "out", "views.png", "PNG file to write")
	cmd.Flags().StringVar(&run, "storage", "", "folder or URL of a run of this job, to read its copies of hf:// models instead of downloading them")
	cmd.Flags().IntVar(&images, "images", 8, "number of images, one per row")
	cmd.Flags().IntVar(&views, "views", 4, "number of views each for the teacher and the student")
	cmd.Flags().StringArrayVar(&overrides, "set", nil, "override a job key, e.g. --set views.strength=2 (repeatable)")
	return cmd
}

func checkSheet(out string, images, views int) error {
	const mostViews = (sheet.MaxColumns - 1) / 2
	folder, err := os.Stat(filepath.Dir(out))
	switch {
	case filepath.Ext(out) != ".png":
		return fmt.Errorf("--out is %q; give a name that ends in .png", out)
	case images < 1 || images > sheet.MaxRows:
		return fmt.Errorf("--images is %d; give 1 to %d", images, sheet.MaxRows)
	case err != nil || !folder.IsDir():
		return fmt.Errorf("--out is %q, but the folder %s does not exist; create it, or choose another", out, filepath.Dir(out))
	case views < 1 || views > mostViews:
		return fmt.Errorf("--views is %d; give 1 to %d", views, mostViews)
	}
	return inference.CheckRewritable("--out", out, sheet.Is)
}
