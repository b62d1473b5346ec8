package command

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"reflect"
	"strconv"
	"strings"
	"testing"

	"pupil/internal/model/gallery"
	"pupil/internal/tools/testfile"
	"pupil/worker/identity"
)

func TestEnrollAndIdentify(t *testing.T) {
	images, file := corners(t), filepath.Join(t.TempDir(), "people.gallery")
	near := filepath.Join(images, "near")

	// One identity is not enough for a threshold.
	text, _, err := perform(enrollCommand(), nil, teacher, near, "--name", "near", "--gallery", file)
	if err != nil || !strings.Contains(text, "8 images added; 8 of 1 identity in all\nno threshold") {
		t.Fatalf("%q, %v", text, err)
	}
	if err := fails(identifyCommand(), teacher, near, "--gallery", file); err == nil || !strings.Contains(err.Error(), "no threshold") {
		t.Errorf("got %v", err)
	}
	if text, _, err := perform(identifyCommand(), square(t, 3), teacher, "-", "--gallery", file, "--threshold", "0.5"); err != nil || !strings.HasPrefix(text, "-\tnear\tnear 1.0000") {
		t.Errorf("%q, %v", text, err)
	}

	// What is there stays, and is not added twice.
	text, _, err = perform(enrollCommand(), nil, teacher, images, "--gallery", file, "--json")
	var s enrolled
	if err != nil || json.Unmarshal([]byte(text), &s) != nil || s.Added != 8 || s.Present != 8 || s.Entries != 16 || s.Identities != 2 || s.Threshold == nil {
		t.Fatalf("%q, %v", text, err)
	}
	lines, messages, err := perform(identifyCommand(), nil, teacher, images, "--gallery", file, "--json")
	if err != nil || strings.Count(lines, "\n") != 16 || !strings.Contains(messages, "right: ") {
		t.Fatalf("%q, %q, %v", lines, messages, err)
	}
	var first struct {
		Label string
		gallery.Answer
	}
	if err := json.Unmarshal([]byte(lines[:strings.Index(lines, "\n")]), &first); err != nil || first.Label != "far" || len(first.Candidates) != 2 || first.Candidates[0].Identity != "far" {
		t.Errorf("%+v, %v", first, err)
	}
	noise := filepath.Join(test) // clothes are no squares
	if text, _, err := perform(identifyCommand(), nil, teacher, noise, "--gallery", file, "--threshold", "1"); err != nil || strings.Count(text, "\tunknown\t") != 1000 {
		t.Errorf("%.300q, %v", text, err)
	}

	// Another student, and damage.
	other := copied(t)
	testfile.Write(t, filepath.Join(other, "config.json"), append(read(t, filepath.Join(other, "config.json")), '\n'))
	for _, cmd := range []error{
		fails(identifyCommand(), other, images, "--gallery", file), fails(enrollCommand(), other, images, "--gallery", file),
	} {
		if cmd == nil || !strings.Contains(cmd.Error(), "created with a different model") {
			t.Errorf("got %v", cmd)
		}
	}
	data := read(t, file)
	data[len(data)-1] ^= 1
	testfile.Write(t, file, data)
	if err := fails(identifyCommand(), teacher, images, "--gallery", file); err == nil || !strings.Contains(err.Error(), "damaged") {
		t.Errorf("got %v", err)
	}
	if err := fails(enrollCommand(), teacher, images, "--gallery", file); err == nil || !strings.Contains(err.Error(), "damaged") {
		t.Errorf("got %v", err)
	}
}

func read(t testing.TB, name string) []byte {
	t.Helper()
	return testfile.Read(t, name)
}

func TestIdentifyRefuses(t *testing.T) {
	folder := t.TempDir()
	file := filepath.Join(folder, "g")
	people := filepath.Join(t.TempDir(), "people.gallery")
	if _, _, err := perform(enrollCommand(), nil, teacher, corners(t), "--gallery", people); err != nil {
		t.Fatal(err)
	}
	before := read(t, people)
	for want, err := range map[string]error{
		"--gallery is required":              fails(identifyCommand(), teacher, test),
		"--gallery is required; ":            fails(enrollCommand(), teacher, test),
		"with pupil enroll":                  fails(identifyCommand(), teacher, test, "--gallery", file),
		"have no identities":                 fails(enrollCommand(), teacher, filepath.Join(corners(t), "*", "1.png"), "--gallery", file),
		"the gallery has no bert":            fails(galleryCommand(), people, "--rename", "bert=anna"),
		"no such identity or image":          fails(galleryCommand(), people, "--rename", "near=far", "--remove", "bert"),
		"use OLD=NEW":                        fails(galleryCommand(), people, "--rename", "near"),
		"create a gallery with pupil enroll": fails(galleryCommand(), file),
		"--false-accept is 1":                fails(enrollCommand(), teacher, test, "--gallery", file, "--false-accept", "1"),
		"--top is 0":                         fails(identifyCommand(), teacher, test, "--gallery", file, "--top", "0"),
		"is a folder; give a file":           fails(enrollCommand(), teacher, test, "--gallery", folder),
		"the gallery cannot be use":          fails(identifyCommand(), teacher, test, "--gallery", "command.go"),
	} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	if !bytes.Equal(read(t, people), before) {
		t.Error("what is refused changes the gallery")
	}
	if left, err := os.ReadDir(folder); err != nil || len(left) > 0 {
		t.Errorf("failures leave %v, %v", left, err)
	}
}

// Files that are named themselves belong to whom their folder is called by.
func TestEnrollFiles(t *testing.T) {
	images, file := corners(t), filepath.Join(t.TempDir(), "people.gallery")
	near, far := filepath.Join(images, "near"), filepath.Join(images, "far")
	text, _, err := perform(enrollCommand(), nil, teacher, filepath.Join(near, "1.png"), filepath.Join(near, "2.png"), filepath.Join(far, "*.png"), "--gallery", file)
	if err != nil || !strings.Contains(text, "10 images added; 10 of 2 identities") {
		t.Errorf("%q, %v", text, err)
	}
	if text, _, err = perform(galleryCommand(), nil, file); err != nil || !strings.Contains(text, "near      2\n") {
		t.Errorf("%q, %v", text, err)
	}
}

// However many images are written at a time, the gallery is the same.
func TestEnrollByPortions(t *testing.T) {
	images, folder := corners(t), t.TempDir()
	var files []string
	for _, portion := range []int{1, 5 * 64, 1 << 26} {
		file := filepath.Join(folder, strconv.Itoa(portion))
		text, _, err := perform(enrollBy(portion), nil, teacher, images, "--gallery", file)
		if err != nil || !strings.Contains(text, "16 images added; 16 of 2 identities") {
			t.Errorf("%d values at a time: %q, %v", portion, text, err)
		}
		files = append(files, string(read(t, file)))
	}
	if files[0] != files[2] || files[1] != files[2] {
		t.Error("the galleries differ")
	}
}

// Folders are identities, also one by one; they can be listed, renamed and removed.
func TestGallery(t *testing.T) {
	images, file := corners(t), filepath.Join(t.TempDir(), "people.gallery")
	near, far := filepath.Join(images, "near"), filepath.Join(images, "far")
	if text, _, err := perform(enrollCommand(), nil, teacher, near, far, "--gallery", file); err != nil || !strings.Contains(text, "16 of 2 identities") {
		t.Fatalf("%q, %v", text, err)
	}
	for _, step := range []struct {
		args []string
		want []identity.Member
	}{
		{nil, []identity.Member{{Identity: "far", Count: 8}, {Identity: "near", Count: 8}}},
		{[]string{"--rename", "far=anna", "--remove", filepath.Join(near, "1.png")}, []identity.Member{{Identity: "anna", Count: 8}, {Identity: "near", Count: 7}}},
		{[]string{"--rename", "near=anna"}, []identity.Member{{Identity: "anna", Count: 15}}},
		{[]string{"--remove", "anna"}, []identity.Member{}},
	} {
		text, _, err := perform(galleryCommand(), nil, append(step.args, file, "--json")...)
		var got []identity.Member
		if err != nil || json.Unmarshal([]byte(text), &got) != nil || !reflect.DeepEqual(got, step.want) {
			t.Errorf("%v: %s, %v; want %+v", step.args, text, err, step.want)
		}
	}
	if text, _, err := perform(enrollCommand(), nil, teacher, images, "--gallery", file); err != nil || !strings.Contains(text, "16 of 2 identities") {
		t.Errorf("after all were removed: %q, %v", text, err)
	}
	if text, _, err := perform(galleryCommand(), nil, file, "--images"); err != nil || !strings.Contains(text, "near      8\n") || !strings.Contains(text, "1.png") {
		t.Errorf("%q, %v", text, err)
	}
}

func TestNotSure(t *testing.T) {
	a := gallery.Answer{Identity: "anna", Known: true, Candidates: []gallery.Candidate{{Identity: "anna", Cosine: 0.9}, {Identity: "bert", Cosine: 0.89}}, Unsure: true}
	if got := strings.Join(identity.Fields(a), "\t"); got != "anna\tanna 0.9000\tbert 0.8900\tnot sure" {
		t.Errorf("%q", got)
	}
}
