package card_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/job/card"
	"pupil/internal/learn/confidence"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/net/nn"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testcascade"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/teststudent"
	"pupil/internal/zoo/origin"
	"pupil/storage"
)

// classes would be something else than text in YAML or Markdown.
var classes = []string{"no", "1e3", "a: b # c", "x | *y* `z`", "\n---\n<b>", "[é](www.example.com)", ` "\|`}

var sources = origin.Sources{
	{Role: origin.Weights, Name: "hf://acme/net", Revision: "0123abcd", Licence: "mit"},
	{Role: origin.Teacher, Name: "hf://acme/reader", Revision: "4567", Licence: "cc-by-nc-4.0"},
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// student is a model's folder.
type student struct {
	*testing.T
	path   string
	folder storage.Bucket
}

// newStudent has the classes and a card, whose score is 3 of 4.
func newStudent(t *testing.T, s origin.Sources) student {
	path, m := t.TempDir(), teststudent.Small(t, "resnet10_cifar", 3)
	folder := testbucket.Folder(t, path)
	m.Config.Classes, m.Config.Provenance = classes, &nn.Provenance{Job: "j0b", Dataset: "da7a", Weights: "e1e1", Step: 5}
	check(t, nn.SaveFolder(t.Context(), folder, m.Network, m.State, m.Config, nil))
	if s != nil {
		check(t, s.Write(t.Context(), folder, nn.WeightsFile))
	}
	measured := card.OfAnswers([]string{"no", "no", "no", "1e3"}, []string{"no", "no", "1e3", "1e3"}, classes, 1)
	measured.Milliseconds = 1.5
	must(card.Write(t.Context(), folder, card.Facts{Commands: []string{"pupil train IMAGES FOLDER --set steps=5"}, Images: 36, Own: &measured}))
	return student{t, path, folder}
}

func (s student) open() *model.Model { return must(inference.Open(s.Context(), s.path)) }

func (s student) summary() card.Summary { return must(card.Of(s.Context(), s.open())).Summary }

// says checks the card after a refresh. It must lack the texts that begin with an exclamation mark.
func (s student) says(texts ...string) {
	s.Helper()
	if must(card.Refresh(s.Context(), s.folder)) {
		s.Fatal("the card is taken for the user's")
	}
	text := string(testbucket.Read(s, s.folder, card.File))
	for _, want := range append(texts, s.summary().ID, "!"+s.path) {
		if want, lacks := strings.CutPrefix(want, "!"); strings.Contains(text, want) == lacks {
			s.Errorf("the card is wrong about %q:\n%s", want, text)
		}
	}
}

// addHead saves a head whose weights are all zero.
func (s student) addHead(faces bool, names ...string) *model.Head {
	m := s.open()
	width := m.Network.Features()
	h := &model.Head{Classes: names, Width: width, Weights: make([]float32, width*len(names)), Bias: make([]float32, len(names)), Student: m.Digest, Faces: faces}
	check(s.T, h.Save(s.Context(), s.folder, model.HeadFile))
	return h
}

func TestCardOfAStudent(t *testing.T) {
	newStudent(t, sources).says(
		"| `weights` | `hf://acme/net` | `0123abcd` |  | `mit` |", "| `teacher` | `hf://acme/reader` | `4567` |  | `cc-by-nc-4.0` |",
		"| accuracy | 75.0% | 30.1% to 95.4% |", "| `no` | 3 | 66.7% (20.8% to 93.9%) |", "| `a: b # c` | 0 | not measured |",
		"32 x 32 pixels", "1.50 ms", "36 images", "    pupil train IMAGES FOLDER --set steps=5\n", "`j0b`", "`da7a`", "`e1e1`", "!random",
	)
	newStudent(t, origin.Sources{}).says("started from random values, and it had no teacher", "!license:")
	newStudent(t, nil).says("license: unknown", "`unknown (a model of an earlier release of Pupil)`", "!random")
}

func TestCardFollowsTheHead(t *testing.T) {
	s := newStudent(t, sources)
	h := s.addHead(false, "cat", "dog")
	s.says("| `cat` | 0 | not measured |", "!75.0%", "!`no`")

	facts := must(card.Read(t.Context(), s.folder))
	facts.SetHead(h, "pupil fit-head STUDENT IMAGES", card.OfAnswers([]string{"cat", "dog"}, []string{"cat", "cat"}, h.Classes, 1))
	must(card.Write(t.Context(), s.folder, facts))
	s.says("| accuracy | 50.0% |", "--set steps=5\n    pupil fit-head STUDENT IMAGES\n")

	s.addHead(true, "Anna", "Bert")
	s.says("It has 2 classes", "!Anna", "!50.0%", "!fit-head")

	check(t, s.folder.Delete(t.Context(), model.HeadFile))
	s.says("| accuracy | 75.0% |", "!fit-head")
}

func TestOwnCardStays(t *testing.T) {
	s := newStudent(t, sources)
	file := filepath.Join(s.path, card.File)
	made := string(testfile.Read(t, file))
	for own, licences := range map[string]string{
		"":                     "cc-by-nc-4.0 mit",
		"# Ours\n":             "cc-by-nc-4.0 mit",
		made + "\nAsk Anna.\n": "cc-by-nc-4.0 mit",
		strings.Replace(made, "license: other", "license: gpl-3.0", 1): "cc-by-nc-4.0 gpl-3.0 mit",
	} {
		testfile.Write(t, file, []byte(own))
		if !must(card.Write(t.Context(), s.folder, card.Facts{})) || string(testfile.Read(t, file)) != own {
			t.Errorf("%.40q has been replaced", own)
		}
		if got := strings.Join(s.summary().Licences, " "); got != licences {
			t.Errorf("with the card %.60q, the licences are %s", own, got)
		}
	}
	check(t, os.Remove(file))
	s.says("hf://acme/net")
}

func TestIDChangesWithTheAnswers(t *testing.T) {
	s, ctx := newStudent(t, sources), t.Context()
	in := func(path string) string { return student{T: t, path: path}.summary().ID }
	if copied := testfile.Copy(t, t.TempDir(), s.path); in(copied) != in(s.path) {
		t.Error("a copy has another identifier")
	}
	rounded, resized := s.open(), s.open()
	rounded.Int8 = true
	check(t, resized.Resize(48))
	ids := []string{
		in(s.path), s.open().ID(nil), rounded.ID(nil), resized.ID(nil), s.open().ID(nil, 0.5),
		in(testcascade.Write(t, s.path, 1)), in(testcascade.Write(t, s.path, 2)),
	}
	for _, r := range []*confidence.Record{{Temperature: 2}, {Temperature: 3}, {Temperature: 3, Bias: []float64{1, 0, 0, 0, 0, 0, 0}}} {
		check(t, s.open().SaveConfidence(ctx, r))
		ids = append(ids, in(s.path))
	}
	h := s.addHead(false, "cat", "dog")
	ids = append(ids, in(s.path))
	h.Bias[0]++
	check(t, h.Save(ctx, s.folder, model.HeadFile))
	if ids = append(ids, in(s.path)); len(slices.Compact(slices.Sorted(slices.Values(ids)))) < len(ids) {
		t.Errorf("two of these models have one identifier: %v", ids)
	}
}
