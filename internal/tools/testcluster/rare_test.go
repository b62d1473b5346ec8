//go:build training

package testcluster_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"pupil/internal/tools/testcluster"
)

// TestRareClasses: a skewed job gives the same student with one worker or two, and is judged by its mean recall. The student names the rare classes less often
// under the labels' prior, in float32 and in integers.
func TestRareClasses(t *testing.T) {
	t.Parallel()
	u, teacher := updater{t, clothes(t, 60)}, filepath.Join(testcluster.Root(), "deploy", "examples", "fashion-teacher")
	for class := range 5 {
		files, err := os.ReadDir(u.path(fmt.Sprint("few/train/", class)))
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range files[4+class:] {
			u.move(fmt.Sprintf("few/train/%d/%s", class, f.Name()), fmt.Sprintf("spare/%d-%s", class, f.Name()))
		}
	}
	u.do("init few/train job --minutes 30 --start-from none --teacher " + teacher)
	run := func(workers int) updated {
		return u.do(fmt.Sprintf("run job/job.yaml --set epochs=8 --set student.architecture=plain8 --set student.width=0.25 --workers %d --storage run%[1]d", workers))
	}
	one, two := run(1), run(2)
	if c := one.Classifier; one.WeightsSHA256 != two.WeightsSHA256 || !c.MeanLeads() || !c.Range.MeanRecall || len(c.ByClass.Rare) != 5 {
		t.Fatalf("weights %.16s and %.16s; %+v", one.WeightsSHA256, two.WeightsSHA256, c)
	}
	expect(t, one.Verdict.Text(), `Too rare to measure: .*0 \(none held out\)`)

	u.do("train few/train chip --integer --teacher none --start-from none --minutes 0.3 --set steps=60")
	for _, model := range []string{"run1", "chip"} {
		rare := func(flags string) int {
			answers := worker(t, append([]string{"predict", u.path(model), u.path("spare"), "--top=1"}, strings.Fields(flags)...)...)
			return len(regexp.MustCompile(`\t[0-4] `).FindAllString(answers, -1))
		}
		if alike, frequent := rare(""), rare("--prior=labels"); alike <= frequent {
			t.Errorf("%s names a rare class %d times by default, and %d times under the labels' prior", model, alike, frequent)
		}
	}
}
