package timeline_test

import (
	"strings"
	"testing"

	"pupil/internal/task/classes"
	"pupil/internal/task/timeline"
)

func TestLeadingClass(t *testing.T) {
	names := map[rune]string{'e': "empty", 'f': "fox", 'd': "deer"}
	for frames, want := range map[string]string{ // capitals are unlike the training images
		"eeee":     "empty: empty at 0:00-0:01.5",
		"eeeeeffe": "fox: empty at 0:00-0:02 and 1 more; fox at 0:02.5-0:03",
		"dffDDD":   "fox: deer at 0:00; fox at 0:00.5-0:01; deer? at 0:01.5-0:02.5",
		"eeeF":     "fox?:",
		"eEeEe":    "empty:",
		"eeEEe":    "empty?:",
	} {
		line := timeline.New()
		for i, letter := range strings.ToLower(frames) {
			line.Add(float64(i)/2, classes.Prediction{Classes: []classes.Guess{{Class: names[letter], Probability: 0.9}}, None: frames[i] < 'a'})
		}
		p := line.Prediction(timeline.Background([]string{"deer", "empty", "fox"})).(classes.Prediction)
		got := p.Classes[0].Class
		if p.None {
			got += "?"
		}
		if got += ": " + line.Text(1); !strings.HasPrefix(got, want) {
			t.Errorf("%s gives %q, want %q", frames, got, want)
		}
	}
}

func TestClock(t *testing.T) {
	for seconds, want := range map[float64]string{0.04: "0:00.04", 10: "0:10", 59.999: "1:00", 3723.5: "1:02:03.5", 36000: "10:00:00"} {
		if got := timeline.Clock(seconds); got != want {
			t.Errorf("%v seconds are %s, want %s", seconds, got, want)
		}
	}
}

func TestBackground(t *testing.T) {
	classes := []string{"Empty", "helmet", "no_helmet", "no_animal", "no mask", "not_ok", "No-Fire", "not_a_cat", "no_seatbelt", "notebook"}
	if got := strings.Join(timeline.Background(classes), " "); got != "Empty no_animal No-Fire not_a_cat" {
		t.Errorf("the background classes are %s", got)
	}
}
