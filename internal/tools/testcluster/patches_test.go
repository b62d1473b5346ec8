//go:build training

package testcluster_test

import (
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/evaluate"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
)

// TestPatchFeatures: with all images annotated, a student of boxes learns its teacher's patch features through a layer that it does not keep. It has the same
// weights from one worker, or from two with a resume.
func TestPatchFeatures(t *testing.T) {
	t.Parallel()
	programs, folder := testcluster.Build(t), t.TempDir()
	writeShapes(t, folder, "boxes", 12, 0)
	runIn(t, folder, programs.Coordinator, "init few job --minutes 0.1 --hold-out 0.25 --start-from none")
	run := func(storage, flags string) (s evaluate.Summary) {
		args := "run job/job.yaml --json --set steps=80 --set checkpoint.every=70 --set batch=4 --set lanes=2 --set student.width=0.125 --set student.size=64" +
			" --set student.resize=64 --set teacher.head.fit=true --set teacher.head.components=8 --set teacher.size=32 --set collapse.used_classes=0" +
			` --set loss=[{"name":"cross_entropy"},{"name":"prior_mutual_information","features":"map","standardize":false,"start":{"kl":1},"weight":5}]` +
			" --set teacher.model=" +
			filepath.Join(testcluster.Root(), "deploy", "examples", "fashion-teacher")
		testfile.JSON(t, runIn(t, folder, programs.Coordinator, args+" --storage "+storage+" "+flags), &s)
		return s
	}
	one := run("one", "--workers 1")
	if one.MutualInformation < 0.0005 {
		t.Errorf("the mutual information is %g nat", one.MutualInformation)
	}
	if strings.Contains(string(testfile.Read(t, filepath.Join(one.Student, "model.safetensors"))), "projection") {
		t.Error("the student has kept its projection")
	}
	runIn(t, folder, programs.Worker, "verify one")
	sameWithTwoWorkers(t, one, run)
}
