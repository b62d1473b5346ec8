package labelstudio_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"pupil/internal/task/labelstudio"
)

const signature = "?X-Amz-Signature=5ec2e7"

// fetch returns the content at an address, or the error.
func fetch(t *testing.T, c *labelstudio.Client, address string) string {
	body, err := c.Open(t.Context(), 7, address)
	if err != nil {
		return err.Error()
	}
	defer body.Close()
	data, err := io.ReadAll(body)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

// studio is a Label Studio below /ls, which answers with the URL that it was asked for. Its storage redirects to a bucket.
func studio(t *testing.T, bucket string) string {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch token := r.Header.Get("Authorization"); {
		case r.URL.Path == "/ls/api/token/refresh/":
			fmt.Fprint(w, `{"access": "brief"}`)
		case token != "Token legacy" && token != "Bearer brief":
			http.Redirect(w, r, "/ls/user/login/", http.StatusFound)
		case r.URL.Path == "/ls/tasks/7/presign/" && r.FormValue("fileuri") == "czM6Ly9iL2EucG5n":
			http.Redirect(w, r, bucket+"/photos/a.png"+signature, http.StatusSeeOther)
		case strings.Contains(r.URL.Path, "/7/"), strings.HasSuffix(r.URL.Path, "cloud.png"), strings.HasSuffix(r.FormValue("filepath"), "disk.png"),
			strings.Contains(r.RequestURI, "gone"):
			w.WriteHeader(http.StatusNotFound)
		default:
			fmt.Fprint(w, r.RequestURI)
		}
	}))
	t.Cleanup(server.Close)
	return server.URL + "/ls"
}

func TestClientFindsImages(t *testing.T) {
	bucket := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !strings.HasPrefix(r.URL.Path, "/photos/") || r.Header.Get("Authorization")+r.Referer() != "" {
			t.Errorf("the bucket was asked for %s with %v", r.URL, r.Header)
		}
		if strings.HasSuffix(r.URL.Path, "expired.png") {
			w.WriteHeader(http.StatusForbidden)
		}
		fmt.Fprint(w, "bucket ", r.RequestURI)
	}))
	defer bucket.Close()
	base := studio(t, bucket.URL)
	const upload = "/ls/data/upload/1/a.png"
	unnamed := "it is at " + bucket.URL + ", but images are fetched only from the addresses that you name; add that one with --label-studio-images"
	for _, token := range []string{"legacy", "per.so.nal"} {
		c, err := labelstudio.NewClient(base, token, []string{bucket.URL + "/photos"})
		if err != nil {
			t.Fatal(err)
		}
		for address, want := range map[string]string{
			"/data/upload/1/a.png": upload, "upload/1/a.png": upload, upload: upload, base + "/data/upload/1/a.png": upload, bucket.URL + "/data/upload/1/a.png": upload,

			"/data/upload/1/cloud.png":                           "/ls/storage-data/uploaded/?filepath=upload%2F1%2Fcloud.png",
			"/storage-data/uploaded/?filepath=upload/1/disk.png": "/ls/data/upload/1/disk.png",
			"/data/local-files/?d=é 5%/a%23.png":                 "/ls/data/local-files/?d=%C3%A9%205%25/a%23.png",
			"s3://b/a.png":                                       "bucket /photos/a.png" + signature,
			bucket.URL + "/photos/b.png":                         "bucket /photos/b.png",
			"data:image/png;base64,aW1h\nZ2U=":                   "image",

			bucket.URL + "/photos/expired.png" + signature: bucket.URL + " answered 403 for /photos/expired.png",
			bucket.URL + "/photos2/a.png" + signature:      unnamed,
			bucket.URL + "/photos/../a.png":                unnamed,
			bucket.URL + "/data/upload/1/gone.png":         unnamed,
			"/data/upload/1/gone.png":                      strings.TrimSuffix(base, "/ls") + " answered 404 for /ls/data/upload/1/gone.png",
			"http://[" + signature:                         "its address is not a URL",
		} {
			if got := fetch(t, c, address); got != want {
				t.Errorf("%s, with the token %s: %s, want %s", address, token, got, want)
			}
		}
	}
}

func TestClientSaysWhatIsMissing(t *testing.T) {
	closed := httptest.NewServer(nil)
	base := studio(t, closed.URL)
	closed.Close()
	for _, c := range []struct {
		token  string
		others []string
		want   string
	}{
		{"wrong", nil, "PUPIL_LABEL_STUDIO_TOKEN"},
		{"legacy", nil, "redirected to " + closed.URL + ", but"},
		{"legacy", []string{closed.URL}, closed.URL + ": dial"},
	} {
		client, err := labelstudio.NewClient(base, c.token, c.others)
		if err != nil {
			t.Fatal(err)
		}
		if got := fetch(t, client, "s3://b/a.png"); !strings.Contains(got, c.want) || strings.Contains(got, "5ec2e7") {
			t.Errorf("%+v: %s", c, got)
		}
	}
	if _, err := labelstudio.NewClient(base, "", []string{"s3://photos"}); err == nil {
		t.Error("the URI of a bucket passes for its address")
	}
}
