package exporter

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"image"
	"strconv"
	"strings"

	"pupil/internal/base/usage"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/task/tasks"
	"pupil/worker/export"
)

// shapeInput applies the Shape, and refuses the options that do not go with the student.
func (e *Exporter) shapeInput(m *model.Model, c *export.Config) error {
	if e.yolo() && !tasks.Traits(m.Config.Task).Detected {
		return usage.Errorf("--for %s is only for students that find boxes; use opencv or onnxruntime", e.Target)
	}
	if !m.Dense() {
		if e.Shape != "" {
			return usage.Errorf("--shape is only for masks and boxes; this student takes squares, whose side --size sets")
		}
		return nil
	}
	switch {
	case m.Config.Config.DecodesBoxes():
		return usage.Errorf("a detector from an ONNX file cannot be exported again; use that file, or train a student from it: pupil train IMAGES OUT --teacher MODEL")
	case e.Head != "" && e.Head != inference.OwnHead || e.Novelty != "":
		return usage.Errorf("--head and --novelty do not apply: %w", m.CheckFeatures())
	case e.Shape == AnyShape && e.oneShape():
		return usage.Errorf("--for %s takes one shape; give it as WIDTHxHEIGHT, or export for onnxruntime or browser", e.Target)
	case e.Shape == AnyShape:
		c.AnyShape = true
	case e.Shape != "":
		if err := e.fixShape(c); err != nil {
			return err
		}
	case e.yolo() && c.Model.Letterbox > 0:
		e.padTo(square(c.Model), c)
	}
	if width, height := c.Input(); e.ending == safetensors && !c.AnyShape { // which takes any shape, and is only measured at one
		c.Width, c.Height = min(width, arch.MaxSize), min(height, arch.MaxSize)
	}
	if e.input = image.Pt(c.Input()); exceeds(e.input) {
		return usage.Errorf("this student sees images of %d x %d pixels, but a file takes at most %d on a side; choose its input with --shape",
			e.input.X, e.input.Y, arch.MaxSize)
	}
	if e.yolo() {
		e.noteTiles(e.input, ownShape(c.Model))
	}
	return nil
}

// oneShape reports whether the file cannot have AnyShape.
func (e *Exporter) oneShape() bool {
	return e.integer() || e.ending == ".tflite" || e.target != nil && e.target.OpenCV
}

// fixShape applies a Shape of WIDTHxHEIGHT. A network finds objects only at about the size that it has learned, so it gets those proportions at its own
// scale, as in predict, and the file resizes its input. An integer file does not, since a chip has no memory for the larger image.
func (e *Exporter) fixShape(c *export.Config) error {
	const most = 4096
	var frame image.Point
	width, height, _ := strings.Cut(e.Shape, "x")
	frame.X, _ = strconv.Atoi(width) // 0 is refused
	frame.Y, _ = strconv.Atoi(height)
	if min(frame.X, frame.Y) < arch.Multiple || max(frame.X, frame.Y) > most {
		return usage.Errorf("--shape is %q; give WIDTHxHEIGHT with sides from %d up to %d, such as 640x480", e.Shape, arch.Multiple, most)
	}
	if e.yolo() {
		if frame.X%arch.Multiple != 0 || frame.Y%arch.Multiple != 0 || max(frame.X, frame.Y) > arch.MaxSize {
			return usage.Errorf("--shape is %q; with --for %s, its sides must be multiples of %d up to %d", e.Shape, e.Target, arch.Multiple, arch.MaxSize)
		}
		e.padTo(frame, c)
		return nil
	}
	own := image.Pt(arch.Frame(cmp.Or(c.Model.Resize, c.Model.Size), float64(frame.X)/float64(frame.Y)))
	c.Width, c.Height = min(own.X, arch.MaxSize), min(own.Y, arch.MaxSize)
	if e.ending != safetensors {
		e.noteTiles(image.Pt(c.Width, c.Height), own)
	}
	switch {
	case frame == image.Pt(c.Width, c.Height), e.page(), e.ending == safetensors: // a page resizes any image, and weights have no input
	case !e.integer():
		c.Frame = frame
	case frame.X%arch.Multiple != 0 || frame.Y%arch.Multiple != 0 || max(frame.X, frame.Y) > arch.MaxSize:
		return usage.Errorf("an integer network takes multiples of %d up to %d; give --shape %dx%d, and scale your images to that", arch.Multiple, arch.MaxSize, c.Width, c.Height)
	default:
		e.console.Note(fmt.Sprintf("an integer file does not scale its input, so objects will be %.1f times as large as the student has learned them, which costs accuracy; "+
			"give --shape %dx%d instead, and scale your images to that", float64(min(frame.X, frame.Y))/float64(min(own.X, own.Y)), c.Width, c.Height))
		c.Width, c.Height = frame.X, frame.Y
	}
	return nil
}

// originalHead is the Head with which a plain ONNX file can take the place of the one that the student was made from; "": there is none.
func (e *Exporter) originalHead(m *model.Model, c export.Config) string {
	kept := m.Network.Graph().Interface
	if kept == nil || !e.plainONNX() || e.Novelty != "" {
		return ""
	}
	switch c.Own = kept.Classifies(); {
	case !c.KeepsInterface():
		return ""
	case c.Own:
		return inference.OwnHead
	}
	return inference.NoHead
}

func (e *Exporter) plainONNX() bool { return e.target == nil && e.ending != safetensors }

// addClassifier chooses the originalHead, or else as predict does. Classes without names are numbered. Without any classifier the file gives only features.
func (e *Exporter) addClassifier(ctx context.Context, m *model.Model, c *export.Config) error {
	choice := inference.Choice{Head: e.Head, TeacherShare: e.TeacherShare, Prior: e.Prior, MinRecall: e.MinRecall}
	if e.Head == "" && !inference.HoldsCascade(ctx, m) {
		choice.Head = e.originalHead(m, *c)
	}
	if e.task, e.head, e.cascade = tasks.Default, nil, nil; choice.Head == inference.NoHead {
		return choice.Adjust(nil)
	}
	p, err := e.openPredictor(ctx, m, choice)
	c.Model, c.Student = m.Config, m.Digest // a head can change the preparation
	switch outputs := m.Network.Width(graph.Logits); {
	case errors.Is(err, model.ErrNoClassifier) && (e.TeacherShare != nil || e.Prior != "" || len(e.MinRecall) > 0):
		return choice.Adjust(nil)
	case errors.Is(err, model.ErrNoClassifier) && outputs > 0 && e.ending != safetensors: // which has all tensors in any case
		for i := range outputs {
			c.Model.Classes = append(c.Model.Classes, strconv.Itoa(i))
		}
		c.Own = true
		e.console.Note(fmt.Sprintf("the student's classes have no names, so they are numbered 0 to %d", outputs-1))
		return nil
	case errors.Is(err, model.ErrNoClassifier) && e.Head == "":
		return nil
	case err != nil:
		return err
	}
	found := p.Classifier
	e.task, c.Detector, c.Calibration, c.Confidence, c.Own = found.Task(), found.Detector, found.Calibration(), found.Confidence, found.Own()
	c.Head, e.head, e.hasQuick = headOf(found), found.Head, found.Quick() != nil
	if e.Quick && e.hasQuick {
		e.cascade = p
	}
	if found.Cascade() != nil {
		e.cascade = cmp.Or(e.cascade, p.WithQuick(nil))
		return e.checkCascade()
	}
	c.Threshold, err = p.StoredThreshold(ctx)
	return err
}

// openPredictor is that of the console, for a classifier that a file can hold.
func (e *Exporter) openPredictor(ctx context.Context, m *model.Model, choice inference.Choice) (*model.Predictor, error) {
	p, err := e.console.OpenStored(ctx, m, choice)
	if err == nil {
		err = choice.Overrule(e.Threshold, p.Task())
	}
	if err == nil && e.roundsOtherwise(m) { // What the recalls cost the model says nothing about such a file.
		err = choice.Adjust(p.Classifier)
	} else if err == nil {
		err = e.console.Adjust(p, choice)
	}
	if err == nil && p.Classifier.Own() && p.Classifier.Confidence.Unmeasured().Bias != nil && !m.TakesBias() {
		err = usage.Errorf("--min-recall: this network's last layer has no bias, so a file cannot hold the recall; fit a head with pupil fit-head, and calibrate that")
	}
	return p, err
}

// headOf is nil unless the classifier is a head.
func headOf(c *model.Classifier) *export.Head {
	h := c.Head
	if h == nil {
		return nil
	}
	return &export.Head{Classes: h.Classes, Weights: h.Weights, Bias: h.Bias, Task: tasks.Stored(c.Task()), Faces: h.Faces}
}

func (e *Exporter) setThreshold(c *export.Config) error {
	switch t := e.Threshold; {
	case t == nil:
	case e.task.Export(c.Classes(), c.Calibration).Threshold == 0:
		return usage.Errorf("--threshold is only for boxes; leave it out")
	case !(*t > 0 && *t < 1):
		return usage.Errorf("--threshold is %v; it must be above 0 and below 1", *t)
	default:
		c.Calibration, c.Confidence = []float64{*t}, nil // which was measured at another threshold
	}
	return nil
}

// renameClasses gives the classes their new names, and says which classifier the file has.
func (e *Exporter) renameClasses(c *export.Config) (classifier string, _ error) {
	named := e.task.Export(c.Classes(), c.Calibration).NamesKey != ""
	classes, err := rename(c.Classes(), e.Rename)
	if err == nil {
		c.Confidence = c.Confidence.Renamed(c.Classes(), classes)
	}
	switch {
	case !named && len(e.Rename) > 0:
		return "", model.Inapplicable("rename", e.task.Name())
	case err != nil:
		return "", usage.Errorf("--rename: %w", err)
	case c.Head != nil && !named:
		return "head", nil
	case c.Head != nil:
		c.Head.Classes = classes
		return "head of " + strings.Join(classes, ", "), nil
	case c.Own:
		c.Model.Classes = classes
		return inference.OwnHead, nil
	}
	return inference.NoHead, nil
}

// setNovelty keeps the classifier's novelty detector only for a page, or where the options ask for it, since programs count on the number of outputs
// and of classes. It reports whether a detector stays unused.
func (e *Exporter) setNovelty(c *export.Config) (unused bool, err error) {
	switch c.NoneClass = e.Novelty == AsClass; {
	case e.Novelty == "" && !e.page():
		unused, c.Detector = c.Detector != nil, nil
	case e.Novelty != "" && !c.Own && c.Head == nil:
		err = usage.Errorf("--novelty requires a classifier, and this export has none")
	case e.Novelty != "" && c.Detector == nil:
		err = usage.Errorf("--novelty: %s", model.NoDetector)
	}
	return unused, err
}
