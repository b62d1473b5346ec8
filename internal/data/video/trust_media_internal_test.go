//go:build media

package video

import (
	"bufio"
	"crypto/tls"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/textproto"
	"strings"
	"testing"

	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testvideo"
)

func trusting(t *testing.T, certificates ...*tls.Certificate) Trust {
	file, text := in(t, "camera's.pem"), []byte{}
	for _, c := range certificates {
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Certificate[0]})...)
	}
	testfile.Write(t, file, text)
	trust, err := ReadTrust(file)
	if err != nil {
		t.Fatal(err)
	}
	return trust
}

func serveTLS(t *testing.T, c *tls.Certificate, h http.Handler) string {
	server := httptest.NewUnstartedServer(h)
	server.TLS, server.Config.ErrorLog = &tls.Config{Certificates: []tls.Certificate{*c}}, log.New(io.Discard, "", 0)
	server.StartTLS()
	t.Cleanup(server.Close)
	return server.URL
}

// serveRTSPS is a camera that has no stream, which it can tell only those who accept its certificate.
func serveRTSPS(t *testing.T, c *tls.Certificate) string {
	listener, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{Certificates: []tls.Certificate{*c}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			request := textproto.NewReader(bufio.NewReader(conn))
			if _, err := request.ReadLine(); err == nil {
				fmt.Fprintf(conn, "RTSP/1.0 404 Not Found\r\nCSeq: %s\r\n\r\n", first(request.ReadMIMEHeader()).Get("CSeq"))
			}
			conn.Close()
		}
	}()
	return "rtsps://anna:se@cret@" + listener.Addr().String() + "/1"
}

func TestCertificates(t *testing.T) {
	clip := serve(testfile.Read(t, testvideo.Write(t, in(t, "a.mkv"), halves)))
	camera, authority := issue(t, "camera", nil), issue(t, "authority", nil)
	signed, misnamed := issue(t, "loopback", authority), issue(t, "other", authority)
	for name, c := range map[string]struct {
		shown    *tls.Certificate
		trust    Trust
		accepted bool
	}{
		"unknown": {camera, Trust{}, false}, "unchecked": {camera, Trust{Everyone: true}, true},
		"its own": {camera, trusting(t, camera), true}, "its own, from a CA": {misnamed, trusting(t, misnamed, authority), true},
		"another camera's": {issue(t, "camera", nil), trusting(t, camera), false},
		"from the CA":      {signed, trusting(t, authority), true}, "for another host": {misnamed, trusting(t, authority), false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			times, err := timesOf(t, URL(serveTLS(t, c.shown, clip)+"/a.mkv", c.trust))
			if c.accepted != (len(times) == 1) || c.accepted != (err == nil) || c.accepted == errors.Is(err, ErrUntrusted) {
				t.Errorf("HTTPS: frames at %v: %v", times, err)
			}
			_, err = timesOf(t, URL(serveRTSPS(t, c.shown), c.trust))
			if said := fmt.Sprint(err); c.accepted != strings.Contains(said, "404") || c.accepted == errors.Is(err, ErrUntrusted) || strings.Contains(said, "cret") {
				t.Errorf("RTSPS: %v", err)
			}
		})
	}
	redirect := func(to string) string { return serveTLS(t, signed, http.RedirectHandler(to, http.StatusFound)) }
	for address, want := range map[string]error{
		redirect(serveTLS(t, signed, clip)): nil, redirect(serveTLS(t, camera, clip)): ErrUntrusted,
		strings.Replace(serveTLS(t, camera, clip), "https", "rtmps", 1) + "/live/1": ErrUntrusted, serveTLS(t, camera, clip) + "/a.m3u8": ErrUntrusted,
	} {
		if _, err := timesOf(t, URL(address, trusting(t, authority))); !errors.Is(err, want) {
			t.Errorf("%s: %v, want %v", address, err, want)
		}
	}
}

// TestSegmentsAreVerifiedOrSaidNotToBe holds Caveat to what the installed ffmpeg does.
func TestSegmentsAreVerifiedOrSaidNotToBe(t *testing.T) {
	segments := serveTLS(t, issue(t, "camera", nil), serve(testfile.Read(t, testvideo.Write(t, in(t, "a.ts"), halves))))
	known := issue(t, "loopback", nil)
	input := URL(serveTLS(t, known, serve([]byte("#EXTM3U\n#EXT-X-TARGETDURATION:2\n#EXTINF:2,\n"+segments+"/a.ts\n#EXT-X-ENDLIST\n")))+"/a.m3u8", trusting(t, known))
	if times, err := timesOf(t, input); (err == nil) != (input.Caveat() != "") {
		t.Errorf("frames at %v, %v; the caveat is %q", times, err, input.Caveat())
	}
}
