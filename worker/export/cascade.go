package export

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"pupil/internal/learn/cascade"
	"pupil/internal/net/encode"
	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
	"pupil/internal/net/onnx"
	"pupil/internal/zoo/weights"
)

// Cascade is a student with a Quick student that answers the easy images first, a Teacher that answers the hard ones, or both. Its file is ONNX in float32,
// plain or adapted to the target onnxruntime. The file takes images, and for a teacher teacher_images too, each like the file of that network alone. It gives
// probabilities [N, classes], and answered_by, int64 [N], which counts the stages from 0.
type Cascade struct {
	Quick     *Quick
	Student   Member
	Teacher   *Member
	Threshold float64 // An image goes to the teacher if the student's two largest logits are closer than this, before any temperature.
}

// Member is one of a Cascade's networks. Its Config must have a classifier, and no Detector.
type Member struct {
	Network *nn.Network
	State   *graph.State
	Config  Config
}

// ONNX is the cascade's file.
func (c Cascade) ONNX() (_ []byte, err error) {
	own, stages := &c.Student.Config, onnx.Cascade{Threshold: c.Threshold}
	if own.Own && own.Confidence != nil { // The file's logits are divided by the temperature.
		stages.Threshold /= cmp.Or(own.Confidence.Temperature, 1)
	}
	if stages.Student, err = c.Student.bind(own.form); err != nil {
		return nil, fmt.Errorf("the cascade's student: %w", err)
	}
	if c.Teacher != nil {
		stages.Teacher = new(onnx.Member)
		if *stages.Teacher, err = c.Teacher.bind(own.form); err != nil {
			return nil, fmt.Errorf("the cascade's teacher: %w", err)
		}
	}
	if c.Quick != nil {
		if stages.Quick, err = c.Quick.bind(c.Student); err != nil {
			return nil, fmt.Errorf("the quick student: %w", err)
		}
		stages.Quick.Threshold += stages.Threshold // It must also be sure that the teacher is not needed.
	}
	return onnx.WriteCascade(stages, onnx.Options{Pixels: own.form.pixels, Bytes: own.form.bytes, Version: own.Version, Metadata: c.metadata()})
}

// bind readies a member for a file of a form.
func (m Member) bind(f form) (onnx.Member, error) {
	switch c := m.Config; {
	case c.form != f || f != (form{}) && f != (form{pixels: true, bytes: true}) || c.OpenCV || cmp.Or(c.Precision, Float32) != Float32:
		return onnx.Member{}, errors.New("export: both networks must be in float32, and either plain ONNX or for onnxruntime")
	case !slices.Equal(c.outputs(), []string{encode.Probabilities}) || c.Detector != nil:
		return onnx.Member{}, errors.New("export: it needs a classifier for classes, without a novelty detector")
	}
	g, err := m.Config.bound(m.Network, m.State)
	if err != nil {
		return onnx.Member{}, err
	}
	if m.Config.Fold {
		g = g.Fold()
	}
	return onnx.Member{Net: g, Readout: m.Config.readout(g)}, nil
}

// metadata are the student's, with the threshold of the last stage, and a teacher's preparation of images as teacher.image.*.
func (c Cascade) metadata() map[string]string {
	m := c.Student.Config.metadata()
	delete(m, weights.StandInMetadata) // the file gives no features
	stages, rule := []string{cascade.Student}, map[string]any{}
	if c.Quick != nil {
		stages, rule["threshold"] = []string{cascade.Quick, cascade.Student}, c.Quick.Threshold
	}
	if c.Teacher != nil {
		for key, value := range c.Teacher.Config.metadata() {
			if strings.HasPrefix(key, "image.") {
				m["teacher."+key] = value
			}
		}
		stages, rule["teacher"], rule["threshold"] = append(stages, cascade.Teacher), c.Teacher.Config.Student, c.Threshold
	}
	m[encode.AnsweredBy], m[encode.CascadeKey] = asJSON(stages), asJSON(rule)
	return m
}

// Usage is a few lines of Python that run the cascade's file on image.jpg, in the file's folder.
func (c Cascade) Usage(file string) string {
	own := &c.Student.Config
	names := func(key string) string {
		return fmt.Sprintf("json.loads(net.get_modelmeta().custom_metadata_map[%q])", key)
	}
	prepare, feed := lines(own.readImage(), encode.Images+" = "+own.input()), fmt.Sprintf("%[1]q: %[1]s", encode.Images)
	if c.Teacher != nil {
		teacher := &c.Teacher.Config
		prepare = lines(prepare, strings.TrimPrefix(teacher.readImage(), importPillow+"\n"), encode.TeacherImages+" = "+teacher.input())
		feed += fmt.Sprintf(", %[1]q: %[1]s", encode.TeacherImages)
	}
	return lines(
		"import json, numpy as np, onnxruntime",
		prepare,
		fmt.Sprintf("net = onnxruntime.InferenceSession(%q)", path.Base(file)),
		fmt.Sprintf("[%[1]s], [%[2]s] = net.run([%[1]q, %[2]q], {%[3]s})", encode.Probabilities, encode.AnsweredBy, feed),
		own.printAnswer(names(own.exported().NamesKey)),
		fmt.Sprintf(`print("answered by the", %s[%s])`, names(encode.AnsweredBy), encode.AnsweredBy),
	)
}
