package onnx

import (
	"fmt"
	"math"

	"pupil/internal/net/encode"
	"pupil/internal/net/graph"
)

// Member is one of a cascade's two networks: a bound graph with logits, and its encode.Readout, which must give probabilities.
type Member struct{ Net, Readout *graph.Graph }

// Cascade is a student and a teacher for the same classes. An image goes to the teacher if the student's two largest logits are closer than the Threshold.
type Cascade struct {
	Student, Teacher Member
	Threshold        float64
}

// The prefixes of the networks' tensors.
const (
	quickScope   = "quick/"
	studentScope = "student/"
	teacherScope = "teacher/"
)

// WriteCascade returns the file of a cascade. Of the options, only Pixels, Bytes, Version and Metadata apply.
//
// The file takes the same N images twice, as each network wants them, and gives probabilities [N, classes] and answered_by [N]. The teacher computes only
// the unsure rows of the batch. It is in a branch of If, since its reshapes cannot take an empty batch.
func WriteCascade(c Cascade, options Options) ([]byte, error) {
	classes := c.Student.Net.Shape(graph.Logits).C
	if theirs := c.Teacher.Net.Shape(graph.Logits).C; classes < 2 || theirs != classes {
		return nil, fmt.Errorf("a cascade needs the same two or more classes in both networks, but its student has %d and its teacher %d", classes, theirs)
	}
	if err := checkSize("the cascade", c.Student.Net, c.Teacher.Net); err != nil {
		return nil, err
	}
	w := &writer{Pixels: options.Pixels, Bytes: options.Bytes}
	w.declare(encode.Images, c.Student.Net.Values[0])
	w.declare(encode.TeacherImages, c.Teacher.Net.Values[0])
	w.node("Identity", []string{encode.Images}, studentScope+encode.Images)
	if _, err := w.include(studentScope, c.Student, w.Options, nil); err != nil {
		return nil, err
	}
	unsure := nodes{w, "cascade"}.unsure(studentScope+encode.Logits, c.Threshold)
	if err := w.passOn(unsure, studentScope+encode.Probabilities, encode.TeacherImages, teacherScope, c.Teacher, nil); err != nil {
		return nil, err
	}
	return w.model(Opset, options.Version, options.Metadata), nil
}

// passOn adds the outputs of a file with two stages. The second one computes the unsure rows of some images, and its probabilities replace those of the first.
func (w *writer) passOn(unsure, own, images, scope string, second Member, stored weightsBySum) error {
	n, classes := nodes{w, "cascade"}, second.Net.Shape(graph.Logits).C
	w.outputOf(w.node("Cast", []string{unsure}, encode.AnsweredBy, integer("to", elementInt64)), elementInt64, batch)
	chosen := n.transpose("rows", n.to("found", "NonZero", unsure), 1, 0) // [K, 1]
	some := w.node("Cast", []string{n.to("count", "Size", chosen)}, "cascade/some", integer("to", elementBool))

	outer := w.nodes
	w.nodes = nil
	w.node("GatherND", []string{images, chosen}, scope+encode.Images)
	if _, err := w.include(scope, second, w.Options, stored); err != nil {
		return err
	}
	asked := w.branch("then_branch", n.to("merged", "ScatterND", own, chosen, scope+encode.Probabilities), batch, classes)
	spared := w.branch("else_branch", n.to("kept", "Identity", own), batch, classes)
	w.nodes = outer
	w.output(w.node("If", []string{some}, encode.Probabilities, asked, spared), batch, classes)
	return nil
}

// include adds a member's nodes and weights, whose names all get a prefix. The member reads its images under that prefix too. It leaves out the weights that
// are stored already, unless that is nil, and returns the name of the member's pooled features.
func (w *writer) include(scope string, m Member, options Options, stored weightsBySum) (pooled string, err error) {
	options.Readout = m.Readout
	member, err := write(m.Net, options, file{scope: scope, nodes: w.nodes, tensors: w.tensors, stored: stored, aliases: map[string]string{}})
	if err != nil {
		return "", err
	}
	w.nodes, w.tensors = member.nodes, member.tensors
	return member.scoped(member.names[m.Net.Value(graph.Pooled)]), nil
}

// unsure returns whether each image's two largest logits are closer than a threshold, bool [N].
func (n nodes) unsure(logits string, threshold float64) string {
	best := n.name + "/best"
	n.nodeOf("TopK", []string{logits, n.list("two", 2)}, []string{best, best + "/classes"}, integer("axis", 1))
	gap := n.reshape("gap", n.to("difference", "Sub", n.slice("first", best, 1, 0, 1), n.slice("second", best, 1, 1, 2)), -1)
	return n.to("unsure", "Less", gap, n.scalar(n.name+"/threshold", float32(min(threshold, math.MaxFloat32))))
}
