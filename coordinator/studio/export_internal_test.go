package studio

import (
	"errors"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/coordinator/plan"
	"pupil/internal/job/card"
	"pupil/internal/job/wire"
	"pupil/internal/model"
	"pupil/internal/net/nn"
	"pupil/internal/net/target"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/teststudent"
	"pupil/internal/zoo/origin"
)

func TestEachTargetIsOffered(t *testing.T) {
	for _, want := range target.All {
		if !slices.ContainsFunc(exports(), func(e Export) bool { return e.ID == want.Name && filepath.Ext(e.file) == want.Ending }) {
			t.Errorf("%s is missing", want.Name)
		}
	}
}

// Students follow new names, also those that an earlier build has trained. In an export no two classes get the same one.
func TestStudentsFollowNames(t *testing.T) {
	p := openTest(t)
	testfile.Write(t, p.training(1, requestFile), []byte(`{"made": {"classes": ["a", "b", "c"]}}`))
	for _, class := range []string{"a", "b", "c"} {
		testfile.Write(t, p.path(imagesFolder, class, "1.png"), []byte(class))
	}
	for _, step := range [][2]string{{"a", "x"}, {"x", "rose"}, {"b", "c"}} {
		if _, err := p.RenameClass(step[0], step[1]); err != nil {
			t.Fatal(err)
		}
	}
	n, err := p.names(1)
	if err != nil || !maps.Equal(n, names{"a": "rose", "b": "c", "c": "c"}) || !maps.Equal(n.changes(), map[string]string{"a": "rose"}) {
		t.Errorf("%v, with the changes %v; error %v", n, n.changes(), err)
	}
	if got := n.current([]string{"It takes b for c.", "It is bad at c."}); !slices.Equal(got, []string{"It is bad at c."}) {
		t.Errorf("the verdict is %q", got)
	}
}

func TestCopiedStudentHasACardWithTheNewNames(t *testing.T) {
	p, copied := openTest(t), t.TempDir()
	m, folder := teststudent.Small(t, "plain8", 3), testbucket.Folder(t, p.training(1, runFolder, wire.StudentFolder))
	m.Config.Classes = strings.Fields("a b c d e f g")
	measured := card.OfAnswers([]string{"a", "a"}, []string{"a", "b"}, m.Config.Classes, 1)
	_, err := card.Write(t.Context(), folder, card.Facts{Own: &measured})
	sources := origin.Sources{{Name: "hf://acme/net", Licence: "mit"}}
	err = errors.Join(err, nn.SaveFolder(t.Context(), folder, m.Network, m.State, m.Config, nil), sources.Write(t.Context(), folder, nn.WeightsFile))
	if err = errors.Join(err, (&Studio{project: p}).copyStudent(t.Context(), 1, copied, names{"a": "rose"})); err != nil {
		t.Fatal(err)
	}
	if text := string(testfile.Read(t, filepath.Join(copied, card.File))); !strings.Contains(text, "| `rose` | 2 | 50.0%") || !strings.Contains(text, "license: mit") {
		t.Errorf("the card is:\n%s", text)
	}
}

// A new student replaces the one in use, unless that knows the same classes better.
func TestBetter(t *testing.T) {
	p := openTest(t)
	for i, s := range [][2]string{{`"a", "b"`, "0.55"}, {`"a", "b"`, "0.49"}, {`"a", "b"`, "0.56"}, {`"a", "b", "c"`, "0.4"}, {`"a", "b"`, "null"}} {
		for name, text := range map[string]string{
			requestFile: `{"made": {"classes": [` + s[0] + `]}}`, "run/summary.json": `{"classifier": {"accuracy": ` + s[1] + `}}`, answersFile: "[]", "job/job.yaml": "name: x",
		} {
			testfile.Write(t, p.training(i+1, name), []byte(text))
		}
	}
	s := start(t, p)
	for number, want := range map[int]int{2: 1, 3: 3, 4: 4, 5: 5} {
		if got := s.better(t.Context(), number, 1); got != want {
			t.Errorf("after training %d student %d is in use", number, got)
		}
	}
}

// A student with another class goes into use, unless it is clearly worse at the old ones. Its result has no warning about the wait.
func TestBetterWithOtherClasses(t *testing.T) {
	p := openTest(t)
	for i, right := range []int{95, 90, 60} {
		names, answers := []string{"a", "b", "c"}[:min(3, 2+i)], []Answer{}
		for n := range 100 {
			answers = append(answers, Answer{Class: "a", Guesses: []model.Guess{{Class: names[min(1, n/right)]}}})
		}
		made := &plan.Result{Classes: names, Warnings: []string{"this machine is busy with other work; the time estimate assumes that it is idle"}}
		for name, v := range map[string]any{requestFile: request{Made: made}, answersFile: answers, "run/summary.json": nil, "job/job.yaml": map[string]string{"name": "x"}} {
			testfile.Write(t, p.training(i+1, name), testfile.Marshal(t, v))
		}
	}
	s := start(t, p)
	if close, worse := s.better(t.Context(), 2, 1), s.better(t.Context(), 3, 1); close != 2 || worse != 1 {
		t.Errorf("the students %d and %d are in use", close, worse)
	}
	if r, err := p.Result(1); err != nil || len(r.Warnings) > 0 {
		t.Errorf("%+v, error %v", r, err)
	}
}
