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

// Cascade is a student that passes the images which it is unsure of on to its teacher. Its file is ONNX in float32, plain or adapted to the target
// onnxruntime. The file takes each image twice, as images and as teacher_images, each like the file of that network alone. It gives probabilities
// [N, classes], and answered_by, int64 [N], which is 0 for the student and 1 for the teacher.
type Cascade struct {
	Student, Teacher Member
	Threshold        float64 // an image goes to the teacher if the student's two largest logits are closer than this, before any temperature
}

// Member is one of a Cascade's networks. Its Config must have a classifier, and no Detector.
type Member struct {
	Network *nn.Network
	State   *graph.State
	Config  Config
}

// ONNX is the cascade's file.
func (c Cascade) ONNX() ([]byte, error) {
	own := &c.Student.Config
	student, err := c.Student.bind(own.form)
	if err != nil {
		return nil, fmt.Errorf("the cascade's student: %w", err)
	}
	teacher, err := c.Teacher.bind(own.form)
	if err != nil {
		return nil, fmt.Errorf("the cascade's teacher: %w", err)
	}
	threshold := c.Threshold
	if own.Own && own.Confidence != nil { // the file's logits are divided by the temperature
		threshold /= cmp.Or(own.Confidence.Temperature, 1)
	}
	return onnx.WriteCascade(onnx.Cascade{Student: student, Teacher: teacher, Threshold: threshold},
		onnx.Options{Pixels: own.form.pixels, Bytes: own.form.bytes, Version: own.Version, Metadata: c.metadata()})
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

// metadata are the student's, with the teacher's preparation of images as teacher.image.*.
func (c Cascade) metadata() map[string]string {
	m := c.Student.Config.metadata()
	delete(m, weights.StandInMetadata) // the file gives no features
	for key, value := range c.Teacher.Config.metadata() {
		if strings.HasPrefix(key, "image.") {
			m["teacher."+key] = value
		}
	}
	m[encode.AnsweredBy] = asJSON([]string{cascade.Student, cascade.Teacher})
	m[encode.CascadeKey] = asJSON(map[string]any{"teacher": c.Teacher.Config.Student, "threshold": c.Threshold})
	return m
}

// Usage is a few lines of Python that run the cascade's file on image.jpg, in the file's folder.
func (c Cascade) Usage(file string) string {
	return stagedUsage(file, &c.Student.Config, &c.Teacher.Config)
}

// stagedUsage is the Usage of a file with two stages. It prepares the image once more for a teacher, unless that is nil.
func stagedUsage(file string, own, teacher *Config) string {
	names := func(key string) string {
		return fmt.Sprintf("json.loads(net.get_modelmeta().custom_metadata_map[%q])", key)
	}
	prepare, feed := lines(own.readImage(), encode.Images+" = "+own.input()), fmt.Sprintf("%[1]q: %[1]s", encode.Images)
	if teacher != nil {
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
