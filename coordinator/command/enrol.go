package command

import (
	"errors"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"pupil/coordinator/serve"
	"pupil/internal/cli/config"
)

// inheritedFlags must hold whichever coordinator leads, so an invited one takes them over.
var inheritedFlags = []string{
	"allow-storage", "anonymous-viewer", "data-plane", "election-timeout", "keep-runs", "keep-runs-for", "max-upload", "worker-backoff",
	"worker-timeout", openBrokerFlag,
}

// recall completes the flags from the data folder, and from the cluster that has invited this coordinator.
func (f *serveFlags) recall(cmd *cobra.Command, c *serve.Config) error {
	flags := cmd.Flags()
	f.ChoseID, f.ChoseListen, f.ChoseRaft = flags.Changed("id"), flags.Changed("listen"), flags.Changed("raft")
	if f.invite.Given() {
		f.Invitation = f.invite.Read
	}
	if err := f.Recall(cmd.Context(), c); err != nil {
		return err
	}
	if err := f.inherit(flags, c); err != nil {
		return err
	}
	c.Inherited = map[string][]string{}
	for _, name := range inheritedFlags {
		if list, ok := flags.Lookup(name).Value.(pflag.SliceValue); ok && flags.Changed(name) {
			c.Inherited[name] = list.GetSlice()
		} else if flags.Changed(name) {
			c.Inherited[name] = []string{flags.Lookup(name).Value.String()}
		}
	}
	return nil
}

// inherit sets the flags that were not given to the cluster's values, and those of its secrets in any case.
func (f *serveFlags) inherit(flags *pflag.FlagSet, c *serve.Config) error {
	secrets, settings, err := f.Inherited(c)
	errs := []error{err}
	for name, file := range secrets {
		errs = append(errs, flags.Set(name, file))
	}
	for _, name := range inheritedFlags {
		if flags.Changed(name) {
			continue
		}
		for _, value := range settings[name] {
			errs = append(errs, flags.Set(name, value))
		}
	}
	return config.Usage(errors.Join(errs...))
}
