//go:build training

package testcluster_test

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/coordinator/plan"
	"pupil/internal/evaluate"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testface"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/teststore"
)

func photograph(t *testing.T, path string, faces ...testface.Face) {
	testfile.Write(t, path, testface.PNG(t, testface.Draw(160, 96, faces...)))
}

// writeFaces fills the folder photos with a heap of 200 faces, two in a photograph, and with four named people.
func writeFaces(t *testing.T, folder string) {
	for i := range 100 {
		photograph(t, fmt.Sprintf("%s/photos/train/%d.png", folder, i),
			testface.Face{Person: 2 * i, X: 8, Y: 16, Cell: 8}, testface.Face{Person: 2*i + 1, X: 88, Y: 24, Cell: 8})
	}
	photograph(t, folder+"/photos/train/empty.png")
	for i := range 24 {
		photograph(t, fmt.Sprintf("%s/photos/test/p%d/%d.png", folder, i%4, i), testface.Face{Person: 1000 + i%4, Look: i, X: 8 * (1 + i%8), Y: 16, Cell: 8})
	}
}

// TestFaceStudent: a student learns from a heap of unnamed faces, is measured on other people, and remembers how faces are aligned.
func TestFaceStudent(t *testing.T) {
	t.Parallel()
	folder, programs, finder := t.TempDir(), testcluster.Build(t), " --face-finder "+testface.Finder(t)
	writeFaces(t, folder)

	train := "train photos out --json --faces --minutes 0.1 --start-from none --teacher " + testface.Model(t, true) + finder +
		" --set steps=30 --set student.size=32 --set student.width=0.25"
	var s evaluate.Summary
	testfile.JSON(t, runIn(t, folder, programs.Coordinator, train), &s)
	if p := s.People; !s.Faces || p == nil || p.People != 4 || p.Faces != 24 || p.Teacher.Nearest != 1 || p.Student.Nearest < 0.9 {
		t.Errorf("%+v", p)
	}
	expect(t, string(testfile.Read(t, filepath.Join(folder, "out/job/job.yaml"))), "200 images, without labels", "signed: true")
	expect(t, string(runIn(t, folder, programs.Coordinator, train)), s.WeightsSHA256) // the images are known again

	worker := func(args string) string { return string(runIn(t, folder, programs.Worker, args)) }
	worker("enroll out/student photos/test --gallery people.gallery" + finder)
	photograph(t, filepath.Join(folder, "party.png"), testface.Face{Person: 1002, Look: 50, X: 88, Y: 24, Cell: 8})
	expect(t, worker("identify out/student party.png --gallery people.gallery --json"+finder), `"faces":\[{"box":\[88,24,144,80\].*"identity":"p2"`)
	expect(t, worker("export out/student --for tflite --out model.tflite"), "35 features", "align each face first", "points.txt")
}

// TestWorkersFindFaces: the workers find the faces that this machine would, and keep no photograph.
func TestWorkersFindFaces(t *testing.T) {
	t.Parallel()
	folder := t.TempDir()
	writeFaces(t, folder)
	testfile.Write(t, folder+"/photos/train/broken.jpg", []byte("\xff\xd8\xff"))
	photograph(t, folder+"/photos/test/p0/pair.png", testface.Face{Person: 1000, Look: 30, X: 8, Y: 16, Cell: 8}, testface.Face{Person: 1, X: 88, Y: 24, Cell: 8})
	c := testcluster.StartCoordinators(t, 1)
	c.StartWorker("w0")
	c.StartWorker("w1")
	awaitWorkers(c, 2)
	flags := []string{"--faces", "--minutes", "0.1", "--start-from", "none", "--teacher", testface.Model(t, true), "--face-finder", testface.Finder(t)}
	var here plan.Result
	var there struct{ Init plan.Result }
	c.JSON(&here, append([]string{"init", folder + "/photos", folder + "/here"}, flags...)...)
	out, said, code := c.Do(append([]string{
		"train", folder + "/photos", folder + "/there", "--json", "--for-cluster", "--set", "steps=2", "--set", "student.size=32", "--set", "student.width=0.25",
	}, flags...)...)
	if testfile.JSON(t, []byte(out), &there); code != 0 || strings.Contains(said, "this machine finds") || strings.Contains(said, "without the cluster") {
		t.Fatalf("exit code %d\n%s", code, said)
	}
	if len(here.LeftOut) != 2 || !slices.Equal(here.LeftOut, there.Init.LeftOut) {
		t.Errorf("left out here: %v, and there: %v", here.LeftOut, there.Init.LeftOut)
	}
	for split, want := range map[string]int{"train": 200, "test": 25} {
		if a, b := sumsOf(t, folder+"/here/"+split), sumsOf(t, folder+"/there/job/"+split); len(a) != want || !slices.Equal(a, b) {
			t.Errorf("%s has %d faces here, and %d others there", split, len(a), len(b))
		}
	}
	if kept := strings.Join(filesIn(t, filepath.Join(c.Folder, "runs")), "\n"); strings.Contains(kept, "photos.zip") || strings.Contains(kept, "packed") {
		t.Errorf("the cluster keeps:\n%s", kept)
	}
}

// TestSplitsInABucket: a client without keys trains on faces and on classes in a bucket, and its own splits are kept.
func TestSplitsInABucket(t *testing.T) {
	t.Parallel()
	store, folder, b := teststore.MinIO(t), t.TempDir(), withKeys(t)
	for i := range 60 {
		split := []string{"train", "train", "train", "val", "test"}[i%5]
		photograph(t, fmt.Sprintf("%s/photos/%s/p%d/%d.png", folder, split, i%3, i), testface.Face{Person: i % 3, Look: i, X: 8 * (1 + i%8), Y: 16, Cell: 8})
	}
	photograph(t, folder+"/photos/train/p0/empty.png")
	photograph(t, folder+"/more/pair.png", testface.Face{Person: 7, X: 8, Y: 16, Cell: 8}, testface.Face{Person: 8, X: 88, Y: 24, Cell: 8})
	photos, more := store.Upload(t, folder+"/photos", "photos"), store.Upload(t, folder+"/more", "more")
	c := testcluster.StartCoordinatorsOf(t, b, 1)
	c.StartWorker("w0")
	awaitWorkers(c, 1)
	c.Use(b.With("PUPIL_S3_ACCESS_KEY=", "PUPIL_S3_SECRET_KEY="))
	train := func(args ...string) (s evaluate.Summary) {
		const tiny = "train --for-cluster --minutes 0.1 --start-from none --set steps=2 --set student.size=32 --set student.width=0.25"
		c.JSON(&s, append(strings.Fields(tiny), args...)...)
		return s
	}
	faces := []string{photos, folder + "/faces", "--unlabelled", more, "--faces", "--teacher", testface.Model(t, true), "--face-finder", testface.Finder(t)}
	for range 2 { // the second time, the folder has the student
		if p, n := train(faces...).People, len(sumsOf(t, folder+"/faces/job/train")); p == nil || p.People != 3 || p.Faces != 12 || n != 38 {
			t.Errorf("trained on %d faces, and measured on %+v", n, p)
		}
	}
	if kept := strings.Join(filesIn(t, filepath.Join(c.Folder, "runs")), "\n"); strings.Contains(kept, "packed") {
		t.Errorf("the cluster keeps:\n%s", kept)
	}
	for out, images := range map[string]string{folder + "/bucket": photos, folder + "/local": folder + "/photos"} {
		if s := train(images, out, "--teacher", "none"); s.Classifier == nil || s.Classifier.Images+s.Verdict.KnownImages != 12 { // some drawn faces are copies
			t.Errorf("%s: %+v", images, s.Classifier)
		}
		expect(t, string(testfile.Read(t, out+"/job/job.yaml")), `(?m)^  validation: \S*val`)
	}
}
