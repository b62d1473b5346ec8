//go:build slow && !race

package plan

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"pupil/coordinator/plan/recipe"
	"pupil/internal/base/usage"
	"pupil/internal/teach/dryrun"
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
		"fewer pixels":     {Config{MaxMilliseconds: 4}, nil, 10, "mobilenet_v3_large at 128"},
		"too few pixels":   {Config{MaxMilliseconds: 3.5}, nil, 10, "mobilenet_v3_small at 224"},
		"barely":           {Config{MaxMilliseconds: 0.57}, nil, 10, "mobilenet_v3_small at 96"},
		"to be cut":        {Config{MaxMilliseconds: 10, MaxMegabytes: 4}, nil, 10, "mobilenet_v3_large at 192"},
		"in integers":      {Config{Integer: true, MaxMilliseconds: 3.5}, nil, 10, "mobilenet_v4_conv_small at 160"},
		"both limits":      {Config{Integer: true, MaxMilliseconds: 4, MaxMegabytes: 11, Teacher: None}, nil, 10, "mobilenet_v4_conv_small at 160"},
		"classes count":    {Config{Integer: true, MaxMilliseconds: 4, MaxMegabytes: 11, Teacher: None}, nil, 500, "mobilenet_v3_small at 256"},
		"teachers count":   {Config{Integer: true, MaxMilliseconds: 4, MaxMegabytes: 11}, nil, 10, "mobilenet_v3_small at 256"},
		"small":            {Config{MaxMilliseconds: 4, Small: true}, nil, 10, "mobilenet_v3_small at 256"},
		"own weights":      {Config{MaxMilliseconds: 10}, own, 10, "resnet18 at 128"},
		"too fast":         {Config{MaxMilliseconds: 0.5, MaxMegabytes: 4}, nil, 10, "at 96 pixels, takes 0.57 ms per image on this machine"},
		"only in int8":     {Config{MaxMegabytes: 2}, nil, 10, "shrinks it to about 1 MB"},
		"not even in int8": {Config{MaxMegabytes: 0.5, Teacher: None}, nil, 10, "needs --max-mb 3"},
		"whole in int8":    {Config{Integer: true, MaxMegabytes: 3}, nil, 10, "shrinks it to about 2.07 MB"},
	} {
		all := c.candidates(nil, c.start, c.classes, !c.Integer)
		within, err := limits{c.MaxMilliseconds, c.MaxMegabytes, steadyTime}.shortlist(all)
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprint(within[0].network.Architecture, " at ", within[0].network.Size)
		}
		if !strings.HasSuffix(got, c.want) || err != nil && !errors.Is(err, usage.Err) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
