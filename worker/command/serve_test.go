package command

import (
	"bufio"
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"encoding/pem"
	"io"
	"math/big"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testlimit"
)

// selfSigned writes a certificate of 127.0.0.1 and its key, and returns who trusts it.
func selfSigned(t *testing.T, folder string, number int64) *x509.CertPool {
	t.Helper()
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	shape := &x509.Certificate{
		SerialNumber: big.NewInt(number), Subject: pkix.Name{CommonName: "test"}, NotBefore: time.Unix(0, 0),
		NotAfter: time.Unix(1<<32, 0), IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, IsCA: true, BasicConstraintsValid: true,
	}
	der, err := x509.CreateCertificate(nil, shape, shape, key.Public(), key) // this kind of key signs without randomness
	if err != nil {
		t.Fatal(err)
	}
	secret, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	for name, block := range map[string]*pem.Block{"cert.pem": {Type: "CERTIFICATE", Bytes: der}, "key.pem": {Type: "PRIVATE KEY", Bytes: secret}} {
		testfile.Write(t, filepath.Join(folder, name), pem.EncodeToMemory(block))
	}
	trusted, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	pool := x509.NewCertPool()
	pool.AddCert(trusted)
	return pool
}

// serving starts pupil serve as a user does. end stops it, and returns what it has ended with.
func serving(t *testing.T, args ...string) (url string, end func() error) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	t.Cleanup(cancel)
	cmd := serveCommand()
	cmd.Flags().String("log-level", "info", "")
	cmd.Flags().String("log-format", "text", "")
	out, in := io.Pipe()
	cmd.SetOut(in)
	cmd.SetErr(io.Discard)
	cmd.SetArgs(append(args, "--listen", "127.0.0.1:0"))
	cmd.SilenceUsage, cmd.SilenceErrors = true, true
	ended := make(chan error, 1)
	go func() {
		err := cmd.ExecuteContext(ctx)
		in.CloseWithError(io.EOF)
		ended <- err
	}()
	line, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		t.Fatalf("%q, %v, %v", line, err, <-ended)
	}
	_, url, _ = strings.Cut(strings.TrimSpace(line), " on ")
	return url, func() error {
		cancel()
		return <-ended
	}
}

// A server with TLS, tokens, a head and a gallery, as a user starts it and ends it.
func TestServe(t *testing.T) {
	const token = "a token of some length"
	model, folder, images := copied(t), t.TempDir(), corners(t)
	pool := selfSigned(t, folder, 1)
	tokens, people := filepath.Join(folder, "tokens"), filepath.Join(folder, "people.gallery")
	testfile.Write(t, tokens, []byte(strings.ReplaceAll(token, " ", "-")+"\n"))
	if _, _, err := perform(fitHeadCommand(), nil, model, images); err != nil {
		t.Fatal(err)
	}
	if _, _, err := perform(enrollCommand(), nil, model, images, "--gallery", people); err != nil {
		t.Fatal(err)
	}
	url, end := serving(t, model, "--tls-cert", filepath.Join(folder, "cert.pem"), "--tls-key", filepath.Join(folder, "key.pem"),
		"--tokens-file", tokens, "--gallery", people, "--threads", "2")
	if !strings.HasPrefix(url, "https://127.0.0.1:") {
		t.Fatalf("it serves on %q", url)
	}
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: pool}}}
	for path, want := range map[string]string{"/v1/classify": "near", "/v1/identify": "near"} {
		request, err := http.NewRequest(http.MethodPost, url+path, bytes.NewReader(square(t, 2)))
		if err != nil {
			t.Fatal(err)
		}
		request.Header.Set("Authorization", "Bearer "+strings.ReplaceAll(token, " ", "-"))
		request.Header.Set("Content-Type", "image/png")
		response, err := client.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		body, err := io.ReadAll(response.Body)
		response.Body.Close()
		if err != nil || response.StatusCode != 200 || !json.Valid(body) || !strings.Contains(string(body), want) {
			t.Errorf("%s: %d %s, %v", path, response.StatusCode, body, err)
		}
	}
	client.CloseIdleConnections()
	if err := end(); err != nil {
		t.Errorf("it ended with %v", err)
	}
}

// What is put in the place of a head, a gallery, a certificate and tokens is taken up; what is broken is not.
func TestServeFollowsItsFiles(t *testing.T) {
	before := followEvery
	followEvery = 10 * time.Millisecond
	defer func() { followEvery = before }()
	model, folder, images := copied(t), t.TempDir(), corners(t)
	pool := selfSigned(t, folder, 1)
	tokens, people := filepath.Join(folder, "tokens"), filepath.Join(folder, "people.gallery")
	write := func(name, text string) {
		testfile.Write(t, name, []byte(text))
	}
	write(tokens, "the-first-of-the-tokens")
	if _, _, err := perform(enrollCommand(), nil, model, images, "--gallery", people); err != nil {
		t.Fatal(err)
	}
	url, end := serving(t, model, "--tls-cert", filepath.Join(folder, "cert.pem"), "--tls-key", filepath.Join(folder, "key.pem"),
		"--tokens-file", tokens, "--gallery", people)
	type state struct {
		Head       string
		Classes    []string
		Identities int
		number     int64 // of the certificate
		code       int
	}
	ask := func(token string) (s state) {
		transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: pool}, DisableKeepAlives: true}
		request, err := http.NewRequest(http.MethodGet, url+"/v1/info", nil)
		if err != nil {
			t.Fatal(err)
		}
		request.Header.Set("Authorization", "Bearer "+token)
		response, err := (&http.Client{Transport: transport}).Do(request)
		if err != nil {
			return s // the certificate is another one
		}
		defer response.Body.Close()
		if err := json.NewDecoder(response.Body).Decode(&s); err != nil {
			t.Fatal(err)
		}
		s.code, s.number = response.StatusCode, response.TLS.PeerCertificates[0].SerialNumber.Int64()
		return s
	}
	until := func(token string, is func(state) bool) {
		t.Helper()
		limit := testlimit.For(t, "the server to take it up")
		for !is(ask(token)) {
			if limit.Err() != nil {
				t.Fatal(context.Cause(limit))
			}
		}
	}
	if s := ask("the-first-of-the-tokens"); s.code != 200 || s.Identities != 2 || s.Head != "" || s.number != 1 {
		t.Fatalf("%+v", s)
	}
	write(tokens, "short")
	if _, _, err := perform(fitHeadCommand(), nil, model, images, "--replace"); err != nil {
		t.Fatal(err)
	}
	until("the-first-of-the-tokens", func(s state) bool { return len(s.Head) == 64 && len(s.Classes) == 2 })
	if _, _, err := perform(enrollCommand(), nil, model, filepath.Join(images, "near"), "--name", "third", "--gallery", people); err != nil {
		t.Fatal(err)
	}
	until("the-first-of-the-tokens", func(s state) bool { return s.Identities == 3 })
	write(tokens, "the-second-of-the-tokens")
	until("the-second-of-the-tokens", func(s state) bool { return s.code == 200 })
	if s := ask("the-first-of-the-tokens"); s.code != 401 {
		t.Errorf("the old token is taken: %+v", s)
	}
	pool = selfSigned(t, folder, 2)
	until("the-second-of-the-tokens", func(s state) bool { return s.number == 2 })
	if err := end(); err != nil {
		t.Error(err)
	}
}

func TestServeRefuses(t *testing.T) {
	folder := t.TempDir()
	empty := filepath.Join(folder, "empty")
	testfile.Write(t, empty, nil)
	for want, args := range map[string][]string{
		"a student's folder":     {},
		"no usable model":        {folder},
		"--tls-cert and":         {teacher, "--tls-cert", empty},
		"contains no token":      {teacher, "--tokens-file", empty},
		"no such file":           {teacher, "--tokens-file", empty + "x"},
		"with pupil enroll":      {teacher, "--gallery", folder + "/none"},
		"threads is 0":           {teacher, "--threads", "0"},
		"missing port":           {teacher, "--listen", "127.0.0.1"},
		"not found":              {teacher, "--head", folder + "/none.safetensors"},
		"max body is 5 bytes":    {teacher, "--max-bytes", "5"},
		"timeout is 0s; it must": {teacher, "--timeout", "0s"},
	} {
		cmd := serveCommand()
		cmd.Flags().String("log-level", "info", "")
		cmd.Flags().String("log-format", "text", "")
		if err := fails(cmd, args...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v: got %v, want %q", args, err, want)
		}
	}
}
