package album_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"sync"
	"testing"

	"pupil/coordinator/studio/album"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testmodel"
	"pupil/internal/tools/testscene"
)

func TestMain(m *testing.M) {
	os.Setenv("HF_HUB_OFFLINE", "1")
	code := m.Run()
	testcluster.Clean()
	os.Exit(code)
}

// folder has four scenes in each of two classes, six unsorted ones, a copy and a broken file.
func folder(t *testing.T) album.Config {
	t.Helper()
	c := album.Config{Pictures: t.TempDir(), Cache: t.TempDir(), Teacher: album.None, Reader: album.None, Logger: slog.Default()}
	for i := range 14 {
		class := []string{"a", "b", album.Unsorted, album.Unsorted}[i/4]
		testfile.Write(t, filepath.Join(c.Pictures, class, fmt.Sprint(i, ".png")), testscene.View{Scene: i}.PNG(t))
	}
	testfile.Write(t, filepath.Join(c.Pictures, album.Unsorted, "below", "copy.png"), testscene.View{Scene: 0}.PNG(t))
	testfile.Write(t, filepath.Join(c.Pictures, "b", "cut.png"), testscene.View{}.PNG(t)[:200])
	testfile.Write(t, filepath.Join(c.Pictures, "b", ".DS_Store"), nil)
	return c
}

// run returns an album that has finished its work, and what ends it.
func run(t *testing.T, c album.Config) (*album.Album, func()) {
	t.Helper()
	a, err := album.Open(c, album.Settings{})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { a.Run(ctx) })
	t.Cleanup(running.Wait)
	a.Finish(ctx)
	return a, func() {
		cancel()
		running.Wait()
	}
}

func shown(t *testing.T, a *album.Album, show string) (paths []string) {
	t.Helper()
	sections, err := a.Board(t.Context(), album.Query{Show: show})
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range sections {
		for _, p := range s.Pictures {
			paths = append(paths, p.Class+"/"+p.Name)
		}
	}
	return paths
}

func TestWithoutTeacher(t *testing.T) {
	a, _ := run(t, folder(t))
	if s := a.Status(); s.Pictures != 16 || s.Unsorted != 7 || s.Teacher.Stage != album.Off || len(shown(t, a, album.ShowGroups)) != 7 {
		t.Errorf("%+v", s)
	}
	if got := shown(t, a, album.ShowOdd); !slices.Equal(got, []string{"b/cut.png"}) {
		t.Errorf("odd are %q", got)
	}
	if got := shown(t, a, album.ShowDuplicates); !slices.Equal(got, []string{"a/0.png", "unlabelled/below/copy.png"}) {
		t.Errorf("duplicates are %q", got)
	}
	a.Set(album.Settings{Dismissed: map[string][]string{album.ShowDuplicates: a.Sums([]album.Path{{Class: "a", Name: "0.png"}})}})
	if got := shown(t, a, album.ShowDuplicates); got != nil {
		t.Errorf("dismissed, duplicates are %q", got)
	}
}

// A test image and its copy are in no other section, have no guess, and teach the teacher nothing.
func TestTestSetIsApart(t *testing.T) {
	c := folder(t)
	c.Teacher = testmodel.Folder(t, "dinov2")
	a, _ := run(t, c)
	sum := func(scene int) album.Sum { return album.SumOf(testscene.View{Scene: scene}.PNG(t)) }
	a.Set(album.Settings{Test: album.TestSet{sum(0): true, sum(9): false}})
	boards := func() (all [][]album.Section) {
		a.Finish(t.Context())
		for _, show := range []string{album.ShowAll, album.ShowGroups, album.ShowGuesses, album.ShowWrong, album.ShowDuplicates} {
			sections, _ := a.Board(t.Context(), album.Query{Show: show}) // these exist
			all = append(all, slices.DeleteFunc(sections, func(s album.Section) bool { return s.Key == album.ShowTest }))
		}
		return all
	}
	test, err := a.Board(t.Context(), album.Query{Show: album.ShowTest})
	if err != nil || len(test) != 2 || !test[0].Pictures[0].Waiting || test[0].Pictures[0].Guess != "" || test[1].Title != "a" {
		t.Errorf("the test set is %+v, error %v", test, err)
	}
	if all, _ := a.Board(t.Context(), album.Query{Show: album.ShowAll}); len(all[len(all)-1].Pictures) != 2 || all[len(all)-1].Key != album.ShowTest {
		t.Errorf("all images do not end with the test set: %+v", all)
	}
	apart := boards()
	for _, name := range []string{"a/0.png", "unlabelled/below/copy.png", "unlabelled/9.png"} {
		if err := errors.Join(os.Remove(filepath.Join(c.Pictures, name)), a.Refresh()); err != nil {
			t.Fatal(err)
		}
	}
	if gone := boards(); !reflect.DeepEqual(apart, gone) {
		t.Errorf("the boards are\n%+v\nand without the test images' files\n%+v", apart, gone)
	}
}

// The teacher sees an image once, wherever it is moved, and also if the studio is started again.
func TestExtractsOnce(t *testing.T) {
	c, renamed := folder(t), map[string]string{}
	c.Teacher = testmodel.Folder(t, "dinov2")
	c.Renamed = func(class, name string) { renamed[class] = name }
	a, end := run(t, c)
	if s := a.Status(); s.Teacher.Stage != album.Done || len(s.Guesses) == 0 || len(shown(t, a, album.ShowGuesses)) != 7 {
		t.Errorf("%+v", s)
	}
	end()

	packs := func() []string {
		found, _ := filepath.Glob(filepath.Join(c.Cache, "*", "*.f32"))
		return found
	}
	before, _ := os.Stat(packs()[0])
	a, _ = run(t, c)
	for from, to := range map[string]string{"a": "c", "unlabelled/9.png": "b/new name.png"} {
		if err := os.Rename(filepath.Join(c.Pictures, from), filepath.Join(c.Pictures, to)); err != nil {
			t.Fatal(err)
		}
	}
	if err := a.Refresh(); err != nil {
		t.Fatal(err)
	}
	a.Finish(t.Context())
	if s := a.Status(); s.Teacher.Stage != album.Done || s.Unsorted != 6 || s.Guesses["a"] > 0 || !maps.Equal(renamed, map[string]string{"a": "c"}) {
		t.Errorf("%+v; renamed: %v", s, renamed)
	}
	if after, _ := os.Stat(packs()[0]); len(packs()) != 1 || !os.SameFile(before, after) {
		t.Error("the features were extracted again")
	}

	testfile.Write(t, filepath.Join(c.Pictures, "c", "1.png"), testscene.View{Scene: 99, Side: 65}.PNG(t))
	if err := a.Refresh(); err != nil {
		t.Fatal(err)
	}
	a.Finish(t.Context())
	if len(packs()) != 2 {
		t.Error("a changed image keeps its features")
	}
}
