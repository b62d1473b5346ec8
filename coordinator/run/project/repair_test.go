package project_test

import (
	"slices"
	"strings"
	"testing"

	"pupil/coordinator/plan"
	"pupil/internal/tools/testdisk"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testhub"
	"pupil/internal/zoo/stock"
	"pupil/storage/checkpoint"
	"pupil/storage/dir"
	"pupil/storage/safetensors"
)

// A job of 100 steps was planned without a model.
func TestRepair(t *testing.T) {
	files := map[string][]byte{}
	for _, name := range []string{"config.json", "model.safetensors"} {
		files[name] = testfile.Read(t, "../../../deploy/examples/fashion-teacher/"+name)
	}
	for name, c := range map[string]struct {
		missing, served stock.Model
		step            int
		afresh          bool
	}{
		"the student's weights": {stock.LargeStudent, stock.LargeStudent, 49, true},
		"the teacher":           {stock.DINOv2, stock.DINOv2, 1, true},
		"half of the steps":     {stock.LargeStudent, stock.LargeStudent, 50, false},
		"still missing":         {stock.LargeStudent, stock.DINOv2, 1, false},
		"only a rival":          {stock.SigLIP, stock.SigLIP, 1, false},
	} {
		t.Run(name, func(t *testing.T) {
			testhub.Use(t).Publish(c.served.Name, testhub.Model{Files: files})
			t.Chdir(t.TempDir())
			p, err := open("run")
			if err != nil {
				t.Fatal(err)
			}
			defer p.Close()
			for _, file := range []string{"run.json", "job/job.yaml", "raft/log", "logs/worker-0.log", "notes.txt"} {
				testfile.Write(t, "run/"+file, []byte("{}"))
			}
			run, err := dir.New("run")
			if err == nil {
				err = checkpoint.Save(t.Context(), run, checkpoint.Manifest{Step: c.step}, map[string]*safetensors.File{"student": {}})
			}
			if err == nil {
				err = p.Commit(&plan.Result{Train: 80, Missing: []string{c.missing.Name}, Batch: 8, Epochs: 10})
			}
			want, said := testdisk.Files("run"), ""
			if err == nil {
				err = p.Repair(t.Context(), func(text string) { said += text })
			}
			if c.afresh {
				want = []string{"notes.txt", "train.lock"}
			}
			if left := testdisk.Files("run"); err != nil || !slices.Equal(left, want) || (p.Made == nil) != c.afresh || strings.Contains(said, "starts again") != c.afresh {
				t.Errorf("it says %q, and leaves %q; error %v", said, left, err)
			}
		})
	}
}
