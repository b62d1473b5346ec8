package certificate

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"sync"
)

// bundleVariables name the certificates that Python and curl trust. Go itself reads only the first, and not on macOS or Windows.
var bundleVariables = [...]string{"SSL_CERT_FILE", "REQUESTS_CA_BUNDLE", "CURL_CA_BUNDLE"}

// transports are kept by the values of those variables, so that connections are reused.
var transports sync.Map

// Downloads returns the transport for public files. It trusts the system's authorities and those that the environment names, such as a company's.
func Downloads() http.RoundTripper {
	var paths, none [len(bundleVariables)]string
	for i, name := range bundleVariables {
		paths[i] = os.Getenv(name)
	}
	if paths == none {
		return http.DefaultTransport
	}
	if known, ok := transports.Load(paths); ok {
		return known.(http.RoundTripper)
	}
	pool, err := x509.SystemCertPool()
	if err != nil {
		pool = x509.NewCertPool()
	}
	for _, path := range paths {
		addBundle(pool, path) // Advice names a bad one if it matters
	}
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.TLSClientConfig = &tls.Config{RootCAs: pool}
	transports.Store(paths, transport)
	return transport
}

// addBundle adds the certificates of a PEM file, or of a folder of them, and reports whether there were any.
func addBundle(pool *x509.CertPool, path string) (found bool) {
	files := []string{path}
	entries, _ := os.ReadDir(path)
	for _, e := range entries {
		files = append(files, filepath.Join(path, e.Name()))
	}
	for _, file := range files {
		data, _ := os.ReadFile(file)
		found = pool.AppendCertsFromPEM(data) || found
	}
	return found
}

// Advice says what to do about a download that failed because of the server's certificate. For other errors it is "".
func Advice(err error) string {
	if _, untrusted := errors.AsType[*tls.CertificateVerificationError](err); !untrusted {
		return ""
	}
	for _, name := range bundleVariables {
		if path := os.Getenv(name); path != "" && !addBundle(x509.NewCertPool(), path) {
			return fmt.Sprintf("no certificate can be read from %s; set %s to a PEM file", path, name)
		}
	}
	return "if your network has its own certificate authority, set SSL_CERT_FILE or REQUESTS_CA_BUNDLE to its PEM file"
}
