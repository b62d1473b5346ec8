package studio

import (
	"crypto/subtle"
	"net"
	"net/http"
	"sync"

	"pupil/coordinator/api"
	"pupil/coordinator/control"
)

// guard lets only the page itself use the interface. A secret in the address that is opened is shown with each request, which no other site can do
// and no other program on this machine sees: cookies would also go to servers on other ports of it.
type guard struct {
	token string

	mu   sync.Mutex
	once string // opens the page one time; "": it was used
}

func newGuard() *guard { return &guard{token: control.NewSecret()} }

// key makes a secret that is good for one time: others on this machine can read the command that opens the browser.
func (g *guard) key() string {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.once = control.NewSecret()
	return g.once
}

// enter gives the token for a key.
func (g *guard) enter(key string) (string, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.once == "" || subtle.ConstantTimeCompare([]byte(key), []byte(g.once)) != 1 {
		return "", &api.Error{Code: api.Unauthorized, Text: closed}
	}
	g.once = ""
	return g.token, nil
}

const closed = "open this page at the address that coordinator studio printed"

// check says what is wrong with who asks.
func (g *guard) check(r *http.Request) error {
	if subtle.ConstantTimeCompare([]byte(r.Header.Get("Authorization")), []byte("Bearer "+g.token)) != 1 {
		return &api.Error{Code: api.Unauthorized, Text: closed}
	}
	return nil
}

// own refuses requests that name another host, as those of a site whose name leads here, and those of other sites' pages.
func own(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		host, _, err := net.SplitHostPort(r.Host)
		if err != nil {
			host = r.Host
		}
		ip := net.ParseIP(host)
		origin := r.Header.Get("Origin")
		if host != "localhost" && (ip == nil || !ip.IsLoopback()) || origin != "" && origin != "http://"+r.Host {
			(&api.Error{Code: api.Forbidden, Text: "only the studio's own page may make this request"}).Write(w)
			return
		}
		next.ServeHTTP(w, r)
	})
}
