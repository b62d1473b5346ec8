package plan

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"pupil/coordinator/plan/lineage"
	"pupil/internal/base/subset"
	"pupil/internal/base/usage"
	"pupil/internal/data/dataset"
	"pupil/internal/data/labelfile"
	"pupil/internal/data/partition"
	"pupil/internal/job"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testscene"
)

const byPatient = `(p\d+)_`

// clinic writes so many images into each folder, and a table beside them all. Each of the patients has images in every folder.
func clinic(t *testing.T, firstScene, patients int, folders map[string]int) string {
	root, table := filepath.Join(t.TempDir(), "photos"), "file,age,Patient ID\n"
	for _, folder := range []string{"cat", "dog", "unlabelled", "train/cat", "train/dog", "test/cat", "test/dog"} {
		for i := range folders[folder] {
			firstScene++
			name := fmt.Sprintf("%s/p%d_%d.png", folder, i%patients, firstScene)
			testfile.Write(t, filepath.Join(root, name), testscene.View{Scene: firstScene, Side: 32}.PNG(t))
			table += fmt.Sprintf("%s,%d,p%d\n", name, 20+firstScene, i%patients)
		}
	}
	testfile.Write(t, filepath.Join(root, "..", "visits.csv"), []byte(table))
	return root
}

func (m *stages) groupsIn(folder string) []string {
	return subset.Without(must(m.open(folder).Groups(m.t.Context())), nil)
}

// checked returns all that the stages say about groups.
func (m *stages) checked() string {
	must(0, finished{planner: m.planner, draft: m.d}.checkGroups(m.t.Context()))
	return m.said()
}

func TestGroupsStayOnOneSide(t *testing.T) {
	photos := clinic(t, 0, 10, map[string]int{"cat": 20, "dog": 20})
	table := filepath.Join(photos, "..", "visits.csv")
	alone := filepath.Join(t.TempDir(), "patients.csv")
	testfile.Write(t, alone, regexp.MustCompile(`,(age|\d+),`).ReplaceAll(must(os.ReadFile(table)), []byte(",")))
	for name, c := range map[string]Config{
		"a table without labels":     {Groups: "patient id", Labels: alone},
		"a table beside the folders": {Groups: "patient id"},
		"no flag":                    {},
		"an expression":              {Groups: byPatient},
		"a number":                   {Groups: "Patient ID", Task: "number", Labels: table, Columns: labelfile.Columns{Image: "file", Label: "age"}},
	} {
		c.Pictures = photos
		m := packed(t, c)
		train, test := m.groupsIn("train"), m.groupsIn("test")
		if len(test) == 0 || len(train)+len(test) != 10 || m.d.split.test.images != 4*len(test) || strings.Contains(m.checked(), "warning") {
			t.Errorf("%s: train has %v and test %v\n%s", name, train, test, m.said())
		}
		if r := must(m.open("train").Review(t.Context(), m.open("test"))); !r.Grouped || r.Shared > 0 {
			t.Errorf("%s: %+v", name, r)
		}
	}
}

func TestGroupsAreDetected(t *testing.T) {
	spelled := func(i int) string { return fmt.Sprintf([]string{"P%d", "p-%03d", " P_%d.", "Ｐ%d"}[i/6], i%6) }
	for name, c := range map[string]struct {
		file, header string
		cells        func(i int) string
		groups       int
	}{
		"in many spellings":    {"%[2]d.png", "patient_id", spelled, 6},
		"the best column":      {"%[2]d.png", "date,Subject", func(i int) string { return fmt.Sprintf("May %d,S%d", i%12, i%4) }, 4},
		"past a useless one":   {"%[2]d.png", "patient,session", func(i int) string { return fmt.Sprintf("%d,%d", i, i%6) }, 6},
		"in the names":         {"Patient%d_%d.png", "age", func(i int) string { return "40" }, 6},
		"kinds of things":      {"%[2]d.png", "lesion", func(i int) string { return string(rune('a' + i%6)) }, 0},
		"unknown for everyone": {"%[2]d.png", "patient", func(i int) string { return []string{"unknown", "N/A", "-", "none"}[i%4] }, 0},
	} {
		root, table := t.TempDir(), "file,label,"+c.header+"\n"
		for i := range 24 {
			file := fmt.Sprintf(c.file, i%6, i)
			testfile.Write(t, filepath.Join(root, file), testscene.View{Scene: i, Side: 32}.PNG(t))
			table += fmt.Sprintf("%s,%s,%s\n", file, []string{"cat", "dog"}[i/12], c.cells(i))
		}
		testfile.Write(t, filepath.Join(root, "labels.csv"), []byte(table))
		m := packed(t, Config{Pictures: root})
		if train, test := m.groupsIn("train"), m.groupsIn("test"); len(train)+len(test) != c.groups {
			t.Errorf("%s: train has %v and test %v\n%s", name, train, test, m.said())
		}
	}
}

func TestGroupsOfUnlabelledImages(t *testing.T) {
	m := packed(t, Config{Pictures: clinic(t, 0, 10, map[string]int{"cat": 20, "dog": 20, "unlabelled": 10}), Groups: byPatient, HoldOut: 0.2})
	if said := m.checked(); len(m.groupsIn("train")) != 8 || !strings.Contains(said, "left out: 2 unlabelled images") {
		t.Errorf("train has %v\n%s", m.groupsIn("train"), said)
	}
	m = packed(t, Config{Pictures: clinic(t, 0, 50, map[string]int{"cat": 10, "dog": 10, "unlabelled": 200}), Groups: byPatient})
	if train, spare := m.groupsIn("train"), m.groupsIn(spareFolder); len(spare) != 6 || len(train) != 44 {
		t.Errorf("train has %v, and %v are spare", train, spare)
	}
}

func TestGroupsAtASite(t *testing.T) {
	m := packed(t, Config{
		Pictures: clinic(t, 0, 10, map[string]int{"cat": 20, "dog": 20}), Sites: []string{clinic(t, 100, 15, map[string]int{"cat": 15})}, Groups: byPatient,
	})
	if train, test := m.groupsIn("train"), m.groupsIn("test"); len(train) != 8 || len(test) != 7 || m.d.split.heldAtSites() != 7 {
		t.Errorf("train has %v and test %v; %+v", train, test, m.d.split.sites)
	}
}

func TestWhatIsSaidAboutGroups(t *testing.T) {
	photos := clinic(t, 0, 6, map[string]int{"cat": 12, "dog": 12})
	own := clinic(t, 0, 6, map[string]int{"train/cat": 3, "train/dog": 3, "test/cat": 5})
	for _, c := range []struct {
		photos, groups, want string
		fails                bool
	}{
		{photos, "", `the column "Patient ID"`, false},
		{photos, "doctor", `no column "doctor", but only ["file" "age" "Patient ID"]`, true},
		{photos, "visits.csv", "give the name of its column", true},
		{photos, `(p\d+`, "missing closing )", true},
		{photos, `(?:p\d+)`, "captures nothing", true},
		{photos, `(q\d+)`, `matches no path, such as "cat/p0_1.png"`, true},
		{photos, `(p[0-4])_`, "no group for 4 images", false},
		{photos, `(.*)`, "has no effect", false},
		{photos, `(.*)/`, "nothing to train on for cat, dog", false},
		{photos, `(png)`, "no image is held out", false},
		{own, byPatient, "3 of the 5 images in test are of groups that train has too", false},
	} {
		m := newStages(t, Config{Pictures: c.photos, Groups: c.groups})
		err := m.pack()
		said := fmt.Sprint(err)
		if err == nil {
			said = m.checked()
		}
		if errors.Is(err, usage.Err) != c.fails || !strings.Contains(said, c.want) {
			t.Errorf("--groups %q: %q is not in:\n%s", c.groups, c.want, said)
		}
	}
	if m := packed(t, Config{Pictures: photos, Groups: None}); strings.Contains(m.said(), "groups") || m.groupsIn("train") != nil {
		t.Errorf("--groups none:\n%s", m.said())
	}
}

func TestAnUpdateKeepsGroups(t *testing.T) {
	first := packed(t, Config{Pictures: clinic(t, 0, 10, map[string]int{"cat": 20, "dog": 20}), Groups: "Patient ID"})
	parent := &lineage.Parent{Train: first.open("train"), Test: first.open("test"), Measured: "measured", Spec: &job.Spec{Dataset: job.Dataset{Refit: true}}}
	parent.Config.Classes = first.d.split.classes
	m := newStages(t, Config{Pictures: clinic(t, 100, 20, map[string]int{"cat": 20, "dog": 20}), Update: &Update{}})
	v := &surveyor{planner: m.planner, survey: &survey{update: &continuation{parent: parent}}}
	t.Cleanup(v.close)
	v.inheritGroups(t.Context())
	must(0, v.readNewImages(t.Context()))
	m.d = m.newDraft(v.survey)
	m.split()
	train, test := m.groupsIn("train"), m.groupsIn("test")
	if len(train)+len(test) != 20 || subset.Without(first.groupsIn("train"), train) != nil || subset.Without(first.groupsIn("test"), test) != nil {
		t.Errorf("train had %v and has %v; test had %v and has %v", first.groupsIn("train"), train, first.groupsIn("test"), test)
	}
	if s := m.d.split; s.train.images+s.test.images != 80 || m.open("train").Manifest().Groups != "Patient ID" {
		t.Errorf("%+v", s)
	}
}

func TestScarceClassesKeepTheirImages(t *testing.T) {
	for _, c := range []struct{ common, rare, kept int }{{20, 1, 1}, {20, 2, 2}, {20, 4, 4}, {20, 5, 4}, {20, 6, 5}, {4, 4, 3}} {
		m := packed(t, Config{Pictures: scenes(t, "home", map[string][2]int{"cat": {0, c.common}, "dog": {50, 50 + c.rare}})})
		byName, _ := partition.ByName(m.d.survey.labelled, 0.2)
		if n := len(slices.DeleteFunc(byName, func(image dataset.Image) bool { return image.Label == 0 })); m.d.split.byClass[1] != c.kept || n != c.kept {
			t.Errorf("%+v: %d are kept, and by name %d", c, m.d.split.byClass[1], n)
		}
	}
}

func TestAnUpdateOfAJobWithoutGroups(t *testing.T) {
	first := packed(t, Config{Pictures: clinic(t, 0, 10, map[string]int{"cat": 20, "dog": 20}), Groups: None})
	first.reviewed()
	parent := &lineage.Parent{Train: first.open("train"), Test: first.open("test"), Measured: "measured", Spec: &job.Spec{Dataset: job.Dataset{Refit: true}}}
	parent.Config.Classes = first.d.split.classes
	for _, groups := range []string{"", byPatient} {
		m := newStages(t, Config{Pictures: clinic(t, 100, 10, map[string]int{"cat": 20, "dog": 20}), Update: &Update{}, Groups: groups})
		v := &surveyor{planner: m.planner, survey: &survey{update: &continuation{parent: parent}}}
		t.Cleanup(v.close)
		v.inheritGroups(t.Context())
		must(0, v.readNewImages(t.Context()))
		m.d = m.newDraft(v.survey)
		m.split()
		if r := must(m.open("train").Review(t.Context(), m.open("test"))); r.Grouped != (groups != "") || r.Grouped && !r.Partly {
			t.Errorf("--groups %q: %+v", groups, r)
		}
	}
}
