package command

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"pupil/augment"
	"pupil/internal/tools/testface"
	"pupil/internal/tools/testfile"
)

// portraits are three photographs each of anna, bert and carla, who are the persons 0 to 2, and some more files.
func portraits(t *testing.T, more map[string]*augment.Image) string {
	files := map[string][]byte{}
	for person, name := range []string{"anna", "bert", "carla"} {
		for look := range 3 {
			img := testface.Draw(96, 80, testface.Face{Person: person, Look: look, X: 8 * look, Y: 16, Cell: 8})
			files[fmt.Sprintf("%s/%d.png", name, look)] = testface.PNG(t, testface.Turned(img, look))
		}
	}
	for name, img := range more {
		files[name] = testface.PNG(t, img)
	}
	return album(t, files)
}

func hasAll(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(filepath.ToSlash(text), part) {
			t.Errorf("%q is missing from:\n%s", part, text)
		}
	}
}

func TestEnrollReportsPhotographs(t *testing.T) {
	model, finder, file := testface.Model(t, true), "--face-finder="+testface.Finder(t), filepath.Join(t.TempDir(), "people.gallery")
	one := func(person int) *augment.Image {
		return testface.Draw(56, 56, testface.Face{Person: person, Look: 7, Cell: 8})
	}
	pair := func(person, look int) *augment.Image {
		return testface.Draw(208, 128, testface.Face{Person: 20 + look, Y: 16, Cell: 16}, testface.Face{Person: person, Look: look, X: 136, Cell: 8})
	}
	people := portraits(t, map[string]*augment.Image{
		"anna/wall.png": testface.Draw(64, 64), "anna/pair.png": pair(0, 4), "bert/carla.png": one(2), "carla/stranger.png": one(8), "dora/wall.png": testface.Draw(32, 32),
		"emil/1.png": pair(4, 1), "emil/2.png": pair(4, 2), "finn/1.png": pair(5, 3),
	})
	_, messages, err := perform(enrollCommand(), nil, model, people, "--gallery", file, "--faces", finder)
	succeeds(t, err)
	hasAll(t, messages, "anna/wall.png has no face", "anna/pair.png has 2 faces; enrolled the one most like the other photographs of anna, at 136,0,192,56",
		"bert/carla.png may show someone else: it looks more like carla than bert", "carla/stranger.png may show someone else: it is unlike", "dora is not enrolled",
		"photographs of emil, at 136,0,192,56", "finn/1.png has 2 faces; enrolled the largest as finn, at 0,16,112,128")
	if n := strings.Count(messages, "someone else"); n != 2 {
		t.Errorf("%d are suspected:\n%s", n, messages)
	}

	// The gallery remembers that it is of faces, and every face of --strangers counts.
	strangers := album(t, map[string][]byte{"a.png": testface.PNG(t, pair(30, 11)), "b.png": testface.PNG(t, pair(31, 12))})
	text, _, err := perform(enrollCommand(), testface.PNG(t, one(0)), model, "-", "--name", "anna", "--gallery", file, finder, "--strangers", strangers, "--json")
	succeeds(t, err)
	hasAll(t, text, `"added":1,`, `"strangers":4,`, `"faces":true`)

	whole, fresh := filepath.Join(t.TempDir(), "whole.gallery"), filepath.Join(t.TempDir(), "new.gallery")
	succeeds(t, fails(enrollCommand(), model, people, "--gallery", whole, "--faces=false"))
	_, messages, err = perform(identifyCommand(), nil, model, people, "--gallery", whole)
	succeeds(t, err)
	hasAll(t, messages, "expects aligned faces")
	for want, err := range map[string]error{
		"cannot take faces":                 fails(enrollCommand(), model, people, "--gallery", whole, "--faces", finder),
		"cannot take whole images":          fails(enrollCommand(), model, people, "--gallery", file, "--faces=false"),
		"--face-finder requires a gallery":  fails(enrollCommand(), model, people, "--gallery", whole, finder),
		"no face was found in 1 photograph": fails(enrollCommand(), model, filepath.Join(people, "dora"), "--gallery", fresh, "--faces", finder),
		"--draw requires a gallery":         fails(identifyCommand(), model, people, "--gallery", whole, "--draw", t.TempDir()),
	} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	_, messages, err = perform(enrollCommand(), nil, teacher, people, "--gallery", fresh, "--faces", finder)
	succeeds(t, err)
	hasAll(t, messages, `no "landmarks", so faces are aligned as for ArcFace`)
}

// A student with landmarks was trained on faces, so it needs no flag.
func TestStudentOfFaces(t *testing.T) {
	student, finder := copied(t), "--face-finder="+testface.Finder(t)
	var config map[string]any
	testfile.JSON(t, read(t, filepath.Join(student, "config.json")), &config)
	config["landmarks"], config["provenance"] = testface.Landmarks(28), map[string]any{"job": "a job"}
	testfile.Write(t, filepath.Join(student, "config.json"), testfile.Marshal(t, config))
	for flag, faces := range map[string]bool{finder: true, "--faces=false": false} {
		text, _, err := perform(enrollCommand(), nil, student, portraits(t, nil), "--gallery", filepath.Join(t.TempDir(), "g"), "--json", flag)
		if err != nil || strings.Contains(text, `"faces":true`) != faces {
			t.Errorf("%s: %s, %v", flag, text, err)
		}
	}
}
