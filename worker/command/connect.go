package command

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"pupil/internal/base/charset"
	"pupil/internal/base/stall"
	"pupil/internal/cli/config"
	"pupil/internal/job/wire"
	"pupil/internal/ops/certificate"
)

// clusterFlags say where the coordinators are that know the broker.
type clusterFlags struct {
	addresses        []string
	token, tokenFile string
	files            certificate.Files
	patience         time.Duration // for a coordinator that is slow; 0: for ever
	sure             bool          // the addresses are right, or the user has said how long to wait

	learnt atomic.Pointer[[]string] // see current
}

func (f *clusterFlags) add(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringSliceVar(&f.addresses, "coordinator", nil,
		"coordinator to ask for the broker's address (unless --nats-url is set), http(s)://host:port;\na comma-separated list is tried in order")
	flags.StringVar(&f.token, "token", "", "cluster token for --coordinator; prefer PUPIL_TOKEN, since other users can see flags")
	flags.StringVar(&f.tokenFile, "token-file", defaultToken(), "file that contains the cluster token, for --coordinator")
	flags.StringVar(&f.files.Certificate, "tls-cert", "", "PEM certificate that this worker presents to the broker; all three TLS files are reloaded when they change")
	flags.StringVar(&f.files.Key, "tls-key", "", "PEM private key of the certificate")
	flags.StringVar(&f.files.Authority, "tls-ca", "", "PEM certificate of the CA that signed the coordinators' and broker's certificates (default: the system's CAs)")
}

func defaultToken() string {
	folder, err := os.UserConfigDir()
	if err != nil {
		return filepath.Join(".pupil", "token")
	}
	return filepath.Join(folder, "pupil", "token")
}

// tls opens the files of certificates; nil without any.
func (f *clusterFlags) tls(logger *slog.Logger) (*certificate.Source, error) {
	s, err := certificate.Open(f.files, logger)
	if err != nil {
		return nil, config.Usagef("--tls-cert, --tls-key, --tls-ca: %w", err)
	}
	return s, nil
}

// credential returns the worker's token.
func (f *clusterFlags) credential(ctx context.Context, logger *slog.Logger) (token string, err error) {
	if f.token != "" {
		return f.token, nil
	}
	config.Await(ctx, f.tokenFile, logger)
	data, err := os.ReadFile(f.tokenFile)
	if err != nil {
		return "", config.Usagef("cluster token: %w; copy it from a coordinator's host, or set PUPIL_TOKEN", err)
	}
	return strings.TrimSpace(string(charset.Unmark(data))), nil
}

// patience is how long a request is repeated that may never succeed.
const patience = 30 * time.Second

// waiting says how long the coordinators are asked for the broker. An address at which nothing listens may be a late coordinator's, or mistyped.
func (f *clusterFlags) waiting() stall.Patience {
	const late = 5 * time.Minute
	all := cmp.Or(f.patience, math.MaxInt64)
	if f.sure {
		return stall.Patience{Slow: all, Absent: all, Other: min(all, patience)}
	}
	return stall.Patience{Slow: all, Absent: min(all, late), Other: min(all, patience)}
}

// broker asks the coordinators for the broker until one answers.
func (f *clusterFlags) broker(ctx context.Context, files *certificate.Source, logger *slog.Logger, worker, session string) (*wire.Broker, error) {
	for _, a := range f.addresses {
		if u, err := url.Parse(a); err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" {
			return nil, config.Usagef("--coordinator: %q is not a valid address; use http://host:port", a)
		}
	}
	token, err := f.credential(ctx, logger)
	if err != nil {
		return nil, err
	}
	say := func(err error, left time.Duration) {
		logger.Warn("no coordinator has responded yet; retrying, but check --coordinator if it should be running", "for", left, "err", err)
	}
	base := httpClient(files, 0)
	defer base.CloseIdleConnections()
	var b *wire.Broker
	err = f.waiting().Wait(ctx, say, func(ctx context.Context, silence time.Duration) (done bool, err error) {
		client := &http.Client{Transport: stall.Transport{Base: base.Transport, Silence: silence}}
		b, err = askAll(ctx, client, f.current(), token, url.Values{"worker": {worker}, "session": {session}})
		return err == nil || errors.Is(err, errRefused) || errors.Is(err, errUntrusted) || errors.Is(err, certificate.ErrOtherAuthority), err
	})
	return b, err
}

// httpClient returns a client for the coordinators.
func httpClient(files *certificate.Source, timeout time.Duration) *http.Client {
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.Proxy, transport.TLSHandshakeTimeout = nil, 0 // the client has a limit of its own
	if files != nil {
		transport.DialTLSContext = files.DialTLS
	}
	return &http.Client{Transport: transport, Timeout: timeout}
}

// askAll asks all coordinators at once, for one of them may take the question and never answer. The first answer counts.
func askAll(ctx context.Context, client *http.Client, addresses []string, token string, who url.Values) (*wire.Broker, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	type answer struct {
		broker *wire.Broker
		err    error
	}
	heard := make(chan answer, len(addresses))
	for _, a := range addresses {
		go func() {
			b, err := ask(ctx, client, a, token, who)
			if err != nil {
				err = fmt.Errorf("ask the coordinator at %s for the broker: %w", a, err)
			}
			heard <- answer{b, err}
		}()
	}
	var last error
	foreign, untrusted := 0, 0
	for range addresses {
		a := <-heard
		if a.err == nil {
			return a.broker, nil
		}
		if last == nil || weight(a.err) > weight(last) {
			last = a.err
		}
		if _, ok := errors.AsType[*tls.CertificateVerificationError](a.err); ok || errors.Is(a.err, http.ErrSchemeMismatch) {
			untrusted++
		}
		if certificate.OtherAuthority(a.err) {
			foreign++
		}
	}
	if foreign == len(addresses) {
		return nil, config.Usage(reinstalled(addresses[0]))
	}
	if untrusted == len(addresses) {
		return nil, fmt.Errorf("%w; %w", last, errUntrusted)
	}
	return nil, last
}

// weight orders failures: a coordinator that refuses says more than one that is slow, and that more than one that is not there.
func weight(err error) int {
	return slices.IndexFunc([]error{stall.Err, stall.ErrBusy, errRefused}, func(kind error) bool { return errors.Is(err, kind) })
}

// errUntrusted says that no coordinator has shown a certificate that holds for its address.
var errUntrusted = errors.New("check --coordinator and --tls-ca")

// errRefused says that a coordinator will not answer another time either.
var errRefused = errors.New("the coordinator refused")

func ask(ctx context.Context, client *http.Client, address, token string, who url.Values) (*wire.Broker, error) {
	var b wire.Broker
	if err := get(ctx, client, address, "/v1/broker?"+who.Encode(), token, &b); err != nil {
		return nil, err
	}
	if b.URL == "" {
		return nil, fmt.Errorf("%w: its response names no broker", errRefused)
	}
	return &b, nil
}

// get reads a coordinator's response into out, unless that is nil.
func get(ctx context.Context, client *http.Client, address, path, token string, out any) error {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, strings.TrimSuffix(address, "/")+path, nil)
	if err != nil {
		return config.Usagef("--coordinator: %w", err)
	}
	r.Header.Set("Authorization", "Bearer "+token)
	answer, err := client.Do(r)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	data, err := io.ReadAll(io.LimitReader(answer.Body, 1<<16))
	if err != nil {
		return err
	}
	if answer.StatusCode == http.StatusOK {
		if out != nil && json.Unmarshal(data, out) != nil {
			return fmt.Errorf("%w: it responded with %.200q", errRefused, data)
		}
		return nil
	}
	said := struct{ Error string }{strings.TrimSpace(string(data))}
	_ = json.Unmarshal(data, &said) // else it is a proxy's text
	if stall.Busy(answer.StatusCode) {
		return fmt.Errorf("%w: %s: %s", stall.ErrBusy, answer.Status, said.Error)
	}
	return fmt.Errorf("%w: %s: %s", errRefused, answer.Status, said.Error)
}
