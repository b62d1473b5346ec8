package studio

import (
	"fmt"
	"maps"
	"testing"

	"pupil/coordinator/plan"
	"pupil/coordinator/studio/album"
	"pupil/internal/tools/testfile"
)

// relabel gives some images of a folder another class.
func relabel(t *testing.T, s *Studio, class string, from, to int, label string) {
	t.Helper()
	var moves []move
	for n := from; n < to; n++ {
		moves = append(moves, move{album.Path{Class: class, Name: fmt.Sprint(n, ".png")}, label})
	}
	post(t, s, "/label", moves)
}

func TestUpdateKnowsWhatTheClassesHaveBecome(t *testing.T) {
	s := start(t, openTest(t))
	fill(t, s, "cat", 0, 20)
	fill(t, s, "dog", 20, 24)
	fill(t, s, "fox", 24, 28)
	trainConstant(t, s, 1, 0, "cat", "dog", "fox")
	testfile.Write(t, s.project.training(1, jobFolder, plan.File), []byte("name: pets\ndataset: {train: train}\nstudent: {architecture: plain8, size: 32}\nloss: [{name: cross_entropy}]\nsteps: 1\n"))
	expect := func(want string) {
		t.Helper()
		if u, _ := s.updateOf(t.Context(), 1); u == nil || u.Heirs == nil || fmt.Sprint(u.Heirs) != want {
			t.Errorf("%+v, want the heirs %s", u, want)
		}
	}
	expect("map[]")
	post(t, s, "/classes/rename", naming{Class: "cat", Name: "puss"})
	post(t, s, "/classes/rename", naming{Class: "fox", Name: "dog", Merge: true})
	expect("map[cat:[puss] fox:[dog]]")

	before := contents(t, s.project)
	if attempt(t, s, "/classes/split", map[string]any{"class": "puss", "names": []string{"Bengal", "Bengal"}}) == nil {
		t.Error("a class was split into one")
	}
	post(t, s, "/classes/split", map[string]any{"class": "puss", "names": []string{"Bengal", "Persian"}})
	relabel(t, s, album.Unsorted, 0, 2, "Bengal")
	relabel(t, s, album.Unsorted, 2, 4, "Persian")
	expect("map[cat:[Bengal Persian] fox:[dog]]")
	for range 3 {
		post(t, s, "/undo", meant{})
	}
	if expect("map[cat:[puss] fox:[dog]]"); !maps.Equal(contents(t, s.project), before) {
		t.Error("the split was not undone")
	}
}

// The old student calls everything a cat. It beats one that calls everything a dog, but not one that calls everything by a breed of cat.
func TestBetterAfterASplit(t *testing.T) {
	s := start(t, openTest(t))
	fill(t, s, "cat", 0, 60)
	fill(t, s, "dog", 60, 75)
	draw(t, s, 20)
	trainConstant(t, s, 1, 0, "cat", "dog")
	relabel(t, s, "cat", 0, 30, "Bengal")
	relabel(t, s, "cat", 30, 60, "Persian")
	trainConstant(t, s, 2, 1, "Bengal", "Persian", "dog")
	trainConstant(t, s, 3, 1, "dog", "Bengal", "Persian")
	if finer, worse := s.better(t.Context(), 2, 1), s.better(t.Context(), 3, 1); finer != 2 || worse != 1 {
		t.Errorf("the students %d and %d are in use", finer, worse)
	}
}
