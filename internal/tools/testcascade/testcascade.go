// Package testcascade writes small cascades for tests.
package testcascade

import (
	"encoding/json"
	"errors"
	"math"
	"testing"

	"pupil/internal/base/system"
	"pupil/internal/learn/cascade"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/net/nn"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testmodel"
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
