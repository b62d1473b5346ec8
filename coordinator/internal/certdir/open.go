package certdir

import (
	"log/slog"

	"pupil/internal/base/usage"
	"pupil/internal/ops/certificate"
)

// Open opens the files of the TLS flags, and returns nil if none is named. A process that listens needs a certificate of its own.
func Open(files certificate.Files, logger *slog.Logger, listens bool) (*certificate.Source, error) {
	if files == (certificate.Files{}) {
		return nil, nil
	}
	if files.Authority == "" || listens && (files.Certificate == "" || files.Key == "") {
		return nil, usage.Errorf("TLS requires three files: a certificate (--tls-cert), its key (--tls-key) and the CA's certificate (--tls-ca); " +
			"create them with coordinator certs init")
	}
	s, err := certificate.Open(files, logger)
	if err != nil {
		return nil, usage.Errorf("--tls-cert, --tls-key, --tls-ca: %w", err)
	}
	return s, nil
}
