package export

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
	"pupil/internal/net/onnxfile"
	"pupil/storage/safetensors"
)

// KeepsInterface reports whether ONNX writes a file with the input and outputs of the one that the student was made from. It does unless the Config
// asks for something that the original lacks: a target, a detector, or another classifier, precision or size.
func (c *Config) KeepsInterface() bool { return c.kept() != nil }

func (c *Config) kept() *graph.Interface {
	if c.Model.Listing == "" || c.form != (form{}) || c.OpenCV || c.Head != nil || c.Detector != nil || c.Precision != "" && c.Precision != Float32 {
		return nil
	}
	n, err := nn.New(c.Model.Config)
	if err != nil {
		return nil // no network has this Config
	}
	if i := n.Graph().Interface; i != nil && i.Classifies() == c.Own && (i.Size == 0 || i.Size == c.Model.Size) {
		return i
	}
	return nil
}

// keptMetadata adds Pupil's metadata to the original's.
func (c *Config) keptMetadata(kept *graph.Interface) map[string]string {
	m := map[string]string{}
	maps.Copy(m, kept.Metadata)
	maps.Copy(m, c.metadata())
	if kept.ChannelsLast {
		m["image.layout"] = "NHWC"
	}
	if mean, std := c.normalisation(); kept.BGR {
		mean, std = slices.Clone(mean), slices.Clone(std)
		slices.Reverse(mean)
		slices.Reverse(std)
		m["image.colours"], m["image.mean"], m["image.std"] = "BGR", asJSON(mean), asJSON(std)
	}
	return m
}

// conversions end a Python expression for an input that is not float32.
var conversions = map[safetensors.DType]string{
	safetensors.U8: `.round().astype("uint8")`, safetensors.F16: `.astype("float16")`, safetensors.F64: `.astype("float64")`,
}

func (c *Config) keptUsage(kept *graph.Interface, file string) string {
	mean, std := c.normalisation()
	images := fmt.Sprintf("images = ((pixels / 255 - %s) / %s)", asJSON(mean), asJSON(std))
	if kept.BGR {
		images += "[..., ::-1]"
	}
	if !kept.ChannelsLast {
		images += ".transpose(0, 3, 1, 2)"
	}
	if kept.Batch > 1 {
		images += fmt.Sprintf(".repeat(%d, 0)", kept.Batch)
	}
	return lines(
		"import numpy as np, onnxruntime",
		c.readImage(),
		images+cmp.Or(conversions[onnxfile.Type(kept.Element)], `.astype("float32")`),
		fmt.Sprintf("net = onnxruntime.InferenceSession(%q)", file),
		"for output, values in zip(net.get_outputs(), net.run(None, {net.get_inputs()[0].name: images})):",
		"    print(output.name, values)",
	)
}
