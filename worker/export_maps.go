package main

import (
	"context"
	"fmt"
	"image"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"pupil/internal/cli/config"
	"pupil/internal/data/target"
	"pupil/internal/net/arch"
	"pupil/internal/task"
	"pupil/internal/task/boxes"
	"pupil/internal/task/masks"
	"pupil/worker/export"
	"pupil/worker/nn"
	"pupil/worker/student"
	"pupil/worker/student/images"
)

// anyShape is the --shape of a file that takes each image in its own proportions.
const anyShape = "any"

// shapeInput applies --shape, and refuses the flags that do not go with the student.
func (e *exporting) shapeInput(cmd *cobra.Command, m *student.Model, c *export.Config) error {
	switch {
	case !m.Dense() && e.shape != "":
		return config.Usagef("--shape is only for masks and boxes; this student takes squares, whose side --size sets")
	case !m.Dense():
		return nil
	case e.head != "" && e.head != "own" || e.novelty != "":
		return config.Usagef("--head and --novelty do not apply: %w", m.CheckFeatures())
	case e.shape == anyShape && (c.OpenCV || kindOf(e.out) == ".tflite"):
		return config.Usagef("--for %s takes one shape; give it as WIDTHxHEIGHT, or export for onnxruntime or browser", e.target)
	case e.shape == anyShape:
		c.AnyShape = true
	case e.shape != "" && cmd.Flags().Changed("size"):
		return config.Usagef("give either --shape or --size")
	case e.shape != "":
		width, height, _ := strings.Cut(e.shape, "x")
		c.Width, _ = strconv.Atoi(width) // 0 is refused
		c.Height, _ = strconv.Atoi(height)
		if slices.ContainsFunc([]int{c.Width, c.Height}, func(side int) bool { return side < 1 || side > nn.MaxSize || side%arch.Multiple != 0 }) {
			return config.Usagef("--shape is %q; give WIDTHxHEIGHT in multiples of %d up to %d, such as 640x480, or any", e.shape, arch.Multiple, nn.MaxSize)
		}
	}
	if width, height := c.Input(); kindOf(e.out) == ".safetensors" && !c.AnyShape { // which takes any shape, and is only measured at one
		c.Width, c.Height = min(width, nn.MaxSize), min(height, nn.MaxSize)
	}
	if e.input = image.Pt(c.Input()); max(e.input.X, e.input.Y) > nn.MaxSize {
		return config.Usagef("this student sees images of %d x %d pixels, but a file takes at most %d on a side; choose its input with --shape",
			e.input.X, e.input.Y, nn.MaxSize)
	}
	return nil
}

// setThreshold applies --threshold.
func (e *exporting) setThreshold(cmd *cobra.Command, c *export.Config) error {
	switch {
	case !cmd.Flags().Changed("threshold"):
	case e.task.Name() != target.Boxes:
		return config.Usagef("--threshold is only for boxes; leave it out")
	case !(e.threshold > 0 && e.threshold < 1):
		return config.Usagef("--threshold is %v; it must be above 0 and below 1", e.threshold)
	default:
		c.Calibration, c.Confidence = []float64{e.threshold}, nil // which was measured at another threshold
	}
	return nil
}

// mostScenes is how many images a file for masks or boxes is measured or calibrated with. Each has many answers, and takes much time and memory.
func (e *exporting) mostScenes() int {
	const pixels = 20 << 20
	return max(4, min(100, pixels/(e.input.X*e.input.Y)))
}

// ownMap is what worker predict computes of an image, at its own proportions; nil: the image has no labels to score that with.
func ownMap(ctx context.Context, m *student.Model, mapper *student.Mapper, item images.Item, data []byte) (*task.Map, error) {
	if item.Target == "" {
		return nil, nil
	}
	scene, err := m.DecodeScene(data, item.Decoding)
	if err != nil {
		return nil, err
	}
	return mapper.Map(ctx, scene)
}

// scoreMaps is score for masks and boxes. It also compares the file with worker predict, to show what its fixed shape costs.
func (e *exporting) scoreMaps(s *quality, c *export.Config, p pixels, exact, written computed) error {
	predict := func(m task.Map) task.Prediction {
		return e.task.Predict(task.Outputs{Names: p.names, Map: &m, Calibration: c.Calibration}, task.Options{Top: 1})
	}
	scorers := []task.Scorer{e.task.NewScorer(), e.task.NewScorer(), e.task.NewScorer()}
	var same, all int
	for i := range p.images {
		stride := c.Model.Decoder
		before := task.Map{Rows: e.input.Y / stride, Columns: e.input.X / stride, Channels: c.Model.Outputs, Width: e.input.X, Height: e.input.Y}
		labelled := i < len(p.own) && p.own[i] != nil
		if labelled {
			before.Width, before.Height = p.own[i].Width, p.own[i].Height
		}
		after := before
		before.Values, after.Values = exact.outputs[i], written.outputs[i]
		predictions := []task.Prediction{predict(after), predict(before)}
		agreeing, of := agreement(predictions[0], predictions[1])
		if same, all = same+agreeing, all+of; !labelled {
			continue
		}
		for k, prediction := range append(predictions, predict(*p.own[i])) {
			if err := scorers[k].Add(prediction, task.Truth{Target: p.targets[i]}); err != nil {
				return err
			}
		}
	}
	if s.Score, s.Predict = brief(scorers[0]), brief(scorers[2]); s.Score != nil {
		s.Measured, s.HeldOut = s.Score.Images, p.heldOut
	}
	if c.Shorter() > 0 && s.Shorter == nil { // such a file computes what worker predict does
		s.Score = s.Predict
	}
	if short := s.Shorter; short != nil {
		short.Float32, short.Same = brief(scorers[1]), 1-float64(all-same)/float64(max(all, 1))
		what := map[string]string{target.Masks: "pixels", target.Boxes: "boxes"}[e.task.Name()]
		short.text = fmt.Sprintf("the same %s with %s and %s: %.1f%% (in %s)", what, export.Float32, short.Precision, 100*short.Same, imageCount(short.Pictures, short.HeldOut))
		if short.Float32 != nil {
			short.text += fmt.Sprintf("; with %s: %s", export.Float32, short.Float32.Figure)
		}
	}
	return nil
}

// agreement counts the pixels or boxes of two predictions, and those that the other one has too.
func agreement(a, b task.Prediction) (same, all int) {
	if a, ok := a.(masks.Prediction); ok {
		for i, class := range b.(masks.Prediction).Mask.Pixels {
			if a.Mask.Pixels[i] == class {
				same++
			}
		}
		return same, len(a.Mask.Pixels)
	}
	both := [][]boxes.Found{a.(boxes.Prediction).Found(), b.(boxes.Prediction).Found()}
	for side, found := range both {
		for _, f := range found {
			if slices.ContainsFunc(both[1-side], func(g boxes.Found) bool { return g.Class == f.Class && g.Box.IoU(f.Box) > boxes.Overlap }) {
				same++
			}
		}
	}
	return same, len(both[0]) + len(both[1])
}

// describeMap adds the input and the threshold of a file for masks or boxes.
func (s *exported) describeMap(c export.Config) {
	s.Features, s.Classes, s.Side = 0, c.Classes(), c.Shorter()
	if s.Width, s.Height = c.Input(); s.Task == target.Boxes {
		s.Threshold = boxes.ThresholdOf(c.Calibration)
	}
}

func (s *exported) printMap(w io.Writer) {
	if s.Side > 0 && s.Shorter != nil {
		fmt.Fprintf(w, "the precisions were compared on images resized to %d x %d pixels\n", s.Width, s.Height)
	}
	if s.Side > 0 {
		fmt.Fprintf(w, "it takes whole images in their own proportions, resized to %d pixels on the shorter side\n", s.Side)
	} else {
		fmt.Fprintf(w, "it takes whole images, resized to %d x %d pixels; for images of other proportions, choose another --shape, or any\n", s.Width, s.Height)
	}
	if s.Task == target.Boxes {
		fmt.Fprintf(w, "it gives the boxes whose score reaches %g; --threshold changes that\n", s.Threshold)
	}
}
