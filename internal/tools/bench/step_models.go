package main

import (
	"fmt"
	"os"
	"path/filepath"

	"pupil/internal/base/random"
	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
	"pupil/internal/net/train"
	"pupil/internal/task/objective"
	"pupil/loss"
)

// seed is that of weights, images and prior.
const seed = 1

// Temperatures that give random networks distributions with some contrast, so that the loss is not nearly 0 and a
// fault of one side shows in it.
const (
	teacherTemperature = 0.05
	studentTemperature = 0.01
)

// models are a pair's networks with their first weights, and its images. Files of a folder hold the same for PyTorch.
type models struct {
	pair                        stepCase
	folder                      string
	teacher, student            *nn.Network
	teacherState, studentState  *graph.State
	teacherImages, studentInput []float32 // [batch, size, size, 3]
	loss                        *loss.Loss
}

// newModels draws a pair's weights and images, and writes them into a folder.
func newModels(p stepCase, folder string) (*models, error) {
	m := &models{pair: p, folder: folder}
	var err error
	if m.teacher, err = nn.New(p.teacher); err != nil {
		return nil, fmt.Errorf("teacher: %w", err)
	}
	if m.student, err = nn.New(p.student); err != nil {
		return nil, fmt.Errorf("student: %w", err)
	}
	m.teacherState, m.studentState = m.teacher.NewState(), m.student.NewState()
	values := p.batch * p.student.Size * p.student.Size * p.student.Channels
	m.teacherImages, m.studentInput = make([]float32, values), make([]float32, values)
	term := loss.DefaultConfig(loss.PriorMutualInformation)
	term.Start.KL = 0
	term.TeacherTemperature, term.StudentTemperature = teacherTemperature, studentTemperature
	if p.fineTunes {
		term = loss.DefaultConfig(loss.KL)
		term.TeacherTemperature = teacherTemperature
	}
	heads := []loss.Head{{Teacher: p.teacher.Outputs, Student: p.student.Outputs}}
	if p.student.Decoder > 0 {
		term, heads[0] = loss.DefaultConfig(loss.CrossEntropy), loss.Head{Student: p.classes(), Positions: objective.SampledCells}
		term.Given = true
	}
	if m.loss, err = loss.New([]loss.Config{term}, heads, p.batch, seed); err != nil {
		return nil, err
	}
	m.teacher.Init(m.teacherState, seed)
	m.student.Init(m.studentState, seed+1)
	pixels := random.New(random.PurposeTest, seed)
	for i := range m.teacherImages {
		m.teacherImages[i] = float32(pixels.Normal())
		m.studentInput[i] = m.teacherImages[i] + 0.3*float32(pixels.Normal())
	}
	if err := m.calibrate(); err != nil {
		return nil, err
	}
	return m, m.write()
}

// calibrate sets running statistics to those of a few images, as a trained network's fit its images: with means of 0
// and variances of 1 the activations of random weights grow or fade with every block, as far as denormal numbers.
func (m *models) calibrate() error {
	images := min(4, m.pair.batch)
	for _, name := range []string{"teacher", "student"} {
		n, s, input := m.network(name)
		t, err := train.New(n.Graph(), s, train.Config{
			Batch: images, Outputs: []graph.Output{graph.Logits},
			Loss:      func(_, gradients [][]float32) (float64, error) { clear(gradients[0]); return 0, nil },
			Gradients: make([]float32, len(s.Params)), Statistics: s.Buffers,
		})
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		err = t.Run(input[:images*len(input)/m.pair.batch])
		t.Close()
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return nil
}

// network returns one of the two, with its weights and images.
func (m *models) network(name string) (n *nn.Network, s *graph.State, images []float32) {
	if name == "teacher" {
		return m.teacher, m.teacherState, m.teacherImages
	}
	return m.student, m.studentState, m.studentInput
}

func (m *models) file(name, kind string) string { return filepath.Join(m.folder, name+"."+kind) }

// write keeps weights as safetensors, and images as plain float32 in the order [batch, size, size, 3].
func (m *models) write() error {
	for _, name := range []string{"teacher", "student"} {
		n, s, images := m.network(name)
		weights, err := n.Export(s).Encode()
		if err != nil {
			return fmt.Errorf("encode the %s: %w", name, err)
		}
		if err := os.WriteFile(m.file(name, "safetensors"), weights, 0o600); err != nil {
			return err
		}
		if err := writeFloats(m.file(name, "images"), images); err != nil {
			return err
		}
	}
	return nil
}
