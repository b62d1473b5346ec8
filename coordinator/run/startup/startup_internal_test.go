package startup

import (
	"cmp"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pupil/coordinator/control"
	"pupil/coordinator/raftlog"
	"pupil/coordinator/serve"
	"pupil/internal/ops/certificate"
)

// TestEmbedded: where the broker within a coordinator is follows from where the coordinator is.
func TestEmbedded(t *testing.T) {
	three := []raftlog.Peer{{ID: "a", Address: "a.example:7071"}, {ID: "b", Address: "b.example:7071"}, {ID: "c", Address: "10.0.0.3:7071"}}
	type place struct {
		host, advertise string
		port            int
		routes          *control.Routes
	}
	for name, x := range map[string]struct {
		change func(*serve.Config, *Embedded)
		want   place
		wrong  string
	}{
		"one on this machine": {func(*serve.Config, *Embedded) {}, place{host: "127.0.0.1", port: 4222}, ""},
		"three": {
			func(c *serve.Config, _ *Embedded) {
				c.Listen, c.Raft, c.Peers = "10.0.0.1:7070", "10.0.0.1:7071", three
			},
			place{"10.0.0.1", "", 4222, &control.Routes{
				Host: "10.0.0.1", Port: 6222, Advertise: "a.example:6222", Peers: []string{"b.example:6222", "10.0.0.3:6222"},
			}},
			"",
		},
		"three, on all addresses, with a port": {
			func(c *serve.Config, f *Embedded) {
				c.Listen, c.Raft, c.Peers, f.Routes = "0.0.0.0:7070", "0.0.0.0:7071", three, "[::]:7222"
			},
			place{"0.0.0.0", "a.example:4222", 4222, &control.Routes{
				Host: "::", Port: 7222, Advertise: "a.example:7222", Peers: []string{"b.example:7222", "10.0.0.3:7222"},
			}},
			"",
		},
		"one for other machines": { // its port for coordinators is for none
			func(c *serve.Config, _ *Embedded) { c.Listen = "0.0.0.0:7070" }, place{host: "0.0.0.0", port: 4222}, "",
		},
		"one that joins": {
			func(c *serve.Config, f *Embedded) {
				c.Join, c.Listen, c.Raft, c.Advertise, f.Peers = true, "0.0.0.0:7070", "0.0.0.0:7071", "d.example:7071", "a.example:6222, d.example:6222"
			},
			place{"0.0.0.0", "d.example:4222", 4222, &control.Routes{Host: "0.0.0.0", Port: 6222, Advertise: "d.example:6222", Peers: []string{"a.example:6222"}}},
			"",
		},
		"one that others will join": {
			func(_ *serve.Config, f *Embedded) {
				f.Routes, f.Listen, f.Advertise = "127.0.0.1:1", "127.0.0.1:2", "n.example:3"
			},
			place{"127.0.0.1", "n.example:3", 2, &control.Routes{Host: "127.0.0.1", Port: 1, Advertise: "127.0.0.1:1"}},
			"",
		},
		"one that joins nobody": {func(c *serve.Config, _ *Embedded) { c.Join = true }, place{}, "--nats-peers"},
		"several on one host": {
			func(c *serve.Config, _ *Embedded) {
				c.Peers = []raftlog.Peer{{ID: "a", Address: "127.0.0.1:1"}, {ID: "b", Address: "127.0.0.1:2"}, {ID: "c", Address: "127.0.0.1:3"}}
			}, place{}, "several coordinators share the host 127.0.0.1",
		},
		"plain": {func(_ *serve.Config, f *Embedded) { f.Listen = "10.0.0.1:4222" }, place{}, "--nats-listen: the broker would listen on 10.0.0.1:4222 without TLS"},
		"plain routes": {
			func(_ *serve.Config, f *Embedded) { f.Routes = "10.0.0.1:6222" },
			place{},
			"--nats-routes: the broker would listen on 10.0.0.1:6222 without TLS",
		},
		"no port":      {func(_ *serve.Config, f *Embedded) { f.Listen = "127.0.0.1" }, place{}, "--nats-listen"},
		"no address":   {func(_ *serve.Config, f *Embedded) { f.Advertise = "0.0.0.0:4222" }, place{}, "--nats-advertise"},
		"no peer":      {func(_ *serve.Config, f *Embedded) { f.Peers = "a.example" }, place{}, "--nats-peers"},
		"no peer port": {func(_ *serve.Config, f *Embedded) { f.Peers = "a.example:0" }, place{}, "--nats-peers"},
	} {
		t.Run(name, func(t *testing.T) {
			c, f := serve.DefaultConfig(), Embedded{}
			c.ID = "a"
			x.change(&c, &f)
			c.Insecure = !strings.HasPrefix(name, "plain")
			o, err := f.options(c)
			if x.wrong != "" {
				if err == nil || !strings.Contains(err.Error(), x.wrong) {
					t.Errorf("error %v; want one with %q", err, x.wrong)
				}
				return
			}
			if got := (place{o.Host, o.Advertise, o.Port, o.Routes}); err != nil || !reflect.DeepEqual(got, x.want) || o.Name != "a" {
				t.Errorf("%+v (routes %+v), error %v; want %+v (routes %+v)", got, got.routes, err, x.want, x.want.routes)
			}
		})
	}
}

func TestPublicHost(t *testing.T) {
	c := serve.DefaultConfig()
	c.Folder = t.TempDir()
	public := []string{"a.lan", "fd00::1"}
	for want, f := range map[string]Options{
		"coordinator invite --member":  {Hosts: public, Peers: "a=a:1,b=b:1,c=c:1"},
		"creates its own certificates": {Hosts: public, TLS: certificate.Files{Authority: "ca.pem"}},
		"without a port":               {Hosts: []string{"a.lan:7070"}},
		"by which others reach":        {Hosts: []string{"0.0.0.0"}},
		"also needs --tls-cert":        {AuthorityKey: "ca.key"},
	} {
		c := c
		if err := cmp.Or(f.publicAddresses(&c), f.goPublic(&c)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v; want %q", err, want)
		}
	}
	f := Options{Hosts: public}
	if err := f.publicAddresses(&c); err != nil {
		t.Fatal(err)
	}
	got := slices.Concat([]string{c.Listen, c.Raft, c.Advertise, f.Embedded.Listen, f.Embedded.Advertise}, c.PublicAddresses, f.localProfile(c).Addresses)
	want := "0.0.0.0:7070 0.0.0.0:7071 a.lan:7071 0.0.0.0:4222 a.lan:4222 https://a.lan:7070 https://[fd00::1]:7070 https://127.0.0.1:7070"
	if strings.Join(got, " ") != want {
		t.Errorf("got %q", got)
	}
}
