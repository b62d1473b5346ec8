package command

import (
	"fmt"
	"path/filepath"

	"github.com/spf13/cobra"

	"pupil/coordinator/internal/certdir"
	"pupil/internal/cli/config"
)

func certsRevokeCommand() *cobra.Command {
	var folder string
	cmd := &cobra.Command{
		Use:   "revoke NAME|FILE|SERIAL...",
		Short: "Revoke certificates before they expire",
		Long: "Revoke adds certificates to the CA's revocation list. Identify a certificate by its name in --folder, by its\n" +
			"file, or by the serial number that certs show prints.\n\n" +
			"The list is stored in ca.pem, so copy that file to all hosts and workers. They reload it within a minute,\n" +
			"without a restart, and then refuse new connections that present a revoked certificate.",
		Example: "  coordinator certs revoke worker\n" +
			"  coordinator certs revoke 5f0c9a1be2d34f6789aa00bb11cc22dd",
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return config.Usagef("give the certificates to revoke: a name in %s, a file, or a serial number", folder)
			}
			if err := certdir.Revoke(folder, args); err != nil {
				return err
			}
			_, err := fmt.Fprintf(cmd.OutOrStdout(), "%d revoked; copy %s to all hosts and workers\n", len(args), filepath.Join(folder, certdir.AuthorityFile))
			return err
		},
	}
	cmd.Flags().StringVar(&folder, "folder", "certs", "folder for the certificates and keys")
	return cmd
}
