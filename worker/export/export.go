package export

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"image"
	"maps"
	"slices"
	"strconv"
	"strings"

	"pupil/augment"
	"pupil/internal/learn/confidence"
	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
	"pupil/internal/net/novelty"
	"pupil/internal/task"
	"pupil/internal/zoo/origin"
	"pupil/internal/zoo/weights"
)

// Config says what is written besides the network's features.
type Config struct {
	Model   nn.ModelConfig
	Student string // digest of the model's folder
	Version string // of this program
	Fold    bool   // batch norms become part of the convolutions
	OpenCV  bool   // of an ONNX file: as OpenCV's dnn module takes it, versions 4.6 and later
	RGB     bool   // of a TFLite file: a network for grey images takes colour ones, as MediaPipe requires
	Own     bool   // with the network's own classifier
	Head    *Head  // with this classifier

	Threshold float64 // of the first class's probability: below it a page says that the image perhaps shows none of the classes

	Calibration []float64 // of a classifier for tags, boxes or a number; nil: the task's default

	Confidence *confidence.Record // its bias and temperature go into the own classifier's weights, and its answers into a safetensors file; may be nil

	StandIn string // the JSON that lets the file use its teacher's galleries; "": there is none

	Origin origin.Sources // of the model, with their licences; nil: the file says nothing of them

	Width, Height int  // of the input of a file for masks or boxes, in multiples of 32 pixels; 0: see Input
	AnyShape      bool // in their place: an ONNX file takes any such width and height

	// Frame is the size that an ONNX or TFLite file for masks or boxes takes instead, and resizes to the Input itself; zero: it takes the Input.
	Frame image.Point

	Name string // of the files for micro, and the prefix of their C names; "": model

	// Detector adds the output Novelty, float32 [N, 1], after all others; nil: none. With NoneClass the outputs stay, and the probabilities get the class None
	// as their last. A page uses it instead of the Threshold, and a safetensors file has its basis and limit.
	Detector  *novelty.Detector
	NoneClass bool

	Precision Precision  // of a Target's file; "": float32
	Quantized *Quantized // for int8 and integer
	Ranges    []Range    // for int8 without Quantized
	Progress  func()     // called by Quantize and Compute after each image, from several goroutines; nil: nobody

	form form // of an ONNX file for a Target
}

// form is what an ONNX file takes and gives, if that is not what ONNX says.
type form struct {
	pixels     bool // 0 to 255 go in, and one output comes out
	bytes      bool // they are uint8 [N, size, size, channels]
	photoPrism bool // the metadata say it in PhotoPrism's words, too
	yolo       bool // it has the input and output of YOLOv8
	page       bool // it is a web page, which takes images of any shape
}

// Head is a fully connected classifier of the pooled features.
type Head struct {
	Classes []string
	Weights []float32 // [len(Classes), features]
	Bias    []float32 // [len(Classes)]
	Task    string    // "": classes
	Faces   bool      // the head was fitted to aligned faces
}

func (c *Config) validate(n *nn.Network, s *graph.State) error {
	switch {
	case c.Own && c.Head != nil:
		return errors.New("export: choose one classifier, either the network's own or a head")
	case n.Config().Architecture == arch.ONNX && n.Config().Listing == "":
		return errors.New("export: a network from an ONNX file cannot be exported again; use that file, or train a student from it: " +
			"pupil init IMAGES JOB --teacher MODEL")
	case !c.task().Traits().ByClass && (c.NoneClass || c.form.photoPrism):
		return fmt.Errorf("export: PhotoPrism and --novelty class need classes, but the student's task is %s", c.taskName())
	case c.Own && n.Width(graph.Logits) == 0:
		return errors.New("export: the network has no classifier of its own")
	case c.Head != nil && (len(c.Head.Bias) != len(c.Head.Classes) || len(c.Head.Weights) != len(c.Head.Classes)*n.Features()):
		return fmt.Errorf("export: a head of %d classes with %d weights and %d biases for %d features", len(c.Head.Classes),
			len(c.Head.Weights), len(c.Head.Bias), n.Features())
	}
	if err := c.checkMap(); err != nil {
		return err
	}
	if err := c.describeTask(map[string]string{}); err != nil {
		return err
	}
	if err := c.checkDetector(n.Features()); err != nil {
		return err
	}
	return n.Graph().Fits(s)
}

// bound is the network with its weights and the Config's classifier, and nothing else.
func (c *Config) bound(n *nn.Network, s *graph.State) (*graph.Graph, error) {
	if err := c.validate(n, s); err != nil {
		return nil, err
	}
	n, err := c.shaped(n)
	if err != nil {
		return nil, fmt.Errorf("export: %w", err)
	}
	g := n.Graph().Bind(c.tempered(n, s))
	if c.Head != nil {
		g = g.Classify(c.Head.Weights, c.Head.Bias)
	}
	outputs := map[graph.Output]int{graph.Pooled: g.Value(graph.Pooled)}
	if c.Own || c.Head != nil {
		outputs[graph.Logits] = g.Value(graph.Logits)
	}
	if c.dense() {
		delete(outputs, graph.Pooled)
	}
	g = g.Prune(slices.Collect(maps.Values(outputs))...)
	mean, std := c.normalisation()
	g.Outputs, g.Input = outputs, graph.Preparation{Size: c.Model.Size, Resize: c.Model.Resize, Interpolation: c.Model.Interpolation, Crop: c.Model.Crop, Mean: mean, Std: std}
	return g, nil
}

// metadata are what a program must know to prepare images and to read the outputs.
func (c *Config) metadata() map[string]string {
	filter := cmp.Or(c.Model.Interpolation, "bilinear")
	m := map[string]string{
		"pupil.student": c.Student, "pupil.architecture": c.Model.Architecture,
		"pupil.width":     strconv.FormatFloat(c.Model.Width, 'g', -1, 64),
		"image.size":      strconv.Itoa(c.Model.Size),
		"image.channels":  strconv.Itoa(c.Model.Channels),
		"image.layout":    "NCHW",
		"image.colours":   "RGB",
		"image.range":     "0..1",
		"image.fit":       c.fit(" with a " + filter + " filter that antialiases"),
		"image.normalize": "(x - mean) / std",
	}
	if name := c.taskName(); name != "" {
		m[task.NameKey] = name
	}
	if c.Model.Channels == 1 {
		m["image.colours"] = "grey"
	}
	if c.form.bytes {
		m["image.layout"] = "NHWC"
	}
	if c.form.pixels {
		m["image.range"], m["image.normalize"] = "0..255", "x"
	}
	if c.Model.Resize > 0 {
		m["image.resize"] = strconv.Itoa(c.Model.Resize)
	}
	if c.Model.Rounded {
		m["image.rounded"] = "true"
	}
	if c.Model.Crop != "" {
		m["image.crop"] = c.Model.Crop
	}
	if c.Model.Background != "" {
		m["image.background"] = c.Model.Background
	}
	if c.faces() {
		m["image.landmarks"] = asJSON(c.Model.Landmarks)
	}
	if c.deep() {
		m["image.levels"] = asJSON(c.Model.Levels)
	}
	mean, std := c.normalisation()
	if !c.form.pixels {
		m["image.mean"], m["image.std"] = asJSON(mean), asJSON(std)
	}
	_ = c.describeTask(m) // validate has tried it
	if c.dense() {
		c.describeMap(m)
	}
	if c.form.yolo {
		c.describeYOLO(m)
	}
	if c.form.photoPrism {
		maps.Copy(m, map[string]string{
			"photoprism.layout": "NCHW", "photoprism.color_order": "RGB", "photoprism.mean": "[0,0,0]", "photoprism.std_dev": "[1,1,1]",
			"photoprism.resize_mode": "center-crop", "photoprism.resize_short_edge": strconv.Itoa(max(c.Model.Resize, c.Model.Size)),
			"photoprism.interpolation": strings.Replace(filter, "bilinear", "linear", 1), "photoprism.logits": "false",
		})
		if c.Whole() {
			m["photoprism.resize_mode"] = "stretch"
			delete(m, "photoprism.resize_short_edge")
		}
	}
	if c.StandIn != "" {
		m[weights.StandInMetadata] = c.StandIn
	}
	if p := c.Model.Provenance; p != nil {
		m["pupil.provenance"] = asJSON(p)
	}
	maps.Copy(m, c.originMetadata())
	return m
}

// originMetadata are those of the metadata that say what the model is made from.
func (c *Config) originMetadata() map[string]string {
	m := map[string]string{}
	if c.Origin != nil {
		c.Origin.Put(m)
	}
	return m
}

// Whole says whether the network sees the whole image, squashed to a square, and not a part of it.
func (c *Config) Whole() bool { return c.Model.Crop == "squash" && c.Model.Resize == c.Model.Size }

// faces says whether the network takes aligned faces.
func (c *Config) faces() bool { return len(c.Model.Landmarks) > 0 }

// deep says whether images of more than 8 bits must be scaled by the model's levels.
func (c *Config) deep() bool { return c.Model.Levels != [2]float64{} }

// background is the colour that the network has seen under transparent pixels.
func (c *Config) background() ([3]uint8, error) {
	view := augment.Config{Size: c.Model.Size, Channels: c.Model.Channels, Background: c.Model.Background}
	if c.Model.Normalize != nil {
		view.Mean, view.Std = c.normalisation()
	}
	p, err := augment.New(view)
	if err != nil {
		return [3]uint8{}, err
	}
	return p.Background(), nil
}

// fit says how an image becomes the input.
func (c *Config) fit(filter string) string {
	switch {
	case c.faces():
		return "a face, warped by the similarity transform that takes its eyes, nose and corners of the mouth (the image's left first) closest to landmarks," + filter
	case c.Shorter() > 0:
		return "the whole image in its own proportions, the shorter side resized to resize and each rounded to a multiple of 32" + filter
	case c.dense():
		return "the whole image, resized to width and height" + filter
	case c.Whole():
		return "the whole picture, both sides resized to size" + filter
	case c.Model.Crop == "squash":
		return "both sides resized to resize" + filter + ", then the centred square of size"
	case c.Model.Resize > 0:
		return "the shorter side resized to resize" + filter + ", then the centred square of size"
	}
	return "the largest centred square, resized to size" + filter
}

// normalisation is (x - mean) / std, for x from 0 to 1.
func (c *Config) normalisation() (mean, std []float64) {
	if z := c.Model.Normalize; z != nil {
		return z.Mean, z.Std
	}
	return make([]float64, c.Model.Channels), slices.Repeat([]float64{1}, c.Model.Channels)
}

// Classes are the names of a file's logits: its classes, its tags, or the bins of its number.
func (c *Config) Classes() (names []string) {
	switch {
	case c.Head != nil:
		names = c.Head.Classes
	case c.Own:
		names = c.Model.Classes
	}
	if c.NoneClass {
		return append(slices.Clip(names), None)
	}
	return names
}

// asJSON is the JSON of what has it.
func asJSON(v any) string {
	text, _ := json.Marshal(v)
	return string(text)
}
