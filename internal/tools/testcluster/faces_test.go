//go:build e2e

package testcluster_test

import (
	"fmt"
	"path/filepath"
	"testing"

	"pupil/coordinator/local"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testface"
	"pupil/internal/tools/testfile"
)

// TestFaceStudent: a student learns from a heap of unnamed faces, is measured on other people, and remembers how faces are aligned.
func TestFaceStudent(t *testing.T) {
	t.Parallel()
	folder, programs, finder := t.TempDir(), testcluster.Build(t), " --face-finder "+testface.Finder(t)
	photograph := func(name string, faces ...testface.Face) {
		testfile.Write(t, filepath.Join(folder, name), testface.PNG(t, testface.Draw(160, 96, faces...)))
	}
	for i := range 100 {
		photograph(fmt.Sprintf("photos/train/%d.png", i), testface.Face{Person: 2 * i, X: 8, Y: 16, Cell: 8}, testface.Face{Person: 2*i + 1, X: 88, Y: 24, Cell: 8})
	}
	photograph("photos/train/empty.png")
	for i := range 24 {
		photograph(fmt.Sprintf("photos/test/p%d/%d.png", i%4, i), testface.Face{Person: 1000 + i%4, Look: i, X: 8 * (1 + i%8), Y: 16, Cell: 8})
	}

	train := "train photos out --json --faces --minutes 0.1 --start-from none --teacher " + testface.Model(t, true) + finder +
		" --set steps=30 --set student.size=32 --set student.width=0.25"
	var s local.Summary
	testfile.JSON(t, runIn(t, folder, programs.Coordinator, train), &s)
	if p := s.People; !s.Faces || p == nil || p.People != 4 || p.Faces != 24 || p.Teacher.Nearest != 1 || p.Student.Nearest < 0.9 {
		t.Errorf("%+v", p)
	}
	expect(t, string(testfile.Read(t, filepath.Join(folder, "out/job/job.yaml"))), "200 images, without labels", "signed: true")
	expect(t, string(runIn(t, folder, programs.Coordinator, train)), s.WeightsSHA256) // the images are known again

	worker := func(args string) string { return string(runIn(t, folder, programs.Worker, args)) }
	worker("enroll out/student photos/test --gallery people.gallery" + finder)
	photograph("party.png", testface.Face{Person: 1002, Look: 50, X: 88, Y: 24, Cell: 8})
	expect(t, worker("identify out/student party.png --gallery people.gallery --json"+finder), `"faces":\[{"box":\[88,24,144,80\].*"identity":"p2"`)
	expect(t, worker("export out/student --for tflite --out model.tflite"), "35 features", "align each face first", "points.txt")
}
