package serve

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"time"

	"pupil/coordinator/control"
	"pupil/coordinator/raftlog"
	"pupil/internal/job/wire"
	"pupil/internal/ops/certificate"
	"pupil/internal/ops/hostport"
	"pupil/internal/ops/metrics"
	"pupil/internal/ops/tracing"
	"pupil/storage/location"
)

// Config says how a coordinator stands in its cluster. Begin with DefaultConfig.
type Config struct {
	ID          string              // unique among the coordinators; required
	Folder      string              // of its durable state; required
	Listen      string              // host:port of the HTTP API
	Raft        string              // host:port for other coordinators
	Advertise   string              // host:port that others reach Raft by; "": Raft, when it names a host
	Peers       []raftlog.Peer      // coordinators that a new cluster begins with; none: a cluster of this one
	Join        bool                // join an existing cluster: that of Peers, or without any the one whose member adds this coordinator
	Token       string              // of the cluster; required
	TLS         *certificate.Source // of both ports; nil: plain
	Insecure    bool                // let a plain port listen beyond this machine
	WorkerToken string              // with the role worker, besides those of the state; "": none
	Public      bool                // let anybody look who shows no token, as a viewer
	Broker      control.Link        // required
	Storage     string              // URL below which runs have their folders, unless they say where
	Allow       []string            // URLs at or below which jobs may read and write, besides Storage; none: anywhere
	Version     string              // of this build; required
	Timeout     time.Duration       // a worker that is silent for so long is lost
	KeepRuns    int                 // so many runs that are over are kept, the newest; 0: all
	KeepFor     time.Duration       // and for so long; 0: for ever
	Backoff     time.Duration       // see cluster.Config.Backoff
	Election    time.Duration       // see raftlog.Group.Timeout; 0: its default
	DataPlane   wire.DataPlane      // which way the workers' sums go
	Worker      string              // the worker's executable, which draws views for the page; "": there is none
	Tracing     *tracing.Tracer     // of steps that are heard of; nil: none
	Logger      *slog.Logger        // nil: no logs

	Metrics      metrics.Endpoint  // a port for metrics alone; without Listen: none. The API has them too
	Certificates map[string]string // files of certificates whose ends the metrics report, by what they are for

	MaxUpload int64    // bytes of one uploaded file; 0: 16 GB
	Private   []string // files and folders that are never served, even if they are in Storage

	Authority       *certificate.Authority // issued TLS's certificate, and certifies invited workers; nil: no invitations
	PublicAddresses []string               // https://host:port, for invitations; none: those that the inviter gives
	Inherited       map[string][]string    // flags of coordinator serve that invited coordinators take over
}

// DefaultConfig listens on this machine only.
func DefaultConfig() Config {
	c := control.DefaultConfig()
	return Config{
		Listen: "127.0.0.1:7070", Raft: "127.0.0.1:7071", Timeout: c.Timeout, DataPlane: wire.AutoPlane, KeepRuns: c.Decide.KeepRuns,
		Backoff: c.Decide.Backoff,
	}
}

func (c Config) maxUpload() int64 { return cmp.Or(c.MaxUpload, 16e9) }

// Validate lists all that is wrong.
func (c Config) Validate() error {
	var errs []error
	if c.Token == "" {
		errs = append(errs, errors.New("token is missing"))
	}
	if c.Broker == nil {
		errs = append(errs, errors.New("broker is missing"))
	}
	return errors.Join(append(errs, c.Check())...)
}

// Check lists all that is wrong, but for Token and Broker: these may be drawn and begun when the rest is right, and a start
// that is refused then leaves nothing behind.
func (c Config) Check() error {
	var errs []error
	refuse := func(format string, args ...any) { errs = append(errs, fmt.Errorf(format, args...)) }
	for _, x := range []struct{ name, value string }{
		{"id", c.ID}, {"folder", c.Folder}, {"version", c.Version}, {"storage", c.Storage},
	} {
		if x.value == "" {
			refuse("%s is missing", x.name)
		}
	}
	for _, x := range []struct{ name, value string }{{"API", c.Listen}, {"port for coordinators", c.Raft}} {
		host, _, err := net.SplitHostPort(x.value)
		switch {
		case err != nil:
			refuse("the %s has the address %q; use host:port", x.name, x.value)
		case c.TLS == nil && !c.Insecure && !loopback(host):
			refuse("the %s would listen on %s without TLS, so other machines could read its traffic; provide certificates, or pass --insecure on a trusted network", x.name, x.value)
		}
	}
	if c.ID != "" {
		errs = append(errs, raftlog.CheckID(c.ID))
	}
	for _, a := range c.Allow {
		if _, err := location.Within(a, a); err != nil || !strings.Contains(a, "://") {
			refuse("cannot allow jobs to use %q; give a URL such as s3://bucket/prefix or file:///folder", location.Redact(a))
		}
	}
	switch {
	case !c.Join && len(c.Peers) > 0:
		errs = append(errs, raftlog.CheckPeers(c.Peers))
	case c.Join && len(c.Peers) > 0:
		for _, p := range c.Peers { // any number of those that are there
			errs = append(errs, raftlog.CheckPeers([]raftlog.Peer{p}))
		}
		if len(c.others()) == 0 {
			refuse("a joining coordinator has only itself as a peer; list existing coordinators of the cluster")
		}
		if host, _, err := net.SplitHostPort(cmp.Or(c.Advertise, c.Raft)); err == nil && hostport.Any(host) {
			refuse("a joining coordinator must advertise an address that the others can reach; %s is not a specific host", cmp.Or(c.Advertise, c.Raft))
		}
	}
	if c.KeepRuns < 0 || c.KeepFor < 0 {
		refuse("%d ended runs are kept for %s; neither may be negative (0: all, forever)", c.KeepRuns, c.KeepFor)
	}
	errs = append(errs, c.DataPlane.Validate())
	if c.DataPlane == wire.LocalPlane {
		refuse("the data plane local is only for pupil run; a cluster uses auto, mesh or broker")
	}
	if c.Metrics.Listen != "" {
		errs = append(errs, c.Metrics.Validate())
	}
	return errors.Join(errs...)
}

// loopback says whether a host is this machine alone.
func loopback(host string) bool {
	ip := net.ParseIP(host)
	return host == "localhost" || ip != nil && ip.IsLoopback()
}
