package job_test

import (
	"strings"
	"testing"
)

// TestAsPeopleTypeIt: each spelling is the same job.
func TestAsPeopleTypeIt(t *testing.T) {
	const clean = "name: Blüten\ndataset:\n  train: a\nsteps: 20\noptimizer:\n  learning_rate: 0.25\nevaluate:\n  baselines: false\n"
	want := decode(t, clean).Digest()
	for _, change := range [][2]string{
		{"ü", "u\u0308"},
		{"20", `"20"`},
		{"0.25", "'0.25'"},
		{"0.25", "0,25"},
		{"false", `"false"`},
		{"false", "no"},
		{"false", "Off"},
		{"name", "\ufeffname"},
	} {
		if s := decode(t, strings.ReplaceAll(clean, change[0], change[1])); s.Digest() != want || s.Name != "Blüten" {
			t.Errorf("%q as %q: another job, %q", change[0], change[1], s.Name)
		}
	}
}

func TestSlug(t *testing.T) {
	for name, want := range map[string]string{"a_b-1.2": "a_b-1.2", "Blüten": "Bluten", "Große Łódź": "Grosse-Lodz", "花": "job", "花.2": "2"} {
		if got := decode(t, "name: "+name+"\ndataset: {train: a}\nsteps: 1").Slug(); got != want {
			t.Errorf("%s: %q, want %q", name, got, want)
		}
	}
}
