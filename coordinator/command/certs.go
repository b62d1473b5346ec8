package command

import (
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"pupil/coordinator/internal/certdir"
	"pupil/internal/cli/config"
	"pupil/internal/ops/certificate"
)

func certsCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "certs",
		Short: "Create and inspect a cluster's TLS certificates",
		Long: "Certs creates a private certificate authority (CA) for a cluster, and issues certificates for its hosts, workers\n" +
			"and users. To renew a certificate, replace its files: running processes reload them automatically.\n\n" +
			"Keep ca.key off the hosts, because anyone who has it can issue certificates. Each host needs only ca.pem and its\n" +
			"own certificate and key.",
		Example: "  coordinator certs init --host a.example,10.0.0.1 --host b.example,10.0.0.2 --client worker\n" +
			"  coordinator certs issue --host c.example,10.0.0.3\n" +
			"  coordinator certs issue --host a.example,10.0.0.1 --replace       # before it expires\n" +
			"  coordinator certs revoke worker                                   # then copy ca.pem to all hosts\n" +
			"  coordinator certs show",
	}
	cmd.AddCommand(certsInitCommand(), certsIssueCommand(), certsRevokeCommand(), certsShowCommand())
	return cmd
}

// certsFlags say which certificates to make.
type certsFlags struct{ certdir.Options }

func (f *certsFlags) add(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVar(&f.Folder, "folder", "certs", "folder for the certificates and keys")
	flags.StringArrayVar(&f.Hosts, "host", nil, "comma-separated names and IP addresses of one host; its files are named after the first (repeatable)")
	flags.StringArrayVar(&f.Clients, "client", nil, "name of a worker or user that only makes outgoing connections (repeatable)")
	flags.IntVar(&f.Days, "days", int(certificate.HostLife/(24*time.Hour)), "validity of host and client certificates, in days")
}

func certsInitCommand() *cobra.Command {
	var f certsFlags
	var name string
	var years int
	cmd := &cobra.Command{
		Use: "init", Short: "Create a certificate authority and issue the first certificates", Args: config.Args(0, "no arguments"),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if years < 1 || years > 50 {
				return config.Usagef("--years is %d; it must be 1 to 50", years)
			}
			if err := f.Init(name, time.Duration(years)*365*24*time.Hour); err != nil {
				return err
			}
			_, err := showCertificates(cmd, f.Folder, nil, false)
			return err
		},
	}
	f.add(cmd)
	cmd.Flags().StringVar(&name, "name", "Pupil cluster", "name of the certificate authority")
	cmd.Flags().IntVar(&years, "years", 10, "validity of the certificate authority, in years")
	return cmd
}

func certsIssueCommand() *cobra.Command {
	var f certsFlags
	cmd := &cobra.Command{
		Use: "issue", Short: "Issue more certificates, or renew existing ones", Args: config.Args(0, "no arguments"),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := f.Issue(); err != nil {
				return err
			}
			_, err := showCertificates(cmd, f.Folder, nil, false)
			return err
		},
	}
	f.add(cmd)
	cmd.Flags().BoolVar(&f.Replace, "replace", false, "overwrite existing files")
	return cmd
}

func certsShowCommand() *cobra.Command {
	var folder string
	var json bool
	cmd := &cobra.Command{
		Use: "show [FILE...]", Short: "Show certificates and their expiry dates",
		Long: "Show lists the certificates in the given files, or in all .pem files in --folder. It exits with code 1 if one\nhas expired.",
		RunE: func(cmd *cobra.Command, files []string) error {
			all, err := showCertificates(cmd, folder, files, json)
			if err != nil {
				return err
			}
			for _, s := range all {
				if time.Now().After(s.NotAfter) {
					return fmt.Errorf("%s (%s) expired on %s; issue a new one with coordinator certs issue --replace", s.File, s.Name,
						s.NotAfter.Format(time.DateOnly))
				}
			}
			return nil
		},
	}
	cmd.Flags().StringVar(&folder, "folder", "certs", "folder to read if no files are given")
	cmd.Flags().BoolVar(&json, "json", false, "print JSON on standard output")
	return cmd
}

// showCertificates prints those of files, or of a folder.
func showCertificates(cmd *cobra.Command, folder string, files []string, json bool) ([]certdir.Entry, error) {
	all, err := certdir.List(folder, files)
	if err != nil {
		return nil, err
	}
	if json {
		return all, printJSON(cmd.OutOrStdout(), all)
	}
	t := newTable(cmd.OutOrStdout(), "file", "name", "kind", "hosts", "until", "days", "serial")
	for _, s := range all {
		days := any(s.Days)
		if s.Revoked {
			days = "revoked"
		}
		t.row(s.File, s.Name, s.Kind, strings.Join(s.Hosts, " "), s.NotAfter.Format(time.DateOnly), days, s.Serial)
	}
	t.Flush()
	return all, nil
}
