package invitation

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"time"

	"pupil/internal/base/stall"
	"pupil/internal/base/usage"
	"pupil/internal/ops/certificate"
)

// Application is the body of POST /v1/join, and with CSR alone of POST /v1/certificates.
type Application struct {
	Secret []byte `json:"secret,omitempty"` // of the invitation
	Name   string `json:"name,omitempty"`   // starts the name of the new token
	Nonce  string `json:"nonce,omitempty"`  // a repeated request gets the same token
	CSR    []byte `json:"csr,omitempty"`    // DER; workers send one, users do not
}

// Grant is the response to an Application.
type Grant struct {
	Name        string `json:"name,omitempty"` // of the token
	Role        string `json:"role,omitempty"`
	Token       string `json:"token,omitempty"`
	Authority   string `json:"ca"`                    // PEM: the CAs and their revocation lists
	Certificate string `json:"certificate,omitempty"` // PEM
}

// Accept exchanges the invitation for a token whose name starts with name. It sends nothing to a server whose CA has another fingerprint.
func (i Invitation) Accept(ctx context.Context, name string, csr []byte) (*Grant, error) {
	var g Grant
	if err := i.Post(ctx, "/v1/join", Application{Secret: i.Secret[:], Name: name, Nonce: rand.Text(), CSR: csr}, &g); err != nil {
		return nil, err
	}
	return &g, nil
}

// Post sends a request as JSON to whichever of the invitation's coordinators responds, and reads the response. Like Accept, it checks their CA first.
func (i Invitation) Post(ctx context.Context, path string, request, response any) error {
	x := exchange{addresses: i.Addresses, logger: i.Logger, trust: func(host string) *tls.Config { return certificate.Pinned(i.Fingerprint, host) }}
	return x.post(ctx, path, request, response)
}

// exchange is a request to whichever coordinator responds.
type exchange struct {
	addresses []string
	trust     func(host string) *tls.Config
	token     string
	logger    *slog.Logger // may be nil
}

// refusal is a coordinator's final response.
type refusal struct {
	Text   string `json:"error"`
	status int
}

func (r *refusal) Error() string { return r.Text }

// patience is for coordinators that are starting or electing a leader. An invitation's addresses are not mistyped, but they may be out of date.
var patience = stall.Patience{Slow: 10 * time.Minute, Absent: 30 * time.Second, Other: 30 * time.Second}

// post tries the coordinators in turn, until one responds or all have proved untrustworthy.
func (x exchange) post(ctx context.Context, path string, in, out any) error {
	if err := CheckAddresses(x.addresses); err != nil {
		return usage.Mark(err)
	}
	say := func(err error, left time.Duration) {
		if x.logger != nil && (errors.Is(err, stall.Err) || errors.Is(err, stall.ErrBusy)) {
			x.logger.Warn("no coordinator has responded yet; retrying", "for", left, "err", err)
		}
	}
	done := false
	err := patience.Wait(ctx, say, func(ctx context.Context, silence time.Duration) (_ bool, err error) {
		done, err = x.round(ctx, silence, path, in, out)
		return done, err
	})
	if done || ctx.Err() != nil {
		return err
	}
	return fmt.Errorf("no coordinator responds: %w; check that one is running and that its port is open to this host, or if the cluster has other "+
		"coordinators by now, get a new invitation from one of them", err)
}

// round tries each coordinator once, and reports whether the outcome is final.
func (x exchange) round(ctx context.Context, silence time.Duration, path string, in, out any) (done bool, err error) {
	var failures []error
	untrusted := 0
	for _, address := range x.addresses {
		err := x.try(ctx, silence, strings.TrimSuffix(address, "/")+path, in, out)
		if err == nil {
			return true, nil
		}
		if _, refused := errors.AsType[*refusal](err); refused {
			return true, usage.Mark(fmt.Errorf("the coordinator at %s refused: %w", address, err))
		}
		if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
			untrusted++
		}
		failures = append(failures, err)
	}
	if untrusted == len(x.addresses) && certificate.OtherAuthority(failures[0]) {
		cause := certificate.ErrOtherAuthority.Error()
		if x.token == "" {
			cause += ", without the invitation's fingerprint"
		}
		return true, usage.Mark(fmt.Errorf("the coordinator at %s: %s, so %s; nothing was sent: ask for a new invitation", x.addresses[0], cause, certificate.Reinstalled))
	}
	if untrusted == len(x.addresses) {
		return true, usage.Mark(fmt.Errorf("%w; nothing was sent: check the address, or ask for a new invitation", errors.Join(failures...)))
	}
	return false, errors.Join(failures...)
}

func (x exchange) try(ctx context.Context, silence time.Duration, url string, in, out any) error {
	body, err := json.Marshal(in)
	if err != nil {
		return err
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader(body))
	if err != nil {
		return err
	}
	r.Header.Set("Content-Type", "application/json")
	if x.token != "" {
		r.Header.Set("Authorization", "Bearer "+x.token)
	}
	transport := &http.Transport{TLSClientConfig: x.trust(r.URL.Hostname()), DisableKeepAlives: true} // no proxies, no redirects
	response, err := stall.Transport{Base: transport, Silence: silence}.RoundTrip(r)
	if err != nil {
		return fmt.Errorf("%s: %w", r.URL.Host, err)
	}
	defer response.Body.Close()
	decoder := json.NewDecoder(io.LimitReader(response.Body, 1<<20))
	if response.StatusCode != http.StatusOK {
		said := &refusal{Text: response.Status, status: response.StatusCode}
		_ = decoder.Decode(said) // else the status says it
		if stall.Busy(response.StatusCode) {
			return fmt.Errorf("%s is %w: %s", r.URL.Host, stall.ErrBusy, said.Text)
		}
		if response.StatusCode > http.StatusInternalServerError {
			return fmt.Errorf("%s: %s", r.URL.Host, said.Text)
		}
		return said
	}
	if err := decoder.Decode(out); err != nil {
		return fmt.Errorf("read the response of %s: %w", r.URL.Host, err)
	}
	return nil
}
