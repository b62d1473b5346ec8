package setup

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"pupil/internal/job/wire"
	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
	"pupil/internal/zoo/trained"
)

// folded is the network that a student of the architecture onnx takes its layers and first weights from.
type folded struct {
	*trained.Model
	newClassifier bool      // the student's last layer is not this network's
	projection    []float32 // weights and bias, if the network was a student with a projection of the same width
}

// openFolded opens student.init, and completes the student's config with its layers and its preparation of images. A cut teacher of a built-in architecture
// also passes these on, but is not folded.
func (j *Job) openFolded(ctx context.Context) error {
	s := j.Spec.Student
	o, err := j.weightsOptions(ctx, s.InitSHA256, wire.InitFolder)
	if err != nil {
		return err
	}
	o.Size = s.Size
	m, err := trained.Open(ctx, s.Init, o)
	if err != nil {
		return err
	}
	if m.Config.Channels != s.Channels {
		return fmt.Errorf("student.channels is %d, but the network takes %d; set it to that", s.Channels, m.Config.Channels)
	}
	if err := m.Resize(s.Size); err != nil {
		return fmt.Errorf("%w; set student.size to %d", err, m.Config.Size)
	}
	f := &folded{}
	switch {
	case s.Architecture != arch.ONNX:
		j.StudentConfig, err = (&folded{Model: m}).adapt(j.StudentConfig)
		j.StudentConfig.Provenance = nil
		return err
	case j.StudentConfig.Decoder == 0:
		f.Model, err = m.Folded()
	case m.Config.Decoder > 0 && m.Config.Listing != "": // an earlier student of this kind, whose decoder goes on learning
		f.Model = new(*m)
		f.Notes = nil
	default:
		f.Model, err = m.Backbone()
	}
	if err != nil {
		return fmt.Errorf("%s/%s: %w", m.Folder.URL(), m.File, err)
	}
	f.Notes = slices.Concat(m.Notes, f.Notes)
	if width := m.Config.Projection; width > 0 && width == j.StudentConfig.Projection && !m.Config.Embedding {
		f.projection = slices.Clone(m.State.Params[projectionStart(m.Network):])
	}
	j.folded = f
	j.StudentConfig, err = f.adapt(j.StudentConfig)
	return err
}

// adapt returns the network's config with the heads that a job wants. The classifier stays if it has the job's classes, or if the job
// trains nothing but the features that it reads.
func (f *folded) adapt(want nn.ModelConfig) (c nn.ModelConfig, err error) {
	c = f.Config
	c.Projection, c.Embedding = want.Projection, want.Embedding
	c.Normalize = cmp.Or(c.Normalize, &nn.Normalize{Mean: []float64{0}, Std: []float64{1}})
	switch {
	case want.Decoder > 0:
		want.Listing, want.Normalize = c.Listing, c.Normalize
		return want, nil
	case want.Outputs == 0 && want.Projection == 0:
		return c, nil
	case want.Outputs > 0 && want.Outputs == c.Outputs && want.Task == c.Task && (c.Classes == nil || want.Classes == nil || slices.Equal(c.Classes, want.Classes)):
		if c.Classes == nil {
			c.Classes = want.Classes
		}
		return c, nil
	}
	if f.newClassifier = want.Outputs > 0; c.Outputs > 0 {
		f.Notes = append(f.Notes, fmt.Sprintf("loaded all weights except the classifier's (%d outputs)", c.Outputs))
	}
	c.Outputs, c.Task, c.Classes, c.Landmarks = want.Outputs, want.Task, want.Classes, nil
	if c.Listing != "" {
		c.Listing, err = c.Listing.WithClassifier(c.Outputs)
	}
	return c, err
}

// copyTo overwrites the parameters of a student that the network has too.
func (f *folded) copyTo(student *nn.Network, s *graph.State) error {
	if student.Config().Decoder > 0 {
		_, err := student.Start(s, f.Network.Export(f.State))
		return err
	}
	end := projectionStart(student)
	copy(s.Params[end:], f.projection)
	if f.newClassifier {
		end = lastLayer(student).Weight.Offset
	}
	copy(s.Params[:end], f.State.Params)
	return nil
}

// projectionStart is the number of parameters before those of the projection, which come last.
func projectionStart(n *nn.Network) int {
	g := n.Graph()
	if w := g.Maker(g.Value(graph.Projection)).Weight; w != nil {
		return w.Offset
	}
	return graph.Len(g.Params)
}
