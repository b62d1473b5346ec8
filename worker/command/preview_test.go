package command

import (
	"encoding/json"
	"fmt"
	"image/png"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"pupil/internal/data/dataset"
	"pupil/internal/data/intake"
	"pupil/internal/data/source"
	"pupil/internal/job"
	"pupil/internal/job/setup"
	"pupil/internal/job/wire"
	"pupil/internal/teach"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testfile"
	"pupil/storage"
	"pupil/storage/dir"
	"pupil/storage/mem"
)

// headJob is a job on the images of corners, of which so many of each class keep their label.
func headJob(t *testing.T, teacher string, labels int) string {
	t.Helper()
	return headJobOn(t, corners(t), teacher, labels)
}

// headJobOn keeps so many labels of every eight images.
func headJobOn(t *testing.T, photos, teacher string, labels int) string {
	t.Helper()
	folder := t.TempDir()
	s, err := intake.OpenSource(t.Context(), photos, source.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	for i, image := range s.Images {
		if i%8 >= labels {
			s.Images[i].Name, s.Images[i].Label = s.Classes[image.Label]+image.Name, -1
		}
	}
	b, err := dir.New(filepath.Join(folder, "train"))
	if err == nil {
		_, _, err = dataset.Import(t.Context(), b, s, dataset.ImportOptions{})
	}
	if err != nil {
		t.Fatal(err)
	}
	testfile.Write(t, filepath.Join(folder, "job.yaml"), fmt.Appendf(nil, `
name: few
dataset: {train: train}
teacher: {model: %q, head: {fit: true, information: 1}}
student: {architecture: plain8, size: 28}
loss: [{name: kl, features: logits}]
batch: 4
lanes: 1
steps: 2
`, teacher))
	return filepath.Join(folder, "job.yaml")
}

func TestPreview(t *testing.T) {
	sheet, words := filepath.Join(t.TempDir(), "caught.png"), headJob(t, reader(t, "siglip"), 0)
	text, progress, err := perform(previewCommand(), nil, words, "--set", `teacher.head.prompt="a {}"`, "--sheet", sheet, "--json", "--progress")
	var look wire.Look
	if err == nil {
		err = json.Unmarshal([]byte(text), &look)
	}
	if err != nil || look.Seen != 16 || look.Classes[0].Images+look.Classes[1].Images+look.Strays != 16 || !strings.HasSuffix(progress, "16/16\n") {
		t.Fatalf("%s, %q, %v", text, progress, err)
	}
	f, err := os.Open(sheet)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if _, err := png.Decode(f); err != nil {
		t.Error(err)
	}
	trial, _, err := perform(previewCommand(), nil, headJob(t, copied(t), 8), "--trial", "--set", "teacher.head.labelled=10")
	if err != nil || !regexp.MustCompile(`processed 10 of 10 images; cross-validated accuracy is (90|100).0% on 10`).MatchString(trial) {
		t.Errorf("a trial: %s, %v", trial, err)
	}
	if err := fails(previewCommand(), words, "--trial"); err == nil || !strings.Contains(err.Error(), "no labelled image") {
		t.Errorf("a trial without labels: %v", err)
	}
	for set, want := range map[string]string{
		"seed=1":                      `no training image has the label "far"`,
		"teacher.head=null":           "has no teacher.head.fit",
		"teacher.head.fit=false":      "have no effect",
		"teacher.head.prompt=a thing": "must contain {} exactly once",
		"teacher.head.refine=true":    "teacher.head.prompt: is missing",
		"teacher.head.other=far":      "requires teacher.head.refine",
		"teacher.second.size=64":      "teacher.second.model: is missing",
		"teacher.second.model=absent": "teacher.second.model: ",
		"loss.0.features=pooled":      "use logits",
	} {
		if err := fails(previewCommand(), words, "--set", set); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", set, err)
		}
	}
}

func TestPreviewRefusesUnknownClasses(t *testing.T) {
	file := headJob(t, reader(t, "siglip"), 0)
	for _, set := range []string{"teacher.head.other=fra", "teacher.head.descriptions=fra=a dot"} {
		err := fails(previewCommand(), file, "--set", `teacher.head.prompt="a {}"`, "--set", "teacher.head.refine=true", "--set", set)
		if err == nil || !strings.Contains(err.Error(), `"fra", which is not a class`) {
			t.Errorf("%s: %v", set, err)
		}
	}
}

// TestPreviewFeatures: the file has the training images and the held-out ones. A teacher without time stops early, but not before its pace shows.
func TestPreviewFeatures(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1)) // Many threads would take all images at once.
	job, file := headJob(t, copied(t), 3), filepath.Join(t.TempDir(), "features.jsonl")
	preview := func(minutes string) (look wire.Look, rows int) {
		text, _, err := perform(previewCommand(), nil, job, "--json", "--features", file, "--set", "dataset.test="+filepath.Join(filepath.Dir(job), "train"), "--minutes", minutes)
		if err != nil {
			t.Fatal(err)
		}
		testfile.JSON(t, []byte(text), &look)
		return look, len(regexp.MustCompile(`(?m)^{"name":"[0-9a-f]{16}","features":\[`).FindAll(testfile.Read(t, file), -1))
	}
	if look, rows := preview("1e-9"); look.Seen < 2 || look.Seen > 8 || look.Seconds == 0 || rows != look.Seen {
		t.Errorf("without time: %d rows, and %+v", rows, look)
	}
	if _, rows := preview("0"); rows != 32 {
		t.Errorf("without a limit: %d rows", rows)
	}
}

// Answers are read from a run if they are whole and belong to the job, and else computed again.
func TestAnswersAreKept(t *testing.T) {
	file, run := headJob(t, copied(t), 3), mem.New()
	answers := func(overrides ...string) (a *teach.Answers, computed bool) {
		t.Helper()
		spec, err := job.Load(file, overrides)
		if err != nil {
			t.Fatal(err)
		}
		j, err := setup.OpenRun(t.Context(), spec, run)
		if err == nil {
			a, err = teach.AnswersOf(t.Context(), j, teach.ExtractConfig{Progress: func(int, int) { computed = true }})
		}
		if err == nil {
			err = a.Save(t.Context(), j)
		}
		if err != nil {
			t.Fatal(err)
		}
		return a, computed
	}
	sampled, _ := answers("teacher.head.labelled=1")
	bare := slices.DeleteFunc(slices.Clone(sampled.Probabilities), func(p float32) bool { return p != 0.05 })
	if sampled.Seen != 2+10 || len(bare) != 4 {
		t.Errorf("with one labelled image of each class it has seen %d, and %d answers are labels", sampled.Seen, len(bare))
	}
	first, _ := answers()
	if again, computed := answers(); computed || !slices.Equal(again.Probabilities, first.Probabilities) || !slices.Equal(again.Head.Weights, first.Head.Weights) {
		t.Errorf("computed %v, or other answers", computed)
	}
	data, err := storage.ReadAll(t.Context(), run, wire.AnswersName, 1<<20)
	if err != nil {
		t.Fatal(err)
	}
	flipped := slices.Clone(data)
	flipped[len(data)-1] ^= 1
	for _, damaged := range [][]byte{flipped, data[:100]} {
		testbucket.Write(t, run, wire.AnswersName, damaged)
		if again, computed := answers(); !computed || !slices.Equal(again.Probabilities, first.Probabilities) {
			t.Errorf("damaged: computed %v, or other answers", computed)
		}
	}
	if _, computed := answers("teacher.head.information=0"); !computed {
		t.Error("another job has taken the answers")
	}
}
