package plan

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"pupil/coordinator/plan/settings"
	"pupil/internal/data/matters"
	"pupil/internal/job"
)

func TestKeptSettings(t *testing.T) {
	const (
		small = "--small=true --max-ms=2 --set=student.size=96"
		chip  = "--flash=500kB --ram=262.144kB --chip=esp32-s3 --integer=true"
		views = "--matters=orientation --set=views.student.flip=0 --set=views.student.hue=0.2 --set=teacher.size=98"
	)
	for name, c := range map[string]struct {
		old  string
		own  Config
		want string
	}{
		"all limits":         {small, Config{}, small},
		"a repeated limit":   {small, Config{Small: true}, "--max-ms=2 --set=student.size=96"},
		"another limit":      {small, Config{MaxMilliseconds: 1}, "--small=true"},
		"a lifted limit":     {small, Config{Stated: []string{"small"}}, "--max-ms=2 --set=student.size=96"},
		"now for a chip":     {small, Config{RAM: 1000}, ""},
		"a chip":             {chip, Config{}, chip},
		"a chip's other RAM": {chip, Config{RAM: 1000}, "--flash=500kB --chip=esp32-s3 --integer=true"},
		"no chip any more":   {chip, Config{Stated: []string{"integer"}}, ""},
		"small, not a chip":  {chip, Config{Small: true}, "--integer=true"},
		"views":              {views, Config{}, views},
		"a key set again":    {views, Config{Set: []string{"views.student={flip: 0.5}"}, Teacher: None}, "--matters=orientation"},
		"colour matters":     {views, Config{Matters: matters.Colour}, "--set=views.student.flip=0 --set=teacher.size=98"},
		"nothing matters":    {views, Config{Stated: []string{"matters"}}, "--set=teacher.size=98"},
		"a later release's":  {"--tiny=true --set=epochs=3", Config{}, ""},
	} {
		if got := strings.Join(c.own.compatible(strings.Fields(c.old)), " "); got != c.want {
			t.Errorf("%s: kept %q, want %q", name, got, c.want)
		}
	}

	all := settings.Flags(strings.Fields(small + " " + chip + " " + views))
	c := must(Config{Set: []string{"steps=2"}}.keeping(all, false))
	if !slices.Equal(c.limitFlags(), all.Only(settings.Limits...)) || c.RAM != 256<<10 || !c.Integer || c.Matters != matters.Orientation || c.Set[4] != "steps=2" {
		t.Errorf("the Config is %+v", c)
	}
	if c := must(Config{}.keeping(all, true)); c.limited() {
		t.Error("a network that cannot change is held to --max-ms")
	}
	if c := must(Config{Update: &Update{}}.keeping(all, false)); c.limitFlags() != nil || len(c.Set) != 4 {
		t.Errorf("an update's Config is %+v", c)
	}
	if _, err := (Config{}).keeping(settings.Flags{"--max-ms=NaN"}, false); err == nil {
		t.Error("a limit that is no number was kept")
	}
}

func TestKeptSettingsThatFail(t *testing.T) {
	kept := settings.Flags{"--max-mb=3", "--set=seed=2", "--set=loss.3.weight=2"}
	_, err := job.Decode([]byte("name: a\ndataset: {train: a}\nepochs: 1\nloss: [{name: cross_entropy}]\n"), File, kept.Values("set"))
	if got := refusedOverrides(kept, err); !slices.Equal(got, kept[2:]) {
		t.Errorf("%v blames %q", err, got)
	}
	if err := explainKept(kept, errors.New("--max-mb 3 is too low")); !strings.Contains(err.Error(), "--max-mb 0 lifts it") {
		t.Errorf("the error is %v", err)
	}
}
