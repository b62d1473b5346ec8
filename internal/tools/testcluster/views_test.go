//go:build slow

package testcluster_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
)

// viewsJob writes a job with stored views, smaller views in training and a refit. Beside it are other images to hold out.
func viewsJob(t *testing.T) (file string) {
	t.Helper()
	folder := clothes(t, 12)
	for _, args := range []string{"few/train train", "few/test test", filepath.Join(clothes(t, 30), "few", "test") + " other"} {
		runIn(t, folder, testcluster.Build(t).Coordinator, "data import "+args)
	}
	file = filepath.Join(folder, "job.yaml")
	testfile.Write(t, file, fmt.Appendf(nil, `
name: views
dataset: {train: train, test: test, refit: true}
teacher: {model: %q, once: true, head: {fit: true}}
student: {architecture: plain8, width: 0.125, size: 32, train_size: 28, channels: 1}
views: {stored: true, repeat: 3, mix: 0.5, policy: nested, teacher: {crop: {scale: [0.7, 1]}, flip: 0.5}, student: {brightness: 0.1}}
loss: [{name: kl, features: logits}, {name: prior_mutual_information, features: pooled, ramp: {from: 0}}]
optimizer: {name: muon}
evaluate: {baselines: false, brief: true}
checkpoint: {every: 20, keep: 10}
batch: 16
lanes: 2
steps: 70
`, filepath.Join(testcluster.Root(), "deploy", "examples", "fashion-teacher")))
	return file
}

// TestStoredViews: the student learns from the head's answers for the views alone. It is the same with any workers, and after the stored features are
// damaged. The held-out images have no part in the student that they measure.
func TestStoredViews(t *testing.T) {
	t.Parallel()
	file := viewsJob(t)
	at := func(name string) string { return filepath.Join(filepath.Dir(file), name) }
	run := func(name string, args ...string) testcluster.Summary {
		return testcluster.Run(t, file, append(args, "--storage", at(name), "--set", "teacher.store="+at("features"))...)
	}
	two := run("two", "--workers", "2")
	packs, _ := filepath.Glob(at("features/*/*.f32"))
	for i := 0; i < len(packs); i += 2 {
		data := testfile.Read(t, packs[i])
		data[len(data)-1]++
		testfile.Write(t, packs[i], data)
	}
	if one := run("one"); len(packs) < 10 || one.WeightsSHA256 != two.WeightsSHA256 || one.Classifier.Accuracy < 0.4 {
		t.Errorf("%d packs; with one worker %+v\nwith two %+v", len(packs), one, two)
	}
	later := func(name, workers string) testcluster.Summary {
		return testcluster.Run(t, file, "--storage", at(name), "--workers", workers, "--set", "views.repeat=4", "--set", "views.interval=3")
	}
	if a, b := later("later-one", "1"), later("later-three", "3"); a.WeightsSHA256 != b.WeightsSHA256 || a.Classifier.Accuracy < 0.4 {
		t.Errorf("with views.interval and one worker %+v\nwith three %+v", a, b)
	}
	run("others", "--set", "dataset.test="+at("other"))
	logits := func(student string) string {
		return worker(t, "extract", "--output", "logits", at(student), at("few/test"))
	}
	if logits("one/measured") != logits("others/measured") || logits("one/student") == logits("others/student") {
		t.Error("the held-out images have shaped the student that they measure, or the refit has not learned them")
	}
	second := filepath.Join(testcluster.Root(), "deploy", "examples", "fashion-teacher")
	if both := run("both", "--set", "teacher.second={model: "+second+", size: 32}"); both.WeightsSHA256 == two.WeightsSHA256 || both.Classifier.Accuracy < 0.4 {
		t.Errorf("with a second teacher: %+v", both)
	}
}

// TestPatches: a student that learns the teacher's maps and a contrastive term is the same with any workers, and after the stored maps are damaged.
func TestPatches(t *testing.T) {
	t.Parallel()
	file := viewsJob(t)
	at := func(name string) string { return filepath.Join(filepath.Dir(file), name) }
	for name, views := range map[string]string{"stored": "views.stored=true", "plain": "views={mix: 0.2, student: {crop: {scale: [0.7, 1]}, flip: 0.5}}"} {
		run := func(workers string) testcluster.Summary {
			return testcluster.Run(t, file, "--storage", at(name+workers), "--workers", workers, "--set", views, "--set", "teacher.store="+at(name),
				"--set", "teacher.patches=16", "--set", "loss=[{name: kl}, {features: map, ramp: {from: 0}}, {name: contrastive, weight: 0.1}]")
		}
		two := run("2")
		packs, _ := filepath.Glob(at(name + "/*/*.f16"))
		for i := 0; i < len(packs); i += 2 {
			data := testfile.Read(t, packs[i])
			data[len(data)-1]++
			testfile.Write(t, packs[i], data)
		}
		if one := run("1"); len(packs) < 2 || one.WeightsSHA256 != two.WeightsSHA256 || one.Classifier.Accuracy < 0.4 {
			t.Errorf("%s views in %d packs; with one worker %+v\nwith two %+v", name, len(packs), one, two)
		}
	}
}

// TestRetime: a run that goes on with another length gives the student of a job that had this change from the start.
func TestRetime(t *testing.T) {
	t.Parallel()
	file := viewsJob(t)
	folder := filepath.Dir(file)
	flags := func(run string, more ...string) []string {
		return append(more, "--storage", filepath.Join(folder, run), "--set", "cooldown={patience: 3, every: 5}")
	}
	testcluster.Run(t, file, flags("run")...)
	later, _ := filepath.Glob(filepath.Join(folder, "run", "checkpoints", "0*"))
	for _, name := range []string{"student", "measured", "summary.json", "trained.json", "raft"} {
		later = append(later, filepath.Join(folder, "run", name))
	}
	for _, path := range later[1:] {
		if err := os.RemoveAll(path); err != nil {
			t.Fatal(err)
		}
	}
	_, said, _ := coordinator(t, folder, flags("run", "run", file, "--resume", "--set", "retime={after: [19], steps: [90]}")...)
	expect(t, said, "was started with a different job")
	_, said, _ = coordinator(t, folder, flags("late", "run", file, "--set", "retime={after: [60], steps: [300]}")...)
	expect(t, said, "step 60 is too late")
	_, said, _ = coordinator(t, folder, flags("run", "run", file, "--resume", "--set", "retime={after: [60], steps: [300]}")...)
	expect(t, said, "step 60 is too late")

	const change = "retime={after: [20], steps: [90]}"
	resumed, whole := testcluster.Run(t, file, flags("run", "--resume", "--set", change)...), testcluster.Run(t, file, flags("whole", "--set", change)...)
	if resumed.WeightsSHA256 != whole.WeightsSHA256 || whole.Steps != 90 {
		t.Errorf("resumed: %+v\nfrom the start: %+v", resumed, whole)
	}
}
