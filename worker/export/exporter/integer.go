package exporter

import (
	"fmt"
	"slices"
	"strings"

	"pupil/internal/base/usage"
	"pupil/internal/net/graph"
	"pupil/internal/net/integer"
	"pupil/internal/net/micro"
	"pupil/internal/net/tflite"
	"pupil/internal/task"
	"pupil/worker/export"
)

func (e *Exporter) integer() bool { return e.Precision == string(export.Integer) }

// checkInteger refuses the options that an integer network lacks.
func (e *Exporter) checkInteger() error {
	switch {
	case e.Name != "" && (!e.integer() || !e.folder()):
		return usage.Errorf("--name is only for --for micro; --out names any other file")
	case e.Name != "" && !micro.ValidName.MatchString(e.Name):
		return usage.Errorf("--name is %q; give up to 40 lower-case letters, digits and underscores, beginning with a letter", e.Name)
	case !e.integer():
	case e.phone != "":
		return usage.Errorf("MediaPipe cannot feed an integer network; use --precision %s, or --for tflite", export.Int8)
	case e.Novelty != "":
		return usage.Errorf("--novelty needs floating point, which an integer network lacks; leave it out")
	case e.Shape == AnyShape:
		return usage.Errorf("an integer network takes one shape; give --shape as WIDTHxHEIGHT")
	}
	return nil
}

// describeInteger says what an integer network takes and gives, and for a TFLite file what TensorFlow Lite Micro needs.
func (e *Exporter) describeInteger(net *integer.Network, s *Summary) error {
	in := net.Graph.Values[0]
	lines := []string{s.outputs, fmt.Sprintf("it takes int8 [1, %d, %d, %d]: the pixels less 128", in.H, in.W, in.C)}
	if s.unusedDetector = false; s.Width > 0 {
		lines[0] = "it gives a map of logits, which the sample code decodes"
	}
	for _, o := range net.Outputs {
		if o.Offset != 0 {
			lines = append(lines, fmt.Sprintf("add %v to the output %s, as the sample code does", o.Offset, o.Name))
		}
	}
	if e.target.Ending != ".onnx" {
		f, err := tflite.WriteInteger(net.Graph, net.Outputs, nil)
		if err != nil {
			return err
		}
		s.Arena, s.ESP32S3Arena, s.Operators = f.Arena, f.ESP32S3Arena, f.Operators
		lines = append(lines, fmt.Sprintf("in TensorFlow Lite Micro it needs %d bytes of flash, an arena of %d bytes, and the operators %s",
			s.Bytes, s.Arena, strings.Join(s.Operators, ", ")),
			fmt.Sprintf("on an ESP32-S3, whose kernels take more memory, the arena needs %d bytes", s.ESP32S3Arena))
	}
	if e.folder() && e.Name == "" {
		lines = append(lines, "to link several networks into one program, give each a --name")
	}
	const overflowing = 512 // exponentials in a softmax of TensorFlow Lite Micro
	if g := net.Graph; slices.ContainsFunc(g.Ops, func(o graph.Op) bool { return o.Type == graph.Softmax && g.Values[o.Out].C >= overflowing }) {
		e.console.Note(fmt.Sprintf("TensorFlow Lite Micro aborts on an image for which no class has a probability above 1/%d, which is possible with so many classes", overflowing))
	}
	s.outputs = strings.TrimSpace(strings.Join(lines, "\n"))
	return nil
}

// reread scores a pass again with the outputs of the integer network, if rounding those changes the task's answers.
func (t *trial) reread(p *pass, net *integer.Network) error {
	reader, ok := t.task.(task.OutputReader)
	if !ok || net == nil {
		return nil
	}
	p.scoring.Scorer = t.task.NewScorer()
	interpreter := net.NewInterpreter()
	for i := range p.answers {
		a := &p.answers[i]
		if a.Prediction = reader.WithOutputs(a.Prediction, interpreter.Readout(p.outputs[i])); a.Truth == (task.Truth{}) {
			continue
		}
		if err := p.scoring.Add(a.Prediction, a.Truth); err != nil {
			return err
		}
	}
	return nil
}
