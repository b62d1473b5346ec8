package onnx

import (
	"errors"
	"fmt"

	"pupil/internal/net/graph"
)

// adapt gives the writer the Interface's version of the operators, and its order of colours.
func (w *writer) adapt() error {
	w.opset = w.Interface.Opset
	if !w.Interface.BGR {
		return nil
	}
	ok := w.net.Values[0].C == 3
	if ok {
		w.net, ok = w.net.WithSwappedColours()
	}
	if !ok {
		return errors.New("the interface in config.json has bgr, which does not fit the network's first layer")
	}
	return nil
}

// keptInput returns the tensor that is value 0. The Interface's ending declares the input.
func (w *writer) keptInput() string {
	in := w.Interface.Input
	if w.Interface.Element != elementFloat {
		in = w.node("Cast", []string{in}, in+"/float32", integer("to", elementFloat))
	}
	if w.Interface.ChannelsLast {
		in = w.node("Transpose", []string{in}, in+"/planes", integers("perm", 0, 3, 1, 2))
	}
	return in
}

// keptOutputs writes the tensors that the Interface's ending reads, and then that ending.
func (w *writer) keptOutputs() error {
	for _, s := range w.Interface.Sources {
		x, ok := w.names[w.net.ValueAs(s.Role)]
		if !ok {
			return fmt.Errorf("the interface in config.json needs %.40q, which the network lacks", s.Role)
		}
		out := s.Name
		if s.Element != elementFloat {
			out += "/float32"
		}
		w.source(s, x, out)
		if out != s.Name {
			w.node("Cast", []string{out}, s.Name, integer("to", s.Element))
		}
	}
	w.file.outputs = w.Interface.Ending
	return nil
}

// source gives a value [N, C, H, W] the shape that the original file has for it.
func (w *writer) source(s graph.Source, x, out string) {
	switch s.Role {
	case graph.AsPlanes:
		w.node("Identity", []string{x}, out)
		return
	case graph.AsPixels:
		w.node("Transpose", []string{x}, out, integers("perm", 0, 2, 3, 1))
		return
	case graph.AsMargin:
		x = w.gemm(out+"/margin", w.flatten(x, out+"/both"), []float32{-1, 1}, []float32{0}, false)
	}
	var dims []int
	if len(s.Dims) > 0 {
		dims = append([]int{-1}, s.Dims[1:]...)
	}
	w.node("Reshape", []string{x, w.wholes(out+"/shape", dims...)}, out)
}
