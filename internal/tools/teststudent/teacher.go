package teststudent

import (
	"path/filepath"
	"slices"
	"testing"

	"pupil/augment"
	"pupil/internal/job"
	"pupil/internal/model"
	"pupil/internal/net/nn"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testfile"
)

// Write saves a small untrained network for fruit into a folder, and returns it. Each seed gives other weights.
func Write(t *testing.T, folder string, seed uint64) *model.Model {
	t.Helper()
	return write(t, folder, seed, 0.125, 28)
}

// WriteCostly is Write for a network that is large enough for its features to be cached.
func WriteCostly(t *testing.T, folder string, seed uint64) *model.Model {
	t.Helper()
	return write(t, folder, seed, 0.5, 136)
}

func write(t *testing.T, folder string, seed uint64, width float64, size int) *model.Model {
	t.Helper()
	c := nn.ModelConfig{Architecture: "resnet10_cifar", Width: width, Size: size, Channels: 3}
	c.Normalize = &nn.Normalize{Mean: []float64{0.5, 0.4, 0.3}, Std: []float64{0.3, 0.3, 0.3}}
	n, err := nn.New(c.Config)
	if err != nil {
		t.Fatal(err)
	}
	s, b := n.NewState(), testbucket.Folder(t, folder)
	n.Init(s, seed)
	if err := nn.SaveFolder(t.Context(), b, n, s, c, nil); err != nil {
		t.Fatal(err)
	}
	m, err := model.Load(t.Context(), b)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// Features returns the pooled features of one image, without any batch, cache or store.
func Features(t *testing.T, m *model.Model, image []byte) []float32 {
	t.Helper()
	r, err := m.NewRunner(1)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	view := make([]float32, m.View().Len())
	if err := m.Decode(view, image, augment.Key{}); err != nil {
		t.Fatal(err)
	}
	out, err := r.Run(view)
	if err != nil {
		t.Fatal(err)
	}
	return slices.Clone(out.Pooled)
}

// Spec writes a job file into a folder, and loads it.
func Spec(t *testing.T, folder, text string) *job.Spec {
	t.Helper()
	file := filepath.Join(folder, "job.yaml")
	testfile.Write(t, file, []byte(text))
	spec, err := job.Load(file, nil)
	if err != nil {
		t.Fatal(err)
	}
	return spec
}
