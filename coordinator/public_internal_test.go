package main

import (
	"bytes"
	"cmp"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"pupil/coordinator/serve"
	"pupil/internal/certificate"
	"pupil/internal/ops/invitation"
	"pupil/internal/tools/testfile"
)

func TestOwnCertificates(t *testing.T) {
	own, now := ownCerts(t.TempDir()), time.Now()
	var ca, before []byte
	for _, x := range []struct {
		hosts    []string
		days     int
		reissued bool
	}{
		{[]string{"a.lan"}, 0, true},
		{[]string{"a.lan"}, 100, false},
		{[]string{"a.lan", "10.0.0.1"}, 0, true},
		{[]string{"10.0.0.1"}, 0, true},
		{[]string{"10.0.0.1"}, 320, true},
		{[]string{"10.0.0.1"}, 321, false},
	} {
		if _, err := own.ensure(x.hosts, now.AddDate(0, 0, x.days)); err != nil {
			t.Fatal(err)
		}
		if ca == nil {
			ca = testfile.Read(t, own.files().Authority)
		}
		after := testfile.Read(t, own.files().Certificate)
		if bytes.Equal(before, after) == x.reissued || !bytes.Equal(ca, testfile.Read(t, own.files().Authority)) {
			t.Errorf("%+v: the certificate is not as expected, or the CA has changed", x)
		}
		before = after
	}
	key := filepath.Join(own.folder(), authorityKey)
	if _, err := issuerOf(own.files(), key); err != nil {
		t.Error(err)
	}
	if _, err := issuerOf(own.files(), own.files().Key); err == nil {
		t.Error("a host's key was taken for the CA's")
	}
	if err := os.Remove(key); err != nil {
		t.Fatal(err)
	}
	if _, err := own.ensure([]string{"a.lan"}, now); err == nil || !strings.Contains(err.Error(), "restore") {
		t.Errorf("without the CA's key: %v", err)
	}
}

func TestPublicHost(t *testing.T) {
	c := serve.DefaultConfig()
	c.Folder = t.TempDir()
	public := publicFlags{hosts: []string{"a.lan", "fd00::1"}}
	for want, f := range map[string]serveFlags{
		"coordinator invite --member":  {public: public, peers: "a=a:1,b=b:1,c=c:1"},
		"creates its own certificates": {public: public, tls: tlsFlags{certificate.Files{Authority: "ca.pem"}}},
		"without a port":               {public: publicFlags{hosts: []string{"a.lan:7070"}}},
		"by which others reach":        {public: publicFlags{hosts: []string{"0.0.0.0"}}},
		"also needs --tls-cert":        {public: publicFlags{key: "ca.key"}},
	} {
		c := c
		if err := cmp.Or(f.publicAddresses(serveCommand(), &c), f.goPublic(&c)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v; want %q", err, want)
		}
	}
	f := serveFlags{public: public}
	if err := f.publicAddresses(serveCommand(), &c); err != nil {
		t.Fatal(err)
	}
	got := slices.Concat([]string{c.Listen, c.Raft, c.Advertise, f.embedded.listen, f.embedded.advertise}, c.PublicAddresses, f.profile(c).Addresses)
	want := "0.0.0.0:7070 0.0.0.0:7071 a.lan:7071 0.0.0.0:4222 a.lan:4222 https://a.lan:7070 https://[fd00::1]:7070 https://127.0.0.1:7070"
	if strings.Join(got, " ") != want {
		t.Errorf("got %q", got)
	}
}

func TestProfile(t *testing.T) {
	home := t.TempDir()
	for _, name := range []string{"HOME", "XDG_CONFIG_HOME", "AppData"} {
		t.Setenv(name, home)
	}
	plain := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer plain.Close()
	public := httptest.NewServer(http.NotFoundHandler())
	defer public.Close()
	p := profile{Addresses: []string{"https://" + public.Listener.Addr().String()}, Authority: filepath.Join(home, "ca.pem"), TokenFile: filepath.Join(home, "theirs")}
	if err := p.save(); err != nil {
		t.Fatal(err)
	}
	own := defaultSecret("token")
	testfile.Write(t, own, nil)
	testfile.Write(t, p.Authority, nil)
	for name, x := range map[string]struct {
		atDefault string
		args      []string
		want      []string
	}{
		"no flags":            {public.URL, nil, []string{p.Addresses[0], p.Authority, p.TokenFile}},
		"a plain coordinator": {plain.URL, nil, []string{plain.URL, "", own}},
		"other files":         {public.URL, []string{"--token-file", own, "--tls-ca", "x"}, []string{p.Addresses[0], "x", own}},
		"another cluster":     {public.URL, []string{"--coordinator", plain.URL}, []string{plain.URL, "", own}},
		"the same cluster":    {plain.URL, []string{"--coordinator", p.Addresses[0]}, []string{p.Addresses[0], p.Authority, p.TokenFile}},
	} {
		var f clientFlags
		cmd := &cobra.Command{}
		f.add(cmd)
		f.addresses = []string{x.atDefault}
		if err := cmd.ParseFlags(x.args); err != nil {
			t.Fatal(err)
		}
		err := f.applyProfile()
		if got := append(f.addresses, f.tls.files.Authority, f.tokenFile); err != nil || !slices.Equal(got, x.want) {
			t.Errorf("%s: %q, %v; want %q", name, got, err, x.want)
		}
	}
}

func TestDiagnoseHidesInvitations(t *testing.T) {
	text := "+ worker join --invite " + invitation.Invitation{}.Encode() + " pupil_" + strings.Repeat("0a", 32) + " pupil_worker_steps"
	if got := string(hide([]byte(text))); got != "+ worker join --invite (hidden) (hidden) pupil_worker_steps" {
		t.Errorf("got %q", got)
	}
}
