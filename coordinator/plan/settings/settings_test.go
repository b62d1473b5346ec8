package settings_test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/coordinator/plan/settings"
	"pupil/internal/job"
	"pupil/internal/job/learned"
	"pupil/internal/job/wire"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testfile"
)

// jobText varies all that can matter, but for orientation.
const jobText = `name: a
dataset: {train: train}
epochs: 1
seed: 7
views: {student: {crop: {scale: [0.5, 1]}, flip: 0, hue: 0.1}}
`

func load(t *testing.T, folder string, overrides ...string) (string, *job.Spec) {
	t.Helper()
	file := filepath.Join(folder, "job.yaml")
	testfile.Write(t, file, []byte(jobText))
	spec, err := job.Load(file, overrides)
	if err != nil {
		t.Fatal(err)
	}
	return file, spec
}

func TestOfRun(t *testing.T) {
	folder, overrides := t.TempDir(), []string{"steps=3", "batch=32", "student.init=old", "batch=16"}
	file, spec := load(t, folder, overrides...)
	made := settings.Flags{"--small=true", "--set=seed=7", "--set=views.student.hue=0"} // the last has been edited since
	if err := (settings.Made{Flags: made}).Write(t.Context(), testbucket.Folder(t, folder)); err != nil {
		t.Fatal(err)
	}
	got := settings.OfRun(t.Context(), file, overrides, spec, func(text string) { t.Error(text) })
	if want := "--small=true --matters=orientation --set=seed=7 --set=batch=16"; strings.Join(got, " ") != want {
		t.Errorf("%q, want %s", got, want)
	}

	testfile.Write(t, filepath.Join(folder, settings.File), []byte("{"))
	warning := ""
	if got := settings.OfRun(t.Context(), file, nil, spec, func(text string) { warning = text }); len(got) != 1 || !strings.Contains(warning, settings.File) {
		t.Errorf("with a damaged file: %q, and the warning %q", got, warning)
	}
}

func TestCommandOf(t *testing.T) {
	overrides := []string{"steps=3", "student.init=anna"}
	const run = "pupil run JOB.yaml --set steps=3 --set student.init=STUDENT_INIT"
	for made, want := range map[string]string{
		"":                         run,
		"pupil init IMAGES FOLDER": "pupil init IMAGES FOLDER\n" + run,
		"pupil train A B --set steps=30 --set student.init=STUDENT_INIT": "pupil train A B --set steps=30 --set student.init=STUDENT_INIT\npupil run JOB.yaml --set steps=3",
		"pupil train A B --set steps=3 --set student.init=STUDENT_INIT":  "pupil train A B --set steps=3 --set student.init=STUDENT_INIT",
	} {
		folder := t.TempDir()
		file, _ := load(t, folder)
		if err := (settings.Made{Command: made}).Write(t.Context(), testbucket.Folder(t, folder)); err != nil {
			t.Fatal(err)
		}
		if got := settings.CommandOf(t.Context(), file, overrides); got != want {
			t.Errorf("after %q: %q, want %q", made, got, want)
		}
	}
}

func TestOverridesOfAnotherLoss(t *testing.T) {
	_, one := load(t, t.TempDir(), "loss=[{name: cross_entropy}]")
	two := *one
	two.Loss = slices.Repeat(one.Loss, 2)
	old := settings.OfRun(t.Context(), "", []string{"seed=2", "loss.1.weight=2"}, &two, nil)
	if same, other := old.Misplaced(old, &two), old.Misplaced(old, one); len(same) > 0 || !slices.Equal(other, settings.Flags{"--set=loss.1.weight=2"}) {
		t.Errorf("%q are misplaced in the same loss, and %q in another", same, other)
	}
}

func TestOfAStudentOfAnEarlierRelease(t *testing.T) {
	run := t.TempDir()
	_, spec := load(t, run)
	for name, value := range map[string]any{
		wire.RecordName:             wire.Record{Digest: spec.Digest(), Spec: spec},
		"train.json":                map[string]any{"flags": []string{"--max-ms=2", "--minutes=5", "--small=true"}},
		"student/config.json":       map[string]any{"provenance": learned.Provenance{Job: spec.Digest()}},
		"student/model.safetensors": "weights",
	} {
		testfile.Write(t, filepath.Join(run, name), testfile.Marshal(t, value))
	}
	got := settings.OfStudent(t.Context(), filepath.Join(run, "student"))
	if want := (settings.Flags{"--small=true", "--max-ms=2", "--matters=orientation"}); !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestACardHasTheKeptFlags(t *testing.T) {
	kept := settings.Flags{"--small=true", "--max-ms=20", "--set=student.size=128", "--set=dataset.sites=clinic"}
	want := "pupil update JOB\n# with the earlier student's --small --max-ms 20 --set student.size=128 --set dataset.sites=DATASET_SITES"
	if got := kept.After("pupil update JOB"); got != want {
		t.Error(got)
	}
}
