//go:build slow && !race

package evaluate_test

import (
	"bytes"
	"errors"
	"fmt"
	"image"
	"image/color"
	"math"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/base/system"
	"pupil/internal/data/dataset"
	"pupil/internal/data/images"
	"pupil/internal/evaluate"
	"pupil/internal/job"
	"pupil/internal/job/setup"
	"pupil/internal/job/wire"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/cascade"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/net/nn"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testfile"
	"pupil/storage"
)

// cloth packs images of two classes with noisy colours. The second class is redder, or else it has stripes of one pixel, which half the size cannot show.
func cloth(t *testing.T, folder string, images int, striped bool) {
	w, err := dataset.NewWriter(testbucket.Open(t, system.FileURL(folder)), dataset.WriterOptions{Classes: []string{"good", "marked"}})
	for i := 0; i < images && err == nil; i++ {
		r, img := random.New(random.PurposeTest, uint64(1000*images+i)), image.NewRGBA(image.Rect(0, 0, cascade.LeastQuickSize, cascade.LeastQuickSize))
		base := color.RGBA{uint8(100 + r.IntN(20)), uint8(100 + r.IntN(20)), uint8(100 + r.IntN(20)), 255}
		for at := range len(img.Pix) / 4 {
			c := base
			if i%2 == 1 && striped {
				c.R += uint8(160*(at%2)) - 80
			} else if i%2 == 1 {
				c.R += 80
			}
			img.SetRGBA(at%cascade.LeastQuickSize, at/cascade.LeastQuickSize, c)
		}
		err = w.Add(t.Context(), fmt.Sprintf("%d.png", i), i%2, testfile.PNG(t, img))
	}
	if err := errors.Join(err, w.Close(t.Context())); err != nil {
		t.Fatal(err)
	}
}

// clothRun returns a run whose student is a random network with a last layer that is fitted to the cloth.
func clothRun(t *testing.T, striped bool) *evaluate.Run {
	root := t.TempDir()
	cloth(t, filepath.Join(root, "train"), 80, striped)
	cloth(t, filepath.Join(root, "test"), 60, striped)
	text := "name: cloth\ndataset: {train: train, test: test}\nstudent: {architecture: resnet10, width: 0.25, size: 160, solve: 80}\nbatch: 16\nlanes: 2\nsteps: 1\n" +
		"evaluate: {quick_student: true, baselines: false}\n"
	testfile.Write(t, filepath.Join(root, "job.yaml"), []byte(text))
	spec, err := job.Load(filepath.Join(root, "job.yaml"), nil)
	if err != nil {
		t.Fatal(err)
	}
	run := &evaluate.Run{Place: t.TempDir()}
	if run.Job, err = setup.Open(t.Context(), spec); err != nil {
		t.Fatal(err)
	}
	run.Folder = testbucket.Open(t, system.FileURL(run.Place))
	testfile.Write(t, filepath.Join(run.Place, wire.SummaryName), []byte("{}"))
	s := run.Job.Student.NewState()
	run.Job.Student.Init(s, 1)
	if s, err = run.Job.Solve(t.Context(), s, false); err == nil {
		err = nn.SaveFolder(t.Context(), run.Student(), run.Job.Student, s, run.Job.StudentConfig, nil)
	}
	if err != nil {
		t.Fatal(err)
	}
	return run
}

// conclude evaluates a run with a value of evaluate.best, and reports whether its folder then opens with a quick student.
func conclude(t *testing.T, run *evaluate.Run, best string, threads int) (r *evaluate.Report, quick bool) {
	t.Helper()
	run.Job.Spec.Evaluate.Best = best
	r, err := run.Conclude(t.Context(), evaluate.Config{Threads: threads})
	if err != nil {
		t.Fatal(err)
	}
	m, err := inference.Open(t.Context(), run.Place)
	if err != nil {
		t.Fatal(err)
	}
	p, err := m.OpenPredictor(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	if q := p.Classifier.Quick(); q != nil && (q.Detector == nil || q.Sites == nil) {
		t.Errorf("the quick student has the detector %v and the reference %v", q.Detector, q.Sites)
	}
	return r, p.Classifier.Quick() != nil
}

// TestRunKeepsQuickStudent: it has the same bytes with any threads, and --best chooses it unless the student alone is asked for.
func TestRunKeepsQuickStudent(t *testing.T) {
	t.Parallel()
	run := clothRun(t, false)
	r, quick := conclude(t, run, "", 1)
	o := r.Choice.Offer(job.BestQuick)
	if !quick || o == nil || r.Choice.Folder != run.Place || *o.AsStudent != 1 || *o.Accuracy != 1 || o.StudentShare > cascade.MostPassed {
		t.Fatalf("quick %v, in %+v", quick, r.Choice)
	}
	first := testfile.Read(t, filepath.Join(run.Place, cascade.QuickFile))
	if r, quick := conclude(t, run, job.BestAuto, 3); !quick || r.Choice.Chosen != job.BestQuick {
		t.Errorf("quick %v, in %+v", quick, r.Choice)
	}
	if !bytes.Equal(first, testfile.Read(t, filepath.Join(run.Place, wire.BestFolder, cascade.QuickFile))) {
		t.Error("the threads have changed the quick student")
	}
	if _, quick := conclude(t, run, job.BestStudent, 2); quick {
		t.Error("the student was asked for, but the run has kept its quick one")
	}
}

func TestFineMarksGetNoQuickStudent(t *testing.T) {
	t.Parallel()
	run := clothRun(t, true)
	r, quick := conclude(t, run, "", 2)
	if _, err := storage.ReadAll(t.Context(), run.Folder, cascade.QuickFile, 1<<20); quick || r.Choice.Offer(job.BestQuick) != nil || !errors.Is(err, storage.ErrNotFound) || *r.Accuracy != 1 {
		t.Errorf("quick %v, in %+v, at an accuracy of %v: %v", quick, r.Choice, *r.Accuracy, err)
	}
	if o := r.Choice.Offer(job.BestQuicker); *o.Accuracy > 0.8 || r.Choice.Folder != "" {
		t.Errorf("the table hides what half the size costs: %+v", o)
	}
	if r, _ := conclude(t, run, job.BestQuick, 2); *r.Choice.Offer(job.BestQuick).AsStudent != 1 {
		t.Errorf("the quick student that was asked for changes answers: %+v", r.Choice.Offer(job.BestQuick))
	}
}

// TestFormsAreAsOffered lets each delivered model answer the held-out images.
func TestFormsAreAsOffered(t *testing.T) {
	t.Parallel()
	run := clothRun(t, true)
	for _, best := range []string{job.BestQuicker, job.BestInt8, job.BestStudent} {
		r, quick := conclude(t, run, best, 2)
		m, err := inference.Open(t.Context(), run.Place)
		if err != nil {
			t.Fatal(err)
		}
		if m.Quantized() != (best == job.BestInt8) || quick != (best == job.BestQuicker) {
			t.Errorf("%s: quantized %v, quick %v", best, m.Quantized(), quick)
		}
		p, err := m.OpenPredictor(t.Context(), nil)
		if err != nil {
			t.Fatal(err)
		}
		test, err := run.Job.OpenTest(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		var right, passed float64
		err = p.Results(t.Context(), images.FromDataset(test, 0), model.StreamConfig{Threads: 2}).Each(func(r model.Result) error {
			if vector.Argmax(model.Shifted(r.Logits, p.Classifier.Confidence)) == r.Label {
				right++
			}
			if !r.ByQuick {
				passed++
			}
			return nil
		})
		if o := r.Choice.Offer(best); err != nil || math.Abs(right/60-*o.Accuracy) > 1e-9 || quick && math.Abs(passed/60-o.StudentShare) > 1e-9 {
			t.Errorf("%v of 60 are right, and the student has seen %v, in %+v: %v", right, passed, o, err)
		}
	}
}

// TestMinAccuracy has 60 held-out images, of which the student gets all right and half the size about half.
func TestMinAccuracy(t *testing.T) {
	t.Parallel()
	run := clothRun(t, true)
	for _, wanted := range []float64{0.2, 0.6, 0.9, 0.99} {
		run.Job.Spec.Evaluate.MinAccuracy = wanted
		r, _ := conclude(t, run, job.BestAuto, 2)
		c, low := r.Choice, r.Classifier.Range.Low
		if chosen := c.Offer(c.Chosen); c.Missed() != (wanted > low) || *chosen.Accuracy < min(1, c.Goal.Needed) || c.Goal.Needed <= wanted {
			t.Errorf("for %v, with a range from %v: %+v, %+v", wanted, low, c.Goal, chosen)
		}
		if c.Missed() && (c.Chosen != job.BestStudent || !strings.Contains(c.Text("run"), "too few to show --min-accuracy 0.99")) {
			t.Errorf("for %v: %s", wanted, c.Text("run"))
		}
	}
}
