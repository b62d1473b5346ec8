package main

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"slices"
	"sync/atomic"

	"github.com/spf13/cobra"

	"pupil/internal/base/plural"
	"pupil/internal/cli/config"
	"pupil/internal/kernel/vector"
	"pupil/internal/task"
	"pupil/internal/task/tasks"
	"pupil/worker/export"
	"pupil/worker/student"
)

// measured are how many images a file is measured with, at most.
const measured = 500

// fewImages are too few to calibrate with.
const fewImages = 50

// quality says how good an exported file is.
type quality struct {
	Accuracy *float64    `json:"accuracy,omitempty"` // of the file as it is written; with --novelty class an image that it refuses counts as wrong
	Measured int         `json:"measured,omitempty"` // images whose class is known
	HeldOut  bool        `json:"held_out,omitempty"` // they are the held-out images of the student's run
	Score    *task.Score `json:"score,omitempty"`    // in place of the accuracy, for another task than classes
	Predict  *task.Score `json:"predict,omitempty"`  // for masks and boxes: that of worker predict, which sees each image at its own proportions
	Shorter  *shortened  `json:"shorter,omitempty"`

	MeasuredStep int `json:"measured_step,omitempty"` // see wire.Classifier
}

// shortened says what shorter numbers cost. Shares are of Pictures.
type shortened struct {
	Precision export.Precision `json:"precision"`
	Pictures  int              `json:"pictures"`
	Known     int              `json:"known,omitempty"`    // of them, those whose class is known
	Before    float64          `json:"before,omitempty"`   // share of Known that is right in float32
	After     float64          `json:"after,omitempty"`    // and with shorter numbers
	Same      float64          `json:"same,omitempty"`     // share that gets the same class as in float32
	Cosine    float64          `json:"cosine,omitempty"`   // without a classifier: of the features with those of float32, on average
	HeldOut   bool             `json:"held_out,omitempty"` // they are the held-out images of the student's run

	// For tags or a number. Same is then the share that gets the same tags.
	Float32    *task.Score `json:"float32,omitempty"`    // the score in float32
	Difference float64     `json:"difference,omitempty"` // mean distance of the values from those of float32
	text       string

	Spared  float64     `json:"spared,omitempty"`  // share of the multiply-adds that an int8 file does in float32
	Refused *[2]float64 `json:"refused,omitempty"` // shares whose novelty is above 1, in float32 and with shorter numbers
}

// pixels are images as a file takes them.
type pixels struct {
	images  [][]byte
	labels  []int
	targets []string
	own     []*task.Map // for masks and boxes: see ownMap
	names   []string    // that the targets use for the logits
	heldOut bool
	total   int // of which the images are a sample; 0: they are all
	left    unmeasured

	calibration [][]byte // for int8 only
}

// measure runs the file's network on the images that the user gives, or on the held-out ones of the run. For int8 it first calibrates the Config.
// trained are the names that the classes had before --rename.
//
// A student that has learned the held-out images cannot be measured on them. The network from before that is converted in the same way and stands in.
func (e *exporting) measure(cmd *cobra.Command, m *student.Model, c *export.Config, trained []string) (quality, error) {
	if len(e.images) > 0 || c.Head != nil {
		return e.measureNetwork(cmd, m, c, trained)
	}
	before, err := m.Measured(cmd.Context())
	if err != nil {
		return quality{}, err
	}
	if before == m {
		return e.measureNetwork(cmd, m, c, trained)
	}
	standIn := *c
	if c.Detector != nil {
		own, err := before.OwnDetector(cmd.Context())
		if err != nil {
			return quality{}, err
		}
		standIn.Detector = cmp.Or(own, c.Detector)
	}
	if c.Precision == export.Int8 {
		if _, err := e.measureNetwork(cmd, m, c, trained); err != nil {
			return quality{}, err
		}
	}
	q, err := e.measureNetwork(cmd, before, &standIn, trained)
	if q.HeldOut {
		q.MeasuredStep = before.Config.Provenance.Step
	}
	return q, err
}

func (e *exporting) measureNetwork(cmd *cobra.Command, m *student.Model, c *export.Config, trained []string) (quality, error) {
	if c.Precision == export.Float32 && len(trained) == 0 {
		return quality{}, nil
	}
	p, err := e.pixels(cmd, m, c.Classes()[:len(trained)], trained)
	switch {
	case err != nil:
		return quality{}, err
	case len(p.images) > 0:
	case c.Precision == export.Int8:
		return quality{}, config.Usagef("--precision %s needs images for calibration; give a folder of them with --images", export.Int8)
	case c.Precision == export.Float16:
		fmt.Fprintf(cmd.ErrOrStderr(), "note: use --images FOLDER to measure how much accuracy %s costs\n", c.Precision)
		fallthrough
	default:
		return quality{}, nil
	}
	work := len(p.images)
	if c.Precision != export.Float32 {
		work += len(p.images) + export.QuantizePasses*min(len(p.calibration), export.QuantizeImages)
	}
	meter := config.Meter(cmd.ErrOrStderr(), "measuring the exports", "images")
	defer meter.Close()
	var done atomic.Int64
	c.Progress = func() { meter.Set(int(done.Add(1)), work) }
	long := *c
	long.Precision = export.Float32
	var r computed
	if r.outputs, r.features, err = export.ComputeFeatures(m.Network, m.State, long, p.images); err != nil {
		return quality{}, err
	}
	s, exact := quality{}, r
	if c.Precision != export.Float32 {
		if s.Shorter, r, err = shorten(m, c, p, r, meter.Notice); err != nil {
			return quality{}, err
		}
	}
	switch {
	case e.task == tasks.Default:
		s.count(c, p, r)
	case m.Dense():
		err = e.scoreMaps(&s, c, p, exact, r)
	default:
		err = s.score(e.task, c.Calibration, p, exact, r)
	}
	if err != nil {
		return quality{}, err
	}
	if s.Measured > 0 && p.total > 0 {
		meter.Notice(fmt.Sprintf("note: the %s is measured on a sample of %d of the %d images", s.name(), len(p.images), p.total))
	}
	if len(trained) > 0 && e.task == tasks.Default {
		p.left.print(meter.Notice, s.Measured, unknownClass)
	}
	return s, nil
}

// computed is what a file gives for some images; see export.ComputeFeatures.
type computed struct {
	outputs  [][]float32
	features []float32
}

// count finds the accuracy.
func (s *quality) count(c *export.Config, p pixels, r computed) {
	right, width := 0, len(r.features)/len(p.images)
	for i, label := range p.labels {
		if label < 0 {
			continue
		}
		s.Measured++
		if vector.Argmax(r.outputs[i]) == label && !(c.NoneClass && c.Detector.Score(r.features[i*width:][:width]) > 1) {
			right++
		}
	}
	if s.Measured > 0 {
		s.Accuracy, s.HeldOut = new(float64(right)/float64(s.Measured)), p.heldOut
	}
}

func (s *quality) print(w io.Writer) {
	if s.Accuracy != nil {
		fmt.Fprintf(w, "accuracy: %.1f%% of %s\n", 100**s.Accuracy, imageCount(s.Measured, s.HeldOut))
	}
	if s.Score != nil {
		fmt.Fprintf(w, "%s on %s\n", s.Score.Figure, imageCount(s.Measured, s.HeldOut))
	}
	if s.Predict != nil && s.Predict != s.Score {
		fmt.Fprintf(w, "with worker predict, at each image's own proportions: %s\n", s.Predict.Figure)
	}
	if s.Shorter != nil {
		fmt.Fprintln(w, s.Shorter)
	}
	if s.MeasuredStep > 0 {
		fmt.Fprintf(w, "measured with the student after step %d, before it learned those images; to measure this file, give new ones with --images\n", s.MeasuredStep)
	}
}

func imageCount(n int, heldOut bool) string {
	if heldOut {
		return plural.Count(n, "held-out image")
	}
	return plural.Count(n, "image")
}

// shorten readies the Config for its precision, and compares what it then computes with what float32 has computed.
func shorten(m *student.Model, c *export.Config, p pixels, before computed, notice func(string)) (_ *shortened, after computed, err error) {
	if c.Precision == export.Int8 {
		if len(p.calibration) < fewImages && !m.Dense() {
			notice(fmt.Sprintf("note: %s should be calibrated on at least 100 images, but there are only %d", export.Int8, len(p.calibration)))
		}
		if c.Quantized, err = export.Quantize(m.Network, m.State, *c, p.calibration); err != nil {
			return nil, after, err
		}
	}
	if after.outputs, after.features, err = export.ComputeFeatures(m.Network, m.State, *c, p.images); err != nil {
		return nil, after, err
	}
	s := &shortened{Precision: c.Precision, Pictures: len(p.images), HeldOut: p.heldOut}
	s.compare(before.outputs, after.outputs, p.labels, len(c.Classes()) > 0)
	if c.Quantized != nil {
		s.Spared = c.Quantized.Spared()
	}
	if d := c.Detector; d != nil {
		c.Detector = d.Shifted(before.features, after.features)
		s.Refused = &[2]float64{refused(d.Scores(before.features)), refused(c.Detector.Scores(after.features))}
		if c.Detector.Limit > 1.1*d.Limit && c.Precision == export.Int8 {
			notice(fmt.Sprintf("note: %s makes the novelty score less precise, so more unknown images pass; --precision %s does not", export.Int8, export.Float16))
		}
	}
	if s.Before-s.After > 0.02 && c.Precision == export.Int8 {
		notice(fmt.Sprintf("note: %s costs accuracy; --precision %s hardly does", export.Int8, export.Float16))
	}
	return s, after, nil
}

// refused is the share of some novelties that are above 1.
func refused(scores []float64) float64 {
	n := len(scores)
	return float64(len(slices.DeleteFunc(scores, func(s float64) bool { return s <= 1 }))) / float64(n)
}

func (s *shortened) compare(before, after [][]float32, labels []int, classified bool) {
	n, same := float64(s.Pictures), 0
	for i := range before {
		if !classified {
			s.Cosine += cosine(before[i], after[i]) / n
			continue
		}
		was, is := vector.Argmax(before[i]), vector.Argmax(after[i])
		if was == is {
			same++
		}
		if labels[i] >= 0 {
			s.Known++
			if was == labels[i] {
				s.Before++
			}
			if is == labels[i] {
				s.After++
			}
		}
	}
	s.Same = float64(same) / n
	if s.Known > 0 {
		s.Before, s.After = s.Before/float64(s.Known), s.After/float64(s.Known)
	}
}

func (s *shortened) String() string {
	text := s.cost()
	if r := s.Refused; r != nil {
		text += fmt.Sprintf("\nnone of these with %s: %.1f%%, with %s: %.1f%%", export.Float32, 100*r[0], s.Precision, 100*r[1])
	}
	if s.Spared > 0 {
		text += fmt.Sprintf("\n%.0f%% of the multiply-adds stay in %s, because those layers lose too much precision in %s", 100*s.Spared, export.Float32, s.Precision)
	}
	return text
}

func (s *shortened) cost() string {
	kind := imageCount(s.Pictures, s.HeldOut)
	switch {
	case s.text != "":
		return s.text
	case s.Known > 0:
		return fmt.Sprintf("right with %s: %.1f%%, with %s: %.1f%%; the same class: %.1f%%", export.Float32, 100*s.Before, s.Precision, 100*s.After, 100*s.Same)
	case s.Cosine != 0:
		return fmt.Sprintf("cosine of the features in %s and %s: %.4f on average (of %s)", export.Float32, s.Precision, s.Cosine, kind)
	}
	return fmt.Sprintf("the same class with %s and %s: %.1f%% (of %s)", export.Float32, s.Precision, 100*s.Same, kind)
}

func cosine(a, b []float32) float64 {
	return vector.Dot(a, b) / math.Sqrt(vector.Dot(a, a)*vector.Dot(b, b))
}
