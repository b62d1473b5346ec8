//go:build slow && !race

package plan

import (
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/data/splitname"
	"pupil/internal/job/learned"
	"pupil/internal/net/nn"
	"pupil/internal/tools/testfile"
)

func TestOwnTeacherIsFollowedAsItDeserves(t *testing.T) {
	const good, clothes = "../../deploy/examples/fashion-teacher", "../../deploy/examples/fashion-mnist/test"
	edited := func(change func(c *nn.ModelConfig)) string {
		folder := testfile.Copy(t, t.TempDir(), good)
		var c nn.ModelConfig
		testfile.JSON(t, testfile.Read(t, filepath.Join(folder, nn.ConfigFile)), &c)
		change(&c)
		testfile.Write(t, filepath.Join(folder, nn.ConfigFile), testfile.Marshal(t, c))
		return folder
	}
	misnamed := edited(func(c *nn.ModelConfig) { c.Classes = append(c.Classes[1:], c.Classes[0]) })
	nameless := edited(func(c *nn.ModelConfig) { c.Classes = nil })
	blind := edited(func(c *nn.ModelConfig) { c.Normalize.Std = []float64{1e6} })
	deep := writeStudent(t, t.TempDir(), "resnet10", 32)
	for name, c := range map[string]struct {
		teacher, start      string
		stored, trusted     bool
		examined, dismissed bool
		said                string
	}{
		"good":                  {teacher: good, start: deep, stored: true, trusted: true, examined: true, said: "held-out images"},
		"with wrong answers":    {teacher: misnamed, start: deep, stored: true, examined: true, said: "classifier is bad"},
		"without names":         {teacher: nameless, start: deep, stored: true, examined: true},
		"with useless features": {teacher: blind, start: deep, dismissed: true, said: "training on the labels only"},
		"good, in every step":   {teacher: good, start: None, trusted: true, said: "held-out images"},
		"bad, in every step":    {teacher: misnamed, start: None, said: "classifier is bad"},
	} {
		t.Run(name, func(t *testing.T) {
			m := packed(t, Config{Name: "clothes", Pictures: clothes, Teacher: c.teacher, Start: c.start, Minutes: 10, Inclusive: true})
			s := m.selector()
			m.d.student = must(m.chooseStudent(t.Context(), m.d))
			m.d.views.Side = 28
			m.d.teacher = must(s.choose(t.Context(), m.d))
			got := must(s.teach(t.Context(), m.d))
			w := m.d.with(got).requirements()
			if w.Stored() != c.stored || w.Expert != c.trusted || (got.exam != nil) != c.examined || (w.Teacher == nil) != c.dismissed || w.Weak || w.OwnHead != (c.stored && c.trusted) ||
				!strings.Contains(m.said(), c.said) {
				t.Errorf("%+v\n%s", got, m.said())
			}
		})
	}
}

// The images that a teacher has learned would flatter it, and the user's own test split must decide nothing.
func TestExamTakesOnlyNewImages(t *testing.T) {
	folders := map[string][2]int{"train/rose": {0, 10}, "train/tulip": {10, 20}, "test/rose": {20, 23}, "test/tulip": {23, 26}}
	if m := packed(t, Config{Pictures: album(t, folders)}); must(m.selector().chooseExam(t.Context(), m.d)).Held != nil {
		t.Error("the test split scores the teacher")
	}
	folders["val/rose"], folders["val/tulip"] = [2]int{30, 33}, [2]int{33, 36}
	images := album(t, folders)
	known := packed(t, Config{Pictures: images}).sums(splitname.Validation)[:4]
	m := packed(t, Config{Name: "flowers", Pictures: images, Teacher: studentWith(t, t.TempDir(), learned.History{Images: learned.NewImages(known)})})
	if g := must(m.selector().grade(t.Context(), m.d, must(m.selector().chooseExam(t.Context(), m.d)))); !g.Held || g.Images != 2 {
		t.Errorf("%+v", g)
	}
}
