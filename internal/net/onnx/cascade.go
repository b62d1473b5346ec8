package onnx

import (
	"fmt"
	"math"

	"pupil/internal/net/encode"
	"pupil/internal/net/graph"
)

// Member is one of a cascade's networks: a bound graph with logits, and its encode.Readout, which must give their softmax.
type Member struct{ Net, Readout *graph.Graph }

// Cascade is a student with a Quick student before it, a Teacher for the same classes behind it, or both.
type Cascade struct {
	Quick     *Quick
	Student   Member
	Teacher   *Member
	Threshold float64 // An image goes to the teacher if its two largest logits are closer than this.
}

// The prefixes of the networks' tensors.
const (
	quickScope   = "quick/"
	studentScope = "student/"
	teacherScope = "teacher/"
)

// WriteCascade returns the file of a cascade. Of the options, only Pixels, Bytes, Version and Metadata apply.
//
// The file takes N images, and for a teacher the same ones again as that wants them. It gives probabilities [N, classes], and answered_by [N], which is
// the number of the stage from 0. Each later stage computes only the rows that were passed on to it.
func WriteCascade(c Cascade, options Options) ([]byte, error) {
	if err := c.check(); err != nil {
		return nil, err
	}
	w := &writer{Pixels: options.Pixels, Bytes: options.Bytes}
	w.declare(encode.Images, c.Student.Net.Values[0])
	logits, stage, err := w.students(c)
	if err != nil {
		return nil, err
	}
	n := nodes{w, "cascade"}
	probabilities := readout{w}.Softmax("cascade/probabilities", logits)
	if c.Teacher != nil {
		w.declare(encode.TeacherImages, c.Teacher.Net.Values[0])
		unsure := n.unsure(logits, c.Threshold)
		if probabilities, err = n.passOn(unsure, probabilities, encode.TeacherImages, teacherScope, encode.Probabilities, *c.Teacher, nil); err != nil {
			return nil, err
		}
		if later := w.node("Cast", []string{unsure}, "cascade/later", integer("to", elementInt64)); stage == "" {
			stage = later
		} else {
			stage = n.to("stage", "Add", stage, later)
		}
	}
	w.outputOf(w.node("Identity", []string{stage}, encode.AnsweredBy), elementInt64, batch)
	w.output(w.node("Identity", []string{probabilities}, encode.Probabilities), batch, c.Student.classes())
	return w.model(Opset, options.Version, options.Metadata), nil
}

func (m Member) classes() int { return m.Net.Shape(graph.Logits).C }

func (c Cascade) check() error {
	if c.Teacher == nil {
		return checkSize("the student", c.Student.Net)
	}
	if own, theirs := c.Student.classes(), c.Teacher.classes(); own < 2 || theirs != own {
		return fmt.Errorf("a cascade needs the same two or more classes in both networks, but its student has %d and its teacher %d", own, theirs)
	}
	return checkSize("the cascade", c.Student.Net, c.Teacher.Net)
}

// students adds the stages before the teacher, and returns the logits that they give. With a quick student, it also returns which of the two gave each row.
func (w *writer) students(c Cascade) (logits, stage string, err error) {
	if c.Quick == nil {
		w.node("Identity", []string{encode.Images}, studentScope+encode.Images)
		_, err := w.include(studentScope, c.Student, w.Options, nil)
		return studentScope + encode.Logits, "", err
	}
	n, stored := nodes{w, "first"}, weightsBySum{} // Both have the same weights, which the file holds once.
	logits, unsure, err := n.glance(*c.Quick, stored)
	if err != nil {
		return "", "", err
	}
	logits, err = n.passOn(unsure, logits, encode.Images, studentScope, encode.Logits, c.Student, stored)
	return logits, w.node("Cast", []string{unsure}, "first/later", integer("to", elementInt64)), err
}

// passOn has the next stage compute the unsure rows of some images, and returns own with one of its outputs in those rows. The stage is in a branch of If,
// since its reshapes cannot take an empty batch.
func (n nodes) passOn(unsure, own, images, scope, output string, next Member, stored weightsBySum) (string, error) {
	chosen := n.transpose("rows", n.to("found", "NonZero", unsure), 1, 0) // [K, 1]
	some := n.node("Cast", []string{n.to("count", "Size", chosen)}, n.name+"/some", integer("to", elementBool))

	w := n.writer
	outer := w.nodes
	w.nodes = nil
	w.node("GatherND", []string{images, chosen}, scope+encode.Images)
	if _, err := w.include(scope, next, w.Options, stored); err != nil {
		return "", err
	}
	asked := w.branch("then_branch", n.to("merged", "ScatterND", own, chosen, scope+output), batch, next.classes())
	spared := w.branch("else_branch", n.to("kept", "Identity", own), batch, next.classes())
	w.nodes = outer
	return w.node("If", []string{some}, n.name+"/answers", asked, spared), nil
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
