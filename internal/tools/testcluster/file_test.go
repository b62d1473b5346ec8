//go:build training

package testcluster_test

import (
	"bytes"
	"fmt"
	"path/filepath"
	"testing"

	"pupil/internal/evaluate"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testscene"
)

// TestFileTeacher: the features that worker extract writes teach classes, tags and a feature extractor, although one image lacks its row.
func TestFileTeacher(t *testing.T) {
	t.Parallel()
	u, programs := updater{t, clothes(t, 10)}, testcluster.Build(t)
	do := func(program, args string) string { return string(runIn(t, u.folder, program, args)) }
	do(programs.Worker, "extract "+filepath.Join(testcluster.Root(), "deploy", "examples", "fashion-teacher")+" few --out f.npy")
	names := testfile.Read(t, u.path("f.names.txt"))
	testfile.Write(t, u.path("f.names.txt"), bytes.Replace(names, []byte("train/3/"), []byte("train/3/gone-"), 1))
	const tiny = " --minutes 0.1 --start-from none --teacher f.npy"

	const short = " --set steps=80 --set batch=8 --set lanes=2 --set student.width=0.25 --set checkpoint.every=70"
	first := u.do("train few/train one --unlabelled few/test" + tiny + short)
	if made := first.Init; made.Teacher != "f.npy" || len(made.LeftOut) != 1 || made.LeftOut[0].Reason != "it has no row in f.npy" {
		t.Errorf("%+v", made)
	}
	one := first.Summary
	if v := one.Classifier.CrossValidated; v == nil || v.Teacher < 0.75 || one.MutualInformation == 0 {
		t.Errorf("%+v, %+v", one, v)
	}
	sameWithTwoWorkers(t, one, func(storage, flags string) evaluate.Summary {
		return u.do("run one/job/job.yaml --storage " + storage + " " + flags + short).Summary
	})
	expect(t, do(programs.Coordinator, "check few --model f.npy --json"), `"pictures": *199`, `"labels_checked": *true`)

	do(programs.Coordinator, "data import few packed")
	testfile.Write(t, u.path("hand.yaml"), []byte("name: hand\ndataset: {train: packed/train, test: packed/test}\nteacher: {model: f.npy}\n"+
		"student: {architecture: plain8, width: 0.25, size: 28, channels: 1}\nsteps: 20\nbatch: 8\nlanes: 2\n"))
	if s := u.do("run hand.yaml --storage hand"); *s.KNN.Teacher < 0.75 || s.Neighbours == nil || s.Neighbours.Among != 199 || s.SkippedImages != 0 {
		t.Errorf("%+v, %+v", s.Summary, s.Neighbours)
	}
	expect(t, do(programs.Worker, "eval hand"), `k-NN accuracy, teacher`)

	labelClothes(t, u.path("few/train"))
	if s := u.do("train few/train tags --labels few/tags.csv --unlabelled few/test --set steps=4 --set student.width=0.25" + tiny); s.TeacherScore == nil {
		t.Errorf("%+v", s.Summary)
	}

	u.refuse("init few other --classes a,b"+tiny, "needs a teacher that reads text")
	u.refuse("update one few/test --teacher f.npy", "an update needs a network or none")
	u.pupil("update hand few/test", 0, "(?s)none for new images.*Nothing is new", "")
	u.refuse("init few other --start-from f.npy", "is a file of features")
	testfile.Write(t, u.path("f.names.txt"), names)
	u.refuse("train few/train tags --labels few/tags.csv --unlabelled few/test"+tiny, "their features differ")
}

// TestResultsTeacher: a detector's results teach boxes, and the held-out ones measure the student.
func TestResultsTeacher(t *testing.T) {
	t.Parallel()
	u := updater{t, t.TempDir()}
	var results []map[string]any
	for i := range 90 {
		testfile.Write(t, u.path(fmt.Sprintf("photos/%03d.png", i)), testscene.View{Scene: i}.PNG(t))
		results = append(results, map[string]any{"image_id": i, "category_id": 24, "bbox": []int{8, 8, 40, 40}, "score": 0.9})
	}
	testfile.Write(t, u.path("r.json"), testfile.Marshal(t, results))
	const short = " --set steps=80 --set batch=2 --set lanes=2 --set student.width=0.25 --set student.size=64 --set student.resize=64 --set checkpoint.every=70"
	first := u.do("train photos one --minutes 0.1 --start-from none --teacher r.json --classes wave=24" + short)
	if made := first.Init; made.Teacher != "r.json" || made.Look.Classes[0].Images != made.Train || first.Agreement == nil || first.Agreement.Images != made.HeldOutUnlabelled {
		t.Errorf("%+v, %+v", made, first.Agreement)
	}
	sameWithTwoWorkers(t, first.Summary, func(storage, flags string) evaluate.Summary {
		return u.do("run one/job/job.yaml --storage " + storage + " " + flags + short).Summary
	})
	u.refuse("init photos other --teacher r.json --classes wave", "NAME=NUMBER")
	u.refuse("init photos other --teacher r.json --task tags", "teach only boxes")
	u.refuse("update one photos --teacher r.json", "not a detector's results")
}
