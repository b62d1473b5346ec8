package main

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"pupil/coordinator/control"
	"pupil/coordinator/internal/roster"
	"pupil/coordinator/local"
	"pupil/coordinator/raftlog"
	"pupil/coordinator/serve"
	"pupil/coordinator/wire"
	"pupil/internal/base/version"
	"pupil/internal/certificate"
	"pupil/internal/cli/config"
	"pupil/internal/tracing"
	"pupil/storage/diskcache"
	"pupil/storage/location"
)

type serveFlags struct {
	peers, tokenFile, token string
	expect                  int
	nats, natsFile          string
	embedded                embeddedFlags
	workerToken, maxUpload  string
	tls                     tlsFlags
	public                  publicFlags
	traces                  tracing.Config
	invite                  config.Invite
	record                  roster.Record // of the data folder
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
			"membership are stored in --data and survive a crash.\n\n" +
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
	flags.StringVar(&f.peers, "peers", "", "initial coordinators of a new cluster, or with --join some existing ones: id=host:port,...\n"+
		"or srv://NAME for a DNS SRV record")
	flags.IntVar(&f.expect, "expect", 3, "with srv://, the number of coordinators to wait for")
	flags.BoolVar(&c.Join, "join", false, "join the existing cluster at --peers, and leave it on SIGTERM if three others remain;\n"+
		"without --peers, wait for coordinator members add")
	flags.StringVar(&f.token, "token", "", "cluster token; prefer PUPIL_TOKEN, since other users can see flags")
	flags.StringVar(&f.tokenFile, "token-file", defaultSecret("token"), "file that contains the cluster token; created if it does not exist")
	flags.StringVar(&f.nats, "nats", "", "standalone broker, nats://host:port,... or tls:// (default: a broker embedded in each coordinator)")
	f.embedded.add(cmd)
	flags.StringVar(&f.natsFile, "nats-credentials", "", "file with the broker's credentials (default: "+defaultSecret("broker.json")+" with --nats;\n"+
		"otherwise they are derived from the cluster token)")
	flags.StringVar(&c.Storage, "storage", "", "URL or folder under which runs are stored by default (default: runs in --data)")
	flags.StringVar(&f.maxUpload, "max-upload", "16GB", "size limit of one file that a client or a worker uploads to --storage")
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
	flags.StringVar(&f.workerToken, "worker-token-file", "", "file with a token that only lets workers join; a single coordinator creates it if it is missing, and\n"+
		"several need the same file (default: only tokens from coordinator tokens add)")
	flags.StringArrayVar(&c.Allow, "allow-storage", nil, "URL prefix that jobs may read and write, in addition to --storage; hf://OWNER allows that owner's\n"+
		"models (repeatable; default: no restriction)")
	flags.BoolVar(&c.Public, "anonymous-viewer", false, "allow read-only access to --listen without a token")
	f.tls.add(cmd)
	f.public.add(cmd)
	f.invite.Add(flags)
	addTracing(cmd, &f.traces)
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
	if err := f.goPublic(&c); err != nil {
		return err
	}
	if c.TLS, err = f.tls.load(logger, true); err != nil {
		return err
	}
	c.Certificates = f.tls.expiring()
	config.OutlivePipes()
	ctx, stop := signal.NotifyContext(cmd.Context(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if c.Peers, err = parsePeers(ctx, f.peers, f.expect); err != nil {
		return config.Usage(err)
	}
	if c.Worker, err = local.WorkerBinary(""); err != nil {
		logger.Debug("the dashboard will show no views", "err", err)
	}
	if c.Storage == "" {
		c.Storage = filepath.Join(c.Folder, "runs")
	}
	if c.Storage, err = location.FromPath(c.Storage); err != nil {
		return config.Usagef("--storage: %w", err)
	}
	if c.MaxUpload, err = diskcache.ParseSize(f.maxUpload); err != nil || c.MaxUpload < 1 {
		return config.Usagef("--max-upload is %q; give a size with a unit, such as 500MB or 16GB", f.maxUpload)
	}
	c.Private = []string{f.tokenFile, f.workerToken, f.natsFile, c.Metrics.TokenFile, f.tls.files.Key, filepath.Dir(defaultSecret("token"))}
	c.Private = append(c.Private, f.public.key, ownCerts(c.Folder).folder())
	if f.nats != "" {
		if err := f.embedded.refuse(cmd); err != nil {
			return err
		}
		if c.DataPlane == wire.AutoPlane { // who has such a broker may let workers reach nothing else
			c.DataPlane = wire.BrokerPlane
		}
	}
	if err := c.Check(); err != nil {
		return config.Usage(err)
	}
	if err := f.checkStorage(ctx, c); err != nil {
		return err
	}
	var embedded control.BrokerOptions
	if f.nats == "" {
		if embedded, err = f.embedded.options(c); err != nil {
			return config.Usage(err)
		}
		addRoutes(embedded.Routes, f.record.Others)
	}
	if c.Token = f.token; c.Token == "" {
		if c.Token, err = control.LoadToken(f.tokenFile, true); err != nil {
			return config.Usagef("cluster token: %w", err)
		}
	}
	if c.WorkerToken, err = workerToken(ctx, c, f.workerToken); err != nil {
		return config.Usagef("--worker-token-file: %w", err)
	}
	var end func()
	if c.Broker, end, err = openBroker(ctx, c, f, embedded); err != nil {
		return config.Usage(err)
	}
	defer end()
	if err := c.Validate(); err != nil {
		return config.Usage(err)
	}
	f.traces.Service, f.traces.Instance, f.traces.Version, f.traces.Logger = "pupil-coordinator", c.ID, c.Version, logger
	if c.Tracing, err = tracing.Start(ctx, f.traces); err != nil {
		return config.Usage(err)
	}
	defer c.Tracing.Close()
	defer f.announce(ctx, cmd, c)()
	return serve.Run(ctx, c)
}

// workerToken reads the token with which workers join, or draws it when no other coordinator must have the same.
func workerToken(ctx context.Context, c serve.Config, file string) (string, error) {
	if file == "" {
		return "", nil
	}
	alone := len(c.Peers) <= 1 && !c.Join
	if !alone {
		config.Await(ctx, file, c.Logger)
	}
	token, err := control.LoadToken(file, alone)
	if err == nil && token == c.Token {
		err = fmt.Errorf("%s contains the cluster token, which grants full access; give workers a token of their own", file)
	}
	return token, err
}

// openBroker is the way to the broker: that of another process, or one that begins here.
func openBroker(ctx context.Context, c serve.Config, f serveFlags, embedded control.BrokerOptions) (control.Link, func(), error) {
	if f.nats != "" {
		file := cmp.Or(f.natsFile, defaultSecret("broker.json"))
		config.Await(ctx, file, c.Logger)
		users, err := control.LoadCredentials(file, false)
		if err != nil {
			return nil, nil, fmt.Errorf("%w; copy the file from the broker's host, or give its path with --nats-credentials", err)
		}
		r, err := control.NewRemote(f.nats, users, c.TLS)
		if err == nil {
			r.Check(c.Logger)
		}
		return r, func() {}, err
	}
	users := control.DeriveCredentials(c.Token)
	if f.natsFile != "" {
		config.Await(ctx, f.natsFile, c.Logger)
		var err error
		if users, err = control.LoadCredentials(f.natsFile, false); err != nil {
			return nil, nil, err
		}
	}
	embedded.Credentials = &users
	b, err := control.StartBroker(embedded)
	if err != nil {
		return nil, nil, fmt.Errorf("%w; choose other addresses with --nats-listen and --nats-routes, or use a running broker with --nats", err)
	}
	return b, b.Close, nil
}

// brokerAddress reads where a broker shall listen, and refuses what others could read along.
func brokerAddress(listen string, encrypted, insecure bool) (host string, port int, err error) {
	host, text, err := net.SplitHostPort(listen)
	if err != nil {
		return "", 0, fmt.Errorf("the broker's address is %q; use host:port", listen)
	}
	if port, err = strconv.Atoi(text); err != nil {
		return "", 0, fmt.Errorf("the broker's address is %q; the port must be a number", listen)
	}
	ip := net.ParseIP(host)
	if !encrypted && !insecure && host != "localhost" && (ip == nil || !ip.IsLoopback()) {
		return "", 0, fmt.Errorf("the broker would listen on %s without TLS, so other machines could read its traffic; provide certificates, "+
			"or pass --insecure on a trusted network", listen)
	}
	return host, port, nil
}

// startBroker starts a NATS server at an address.
func startBroker(listen string, users control.Credentials, files *certificate.Source, insecure bool, o control.BrokerOptions,
) (*control.Broker, error) {
	host, port, err := brokerAddress(listen, files != nil, insecure)
	if err != nil {
		return nil, err
	}
	o.Port = port
	o.Host, o.Credentials, o.TLS = host, &users, files
	return control.StartBroker(o)
}

// parsePeers reads id=host:port,... or waits for the targets of an SRV record.
func parsePeers(ctx context.Context, text string, expect int) ([]raftlog.Peer, error) {
	if name, ok := strings.CutPrefix(text, "srv://"); ok {
		return raftlog.LookUpPeers(ctx, net.DefaultResolver, name, expect)
	}
	var peers []raftlog.Peer
	for _, part := range strings.Split(text, ",") {
		if part = strings.TrimSpace(part); part == "" {
			continue
		}
		id, address, ok := strings.Cut(part, "=")
		if !ok {
			return nil, fmt.Errorf("--peers: %q; use id=host:port", part)
		}
		peers = append(peers, raftlog.Peer{ID: id, Address: address})
	}
	return peers, nil
}

func hostName() string {
	name, err := os.Hostname()
	if err != nil {
		return "coordinator"
	}
	name, _, _ = strings.Cut(name, ".")
	return name
}

// defaultSecret is a file among the user's own settings, which all programs of this user find.
func defaultSecret(name string) string {
	folder, err := os.UserConfigDir()
	if err != nil {
		return filepath.Join(".pupil", name)
	}
	return filepath.Join(folder, "pupil", name)
}
