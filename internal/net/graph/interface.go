package graph

import "slices"

// Interface is what programs see of an ONNX file. A student that keeps it can be written as a file that takes the original's place.
type Interface struct {
	Opset        int    `json:"opset"`
	Input        string `json:"input"`   // its name
	Element      int    `json:"element"` // its TensorProto.DataType
	Size         int    `json:"size"`    // of its images; 0: any
	Batch        int    `json:"batch"`   // 0: any
	ChannelsLast bool   `json:"channels_last,omitempty"`
	BGR          bool   `json:"bgr,omitempty"`

	// Ending is a part of the file's GraphProto: its input and outputs, and the nodes and tensors that compute these outputs from the Sources.
	Ending   []byte            `json:"ending"`
	Sources  []Source          `json:"sources"`
	Metadata map[string]string `json:"metadata,omitempty"`
}

// Source is a tensor of a file that the network itself computes.
type Source struct {
	Name    string `json:"name"`
	Role    Role   `json:"role"`
	Dims    []int  `json:"dims"`    // for one image
	Element int    `json:"element"` // its TensorProto.DataType
}

// Role says which value a Source is.
type Role string

// The roles.
const (
	AsFeatures     Role = "features"
	AsUnnormalized Role = "unnormalized features"
	AsLogits       Role = "logits"
	AsMargin       Role = "margin" // the second of two logits minus the first
	AsPlanes       Role = "planes" // the feature map as [N, C, H, W]
	AsPixels       Role = "pixels" // the feature map as [N, H, W, C]
)

// Classifies reports whether an output needs the logits.
func (i *Interface) Classifies() bool {
	return slices.ContainsFunc(i.Sources, func(s Source) bool { return s.Role == AsLogits || s.Role == AsMargin })
}

// ValueAs is the value that has a role, -1 if there is none.
func (g *Graph) ValueAs(r Role) int {
	switch r {
	case AsFeatures:
		return g.Value(Pooled)
	case AsLogits, AsMargin:
		return g.Value(Logits)
	case AsPlanes, AsPixels:
		return g.Value(FeatureMap)
	}
	o := g.Maker(g.Value(Pooled))
	if o.Type == Rescale {
		o = g.Maker(o.In[0])
	}
	if r != AsUnnormalized || o.Type != Normalize {
		return -1
	}
	return o.In[0]
}
