package chaos

import (
	"strings"
	"testing"
)

func TestParseStore(t *testing.T) {
	for _, name := range []string{"PUPIL_S3_ENDPOINT", "AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"} {
		t.Setenv(name, "")
	}
	for address, want := range map[string]string{
		"s3://b/p?endpoint=http://127.0.0.1:9000": "",
		"s3://b/p":                            "endpoint",
		"s3://b/p?endpoint=http://h&secret=x": "unknown parameter",
		"/tmp/runs":                           "is not an s3://",
		"file:///tmp/runs":                    "is not an s3://",
		"s3://b/\x7f":                         "is not an s3://",
	} {
		err := ParseStore(address)
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", address, err, want)
		}
	}
}
