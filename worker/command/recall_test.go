package command

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net/http"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pupil/internal/learn/confidence"
	"pupil/internal/task/boxes"
	"pupil/internal/tools/testcascade"
	"pupil/internal/tools/testdense"
	"pupil/internal/tools/testfile"
)

// pointOf calibrates a model for one recall, and returns what that is said to cost.
func pointOf(t *testing.T, args ...string) confidence.Point {
	t.Helper()
	var c calibrated
	testfile.JSON(t, []byte(printed(t, calibrateCommand(), append(args, "--json")...)), &c)
	return c.Points[0]
}

// flagged returns the share of a class's images that get it as their answer, and the share of the other images that do.
func flagged(t *testing.T, class string, args ...string) (recall, falseAlarms float64) {
	t.Helper()
	given, all := map[bool]float64{}, map[bool]float64{}
	for line := range strings.Lines(printed(t, classifyCommand(), append(args, "--json")...)) {
		var c classified
		testfile.JSON(t, []byte(line), &c)
		if all[c.Label == class]++; c.Classes[0].Class == class {
			given[c.Label == class]++
		}
	}
	return given[true] / all[true], given[false] / all[false]
}

// TestMinRecall: a calibrated recall is the default of any classifier, and costs what was said.
func TestMinRecall(t *testing.T) {
	t.Parallel()
	head, checked := copied(t), clothes(t, 10, 30, "Shirt", "Coat")
	succeeds(t, fails(fitHeadCommand(), head, clothes(t, 0, 10, "Shirt", "Coat"), "--c", "1"))
	for name, model := range map[string]string{"own": copied(t), "head": head, "cascade": testcascade.Write(t, teacher, 1)} {
		t.Run(name, func(t *testing.T) {
			failsWith(t, fails(predictCommand(), model, checked, "--min-recall=Shirt=0.9"), "run pupil calibrate")
			usual, _ := flagged(t, "Shirt", model, checked)
			p := pointOf(t, model, checked, "--min-recall=Shirt=90%")
			if recall, cost := flagged(t, "Shirt", model, checked); recall != 1 || usual == 1 || math.Abs(cost-*p.FalseAlarms) > 1e-9 {
				t.Errorf("the recall went from %v to %v, at %v false alarms; it said %+v", usual, recall, cost, p)
			}
			if recall, _ := flagged(t, "Shirt", model, checked, "--min-recall=none"); math.Abs(recall-usual) > 0.04 {
				t.Errorf("with none the recall is %v; want %v", recall, usual)
			}
			predictSays(t, `to catch 90% of Shirt, expect \d+% of (Coat|the other images) to be flagged`, model, checked)
		})
	}
}

func TestMinRecallEverywhere(t *testing.T) {
	t.Parallel()
	model, checked := copied(t), clothes(t, 10, 30, "Shirt", "Coat")
	succeeds(t, fails(calibrateCommand(), model, checked))
	usual, _ := predictionsOf(t, model, checked)
	want, _ := predictionsOf(t, model, checked, "--min-recall=Shirt=0.9")
	if reflect.DeepEqual(usual, want) {
		t.Fatal("the flag changes nothing")
	}
	asked := filepath.Join(t.TempDir(), "asked.safetensors")
	exportOf(t, model, "--out", asked, "--min-recall=Shirt=0.9")
	succeeds(t, fails(calibrateCommand(), model, "--min-recall=Shirt=0.9"))
	succeeds(t, fails(calibrateCommand(), model, checked)) // which keeps the recall
	kept := filepath.Join(t.TempDir(), "kept.safetensors")
	exportOf(t, model, "--out", kept)
	for _, way := range []string{model, asked, kept} {
		got, _ := predictionsOf(t, way, checked)
		for i := range want {
			if a, b := got[i].Classes[0], want[i].Classes[0]; a.Class != b.Class || math.Abs(a.Probability-b.Probability) > 1e-3 {
				t.Fatalf("%s answers %v for image %d; want %v", way, a, i, b)
			}
		}
	}

	exportOf(t, model, "--out", kept, "--rename=Shirt=Hemd")
	predictSays(t, "to catch 90% of Hemd", kept, checked)

	url, end := serving(t, model)
	response, err := http.Post(url+"/v1/predict?explain=true&explain_class=Bag", "image/png", bytes.NewReader(read(t, filepath.Join(checked, "Coat", "10.png"))))
	succeeds(t, err)
	var served struct{ Results []classified }
	succeeds(t, errors.Join(json.NewDecoder(response.Body).Decode(&served), response.Body.Close(), end()))
	if got := served.Results[0]; got.Classes[0] != want[0].Classes[0] || got.Explanation.Class != "Bag" {
		t.Errorf("the server answers %+v; want %v", got, want[0].Classes[0])
	}

	for i, x := range explanations(t, model, checked, "--explain", t.TempDir()) {
		if x.Class != want[i].Classes[0].Class || slices.Max(x.Heat) != 1 {
			t.Fatalf("image %d has the answer %v, and the heat map %+v", i, want[i].Classes[0], x.Explanation)
		}
	}
	succeeds(t, fails(calibrateCommand(), model, "--min-recall=none"))
	if got, _ := predictionsOf(t, model, checked); !reflect.DeepEqual(got, usual) {
		t.Error("the model keeps a recall after none")
	}
}

func TestMinRecallRefuses(t *testing.T) {
	t.Parallel()
	model, checked := copied(t), clothes(t, 10, 12, "Shirt", "Coat")
	succeeds(t, fails(calibrateCommand(), model, checked))
	before := read(t, filepath.Join(model, "confidence.json"))
	for flag, want := range map[string]string{
		"shirt=0.9":  `there is no class "shirt"; the names are`,
		"Shirt=0.98": `takes about 149 held-out examples of "Shirt", and there are 12`,
		"Shirt=1":    "give a share below 1",
	} {
		failsWith(t, fails(predictCommand(), model, checked, "--min-recall", flag), want)
		failsWith(t, fails(calibrateCommand(), model, clothes(t, 22, 12, "Shirt", "Coat"), "--min-recall", flag), want)
	}
	if !bytes.Equal(before, read(t, filepath.Join(model, "confidence.json"))) {
		t.Error("a refused calibration was stored")
	}
	failsWith(t, fails(predictCommand(), testdense.Folder(t, "masks"), checked, "--min-recall=leaf=0.9"), "only classes, tags and boxes")
	failsWith(t, fails(predictCommand(), model, checked, "--explain", t.TempDir(), "--explain-class=Hat"), `there is no class "Hat"`)
	failsWith(t, fails(predictCommand(), model, checked, "--explain-class=Bag"), "no effect without --explain")
}

func TestMinRecallOfATag(t *testing.T) {
	t.Parallel()
	tagged := func(first, count int) string {
		folder, table := clothes(t, first, count, "Shirt", "Coat"), "file,tags\n"
		for n := first; n < first+count; n++ {
			table += fmt.Sprintf("Shirt/%d.png,light;top\nCoat/%[1]d.png,warm\n", n)
		}
		testfile.Write(t, filepath.Join(folder, "labels.csv"), []byte(table))
		return folder
	}
	model, checked := t.TempDir(), tagged(10, 30)
	succeeds(t, fails(fitHeadCommand(), teacher, tagged(0, 10), "--task=tags", "--out", model))
	count := func(flags ...string) (images map[string]int) {
		images = map[string]int{}
		for line := range strings.Lines(printed(t, predictCommand(), append(flags, model, checked, "--json")...)) {
			var p struct {
				Name string
				Tags []string
			}
			testfile.JSON(t, []byte(line), &p)
			for _, tag := range p.Tags {
				images[filepath.Base(filepath.Dir(p.Name))+" "+tag]++
			}
		}
		return images
	}
	usual, p := count(), pointOf(t, model, checked, "--min-recall=light=0.9")
	if got := count(); got["Shirt light"] != 30 || usual["Shirt light"] == 30 || got["Shirt top"] != usual["Shirt top"] || float64(got["Coat light"])/30 != *p.FalseAlarms {
		t.Errorf("the tags went from %v to %v; it said %+v", usual, got, p)
	}
	if got := count("--threshold=0.5"); got["Shirt light"] != got["Shirt top"] {
		t.Errorf("with one threshold, the tags are %v", got)
	}
	failsWith(t, fails(predictCommand(), model, checked, "--threshold=0.5", "--min-recall=light=0.9"), "use only one of them")
}

// TestMinRecallOfBoxes labels the surer half of the model's own boxes, so that it can do without the others.
func TestMinRecallOfBoxes(t *testing.T) {
	t.Parallel()
	model, files := testdense.Folder(t, "boxes"), map[string][]byte{}
	for i := range 24 {
		files[fmt.Sprintf("images/%d.png", i)] = testdense.Picture(t, 60+i, 100-i)
	}
	photos := album(t, files)
	leaves := func(flags ...string) (scores []float64) {
		for line := range strings.Lines(printed(t, predictCommand(), append(flags, model, photos, "--json")...)) {
			var p boxes.Prediction
			testfile.JSON(t, []byte(line), &p)
			for _, b := range p.Boxes {
				if b.Class == "leaf" {
					scores = append(scores, b.Score)
				}
			}
		}
		return slices.Sorted(slices.Values(scores))
	}
	usual := leaves()
	labelled := leaves(fmt.Sprint("--threshold=", usual[len(usual)/2]), "--yolo", filepath.Join(photos, "labels"))
	p := pointOf(t, model, photos, "--min-recall=leaf=0.7", "--assume=checked")
	if got := len(leaves()); 10*got < 7*len(labelled) || got > len(labelled) || !p.PerImage || *p.FalseAlarms != 0 {
		t.Errorf("for %d objects it gave %d boxes, and now %d; it said %+v", len(labelled), len(usual), got, p)
	}
}
