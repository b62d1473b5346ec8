package main

import (
	"log/slog"

	"github.com/spf13/cobra"

	"pupil/internal/certificate"
	"pupil/internal/cli/config"
)

// tlsFlags name the files of certificates.
type tlsFlags struct{ files certificate.Files }

func (t *tlsFlags) add(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringVar(&t.files.Certificate, "tls-cert", "", "PEM certificate of this host or client; all three TLS files are reloaded when they change")
	f.StringVar(&t.files.Key, "tls-key", "", "PEM private key of the certificate")
	f.StringVar(&t.files.Authority, "tls-ca", "", "PEM certificate of the cluster's CA; may contain several during a rotation")
}

// load opens the files; nil without any. What listens needs a certificate of its own.
func (t *tlsFlags) load(logger *slog.Logger, listens bool) (*certificate.Source, error) {
	if t.files == (certificate.Files{}) {
		return nil, nil
	}
	if t.files.Authority == "" || listens && (t.files.Certificate == "" || t.files.Key == "") {
		return nil, config.Usagef("TLS requires three files: a certificate (--tls-cert), its key (--tls-key) and the CA's certificate (--tls-ca); " +
			"create them with coordinator certs init")
	}
	s, err := certificate.Open(t.files, logger)
	if err != nil {
		return nil, config.Usagef("--tls-cert, --tls-key, --tls-ca: %w", err)
	}
	return s, nil
}

// expiring are the files with certificates, by the flag that names them.
func (t *tlsFlags) expiring() map[string]string {
	all := map[string]string{}
	for name, file := range map[string]string{"tls-cert": t.files.Certificate, "tls-ca": t.files.Authority} {
		if file != "" {
			all[name] = file
		}
	}
	return all
}

// openBrokerFlag is the name of a flag.
const openBrokerFlag = "nats-clients-without-certificates"

func addOpenBroker(cmd *cobra.Command, open *bool) {
	cmd.Flags().BoolVar(open, openBrokerFlag, false,
		"with TLS, let workers and coordinators connect to this broker with only a password and no client certificate")
}
