package export

import (
	"fmt"

	"pupil/internal/job/wire"
	"pupil/internal/net/browser"
	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
	"pupil/internal/net/onnx"
	"pupil/internal/net/tflite"
	"pupil/internal/zoo/origin"
	"pupil/storage/safetensors"
)

// ONNX is the file of a network. See also Config.KeepsInterface.
func ONNX(n *nn.Network, s *graph.State, c Config) ([]byte, error) {
	if c.Precision == Integer {
		return c.integerONNX()
	}
	c.form.pixels = c.form.pixels || c.OpenCV
	if c.OpenCV && n.Graph().Fixed != nil {
		return nil, errTransformer
	}
	g, err := c.bound(n, s)
	if err == nil && c.Precision == Int8 {
		g, err = c.lowered(n, s)
	}
	if err != nil {
		return nil, err
	}
	if kept := c.kept(); kept != nil {
		g.Outputs[graph.FeatureMap] = n.ValueOf(graph.FeatureMap)
		return onnx.Write(g, onnx.Options{Interface: kept, Version: c.Version, Metadata: c.keptMetadata(kept)})
	}
	if c.Fold {
		g = g.Fold()
	}
	return onnx.Write(g, onnx.Options{
		Pixels: c.form.pixels, Bytes: c.form.bytes, OpenCV: c.OpenCV, YOLO: c.form.yolo, Frame: c.Frame, Half: c.Precision == Float16,
		Readout: c.readout(g), Map: c.exported().Map, AnyShape: c.AnyShape, Refusal: c.refusal(), Version: c.Version, Metadata: c.metadata(),
	})
}

// TFLite is the file of a network for TensorFlow Lite (LiteRT). It takes images, uint8 [1, size, size, channels] with pixels of 0 to 255,
// and gives probabilities [1, classes], or without a classifier features [1, width], both float32. For tags it gives scores instead, and for a number
// value and range. For masks it takes the shape of Config.Input and gives probabilities [1, height, width, classes], and for boxes what
// TensorFlow's detectors give: boxes, classes, scores and count. With the precision Integer all tensors are int8, and maps are not decoded.
func TFLite(n *nn.Network, s *graph.State, c Config) ([]byte, error) {
	if c.AnyShape {
		return nil, errOneShape
	}
	if c.Precision == Integer {
		f, err := c.integerTFLite()
		if err != nil {
			return nil, err
		}
		return f.Data, nil
	}
	g, err := c.lowered(n, s)
	if err != nil {
		return nil, err
	}
	c.form = form{pixels: true, bytes: true}
	metadata := c.metadata()
	if c.RGB {
		metadata["image.channels"], metadata["image.colours"] = "3", "RGB"
	}
	return tflite.Write(g, tflite.Options{
		Half: c.Precision == Float16, Refusal: c.refusal(), Description: "pupil " + c.Version, Metadata: []byte(asJSON(metadata)),
		Licence: metadata[origin.LicencesKey],
		Readout: c.readout(g), Map: c.exported().Map, Labels: names(c.labels()), RGB: c.RGB, Frame: c.Frame,
	})
}

// web is a page that classifies images in the browser, as files of a folder.
func web(n *nn.Network, s *graph.State, c Config) ([]File, error) {
	if c.exported().Script == "" {
		return nil, fmt.Errorf("export: the web page does not support the task %s; export it for onnxruntime, which also runs in browsers", c.taskName())
	}
	if c.NoneClass {
		return nil, errNoneClass
	}
	g, err := c.lowered(n, s)
	if err != nil {
		return nil, err
	}
	background, err := c.background()
	if err != nil {
		return nil, err
	}
	model, err := browser.Model(g, browser.About{
		Student: c.Student, Classes: c.Classes(), Threshold: c.Threshold, Detector: c.Detector, Precision: string(c.Precision),
		Background: background, Levels: c.Model.Levels, Task: c.taskName(), Readout: c.readout(g), Map: c.exported().Map, Thresholds: c.exported().Thresholds,
		Shorter: c.Shorter(), Rounded: c.Model.Rounded, Metadata: c.originMetadata(),
	})
	return []File{{"index.html", browser.Page}, {"student.js", browser.Engine}, {"model.js", model}}, err
}

// Safetensors is the network's tensors with PyTorch's names, and head.weight and head.bias of a head. Folded, the
// batch norms are gone, and each convolution NAME has NAME.weight and NAME.bias. The metadata are those of ONNX; a file that is
// not folded also has its config.json, and so can be opened as a model.
func Safetensors(n *nn.Network, s *graph.State, c Config) (*safetensors.File, error) {
	if err := c.validate(n, s); err != nil {
		return nil, err
	}
	if c.NoneClass {
		return nil, errNoneClass
	}
	s = c.tempered(n, s)
	out := &safetensors.File{Metadata: c.metadata()}
	c.Confidence.Put(out.Metadata)
	if c.Fold && len(n.Graph().Buffers) > 0 {
		for _, o := range n.Graph().Bind(s).Fold().Ops {
			for _, p := range o.Tensors() {
				out.Tensors = append(out.Tensors, safetensors.FromFloat32(p.Name, p.Shape, p.Outward(p.Data)))
			}
		}
	} else {
		plain := *s
		plain.Ranges = nil // other libraries would refuse them
		out.Tensors = n.Export(&plain).Tensors
		config, err := c.Model.Encode()
		if err != nil {
			return nil, err
		}
		out.Metadata[wire.ConfigMetadata] = string(config)
	}
	if h := c.Head; h != nil {
		out.Metadata["pupil.classifier"] = "head"
		if h.Faces {
			out.Metadata["head.faces"] = "true"
		}
		out.Tensors = append(out.Tensors,
			safetensors.FromFloat32("head.weight", []int{len(h.Classes), n.Features()}, h.Weights),
			safetensors.FromFloat32("head.bias", []int{len(h.Classes)}, h.Bias))
	}
	if c.Detector != nil {
		c.Detector.Put(out)
	}
	return out, nil
}
