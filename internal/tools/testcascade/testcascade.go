// Package testcascade writes small cascades for tests.
package testcascade

import (
	"encoding/json"
	"errors"
	"math"
	"path/filepath"
	"testing"

	"pupil/internal/base/system"
	"pupil/internal/learn/cascade"
	"pupil/internal/learn/drift"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/net/nn"
	"pupil/internal/net/novelty"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testmodel"
	"pupil/internal/tools/testsite"
	"pupil/storage"
)

// Write returns a new folder with a cascade of the student in a folder, which must name its classes, and a tiny transformer with an arbitrary head.
// Its held-out images had the gaps 0 to 9.
func Write(t testing.TB, studentFolder string, threshold float64) string {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ctx, folder := t.Context(), testfile.Copy(t, t.TempDir(), studentFolder)
	to := testbucket.Open(t, system.FileURL(folder))
	own, err := model.Load(ctx, to)
	large, errLarge := inference.Open(ctx, testmodel.Folder(t, "dinov2"))
	must(errors.Join(err, errLarge))
	behind := storage.Prefix(to, cascade.TeacherFolder)
	must(nn.SaveFolder(ctx, behind, large.Network, large.State, large.Config, nil))
	teacher, err := model.Load(ctx, behind)
	must(err)

	classes, width := own.Config.Classes, teacher.Network.Features()
	h := &model.Head{Classes: classes, Width: width, Weights: make([]float32, len(classes)*width), Bias: make([]float32, len(classes)), Student: teacher.Digest}
	for i := range h.Weights {
		h.Weights[i] = float32(math.Sin(float64(i * i)))
	}
	must(h.Save(ctx, behind, model.HeadFile))
	h, err = model.LoadHead(ctx, behind, model.HeadFile, teacher)
	must(err)

	data, err := json.Marshal(cascade.Record{
		Version: cascade.Version, Student: own.Digest, Teacher: teacher.Digest, Head: h.Digest, Threshold: threshold, Gaps: cascade.Gaps{0, 1, 2, 3, 4, 5, 6, 7, 8, 9},
	})
	must(errors.Join(err, storage.WriteAll(ctx, to, cascade.File, data)))
	return folder
}

// Quicken gives the student in a folder a quick student with an arbitrary correction, and returns that folder. Its detector and its reference for sites are
// fitted to the images at home, unless that is "".
func Quicken(t testing.TB, folder string, threshold float64, home string) string {
	t.Helper()
	m, err := inference.Open(t.Context(), folder)
	if err != nil {
		t.Fatal(err)
	}
	classes, width := len(m.Config.Classes), m.Network.Features()
	q := &model.Quick{Weights: make([]float32, classes*width), Bias: make([]float32, classes), Threshold: threshold, Share: 0.25}
	for i := range q.Weights {
		q.Weights[i], q.Bias[i%classes] = float32(math.Sin(float64(i*i))/50), float32(i%classes)/10
	}
	if home != "" {
		half, err := m.Halved()
		if err != nil {
			t.Fatal(err)
		}
		f := testsite.Features(t, half, home)
		q.Detector, q.Sites = novelty.Fit(f.Values, nil, width), drift.Fit(f.Rows())
	}
	if err := m.SaveQuick(t.Context(), m.QuickFolder(), q); err != nil {
		t.Fatal(err)
	}
	return folder
}

// Run returns a new folder that stands for a run, with a copy of the student in another.
func Run(t testing.TB, studentFolder string) string {
	t.Helper()
	run := t.TempDir()
	testfile.Copy(t, filepath.Join(run, "student"), studentFolder)
	testfile.Write(t, filepath.Join(run, "summary.json"), []byte("{}"))
	return run
}
