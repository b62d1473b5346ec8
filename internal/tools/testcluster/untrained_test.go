package testcluster_test

import (
	"strings"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/tools/testbucket"
	"pupil/worker/nn"
	"pupil/worker/student"
)

// untrained is the folder of a network whose weights and running statistics are random.
func untrained(t *testing.T, architecture string, size int) (string, *student.Model) {
	t.Helper()
	c := nn.ModelConfig{
		Config:    nn.Config{Architecture: architecture, Width: 1, Outputs: 10, Size: size, Channels: 3},
		Normalize: &nn.Normalize{Mean: []float64{0.485, 0.456, 0.406}, Std: []float64{0.229, 0.224, 0.225}},
		Classes:   strings.Split("a b c d e f g h i j", " "),
	}
	n, err := nn.New(c.Config)
	if err != nil {
		t.Fatal(err)
	}
	s := n.NewState()
	n.Init(s, 7)
	r := random.New(random.PurposeTest, 7)
	for _, b := range n.Buffers() {
		for i := range s.Buffers[b.Offset:][:b.Len] {
			if strings.HasSuffix(b.Name, "running_var") {
				s.Buffers[b.Offset+i] = float32(r.Uniform(0.5, 1))
			} else {
				s.Buffers[b.Offset+i] = float32(0.1 * r.Normal())
			}
		}
	}
	folder := t.TempDir()
	b := testbucket.Folder(t, folder)
	if err := nn.SaveFolder(t.Context(), b, n, s, c, nil); err != nil {
		t.Fatal(err)
	}
	m, err := student.Open(t.Context(), folder)
	if err != nil {
		t.Fatal(err)
	}
	return folder, m
}
