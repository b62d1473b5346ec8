//go:build training

package testcluster_test

import (
	"os/exec"
	"slices"
	"strings"
	"testing"

	"pupil/internal/evaluate"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testface"
	"pupil/internal/tools/testfile"
)

// TestShrunkFaceNetwork: a cluster shrinks a face network in ONNX, and both the student and its export use the teacher's gallery and head.
func TestShrunkFaceNetwork(t *testing.T) {
	t.Parallel()
	folder, programs, teacher, finder := t.TempDir(), testcluster.Build(t), testface.WideModel(t), " --face-finder "+testface.Finder(t)
	writeFaces(t, folder)
	c := testcluster.StartCoordinators(t, 1)
	c.StartWorker("w0")
	awaitWorkers(c, 1)
	var s evaluate.Summary
	c.JSON(&s, strings.Fields("train "+folder+"/photos "+folder+"/out --for-cluster --shrink 0.5 --minutes 0.1 --set steps=10 --teacher "+teacher+finder)...)
	if f := s.Fidelity; !s.Faces || f == nil || f.Cosine < 0.99 || f.Error > 0.1 || f.MultiplyAdds > 0.5 || s.Costs.Student.Megabytes >= s.Costs.Teacher.Megabytes {
		t.Fatalf("%+v in %+v", f, s)
	}

	worker := func(args string) string { return string(runIn(t, folder, programs.Worker, args)) }
	worker("enroll " + teacher + " photos/test --gallery people.gallery" + finder)
	worker("fit-head " + teacher + " photos/test --out people.safetensors" + finder)
	worker("export out/student --out smaller.onnx")
	photograph(t, folder+"/party.png", testface.Face{Person: 1002, Look: 50, X: 8, Y: 16, Cell: 8})
	photograph(t, folder+"/stranger.png", testface.Face{Person: 2000, X: 8, Y: 16, Cell: 8})
	for _, model := range []string{"out/student", "smaller.onnx"} {
		expect(t, worker("identify "+model+" party.png stranger.png --gallery people.gallery"), `party.png\s+p2`, `stranger.png\s+unknown`)
	}
	expect(t, worker("predict out/student party.png --head people.safetensors"+finder), `p2`)
	said, _ := exec.CommandContext(t.Context(), programs.Worker, "enroll", folder+"/out/student", folder+"/photos/test", "--gallery", folder+"/people.gallery").CombinedOutput()
	expect(t, string(said), "enroll with the teacher")
}

// TestShrunkClassifier: one of Pupil's own classifiers is shrunk on images without its labels, and keeps its classes and its architecture. After
// an update, it still takes its teacher's place.
func TestShrunkClassifier(t *testing.T) {
	t.Parallel()
	folder, programs := t.TempDir(), testcluster.Build(t)
	writeFaces(t, folder)
	testfile.Copy(t, folder+"/teacher", "../../../deploy/examples/fashion-teacher")
	const train = "train photos out --teacher teacher --shrink 0.6 --minutes 0.1 --set steps=5"
	expect(t, string(runIn(t, folder, programs.Coordinator, train)), `teacher .* MB .* ms`, `student .* MB .* ms`, "held-out images: the same class for")
	var s evaluate.Summary
	testfile.JSON(t, runIn(t, folder, programs.Coordinator, train+" --json"), &s)
	if f := s.Fidelity; f == nil || *f.SameClass < 0.7 || f.Cosine < 0.9 || f.MultiplyAdds > 0.6 {
		t.Errorf("%+v", f)
	}
	var teacher, student struct {
		Architecture, Widths string
		Classes              []string
	}
	testfile.JSON(t, testfile.Read(t, folder+"/teacher/config.json"), &teacher)
	testfile.JSON(t, testfile.Read(t, folder+"/out/student/config.json"), &student)
	if len(teacher.Classes) == 0 || !slices.Equal(student.Classes, teacher.Classes) || student.Architecture != teacher.Architecture || student.Widths == "" {
		t.Errorf("the student is %+v", student)
	}

	photograph(t, folder+"/more/new.png", testface.Face{Person: 3000, X: 8, Y: 16, Cell: 8})
	var updated evaluate.Summary
	testfile.JSON(t, runIn(t, folder, programs.Coordinator, "update out more next --minutes 0.1 --set steps=2 --json"), &updated)
	if f := updated.Fidelity; f == nil || f.Cosine < 0.9 {
		t.Errorf("after the update: %+v", f)
	}
}
