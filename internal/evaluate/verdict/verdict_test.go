package verdict_test

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"pupil/internal/evaluate/verdict"
	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/internal/learn/confidence"
)

// spec is a job with defaults.
func spec(t testing.TB, overrides ...string) *job.Spec {
	t.Helper()
	s, err := job.Decode([]byte("name: a\ndataset: {train: a}\nepochs: 10\nstudent: {width: 0.25}\n"), "job.yaml", overrides)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestMargin(t *testing.T) {
	// Wilson's interval of 10 of 20 is 0.299 to 0.701, that of 0 of 10 is 0 to 0.278.
	for _, c := range []struct {
		share float64
		n     int
		want  float64
	}{{0.5, 20, 0.2007}, {0, 10, 0.1388}, {0.9, 10000, 0.00588}} {
		if got := confidence.Margin(c.share, c.n); math.Abs(got-c.want) > 1e-4 {
			t.Errorf("%v of %d: %v, want %v", c.share, c.n, got, c.want)
		}
	}
}

func TestStates(t *testing.T) {
	for name, c := range map[string]struct {
		accuracy, training, untrained, teacher *float64
		images                                 int
		state                                  string
		says, next                             string
	}{
		"no test":         {nil, nil, nil, nil, 0, wire.StateUnknown, "is unknown", "dataset.test"},
		"as guessing":     {new(0.12), new(0.1), nil, nil, 500, wire.StateFailed, "about as good as guessing (10%)", "optimizer.learning_rate=0.0001"},
		"better by some":  {new(0.292), new(0.35), new(0.29), nil, 120, wire.StateLearning, "better than guessing (10%)", "--set epochs=20"},
		"worse":           {new(0.4), new(0.5), new(0.6), nil, 500, wire.StateFailed, "worse than the same network before training (60%)", "learning_rate"},
		"memorised":       {new(0.6), new(0.99), new(0.3), nil, 500, wire.StateOverfitting, "gets 99%", "views.student.flip"},
		"still learning":  {new(0.6), new(0.65), new(0.3), nil, 500, wire.StateLearning, "is only 65%", "--set epochs=20"},
		"far from both":   {new(0.5), new(0.68), new(0.3), nil, 500, wire.StateLearning, "is only 68%", "--set epochs=20"},
		"perhaps behind":  {new(0.86), new(0.92), new(0.3), new(0.9), 100, wire.StateSettled, "not clearly worse than its teacher (90%)", "Add images"},
		"behind teacher":  {new(0.6), new(0.65), new(0.3), new(0.9), 500, wire.StateLearning, "worse than its teacher (90%)", "--set epochs=20"},
		"like teacher":    {new(0.9), new(0.92), new(0.3), new(0.91), 500, wire.StateSettled, "about as good as its teacher (91%)", "Add images"},
		"few test images": {new(0.9), new(0.99), new(0.8), nil, 20, wire.StateSettled, "± 14 points", "Hold out more images"},
	} {
		f := verdict.Figures{Spec: spec(t), Classifier: wire.Classifier{
			Images: c.images, Accuracy: c.accuracy, Training: c.training, Untrained: c.untrained, Teacher: c.teacher,
		}}
		if c.accuracy != nil {
			f.Classifier.Guessing, f.Classifier.Margin = new(0.1), confidence.Margin(*c.accuracy, c.images)
		}
		v := verdict.Of(f)
		if v.State != c.state || !strings.Contains(strings.Join(v.Findings, "\n"), c.says) || !strings.Contains(strings.Join(v.Next, "\n"), c.next) {
			t.Errorf("%s: %s\n%s", name, v.State, v.Text())
		}
	}
}

// A teacher that knows the classes can teach its answers, which helps more than its features (docs/troubleshooting.md).
func TestTeacherIsUsed(t *testing.T) {
	s, err := job.Decode([]byte("name: a\ndataset: {train: a}\nepochs: 10\nteacher: {model: b}\n"), "job.yaml", nil)
	if err != nil {
		t.Fatal(err)
	}
	f := verdict.Figures{Spec: s, Taught: true, Classifier: wire.Classifier{Images: 500, Accuracy: new(0.3), Guessing: new(0.1), Teacher: new(0.9)}}
	first := verdict.Of(f).Next[0]
	_, override, _ := strings.Cut(first, "--set ")
	s, err = job.Decode([]byte("name: a\ndataset: {train: a}\nepochs: 10\nteacher: {model: b}\n"), "job.yaml", []string{strings.Trim(override, "'")})
	if err != nil || !s.Uses(job.FeaturesLogits) {
		t.Fatalf("%s: %v", first, err)
	}
	f.Spec = s
	if next := verdict.Of(f).Next[0]; next == first {
		t.Errorf("a job that does so already is told: %s", next)
	}
}

// Each state advises its own key, and every advised setting is valid and changes the job.
func TestAdviceIsTaken(t *testing.T) {
	s := spec(t)
	for key, c := range map[string]wire.Classifier{
		"optimizer.learning_rate": {Accuracy: new(0.1), Training: new(0.2)},
		"epochs":                  {Accuracy: new(0.6), Training: new(0.65)},
		"views.student.flip":      {Accuracy: new(0.6), Training: new(0.99)},
	} {
		c.Images, c.Guessing = 500, new(0.1)
		next := verdict.Of(verdict.Figures{Spec: s, Classifier: c}).Next
		if !strings.Contains(strings.Join(next, "\n"), "--set "+key+"=") {
			t.Errorf("%s is not advised in %q", key, next)
		}
		for _, advice := range next {
			var overrides []string
			for _, part := range strings.Split(advice, "--set ")[1:] {
				overrides = append(overrides, strings.Trim(strings.TrimSpace(part), "'"))
			}
			if overrides != nil && spec(t, overrides...).Digest() == s.Digest() {
				t.Errorf("%q changes nothing", advice)
			}
		}
	}
}

// Names of classes are a user's text: a terminal must not obey them.
func TestNamesArePlain(t *testing.T) {
	f := verdict.Figures{
		Spec: spec(t), Missing: []string{"b\x1b[2Jad"}, Known: 1,
		Classifier: wire.Classifier{Images: 10, Accuracy: new(0.5), Guessing: new(0.1)},
		Confused:   []wire.Confusion{{Class: "Käse", TakenFor: "a\nb", Images: 1, Of: 2}},
	}
	text := verdict.Of(f).Text()
	if strings.Contains(text, "\x1b") || strings.Contains(text, "a\nb") || !strings.Contains(text, "Käse for a\ufffdb (1 of 2)") ||
		!strings.Contains(text, "1 of the held-out images is also among") {
		t.Error(text)
	}
}

func ExampleOf() {
	accuracy, training, guessing := 0.6, 0.99, 0.2
	s, err := job.Decode([]byte("name: a\ndataset: {train: a}\nepochs: 10\nstudent: {init: b}\nteacher: {model: c}\n"), "job.yaml", nil)
	if err != nil {
		fmt.Println(err)
		return
	}
	v := verdict.Of(verdict.Figures{Spec: s, Classifier: wire.Classifier{
		Images: 2000, Accuracy: &accuracy, Margin: confidence.Margin(accuracy, 2000), Training: &training, Guessing: &guessing,
	}})
	fmt.Println(v.State)
	fmt.Println(v.Findings[0])
	fmt.Println(v.Findings[1])
	// Output:
	// overfitting
	// On 2000 images that it was not trained on, the student's accuracy is 60% (± 3 points).
	// That is better than guessing (20%).
}

// What a student without views of its own is told to change is the teacher's, unless that changes already.
func TestAdviceOnViews(t *testing.T) {
	for _, c := range []struct{ overrides, want string }{
		{"", "views.student.crop"},
		{"student.size=32", "views.student.shift"},
		{"views.student.shift=0.1", ""},
		{"teacher.model=b views.policy=same", "views.teacher.flip"},
		{"teacher.model=b views.policy=same views.teacher.shift=0.1", ""},
		{"teacher.model=b views.policy=nested views.teacher.flip=0.5", ""},
	} {
		s, err := job.Decode([]byte("name: a\ndataset: {train: a}\nepochs: 10\n"), "job.yaml", strings.Fields(c.overrides))
		if err != nil {
			t.Fatal(err)
		}
		next := strings.Join(verdict.Of(verdict.Figures{Spec: s, Classifier: wire.Classifier{
			Images: 500, Accuracy: new(0.6), Training: new(0.99), Guessing: new(0.1),
		}}).Next, "\n")
		if c.want == "" && strings.Contains(next, "more augmentation") || !strings.Contains(next, c.want) {
			t.Errorf("%q: %s", c.overrides, next)
		}
	}
}

func TestAdviceOnTeacher(t *testing.T) {
	const file = "name: a\ndataset: {train: a}\nepochs: 10\nteacher: {model: b}\nloss: [{name: cross_entropy}, {name: prior_mutual_information}]\n"
	for _, c := range []struct {
		teacher         float64
		taught          bool
		overrides, want string
	}{
		{0.9, true, "", "--set loss.1.weight=10"},
		{0.9, true, "loss.1.weight=10", ""},
		{0.9, true, "views.policy=same", "closely: --set loss.1.weight=10 --set loss.1.features=map"},
		{0.9, true, "views.policy=same loss.1.weight=10", "closely: --set loss.1.features=map"},
		{0.9, true, "views.policy=same loss.1.weight=10 loss.1.features=map", ""},
		{0.9, true, "views.policy=same loss.1.weight=10 student.projection=false", ""},
		{0.9, true, "views.policy=same views.repeat=4", "--set epochs=20 --set views.repeat=8"},
		{0.9, false, "", ""},
		{0.8, true, "", ""},
		{0.8, true, "loss.1.weight=10", "equal weight: --set loss.1.weight=1"},
		{0.7, true, "", "without this teacher"},
	} {
		s, err := job.Decode([]byte(file), "job.yaml", strings.Fields(c.overrides))
		if err != nil {
			t.Fatal(err)
		}
		next := strings.Join(verdict.Of(verdict.Figures{Spec: s, Taught: c.taught, Classifier: wire.Classifier{
			Images: 2000, Accuracy: new(0.8), Guessing: new(0.1), Teacher: &c.teacher,
		}}).Next, "\n")
		if c.want == "" && strings.Contains(next, "teacher") || !strings.Contains(next, c.want) {
			t.Errorf("%+v: %s", c, next)
		}
	}
}

func TestNoAdviceOnceCaughtUp(t *testing.T) {
	s, err := job.Decode([]byte("name: a\ndataset: {train: a}\nteacher: {model: b}\nstudent: {architecture: plain8, width: 0.125}\nepochs: 10\n"), "job.yaml", nil)
	if err != nil {
		t.Fatal(err)
	}
	c := wire.Classifier{Images: 1000, Accuracy: new(0.92), Guessing: new(0.1), Teacher: new(0.93)}
	for _, taught := range []bool{true, false} {
		if next := verdict.Of(verdict.Figures{Spec: s, Taught: taught, Classifier: c}).Next; (len(next) == 0) != taught {
			t.Errorf("the teacher knows the classes: %t; advice: %q", taught, next)
		}
	}
}

func TestAdviceOnFirstWeights(t *testing.T) {
	for overrides, want := range map[string]bool{"": true, "student.identity_init=true": false, "student.init=b": false, "student.architecture=plain8": false} {
		s, err := job.Decode([]byte("name: a\ndataset: {train: a}\nepochs: 10\n"), "job.yaml", strings.Fields(overrides))
		if err != nil {
			t.Fatal(err)
		}
		next := verdict.Of(verdict.Figures{Spec: s, Classifier: wire.Classifier{Images: 500, Accuracy: new(0.6), Guessing: new(0.1)}}).Next
		if strings.Contains(strings.Join(next, "\n"), "identity_init") != want {
			t.Errorf("%q: %q", overrides, next)
		}
	}
}
