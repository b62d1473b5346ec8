package export

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"pupil/internal/base/plain"
	"pupil/internal/base/system"
	"pupil/internal/net/encode"
	"pupil/internal/net/graph"
	"pupil/internal/net/integer"
	"pupil/internal/net/micro"
	"pupil/internal/net/nn"
	"pupil/internal/net/onnx"
	"pupil/internal/net/tflite"
)

// NeedsImages reports whether Quantize needs images for the Config's precision. A student that was trained for integers has its ranges, except for a head.
func (c *Config) NeedsImages(n *nn.Network, s *graph.State) bool {
	return c.Precision == Int8 || c.Precision == Integer && (c.storedRanges(n, s) == nil || c.Head != nil)
}

// storedRanges are the student's, if they suit the file. Without the own classifier they do only if that has no layer before the pooled features.
func (c *Config) storedRanges(n *nn.Network, s *graph.State) []float32 {
	if pooled := n.Graph().Value(graph.Pooled); !c.Own && len(n.Graph().Prune(pooled).Ops) != pooled {
		return nil
	}
	return s.Ranges
}

func (c *Config) quantizeInteger(n *nn.Network, s *graph.State, images [][]byte) (*Quantized, error) {
	g, err := c.bound(n, s)
	if err != nil {
		return nil, err
	}
	how := integer.Config{Ranges: c.storedRanges(n, s), Readout: c.readout(g), Boxes: c.exported().Map.Detector != nil, Progress: c.Progress}
	if c.NeedsImages(n, s) {
		if how.Images = images; len(images) == 0 {
			return nil, errNoImages
		}
	}
	if c.Own && c.Confidence != nil {
		how.Temperature = c.Confidence.Temperature
	}
	net, err := integer.New(g, how)
	if err != nil {
		return nil, fmt.Errorf("export: %w", err)
	}
	return &Quantized{net: net.Graph, integer: net}, nil
}

// Integer is the network of the precision Integer, and nil for another precision.
func (q *Quantized) Integer() *integer.Network {
	if q == nil {
		return nil
	}
	return q.integer
}

// integer returns the network that Quantize has made.
func (c *Config) integer() (*integer.Network, error) {
	switch net := c.Quantized.Integer(); {
	case c.Detector != nil || c.AnyShape || c.RGB || c.OpenCV || c.form.photoPrism:
		return nil, errors.New("export: an integer network has one shape and no novelty, and is only for micro, tflite and onnxruntime")
	case net == nil || c.Precision != Integer:
		return nil, fmt.Errorf("export: this file needs the precision %s, and what Quantize makes for that", Integer)
	default:
		return net, nil
	}
}

// computeInteger is ComputeFeatures for an integer network, whose features have some width.
func (c *Config) computeInteger(images [][]byte, width int) (outputs [][]float32, features []float32, _ error) {
	net, err := c.integer()
	if err != nil {
		return nil, nil, err
	}
	if i := slices.IndexFunc(images, func(image []byte) bool { return len(image) != net.Graph.Values[0].Len() }); i >= 0 {
		return nil, nil, fmt.Errorf("export: image %d has %d bytes, but the network takes %d", i, len(images[i]), net.Graph.Values[0].Len())
	}
	outputs, features = make([][]float32, len(images)), make([]float32, len(images)*width)
	var group sync.WaitGroup
	for first, workers := 0, min(system.Threads(), len(images)); first < workers; first++ {
		group.Go(func() {
			interpreter := net.NewInterpreter()
			for i := first; i < len(images); i += workers {
				logits, pooled := interpreter.Run(images[i])
				if outputs[i] = logits; logits == nil {
					outputs[i] = pooled
				}
				if copy(features[i*width:], pooled); c.Progress != nil {
					c.Progress()
				}
			}
		})
	}
	group.Wait()
	return outputs, features, nil
}

// integerMetadata are the usual metadata, with the input and the outputs of an integer network.
func (c Config) integerMetadata(net *integer.Network) map[string]string {
	c.form = form{pixels: true, bytes: true}
	m := c.metadata()
	m["image.normalize"] = "x - 128"
	maps.DeleteFunc(m, func(key, _ string) bool { // the outputs that this network lacks, such as decoded boxes
		name, isOutput := strings.CutPrefix(key, "output.")
		return isOutput && !slices.ContainsFunc(net.Outputs, func(o encode.IntegerOutput) bool { return o.Name == name })
	})
	for _, o := range net.Outputs {
		if o.Factors != nil {
			m["output."+o.Name+".factors"] = asJSON(o.Factors)
		}
		if o.Offset != 0 {
			m["output."+o.Name+".offset"] = asJSON(o.Offset)
		}
	}
	return m
}

func (c *Config) integerONNX() ([]byte, error) {
	net, err := c.integer()
	if err != nil {
		return nil, err
	}
	return onnx.Write(net.Graph, onnx.Options{Integer: net.Outputs, Version: c.Version, Metadata: c.integerMetadata(net)})
}

func (c *Config) integerTFLite() (*tflite.Integer, error) {
	net, err := c.integer()
	if err != nil {
		return nil, err
	}
	brief := *c
	brief.Origin = slices.Clone(c.Origin)
	for i, source := range brief.Origin { // The file has little room for metadata, and a revision identifies weights too.
		if source.Revision != "" {
			brief.Origin[i].SHA256 = ""
		}
	}
	return tflite.WriteInteger(net.Graph, net.Outputs, brief.integerMetadata(net))
}

// firmware is the folder for TensorFlow Lite Micro. Its first file is the network.
func firmware(_ *nn.Network, _ *graph.State, c Config) ([]File, error) {
	if c.Name != "" && !micro.ValidName.MatchString(c.Name) {
		return nil, fmt.Errorf("export: the name %q does not match %s", c.Name, micro.ValidName)
	}
	file, err := c.integerTFLite()
	if err != nil {
		return nil, err
	}
	net, e := c.Quantized.integer, c.exported()
	m := micro.Model{Integer: file, Name: c.Name, Map: e.Map, Graph: net.Graph, Outputs: net.Outputs, Names: c.labels(), Thresholds: c.thresholds()}
	metadata := c.integerMetadata(net)
	for _, key := range []string{"colours", "fit", "size", "resize", "background", "levels", "landmarks"} {
		if text, ok := metadata["image."+key]; ok {
			m.Preparation = append(m.Preparation, key+": "+plain.Text(text))
		}
	}
	for _, source := range c.Origin {
		m.Origin = append(m.Origin, source.String())
	}
	files := []File{{m.Renamed("model.tflite"), file.Data}}
	for _, name := range micro.Sources {
		text, err := m.Source(name)
		if err != nil {
			return nil, fmt.Errorf("export: %s: %w", name, err)
		}
		files = append(files, File{m.Renamed(name), text})
	}
	if len(m.Names) > 0 {
		files = append(files, File{m.Renamed("labels.txt"), names(m.Names)})
	}
	return files, nil
}

// thresholds has one for each tag or class of boxes, and is nil for other tasks.
func (c *Config) thresholds() []float64 {
	e := c.exported()
	if e.Thresholds == nil && e.Threshold > 0 {
		return slices.Repeat([]float64{e.Threshold}, len(c.Classes()))
	}
	return e.Thresholds
}
