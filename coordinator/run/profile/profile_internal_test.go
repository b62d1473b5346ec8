package profile

import (
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"pupil/internal/ops/certificate"
	"pupil/internal/tools/testfile"
)

func TestProfile(t *testing.T) {
	home := t.TempDir()
	for _, name := range []string{"HOME", "XDG_CONFIG_HOME", "AppData"} {
		t.Setenv(name, home)
	}
	plain := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer plain.Close()
	public := httptest.NewServer(http.NotFoundHandler())
	defer public.Close()
	p := Profile{Addresses: []string{"https://" + public.Listener.Addr().String()}, Authority: filepath.Join(home, "ca.pem"), TokenFile: filepath.Join(home, "theirs")}
	if err := p.Save(); err != nil {
		t.Fatal(err)
	}
	own := Path("token")
	testfile.Write(t, own, nil)
	testfile.Write(t, p.Authority, nil)
	for name, x := range map[string]struct {
		atDefault string
		given     Options
		want      []string
	}{
		"no flags":            {public.URL, Options{}, []string{p.Addresses[0], p.Authority, p.TokenFile}},
		"a plain coordinator": {plain.URL, Options{}, []string{plain.URL, "", own}},
		"other files":         {public.URL, Options{ChoseTokenFile: true, ChoseAuthority: true, TLS: certificate.Files{Authority: "x"}}, []string{p.Addresses[0], "x", own}},
		"another cluster":     {public.URL, Options{ChoseAddresses: true, Addresses: []string{plain.URL}}, []string{plain.URL, "", own}},
		"the same cluster":    {plain.URL, Options{ChoseAddresses: true, Addresses: p.Addresses}, []string{p.Addresses[0], p.Authority, p.TokenFile}},
	} {
		f := x.given
		f.TokenFile = own
		if !f.ChoseAddresses {
			f.Addresses = []string{x.atDefault}
		}
		f.Patience = 15 * time.Second
		err := f.applyProfile()
		if got := append(f.Addresses, f.TLS.Authority, f.TokenFile); err != nil || !slices.Equal(got, x.want) {
			t.Errorf("%s: %q, %v; want %q", name, got, err, x.want)
		}
	}
}
