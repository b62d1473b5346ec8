package public_test

import (
	"testing"

	"pupil/internal/job/public"
)

func TestFlag(t *testing.T) {
	for _, c := range []struct{ name, value, want string }{
		{"best", "cascade", "--best=cascade"},
		{"min-recall", "bad=0.98", "--min-recall bad=0.98"},
		{"classes", "rose,tulip", "--classes rose,tulip"},
		{"labels", "none", "--labels none"},
		{"labels", "anna.csv", "--labels LABELS"},
		{"site", "2027", "--site SITE"},
		{"groups", "^(anna|bert)", "--groups GROUPS"},
		{"flag-of-a-later-release", "anna", "--flag-of-a-later-release FLAG_OF_A_LATER_RELEASE"},
		{"teacher", "hf://acme/net@v1", "--teacher hf://acme/net@v1"},
		{"teacher", "resnet50", "--teacher resnet50"},
		{"teacher", "anna/net", "--teacher TEACHER"},
		{"start-from", "s3://clinic/net", "--start-from START_FROM"},

		{"set", "steps=40", "--set steps=40"},
		{"set", "loss.0.weight=2", "--set loss.0.weight=2"},
		{"set", "optimizer.name=sgd", "--set optimizer.name=sgd"},
		{"set", "teacher=null", "--set teacher=null"},
		{"set", "teacher.model=hf://acme/net", "--set teacher.model=hf://acme/net"},
		{"set", "student.init=anna", "--set student.init=STUDENT_INIT"},
		{"set", "dataset.test=anna", "--set dataset.test=DATASET_TEST"},
		{"set", "dataset.sites=clinic", "--set dataset.sites=DATASET_SITES"},
		{"set", " name =anna", "--set name=NAME"},
		{"set", "teacher={model: anna}", "--set teacher=TEACHER"},
		{"set", "steps=40 # for anna", "--set steps=STEPS"},
		{"set", "views.student.crop.scale=[0.5,1]", "--set 'views.student.crop.scale=[0.5,1]'"},
	} {
		if got := public.Flag(c.name, c.value); got != c.want {
			t.Errorf("--%s %s is %s, want %s", c.name, c.value, got, c.want)
		}
	}
}

func TestTypedFlag(t *testing.T) {
	for value, want := range map[string]string{"0.5": "--x 0.5", "500kB": "--x 500kB", "true": "--x", "false": "--x=false", "anna/1": "--x X"} {
		if got := public.TypedFlag("x", value); got != want {
			t.Errorf("%s is %s, want %s", value, got, want)
		}
	}
}
