package command

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"pupil/coordinator/api"
	"pupil/coordinator/cluster"
	"pupil/coordinator/run/profile"
	"pupil/internal/cli/config"
	"pupil/internal/ops/invitation"
)

type inviteFlags struct {
	clientFlags
	user, member bool
	role         string
	life         time.Duration
}

func inviteCommand() *cobra.Command {
	var f inviteFlags
	cmd := &cobra.Command{
		Use:   "invite",
		Short: "Print the command that adds a worker, a user or a coordinator to the cluster",
		Long: "Invite prints one line to run on another machine. It contains the cluster's addresses, its CA's fingerprint and a\n" +
			"secret, so pass it on privately. Any number of machines can use it until it expires or is revoked. Each gets a\n" +
			"token of its own, which stays valid until coordinator tokens remove.\n\n" +
			"An invitation with --member admits one coordinator, which gets the cluster's token and the CA's key. The storage\n" +
			"must be in S3 by then: see coordinator storage move.\n\n" +
			"The coordinators must have been started with --public-host. With your own certificates, start all with --tls-ca-key,\n" +
			"and list them in --coordinator as the newcomers will reach them.",
		Example: "  coordinator invite\n" +
			"  coordinator invite --user --role viewer --expires 1h\n" +
			"  coordinator invite --member\n" +
			"  coordinator invite list\n" +
			"  coordinator invite revoke invitation:1a2b3c4d",
		Args: config.Args(0, "no arguments, or the command list or revoke"),
		RunE: func(cmd *cobra.Command, _ []string) error { return f.run(cmd) },
	}
	f.add(cmd)
	cmd.Flags().BoolVar(&f.user, "user", false, "invite a person instead of workers")
	cmd.Flags().BoolVar(&f.member, "member", false, "invite one coordinator instead of workers")
	cmd.Flags().StringVar(&f.role, "role", "", "role of the invited person, submitter or viewer; implies --user (default submitter)")
	cmd.Flags().DurationVar(&f.life, "expires", 24*time.Hour, "how long the invitation can be used; with --member, 15 minutes unless given")
	cmd.AddCommand(
		listingCommand("list", "List the invitations", config.Args(0, "no arguments"),
			func(cmd *cobra.Command, c *api.Client, _ []string) ([]api.Token, error) {
				return onlyInvitations(c.Tokens(cmd.Context()))
			}, invitationTable),
		listingCommand("revoke NAME", "Revoke an invitation; those who have used it stay", config.Args(1, "the name of an invitation"),
			func(cmd *cobra.Command, c *api.Client, args []string) ([]api.Token, error) {
				if strings.Contains(args[0], invitation.Prefix) { // the request's path is logged
					return nil, config.Usagef("give the invitation's name, not its text; coordinator invite list shows the names")
				}
				return onlyInvitations(c.RemoveToken(cmd.Context(), invitation.NamePrefix+strings.TrimPrefix(args[0], invitation.NamePrefix)))
			}, invitationTable))
	return cmd
}

// memberLife is short, since the invitation of a coordinator opens everything.
const memberLife = 15 * time.Minute

func (f *inviteFlags) run(cmd *cobra.Command) error {
	role, command, where := cluster.Joiner, "worker join", "each machine that should work for"
	if f.user || f.role != "" {
		role, command, where = cmp.Or(cluster.Role(f.role), cluster.Submitter), "coordinator login", "the machine that should use"
		if role != cluster.Submitter && role != cluster.Viewer {
			return config.Usagef("--role is %q; it must be submitter or viewer", f.role)
		}
	}
	if f.member {
		if role != cluster.Joiner {
			return config.Usagef("--member invites a coordinator, and --user and --role a person; give only one")
		}
		role, command = api.MemberRole, "coordinator serve --data cluster --public-host HOST"
		if !cmd.Flags().Changed("expires") {
			f.life = memberLife
		}
	}
	if f.life < time.Second {
		return config.Usagef("--expires is %s; give a duration of at least a second, such as 30m or 72h", f.life)
	}
	logger, err := config.Logger(cmd)
	if err != nil {
		return err
	}
	if !cmd.Flags().Changed("coordinator") && !profile.Exists() && !f.PlainResponds() { // the coordinator may be starting
		config.Await(cmd.Context(), profile.File(), logger)
	}
	return f.use(func(c *api.Client) error {
		made, err := c.Invite(cmd.Context(), api.Invitation{Role: role, Expires: time.Now().UTC().Add(f.life).Truncate(time.Second), Addresses: f.Addresses})
		if err != nil {
			return err
		}
		command += " --invite " + made.Text
		if f.json {
			return printJSON(cmd.OutOrStdout(), struct {
				*api.Invitation
				Command string `json:"command"`
			}{made, command})
		}
		if f.member {
			fmt.Fprintf(cmd.ErrOrStderr(), "Run this line on the new coordinator, with its name for HOST and the storage's S3 keys. Keep it private: it gives full access\n"+
				"to the cluster, once, until %s. Use three or five coordinators: two tolerate no failure.\n", localTime(made.Expires))
		} else {
			fmt.Fprintf(cmd.ErrOrStderr(), "Run this line on %s the cluster at %s. Keep it private: anyone who has it can become a %s\n"+
				"until %s, or until coordinator invite revoke %s.\n", where, strings.Join(made.Addresses, ", "), role, localTime(made.Expires), made.Name)
		}
		_, err = fmt.Fprintln(cmd.OutOrStdout(), command)
		return err
	})
}

func onlyInvitations(all []api.Token, err error) ([]api.Token, error) {
	all = slices.DeleteFunc(all, func(t api.Token) bool {
		return !strings.HasPrefix(t.Name, invitation.NamePrefix) || strings.HasSuffix(t.Name, invitation.UsedSuffix)
	})
	for i := range all {
		if all[i].Role == cluster.Admin {
			all[i].Role = api.MemberRole
		}
	}
	return all, err
}

func invitationTable(w io.Writer, all []api.Token) {
	t := newTable(w, "name", "role", "made", "expires")
	for _, x := range all {
		expires := localTime(x.Expires)
		if time.Now().After(x.Expires) {
			expires = "expired"
		}
		t.row(x.Name, x.Role, localTime(x.Created), expires)
	}
	t.Flush()
}

func localTime(t time.Time) string { return t.Local().Format("2006-01-02 15:04 MST") }
