package newjob

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"pupil/coordinator/recipe"
	"pupil/internal/app/dryrun"
	"pupil/internal/models/stock"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testhub"
)

// steadyTime stands for a machine on which a network's time grows with its pixels.
func steadyTime(s dryrun.Student) (float64, error) {
	at128 := map[string]float64{"mobilenet_v3_large": 4, "mobilenet_v4_conv_small": 2, "mobilenet_v3_small": 1, "resnet18": 8}
	return at128[s.Architecture] * float64(s.Size*s.Size) / (128 * 128), nil
}

func TestShortlist(t *testing.T) {
	own := &recipe.Model{Architecture: "resnet18", Width: 0.25, Size: 224, Channels: 3}
	for name, c := range map[string]struct {
		Config
		start   *recipe.Model
		classes int
		want    string // the end of the choice, or of the refusal
	}{
		"ample time":       {Config{MaxMilliseconds: 10}, nil, 10, "mobilenet_v3_large at 192"},
		"too few pixels":   {Config{MaxMilliseconds: 3.5}, nil, 10, "mobilenet_v4_conv_small at 160"},
		"barely":           {Config{MaxMilliseconds: 0.57}, nil, 10, "mobilenet_v3_small at 96"},
		"both limits":      {Config{MaxMilliseconds: 4, MaxMegabytes: 11, Teacher: None}, nil, 10, "mobilenet_v4_conv_small at 160"},
		"classes count":    {Config{MaxMilliseconds: 4, MaxMegabytes: 11, Teacher: None}, nil, 500, "mobilenet_v3_small at 256"},
		"teachers count":   {Config{MaxMilliseconds: 4, MaxMegabytes: 11}, nil, 10, "mobilenet_v3_small at 256"},
		"small":            {Config{MaxMilliseconds: 4, Small: true}, nil, 10, "mobilenet_v3_small at 256"},
		"own weights":      {Config{MaxMilliseconds: 10}, own, 10, "resnet18 at 128"},
		"too fast":         {Config{MaxMilliseconds: 0.5}, nil, 10, "at 96 pixels, takes 0.57 ms per image on this machine"},
		"only in int8":     {Config{MaxMegabytes: 3}, nil, 10, "shrinks it to about 2.07 MB"},
		"not even in int8": {Config{MaxMegabytes: 1, Teacher: None}, nil, 10, "needs --max-mb 6.2"},
	} {
		all := c.candidates(nil, c.start, c.classes)
		within, err := limits{c.MaxMilliseconds, c.MaxMegabytes, steadyTime}.shortlist(all)
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprint(within[0].network.Architecture, " at ", within[0].network.Size)
		}
		if !strings.HasSuffix(got, c.want) || err != nil && !errors.Is(err, ErrUsage) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

// A network beyond the limits is never asked for, not even when those within them are missing.
func TestLimitsAndDownloads(t *testing.T) {
	hub := testhub.Use(t)
	m := newStages(t, Config{MaxMegabytes: 15})
	found := &survey{shortlist: must(m.withinLimits(&survey{}, 10))}
	if _, err := m.chooseStudent(t.Context(), found); err == nil || !strings.Contains(err.Error(), "pass it to --start-from") {
		t.Errorf("with an empty hub: %v", err)
	}

	file := testfile.Read(t, "../../deploy/examples/fashion-teacher/"+stock.Weights)
	hub.Publish(stock.SmallStudent.Name, testhub.Model{Files: map[string][]byte{stock.Weights: file}})
	if s, err := m.chooseStudent(t.Context(), found); err != nil || repository(s.start) != stock.SmallStudent.Name {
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
