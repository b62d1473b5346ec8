package command

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"pupil/coordinator/plan"
	"pupil/internal/data/target"
	"pupil/internal/zoo/lookup"
	"pupil/internal/zoo/pretrained"
	"pupil/internal/zoo/weights"
	"pupil/storage/npy"
)

// shrinkFlag is the value of --shrink.
type shrinkFlag float64

func (*shrinkFlag) Type() string { return "share" }

func (f *shrinkFlag) String() string {
	if *f == plan.ShrinkAuto {
		return "auto"
	}
	return fmt.Sprint(float64(*f))
}

func (f *shrinkFlag) Set(text string) error {
	number, percent := strings.CutSuffix(text, "%")
	share, err := strconv.ParseFloat(number, 64)
	if percent {
		share /= 100
	}
	if text == "auto" {
		share = plan.ShrinkAuto
	} else if err != nil || !(share > 0 && share < 1) {
		return errors.New("give the share of the teacher's multiply-adds to keep, above 0 and below 1, such as 0.5; or auto, to let --max-ms and --max-mb choose it")
	}
	*f = shrinkFlag(share)
	return nil
}

// checkShrink refuses the flags that contradict --shrink. It turns --faces on for a face network, whose student must learn from aligned faces.
func checkShrink(cmd *cobra.Command, c *plan.Config) error {
	switch {
	case c.Shrink == 0:
		return nil
	case c.Teacher == "" && !c.Faces, c.Teacher == plan.None, c.Detections, npy.Named(c.Teacher):
		return errors.New("--shrink needs a network to cut; name it with --teacher")
	case c.Detector:
		return errors.New("--shrink cannot cut a detector; leave it out, and the student learns the detector's boxes")
	case c.Small || c.Start != "":
		return errors.New("--shrink makes the student from the teacher; leave out --small and --start-from")
	case c.Classes != nil || c.Task != "" && c.Task != target.Classes:
		return errors.New("--shrink keeps the teacher's outputs; leave out --classes and --task, or train a student with them first and shrink that")
	case c.Faces || cmd.Flags().Changed("faces"):
		return nil
	}
	say := func(line string) { fmt.Fprintln(cmd.ErrOrStderr(), line) }
	teacher, err := lookup.Open(cmd.Context(), c.Teacher, weights.Options{Progress: pretrained.Lines(say)})
	if err != nil { // planning explains the error, and a job that exists has its own copy of the teacher
		c.Faces = c.FaceFinder != ""
	} else {
		c.Faces = len(teacher.Config.Landmarks) > 0
	}
	return nil
}
