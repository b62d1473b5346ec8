//go:build training

package testcluster_test

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"pupil/coordinator/studio"
	"pupil/coordinator/studio/album"
	"pupil/internal/job"
	"pupil/internal/net/blockwise"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testmodel"
)

// keepUnsure has a run's cascade predict some images, and returns how many it has kept in the folder "unsure".
func (u updater) keepUnsure(run, images string) int {
	u.Helper()
	runIn(u.T, u.folder, testcluster.Build(u).Worker, "predict "+run+"/best "+images+" --teacher-share 0.5 --keep-unsure unsure")
	kept, err := filepath.Glob(u.path("unsure/*.png"))
	if err != nil || len(kept) == 0 {
		u.Fatalf("nothing was kept: %v", err)
	}
	return len(kept)
}

// correct opens a folder in the studio, and gives one of its images a class, which the studio must offer.
func (u updater) correct(folder, class string) {
	u.Helper()
	p, err := studio.OpenProject(u.path(folder))
	if err != nil {
		u.Fatal(err)
	}
	defer p.Close()
	if _, err := os.Stat(filepath.Join(p.Folder, "pictures", class)); err != nil {
		u.Errorf("the studio does not offer the class: %v", err)
	}
	names, err := p.Pictures("unlabelled")
	if err == nil {
		_, err = p.Move([]album.Path{{Class: "unlabelled", Name: names[0]}}, class)
	}
	if err != nil {
		u.Fatal(err)
	}
}

// learnsKept checks that an update has so many kept images, and has computed the features of none of them.
func (u updater) learnsKept(s updated, kept int) {
	u.Helper()
	names := testfile.Read(u, filepath.Join(s.Folder, "job/kept/features.names.txt"))
	if rows := bytes.Count(names, []byte("\n")); rows != kept || s.Init.Look.Cached < kept || s.Choice.Chosen != job.BestCascade {
		u.Errorf("%d rows for %d kept images; %+v, %+v", rows, kept, s.Init.Look, s.Choice)
	}
}

// TestUpdateFromUnsureImages: the kept features are an input of the job, wherever that runs, and of the updates after it.
func TestUpdateFromUnsureImages(t *testing.T) {
	t.Parallel()
	const brief = " --set steps=10"
	u := updater{t, clothes(t, 40)}
	u.do("train few/train run --best=cascade" + hasty(fashionTeacher()))
	kept := u.keepUnsure("run", "few/test")
	u.refuse("update run", "a folder of images, --unlabelled or --site")
	u.refuse("update run --unlabelled unsure --replace", "about IMAGES, which are missing")
	second := u.do("update run --unlabelled unsure" + brief)
	if u.learnsKept(second, kept); second.Init.Update.New != kept || second.Init.Unlabelled != kept || second.Init.Look.Cached != kept {
		t.Errorf("%+v, %+v", second.Init.Update, second.Init.Look)
	}
	if again := u.do("update run --unlabelled unsure" + brief); !again.Ended.Equal(second.Ended) {
		t.Errorf("the same command has trained again, in %s", again.Folder)
	}
	if two := u.do("run run-2/job/job.yaml --storage two --workers 2"); two.WeightsSHA256 != second.WeightsSHA256 {
		t.Errorf("two workers give %s, not %s", two.WeightsSHA256, second.WeightsSHA256)
	}

	cluster := testcluster.StartCluster(t, 1)
	cluster.StartWorker("w")
	var remote updated
	cluster.JSON(&remote, "update", u.path("run"), u.path("unsure"), u.path("remote"), "--for-cluster", "--minutes", "0.5", "--set", "steps=10")
	if job := testfile.Read(t, u.path("remote/job/job.yaml")); !bytes.Contains(job, []byte("kept/features.npy")) || remote.WeightsSHA256 == "" {
		t.Errorf("on a cluster:\n%s", job)
	}

	if err := os.RemoveAll(u.path("unsure")); err != nil {
		t.Fatal(err)
	}
	more := u.keepUnsure("run-2", "many")
	u.correct("unsure", "3")
	third := u.do("update run --unlabelled unsure --hold-out 0" + brief)
	if u.learnsKept(third, kept+more); third.Init.Unlabelled != kept+more-1 || len(third.Init.Classes) != 10 {
		t.Errorf("after a correction: %+v", third.Init)
	}

	u.do("update run unsure other --teacher " + testmodel.Folder(t, "dinov2") + " --set evaluate.best= --set steps=2")
	expect(t, string(testfile.Read(t, u.path("other/train.log"))), "from another teacher, so the job computes its own")

	file := u.path("run-2/job/kept/features.npy")
	data := testfile.Read(t, file)
	data[len(data)-4]++
	testfile.Write(t, file, data)
	u.refuse("run run-2/job/job.yaml --storage changed", "teacher.kept: features.npy and its names have the checksum")
}

// TestUpdateFromUnsureImagesWithoutLabels: the unlabelled images that have set the old threshold set the new one.
func TestUpdateFromUnsureImagesWithoutLabels(t *testing.T) {
	t.Parallel()
	reader := testmodel.Reader(t, "siglip", filepath.Join(testcluster.Root(), "internal/zoo/tokenizer/testdata/siglip"))
	for name, flags := range map[string]string{
		"few labels": "few/train run --unlabelled many" + hasty(fashionTeacher()),
		"names":      "many run --classes shoe,shirt" + hasty(reader),
	} {
		u := updater{t, clothes(t, 2)}
		first := u.do("train --best=cascade " + flags)
		kept := u.keepUnsure("run", "few/test")
		second := u.do("update run --unlabelled unsure --set steps=10")
		if u.learnsKept(second, kept); second.Init.HeldOutUnlabelled != first.Init.HeldOutUnlabelled || second.Init.Train != first.Init.Train+kept {
			t.Errorf("%s: %+v, after %+v", name, second.Init, first.Init)
		}
	}
}

// TestCascadeInInt8: a transformer that has taught in int8 is delivered that way. It answers alike in a cascade and alone, and an update takes its features.
func TestCascadeInInt8(t *testing.T) {
	t.Parallel()
	u := updater{t, clothes(t, 40)}
	first := u.do("train few/train run --best=cascade --set teacher.quantized=true" + hasty(testmodel.Folder(t, "dinov2")))
	weights := testfile.Read(t, u.path("run/best/teacher/model.safetensors"))
	if stored := first.Choice.Offer("teacher").Megabytes; !first.Choice.Int8 || !bytes.Contains(weights, []byte(blockwise.Metadata)) || 1e6*stored > float64(len(weights)) {
		t.Errorf("the teacher has %d bytes; %+v", len(weights), first.Choice)
	}
	if cost, offer := first.Costs.Teacher, first.Choice.Offer("teacher"); cost.Megabytes != offer.Megabytes || cost.Milliseconds != offer.Milliseconds {
		t.Errorf("one summary gives the teacher's cost as %+v and as %+v", cost, offer)
	}
	predict := func(model string, flags ...string) string {
		return worker(t, append([]string{"predict", u.path(model), u.path("few/test/0")}, flags...)...)
	}
	if alone := predict("run/best/teacher"); alone != predict("run/best/teacher", "--int8") || alone != predict("run", "--teacher-share=1") {
		t.Errorf("alone, it answers\n%sand in the cascade\n%s", alone, predict("run", "--teacher-share=1"))
	}
	kept := u.keepUnsure("run", "few/test")
	u.learnsKept(u.do("update run --unlabelled unsure --set steps=10"), kept)
}
