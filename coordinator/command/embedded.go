package command

import (
	"github.com/spf13/cobra"

	"pupil/coordinator/run/startup"
	"pupil/internal/cli/config"
)

// addEmbedded declares the flags of the broker within a coordinator.
func addEmbedded(cmd *cobra.Command, f *startup.Embedded) {
	flags := cmd.Flags()
	flags.StringVar(&f.Listen, "nats-listen", "", "address of the embedded broker (default: the host of --listen, port "+startup.NATSPort+")")
	flags.StringVar(&f.Advertise, "nats-advertise", "", "address at which workers reach the embedded broker (default: --nats-listen; if that is a wildcard\n"+
		"address, this coordinator's host in --peers or --advertise)")
	flags.StringVar(&f.Routes, "nats-routes", "", "address to listen on for the other coordinators' brokers (default: the host of --raft, port "+startup.RoutePort+",\n"+
		"if there are other coordinators)")
	flags.StringVar(&f.Peers, "nats-peers", "", "--nats-routes addresses of the other coordinators, host:port,... (default: the hosts of --peers, with the\n"+
		"port of --nats-routes)")
	addOpenBroker(cmd, &f.Open)
}

// refuseEmbedded returns an error if one of these flags is given together with --nats.
func refuseEmbedded(cmd *cobra.Command) error {
	for _, name := range []string{"nats-listen", "nats-advertise", "nats-routes", "nats-peers", openBrokerFlag} {
		if cmd.Flags().Changed(name) {
			return config.Usagef("--%s configures the embedded broker, which --nats replaces; use only one of them", name)
		}
	}
	return nil
}
