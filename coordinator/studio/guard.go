package studio

import (
	"crypto/sha256"
	"crypto/subtle"
	"fmt"
	"net"
	"net/http"
	"sync"

	"pupil/coordinator/api"
	"pupil/coordinator/control"
)

// guard lets only the page itself use the interface. A secret in the address that is opened is shown with each request, which no other site can do
// and no other program on this machine sees: cookies would also go to servers on other ports of it.
//
// That token is a hash of a lasting secret and of this start's nonce. An open tab knows the secret, and so outlives a restart. It never sends it, so a
// program that takes the port meanwhile sees only a token that has expired.
type guard struct {
	secret, nonce, token string

	mu   sync.Mutex
	once string // opens the page one time; "": it was used
}

func newGuard(secret string) *guard {
	nonce := control.NewSecret()
	return &guard{secret: secret, nonce: nonce, token: fmt.Sprintf("%.16x", sha256.Sum256([]byte(secret+nonce)))}
}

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

const closed = "open this page at the address that pupil studio printed"

// check says what is wrong with who asks.
func (g *guard) check(w http.ResponseWriter, r *http.Request) error {
	if subtle.ConstantTimeCompare([]byte(r.Header.Get("Authorization")), []byte("Bearer "+g.token)) != 1 {
		w.Header().Set("Pupil-Nonce", g.nonce)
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
