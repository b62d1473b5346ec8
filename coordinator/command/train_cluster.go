package command

import (
	"github.com/spf13/cobra"

	"pupil/coordinator/api"
	"pupil/coordinator/plan"
	"pupil/coordinator/run/remote"
	"pupil/internal/base/interrupt"
	"pupil/internal/base/plain"
	"pupil/internal/cli/config"
	"pupil/internal/evaluate"
)

// trainOnCluster is `train --for-cluster`, and that of update.
func (f *trainFlags) trainOnCluster(cmd *cobra.Command, c plan.Config) error {
	if f.run.page != "" {
		return config.Usagef("--page is for runs on this machine; a cluster has its own dashboard, at the coordinator's address")
	}
	ctx, stop := interrupt.Context(cmd.Context())
	defer stop()
	t, err := remote.OpenTraining(remote.TrainingOptions{Job: c, Flags: choices(cmd), Overrides: f.run.set, Run: f.name, Make: func(c plan.Config) (*plan.Result, error) {
		defer f.planned()
		f.machine.workers = f.run.workers
		if err := f.machine.fill(cmd, &c); err != nil {
			return nil, err
		}
		return f.run.console.makeJob(cmd, c, func(made *plan.Result) string {
			where, _ := f.machine.advice(made, c)
			return where
		})
	}})
	if err != nil {
		return err
	}
	defer t.Close()
	var s *evaluate.Summary
	err = f.machine.client.use(func(client *api.Client) (err error) {
		there := remoteOf(cmd, client)
		there.Notice, there.Display = func(text string) { f.run.console.notice(plain.Line(text)) }, f.run.console.display
		there.Priority = priorityOf(cmd)
		if f.keepCancelled {
			there.Cancelled = config.ErrCancelled
		}
		s, err = t.Complete(ctx, there)
		return err
	})
	if t.Made() != nil { // else the folder is to stay empty
		defer f.run.console.save()
	}
	if err != nil {
		return err
	}
	if f.run.made = t.Made(); f.run.made != nil {
		defer printFallback(cmd.ErrOrStderr(), f.run.made)
	}
	return f.run.conclude(cmd.OutOrStdout(), t.LocalJob(), s, nil)
}
