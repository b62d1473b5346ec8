package plan

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/base/subset"
	"pupil/internal/data/assisted"
	"pupil/internal/data/source"
	"pupil/internal/data/splitname"
	"pupil/internal/job/learned"
	"pupil/internal/job/refit"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testscene"
)

// studentWith writes a student with a history into a folder.
func studentWith(t *testing.T, folder string, h learned.History) string {
	t.Helper()
	testfile.Copy(t, folder, "../../deploy/examples/fashion-teacher")
	if err := h.Write(t.Context(), testbucket.Folder(t, folder)); err != nil {
		t.Fatal(err)
	}
	return folder
}

func TestLearnedImagesAreNotHeldOut(t *testing.T) {
	old := album(t, map[string][2]int{"rose": {0, 30}, "tulip": {30, 60}})
	grown := album(t, map[string][2]int{"rose": {0, 20}, "tulip": {20, 60}, "iris": {60, 90}}) // and relabelled
	first := packed(t, Config{Pictures: old})
	measured := learned.NewImages(first.sums(splitname.Train))
	final := measured.With(learned.NewImages(first.sums(splitname.Test)))

	run := t.TempDir()
	studentWith(t, filepath.Join(run, refit.Folder), learned.History{Images: measured})
	inRun := studentWith(t, filepath.Join(run, "student"), learned.History{Images: final})
	alone := studentWith(t, filepath.Join(t.TempDir(), "copy"), learned.History{Images: final})
	partly := studentWith(t, filepath.Join(t.TempDir(), "copy"), learned.History{Images: measured, Incomplete: true})
	own := album(t, map[string][2]int{"train/rose": {60, 70}, "train/tulip": {70, 80}, "test/rose": {0, 3}, "test/tulip": {80, 84}})

	for name, c := range map[string]struct {
		images, student string
		knows           learned.Images
		held            bool
		warning         string
	}{
		"in its run":          {old, inRun, measured, true, ""},
		"alone, more images":  {grown, alone, final, true, ""},
		"alone, same images":  {old, alone, final, false, "too few others are left"},
		"an incomplete past":  {old, partly, measured, true, "no full record"},
		"the user's own test": {own, alone, nil, true, "has learned 3 of the 7 held-out images"},
	} {
		for _, config := range []Config{{Pictures: c.images, Start: c.student}, {Pictures: c.images, Teacher: c.student}} {
			m := packed(t, config)
			if _, err := (finished{planner: m.planner, draft: m.d}).countLearned(t.Context()); err != nil {
				t.Fatal(err)
			}
			if held := m.d.split.test.images > 0; held != c.held || held && slices.ContainsFunc(m.sums(splitname.Test), c.knows.Has) {
				t.Errorf("%s, teacher %q: %d are held out, or learned ones among them", name, config.Teacher, m.d.split.test.images)
			}
			said := slices.DeleteFunc(m.warnings, func(w string) bool { return !strings.Contains(w, "has learned") })
			if all := strings.Join(said, "\n"); !strings.Contains(all, c.warning) || c.warning == "" && all != "" {
				t.Errorf("%s, teacher %q: warnings %q, want %q", name, config.Teacher, said, c.warning)
			}
		}
	}

	m := packed(t, Config{Pictures: grown, Start: alone})
	if err := os.RemoveAll(alone); err != nil {
		t.Fatal(err)
	}
	if h := must(learned.Open(t.Context(), m.work.place(m.d.survey.start))); !slices.Equal(h.Images, final) {
		t.Errorf("the job's copy of the student knows %d of %d images", len(h.Images), len(final))
	}
}

func TestAcceptedGuessesAreNotHeldOut(t *testing.T) {
	for guessed, held := range map[int]bool{20: true, 50: false} {
		studio := t.TempDir()
		images, record := filepath.Join(studio, assisted.Images), assisted.Record{}
		testfile.Copy(t, images, album(t, map[string][2]int{"rose": {0, 30}, "tulip": {30, 60}}))
		first := packed(t, Config{Pictures: images})
		for _, sum := range slices.Concat(first.sums(splitname.Test), subset.Spread(first.sums(splitname.Train), guessed-first.d.split.test.images)) {
			record[sum] = assisted.Accepted
		}
		if err := record.Add(studio); err != nil {
			t.Fatal(err)
		}
		m := packed(t, Config{Pictures: images})
		if n := m.d.split.test.images; (n > 0) != held || held && slices.ContainsFunc(m.sums(splitname.Test), record.Has) || !m.d.survey.assisted {
			t.Errorf("with %d guesses, %d images are held out, or guesses among them", guessed, n)
		}
	}
}

func TestCopiesCountAsLearned(t *testing.T) {
	root := t.TempDir()
	for i := range 16 {
		name := fmt.Sprintf("%s/%d.png", []string{"even", "odd"}[i%2], i*37%101)
		if i < 10 {
			testfile.Write(t, filepath.Join(root, "train", name), testscene.View{Scene: i}.PNG(t))
		}
		if i >= 6 {
			testfile.Write(t, filepath.Join(root, "test", name), testscene.View{Scene: i, Side: 96}.PNG(t))
		}
	}
	m := packed(t, Config{Pictures: root})
	r := m.reviewed()
	h := must(learned.History{}.With(t.Context(), m.open("train")))
	if known := must(h.Images.Among(t.Context(), m.open("test"))); len(known) != 4 || r.Copies != 4 || r.Leaked != 0 {
		t.Errorf("%d held-out images count as learned; %d copies and %d leaks are reported", len(known), r.Copies, r.Leaked)
	}
	if n := len(must(m.open("train").Signatures(t.Context()))); n != 10 {
		t.Errorf("%d signatures are stored", n)
	}
}

func TestPredictedLabelsAreNotHeldOut(t *testing.T) {
	sorted := album(t, map[string][2]int{"rose": {0, 30}, "tulip": {30, 60}})
	testfile.Write(t, filepath.Join(sorted, source.SortedJournal), nil)
	teacher := studentWith(t, filepath.Join(t.TempDir(), "student"), learned.History{Images: learned.Images{1}})
	for _, c := range []Config{{Teacher: teacher}, {Teacher: teacher, Assume: "checked"}, {}} {
		c.Pictures = sorted
		if m := packed(t, c); (m.d.split.test.images == 0) != (c.Teacher != "" && c.Assume == "") {
			t.Errorf("teacher %q, --assume %q: %d are held out\n%s", c.Teacher, c.Assume, m.d.split.test.images, m.said())
		}
	}
}
