package yolox_test

import (
	"slices"
	"testing"

	"pupil/internal/net/anchor"
	"pupil/internal/net/onnxfile"
	"pupil/internal/net/yolox"
	"pupil/internal/tools/testonnx"
	"pupil/internal/tools/testsweep"
)

// A file that differs from the architecture in one node is refused. TestYOLOXAsInONNXRuntime checks what the weights compute.
func TestImport(t *testing.T) {
	f, err := onnxfile.Decode(testonnx.YOLOX(64, 96, 3), nil)
	if err != nil {
		t.Fatal(err)
	}
	if c, _, err := yolox.Import(f, false); err != nil || c.Architecture != "yolox_nano" || c.Size != 64 || c.Outputs != anchor.Pyramid.Channels(3) {
		t.Fatalf("%+v, %v", c, err)
	}
	var nodes []*onnxfile.Node
	for i, n := range f.Nodes[:len(f.Nodes)-2] { // the others only arrange the heads' outputs
		if !slices.Contains([]string{"Reshape", "Constant"}, n.Operator) {
			nodes = append(nodes, &f.Nodes[i])
		}
	}
	for _, n := range testsweep.Every(23, nodes) {
		was := *n
		for name, change := range map[string]func(){
			"another operator": func() { n.Operator = "Relu" },
			"no inputs":        func() { n.In = nil },
			"a cycle":          func() { n.In = slices.Concat(n.Out, n.In[1:]) },
		} {
			change()
			if _, _, err := yolox.Import(f, false); err == nil {
				t.Errorf("the %s that makes %s is taken with %s", was.Operator, was.Out, name)
			}
			*n = was
		}
	}
}
