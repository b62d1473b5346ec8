package serve

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"pupil/coordinator/api"
	"pupil/coordinator/cluster"
	"pupil/coordinator/control"
	"pupil/internal/job/wire"
	"pupil/internal/ops/invitation"
)

// tokenPrefix begins each token that was drawn here.
const tokenPrefix = "pupil_"

// clusterToken is the name, in logs, of the token that the coordinators share.
const clusterToken = "the cluster's token"

// authorized lets only those through whose token has a role.
func (s *server) authorized(role cluster.Role, next http.HandlerFunc) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if role != anonymous {
			name, err := s.admit(r, role)
			if errors.Is(err, errCatchingUp) && !aboutItself(r) { // the leader judges the token
				s.leading(w, r, func(*control.Service) { fail(w, err) })
				return
			}
			if err != nil {
				fail(w, err)
				return
			}
			if r.Method != http.MethodGet && role != fileUser {
				s.logger.Info("request", "method", r.Method, "path", r.URL.Path, "token", name, "from", r.RemoteAddr)
			}
		}
		if role != fileUser { // uploads have their own limit
			r.Body = http.MaxBytesReader(w, r.Body, api.MaxBody)
		}
		next(w, r)
	})
}

// admit says whose token a request shows, and refuses one without the role.
func (s *server) admit(r *http.Request, role cluster.Role) (name string, err error) {
	header := r.Header.Get("Authorization")
	if header == "" && s.config.Public && cluster.Viewer.May(role) {
		return "nobody's", nil
	}
	leads := s.service.Load() != nil // asked first, since the tokens are complete only from then on
	name, has, known := s.owner(header)
	if name == "" && aboutItself(r) {
		name, has, known = s.awaitOwner(r.Context(), header)
	}
	drawn := strings.HasPrefix(header, "Bearer "+tokenPrefix)
	switch {
	case drawn && name == "" && !s.led():
		return "", s.noLeader()
	case drawn && name == "" && !s.surelyUnknown(r, leads), drawn && s.led() && !s.log.CaughtUp():
		return "", errCatchingUp
	case !known:
		return "", refuse(api.Unauthorized, "a valid, unexpired token is required: "+s.whyUnknown(header, name))
	case role == fileUser && (has.May(cluster.Submitter) || has.May(cluster.Joiner)):
	case role == fileUser:
		return "", refuse(api.Forbidden, fmt.Sprintf("the token %s has the role %s; only submitters and workers may use the storage", name, has))
	case !has.May(role):
		return "", refuse(api.Forbidden, fmt.Sprintf("the token %s has the role %s; %s %s needs %s", name, has, r.Method, r.URL.Path, role))
	}
	return name, nil
}

// whyUnknown explains why the token of a header opens nothing, and what to do. Only an expired one has a name.
func (s *server) whyUnknown(header, name string) string {
	const again = "ask an administrator for a new invitation (coordinator invite) or token (coordinator tokens add)"
	token := strings.TrimPrefix(header, "Bearer ")
	hash := hashOf(token)
	switch {
	case name != "":
		return "the token " + name + " has expired; " + again
	case token == "":
		return "use the coordinators' token file, or a token from coordinator tokens add"
	case strings.HasPrefix(token, invitation.Prefix):
		return "this is an invitation; give it as --invite"
	case !strings.HasPrefix(token, tokenPrefix):
		return "this is not the cluster's token, which changes if a coordinator is reinstalled; use the coordinators' token file, or a token from coordinator tokens add"
	// A coordinator with a public host has its CA in its data folder, so a client that trusts it has not seen a reinstallation.
	case len(s.config.PublicAddresses) > 0 || slices.ContainsFunc(s.log.Removed(), func(r cluster.RemovedToken) bool { return r.Hash == hash }):
		return "this one was revoked; " + again
	}
	return "this one was revoked, or the coordinator was reinstalled with a new data folder; " + again
}

// led says whether a coordinator leads, as far as this one knows.
func (s *server) led() bool {
	_, known := s.log.Leader()
	return known
}

// errCatchingUp makes a client go on to another coordinator.
var errCatchingUp = refuse(api.NoLeader, "this coordinator is catching up with the cluster's state; try again, or ask another one")

// surelyUnknown reports whether the leader lacks a request's token too. Nobody else can tell, since any other coordinator's state may be behind.
func (s *server) surelyUnknown(r *http.Request, leads bool) bool {
	if leads {
		return s.log.Verify() == nil
	}
	leader, _ := s.log.Leader()
	if !aboutItself(r) || leader.ID == s.config.ID {
		return false
	}
	ctx, cancel := context.WithTimeout(r.Context(), 3*time.Second)
	defer cancel()
	question, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+leader.Address+"/v1/members", nil)
	if err != nil {
		return false
	}
	question.Header.Set("Authorization", r.Header.Get("Authorization"))
	question.Header.Set(passed, s.config.ID)
	answer, err := s.pass.RoundTrip(question)
	if err != nil {
		return false
	}
	defer answer.Body.Close()
	return answer.StatusCode == http.StatusUnauthorized
}

// newTokens is how long a coordinator that does not lead waits for the log to bring a token that it does not know: it may have
// been added just now.
const newTokens = time.Second

// awaitOwner is owner, for tokens that were added just now as well.
func (s *server) awaitOwner(ctx context.Context, header string) (name string, role cluster.Role, known bool) {
	until := time.Now().Add(newTokens)
	for {
		name, role, known = s.owner(header)
		drawn := strings.HasPrefix(header, "Bearer "+tokenPrefix)
		if known || name != "" || !drawn || s.log.Leads() || time.Now().After(until) {
			return name, role, known
		}
		select {
		case <-ctx.Done():
			return name, role, known
		case <-time.After(newTokens / 20):
		}
	}
}

// owner finds the token of a header. One that has expired has a name, and is not known.
func (s *server) owner(header string) (name string, role cluster.Role, known bool) {
	token, ok := strings.CutPrefix(header, "Bearer ")
	if !ok || token == "" {
		return "", "", false
	}
	if subtle.ConstantTimeCompare([]byte(token), []byte(s.config.Token)) == 1 {
		return clusterToken, cluster.Admin, true
	}
	if w := s.config.WorkerToken; w != "" && subtle.ConstantTimeCompare([]byte(token), []byte(w)) == 1 {
		return "of --worker-token-file", cluster.Joiner, true
	}
	hash, now := []byte(hashOf(token)), time.Now()
	for _, t := range s.log.Tokens() {
		if subtle.ConstantTimeCompare(hash, []byte(t.Hash)) == 1 {
			return t.Name, t.Role, t.Expires.IsZero() || now.Before(t.Expires)
		}
	}
	return "", "", false
}

func hashOf(token string) string {
	h := sha256.Sum256([]byte(token))
	return hex.EncodeToString(h[:])
}

// tokens lists the tokens, without what opens anything.
func (s *server) tokens(*http.Request, *control.Service) (any, error) {
	all := []api.Token{}
	for _, t := range s.log.Tokens() {
		all = append(all, shown(t))
	}
	return all, nil
}

func shown(t cluster.Token) api.Token {
	return api.Token{Name: t.Name, Role: t.Role, Created: t.Created, Expires: t.Expires}
}

// addToken draws a token. It is in the answer and nowhere else.
func (s *server) addToken(r *http.Request, leader *control.Service) (any, error) {
	var in api.Token
	if err := decode(r, &in); err != nil {
		return nil, err
	}
	if err := wire.CheckName("token", in.Name); err != nil {
		return nil, refuse(api.Invalid, err.Error())
	}
	secret := s.draw(in.Name, r.Header.Get(api.RequestID))
	err := leader.AddToken(r.Context(), cluster.TokenAdded{Name: in.Name, Role: in.Role, Hash: hashOf(secret), Expires: in.Expires})
	if err != nil {
		return nil, err
	}
	for _, t := range s.log.Tokens() {
		if t.Name == in.Name {
			out := shown(t)
			out.Secret = secret
			return out, nil
		}
	}
	return nil, refuse(api.Refused, "the token "+in.Name+" was removed immediately")
}

// draw makes a token: the same one when the same request comes again, because its first answer was lost.
func (s *server) draw(name, request string) string {
	if request == "" {
		return tokenPrefix + control.NewSecret() + control.NewSecret()
	}
	h := hmac.New(sha256.New, []byte(s.config.Token))
	fmt.Fprintf(h, "token %s %s", name, request)
	return tokenPrefix + hex.EncodeToString(h.Sum(nil))
}

func (s *server) removeToken(r *http.Request, leader *control.Service) (any, error) {
	if err := leader.RemoveToken(r.Context(), r.PathValue("name")); err != nil {
		return nil, err
	}
	return s.tokens(r, leader)
}
