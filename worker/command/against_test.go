package command

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/cli/config"
	"pupil/internal/task/comparison"
	"pupil/internal/tools/testcascade"
	"pupil/internal/tools/testdense"
	"pupil/internal/tools/testfile"
	"pupil/worker/evaluation"
)

// against compares two models, and checks that the command succeeds exactly if the new one is to be shipped.
func against(t *testing.T, updated, old, images string, flags ...string) (r evaluation.Compared) {
	t.Helper()
	cmd := evalCommand()
	cmd.SilenceUsage = true
	text, _, err := perform(cmd, nil, append(flags, updated, "--against", old, "--test", images, "--json")...)
	if text == "" {
		t.Fatal(err)
	}
	want := map[string]error{comparison.Keep: config.ErrKeep, comparison.Unknown: config.ErrUnjudged}
	if testfile.JSON(t, []byte(text), &r); !errors.Is(err, want[r.Decision]) || strings.HasPrefix(r.Advice, "Ship ") != (err == nil) {
		t.Errorf("the decision is %s, and the error %v: %s", r.Decision, err, r.Advice)
	}
	return r
}

// renamed returns a copy of a model in which some classes have other names, given in pairs.
func renamed(t *testing.T, model string, names ...string) string {
	for i, name := range names {
		names[i] = `"` + name + `"`
	}
	folder, text := t.TempDir(), strings.NewReplacer(names...).Replace(string(read(t, filepath.Join(model, "config.json"))))
	testfile.Write(t, filepath.Join(folder, "config.json"), []byte(text))
	testfile.Write(t, filepath.Join(folder, "model.safetensors"), read(t, filepath.Join(model, "model.safetensors")))
	return folder
}

func TestAgainstStopsAWorseModel(t *testing.T) {
	t.Parallel()
	swapped, images, page := renamed(t, teacher, "Bag", "Sneaker", "Sneaker", "Bag"), clothes(t, 0, 10, "Bag", "Sneaker", "Coat"), filepath.Join(t.TempDir(), "r.html")
	r := against(t, swapped, teacher, images, "--html", page)
	bags, _ := flagged(t, "Bag", teacher, images)
	if c := r.Classes[1]; r.Verdict != comparison.Worse || r.Images != 30 || c.Class != "Bag" || c.Old != bags || c.New != 0 || r.Decision != comparison.Keep {
		t.Errorf("%+v%s", r, r.Text())
	}
	if r.Old.Megabytes != r.New.Megabytes || r.Old.Megabytes == 0 || r.New.Milliseconds != r.Old.Milliseconds || len(r.Changes) != r.Changed {
		t.Errorf("%+v", r)
	}
	if html := read(t, page); bytes.Count(html, []byte("<img")) != r.Changed || !bytes.Contains(html, []byte("Bag → Sneaker")) {
		t.Errorf("%d images have changed:\n%.4000s", r.Changed, html)
	}
	better := []string{teacher, "--against", swapped, "--test", images, "--assume=intended"} // The images lack seven of the classes.
	for _, c := range []struct {
		code int
		args []string
	}{
		{config.ExitKeep, []string{swapped, "--against", teacher, "--test", images}},
		{config.ExitDone, []string{swapped, "--against", teacher, "--test", images, "--assume=intended", "--max-loss=100"}},
		{config.ExitUnjudged, better[:5]},
		{config.ExitDone, better},
		{config.ExitKeep, append(better, "--min-accuracy=0.99")},
	} {
		if code, messages := exits(t, append([]string{"eval"}, c.args...)...); code != c.code {
			t.Errorf("%v: the exit code is %d, want %d: %s", c.args, code, c.code, messages)
		}
	}
	hasAll(t, printed(t, evalCommand(), better...), "(time per image)", "(size)", "The new model is better", "Ship ")
	if same := against(t, testcascade.Write(t, teacher, 1), teacher, images); same.New.Megabytes <= same.Old.Megabytes {
		t.Errorf("a cascade's size lacks its teacher: %+v", same)
	}
}

func TestAgainstMatchesClassesByName(t *testing.T) {
	t.Parallel()
	purses := renamed(t, teacher, "Bag", "Purse")
	for _, class := range []string{"Bag", "Purse"} {
		images := clothes(t, 0, 8, "Bag", "Coat")
		succeeds(t, os.Rename(filepath.Join(images, "Bag"), filepath.Join(images, "moved")))
		succeeds(t, os.Rename(filepath.Join(images, "moved"), filepath.Join(images, class)))
		failsWith(t, fails(evalCommand(), purses, "--against", teacher, "--test", images), "--rename Bag=Purse")
		if r := against(t, purses, teacher, images, "--rename", "Bag=Purse"); r.Changed != 0 || r.Images != 16 || r.All.Old != r.All.New || r.All.New < 0.5 {
			t.Errorf("labelled %s:%s", class, r.Text())
		}
		if c := against(t, purses, teacher, images, "--assume", "intended").Classes[1]; c.Class != class || c.Added != (class == "Purse") || c.Dropped == c.Added {
			t.Errorf("labelled %s: %+v", class, c)
		}
	}
	if r := against(t, renamed(t, teacher, "Bag", "BAG"), teacher, clothes(t, 0, 4, "Bag", "Coat")); r.Changed != 0 || r.Images != 8 {
		t.Errorf("in capitals:%s", r.Text())
	}
}

// The old model calls shirts and coats tops. The new one tells them apart, and may have mixed up two other classes.
func TestAgainstAfterASplitOrMerge(t *testing.T) {
	t.Parallel()
	fine := clothes(t, 0, 6, "Shirt", "Coat", "Bag", "Sneaker")
	split, whole := copied(t), copied(t)
	succeeds(t, fails(fitHeadCommand(), split, fine, "--c", "1"))
	for _, class := range []string{"Shirt", "Coat"} {
		succeeds(t, os.CopyFS(filepath.Join(fine, "Top", class), os.DirFS(filepath.Join(fine, class))))
		succeeds(t, os.RemoveAll(filepath.Join(fine, class)))
	}
	succeeds(t, fails(fitHeadCommand(), whole, fine, "--c", "1", "--labels", "folders"))
	images := clothes(t, 6, 20, "Shirt", "Coat", "Bag", "Sneaker")
	failsWith(t, fails(evalCommand(), split, "--against", whole, "--test", images), "each part of a split")
	r := against(t, split, whole, images, "--rename", "Top=Shirt", "--rename", "Top=Coat")
	if len(r.Classes) != 3 || len(r.Parts) != 2 || r.Known != nil || r.Images != 80 || r.All.Old < 0.9 || r.All.New < 0.9 {
		t.Errorf("after the split:%s", r.Text())
	}
	if back := against(t, whole, split, images, "--rename", "Shirt=Top", "--rename", "Coat=Top"); back.All.Old != r.All.New || back.All.New != r.All.Old {
		t.Errorf("after the merge:%s", back.Text())
	}
}

func TestAgainstLeavesOutWhatEitherHasLearned(t *testing.T) {
	t.Parallel()
	fitted := func(first int) string {
		model := copied(t)
		succeeds(t, fails(fitHeadCommand(), model, clothes(t, first, 4, "Shirt", "Coat"), "--c", "1"))
		return model
	}
	old, updated, images := fitted(0), fitted(4), clothes(t, 0, 20, "Shirt", "Coat", "Bag")
	if r := against(t, updated, old, images); r.Images != 24 || r.LeftOut.Learned != 16 || r.LeftOut.Unknown["Bag"] != 20 || r.Others[0].Measure != comparison.AUC {
		t.Errorf("%+v%s", r.LeftOut, r.Text())
	}
	// By their last digits, only the images 8, 9, 18 and 19 are of new groups.
	if r := against(t, updated, old, images, "--groups", `(\d)\.png`); r.Images != 8 || r.Groups != 2 || r.LeftOut.Learned != 16 {
		t.Errorf("%+v%s", r.LeftOut, r.Text())
	}
	failsWith(t, fails(evalCommand(), updated, "--against", old, "--test", clothes(t, 0, 8, "Shirt", "Coat")), "no test image is left")
}

func TestAgainstWithTargets(t *testing.T) {
	t.Parallel()
	for name, measure := range map[string]string{"tags": "mAP", "number": "mean error"} {
		model, learned := headFor(t, name)
		failsWith(t, fails(evalCommand(), model, "--against", model, "--test", learned), "19 images that a model has learned")
		failsWith(t, fails(evalCommand(), model, "--against", teacher, "--test", learned), "only models for the same task")
		for at := range 19 {
			testfile.Write(t, filepath.Join(learned, fmt.Sprintf("%02d.png", at)), append(square(t, at), 0))
		}
		var alone evaluation.Measured
		testfile.JSON(t, []byte(printed(t, evalCommand(), model, "--test", learned, "--json")), &alone)
		if r := against(t, model, model, learned); r.Verdict != comparison.Undecided || r.Measure != measure || math.Abs(r.All.New-alone.Score.Value) > 1e-9 {
			t.Errorf("alone it has %s%s", alone.Score.Text, r.Text())
		}
	}
}

// The labels are the old model's own predictions, and the new one has its classes the other way round.
func TestAgainstWithMaps(t *testing.T) {
	t.Parallel()
	for name, flags := range map[string][]string{"masks": {"--masks", "masks"}, "boxes": {"--yolo", "labels", "--threshold=0.05"}} {
		old, files := testdense.Folder(t, name), map[string][]byte{}
		for i := range 10 {
			files[fmt.Sprintf("images/%d.png", i)] = testdense.Picture(t, 60+i, 100-i)
		}
		images, page := album(t, files), filepath.Join(t.TempDir(), "r.html")
		flags[1] = filepath.Join(images, flags[1])
		printed(t, predictCommand(), append(flags, old, filepath.Join(images, "images"))...)
		r := against(t, renamed(t, old, "leaf", "lesion", "lesion", "leaf"), old, images, "--assume", "checked", "--html", page)
		if r.Verdict != comparison.Worse || r.All.Old < 0.9 || r.Task != name || bytes.Count(read(t, page), []byte("<img")) != 3*r.Changed {
			t.Errorf("%s:%s", name, r.Text())
		}
	}
}

func TestAgainstWithIdentities(t *testing.T) {
	t.Parallel()
	images := squaresAt(t, 0, 1, 2, 3)
	failsWith(t, fails(evalCommand(), teacher, "--against", teacher, "--test", images), "pass --identities")
	if r := against(t, teacher, teacher, images, "--identities"); !r.Identities || r.Images != 8 || r.All.New < 0.8 || r.Others != nil {
		t.Errorf("%+v%s", r, r.Text())
	}
}

func TestEvalAtARecall(t *testing.T) {
	t.Parallel()
	plain, careful, images := copied(t), copied(t), clothes(t, 40, 30, "Shirt", "Coat")
	pointOf(t, careful, clothes(t, 10, 30, "Shirt", "Coat"), "--min-recall=Shirt=0.9")
	for _, flags := range [][]string{nil, {"--min-recall=Shirt=0.5"}} {
		var r evaluation.Measured
		testfile.JSON(t, []byte(printed(t, evalCommand(), append(flags, careful, "--test", images, "--json")...)), &r)
		if recall, alarms := flagged(t, "Shirt", append(flags, careful, images)...); r.Recalls[0].Recall != recall || *r.Recalls[0].FalseAlarms != alarms {
			t.Errorf("%v: predict finds %v with %v false alarms, and eval %+v", flags, recall, alarms, r.Recalls)
		}
	}
	for _, pair := range [][2]string{{plain, careful}, {careful, plain}} {
		if r := against(t, pair[0], pair[1], images); r.Decision != comparison.Unknown || r.Recalls != nil || !strings.Contains(r.Reason, "the recalls differ") {
			t.Error(r.Text())
		}
	}
	if r := against(t, careful, careful, images, "--min-recall=Shirt=0.5"); r.Recalls[0].Wanted != 0.5 || !strings.Contains(r.Reason, "without this --min-recall") {
		t.Error(r.Text())
	}
	if r := against(t, careful, careful, images); r.Lead.Measure != comparison.FalseAlarms || r.Lead.New != r.Recalls[0].FalseAlarms.Old {
		t.Error(r.Text())
	}
	if r := against(t, plain, careful, images, "--min-recall=none", "--assume=intended"); r.Recalls != nil || r.Decision != comparison.Ship {
		t.Error(r.Text())
	}
	failsWith(t, fails(evalCommand(), plain, "--against", plain, "--test", images, "--min-recall=Shirt=0.9"), "run pupil calibrate")
}

func TestAgainstRefuses(t *testing.T) {
	t.Parallel()
	images := clothes(t, 0, 2, "Shirt", "Coat")
	for want, args := range map[string][]string{
		"needs --test":              {"--against", teacher},
		"but no --train":            {"--against", teacher, "--test", images, "--train", images},
		"--against: no usable":      {"--against", images, "--test", images},
		"add --against":             {"--test", images, "--identities"},
		"--full is for measuring":   {"--against", teacher, "--test", images, "--full"},
		"--write is for a run":      {"--test", images, "--write"},
		"--rename takes OLD=NEW":    {"--against", teacher, "--test", images, "--rename", "Hat=Bag"},
		"--max-loss is for a comp":  {"--test", images, "--max-loss=2"},
		"give percentage points":    {"--against", teacher, "--test", images, "--max-loss=NaN"},
		"matches no path":           {"--against", teacher, "--test", images, "--groups", "(patient)"},
		`"Hat"`:                     {"--against", teacher, "--test", images, "--min-recall", "Hat=0.9"},
		"4 images without a label.": {"--against", teacher, "--test", images, "--labels", "none"},
	} {
		failsWith(t, fails(evalCommand(), append(args, teacher)...), want)
	}
}
