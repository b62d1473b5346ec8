package serve_test

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"pupil/worker/serve"
)

// TestImagesOfPages: a page sends an image as FileReader and canvas give it, and programs in either alphabet of base64.
func TestImagesOfPages(t *testing.T) {
	r := start(t, nil)
	data := square(t, 3)
	plain := base64.StdEncoding.EncodeToString(data)
	ask := func(text string) (int, string) {
		body := fmt.Sprintf(`{"images":[{"name":"a","data":%q}]}`, text)
		response, err := http.Post(r.url+"/v1/features", "application/json", strings.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		var answer bytes.Buffer
		if _, err := answer.ReadFrom(response.Body); err != nil {
			t.Fatal(err)
		}
		return response.StatusCode, answer.String()
	}
	_, want := ask(plain)
	for name, text := range map[string]string{
		"a data URL": "data:image/png;base64," + plain, "for URLs": base64.RawURLEncoding.EncodeToString(data), "in lines": plain[:40] + "\r\n" + plain[40:],
		"with space around": " data:image/png;base64, " + plain + "\n",
	} {
		if code, got := ask(text); code != http.StatusOK || got != want {
			t.Errorf("%s: %d, %s", name, code, got)
		}
	}
	for text, want := range map[string]string{"data:image/svg+xml,<svg/>": "without base64", "?": "not base64"} {
		if code, got := ask(text); code != http.StatusBadRequest || !strings.Contains(got, want) {
			t.Errorf("%s: %d, %s", text, code, got)
		}
	}
}

// TestPagesOfOtherOrigins: a browser lets a page read the answer when the origin comes back, and asks first when it sends more than a form.
func TestPagesOfOtherOrigins(t *testing.T) {
	const page = "http://localhost:3000"
	for name, tt := range map[string]struct {
		origins []string
		origin  string
		want    string
	}{
		"none are allowed": {nil, page, ""}, "this one": {[]string{"https://app.example", page}, page, page},
		"another": {[]string{"https://app.example"}, page, ""}, "all": {[]string{"*"}, page, page}, "no page": {[]string{"*"}, "", ""},
	} {
		r := start(t, func(c *serve.Config) { c.Origins, c.Tokens = tt.origins, []string{strings.Repeat("t", 32)} })
		for _, method := range []string{http.MethodOptions, http.MethodPost} {
			request, err := http.NewRequestWithContext(t.Context(), method, r.url+"/v1/features", bytes.NewReader(square(t, 3)))
			if err != nil {
				t.Fatal(err)
			}
			request.Header.Set("Content-Type", "image/png")
			if tt.origin != "" {
				request.Header.Set("Origin", tt.origin)
			}
			wantCode := http.StatusOK
			if method == http.MethodOptions {
				request.Header.Set("Access-Control-Request-Method", "POST")
				if wantCode = http.StatusNoContent; tt.want == "" {
					wantCode = http.StatusMethodNotAllowed
				}
			} else {
				request.Header.Set("Authorization", "Bearer "+strings.Repeat("t", 32))
			}
			response, err := http.DefaultClient.Do(request)
			if err != nil {
				t.Fatal(err)
			}
			response.Body.Close()
			if got := response.Header.Get("Access-Control-Allow-Origin"); got != tt.want || response.StatusCode != wantCode {
				t.Errorf("%s, %s: origin %q, code %d; want %q, %d", name, method, got, response.StatusCode, tt.want, wantCode)
			}
			list, headers := "Access-Control-Expose-Headers", []string{"X-Request-ID", "Retry-After", "WWW-Authenticate", "Allow"}
			if method == http.MethodOptions {
				list, headers = "Access-Control-Allow-Headers", []string{"Authorization", "Content-Type", "X-Request-ID", "Traceparent"}
			}
			for _, header := range headers {
				if got := response.Header.Get(list); slices.Contains(strings.Split(got, ", "), header) != (tt.want != "") {
					t.Errorf("%s: %s is %q; look for %s", name, list, got, header)
				}
			}
		}
	}
	for _, origin := range []string{"localhost:3000", "http://localhost:3000/", "ftp://x", "", "HTTP://X"} {
		c := serve.DefaultConfig()
		if c.Origins = []string{origin}; c.Validate() == nil {
			t.Errorf("the origin %q was taken", origin)
		}
	}
}

func TestOtherSitesNeedATokenOrConsent(t *testing.T) {
	r := start(t, func(c *serve.Config) { c.Origins = []string{"https://app.example"} })
	for _, c := range []struct {
		host, origin string
		want         int
	}{{"", "https://app.example", http.StatusOK}, {"", "https://other.example", http.StatusForbidden}, {"other.example", "", http.StatusForbidden}} {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, r.url+"/v1/info", nil)
		if err != nil {
			t.Fatal(err)
		}
		request.Host, request.Header["Origin"] = c.host, []string{c.origin}
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		if response.Body.Close(); response.StatusCode != c.want {
			t.Errorf("%+v: status %d", c, response.StatusCode)
		}
	}
}
