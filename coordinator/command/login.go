package command

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"pupil/coordinator/run/profile"
	"pupil/internal/cli/config"
)

func loginCommand() *cobra.Command {
	var invite config.Invite
	var name string
	cmd := &cobra.Command{
		Use:   "login",
		Short: "Accept an invitation, so that commands reach its cluster without flags",
		Long: "Login exchanges an invitation from coordinator invite --user for a token of your own. It stores the token, the\n" +
			"cluster's addresses and its CA among your settings, in place of any earlier cluster's. Flags and PUPIL_\n" +
			"variables still take precedence. To log out, delete " + profile.File() + ".",
		Example: "  coordinator login --invite pupil_invite_...\n  coordinator login --invite-file invitation.txt --name anna",
		Args:    config.Args(0, "no arguments; give the invitation with --invite"),
		RunE: func(cmd *cobra.Command, _ []string) error {
			i, err := invite.Read()
			if err != nil {
				return err
			}
			if i.Logger, err = quietLogger(cmd); err != nil {
				return err
			}
			g, err := profile.Login(cmd.Context(), i, name)
			if err != nil {
				return err
			}
			_, err = fmt.Fprintf(cmd.OutOrStdout(), "Logged in to %s as %s, a %s. Try: coordinator status\n", strings.Join(i.Addresses, ", "), g.Name, g.Role)
			return err
		},
	}
	invite.Add(cmd.Flags())
	cmd.Flags().StringVar(&name, "name", hostName(), "start of your token's name, which administrators see")
	return cmd
}
