package command

import (
	"bytes"
	"encoding/json"
	"image"
	"image/png"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"pupil/internal/tools/testcascade"
	"pupil/internal/tools/testdense"
	"pupil/internal/tools/testface"
	"pupil/internal/tools/testfile"
	"pupil/worker/student"
)

// answersAlike checks that package student gives the JSON of predict for a folder of images, and returns its answers.
func answersAlike(t *testing.T, folder, photos string, flags []string, options ...student.Option) []student.Answer {
	t.Helper()
	var want []map[string]any
	var files []io.Reader
	for line := range strings.Lines(printed(t, predictCommand(), append(flags, folder, photos, "--json")...)) {
		var fields map[string]any
		testfile.JSON(t, []byte(line), &fields)
		files = append(files, bytes.NewReader(testfile.Read(t, fields["name"].(string))))
		for _, own := range []string{"name", "label", "mask"} {
			delete(fields, own)
		}
		want = append(want, fields)
	}
	model, err := student.OpenFS(t.Context(), os.DirFS(folder), ".", options...)
	succeeds(t, err)
	defer model.Close()
	answers, err := model.PredictAll(t.Context(), files)
	succeeds(t, err)
	var got []map[string]any
	testfile.JSON(t, testfile.Marshal(t, answers), &got)
	if len(want) == 0 || !reflect.DeepEqual(got, want) {
		t.Fatalf("%v: a Go program gets\n%v\nbut predict prints\n%v", flags, got, want)
	}
	return answers
}

func TestGoAnswersClassesLikePredict(t *testing.T) {
	t.Parallel()
	photos := clothes(t, 0, 2, "Coat", "Pullover", "Shirt", "Bag")
	answersAlike(t, teacher, photos, nil)
	answersAlike(t, teacher, photos, []string{"--top=2", "--threshold=0.9", "--int8", "--size=32"},
		student.Top(2), student.Threshold(0.9), student.Int8(), student.Size(32))
	best, by := testcascade.Write(t, teacher, 3), map[string]bool{}
	for _, a := range answersAlike(t, best, photos, nil) {
		by[a.AnsweredBy] = true
	}
	if !by["student"] || !by["teacher"] {
		t.Errorf("the cascade's answers are by %v", by)
	}
	answersAlike(t, best, photos, []string{"--teacher-share=1"}, student.TeacherShare(1))
}

func TestGoAnswersTargetsLikePredict(t *testing.T) {
	t.Parallel()
	folder, photos := headFor(t, "tags")
	if a := answersAlike(t, folder, photos, nil)[0]; a.Label != "high" || a.Probability != a.Scores["high"] {
		t.Errorf("%+v", a)
	}
	answersAlike(t, folder, photos, []string{"--threshold=0.01"}, student.Threshold(0.01))
	folder, photos = headFor(t, "number")
	answersAlike(t, folder, photos, nil)
}

func TestGoAnswersMapsLikePredict(t *testing.T) {
	t.Parallel()
	photos := album(t, map[string][]byte{"a.png": testdense.Picture(t, 90, 70)})
	if a := answersAlike(t, testdense.Folder(t, "boxes"), photos, nil)[0]; a.Label == "" {
		t.Errorf("%+v", a)
	}
	saved := t.TempDir()
	got := answersAlike(t, testdense.Folder(t, "masks"), photos, []string{"--masks", saved})[0].Mask
	want, err := png.Decode(bytes.NewReader(testfile.Read(t, filepath.Join(saved, "a.png"))))
	succeeds(t, err)
	if got.Rect != want.Bounds() || !bytes.Equal(got.Pix, want.(*image.Paletted).Pix) {
		t.Error("the mask differs from the one that predict saves")
	}
}

func TestGoGivesTheFeaturesOfExtract(t *testing.T) {
	t.Parallel()
	finder, photo := testface.Finder(t), testface.PNG(t, testface.Draw(200, 160, testface.Face{Person: 1, X: 40, Y: 32, Cell: 8}))
	for folder, c := range map[string]struct {
		flags   []string
		options []student.Option
	}{
		teacher:                 {},
		testface.Model(t, true): {[]string{"--face-finder", finder}, []student.Option{student.FaceFinder(testfile.Read(t, finder))}},
	} {
		line, _, err := perform(extractCommand(), photo, append(c.flags, folder, "-")...)
		succeeds(t, err)
		var want struct{ Features []float32 }
		succeeds(t, json.Unmarshal([]byte(line), &want))
		model, err := student.Open(t.Context(), folder, c.options...)
		succeeds(t, err)
		got, err := model.Features(t.Context(), bytes.NewReader(photo))
		if model.Close(); err != nil || len(got) == 0 || !reflect.DeepEqual(got, want.Features) {
			t.Errorf("%s: %v, %v; extract prints %s", folder, got, err, line)
		}
	}
}
