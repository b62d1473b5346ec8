// Package startup starts a coordinator: it recalls or joins the cluster, derives the addresses and certificates, opens the broker and calls serve.Run.
//
// Call [Options.Recall], apply the settings that [Options.Inherited] returns, and then call [Options.Serve].
package startup

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"path/filepath"
	"strings"

	"pupil/coordinator/control"
	"pupil/coordinator/internal/certdir"
	"pupil/coordinator/internal/roster"
	"pupil/coordinator/raftlog"
	"pupil/coordinator/run/local"
	"pupil/coordinator/run/profile"
	"pupil/coordinator/serve"
	"pupil/internal/base/usage"
	"pupil/internal/job/wire"
	"pupil/internal/ops/certificate"
	"pupil/internal/ops/invitation"
	"pupil/internal/ops/tracing"
	"pupil/storage/diskcache"
	"pupil/storage/location"
)

// Options are the settings of `coordinator serve` from which a serve.Config is completed.
type Options struct {
	Peers     string // id=host:port,... or srv://NAME
	Expect    int    // coordinators to wait for, with srv://
	MaxUpload string // a size with a unit

	Token, TokenFile string // the cluster's; the file is read or created if Token is empty
	WorkerTokenFile  string

	BrokerURL  string // of a standalone broker; "": the coordinator has an Embedded one
	BrokerFile string // the broker's credentials
	Embedded   Embedded

	TLS          certificate.Files
	Hosts        []string // by which other machines reach the coordinator, which then makes its own certificates
	AuthorityKey string   // file of the private key of TLS.Authority

	ChoseID, ChoseListen, ChoseRaft bool // the user has set these fields of the serve.Config, so they are kept

	Traces     tracing.Config
	Invitation func() (invitation.Invitation, error)                       // nil: there is none
	Await      func(ctx context.Context, file string, logger *slog.Logger) // waits for a file that another program creates
	Ready      func(address string)                                        // is called before a coordinator with Hosts starts to serve

	record roster.Record // of the data folder
}

// Serve completes the configuration, and runs the coordinator with its broker until ctx ends.
func (o *Options) Serve(ctx context.Context, c serve.Config) (err error) {
	if err := o.goPublic(&c); err != nil {
		return err
	}
	if c.TLS, err = certdir.Open(o.TLS, c.Logger, true); err != nil {
		return err
	}
	c.Certificates = expiring(o.TLS)
	if c.Peers, err = parsePeers(ctx, o.Peers, o.Expect); err != nil {
		return usage.Mark(err)
	}
	if c.Worker, err = local.WorkerBinary(""); err != nil {
		c.Logger.Debug("the dashboard will show no views", "err", err)
	}
	if c.Storage == "" {
		c.Storage = filepath.Join(c.Folder, "runs")
	}
	if c.Storage, err = location.FromPath(c.Storage); err != nil {
		return usage.Errorf("--storage: %w", err)
	}
	if c.MaxUpload, err = diskcache.ParseSize(o.MaxUpload); err != nil || c.MaxUpload < 1 {
		return usage.Errorf("--max-upload is %q; give a size with a unit, such as 500MB or 16GB", o.MaxUpload)
	}
	c.Private = []string{o.TokenFile, o.WorkerTokenFile, o.BrokerFile, c.Metrics.TokenFile, o.TLS.Key, filepath.Dir(profile.Path("token"))}
	c.Private = append(c.Private, o.AuthorityKey, certdir.Own(c.Folder).Folder())
	if o.BrokerURL != "" && c.DataPlane == wire.AutoPlane { // the owner of a standalone broker may let workers reach nothing else
		c.DataPlane = wire.BrokerPlane
	}
	if err := c.Check(); err != nil {
		return usage.Mark(err)
	}
	if err := o.checkStorage(ctx, c); err != nil {
		return err
	}
	var embedded control.BrokerOptions
	if o.BrokerURL == "" {
		if embedded, err = o.Embedded.options(c); err != nil {
			return usage.Mark(err)
		}
		addRoutes(embedded.Routes, o.record.Others)
	}
	if c.Token = o.Token; c.Token == "" {
		if c.Token, err = control.LoadToken(o.TokenFile, true); err != nil {
			return usage.Errorf("cluster token: %w", err)
		}
	}
	if c.WorkerToken, err = o.loadWorkerToken(ctx, c); err != nil {
		return usage.Errorf("--worker-token-file: %w", err)
	}
	var end func()
	if c.Broker, end, err = o.openBroker(ctx, c, embedded); err != nil {
		return usage.Mark(err)
	}
	defer end()
	if err := c.Validate(); err != nil {
		return usage.Mark(err)
	}
	o.Traces.Service, o.Traces.Instance, o.Traces.Version, o.Traces.Logger = "pupil-coordinator", c.ID, c.Version, c.Logger
	if c.Tracing, err = tracing.Start(ctx, o.Traces); err != nil {
		return usage.Mark(err)
	}
	defer c.Tracing.Close()
	defer o.announce(ctx, c)()
	return serve.Run(ctx, c)
}

// loadWorkerToken reads the token with which workers join, or draws it when no other coordinator must have the same.
func (o *Options) loadWorkerToken(ctx context.Context, c serve.Config) (string, error) {
	file := o.WorkerTokenFile
	if file == "" {
		return "", nil
	}
	alone := len(c.Peers) <= 1 && !c.Join
	if !alone {
		o.Await(ctx, file, c.Logger)
	}
	token, err := control.LoadToken(file, alone)
	if err == nil && token == c.Token {
		err = fmt.Errorf("%s contains the cluster token, which grants full access; give workers a token of their own", file)
	}
	return token, err
}

// parsePeers reads id=host:port,... or waits for the targets of an SRV record.
func parsePeers(ctx context.Context, text string, expect int) ([]raftlog.Peer, error) {
	if name, ok := strings.CutPrefix(text, "srv://"); ok {
		return raftlog.LookUpPeers(ctx, net.DefaultResolver, name, expect)
	}
	var peers []raftlog.Peer
	for part := range strings.SplitSeq(text, ",") {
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

// expiring are the files with certificates, by the flag that names them.
func expiring(files certificate.Files) map[string]string {
	all := map[string]string{}
	for name, file := range map[string]string{"tls-cert": files.Certificate, "tls-ca": files.Authority} {
		if file != "" {
			all[name] = file
		}
	}
	return all
}
