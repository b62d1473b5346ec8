package command

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"pupil/internal/task/classes"
	"pupil/internal/tools/testcascade"
	"pupil/internal/tools/testfile"
	"pupil/worker/evaluation/report"
)

// printed returns a command's standard output.
func printed(t *testing.T, cmd *cobra.Command, args ...string) string {
	t.Helper()
	out, _, err := perform(cmd, nil, args...)
	succeeds(t, err)
	return out
}

// predictionsOf returns the predictions that classify prints, and how many are a cascade's teacher's.
func predictionsOf(t *testing.T, args ...string) (all []classes.Prediction, byTeacher int) {
	t.Helper()
	for line := range strings.Lines(printed(t, classifyCommand(), append(args, "--json")...)) {
		var p classes.Prediction
		testfile.JSON(t, []byte(line), &p)
		if all = append(all, p); p.AnsweredBy == "teacher" {
			byTeacher++
		}
	}
	return all, byTeacher
}

// TestCascade: each answer is the one that the student or the teacher gives alone, whatever the batch, the threads and the threshold.
func TestCascade(t *testing.T) {
	t.Parallel()
	best, photos := testcascade.Write(t, teacher, 3), clothes(t, 0, 8, "Coat", "Pullover", "Shirt", "Bag")
	alone := map[string][]classes.Prediction{}
	alone["student"], _ = predictionsOf(t, teacher, photos)
	alone["teacher"], _ = predictionsOf(t, filepath.Join(best, "teacher"), photos)
	var passed []int
	for _, flags := range [][]string{{"--teacher-share=0"}, {"--teacher-share=0.1"}, {}, {"--batch=5", "--threads=3"}, {"--teacher-share=1"}} {
		all, byTeacher := predictionsOf(t, append(flags, best, photos)...)
		for i, p := range all {
			if want := alone[p.AnsweredBy]; want == nil || !reflect.DeepEqual(p.Classes, want[i].Classes) {
				t.Fatalf("%v: image %d has %+v", flags, i, p)
			}
		}
		passed = append(passed, byTeacher)
	}
	if passed[0] != 0 || passed[1] >= passed[2] || passed[2] != passed[3] || passed[3] == 32 || passed[4] != 32 {
		t.Errorf("the teacher answered %v of 32 images", passed)
	}
	predictSays(t, fmt.Sprintf("the teacher answered %d of 32 images", passed[2]), best, photos)
}

// TestEvalScoresTheCascade: the own classifier's accuracy is that of the answers.
func TestEvalScoresTheCascade(t *testing.T) {
	t.Parallel()
	best := testcascade.Write(t, teacher, 3)
	var config struct{ Classes []string }
	testfile.JSON(t, read(t, filepath.Join(teacher, "config.json")), &config)
	photos, right := clothes(t, 0, 3, config.Classes...), 0
	for line := range strings.Lines(printed(t, classifyCommand(), best, photos, "--json")) {
		var answer struct {
			Label string
			classes.Prediction
		}
		if succeeds(t, json.Unmarshal([]byte(line), &answer)); answer.Label == answer.Classes[0].Class {
			right++
		}
	}
	accuracy := func(flags ...string) float64 {
		var r report.Report
		testfile.JSON(t, []byte(printed(t, evalCommand(), append(flags, best, "--train", clothes(t, 3, 3, config.Classes...), "--test", photos, "--json", "--corruptions=false")...)), &r)
		return r.Networks[0].Measures.Own.Top1
	}
	if got, alone := accuracy(), accuracy("--teacher-share=0"); got != float64(right)/30 || alone <= got {
		t.Errorf("the cascade has %v and its student %v, but %d of 30 answers are right", got, alone, right)
	}
}

func TestBrokenCascades(t *testing.T) {
	t.Parallel()
	photos := corners(t)
	grow := func(file string) error { return os.WriteFile(file, append(read(t, file), ' '), 0o644) }
	for _, c := range []struct {
		file   string
		change func(string) error
		want   string
	}{
		{"teacher", os.RemoveAll, "the teacher is missing"},
		{"teacher/head.safetensors", os.Remove, "the teacher is missing"},
		{"teacher/config.json", grow, "the teacher has changed"},
		{"teacher/model.safetensors", func(file string) error { return os.Truncate(file, 100) }, "the teacher is damaged"},
		{"config.json", grow, "the student has changed"},
		{"cascade.json", func(file string) error { return os.WriteFile(file, []byte(`{"version":1}`), 0o644) }, "both networks' digests"},
	} {
		best := testcascade.Write(t, teacher, 3)
		succeeds(t, c.change(filepath.Join(best, c.file)))
		failsWith(t, fails(classifyCommand(), best, photos), c.want)
	}
	best := testcascade.Write(t, teacher, 3)
	failsWith(t, fails(classifyCommand(), best, photos, "--teacher-share=2"), "must be 0 to 1")
	failsWith(t, fails(classifyCommand(), best, photos, "--explain", t.TempDir()), "cascade's teacher")
	failsWith(t, fails(classifyCommand(), teacher, photos, "--teacher-share=0.5"), "is for a cascade")
}
