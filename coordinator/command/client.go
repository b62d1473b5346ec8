package command

import (
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"pupil/coordinator/api"
	"pupil/coordinator/run/local"
	"pupil/coordinator/run/profile"
	"pupil/coordinator/run/remote"
	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
	"pupil/internal/cli/config"
	"pupil/internal/task"
)

// clientFlags say how a command reaches a cluster.
type clientFlags struct {
	profile.Options
	json  bool
	given func(flag string) bool
}

func (f *clientFlags) add(cmd *cobra.Command) {
	f.addReach(cmd)
	cmd.Flags().BoolVar(&f.json, "json", false, "print JSON on standard output; everything else goes to standard error")
}

// addReach adds the flags that say where the cluster is.
func (f *clientFlags) addReach(cmd *cobra.Command) {
	flags := cmd.Flags()
	f.given = flags.Changed
	flags.StringSliceVar(&f.Addresses, "coordinator", []string{"http://127.0.0.1:7070"},
		"coordinator address, http(s)://host:port; a comma-separated list is tried in order. Unless a coordinator\n"+
			"responds at the default, the cluster of coordinator login or serve --public-host is used, with its token and CA")
	flags.StringVar(&f.Token, "token", "", "cluster token; prefer PUPIL_TOKEN, since other users can see flags")
	flags.StringVar(&f.TokenFile, "token-file", profile.Path("token"), "file that contains the cluster token")
	addTLS(cmd, &f.TLS)
	flags.DurationVar(&f.Patience, "patience", 15*time.Second, "how long to wait for a cluster that is unreachable, starting or electing a leader")
}

func (f *clientFlags) open() (*api.Client, error) {
	f.ChoseAddresses, f.ChoseTokenFile, f.ChoseAuthority = f.given("coordinator"), f.given("token-file"), f.given("tls-ca")
	return f.Open()
}

// use calls do with a client.
func (f *clientFlags) use(do func(*api.Client) error) error {
	c, err := f.open()
	if err != nil {
		return err
	}
	defer c.Close()
	return classify(do(c))
}

// remoteOf returns a cluster's client that shows its progress on a command's standard error.
func remoteOf(cmd *cobra.Command, c *api.Client) remote.Client {
	w := cmd.ErrOrStderr()
	return remote.Client{
		API:     c,
		Notice:  func(text string) { fmt.Fprintln(w, plain.Line(text)) },
		Meter:   func(what, unit string) task.Progress { return config.Meter(w, what, unit) },
		Display: func() local.Display { return newDisplay(w) },
	}
}

// classify makes what the coordinator calls wrong a wrong use.
func classify(err error) error {
	var said *api.Error
	if errors.As(err, &said) && (said.Code == api.Invalid || said.Code == api.NotFound || said.Code == api.Unauthorized || said.Code == api.Forbidden) {
		return config.Usage(err)
	}
	return err
}

// listing asks a cluster for all that there is of something, maybe after a change.
type listing[T any] func(*cobra.Command, *api.Client, []string) ([]T, error)

// listingCommand shows what a listing returns, by draw or as JSON.
func listingCommand[T any](use, short string, args cobra.PositionalArgs, do listing[T], draw func(io.Writer, []T)) *cobra.Command {
	var f clientFlags
	cmd := &cobra.Command{
		Use: use, Short: short, Args: args,
		RunE: func(cmd *cobra.Command, args []string) error {
			return f.use(func(c *api.Client) error {
				all, err := do(cmd, c, args)
				switch {
				case err != nil:
					return err
				case f.json:
					return printJSON(cmd.OutOrStdout(), all)
				}
				draw(cmd.OutOrStdout(), all)
				return nil
			})
		},
	}
	f.add(cmd)
	return cmd
}

// count is a number with its noun, as in 1 shard, 2 shards.
func count(n int, noun string) string { return plural.Count(n, noun) }
