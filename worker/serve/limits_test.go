package serve_test

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"pupil/worker/serve"
)

// held is a request whose body has not ended; finish ends it and returns the answer.
func (r *running) held(path string) (finish func() (int, string)) {
	r.t.Helper()
	body, feed := io.Pipe()
	type result struct {
		code int
		body string
	}
	done := make(chan result, 1)
	go func() {
		response, err := http.Post(r.url+path, "image/png", body)
		if err != nil {
			done <- result{body: err.Error()}
			return
		}
		defer response.Body.Close()
		text, _ := io.ReadAll(response.Body)
		done <- result{response.StatusCode, string(text)}
	}()
	image := square(r.t, 1)
	if _, err := feed.Write(image[:20]); err != nil { // it returns when the client has taken it
		r.t.Fatal(err)
	}
	return func() (int, string) {
		_, err := feed.Write(image[20:])
		if err := feed.CloseWithError(io.EOF); err != nil {
			r.t.Error(err)
		}
		a := <-done
		if err != nil {
			a.body += err.Error()
		}
		return a.code, a.body
	}
}

// occupied waits until the server says that n requests are being answered.
func (r *running) occupied(n int) {
	r.t.Helper()
	for {
		if _, body := r.do(r.request(http.MethodGet, "/metrics", "", nil)); strings.Contains(string(body), fmt.Sprintf("\npupil_serve_requests_active %d\n", n)) {
			return
		}
	}
}

// Of two requests with one place the later one is refused.
func TestTooManyRequests(t *testing.T) {
	r := idle(t, func(c *serve.Config) { c.Requests = 1 })
	ctx, leave := context.WithCancel(t.Context())
	refused := make(chan string, 2)
	for range 2 {
		request := r.request(http.MethodPost, "/v1/features", "image/png", bytes.NewReader(square(t, 1))).WithContext(ctx)
		go func() {
			response, err := http.DefaultClient.Do(request)
			if err != nil {
				refused <- err.Error()
				return
			}
			defer response.Body.Close()
			body, _ := io.ReadAll(response.Body)
			refused <- fmt.Sprint(response.StatusCode, response.Header.Get("Retry-After"), string(body))
		}()
	}
	if text := <-refused; !strings.HasPrefix(text, `4291{"error":{"code":"busy"`) {
		t.Error(text)
	}
	leave()
	<-refused
	r.occupied(0)
}

// A request that still arrives takes no place, but the bytes of all have a limit.
func TestSlowClientTakesNoPlace(t *testing.T) {
	r := start(t, func(c *serve.Config) { c.Requests, c.MaxBody = 1, 1<<10 })
	finish := r.held("/v1/features")
	r.occupied(1)
	if code, body := r.post("/v1/features", "image/png", square(t, 1)); code != 200 {
		t.Errorf("meanwhile: %d %s", code, body)
	}
	if code, body := r.post("/v1/features", "image/png", make([]byte, 1<<10)); code != 429 {
		t.Errorf("as many bytes as all requests may have: %d %s", code, body)
	}
	if code, body := finish(); code != 200 {
		t.Errorf("the first request: %d %s", code, body)
	}
	r.occupied(0)
	if code, body := r.post("/v1/features", "image/png", make([]byte, 1<<10)); code != 422 {
		t.Errorf("afterwards: %d %s", code, body)
	}
}

// A client that hangs up before its image is there has made no bad request.
func TestClientLeavesEarly(t *testing.T) {
	r := start(t, nil)
	c, err := net.Dial("tcp", strings.TrimPrefix(r.url, "http://"))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := fmt.Fprintf(c, "POST /v1/features HTTP/1.1\r\nHost: x\r\nContent-Type: image/png\r\nContent-Length: 1000\r\n\r\nhalf"); err != nil {
		t.Fatal(err)
	}
	r.occupied(1)
	c.Close()
	var metrics []byte
	for !strings.Contains(string(metrics), `path="/v1/features"}`) {
		_, metrics = r.do(r.request(http.MethodGet, "/metrics", "", nil))
	}
	if !strings.Contains(string(metrics), `{code="499",path="/v1/features"} 1`) {
		t.Errorf("%s", metrics)
	}
}

// A client that sends half of its request, and then nothing, is told so.
func TestSlowClient(t *testing.T) {
	r := start(t, func(c *serve.Config) { c.Timeout = 200 * time.Millisecond })
	c, err := net.Dial("tcp", strings.TrimPrefix(r.url, "http://"))
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if _, err := fmt.Fprintf(c, "POST /v1/features HTTP/1.1\r\nHost: x\r\nContent-Type: image/png\r\nContent-Length: 1000\r\n\r\nhalf"); err != nil {
		t.Fatal(err)
	}
	response, err := http.ReadResponse(bufio.NewReader(c), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != 408 || !strings.Contains(string(body), "slow") {
		t.Errorf("%d %s, %v", response.StatusCode, body, err)
	}
}

// A path that is none, and a method that a path does not take, are reported in JSON as every other refusal.
func TestNoSuchPath(t *testing.T) {
	r := start(t, nil)
	for _, c := range []struct {
		method, path string
		code         int
		word, allow  string
	}{
		{http.MethodGet, "/v1/nothing", 404, "no_path", ""},
		{http.MethodPost, "/v2/classify", 404, "no_path", ""},
		{http.MethodGet, "/v1/classify", 405, "wrong_method", "POST"},
		{http.MethodDelete, "/healthz", 405, "wrong_method", "GET"},
		{http.MethodPost, "/", 405, "wrong_method", "GET"},
	} {
		response, err := http.DefaultClient.Do(r.request(c.method, c.path, "", nil))
		if err != nil {
			t.Fatal(err)
		}
		var body struct {
			Error struct{ Code, Message string }
		}
		err = json.NewDecoder(response.Body).Decode(&body)
		response.Body.Close()
		if err != nil || response.StatusCode != c.code || body.Error.Code != c.word || body.Error.Message == "" ||
			response.Header.Get("Allow") != c.allow || response.Header.Get("Content-Type") != "application/json" {
			t.Errorf("%s %s: %d %+v %v, %v", c.method, c.path, response.StatusCode, body, response.Header, err)
		}
	}
}

// idle is a server without workers.
func idle(t *testing.T, change func(*serve.Config)) *running {
	t.Helper()
	m, err := teacher()
	if err != nil {
		t.Fatal(err)
	}
	c := serve.DefaultConfig()
	change(&c)
	s, err := serve.New(m, nil, nil, c)
	if err != nil {
		t.Fatal(err)
	}
	web := httptest.NewServer(s.Handler())
	t.Cleanup(web.Close)
	return &running{t: t, url: web.URL, router: described(t)}
}

// Without workers nobody answers: the request ends by its timeout.
func TestTimeout(t *testing.T) {
	r := idle(t, func(c *serve.Config) { c.Timeout = 50 * time.Millisecond })
	if code, body := r.post("/v1/features", "image/png", square(t, 1)); code != 504 {
		t.Errorf("%d %s", code, body)
	}
	if response, _ := r.do(r.request(http.MethodGet, "/readyz", "", nil)); response.StatusCode != 503 {
		t.Errorf("it says that it is ready: %d", response.StatusCode)
	}
}

// What has begun is answered, and then Run returns.
func TestShutdown(t *testing.T) {
	r := start(t, nil)
	finish := r.held("/v1/classify")
	r.occupied(1)
	r.end()
	for { // until the listener is closed
		c, err := net.Dial("tcp", strings.TrimPrefix(r.url, "http://"))
		if err != nil {
			break
		}
		c.Close()
	}
	if code, body := finish(); code != 200 {
		t.Errorf("%d %s", code, body)
	}
	err := <-r.ended
	r.ended <- err
	if err != nil {
		t.Error(err)
	}
}

// Where somebody asks whether the server is ready, it says that it is not before it ends, and answers meanwhile.
func TestNotReadyBeforeItEnds(t *testing.T) {
	r := start(t, func(c *serve.Config) { c.Drain = 6 * time.Second })
	ready := func() int {
		response, _ := r.do(r.request(http.MethodGet, "/readyz", "", nil))
		return response.StatusCode
	}
	if code := ready(); code != 200 {
		t.Fatalf("at first: %d", code)
	}
	r.end()
	for ready() != 503 {
	}
	if code, body := r.post("/v1/classify", "image/png", square(t, 1)); code != 200 {
		t.Errorf("%d %s", code, body)
	}
}

// A client that hangs up is not an error of the server's, and each request has an id in the answer and in the log.
func TestRequestsAreLogged(t *testing.T) {
	var log lockedBuffer
	r := idle(t, func(c *serve.Config) {
		c.Logger = slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug}))
	})
	ctx, leave := context.WithCancel(t.Context())
	request := r.request(http.MethodPost, "/v1/features", "image/png", bytes.NewReader(square(t, 1))).WithContext(ctx)
	request.Header.Set("X-Request-ID", "mine")
	left := make(chan error)
	go func() {
		response, err := http.DefaultClient.Do(request)
		if err == nil {
			response.Body.Close()
		}
		left <- err
	}()
	r.occupied(1)
	leave()
	if err := <-left; err == nil {
		t.Error("the client has not left")
	}
	r.occupied(0)
	var metrics []byte
	for !strings.Contains(string(metrics), `path="/v1/features"}`) { // which counts when all is done
		var response *http.Response
		response, metrics = r.do(r.request(http.MethodGet, "/metrics", "", nil))
		if response.Header.Get("X-Request-ID") == "" {
			t.Fatal("an answer has no id")
		}
	}
	if !strings.Contains(string(metrics), `{code="499",path="/v1/features"} 1`) || strings.Contains(string(metrics), `code="5`) {
		t.Errorf("%s", metrics)
	}
	for !strings.Contains(log.String(), "id=mine method=POST path=/v1/features status=499") {
	}
}

// lockedBuffer is a log that several goroutines write.
type lockedBuffer struct {
	sync.Mutex
	bytes.Buffer
}

func (b *lockedBuffer) Write(p []byte) (int, error) {
	b.Lock()
	defer b.Unlock()
	return b.Buffer.Write(p)
}

func (b *lockedBuffer) String() string {
	b.Lock()
	defer b.Unlock()
	return b.Buffer.String()
}

// Many clients at the same time get what each would get alone.
func TestManyClients(t *testing.T) {
	r := start(t, func(c *serve.Config) { c.Threads, c.Batch = 2, 5 })
	alone := make([][]byte, 12)
	for i := range alone {
		_, alone[i] = r.post("/v1/features", "image/png", square(t, i))
	}
	var wg sync.WaitGroup
	for client := range 24 {
		wg.Go(func() {
			for i := range 5 {
				at := (client + i) % len(alone)
				response, err := http.Post(r.url+"/v1/features", "image/png", bytes.NewReader(square(t, at)))
				if err != nil {
					t.Error(err)
					return
				}
				got, err := io.ReadAll(response.Body)
				response.Body.Close()
				if err != nil || response.StatusCode != 200 || !bytes.Equal(got, alone[at]) {
					t.Errorf("client %d: %d, %v", client, response.StatusCode, err)
				}
			}
		})
	}
	wg.Wait()
}

// raw sends a request as a client does that closes the connection, piece by piece with pauses, and returns the answer.
func (r *running) raw(header string, pause time.Duration, pieces ...[]byte) *http.Response {
	r.t.Helper()
	return r.send(header+"\r\nConnection: close", pause, pieces...)
}

// send is raw for a client that keeps the connection.
func (r *running) send(header string, pause time.Duration, pieces ...[]byte) *http.Response {
	r.t.Helper()
	c, err := net.Dial("tcp", strings.TrimPrefix(r.url, "http://"))
	if err != nil {
		r.t.Fatal(err)
	}
	r.t.Cleanup(func() { c.Close() })
	if _, err := io.WriteString(c, header+"\r\nHost: x\r\n\r\n"); err != nil {
		r.t.Fatal(err)
	}
	tick := time.NewTicker(max(pause, time.Nanosecond))
	defer tick.Stop()
	for _, p := range pieces {
		<-tick.C
		if _, err := c.Write(p); err != nil {
			r.t.Fatalf("the server does not take the request: %v", err)
		}
	}
	response, err := http.ReadResponse(bufio.NewReader(c), nil)
	if err != nil {
		r.t.Fatalf("the answer is lost: %v", err)
	}
	r.t.Cleanup(func() { response.Body.Close() })
	return response
}

// TestRefusalsArrive: clients that send all before they read, and close, get the refusal.
func TestRefusalsArrive(t *testing.T) {
	r := start(t, func(c *serve.Config) { c.MaxBody, c.Tokens = 1<<20, []string{strings.Repeat("t", 16)} })
	large := make([]byte, 3<<20)
	const token = "\r\nAuthorization: bearer tttttttttttttttt"
	for header, want := range map[string]int{
		"POST /v1/features HTTP/1.1":         http.StatusUnauthorized,
		"POST /v1/features HTTP/1.1" + token: http.StatusRequestEntityTooLarge,
		"POST /v1/nothing HTTP/1.1" + token:  http.StatusNotFound,
	} {
		if a := r.raw(fmt.Sprintf("%s\r\nContent-Length: %d", header, len(large)), 0, large); a.StatusCode != want {
			t.Errorf("%q: %s, want %d", header, a.Status, want)
		}
	}
}

// TestSlowUpload: an image may come slowly, and without a type.
func TestSlowUpload(t *testing.T) {
	r := start(t, func(c *serve.Config) { c.Timeout = time.Second })
	image := square(t, 1)
	var pieces [][]byte
	for i := range 12 { // 2.4 times the timeout in all
		pieces = append(pieces, image[i*len(image)/12:(i+1)*len(image)/12])
	}
	if a := r.raw(fmt.Sprintf("POST /v1/features HTTP/1.1\r\nContent-Length: %d", len(image)), 200*time.Millisecond, pieces...); a.StatusCode != http.StatusOK {
		t.Errorf("%s", a.Status)
	}
}

// TestStalledBody: a body that nobody wants holds no connection when it never comes.
func TestStalledBody(t *testing.T) {
	r := start(t, func(c *serve.Config) { c.Timeout = 200 * time.Millisecond })
	if a := r.send("GET /healthz HTTP/1.1\r\nContent-Length: 100", 0); a.StatusCode != http.StatusOK {
		t.Errorf("%s", a.Status)
	}
}

// A body within the limit takes a few times its size, however many images it names, and its refusal is short.
func TestJSONOfEmptyImages(t *testing.T) {
	r := start(t, func(c *serve.Config) { c.MaxBody = 4 << 20 })
	for want, body := range map[int]string{
		http.StatusRequestEntityTooLarge: `{"images":[` + strings.Repeat("{},", 1<<20) + `{}]}`,
		http.StatusBadRequest:            `{"` + strings.Repeat("k", 1<<20) + `":1}`,
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		response, err := http.DefaultClient.Do(r.request(http.MethodPost, "/v1/features", "application/json", strings.NewReader(body)))
		if err != nil {
			t.Fatal(err)
		}
		n, _ := io.Copy(io.Discard, response.Body)
		response.Body.Close()
		runtime.ReadMemStats(&after)
		if took := (after.TotalAlloc - before.TotalAlloc) >> 20; response.StatusCode != want || n > 1000 || took > 40 {
			t.Errorf("status %d with %d bytes, after %d MB; want %d", response.StatusCode, n, took, want)
		}
	}
}
