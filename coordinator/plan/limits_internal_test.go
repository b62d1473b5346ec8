package plan

import (
	"fmt"
	"strings"
	"testing"

	"pupil/internal/teach/dryrun"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testhub"
	"pupil/internal/zoo/stock"
)

// A network beyond the limits is never asked for, not even when those within them are missing.
func TestLimitsAndDownloads(t *testing.T) {
	hub := testhub.Use(t)
	m := newStages(t, Config{MaxMegabytes: 15, Integer: true})
	found := &survey{shortlist: must(m.withinLimits(&survey{}, 10))}
	if _, err := m.chooseStudent(t.Context(), m.newDraft(found)); err == nil || !strings.Contains(err.Error(), "pass it to --start-from") {
		t.Errorf("with an empty hub: %v", err)
	}

	file := testfile.Read(t, "../../deploy/examples/fashion-teacher/"+stock.Weights)
	hub.Publish(stock.SmallStudent.Name, testhub.Model{Files: map[string][]byte{stock.Weights: file}})
	if s, err := m.chooseStudent(t.Context(), m.newDraft(found)); err != nil || repository(s.start) != stock.SmallStudent.Name {
		t.Errorf("the student is %q; error: %v", repository(s.start), err)
	}
	if asked := fmt.Sprint(hub.Requests()); strings.Contains(asked, "large") || !strings.Contains(asked, "mobilenetv4") {
		t.Errorf("the hub was asked for %s", asked)
	}
}

func TestLimitsChooseTheShare(t *testing.T) {
	sketch := func(share float64) (dryrun.Student, error) {
		return dryrun.Student{Architecture: "plain8", Width: 0.125, Outputs: int(100*share + 0.5), Size: 32, Channels: 3}, nil
	}
	time := func(s dryrun.Student) (float64, error) { return float64(s.Outputs) / 10, nil }
	for want, l := range map[string]limits{
		"0.9 <nil>":                              {20, 0, time},
		"0.43 <nil>":                             {4.35, 100, time},
		"0.25 <nil>":                             {2.5, 0, time},
		"the deepest cut, to 0.25, takes 2.5 ms": {2, 0, time},
		"--max-mb 0.001 is too low":              {0, 0.001, time},
	} {
		if got := fmt.Sprint(l.largestShare(sketch, 0.25, 0.9)); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
