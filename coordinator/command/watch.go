package command

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"pupil/coordinator/api"
	"pupil/coordinator/run/remote"
	"pupil/internal/base/interrupt"
	"pupil/internal/base/plain"
	"pupil/internal/cli/config"
)

func watchCommand() *cobra.Command {
	var f clientFlags
	cmd := &cobra.Command{
		Use:   "watch [RUN]",
		Short: "Follow the progress of a cluster or of one run",
		Long: "Watch shows a run's progress until it ends, as one live line on a terminal and as plain lines elsewhere. Without\n" +
			"RUN, it reports on all runs and workers until it is interrupted. With --json, it prints one status per line, in\n" +
			"the format of status --json. It keeps running if the leader changes.\n\n" +
			"Exit codes with RUN: 0 the run finished, 1 it failed or was stopped, 2 usage error.",
		Example: "  coordinator watch faces-1\n  coordinator watch --json | jq -c '.runs[] | [.run, .phase, .step]'",
		Args:    atMostOne("the name of a run"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return f.use(func(c *api.Client) error {
				switch {
				case f.json:
					return watchJSON(cmd, c, args)
				case len(args) == 1:
					return follow(cmd, c, args[0], false)
				}
				return watchAll(cmd, c)
			})
		},
	}
	f.add(cmd)
	return cmd
}

// watchJSON prints each status on a line; with a run, until that is over.
func watchJSON(cmd *cobra.Command, c *api.Client, args []string) error {
	ctx, stop := interrupt.Context(cmd.Context())
	defer stop()
	e := json.NewEncoder(cmd.OutOrStdout())
	var last *api.Run
	err := c.Watch(ctx, func(s *api.Status) error {
		if len(args) == 1 {
			if last = s.Find(args[0]); last == nil {
				return config.Usagef("there is no run %s; coordinator list shows all runs", args[0])
			}
		}
		if err := e.Encode(s); err != nil {
			return err
		}
		if last != nil && last.Phase.Over() {
			return errOver
		}
		return nil
	})
	return watched(ctx.Err() != nil, err, last)
}

// watchAll reports changes, and each run's progress every few seconds.
func watchAll(cmd *cobra.Command, c *api.Client) error {
	const often = 5 * time.Second
	ctx, stop := interrupt.Context(cmd.Context())
	defer stop()
	out := cmd.OutOrStdout()
	said, shown := map[string]string{}, map[string]time.Time{}
	show := func(key, text string) {
		if said[key] != text {
			said[key] = text
			fmt.Fprintln(out, text)
		}
	}
	err := c.Watch(ctx, func(s *api.Status) error {
		show("leader", "coordinator "+s.Leader+" leads")
		show("workers", count(len(s.Workers), "worker"))
		for i := range s.Runs {
			r := &s.Runs[i]
			text := fmt.Sprintf("%s is %s", r.Run, r.Phase)
			if r.Reason != "" {
				text += ": " + plain.Line(r.Reason)
			}
			show("run "+r.Run, text)
			if remote.Extracting(r) && r.Look.ImagesPerSecond > 0 && time.Since(shown[r.Run]) > often {
				shown[r.Run] = time.Now()
				fmt.Fprintf(out, "%s  %s\n", r.Run, r.Look)
			}
			if r.ImagesPerSecond > 0 && time.Since(shown[r.Run]) > often {
				shown[r.Run] = time.Now()
				fmt.Fprintf(out, "%s  step %s  %s images/s  loss %.4f  %d workers  ETA %s\n", r.Run, remote.Position(r), rate(r), r.Loss,
					len(r.Workers), eta(r))
			}
		}
		return nil
	})
	return watched(ctx.Err() != nil, err, nil)
}

// watched is how a watch ends: an interruption by the user is not an error.
func watched(interrupted bool, err error, last *api.Run) error {
	switch {
	case interrupted:
		return nil
	case err != nil && err != errOver:
		return err
	case last != nil && last.Phase != "finished":
		return fmt.Errorf("run %s %s after step %d: %s", last.Run, last.Phase, last.Step, last.Reason)
	}
	return nil
}

func eventsCommand() *cobra.Command {
	var f clientFlags
	var more bool
	var run string
	cmd := &cobra.Command{
		Use:   "events",
		Short: "Show a cluster's recent events",
		Long: "Events shows the last 256 events: workers that joined, left or were lost (and how that was detected), each new\n" +
			"lane assignment with its reason, checkpoints, and leader changes.",
		Example: "  coordinator events --run faces-1\n  coordinator events --follow --json",
		Args:    config.Args(0, "no arguments"),
		RunE: func(cmd *cobra.Command, _ []string) error {
			return f.use(func(c *api.Client) error {
				ctx, stop := interrupt.Context(cmd.Context())
				defer stop()
				e := json.NewEncoder(cmd.OutOrStdout())
				if run != "" {
					if _, err := c.Run(ctx, run); err != nil {
						return err
					}
				}
				err := c.Events(ctx, 0, more, func(v *api.Event) error {
					if run != "" && v.Run != run {
						return nil
					}
					if f.json {
						return e.Encode(v)
					}
					about := v.Run
					if v.Worker != "" {
						about += " " + v.Worker
					}
					_, err := fmt.Fprintf(cmd.OutOrStdout(), "%s  %-24s %s\n", v.Time.Local().Format("2006-01-02 15:04:05.000"), about, plain.Line(v.Text))
					return err
				})
				return watched(ctx.Err() != nil, err, nil)
			})
		},
	}
	cmd.Flags().BoolVar(&more, "follow", false, "keep printing new events until interrupted")
	cmd.Flags().StringVar(&run, "run", "", "show only the events of this run")
	f.add(cmd)
	return cmd
}

func cancelCommand() *cobra.Command {
	var f clientFlags
	var reason string
	cmd := &cobra.Command{
		Use:   "cancel RUN",
		Short: "Stop a run after its current step, and save a checkpoint",
		Long: "Cancel stops a run. Its workers finish the current step and save a checkpoint; a queued run stops immediately.\n" +
			"To continue later, use coordinator submit --run RUN --resume.",
		Example: "  coordinator cancel faces-1 --reason \"the data is wrong\"",
		Args:    config.Args(1, "the name of a run"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return f.use(func(c *api.Client) error {
				r, err := c.Cancel(cmd.Context(), args[0], reason)
				switch {
				case err != nil:
					return err
				case f.json:
					return printJSON(cmd.OutOrStdout(), r)
				}
				_, err = fmt.Fprintf(cmd.OutOrStdout(), "%s is %s\n", r.Run, r.Phase)
				return err
			})
		},
	}
	cmd.Flags().StringVar(&reason, "reason", "cancelled by the user", "reason to record in the events")
	f.add(cmd)
	return cmd
}
