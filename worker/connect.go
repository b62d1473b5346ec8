package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"pupil/coordinator/wire"
	"pupil/internal/certificate"
	"pupil/internal/charset"
	"pupil/internal/cli/config"
)

// clusterFlags say where the coordinators are that know the broker.
type clusterFlags struct {
	addresses        []string
	token, tokenFile string
	files            certificate.Files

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

// patience is how long coordinators are asked that do not answer.
const patience = 30 * time.Second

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
	client := httpClient(files, 5*time.Second)
	defer client.CloseIdleConnections()
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	for printed := false; ; printed = true {
		b, err := askAll(ctx, client, f.current(), token, url.Values{"worker": {worker}, "session": {session}})
		if err == nil || errors.Is(err, errRefused) || errors.Is(err, certificate.ErrOtherAuthority) {
			return b, err
		}
		if !printed {
			logger.Warn("no coordinator has responded yet; retrying", "for", patience, "err", err)
		}
		select {
		case <-time.After(time.Second / 5):
		case <-ctx.Done():
			return nil, err
		}
	}
}

// httpClient returns a client for the coordinators.
func httpClient(files *certificate.Source, timeout time.Duration) *http.Client {
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.Proxy = nil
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
	foreign := 0
	for range addresses {
		a := <-heard
		if a.err == nil {
			return a.broker, nil
		}
		if last == nil || errors.Is(a.err, errRefused) { // one that refuses says more than those that do not answer
			last = a.err
		}
		if certificate.OtherAuthority(a.err) {
			foreign++
		}
	}
	if foreign == len(addresses) {
		return nil, config.Usage(reinstalled(addresses[0]))
	}
	return nil, last
}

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
	switch answer.StatusCode {
	case http.StatusServiceUnavailable, http.StatusBadGateway, http.StatusGatewayTimeout, http.StatusTooManyRequests, http.StatusRequestTimeout:
		return fmt.Errorf("%s: %s", answer.Status, said.Error)
	}
	return fmt.Errorf("%w: %s: %s", errRefused, answer.Status, said.Error)
}
