package video

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"os"
	"regexp"
	"slices"
	"strings"
)

// ErrUntrusted is the reason for an ErrUnreadable whose server has shown a certificate that the Trust does not cover.
var ErrUntrusted = errors.New("the server's certificate is not trusted")

// Trust says which servers a stream over TLS may come from. The zero value trusts the system's CAs.
type Trust struct {
	Everyone bool // no certificate is checked

	file         string
	certificates []*x509.Certificate
}

// ReadTrust trusts the certificates of a PEM file in place of the system's. Each is a CA's, or a server's own, which then counts under any host name.
func ReadTrust(file string) (Trust, error) {
	t := Trust{file: file}
	if info, err := os.Stat(file); err == nil && (!info.Mode().IsRegular() || info.Size() > 16<<20) { // ffmpeg reads it again
		return t, fmt.Errorf("%s is not a file of certificates", file)
	}
	data, err := os.ReadFile(file)
	if err != nil {
		return t, err
	}
	for block, rest := pem.Decode(data); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != "CERTIFICATE" {
			continue
		}
		c, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return t, fmt.Errorf("%s: %w", file, err)
		}
		t.certificates = append(t.certificates, c)
	}
	if t.certificates == nil {
		return t, fmt.Errorf("%s has no certificate in PEM format; convert a binary one with openssl x509 -inform der", file)
	}
	return t, nil
}

// tlsPorts are the schemes that use TLS, with their usual ports.
var tlsPorts = map[string]string{"https": "443", "rtmps": "443", "rtsps": "322"}

// tlsOptions returns ffmpeg's options for verifying the server. ffmpeg fails on an option that nothing has read, so other schemes get none. Its
// HTTP client keeps the options through redirects. Older RTSP clients take none, so for those the certificate is checked on a connection of our own.
func (in Input) tlsOptions(ctx context.Context) ([]string, error) {
	scheme, _, _ := strings.Cut(in.address, "://")
	t, takesOptions := in.trust, scheme != "rtsps" || rtspVerifies()
	switch {
	case tlsPorts[scheme] == "", t.Everyone && !takesOptions:
		return nil, nil
	case t.Everyone:
		return []string{"-tls_verify", "0"}, nil
	}
	host, port := hostOf(in.address, tlsPorts[scheme])
	if !takesOptions {
		chain, err := certificatesOf(ctx, host, port)
		if err == nil {
			err = t.verify(chain, host)
		}
		return nil, err
	}
	options := []string{"-tls_verify", "1"}
	if file := t.authorities(); file != "" {
		options = append(options, "-ca_file", file)
	}
	if t.file != "" { // a camera's certificate seldom names its address; ffmpeg reports a server that cannot be reached
		if chain, err := certificatesOf(ctx, host, port); err == nil && t.pins(chain[0]) && chain[0].VerifyHostname(host) != nil {
			options = append(options, "-verifyhost", nameOf(chain[0]))
		}
	}
	return options, nil
}

// Caveat says which connections of a stream over TLS the installed ffmpeg does not verify; "": none.
func (in Input) Caveat() string {
	switch {
	case in.trust.Everyone:
	case strings.HasPrefix(in.address, "rtsps:") && !rtspVerifies():
		return "this ffmpeg cannot verify RTSPS, so the certificate is checked only beforehand, on another connection; ffmpeg 9 verifies the stream itself"
	case strings.HasPrefix(in.address, "https:") && strings.Contains(in.formats, "hls") && !verifiesByDefault():
		return "this ffmpeg verifies the server of the playlist, but not those of its segments; ffmpeg 9 verifies both"
	}
	return ""
}

func rtspVerifies() bool { return strings.Contains(help("demuxer=rtsp"), "-tls_verify") }

func verifiesByDefault() bool {
	return regexp.MustCompile(`-tls_verify.*default (true|1)`).MatchString(help("protocol=tls"))
}

// authorities is the file of trusted certificates; "": the TLS library's own. Builds with OpenSSL had none up to ffmpeg 7.
func (t Trust) authorities() string {
	for _, file := range []string{t.file, os.Getenv("SSL_CERT_FILE"), "/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt"} {
		if _, err := os.Stat(file); err == nil {
			return file
		}
	}
	return ""
}

func (t Trust) pins(c *x509.Certificate) bool { return slices.ContainsFunc(t.certificates, c.Equal) }

// verify checks a server's certificates as ffmpeg would.
func (t Trust) verify(chain []*x509.Certificate, host string) error {
	o := x509.VerifyOptions{Intermediates: poolOf(chain[1:])}
	if t.file != "" {
		o.Roots = poolOf(t.certificates)
	}
	if !t.pins(chain[0]) {
		o.DNSName = host
	}
	if _, err := chain[0].Verify(o); err != nil {
		return fmt.Errorf("%w: %w (%v)", ErrUnreadable, ErrUntrusted, err)
	}
	return nil
}

func poolOf(certificates []*x509.Certificate) *x509.CertPool {
	pool := x509.NewCertPool()
	for _, c := range certificates {
		pool.AddCert(c)
	}
	return pool
}

// nameOf returns a host name that a certificate is valid for.
func nameOf(c *x509.Certificate) string {
	switch {
	case len(c.DNSNames) > 0:
		return strings.Replace(c.DNSNames[0], "*", "any", 1)
	case len(c.IPAddresses) > 0:
		return c.IPAddresses[0].String()
	}
	return c.Subject.CommonName
}

// hostOf splits a URL as ffmpeg does, which unlike url.Parse accepts a password that is not escaped.
func hostOf(address, usualPort string) (host, port string) {
	_, authority, _ := strings.Cut(address, "://")
	authority = authority[:strings.IndexAny(authority+"/", "/?#")]
	authority = authority[strings.LastIndexByte(authority, '@')+1:]
	if host, port, err := net.SplitHostPort(authority); err == nil {
		return host, port
	}
	return strings.Trim(authority, "[]"), usualPort
}

// certificatesOf returns the chain that a server shows, unverified. Nothing is sent over the connection, so it accepts the ciphers of old cameras.
func certificatesOf(ctx context.Context, host, port string) ([]*x509.Certificate, error) {
	ctx, cancel := context.WithTimeout(ctx, usualPatience)
	defer cancel()
	config := &tls.Config{InsecureSkipVerify: true, MinVersion: tls.VersionTLS10}
	for _, suite := range append(tls.CipherSuites(), tls.InsecureCipherSuites()...) {
		config.CipherSuites = append(config.CipherSuites, suite.ID)
	}
	conn, err := (&tls.Dialer{Config: config}).DialContext(ctx, "tcp", net.JoinHostPort(host, port))
	if err != nil {
		if network, ok := errors.AsType[*net.OpError](err); ok { // without the address, which may be part of a password with a slash
			return nil, fmt.Errorf("%w: its server cannot be reached: %s", ErrUnreadable, lastPart(network.Err))
		}
		return nil, fmt.Errorf("%w: %w (%v)", ErrUnreadable, ErrUntrusted, err)
	}
	defer conn.Close()
	return conn.(*tls.Conn).ConnectionState().PeerCertificates, nil
}

func lastPart(err error) string {
	return strings.TrimSpace(err.Error()[strings.LastIndexByte(err.Error(), ':')+1:])
}
