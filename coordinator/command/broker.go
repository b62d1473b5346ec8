package command

import (
	"github.com/spf13/cobra"

	"pupil/coordinator/control"
	"pupil/coordinator/internal/certdir"
	"pupil/coordinator/run/profile"
	"pupil/coordinator/run/startup"
	"pupil/internal/base/interrupt"
	"pupil/internal/cli/config"
	"pupil/internal/ops/certificate"
)

func brokerCommand() *cobra.Command {
	var listen, file string
	var insecure, open bool
	var files certificate.Files
	cmd := &cobra.Command{
		Use:   "broker",
		Short: "Run a standalone message broker for a cluster",
		Long: "Broker runs the NATS server that connects coordinators and workers as a separate process. Training continues as\n" +
			"long as the broker runs, even if all coordinators are down. The broker is stateless, and clients reconnect after\n" +
			"a restart.\n\n" +
			"Passwords are generated on the first start and stored in --credentials. Coordinators need a copy of that file.\n" +
			"Workers get their credentials from a coordinator, limited to their own subjects.",
		Example: "  coordinator broker\n" +
			"  coordinator broker --listen 10.0.0.9:4222 --tls-cert broker.pem --tls-key broker.key --tls-ca ca.pem",
		Args: config.Args(0, "no arguments"),
		RunE: func(cmd *cobra.Command, _ []string) error {
			logger, err := config.Logger(cmd)
			if err != nil {
				return config.Usage(err)
			}
			tls, err := certdir.Open(files, logger, true)
			if err != nil {
				return err
			}
			host, port, err := startup.BrokerAddress(listen, tls != nil, insecure) // before anything is written
			if err != nil {
				return config.Usage(err)
			}
			users, err := control.LoadCredentials(file, true)
			if err != nil {
				return config.Usage(err)
			}
			config.OutlivePipes()
			ctx, stop := interrupt.Context(cmd.Context())
			defer stop()
			b, err := control.StartBroker(control.BrokerOptions{Host: host, Port: port, Credentials: &users, TLS: tls, Logger: logger, Open: open})
			if err != nil {
				return config.Usage(err)
			}
			defer b.Close()
			logger.Info("broker started", "url", b.URL(), "credentials", file)
			tls.Watch(ctx) // of the certificates
			<-ctx.Done()
			return nil
		},
	}
	f := cmd.Flags()
	f.StringVar(&listen, "listen", "127.0.0.1:4222", "address to listen on, host:port (port 0 picks a free port)")
	f.StringVar(&file, "credentials", profile.Path("broker.json"), "password file; created if it does not exist")
	f.BoolVar(&insecure, "insecure", false, "allow non-loopback addresses without TLS; for trusted networks only")
	addOpenBroker(cmd, &open)
	addTLS(cmd, &files)
	return cmd
}
