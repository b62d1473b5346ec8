//go:build training

package testcluster_test

import (
	"bytes"
	"fmt"
	"image"
	"image/color"
	"os"
	"path/filepath"
	"testing"

	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
)

// dim copies the images below a folder as a camera with less contrast would take them.
func dim(t *testing.T, from, to string) {
	err := filepath.WalkDir(from, func(file string, entry os.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		m, _, err := image.Decode(bytes.NewReader(testfile.Read(t, file)))
		if err != nil {
			return err
		}
		dimmed := image.NewGray(m.Bounds())
		for i := range dimmed.Pix {
			dimmed.Pix[i] = 4 + color.GrayModel.Convert(m.At(i%dimmed.Stride, i/dimmed.Stride)).(color.Gray).Y/8*7
		}
		testfile.Write(t, filepath.Join(to, file[len(from):]+".png"), testfile.PNG(t, dimmed))
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

// TestSites: a job with a site gives the same student with one worker or two, and has a line for the site. An update adds another site, which its
// labels measure.
func TestSites(t *testing.T) {
	t.Parallel()
	u, teacher := updater{t, clothes(t, 25)}, filepath.Join(testcluster.Root(), "deploy", "examples", "fashion-teacher")
	dim(t, u.path("many"), u.path("cellar"))
	dim(t, u.path("few/test"), u.path("attic"))
	made := u.do("init few/train job --site cellar --minutes 30 --start-from none --teacher " + teacher)
	run := func(workers int) updated {
		return u.do(fmt.Sprintf("run job/job.yaml --set epochs=6 --set student.architecture=plain8 --set student.width=0.25 --set evaluate.best=teacher "+
			"--workers %d --storage run%[1]d", workers))
	}
	one, two := run(1), run(2)
	if one.WeightsSHA256 != two.WeightsSHA256 || len(one.Sites) != 1 {
		t.Fatalf("weights %.16s and %.16s, and the sites %+v, after %+v", one.WeightsSHA256, two.WeightsSHA256, one.Sites, made)
	}
	if s, c := one.Sites[0], one.Classifier; s.Name != "cellar" || s.Trained+s.Compared != 650 || s.Agreement < 0.7 || s.Score != nil || c.Images > 55 || !c.Range.AtHome {
		t.Errorf("%+v\n%+v", s, c)
	}
	if !one.Choice.AtSites || one.Choice.Models[0].Accuracy != nil {
		t.Errorf("the choice of a model is not by agreement at the site: %+v", one.Choice)
	}
	expect(t, worker(t, "eval", one.Folder), `At cellar: agrees with the teacher on \d+% of 81 held-out images`)
	expect(t, worker(t, "eval", one.Folder, "--full", "--corruptions=false"), fmt.Sprintf(`^%d test images`, one.Classifier.Images))
	said, err := testcluster.Build(t).Command(t.Context(), testcluster.Build(t).Worker, "predict", u.path("run1/best"), u.path("attic")).CombinedOutput()
	if err != nil {
		t.Fatal(err)
	}
	expect(t, string(said), `right: [789]\d of 100`) // the delivered teacher has the site's head
	expect(t, worker(t, "predict", u.path("run1/student"), u.path("attic"), "--prior=cellar"), `\t\d \d`)

	next := u.do("update run1 --site attic --minutes 0.2")
	if len(next.Sites) != 2 || next.Sites[0].Score == nil || next.Sites[0].Score.Images < 45 || next.Sites[0].Trained != 50 || next.Sites[0].Teacher == nil || next.Sites[1].Compared != 81 {
		t.Errorf("%+v", next.Sites)
	}
}

// TestSitesOfOtherTasks: the annotated images of a site measure the student there, and the others are learned.
func TestSitesOfOtherTasks(t *testing.T) {
	t.Parallel()
	for _, task := range []string{"masks", "boxes"} {
		u := updater{t, t.TempDir()}
		writeShapes(t, u.folder, task, 24, 8)
		dim(t, u.path("few/images"), u.path("dimmed"))
		for i := range 4 {
			u.move(fmt.Sprintf("dimmed/%d.png.png", i), fmt.Sprintf("hall/images/%d.png", i))
			label := map[string]string{"masks": "masks/%d.png", "boxes": "labels/%d.txt"}[task]
			u.move(fmt.Sprintf("few/"+label, i), fmt.Sprintf("hall/"+label, i))
			u.move(fmt.Sprintf("few/images/%d.png", i), fmt.Sprintf("unused/%d.png", i))
		}
		testfile.Write(t, u.path("hall/classes.txt"), testfile.Read(t, u.path("few/classes.txt")))
		s := u.do("train few run --site hall --site many --teacher none --start-from none --minutes 0.3 --set steps=4").Sites
		if len(s) != 2 || s[0].Score == nil || s[0].Score.Images != 2 || s[1].Trained != 8 || s[1].Score != nil {
			t.Errorf("%s: %+v", task, s)
		}
	}
}
