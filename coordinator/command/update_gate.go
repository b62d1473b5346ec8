package command

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"pupil/coordinator/plan"
	"pupil/coordinator/plan/lineage"
	"pupil/internal/base/interrupt"
	"pupil/internal/base/plain"
	"pupil/internal/base/system"
	"pupil/internal/cli/config"
	"pupil/internal/cli/workercmd"
	"pupil/internal/data/assume"
	"pupil/internal/job/shipping"
)

// gate ships an update's student, if that passes a comparison with the model in use.
type gate struct {
	images  string // "": nothing is shipped
	maxLoss *float64
}

func (g *gate) add(flags *pflag.FlagSet) {
	flags.StringVar(&g.images, "gate", "", "labelled images on which the new student must pass pupil eval --against JOB; it is then shipped as JOB,\nwhich must be a name of pupil ship")
	config.MaxLossFlag(flags, &g.maxLoss, "with --gate")
}

// check refuses what would otherwise fail only after the training, and tells the run whether a comparison follows.
func (g *gate) check(name string, run *runFlags) error {
	run.gated = g.images != ""
	switch _, err := os.Stat(g.images); {
	case g.images == "" && g.maxLoss != nil:
		return config.Usagef("--max-loss is for --gate; add that with labelled test images, or leave it out")
	case g.images == "":
		return nil
	case err != nil:
		return config.Usagef("--gate: %w; give labelled test images on this machine", err)
	case !shipping.Is(name):
		return config.Usagef("--gate ships the new student under the old one's name, but %s is no link; run pupil ship %s live, and update live", name, system.Quote(name))
	}
	return nil
}

// pass compares the model of a finished update with the one that its name stands for, and ships it if that is the advice.
func (g *gate) pass(cmd *cobra.Command, c plan.Config, name, folder string, asJSON bool) error {
	if g.images == "" || folder == "" {
		return nil
	}
	if now := system.Resolve(name); lineage.Home(now) != now { // The name stands for a part of a run, such as its student alone.
		folder = filepath.Join(folder, filepath.Base(now))
	}
	if system.Resolve(folder) == system.Resolve(filepath.Clean(name)+shipping.Previous) {
		return fmt.Errorf("%w, since %s was shipped and taken back; to ship it again, use pupil ship", config.ErrKeep, folder)
	}
	if err := g.compare(cmd, c, name, folder, asJSON); err != nil {
		return err
	}
	s, err := shipping.Ship(folder, name)
	if err != nil {
		return err
	} else if asJSON {
		return json.NewEncoder(cmd.OutOrStdout()).Encode(s)
	}
	_, err = fmt.Fprintln(cmd.OutOrStdout(), plain.Text(s.Text()))
	return err
}

// compare runs the worker's eval, whose decision is its error.
func (g *gate) compare(cmd *cobra.Command, c plan.Config, name, folder string, asJSON bool) error {
	args := []string{"eval", "--against=" + name, "--test=" + g.images, fmt.Sprint("--json=", asJSON)}
	if g.maxLoss != nil {
		args = append(args, fmt.Sprint("--max-loss=", *g.maxLoss))
	}
	if assumed, _ := assume.Parse(c.Assume); assumed.Intended { // The flag has checked the words.
		args = append(args, "--assume=intended")
	}
	if !asJSON {
		fmt.Fprintln(cmd.OutOrStdout())
	}
	ctx, stop := interrupt.Context(cmd.Context())
	defer stop()
	note := func(text string) { fmt.Fprintln(cmd.ErrOrStderr(), text) }
	err := workercmd.Command{Binary: c.WorkerBinary, Args: append(args, "--", folder), Out: cmd.OutOrStdout(), Note: note}.Run(ctx)
	switch refusal, refused := errors.AsType[*workercmd.Refusal](err); {
	case !refused:
		return err
	case refusal.Code == config.ExitKeep:
		return config.ErrKeep
	case refusal.Code == config.ExitUnjudged:
		return config.ErrUnjudged
	}
	return fmt.Errorf("%w: %w", config.ErrUnjudged, err)
}
