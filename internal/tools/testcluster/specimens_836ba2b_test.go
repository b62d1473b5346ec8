//go:build integration

package testcluster_test

import (
	"path/filepath"
	"testing"

	"pupil/internal/tools/testcluster"
)

// TestSpecimenOfYOLOX: a YOLOX that learns from a detector in ONNX resumes to the release's weights, and can be exported.
func TestSpecimenOfYOLOX(t *testing.T) {
	t.Parallel()
	b, folder := testcluster.Build(t), filepath.Join(copyOf(t, "836ba2b"), "more", "yolox")
	in(t, b, folder, "worker", "export", "run/student", "--for", "yolo", "--out", "yolo.onnx")
	resumes(t, b, folder, "answers.safetensors")
}
