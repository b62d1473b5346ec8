package exporter

import (
	"cmp"
	"fmt"
	"io"
	"strings"

	"pupil/augment"
	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
	"pupil/internal/task"
	"pupil/internal/task/tasks"
	"pupil/worker/export"
)

// Summary describes an exported file. It is what --json prints.
type Summary struct {
	File       string    `json:"file"`
	Bytes      int       `json:"bytes"`
	Student    string    `json:"student"` // digest
	Features   int       `json:"features"`
	Classifier string    `json:"classifier"`     // none, own or head
	Task       string    `json:"task,omitempty"` // "": classes
	Classes    []string  `json:"classes,omitempty"`
	Tags       []string  `json:"tags,omitempty"`
	Thresholds []float64 `json:"thresholds,omitempty"` // of the tags, or of the classes of boxes if they differ
	Folded     bool      `json:"folded"`
	Labels     string    `json:"labels,omitempty"`  // file of the classes' names, one a line
	Novelty    string    `json:"novelty,omitempty"` // output or class
	Whole      bool      `json:"whole,omitempty"`   // images are squashed to a square, and nothing is cut off

	Width     int     `json:"width,omitempty"` // of the input of a dense file
	Height    int     `json:"height,omitempty"`
	Side      int     `json:"shorter_side,omitempty"` // of images in their own proportions, if the file takes any shape; Width and Height are then the usual ones
	Threshold float64 `json:"threshold,omitempty"`    // of the boxes' scores; the lowest, if there are several

	ScaledWidth  int `json:"scaled_width,omitempty"` // to which such a file resizes its input, if it does
	ScaledHeight int `json:"scaled_height,omitempty"`

	Cascade *CascadeSummary `json:"cascade,omitempty"` // the other fields then describe the student and its input
	Quick   *QuickSummary   `json:"quick,omitempty"`

	SameInterface bool `json:"same_interface,omitempty"` // the input and outputs are those of the ONNX file that the student was made from

	Arena        int      `json:"arena,omitempty"`          // bytes that an integer file needs in TensorFlow Lite Micro
	ESP32S3Arena int      `json:"arena_esp32_s3,omitempty"` // and with that chip's optimised kernels
	Operators    []string `json:"operators,omitempty"`      // that it needs there

	augment.Tones
	Landmarks [][2]float64 `json:"landmarks,omitempty"` // to which a face must be aligned

	Precision export.Precision `json:"precision"`
	Usage     string           `json:"usage"`            // a few lines that run the file, in its folder
	Kotlin    string           `json:"kotlin,omitempty"` // likewise for a TFLite file on Android
	Swift     string           `json:"swift,omitempty"`  // and on iOS
	Quality

	outputs                                                                 string // see task.Export.Summary
	page, padded, oneShape, byClass, unusedDetector, unusedQuick, makesGrey bool
}

// Quality says how good an exported file is.
type Quality struct {
	Accuracy *float64    `json:"accuracy,omitempty"` // of the file as it is written; with --novelty class an image that it refuses counts as wrong
	Measured int         `json:"measured,omitempty"` // images whose label is known
	HeldOut  bool        `json:"held_out,omitempty"` // they are the held-out images of the student's run
	Score    *task.Score `json:"score,omitempty"`    // in place of the accuracy, for another task than classes
	Predict  *task.Score `json:"predict,omitempty"`  // for a dense task: that of pupil predict, which sees each image at its own proportions
	Reduced  *Reduction  `json:"shorter,omitempty"`
	Recalls  []Recall    `json:"recalls,omitempty"` // if the model has any

	MeasuredStep int `json:"measured_step,omitempty"` // see wire.Classifier

	recalls []string // in words
}

// Reduction says what a shorter precision costs, compared with float32.
type Reduction struct {
	Precision export.Precision `json:"precision"`
	Images    int              `json:"pictures"`
	Known     int              `json:"known,omitempty"`    // of the images, those whose class is known
	Before    float64          `json:"before,omitempty"`   // share of Known that is right in float32
	After     float64          `json:"after,omitempty"`    // and in the reduced precision
	Same      float64          `json:"same,omitempty"`     // share of the answers that stay the same; see task.Agreement
	Cosine    float64          `json:"cosine,omitempty"`   // without a classifier: between the features, on average
	HeldOut   bool             `json:"held_out,omitempty"` // the images are the held-out ones of the student's run

	Float32    *task.Score `json:"float32,omitempty"`    // in place of Before, for another task than classes
	Difference float64     `json:"difference,omitempty"` // in place of Same: the mean distance between the values

	Spared  float64     `json:"spared,omitempty"`  // share of the multiply-adds that an int8 file does in float32
	Refused *[2]float64 `json:"refused,omitempty"` // shares of the images whose novelty is above 1, in both precisions

	text string
}

// describe fills in what follows from the file's Config.
func (s *Summary) describe(t task.Task, c export.Config) {
	e := t.Export(c.Classes(), c.Calibration)
	s.Student, s.Task, s.Folded, s.Precision, s.Whole = c.Student, tasks.Stored(t), c.Fold, c.Precision, c.Whole()
	s.Background, s.Levels, s.Landmarks = c.Model.Background, c.Model.Levels, c.Model.Landmarks
	s.Thresholds, s.Threshold, s.outputs = e.Thresholds, e.Threshold, e.Summary
	if s.byClass = t.Traits().ByClass; e.Thresholds != nil && e.Threshold == 0 {
		s.Tags = c.Classes()
	} else if e.NamesKey != "" {
		s.Classes = c.Classes()
	}
	if t.Traits().Dense {
		s.Features, s.Side = 0, c.Shorter()
		s.Width, s.Height = c.Input()
	}
	if c.Frame.X > 0 {
		s.Width, s.Height, s.ScaledWidth, s.ScaledHeight = c.Frame.X, c.Frame.Y, s.Width, s.Height
	}
}

func (s *Summary) describeYOLO() {
	s.padded = true
	s.outputs = "the boxes that reach their class's threshold get scores above 0.5, and the others below 0.25; --threshold changes which those are"
}

// describeInterface says whether the file can take the place of the ONNX file that the student was made from.
func (s *Summary) describeInterface(c export.Config) {
	if s.SameInterface = c.KeepsInterface(); s.SameInterface {
		s.outputs, s.unusedDetector = "it has the input and outputs of the ONNX file that the student was made from; --head chooses another classifier", false
		return
	}
	s.outputs = strings.TrimSpace(s.outputs + "\nit has Pupil's input and outputs; for those of the original ONNX file, keep its size, and leave out --head and --novelty")
}

// Print writes the summary for people.
func (s *Summary) Print(w io.Writer) {
	say := func(applies bool, format string, args ...any) {
		if applies {
			fmt.Fprintf(w, format+"\n", args...)
		}
	}
	gives, names := plural.Count(s.Features, "feature")+", classifier: "+plain.Text(s.Classifier), cmp.Or(strings.TrimSuffix(s.Task, "s"), "class")
	if s.Width > 0 {
		gives, names = s.Task+" of "+plural.Count(len(s.Classes), "class"), "class"
	}
	if s.Cascade != nil || s.Quick != nil {
		gives = "a cascade for " + plural.Count(len(s.Classes), "class")
	}
	say(true, "%s: %.2f MB, %s", s.File, float64(s.Bytes)/1e6, gives)
	s.Quality.print(w)
	say(s.Quick != nil, "%s", s.Quick.text())
	say(s.Cascade != nil, "%s", s.Cascade.text())
	say(s.unusedQuick, "every image goes through the student; --quick adds its quick student, for ONNX Runtime")
	say(s.Side > 0 && s.Reduced != nil, "the precisions were compared on images resized to %d x %d pixels", s.Width, s.Height)
	say(s.Side > 0, "it takes whole images in their own proportions, resized to %d pixels on the shorter side", s.Side)
	shapes := "another --shape, or any"
	if s.oneShape {
		shapes = "another --shape"
	}
	say(s.padded, "it takes whole images, fitted into %d x %d pixels and padded; --shape changes that", s.Width, s.Height)
	say(s.Side == 0 && s.Width > 0 && !s.padded, "it takes whole images, resized to %d x %d pixels; for images of other proportions, choose %s", s.Width, s.Height, shapes)
	say(s.ScaledWidth > 0 && !s.padded, "the file scales them to %d x %d pixels for the student; --size changes that scale", s.ScaledWidth, s.ScaledHeight)
	say(s.ScaledWidth > 0 && s.padded, "the file halves them to %d x %d pixels for the student, since programs for YOLO reduce large images poorly", s.ScaledWidth, s.ScaledHeight)
	say(s.outputs != "", "%s", s.outputs)
	say(s.makesGrey, "it takes colour images, as MediaPipe requires, and makes them grey itself; for one channel, use --for tflite")
	say(s.page, "open index.html from that folder in a browser")
	say(len(s.Landmarks) > 0, "align each face first: turn, scale and shift it so that its eyes, nose and corners of the mouth come closest to %.1f", s.Landmarks)
	say(s.Whole && !s.page && s.Cascade == nil, "resize images to a square for this model; do not crop them")
	say(s.Background != "" && !s.page, "put transparent images on a %s background first", s.Background)
	say(s.Levels != [2]float64{}, "rescale images with more than 8 bits first: %g becomes 0 and %g becomes 255", s.Levels[0], s.Levels[1])
	say(s.Labels != "", "%s: %s names", s.Labels, names)
	say(s.unusedDetector && !s.byClass, "it answers for every image; use --novelty output to detect images that are unlike the training images")
	say(s.unusedDetector && s.byClass, "it assigns a class to every image; use --novelty to detect images of none of the classes")
	say(true, "\nto use it:\n\n%s", s.Usage)
}

func (q *Quality) print(w io.Writer) {
	if q.Accuracy != nil {
		fmt.Fprintf(w, "accuracy: %.1f%% of %s\n", 100**q.Accuracy, imageCount(q.Measured, q.HeldOut))
	}
	if q.Score != nil {
		fmt.Fprintf(w, "%s on %s\n", q.Score.Figure, imageCount(q.Measured, q.HeldOut))
	}
	if q.Predict != nil && q.Predict != q.Score {
		fmt.Fprintf(w, "with pupil predict, at each image's own proportions: %s\n", q.Predict.Figure)
	}
	if r := q.Reduced; r != nil {
		fmt.Fprintln(w, r.text)
		if r.Refused != nil {
			fmt.Fprintf(w, "none of these with %s: %.1f%%, with %s: %.1f%%\n", export.Float32, 100*r.Refused[0], r.Precision, 100*r.Refused[1])
		}
		if r.Spared > 0 {
			fmt.Fprintf(w, "%.0f%% of the multiply-adds stay in %s, because those layers lose too much precision in %s\n", 100*r.Spared, export.Float32, r.Precision)
		}
	}
	for _, text := range q.recalls {
		fmt.Fprintln(w, text)
	}
	if q.MeasuredStep > 0 {
		fmt.Fprintf(w, "measured with the student after step %d, before it learned those images; to measure this file, give new ones with --images\n", q.MeasuredStep)
	}
}

func imageCount(n int, heldOut bool) string {
	if heldOut {
		return plural.Count(n, "held-out image")
	}
	return plural.Count(n, "image")
}
