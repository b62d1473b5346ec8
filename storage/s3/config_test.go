package s3_test

import (
	"encoding/json"
	"fmt"
	"io"
	"log"
	"log/slog"
	"net/url"
	"strings"
	"testing"

	"pupil/storage/s3"
)

var discard = log.New(io.Discard, "", 0)

func TestParse(t *testing.T) {
	yes := true
	env := map[string]string{
		"AWS_REGION": "eu-9", "PUPIL_S3_ENDPOINT": "https://from-environment:9000", "AWS_ENDPOINT_URL": "https://aws-wide",
		"AWS_PROFILE": "work", "AWS_ACCESS_KEY_ID": "aws", "AWS_SECRET_ACCESS_KEY": "aws-secret", "AWS_SESSION_TOKEN": "aws-session",
	}
	for address, want := range map[string]s3.Config{
		"s3://b": {
			Bucket: "b", Endpoint: "https://from-environment:9000", Region: "eu-9", Profile: "work", Credentials: s3.Auto,
			AccessKey: "aws", SecretKey: "aws-secret", Session: "aws-session",
		},
		"s3://b/a/c/?endpoint=http://x:1&region=r&path_style=true&ca=/ca.pem&profile=p&credentials=file&credentials_file=/f&sts=https://s": {
			Bucket: "b", Prefix: "a/c", Endpoint: "http://x:1", Region: "r", PathStyle: &yes, CA: "/ca.pem", Profile: "p",
			Credentials: s3.File, File: "/f", STS: "https://s", AccessKey: "aws", SecretKey: "aws-secret", Session: "aws-session",
		},
	} {
		u, err := url.Parse(address)
		if err != nil {
			t.Fatal(err)
		}
		got, err := s3.Parse(u, func(name string) string { return env[name] })
		if err != nil {
			t.Fatal(err)
		}
		if (got.PathStyle == nil) != (want.PathStyle == nil) || got.PathStyle != nil && !*got.PathStyle {
			t.Errorf("%s: path style %v", address, got.PathStyle)
		}
		got.PathStyle, want.PathStyle = nil, nil
		if got != want {
			t.Errorf("%s: %+v, want %+v", address, got, want)
		}
	}
}

func TestParseRefuses(t *testing.T) {
	for address, want := range map[string]string{
		"s3:///prefix":                        "names no bucket",
		"s3://key:hunter2@b":                  "PUPIL_S3_ACCESS_KEY",
		"s3://b:9000/p":                       "endpoint=",
		"s3://b?secret_key=hunter2":           `unknown parameter "secret_key"`,
		"s3://b?endpoint=x:9000":              "must begin with http://",
		"s3://b?endpoint=ftp://x":             "must begin with http://",
		"s3://b?endpoint=https://x/path":      "after the host",
		"s3://b?endpoint=https://u:hunter2@x": "without a user",
		"s3://b?region=a&region=b":            "2 times",
		"s3://b?path_style=maybe":             "true or false",
		"s3://b?credentials=hunter2":          "credentials must be",
		"s3://b?sts=nowhere":                  "sts is",
		"s3://b/a//c":                         "not allowed",
		"s3://b#x":                            "%23",
	} {
		u, err := url.Parse(address)
		if err != nil {
			t.Fatal(err)
		}
		_, err = s3.Parse(u, environment(nil))
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: %v; want an error with %q", address, err, want)
		}
	}
	u := &url.URL{Scheme: "s3", Host: "b"}
	half := func(name string) string {
		return map[string]string{"PUPIL_S3_ACCESS_KEY": "a", "AWS_SECRET_ACCESS_KEY": "b"}[name]
	}
	if _, err := s3.Parse(u, half); err == nil || !strings.Contains(err.Error(), "only one") {
		t.Errorf("half a pair of keys: %v", err)
	}
}

// TestConfigHidesSecrets prints a configuration in every way that a log may.
func TestConfigHidesSecrets(t *testing.T) {
	c := s3.Config{Bucket: "b", SecretKey: "hunter2", Session: "hunter3"}
	var logged strings.Builder
	slog.New(slog.NewJSONHandler(&logged, nil)).Info("x", "config", c)
	slog.New(slog.NewTextHandler(&logged, nil)).Info("x", "config", c, "key", c.SecretKey)
	encoded, err := json.Marshal(c)
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{
		logged.String(), string(encoded), fmt.Sprint(c), fmt.Sprintf("%+v %#v %s %q", c, c, c.SecretKey, c.Session),
	} {
		if strings.Contains(text, "hunter") || !strings.Contains(text, "(secret)") {
			t.Errorf("secrets are not hidden in %q", text)
		}
	}
}
