package agent

import "testing"

func TestSharedHost(t *testing.T) {
	for _, x := range []struct{ local, broker, want string }{
		{"127.0.0.1:5000", "tls://a.lan:4222", "a.lan"},
		{"10.0.0.2:5000", "tls://a.lan:4222", ""},
		{"127.0.0.1:5000", "tls://localhost:4222", ""},
		{"[::1]:5000", "tls://[::1]:4222", ""},
	} {
		if got := sharedHost(x.local, x.broker); got != x.want {
			t.Errorf("%+v: got %q", x, got)
		}
	}
}
