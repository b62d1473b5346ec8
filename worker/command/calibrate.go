package command

import (
	"encoding/json"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"pupil/internal/base/plural"
	"pupil/internal/cli/config"
	"pupil/internal/learn/confidence"
	"pupil/internal/model/inference"
	"pupil/storage/location"
	"pupil/worker/heads"
)

type calibrating struct {
	use
	options heads.CalibrateOptions
}

func calibrateCommand() *cobra.Command {
	var c calibrating
	cmd := &cobra.Command{
		Use:   "calibrate STUDENT [IMAGES...]",
		Short: "Calibrate a student's probabilities or its recall on new labelled images",
		Long: "Calibrate scales a student's probabilities so that 90% is right nine times in ten, and records how often its\n" +
			"answers are right, for pupil predict --min-precision. Its network and its answers stay the same. For a number,\n" +
			"masks or boxes it only records.\n\n" +
			"A run does this on its held-out images. Use this command if it had none or too few, or if new images come from\n" +
			"another place. It replaces the earlier calibration. Label a random sample, not just easy or hard images: at least\n" +
			"20, and several hundred for a precision of 0.99. Images that the student has learned from are left out.\n\n" +
			"--min-recall does change the answers: it becomes the student's default operating point, and later calibrations\n" +
			"keep it. Without IMAGES, it rests on the images of the last calibration, or on the run's held-out ones.\n\n" + layoutsHelp,
		Example: "  pupil calibrate runs/one/student checked/\n  pupil calibrate runs/parts/student checked/ --min-recall defective=0.98",
		Args: func(cmd *cobra.Command, args []string) error {
			if c.options.MinRecall != nil && len(args) == 1 {
				return nil
			}
			return atLeast(2, "a student's folder and labelled images")(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error { return c.run(cmd, args[0], args[1:]) },
	}
	c.flags(cmd)
	recallFlag(cmd.Flags(), &c.options.MinRecall)
	config.AddGroups(cmd.Flags(), &c.options.Groups)
	cmd.Flags().Lookup("groups").Usage = "which images are of one patient, part or day, as for pupil train (default: as in the student's training)"
	return cmd
}

func (c *calibrating) run(cmd *cobra.Command, from string, args []string) error {
	r, err := c.start(cmd)
	if err != nil {
		return err
	}
	if !inference.IsFolder(from) && !strings.HasPrefix(from, "s3://") && !strings.HasPrefix(from, "file://") {
		return config.Usagef("%s is not a folder, so it cannot store a calibration; give the student's folder", location.Redact(from))
	}
	m, err := openStudent(cmd, from)
	if err != nil {
		return err
	}
	stored, err := heads.Calibrate(cmd.Context(), r, m, args, c.options)
	if err != nil {
		return err
	}
	if c.json {
		return json.NewEncoder(r.Out).Encode(newCalibrated(stored))
	}
	newCalibrated(stored).print(r.Out)
	return nil
}

// calibrated is the summary that --json prints.
type calibrated struct {
	Images      int        `json:"images"`
	Temperature float64    `json:"temperature,omitempty"`
	ErrorBefore float64    `json:"error_before,omitempty"` // expected calibration error on these images
	ErrorAfter  float64    `json:"error_after,omitempty"`
	Coverages   []coverage `json:"coverages"`

	Points []confidence.Point `json:"operating_points,omitempty"`
}

type coverage struct {
	Precision float64 `json:"precision"`
	Share     float64 `json:"share"` // of the answers that are sure enough; 0: the images do not support the precision
}

func newCalibrated(x *heads.Calibration) calibrated {
	s, r := calibrated{Images: x.Images, Points: x.Points}, x.After
	if r == nil {
		return s
	}
	if s.Temperature = r.Temperature; r.Temperature != 0 {
		s.ErrorBefore, s.ErrorAfter = x.Before.CalibrationError(), r.CalibrationError()
	}
	for _, precision := range []float64{0.9, 0.95, 0.98, 0.99} {
		c := coverage{Precision: precision}
		if cut, ok := r.Reach(precision); ok {
			c.Share = float64(cut.Answers) / float64(r.Answers())
		}
		s.Coverages = append(s.Coverages, c)
	}
	return s
}

func (s calibrated) print(w io.Writer) {
	if s.Images > 0 {
		fmt.Fprintln(w, "calibrated on", plural.Count(s.Images, "image"))
	} else if s.Points == nil {
		fmt.Fprintln(w, "the model has no default recall now")
	}
	for _, p := range s.Points {
		fmt.Fprintln(w, p.Text())
	}
	if s.Temperature != 0 {
		fmt.Fprintf(w, "expected calibration error on them: %.1f points before, %.1f now (temperature %v)\n", 100*s.ErrorBefore, 100*s.ErrorAfter, s.Temperature)
	}
	if s.Points != nil { // The other figures are those without the recalls.
		return
	}
	for _, c := range s.Coverages {
		verdict := "is not supported by these images"
		if c.Share > 0 {
			verdict = fmt.Sprintf("keeps %.0f%% of the answers", 100*c.Share)
		}
		fmt.Fprintf(w, "--min-precision %.2f %s\n", c.Precision, verdict)
	}
}
