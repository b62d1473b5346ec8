//go:build unix

package command

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"pupil/coordinator/run/chaos"
	"pupil/internal/cli/config"
	"pupil/internal/job"
)

const example = "../../deploy/examples/fashion.yaml"

// reported writes a report whose quiet run was one of the example with a number of steps.
func reported(t *testing.T, steps string) string {
	t.Helper()
	spec, err := job.Load(example, []string{"steps=" + steps})
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "soak.json")
	r := &chaos.Report{Complete: true, Quiet: chaos.Quiet{Job: spec.Digest(), Steps: spec.Steps, SHA256: "a"}}
	if err := writeReport(file, r); err != nil {
		t.Fatal(err)
	}
	return file
}

// TestChaosSteps: --fit-steps takes the steps of an earlier quiet run, and measures the pace without one.
func TestChaosSteps(t *testing.T) {
	var c chaos.Config
	if err := (chaosFlags{fit: true, quiet: reported(t, "60")}).job(t.Context(), example, &c, nil); err != nil {
		t.Fatal(err)
	}
	if c.Spec.Steps != 60 || c.Spec.Digest() != c.Quiet.Job || c.Refit != nil {
		t.Errorf("%d steps, quiet run %+v", c.Spec.Steps, c.Quiet)
	}
	c = chaos.Config{}
	if err := (chaosFlags{fit: true, set: []string{"seed=2"}}).job(t.Context(), example, &c, nil); err != nil {
		t.Fatal(err)
	}
	if spec, err := c.Refit(70); err != nil || spec.Steps != 70 || spec.Seed != 2 {
		t.Errorf("fitted to 70 steps: %+v, %v", spec, err)
	}
}

// TestChaosWrongUse: what does not fit together is reported before anything starts.
func TestChaosWrongUse(t *testing.T) {
	file := reported(t, "60")
	for want, flags := range map[string][]string{
		"is of a different job":     {"--quiet", file, "--set", "steps=61"},
		"no such file":              {"--quiet", file + ".old"},
		"would overwrite":           {"--quiet", file, "--report", file},
		"remove --set steps":        {"--fit-steps", "--set", "steps=60"},
		"--broker is \"elsewhere\"": {"--broker", "elsewhere"},
	} {
		root := &cobra.Command{Use: "coordinator"}
		root.AddCommand(chaosCommand())
		var messages strings.Builder
		root.SetErr(&messages)
		root.SetArgs(append([]string{"chaos", example}, flags...))
		if code := config.Execute(t.Context(), root, nil); code != config.ExitUsage || !strings.Contains(messages.String(), want) {
			t.Errorf("%q: exit code %d, messages %q; want %d and %q", flags, code, messages.String(), config.ExitUsage, want)
		}
	}
}
