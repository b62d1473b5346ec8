// Package certificate creates a cluster's certificates, and reloads them when their files change.
//
//	a, err := certificate.NewAuthority("cluster", time.Now(), certificate.AuthorityLife)
//	pair, err := a.Issue(certificate.Request{Hosts: []string{"10.0.0.1"}}, time.Now())
//
//	s, err := certificate.Open(certificate.Files{Certificate: "a.pem", Key: "a.key", Authority: "ca.pem"}, logger)
//	server := s.Server(tls.RequireAndVerifyClientCert)   // for as long as the process lives
//	client := s.Client()                                 // for the next connection; ask anew for each
//
// A Source checks its files at each handshake, and reloads them if they have changed. An unusable pair, such as a new certificate whose key has not been
// replaced yet, is logged once, and the previous pair stays in use. So a renewed certificate, and a bundle of an old and a new authority, take effect
// without a restart.
package certificate
