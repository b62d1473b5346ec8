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
	"net/http"
	"strings"
	"time"

	"pupil/internal/base/sleep"
	"pupil/internal/base/usage"
	"pupil/internal/certificate"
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
	x := exchange{addresses: i.Addresses, trust: func(host string) *tls.Config { return certificate.Pinned(i.Fingerprint, host) }}
	return x.post(ctx, "/v1/join", Application{Secret: i.Secret[:], Name: name, Nonce: rand.Text(), CSR: csr})
}

// exchange is a request to whichever coordinator responds.
type exchange struct {
	addresses []string
	trust     func(host string) *tls.Config
	token     string
}

// refusal is a coordinator's final response.
type refusal struct {
	Text   string `json:"error"`
	status int
}

func (r *refusal) Error() string { return r.Text }

const (
	patience    = 30 * time.Second // for coordinators that are starting or electing a leader
	requestTime = 5 * time.Second
)

// post tries the coordinators in turn, until one responds or all have proved untrustworthy.
func (x exchange) post(ctx context.Context, path string, a Application) (*Grant, error) {
	if err := CheckAddresses(x.addresses); err != nil {
		return nil, usage.Mark(err)
	}
	for until := time.Now().Add(patience); ; {
		var failures []error
		untrusted := 0
		for _, address := range x.addresses {
			g, err := x.try(ctx, strings.TrimSuffix(address, "/")+path, a)
			if err == nil {
				return g, nil
			}
			if _, refused := errors.AsType[*refusal](err); refused {
				return nil, usage.Mark(fmt.Errorf("the coordinator at %s refused: %w", address, err))
			}
			if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
				untrusted++
			}
			failures = append(failures, err)
		}
		if untrusted == len(x.addresses) {
			return nil, usage.Mark(fmt.Errorf("%w; nothing was sent: check the address, or ask for a new invitation", errors.Join(failures...)))
		}
		if time.Now().After(until) {
			return nil, fmt.Errorf("no coordinator responds: %w; check that one is running, and that this host can reach it", errors.Join(failures...))
		}
		if err := sleep.For(ctx, time.Second/5); err != nil {
			return nil, err
		}
	}
}

func (x exchange) try(ctx context.Context, url string, a Application) (*Grant, error) {
	body, err := json.Marshal(a)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, requestTime)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	r.Header.Set("Content-Type", "application/json")
	if x.token != "" {
		r.Header.Set("Authorization", "Bearer "+x.token)
	}
	transport := &http.Transport{TLSClientConfig: x.trust(r.URL.Hostname()), DisableKeepAlives: true} // no proxies, no redirects
	response, err := transport.RoundTrip(r)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", r.URL.Host, err)
	}
	defer response.Body.Close()
	decoder := json.NewDecoder(io.LimitReader(response.Body, 1<<20))
	if response.StatusCode != http.StatusOK {
		said := &refusal{Text: response.Status, status: response.StatusCode}
		_ = decoder.Decode(said) // else the status says it
		if response.StatusCode > http.StatusInternalServerError {
			return nil, fmt.Errorf("%s: %s", r.URL.Host, said.Text)
		}
		return nil, said
	}
	var g Grant
	if err := decoder.Decode(&g); err != nil {
		return nil, fmt.Errorf("read the response of %s: %w", r.URL.Host, err)
	}
	return &g, nil
}
