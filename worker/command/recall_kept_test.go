package command

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// This file tests that a promise survives each change to its model, and that no figure lacks its evidence.

// withRecall returns a head for two classes that finds 80% of the shirts, and the images that have calibrated it.
func withRecall(t *testing.T) (model, checked string) {
	t.Helper()
	model, checked = copied(t), clothes(t, 10, 30, "Shirt", "Coat")
	succeeds(t, fails(fitHeadCommand(), model, clothes(t, 0, 10, "Shirt", "Coat"), "--c", "1"))
	pointOf(t, model, checked, "--min-recall=Shirt=0.8")
	return model, checked
}

func TestNewHeadKeepsTheRecall(t *testing.T) {
	t.Parallel()
	model, checked := withRecall(t)
	out := filepath.Join(t.TempDir(), "new") + "/"
	failsWith(t, fails(fitHeadCommand(), model, clothes(t, 0, 10, "Shirt", "Coat"), "--c", "1", "--out", out), "--min-recall Shirt=0.8, which a new head cannot keep")
	succeeds(t, fails(fitHeadCommand(), model, checked, "--c", "1", "--holdout", "0.5", "--out", out))
	predictSays(t, `to catch 80% of Shirt(?s:.*)right: \d+ of 30 images`, out, checked)
}

func TestInt8KeepsTheRecall(t *testing.T) {
	t.Parallel()
	model, checked := withRecall(t)
	failsWith(t, fails(predictCommand(), model, checked, "--int8"), "pupil calibrate --int8")
	succeeds(t, fails(predictCommand(), model, checked, "--int8", "--min-recall=none"))

	file := filepath.Join(t.TempDir(), "model.onnx")
	export := []string{model, "--for", "onnxruntime", "--precision", "int8", "--out", file, "--images"}
	failsWith(t, fails(exportCommand(), append(export, checked, "--labels", "none")...), "must be measured again in int8")
	if _, err := os.Stat(file); err == nil {
		t.Error("a refused file was written")
	}
	s := exportOf(t, append(export, checked, "--rename=Shirt=Hemd")...)
	if recall, alarms := flagged(t, "Shirt", model, checked); len(s.Recalls) != 1 || s.Recalls[0].File.Class != "Hemd" ||
		s.Recalls[0].Model.Recall != recall || *s.Recalls[0].Model.FalseAlarms != alarms {
		t.Errorf("the export has measured %+v; the model has a recall of %v at %v", s.Recalls, recall, alarms)
	}

	succeeds(t, fails(calibrateCommand(), model, checked, "--int8"))
	predictSays(t, "to catch 80% of Shirt", model, checked, "--int8")
}

func TestNoFalseAlarmsWithoutOtherImages(t *testing.T) {
	t.Parallel()
	model, _ := withRecall(t)
	shirts := clothes(t, 10, 30, "Shirt")
	failsWith(t, fails(calibrateCommand(), model, shirts), "add images of Coat")
	if out := printed(t, evalCommand(), model, "--test", shirts); !strings.Contains(out, "false alarms: not known") {
		t.Error(out)
	}
}

// A head knows the groups that it was fitted to, by their rule, wherever it is.
func TestScoresLeaveOutAHeadsGroups(t *testing.T) {
	t.Parallel()
	model, later := copied(t), clothes(t, 10, 20, "Shirt", "Bag")
	succeeds(t, fails(fitHeadCommand(), model, clothes(t, 0, 4, "Shirt", "Bag"), "--c", "1", "--groups", `(\d)\.png`))
	predictSays(t, `right: \d+ of 24 images(?s:.*)16 images of groups that the model has learned`, model, later)
	if s := exportOf(t, model, "--out", filepath.Join(t.TempDir(), "model.onnx"), "--images", later); s.Measured != 24 {
		t.Errorf("export measures %d images", s.Measured)
	}
	for command, out := range map[string]string{"calibrate": printed(t, calibrateCommand(), model, later), "eval": printed(t, evalCommand(), model, "--test", later)} {
		if !strings.Contains(out, "on 24 images") {
			t.Errorf("%s: %s", command, out)
		}
	}
}

func TestRangeOfAPrecisionCountsGroups(t *testing.T) {
	t.Parallel()
	checked, low := clothes(t, 10, 30, "Shirt", "Coat"), map[string]float64{}
	for _, groups := range []string{"none", `(\d)\d\.png`} {
		model := copied(t)
		succeeds(t, fails(calibrateCommand(), model, checked, "--groups", groups))
		out, said, err := perform(predictCommand(), nil, model, checked, "--min-precision", "0.6")
		_, promise, _ := strings.Cut(out+said, "expect a precision of ")
		var from float64
		if _, unread := fmt.Sscan(promise, &from); err != nil || unread != nil {
			t.Fatal(said, err)
		}
		low[groups] = from
	}
	if low[`(\d)\d\.png`] > low["none"]-10 {
		t.Errorf("three groups show a precision as well as 60 single images do: %v", low)
	}
}
