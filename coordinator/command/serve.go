package command

import (
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"pupil/coordinator/run/profile"
	"pupil/coordinator/run/startup"
	"pupil/coordinator/serve"
	"pupil/internal/base/interrupt"
	"pupil/internal/base/version"
	"pupil/internal/cli/config"
)

type serveFlags struct {
	startup.Options
	invite config.Invite
}

func serveCommand() *cobra.Command {
	c := serve.DefaultConfig()
	var f serveFlags
	cmd := &cobra.Command{
		Use:   "serve",
		Short: "Run a cluster coordinator, which accepts jobs and assigns them to workers",
		Long: "Serve runs one coordinator of a cluster, with an embedded broker, until it is interrupted. Use --nats for a\n" +
			"standalone broker instead.\n\n" +
			"For high availability, run three or five coordinators, which tolerate one or two failures. Start the first with\n" +
			"--public-host, and each other one also with an --invite from coordinator invite --member. With your own\n" +
			"certificates, give each its own --id, and all of them the same --peers and token. Their brokers form a cluster, and\n" +
			"workers fail over between them. On SIGTERM, the leader hands over to another coordinator. Jobs, progress and\n" +
			"membership are stored in --data and survive a crash. A new cluster lists the runs that it finds in --storage,\n" +
			"and refuses to start while another cluster is using that storage.\n\n" +
			"The cluster token grants full access. It is generated on the first start and stored in --token-file, where the\n" +
			"same user's commands find it. Other hosts need a copy, or an invitation: see --public-host.",
		Example: "  coordinator serve\n" +
			"  coordinator serve --data cluster --public-host a.lan\n" +
			"  coordinator serve --data cluster --public-host b.lan --invite pupil_invite_...\n" +
			"  coordinator serve --id a --peers a=10.0.0.1:7071,b=10.0.0.2:7071,c=10.0.0.3:7071 --raft 10.0.0.1:7071 \\\n" +
			"    --listen 10.0.0.1:7070 --storage s3://bucket/runs \\\n" +
			"    --tls-cert a.pem --tls-key a.key --tls-ca ca.pem\n" +
			"  coordinator serve --id d --join --peers a=10.0.0.1:7071,b=10.0.0.2:7071 --raft 10.0.0.4:7071 ...",
		Args: config.Args(0, "no arguments"),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := f.recall(cmd, &c); err != nil {
				return err
			}
			return runServe(cmd, c, f)
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&c.ID, "id", hostName(), "permanent name of this coordinator, unique in the cluster; unless given, the one in --data is kept, and\nwith --invite it is the first label of --public-host")
	flags.StringVar(&c.Folder, "data", "", "folder for this coordinator's persistent state (default: coordinator-ID)")
	flags.StringVar(&c.Listen, "listen", c.Listen, "address to listen on for clients and workers, host:port")
	flags.StringVar(&c.Raft, "raft", c.Raft, "address to listen on for other coordinators, host:port")
	flags.StringVar(&c.Advertise, "advertise", "", "address at which other coordinators reach this one (default: --raft)")
	flags.StringVar(&f.Peers, "peers", "", "initial coordinators of a new cluster, or with --join some existing ones: id=host:port,...\n"+
		"or srv://NAME for a DNS SRV record")
	flags.IntVar(&f.Expect, "expect", 3, "with srv://, the number of coordinators to wait for")
	flags.BoolVar(&c.Join, "join", false, "join the existing cluster at --peers, and leave it on SIGTERM if three others remain;\n"+
		"without --peers, wait for coordinator members add")
	flags.StringVar(&f.Token, "token", "", "cluster token; prefer PUPIL_TOKEN, since other users can see flags")
	flags.StringVar(&f.TokenFile, "token-file", profile.Path("token"), "file that contains the cluster token; created if it does not exist")
	flags.StringVar(&f.BrokerURL, "nats", "", "standalone broker, nats://host:port,... or tls:// (default: a broker embedded in each coordinator)")
	addEmbedded(cmd, &f.Embedded)
	flags.StringVar(&f.BrokerFile, "nats-credentials", "", "file with the broker's credentials (default: "+profile.Path("broker.json")+" with --nats;\n"+
		"otherwise they are derived from the cluster token)")
	flags.StringVar(&c.Storage, "storage", "", "URL or folder under which runs are stored by default (default: runs in --data)")
	flags.StringVar(&f.MaxUpload, "max-upload", "16GB", "size limit of one file that a client or a worker uploads to --storage")
	flags.DurationVar(&c.Timeout, "worker-timeout", c.Timeout, "consider a worker lost after it has been silent for this long")
	flags.DurationVar(&c.Backoff, "worker-backoff", c.Backoff, "how long a run first sets aside a worker that slows it down or keeps leaving; it doubles each time\n(0: use every worker at once)")
	flags.IntVar(&c.KeepRuns, "keep-runs", c.KeepRuns, "number of ended runs to keep in list, events and audit (0: all)")
	flags.DurationVar(&c.KeepFor, "keep-runs-for", 0, "how long to keep ended runs there, e.g. 720h (0: forever); a run's stored files are never deleted")
	flags.DurationVar(&c.Election, "election-timeout", 0, "elect a new leader after the current one has been silent for this long (default 500ms)")
	flags.StringVar((*string)(&c.DataPlane), "data-plane", string(c.DataPlane),
		"route of all-reduce traffic: mesh (directly between workers, even while no coordinator is up), broker,\n"+
			"or auto (mesh, but broker with --nats or while a worker accepts no direct connections)")
	flags.StringVar(&c.Metrics.Listen, "metrics-listen", "",
		"HOST:PORT for /metrics, /healthz and /readyz, e.g. 127.0.0.1:9090 (default: only on --listen, with the token)")
	flags.StringVar(&c.Metrics.TokenFile, "metrics-token-file", "",
		"file with the bearer token that --metrics-listen requires; mandatory on non-loopback addresses")
	flags.BoolVar(&c.Metrics.Insecure, "metrics-insecure", false,
		"serve --metrics-listen without a token; for trusted networks only")
	flags.BoolVar(&c.Insecure, "insecure", false, "allow non-loopback addresses without TLS; for trusted networks only")
	flags.StringVar(&f.WorkerTokenFile, "worker-token-file", "", "file with a token that only lets workers join; a single coordinator creates it if it is missing, and\n"+
		"several need the same file (default: only tokens from coordinator tokens add)")
	flags.StringArrayVar(&c.Allow, "allow-storage", nil, "URL prefix that jobs may read and write, in addition to --storage; hf://OWNER allows that owner's\n"+
		"models (repeatable; default: no restriction)")
	flags.BoolVar(&c.Public, "anonymous-viewer", false, "allow read-only access to --listen without a token")
	addTLS(cmd, &f.TLS)
	flags.StringSliceVar(&f.Hosts, "public-host", nil, "names or IP addresses by which other machines reach this coordinator; it then creates its own\n"+
		"certificates in --data, listens on all interfaces, and can invite. Workers and other coordinators must be able to reach the first")
	flags.StringVar(&f.AuthorityKey, "tls-ca-key", "", "PEM private key of --tls-ca, which lets coordinators with their own certificates invite; give it to all of them")
	f.invite.Add(flags)
	addTracing(cmd, &f.Traces)
	return cmd
}

func runServe(cmd *cobra.Command, c serve.Config, f serveFlags) error {
	logger, err := config.Logger(cmd)
	if err != nil {
		return config.Usage(err)
	}
	if len(c.Allow) == 0 && cmd.Flags().Changed("allow-storage") {
		return config.Usagef("--allow-storage is an empty list, which would let jobs read and write anywhere; give a location, or remove the flag")
	}
	c.Logger, c.Version = logger, version.String()
	if f.BrokerURL != "" {
		if err := refuseEmbedded(cmd); err != nil {
			return err
		}
	}
	f.Await, f.Ready = config.Await, func(address string) {
		fmt.Fprintf(cmd.OutOrStdout(), "The cluster is at %s. On this host, run\n"+
			"  coordinator invite           to add workers\n"+
			"  coordinator invite --user    to let someone submit jobs from their own machine\n"+
			"  coordinator invite --member  to add a coordinator\n", address)
	}
	config.OutlivePipes()
	ctx, stop := interrupt.Context(cmd.Context())
	defer stop()
	return f.Serve(ctx, c)
}

func hostName() string {
	name, err := os.Hostname()
	if err != nil {
		return "coordinator"
	}
	name, _, _ = strings.Cut(name, ".")
	return name
}
