package serve

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"pupil/internal/ops/hostport"
)

// anyOrigin lets pages of all origins ask.
const anyOrigin = "*"

// The headers beyond those that the fetch standard lets every page send and read: all that the server looks at, with those of W3C's
// trace context, which the tracing of a page adds to each request; and all that it sets.
const (
	accepted = "Authorization, Content-Type, " + requestID + ", Traceparent, Tracestate, Baggage"
	exposed  = requestID + ", Retry-After, WWW-Authenticate, Allow"
)

// checkOrigin says what is wrong with an origin, which browsers send as scheme://host:port, without a path.
func checkOrigin(origin string) error {
	u, err := url.Parse(origin)
	if origin == anyOrigin || err == nil && (u.Scheme == "http" || u.Scheme == "https") && u.Host != "" && u.Scheme+"://"+u.Host == origin &&
		strings.ToLower(origin) == origin {
		return nil
	}
	return fmt.Errorf("%q is not an origin; use the form https://app.example or http://localhost:3000, or * for all", origin)
}

// ownSite keeps the pages of other sites from a server without tokens, which they could reach through the user's browser.
func (s *Server) ownSite(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if s.accepts("") && !s.config.Private && hostport.Foreign(r, s.config.Origins) {
			fail(w, &failure{http.StatusForbidden, "forbidden", "a server without tokens answers no other site or public host name; add it to --origins, or use --tokens-file"})
			return
		}
		next.ServeHTTP(w, r)
	})
}

// shared lets pages of the configured origins read the answers (the fetch standard's CORS protocol), and answers the question that a
// browser asks before it sends JSON or a token.
func (s *Server) shared(next http.Handler) http.Handler {
	if len(s.config.Origins) == 0 {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h, origin := w.Header(), r.Header.Get("Origin")
		h.Add("Vary", "Origin")
		allowed := origin != "" && (slices.Contains(s.config.Origins, origin) || slices.Contains(s.config.Origins, anyOrigin))
		if allowed {
			h.Set("Access-Control-Allow-Origin", origin)
			h.Set("Access-Control-Expose-Headers", exposed)
		}
		if allowed && r.Method == http.MethodOptions && r.Header.Get("Access-Control-Request-Method") != "" {
			h.Set("Access-Control-Allow-Methods", "GET, POST")
			h.Set("Access-Control-Allow-Headers", accepted)
			h.Set("Access-Control-Max-Age", "3600") // seconds
			w.WriteHeader(http.StatusNoContent)
			return
		}
		next.ServeHTTP(w, r)
	})
}
