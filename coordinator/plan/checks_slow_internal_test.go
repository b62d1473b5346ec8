//go:build slow && !race

package plan

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/base/usage"
	"pupil/internal/data/matters"
	"pupil/internal/job"
	"pupil/internal/tools/testfile"
	"pupil/internal/zoo/stock"
)

// TestFlagsAgainstTheFinishedPlan: a flag that the job cannot honour is refused, or warned of, before the first step. Nothing is said of one that it honours.
func TestFlagsAgainstTheFinishedPlan(t *testing.T) {
	root := writeInputs(t)
	publishStock(t)
	cacheDetector(t)
	t.Chdir(root)
	for i := range 42 { // each class is three images, in many copies
		for _, class := range []string{"cat", "dog"} {
			testfile.Write(t, fmt.Sprintf("copies/%s/%d.pgm", class, i), testfile.Read(t, fmt.Sprintf("classes/%s/%d.pgm", class, i%3)))
		}
	}
	const cascade, teacher, auto = job.BestCascade, job.BestTeacher, job.BestAuto
	for name, c := range map[string]struct {
		Config
		refused bool
		said    string // "": no warning names a flag
	}{
		"a cascade of few images":        {Config{Best: cascade}, true, "there are 10; use --hold-out 0.4"},
		"that advice":                    {Config{Best: cascade, HoldOut: 0.4}, false, ""},
		"a cascade of very few":          {Config{Pictures: "few", Best: cascade}, true, "add images, or use --best=teacher"},
		"its advice":                     {Config{Pictures: "few", Best: teacher}, false, ""},
		"a cascade by --set":             {Config{Set: []string{"evaluate.best=cascade"}}, true, "takes 20 held-out images"},
		"a cascade without a hold-out":   {Config{Best: cascade, HoldOut: -1}, true, "there are 0"},
		"a cascade with a small val":     {Config{Pictures: "splits", Best: cascade}, true, "there are 6; add images"},
		"a cascade of unlabelled images": {Config{Pictures: "few", Unlabelled: "large", Best: cascade}, false, ""},
		"a cascade of tags":              {Config{Pictures: "heap", Labels: "tags.csv", Task: "tags", Best: cascade}, true, "only classes have one"},
		"the best of tags":               {Config{Pictures: "heap", Labels: "tags.csv", Task: "tags", Best: auto}, false, ""},
		"the best of few images":         {Config{Best: auto}, false, "--best cannot choose a cascade"},
		"no teacher to deliver":          {Config{Best: teacher, Teacher: None}, true, "fits no head"},
		"an extractor's teacher":         {Config{Pictures: "heap", Best: teacher}, true, "fits no head"},
		"a file to deliver":              {Config{Pictures: "few", Teacher: "few.npy", Best: teacher}, true, "a file of features"},
		"the best beside a file":         {Config{Pictures: "few", Teacher: "few.npy", Best: auto}, false, "--best cannot choose the teacher or a cascade"},
		"a hold-out of copies":           {Config{Pictures: "copies", HoldOut: 0.15, Teacher: None}, false, "--hold-out 0.15 holds out 28 of 84 images, not 13"},
		"a hold-out without labels":      {Config{Pictures: "heap", Classes: []string{"cat", "dog"}, HoldOut: 0.2}, false, "--hold-out 0.2 holds out no image"},
		"a hold-out beside a test split": {Config{Pictures: "splits", HoldOut: 0.2}, false, "--hold-out has no effect"},
		"a teacher for annotated masks":  {Config{Pictures: "old/masks/test", Teacher: stock.DINOv2.Address()}, false, "--teacher has no effect"},
		"names that nobody reads":        {Config{About: "pets", Teacher: stock.DINOv2.Address()}, false, "--about has no effect"},
		"more pixels than the time":      {Config{MaxMilliseconds: 1e6, Start: "resnet20", Set: []string{"student.size=400"}}, false, "400 pixels, but its limits allow only 320"},
		"integers turned off":            {Config{Integer: true, Set: []string{"student.integer=0"}}, false, "not trained for integers"},
		"flips turned on":                {Config{Matters: matters.Orientation, Set: []string{"views.student.flip=0.5"}}, false, "the views that --set asks for"},
		"close-ups turned off":           {Config{Pictures: "boxes", For: Frigate, Set: []string{"views.close_up=0"}}, false, "--for frigate has no effect"},
	} {
		t.Run(name, func(t *testing.T) {
			if c.Folder = filepath.Join("jobs", name); c.Pictures == "" {
				c.Pictures = "classes"
			}
			s := &script{t: t, cache: map[string]bool{}}
			made, err := s.plan(train(10, c.Config))
			said := fmt.Sprint(err)
			if err == nil {
				said = strings.Join(made.Warnings, "\n")
			}
			_, missing := os.Stat(c.Folder)
			if errors.Is(err, usage.Err) != c.refused || (missing != nil) != c.refused || !strings.Contains(said, c.said) || c.said == "" && strings.Contains(said, "--") {
				t.Errorf("error %v, and it says: %s", err, said)
			}
		})
	}

	t.Run("the result has the overrides", func(t *testing.T) {
		s := &script{t: t, cache: map[string]bool{}}
		if made := must(s.plan(train(10, Config{Pictures: "classes", Folder: "jobs/a", Set: []string{"dataset.refit=true"}}))); !made.Refit || made.HeldOut != 10 {
			t.Errorf("with a refit: %+v", made)
		}
		if made := must(s.plan(train(10, Config{Pictures: "splits", Folder: "jobs/b", Set: []string{"dataset.validation="}}))); made.Validation != 0 {
			t.Errorf("without a validation set: %+v", made)
		}
	})
}
