package s3

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"net/http"
	"os"
	"time"

	"pupil/internal/base/charset"
	"pupil/internal/base/stall"
)

// transport returns the way to the store: HTTP/1.1 with a connection for each request under way.
func (c Config) transport() (http.RoundTripper, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if c.CA != "" {
		pem, err := os.ReadFile(c.CA)
		if err != nil {
			return nil, fmt.Errorf("certificates: %w", err)
		}
		if config.RootCAs, err = x509.SystemCertPool(); err != nil {
			config.RootCAs = x509.NewCertPool() // a system without certificates of its own
		}
		if !config.RootCAs.AppendCertsFromPEM(charset.Unmark(pem)) {
			return nil, fmt.Errorf("certificates: %s contains none in PEM format", c.CA)
		}
	}
	dialer := &net.Dialer{Timeout: 10 * time.Second, KeepAlive: 15 * time.Second}
	return stall.Transport{Silence: c.Stall, Base: &http.Transport{
		Proxy: http.ProxyFromEnvironment, DialContext: dialer.DialContext, TLSClientConfig: config, TLSHandshakeTimeout: 10 * time.Second,
		MaxIdleConnsPerHost: 64, IdleConnTimeout: c.Stall / 2, ExpectContinueTimeout: time.Second,
		DisableCompression: true, // objects are stored as they are
	}}, nil
}
