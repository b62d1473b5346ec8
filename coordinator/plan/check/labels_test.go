package check_test

import (
	"fmt"
	"image"
	"path/filepath"
	"strings"
	"testing"

	"pupil/coordinator/plan/check"
	"pupil/internal/data/assisted"
	"pupil/internal/data/dataset"
	"pupil/internal/learn/review"
	"pupil/internal/task"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testscene"
)

type noProgress struct{}

func (noProgress) Set(int, int) {}
func (noProgress) Close()       {}

// TestUselessLabels: labels that say nothing are a problem for every task, and labels that were not checked are never called fine.
func TestUselessLabels(t *testing.T) {
	black := string(testfile.PNG(t, image.NewGray(image.Rect(0, 0, 32, 32))))
	for name, c := range map[string]struct{ task, folder, file, label, cell, want string }{
		"empty boxes": {"boxes", "images", "labels/%s.txt", "", "", "all 6 labels are empty"},
		"no task":     {"", "images", "labels/%s.txt", "", "", "empty"},
		"boxes":       {"boxes", "images", "labels/%s.txt", "0 0.5 0.5 0.3 0.3\n", "", ""},
		"empty masks": {"masks", "images", "masks/%s.png", black, "", "all 6 labels show only"},
		"one tag":     {"tags", ".", "", "", "sea;sky", "all 6 labels are the same"},
		"one class":   {"", "good", "", "", "", `all 6 labels are "good"`},
	} {
		root, table := t.TempDir(), "file,label\n"
		for i := range 6 {
			stem := fmt.Sprintf("%c", 'a'+i)
			testfile.Write(t, filepath.Join(root, c.folder, stem+".png"), testscene.View{Scene: i, Side: 32}.PNG(t))
			if table += stem + ".png," + c.cell + "\n"; c.file != "" {
				testfile.Write(t, filepath.Join(root, fmt.Sprintf(c.file, stem)), []byte(c.label))
			}
		}
		if c.cell != "" {
			testfile.Write(t, filepath.Join(root, "labels.csv"), []byte(table))
		} else if c.task == "boxes" {
			testfile.Write(t, filepath.Join(root, "classes.txt"), []byte("dent\n"))
		}
		r, err := check.Run(t.Context(), check.Config{
			Pictures: root, Task: c.task, Model: check.None, Notice: func(string) {}, Progress: func(string, string) task.Progress { return noProgress{} },
		})
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		gist := strings.Join(r.Highlights(), "\n")
		if !strings.Contains(gist, c.want) || (gist == "") != (c.want == "") || r.LabelsChecked || r.Unchecked() == "" {
			t.Errorf("%s: %q, %q", name, gist, r.Unchecked())
		}
		if err := r.Close(); err != nil {
			t.Error(err)
		}
	}
}

func TestAWeakModelQualifiesItsDoubts(t *testing.T) {
	for accuracy, weak := range map[float64]bool{0.46: true, 0.91: false} {
		r := check.Result{Accuracy: &check.Accuracy{Pictures: 980, Alike: accuracy}, Findings: []check.Finding{{Kind: review.Label}}}
		if text := r.AccuracyText(); strings.Contains(text, "may be right") != weak {
			t.Error(text)
		}
	}
}

func TestAcceptedGuessesGiveNoAccuracy(t *testing.T) {
	for guessed, want := range map[int]int{10: 20, 30: 0} {
		studio, record := t.TempDir(), assisted.Record{}
		for i := range 30 {
			data := testscene.View{Scene: i, Side: 32}.PNG(t)
			testfile.Write(t, filepath.Join(studio, assisted.Images, []string{"even", "odd"}[i%2], fmt.Sprint(i*37%101, ".png")), data)
			if i < guessed {
				record[dataset.Sum(data)] = assisted.Accepted
			}
		}
		if err := record.Add(studio); err != nil {
			t.Fatal(err)
		}
		r, err := check.Run(t.Context(), check.Config{
			Pictures: filepath.Join(studio, assisted.Images), Model: "../../../deploy/examples/fashion-teacher",
			Notice: func(string) {}, Progress: func(string, string) task.Progress { return noProgress{} },
		})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = r.Close() })
		if a := r.Accuracy; (a == nil) != (want == 0) || a != nil && a.Pictures != want || !r.LabelsChecked {
			t.Errorf("with %d guesses: %+v, labels checked: %v", guessed, a, r.LabelsChecked)
		}
	}
}
