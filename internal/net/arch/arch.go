// Package arch has the architectures. Each file holds a family: the function that builds its graph, its tensors' names in each library, and how
// it is recognised in a config.json. [families] is the only list of the convolutional ones. Vision transformers, which can only teach, share one design,
// [Transformer], and are listed in [kinds]. [Detectors] have heads of their own.
package arch

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"pupil/internal/net/graph"
)

var families = []*family{&resNets, &plains, &mobileNetsV2, &mobileNetsV3, &mobileNetsV4, &efficientNetsLite}

// family is architectures that share their names.
type family struct {
	title    string
	variants []variant // of several with the same tensors, weights are taken for the first
	namings  []naming  // the first one is Pupil's own
	hidden   bool      // Config.Hidden can be above 0

	classifier []string // modules that belong to the classifier, although their names do not say so

	timm      *regexp.Regexp // the architectures of timm that compute alike; others can have the same tensors
	processor string         // the class that prepares its images in transformers
	fixed     map[string]any // keys of a foreign config.json that change the computation unless they have these values

	// adapt sets what weights do not show: the variant, and the epsilon that they were trained with if that is not the variant's. It may be nil.
	adapt func(m *Match, h Hints)
}

// variant is an architecture.
type variant struct {
	name  string
	stem  float64 // channels of the first convolution at width 1; 0: channels are rounded, so the width must be searched for
	input graph.Preparation
	build func(b *builder) error
}

// imageNet is how images are prepared where nothing else is known.
func imageNet(size int) graph.Preparation {
	return graph.Preparation{Size: size, Resize: size * 256 / 224, Mean: []float64{0.485, 0.456, 0.406}, Std: []float64{0.229, 0.224, 0.225}}
}

// Endings of the names of variants.
const (
	cifar      = "_cifar" // for small images
	tensorFlow = "_tf"    // padded as TensorFlow pads
)

// Library is where tensors have their names from.
type Library string

// The libraries.
const (
	Torchvision  Library = "torchvision"
	Timm         Library = "timm"
	Transformers Library = "transformers"
	Sequential   Library = "nn.Sequential"
)

// naming gives the names of the modules at a place: of the layer, and of its batch norm.
type naming struct {
	library Library
	of      func(p place) (layer, norm string)
}

// place is where a layer is in its network. All numbers begin at 0.
type place struct {
	part         part
	stage, block int  // block counts within the stage
	number       int  // of the block, through all stages
	index        int  // of the layer in its block or classifier
	expands      bool // the block begins with an expansion
}

// part is what a layer is for.
type part uint8

const (
	stem part = iota
	branch
	downsample
	expand
	filter
	squeeze
	excite
	project
	last
	hidden
	logits
)

// builder builds a network with the names of a library.
type builder struct {
	*graph.Builder
	Config
	naming
}

func (b *builder) conv(x int, p place, outputs, size, stride int, act graph.Activation) int {
	name, norm := b.of(p)
	return b.Conv(x, graph.Filter{Name: name, Norm: norm, Outputs: outputs, Size: size, Stride: stride, Depthwise: p.part == filter, Act: act})
}

func (b *builder) linear(x int, p place, outputs int, act graph.Activation, weight, bias graph.Init, more ...int) int {
	name, _ := b.of(p)
	x = b.Linear(x, name, outputs, act, weight, bias, more...)
	if p.part == logits {
		b.Graph.Outputs[graph.Logits] = x
	}
	return x
}

// Config names a network.
type Config struct {
	Architecture string  `json:"architecture"` // one of Names
	Width        float64 `json:"width"`        // width multiplier; 1 is the published network
	Outputs      int     `json:"outputs"`      // width of the logits; 0: no classifier
	Size         int     `json:"size"`         // height and width of the images, in pixels
	Channels     int     `json:"channels"`     // of the images: 1 or 3

	// Widths narrows the layers one by one; "": the network is whole.
	Widths Widths `json:"widths,omitempty"`

	// Projection is the width of a linear layer on the pooled features, besides the classifier; 0: none, as in other libraries.
	// With a decoder, the layer reads one of the decoder's maps instead.
	Projection int `json:"projection,omitempty"`

	// Embedding makes the projection the network's features, in place of the pooled ones. Such a network has no classifier.
	Embedding bool `json:"embedding,omitempty"`

	// Hidden is the width of a layer with ReLU between the pooled features and the classifier of a MobileNetV2; 0: none, as in
	// torchvision. Teachable Machine has one.
	Hidden int `json:"hidden,omitempty"`

	// Decoder is the stride of a map of logits, 4 or 8, which a decoder gives in place of the classifier; 0: there is none. The Detectors have 32.
	Decoder int `json:"decoder,omitempty"`

	// Pyramid is the number of channels of a decoder with residual blocks; 0: the decoder is a plain one.
	Pyramid int `json:"pyramid,omitempty"`

	// Transformer is the design of a vision transformer, whose Architecture is the name of its kind; zero: the network is convolutional.
	Transformer Transformer `json:"transformer,omitzero"`

	// Listing has the layers of a student whose Architecture is ONNX.
	Listing Listing `json:"graph,omitempty"`
}

// ONNX is the Architecture of a network whose design comes with its weights: in an ONNX file, or as a student's Listing.
const ONNX = "onnx"

// Bounds of a Config, so that a broken file cannot ask for all memory.
const (
	MaxSize    = 2048
	MaxOutputs = 1 << 20 // also of the projection
)

// Names lists the convolutional architectures, sorted.
func Names() (names []string) {
	for _, f := range families {
		for _, v := range f.variants {
			names = append(names, v.name)
		}
	}
	slices.Sort(names)
	return names
}

func find(name string) (*family, variant) {
	for _, f := range families {
		if i := slices.IndexFunc(f.variants, func(v variant) bool { return v.name == name }); i >= 0 {
			return f, f.variants[i]
		}
	}
	return nil, variant{}
}

// InClassifier reports whether a tensor belongs to an architecture's classifier, although its name does not say so.
func InClassifier(architecture, tensor string) bool {
	f, _ := find(architecture)
	return f != nil && slices.Contains(f.classifier, moduleOf(tensor))
}

// New builds a network. Its errors say which field is wrong and what it may be.
func New(c Config) (*graph.Graph, error) {
	if err := c.Validate(); err != nil {
		return nil, err
	}
	return newAt(c, c.Size, c.Size)
}

func newAt(c Config, height, width int) (*graph.Graph, error) {
	if c.Listing != "" {
		return variant{name: ONNX, build: c.Listing.build}.graphAt(c, naming{}, height, width)
	}
	if c.Architecture == ONNX {
		return nil, errors.New("a network in ONNX is defined by its file, model.onnx, and cannot be built by name")
	}
	if c.Transformer != (Transformer{}) {
		return newTransformer(c), nil
	}
	if y, ok := detectors[c.Architecture]; ok {
		return y.graphAt(c, height, width), nil
	}
	f, v := find(c.Architecture)
	return v.graphAt(c, f.namings[0], height, width)
}

func (v variant) graph(c Config, n naming) (*graph.Graph, error) {
	return v.graphAt(c, n, c.Size, c.Size)
}

func (v variant) graphAt(c Config, n naming, height, width int) (*graph.Graph, error) {
	b := &builder{graph.NewBuilder(height, c.Channels), c, n}
	b.Name, b.Input, b.Values[0].W = v.name, v.input, width
	if c.Decoder > 0 {
		b.Config.Outputs = 0
	}
	err := v.build(b)
	if err == nil && c.Widths != "" {
		var narrowed *graph.Graph
		if narrowed, err = c.Widths.narrow(b.Graph); err == nil {
			b.Graph = narrowed
		}
	}
	if err == nil && c.Decoder > 0 {
		err = b.decoder(c.Decoder, c.Outputs)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", b.Title(), err)
	}
	if c.Projection > 0 { // last, so that all other parameters are as they are without it
		b.Graph.Outputs[graph.Projection] = b.projection(c.Projection)
	}
	if c.Embedding {
		b.Graph.Outputs[graph.Pooled] = b.Value(graph.Projection)
	}
	return b.Graph, nil
}

// Design is a network of a family that has no name: a ResNet, MobileNetV2 or MobileNetV3.
type Design interface {
	build(b *builder) error
	family() *family
}

// Custom builds a design. Of the config it takes all but Architecture and Width.
func Custom(d Design, c Config) (*graph.Graph, error) {
	if err := errors.Join(c.inputFaults()...); err != nil {
		return nil, err
	}
	return variant{build: d.build}.graph(c, d.family().namings[0])
}

// Validate lists every fault of the fields, each with its value and its bounds.
func (c Config) Validate() error {
	faults := []error{nil, validateWidth(c.Width)}
	f, _ := find(c.Architecture)
	if c.Transformer != (Transformer{}) {
		faults[0] = c.Transformer.validate(c.Size)
	} else if IsDetector(c.Architecture) {
		faults[0] = c.detectorFault()
	} else if f == nil && c.Architecture != ONNX {
		faults[0] = fmt.Errorf("unknown architecture %q; it must be one of %s", c.Architecture, strings.Join(Names(), ", "))
	}
	if c.Listing != "" && (c.Architecture != ONNX || c.Transformer != Transformer{}) {
		faults = append(faults, errors.New("graph needs the architecture onnx, and does not go with a transformer"))
	}
	if c.Widths != "" && f == nil {
		faults = append(faults, errors.New("widths is only for the convolutional architectures that have a name"))
	}
	if c.Hidden != 0 && (f == nil || !f.hidden) {
		faults = append(faults, fmt.Errorf("hidden is %d; only a mobilenet_v2 can have such a layer", c.Hidden))
	}
	return errors.Join(append(faults, c.inputFaults()...)...)
}

func validateWidth(w float64) error {
	if !(w > 0 && w <= 16) {
		return fmt.Errorf("width is %v; it must be above 0 and at most 16", w)
	}
	return nil
}

type faultList []error

func (l *faultList) within(name string, v, least, most int) {
	if v < least || v > most {
		*l = append(*l, fmt.Errorf("%s is %d; it must be in %d..%d", name, v, least, most))
	}
}

func (c Config) inputFaults() (faults faultList) {
	faults.within("size", c.Size, 1, MaxSize)
	if c.Channels != 1 && c.Channels != 3 {
		faults = append(faults, fmt.Errorf("channels is %d; it must be 1 or 3", c.Channels))
	}
	faults.within("outputs", c.Outputs, 0, MaxOutputs)
	faults.within("projection", c.Projection, 0, MaxOutputs)
	if c.Embedding && (c.Projection == 0 || c.Outputs > 0 || c.Transformer != Transformer{}) {
		faults = append(faults, errors.New("embedding needs a convolutional network with a projection and without outputs"))
	}
	if c.Hidden < 0 || c.Hidden > MaxOutputs || c.Hidden > 0 && c.Outputs == 0 {
		faults = append(faults, fmt.Errorf("hidden is %d; it must be in 0..%d, and 0 without outputs", c.Hidden, MaxOutputs))
	}
	return append(faults, c.decoderFaults()...)
}
