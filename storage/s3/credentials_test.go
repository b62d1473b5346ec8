//go:build integration

package s3_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"testing"

	"pupil/internal/tools/testfile"
	"pupil/internal/tools/teststore"
	"pupil/storage"
	"pupil/storage/s3"
)

func TestCredentialsFile(t *testing.T) {
	server := teststore.Versity(t)
	file := filepath.Join(t.TempDir(), "credentials")
	text := fmt.Sprintf("[default]\naws_access_key_id = nobody\naws_secret_access_key = nothing\n[pupil]\naws_access_key_id = %s\n"+
		"aws_secret_access_key = %s\n", teststore.AccessKey, teststore.SecretKey)
	testfile.Write(t, file, []byte(text))
	u, err := url.Parse("s3://" + server.Bucket(t) + "?endpoint=" + server.Endpoint)
	if err != nil {
		t.Fatal(err)
	}
	for profile, good := range map[string]bool{"pupil": true, "": false, "missing": false} {
		c, err := s3.Parse(u, func(name string) string {
			return map[string]string{"AWS_SHARED_CREDENTIALS_FILE": file, "PUPIL_S3_PROFILE": profile, "PUPIL_S3_CREDENTIALS": s3.File}[name]
		})
		if err != nil {
			t.Fatal(err)
		}
		if got := works(t, c); got != good {
			t.Errorf("profile %q works: %t", profile, got)
		}
	}
}

// works reports whether a bucket can be opened and written.
func works(t *testing.T, c s3.Config) bool {
	t.Helper()
	b, err := s3.Open(t.Context(), c)
	return err == nil && storage.WriteAll(t.Context(), b, "k", []byte("x")) == nil
}

// TestWebIdentity exchanges a token, as Kubernetes gives one to a pod, for keys at a token service.
func TestWebIdentity(t *testing.T) {
	server := teststore.Versity(t)
	sts := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if err := r.ParseForm(); err != nil || r.Form.Get("WebIdentityToken") != "the token" || r.Form.Get("RoleArn") != "arn:aws:iam::1:role/x" {
			http.Error(w, "denied", http.StatusForbidden)
			return
		}
		fmt.Fprintf(w, `<AssumeRoleWithWebIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><AssumeRoleWithWebIdentityResult><Credentials><AccessKeyId>%s</AccessKeyId>`+
			`<SecretAccessKey>%s</SecretAccessKey><Expiration>2100-01-01T00:00:00Z</Expiration></Credentials>`+
			`</AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`, teststore.AccessKey, teststore.SecretKey)
	}))
	defer sts.Close()
	token := filepath.Join(t.TempDir(), "token")
	t.Setenv("AWS_WEB_IDENTITY_TOKEN_FILE", token)
	t.Setenv("AWS_ROLE_ARN", "arn:aws:iam::1:role/x")
	for text, good := range map[string]bool{"the token": true, "another": false} {
		testfile.Write(t, token, []byte(text))
		c := config(t, "s3://"+server.Bucket(t)+"?credentials=iam&sts="+sts.URL+"&endpoint="+server.Endpoint)
		if got := works(t, c); got != good {
			t.Errorf("%s works: %t", text, got)
		}
	}
}

// roleKeys is what a metadata service answers: the store's keys, as those of a role.
func roleKeys(w http.ResponseWriter) {
	fmt.Fprintf(w, `{"Code": "Success", "AccessKeyId": %q, "SecretAccessKey": %q, "Expiration": "2100-01-01T00:00:00Z"}`,
		teststore.AccessKey, teststore.SecretKey)
}

// TestMachineRole gets keys from a machine's metadata service, which wants a session's token (IMDSv2).
func TestMachineRole(t *testing.T) {
	server := teststore.Versity(t)
	const path = "/latest/meta-data/iam/security-credentials/"
	metadata := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked := r.Method + " " + r.URL.Path
		if asked == "PUT /latest/api/token" && r.Header.Get("X-aws-ec2-metadata-token-ttl-seconds") != "" {
			fmt.Fprint(w, "session")
			return
		}
		if r.Header.Get("X-aws-ec2-metadata-token") != "session" {
			http.Error(w, "no token", http.StatusUnauthorized)
			return
		}
		switch asked {
		case "GET " + path:
			fmt.Fprint(w, "trainer")
		case "GET " + path + "trainer":
			roleKeys(w)
		default:
			http.NotFound(w, r)
		}
	}))
	defer metadata.Close()
	c := config(t, "s3://"+server.Bucket(t)+"?credentials=iam&sts="+metadata.URL+"&endpoint="+server.Endpoint)
	if !works(t, c) {
		t.Error("the machine's role does not open the store")
	}
}

// TestContainerRole gets keys from the service that a container's environment names.
func TestContainerRole(t *testing.T) {
	server := teststore.Versity(t)
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/keys" || r.Header.Get("Authorization") != "the token" {
			http.Error(w, "denied", http.StatusForbidden)
			return
		}
		roleKeys(w)
	}))
	defer service.Close()
	t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", service.URL+"/keys")
	for token, good := range map[string]bool{"the token": true, "another": false} {
		t.Setenv("AWS_CONTAINER_AUTHORIZATION_TOKEN", token)
		c := config(t, "s3://"+server.Bucket(t)+"?credentials=iam&endpoint="+server.Endpoint)
		if got := works(t, c); got != good {
			t.Errorf("%s works: %t", token, got)
		}
	}
}
