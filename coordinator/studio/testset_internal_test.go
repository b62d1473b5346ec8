package studio

import (
	"bytes"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pupil/coordinator/plan"
	"pupil/coordinator/studio/album"
	"pupil/internal/data/assisted"
	"pupil/internal/data/target"
	"pupil/internal/model"
	"pupil/internal/ops/freeport"
	"pupil/internal/tools/testdisk"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testscene"
)

// fill puts the images of a range of numbers into a folder.
func fill(t *testing.T, s *Studio, class string, from, to int) {
	t.Helper()
	for n := from; n < to; n++ {
		testfile.Write(t, s.project.path(imagesFolder, class, fmt.Sprint(n, ".png")), drawn(t, n))
	}
	if err := s.album.Refresh(); err != nil {
		t.Fatal(err)
	}
	s.album.Finish(t.Context())
}

// trainConstant gathers the images of a training, and stores the results of a student that answers its first class to everything.
func trainConstant(t *testing.T, s *Studio, number, from int, names ...string) {
	t.Helper()
	w, said := request{From: from, Made: &plan.Result{Classes: names}}, map[album.Sum]model.Guess{}
	for n := range 200 {
		said[album.SumOf(drawn(t, n))] = model.Guess{Class: names[0], Probability: 1}
	}
	for name, v := range map[string]any{requestFile: w, predictionsFile: said, answersFile: []Answer{}, "run/summary.json": nil, "job/job.yaml": map[string]string{"name": "x"}} {
		testfile.Write(t, s.project.training(number, name), testfile.Marshal(t, v))
	}
	if err := s.gatherImages(t.Context(), number, &plan.Config{}, &w); err != nil {
		t.Fatal(err)
	}
	if err := s.settle(); err != nil {
		t.Fatal(err)
	}
}

// draw draws test images, and counts those of each folder.
func draw(t *testing.T, s *Studio, n int) map[string]int {
	t.Helper()
	before, counts := s.album.TestImages(), map[string]int{}
	post(t, s, "/test/draw", n)
	for _, m := range s.album.TestImages() {
		if !slices.ContainsFunc(before, func(old album.TestImage) bool { return old.Sum == m.Sum }) {
			counts[m.Files[0].Class]++
		}
	}
	return counts
}

func TestDraw(t *testing.T) {
	s := start(t, openTest(t))
	if fill(t, s, "rare", 0, 3); attempt(t, s, "/test/draw", 30) == nil {
		t.Error("three images give a test set")
	}
	fill(t, s, "rose", 3, 50)
	fill(t, s, album.Unsorted, 50, 100)
	first := draw(t, s, 1000)
	if first["rose"]+first[album.Unsorted] != 30 || first["rose"] < 8 || first["rose"] > 22 || first["rare"] > 0 {
		t.Errorf("the draw is %v", first)
	}
	if got := s.album.Status().Test; got.Labelled != first["rose"] || got.Waiting != first[album.Unsorted] || got.More != 3 {
		t.Errorf("%+v", got)
	}
}

// Of 36 images, 3 came with the only cats, 20 are accepted, and 3 have a draft. That leaves ten for the test set.
func TestDrawLeavesWork(t *testing.T) {
	files, request := map[string]any{"classes.txt": "cat\nraccoon\n"}, drawing{Count: 12}
	var accepted []labelling
	var untouched []string
	for n := range 36 {
		p := album.Path{Class: boxedFolder, Name: fmt.Sprint(n, ".png")}
		switch files["images/"+p.Name] = n; {
		case n < 3:
			files["images/"+labelFile(p.Name)] = "0" + box
		case n < 23:
			accepted = append(accepted, labelling{p, versionOf(""), []target.Box{{Class: "raccoon", Box: target.Rect{0, 0, 1, 1}}}})
		case n < 26:
			request.Drafts = append(request.Drafts, p)
		default:
			untouched = append(untouched, p.Name)
		}
	}
	s := boxesIn(t, files)
	post(t, s, "/boxes/accept", accepted)
	post(t, s, "/test/draw", request)
	for _, m := range s.annotations.Load().images {
		if m.test != slices.Contains(untouched, m.Name) {
			t.Errorf("%s is a test image: %t", m.Name, m.test)
		}
	}
}

func TestWrongSettingIsRefusedAtOnce(t *testing.T) {
	s := start(t, openTest(t))
	trainConstant(t, s, 1, 0, "rose", "tulip")
	post(t, s, "/choices", Choices{Minutes: 1, Overrides: map[string]string{"epochs": "many"}})
	if err := s.Train(false); !strings.Contains(fmt.Sprint(err), "the setting epochs") || isThere(s.project.training(2)) {
		t.Errorf("the error is %v", err)
	}
}

// A score says so if a test label has changed since the student was first measured, but not if its class was renamed.
func TestChangedTestSet(t *testing.T) {
	s := start(t, openTest(t))
	fill(t, s, "rose", 0, 30)
	fill(t, s, "tulip", 30, 60)
	draw(t, s, 20)
	trainConstant(t, s, 1, 0, "rose", "tulip")
	changed := func() int {
		got, err := s.tested(t.Context(), 1)
		if err != nil {
			t.Fatal(err)
		}
		return got.Test.Changed
	}
	counts := []int{changed()}
	post(t, s, "/classes/rename", naming{Class: "tulip", Name: "tulipa"})
	counts = append(counts, changed())
	images := s.album.TestImages()
	tulip := images[slices.IndexFunc(images, func(m album.TestImage) bool { return m.Label == "tulipa" })]
	post(t, s, "/label", []move{{tulip.Files[0].Path, "rose"}})
	counts = append(counts, changed())
	post(t, s, "/undo", nil)
	if counts = append(counts, changed()); !slices.Equal(counts, []int{0, 0, 1, 0}) {
		t.Errorf("at first, renamed, relabelled and undone, %v labels count as changed", counts)
	}
}

func TestTestSetIsNotTrainedOn(t *testing.T) {
	s := start(t, openTest(t))
	fill(t, s, "rose", 0, 60)
	post(t, s, "/test/draw", 10)
	for n := range 60 { // copies that the album has not seen
		testfile.Write(t, s.project.path(imagesFolder, "tulip", fmt.Sprint("copy", n, ".png")), drawn(t, n))
	}
	trainConstant(t, s, 1, 0, "rose", "tulip")
	test, err := s.project.testSet()
	files := testdisk.Files(s.project.training(1, imagesFolder))
	if err != nil || len(files) != 100 || slices.ContainsFunc(files, func(name string) bool {
		return test.Has(album.SumOf(testfile.Read(t, s.project.training(1, imagesFolder, name))))
	}) {
		t.Errorf("the training has %q, error %v", files, err)
	}
}

// The first student is older than the test set, and lacks a class. The second continues it, and the others start afresh.
func TestScores(t *testing.T) {
	s := start(t, openTest(t))
	fill(t, s, "rose", 0, 80)
	fill(t, s, "tulip", 80, 100)
	trainConstant(t, s, 1, 0, "rose", "tulip")
	roses := draw(t, s, 20)["rose"]
	post(t, s, "/classes/rename", naming{Class: "rose", Name: "rosa"})
	post(t, s, "/label", []move{{s.album.Pool().Files[0].Path, "tulip"}})
	fill(t, s, "aster", 100, 158)
	if got := s.news(1); !reflect.DeepEqual(got, &album.News{Images: 58, Labels: 1, Classes: []string{"aster"}}) {
		t.Errorf("the news are %+v", got)
	}
	due := s.album.Status().Test.Due
	if got := draw(t, s, due); due < 5 || got["aster"] != due || s.album.Status().Test.Due > 0 {
		t.Errorf("%d new images are due, and the draw is %v", due, got)
	}
	trainConstant(t, s, 2, 1, "rosa", "tulip", "aster")
	trainConstant(t, s, 3, 0, "rosa", "tulip", "aster")
	trainConstant(t, s, 4, 0, "tulip", "rosa", "aster")
	if got, err := s.tested(t.Context(), 3); err != nil || got.Test.Right != roses || got.Test.Of != 20+due || got.Test.Seen > 0 || len(got.Test.Lacks) > 0 {
		t.Errorf("student 3: %+v, error %v", got.Test, err)
	}
	for number, lacks := range map[int]int{1: 1, 2: 0} { // only the asters are new to these
		got, err := s.tested(t.Context(), number)
		if err != nil || got.Learned != (due < album.LeastTest) || !got.Learned && (got.Test.Of != due || got.Test.Seen != 20 || len(got.Test.Lacks) != lacks) {
			t.Errorf("student %d, with %d new test images: %+v, error %v", number, due, got.Test, err)
		}
	}
	for before, want := range map[int]int{1: 4, 2: 4, 3: 3} {
		if got := s.better(t.Context(), 4, before); got != want {
			t.Errorf("of the students %d and 4, %d is in use", before, got)
		}
	}
}

// A test set without the new class cannot keep the old student in use. If the user goes back to it, the update is offered again.
func TestNewClassOutsideTestSet(t *testing.T) {
	s := start(t, openTest(t))
	fill(t, s, "rose", 0, 60)
	fill(t, s, "tulip", 60, 70)
	draw(t, s, 20)
	trainConstant(t, s, 1, 0, "rose", "tulip")
	fill(t, s, "aster", 70, 80)
	trainConstant(t, s, 2, 1, "aster", "rose", "tulip")
	if got := s.better(t.Context(), 2, 1); got != 2 {
		t.Errorf("student %d is in use", got)
	}
	post(t, s, "/students/show", 1)
	st, err := s.routes()["GET /state"](nil, httptest.NewRequest(http.MethodGet, "/state", nil))
	if err != nil || !reflect.DeepEqual(st.(State).News, &album.News{Images: 10, Classes: []string{"aster"}}) {
		t.Errorf("the state is %+v, error %v", st, err)
	}
}

func TestLabelsBesideGuessesAreRecorded(t *testing.T) {
	s := start(t, openTest(t))
	fill(t, s, album.Unsorted, 0, 3)
	var moves []guessedMove
	for n, guess := range []string{"", "rose", "tulip"} {
		moves = append(moves, guessedMove{move{album.Path{Class: album.Unsorted, Name: fmt.Sprint(n, ".png")}, "rose"}, &guess})
	}
	post(t, s, "/label", moves)
	want := assisted.Record{album.SumOf(drawn(t, 1)).String(): assisted.Accepted, album.SumOf(drawn(t, 2)).String(): assisted.Corrected}
	if got, err := assisted.Of(s.project.path(imagesFolder)); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("the record is %v, error %v", got, err)
	}
}

// What a released build's student was trained on is known from its packed images.
func TestSnapshotOfRelease(t *testing.T) {
	for _, release := range []string{"b87f006", "77ab16e"} {
		p := openTest(t)
		if err := os.CopyFS(p.Folder, os.DirFS("../../internal/tools/testcluster/testdata/released/"+release+"/more/studio")); err != nil {
			t.Fatal(err)
		}
		s := start(t, p)
		fill(t, s, "Bag", 0, 2)
		then, err := p.snapshot(t.Context(), 1)
		used := then.Used[album.SumOf(testfile.Read(t, p.path(imagesFolder, "Bag", "00035.png")))]
		if news := s.news(1); err != nil || !used || !reflect.DeepEqual(news, &album.News{Images: 2, Classes: []string{}}) {
			t.Errorf("%s: an old image was used: %t; the news are %+v; error %v", release, used, news, err)
		}
	}
}

// The studio of 5ac5353 keeps its test set, scores, order of classes, edits and address.
func TestTestSetOfRelease(t *testing.T) {
	folder := testfile.Copy(t, t.TempDir(), "../../internal/tools/testcluster/testdata/released/5ac5353/more/studio")
	testfile.Write(t, filepath.Join(folder, addressFile),
		bytes.Replace(testfile.Read(t, filepath.Join(folder, addressFile)), []byte("34735"), []byte(strings.TrimPrefix(freeport.Loopback(t), "127.0.0.1:")), 1))
	p, err := OpenProject(folder)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { p.Close() })
	s := start(t, p) // it has no worker, so the answers are the stored ones
	if score, err := s.score(t.Context(), &Result{Number: 1}); err != nil || score == nil || score.Of != 12 || score.Right != 7 || score.Seen != 0 {
		t.Errorf("the score is %+v, error %v", score, err)
	}
	if order := s.classOrder(); !slices.Equal(order, []string{"cross", "disc", "square"}) {
		t.Errorf("the classes are %q", order)
	}
	l, secret, err := s.listen()
	if err != nil || l.Close() != nil || secret != "ae0c6f829736260c347e784da721d28f" {
		t.Errorf("the page's secret is %q, error %v", secret, err)
	}
	if err := p.undo(false); err != nil || !isThere(p.path(imagesFolder, "unlabelled", "d50.png")) {
		t.Errorf("the labels of the test images were not undone: %v", err)
	}
	if undo, redo := p.undoable(); undo != "drew 12 test images" || redo != "labelled 12 images" {
		t.Errorf("undo would take %q, and redo %q", undo, redo)
	}
}

func TestNearCopiesOfTestImagesAreNotLearned(t *testing.T) {
	s := start(t, openTest(t))
	for n := range 6 {
		testfile.Write(t, s.project.path(imagesFolder, "rose", fmt.Sprint(n, ".png")), testscene.View{Scene: n}.PNG(t))
	}
	for n := range 2 {
		testfile.Write(t, s.project.path(imagesFolder, "rose", fmt.Sprint("resized", n, ".png")), testscene.View{Scene: n, Side: 96}.PNG(t))
	}
	if err := s.album.Refresh(); err != nil {
		t.Fatal(err)
	}
	tested := []album.Sum{album.SumOf(testscene.View{Scene: 0}.PNG(t))}
	if err := s.project.edit("drew", func(e *edit) error { return s.project.markTest(e, tested, true) }); err != nil {
		t.Fatal(err)
	}
	trainConstant(t, s, 1, 0, "rose")
	for name, want := range map[string]bool{"0.png": false, "resized0.png": false, "1.png": true, "resized1.png": true} {
		if isThere(s.project.training(1, imagesFolder, "rose", name)) != want {
			t.Errorf("%s should be learned: %v", name, want)
		}
	}
}
