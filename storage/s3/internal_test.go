package s3

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"pupil/storage"
)

// TestAddressing looks at the address that requests go to.
func TestAddressing(t *testing.T) {
	yes, no := true, false
	for _, tt := range []struct {
		endpoint string
		style    *bool
		want     string
	}{
		{"", nil, "data.s3.dualstack.eu-west-1.amazonaws.com/"},
		{"", &yes, "s3.dualstack.eu-west-1.amazonaws.com/data/"},
		{"http://store:9000", nil, "store:9000/data/"},
		{"http://store:9000", &no, "data.store:9000/"},
	} {
		c := Config{Bucket: "data", Endpoint: tt.endpoint, Region: "eu-west-1", PathStyle: tt.style, AccessKey: "a", SecretKey: "b", Credentials: Auto}
		client, err := connect(c.withDefaults(), 1)
		if err != nil {
			t.Fatal(err)
		}
		u, err := client.PresignedGetObject(t.Context(), "data", "key", time.Hour, nil)
		if err != nil || u.Host+u.Path != tt.want+"key" {
			t.Errorf("%q: address %s%s, %v; want %s", tt.endpoint, u.Host, u.Path, err, tt.want)
		}
	}
}

// TestCloud: AWS' own endpoints reveal their region, and only there is a machine's role looked for without being told to.
func TestCloud(t *testing.T) {
	for _, name := range []string{"AWS_WEB_IDENTITY_TOKEN_FILE", "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "AWS_CONTAINER_CREDENTIALS_FULL_URI"} {
		t.Setenv(name, "")
	}
	for _, c := range []struct {
		endpoint, region string
		role             bool
	}{
		{"", "", true},
		{"https://s3.eu-west-1.amazonaws.com", "eu-west-1", true},
		{"https://s3.cn-north-1.amazonaws.com.cn", "cn-north-1", true},
		{"https://minio.example:9000", "us-east-1", false},
		{"http://127.0.0.1:9000", "us-east-1", false},
		{"https://amazonaws.com.example", "us-east-1", false},
	} {
		got := Config{Endpoint: c.endpoint, Credentials: Auto}.withDefaults()
		if got.Region != c.region || got.mayHaveRole() != c.role {
			t.Errorf("%q: region %q, a role is looked for: %t; want %q, %t", c.endpoint, got.Region, got.mayHaveRole(), c.region, c.role)
		}
	}
	own := Config{Endpoint: "http://127.0.0.1:9000", Credentials: Role}
	if !own.mayHaveRole() {
		t.Error("a role that is asked for is not looked for")
	}
	if _, err := (Config{Endpoint: own.Endpoint, Credentials: Environment}).keyring(http.DefaultClient); err == nil || !strings.Contains(err.Error(), "(tried: env: there is no key)") {
		t.Errorf("without keys: error %v", err)
	}
}

// TestUnavailable: a store that is away may come back, and one that knows no such bucket says so each time.
func TestUnavailable(t *testing.T) {
	for status, want := range map[int]bool{http.StatusServiceUnavailable: true, http.StatusNotFound: false} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }))
		c := Config{Bucket: "data", Endpoint: server.URL, AccessKey: "a", SecretKey: "b", Credentials: Environment}
		if _, err := Open(t.Context(), c); err == nil || errors.Is(err, storage.ErrUnavailable) != want {
			t.Errorf("status %d: error %v", status, err)
		}
		server.Close()
		if _, err := Open(t.Context(), c); !errors.Is(err, storage.ErrUnavailable) {
			t.Errorf("nobody listens: error %v", err)
		}
	}
}
