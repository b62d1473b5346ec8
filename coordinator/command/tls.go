package command

import (
	"github.com/spf13/cobra"

	"pupil/internal/ops/certificate"
)

// addTLS declares the flags that name the files of certificates.
func addTLS(cmd *cobra.Command, files *certificate.Files) {
	f := cmd.Flags()
	f.StringVar(&files.Certificate, "tls-cert", "", "PEM certificate of this host or client; all three TLS files are reloaded when they change")
	f.StringVar(&files.Key, "tls-key", "", "PEM private key of the certificate")
	f.StringVar(&files.Authority, "tls-ca", "", "PEM certificate of the cluster's CA; may contain several during a rotation")
}

// openBrokerFlag is the name of a flag.
const openBrokerFlag = "nats-clients-without-certificates"

func addOpenBroker(cmd *cobra.Command, open *bool) {
	cmd.Flags().BoolVar(open, openBrokerFlag, false,
		"with TLS, let workers and coordinators connect to this broker with only a password and no client certificate")
}
