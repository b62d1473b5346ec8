package hostport_test

import (
	"net/http"
	"testing"

	"pupil/internal/ops/hostport"
)

func TestForeign(t *testing.T) {
	for _, c := range []struct {
		host, origin, allowed string
		foreign               bool
	}{
		{"127.0.0.1:8088", "", "", false},
		{"[::1]:8088", "http://[::1]:8088", "", false},
		{"host.docker.internal:8088", "", "", false},
		{"pupil:8088", "", "", false},
		{"other.example:8088", "http://other.example:8088", "", true},
		{"localhost.other.example", "", "", true},
		{"localhost:8088", "http://localhost:3000", "", true},
		{"localhost:8088", "null", "", true},
		{"localhost:8088", "http://localhost:3000", "http://localhost:3000", false},
		{"ours.example", "", "https://ours.example", false},
		{"other.example", "https://third.example", "*", false},
	} {
		if r := (&http.Request{Host: c.host, Header: http.Header{"Origin": {c.origin}}}); hostport.Foreign(r, []string{c.allowed}) != c.foreign {
			t.Errorf("%+v", c)
		}
	}
}
