package hub

import (
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"time"

	"pupil/internal/base/plain"
	"pupil/internal/base/system"
	"pupil/internal/zoo/hubref"
	"pupil/storage"
)

// Reasons why a model is unavailable. ErrUnreachable and ErrRateLimited also match storage.ErrUnavailable.
var (
	ErrNoModel     = errors.New("no such model")
	ErrNoRevision  = errors.New("no such revision")
	ErrGated       = errors.New("gated model")
	ErrWithheld    = errors.New("model withheld")
	ErrToken       = errors.New("token refused")
	ErrRateLimited = errors.New("rate limited")
	ErrUnreachable = errors.New("hub unreachable")
	ErrDamaged     = errors.New("wrong hash")
	ErrUnwritable  = errors.New("cache not writable")
	ErrReadOnly    = errors.New("models on the Hugging Face hub are read-only")
)

// Unknown reports whether an error leaves a model's existence unconfirmed: the hub denied it, or could not be asked.
func Unknown(err error) bool {
	return errors.Is(err, ErrNoModel) || errors.Is(err, ErrToken) || Absent(err)
}

// Absent reports whether an error means that the hub could not be asked.
func Absent(err error) bool {
	return errors.Is(err, hubref.ErrOffline) || errors.Is(err, ErrUnreachable)
}

// Failed reports whether an error is that of a download, and not of a file that the model lacks.
func Failed(err error) bool {
	return errors.As(err, new(*Error)) && !errors.Is(err, storage.ErrNotFound)
}

// Error is a failure with a message for the user.
type Error struct {
	text   string
	kinds  []error
	retry  bool          // another attempt can help
	silent bool          // the hub could not be connected to, or did not answer in time
	wait   time.Duration // what the hub asks for before it
}

func (e *Error) Error() string   { return e.text }
func (e *Error) Unwrap() []error { return e.kinds }

func failure(kind error, format string, args ...any) *Error {
	e := &Error{text: fmt.Sprintf(format, args...), kinds: []error{kind}}
	if kind == ErrUnreachable || kind == ErrRateLimited {
		e.kinds, e.retry = append(e.kinds, storage.ErrUnavailable), true
	}
	return e
}

// refusal explains an answer that is not the one asked for. file is "" in a request about the model.
func (c *Client) refusal(r *http.Response, ref hubref.Ref, file string) error {
	code, status, host := r.Header.Get("X-Error-Code"), r.StatusCode, c.Endpoint.Host
	said := fmt.Sprintf("%d %s", status, http.StatusText(status))
	if message := r.Header.Get("X-Error-Message"); message != "" {
		if c.Token != "" {
			message = strings.ReplaceAll(message, c.Token, "(token)")
		}
		said += fmt.Sprintf(": %.400s", plain.Text(message))
	}
	switch {
	case refusesToken(r) && code != "GatedRepo":
		return failure(ErrToken, "%s does not accept the token (%s), and has no public model of this name; correct HF_TOKEN or run `hf auth login`", host, said)
	case code == "EgressLimitReached", strings.Contains(said, "Access to this resource is disabled"):
		return failure(ErrWithheld, "%s withholds the model (%s); see %s://%[1]s/%[4]s, or use a copy in a folder", host, said, c.Endpoint.Scheme, ref.Repo)
	case code == "GatedRepo":
		next := "then set HF_TOKEN to a token of that account"
		if refusesToken(r) {
			next = "then correct HF_TOKEN or run `hf auth login`, since your token was not accepted"
		} else if c.Token != "" {
			next = "with the account of your token, which must be allowed to read gated models"
		}
		return failure(ErrGated, "the model is gated (%s); request access or check your request at %s://%s/%s, %s", said, c.Endpoint.Scheme, host, ref.Repo, next)
	case code == "RevisionNotFound", code == "" && status == http.StatusNotFound && file == "" && ref.Revision != "":
		return failure(ErrNoRevision, "%s has no branch, tag or commit %q of this model", host, branch(ref))
	case code == "EntryNotFound", code == "" && status == http.StatusNotFound && file != "":
		return failure(storage.ErrNotFound, "%s has no such file", host)
	case status == http.StatusTooManyRequests:
		return c.rateLimited(r.Header)
	case code == "RepoNotFound", file == "" && (status == http.StatusUnauthorized || status == http.StatusNotFound):
		return failure(ErrNoModel, "%s has no model of this name; check the spelling, or set HF_TOKEN to a token that may read it if it is private", host)
	case file == "" && status == http.StatusForbidden:
		return failure(ErrNoModel, "%s does not serve a model of this name (%s); check the spelling, and that the mirror or HF_TOKEN allows it", host, said)
	case status == http.StatusUnauthorized, status == http.StatusForbidden:
		return failure(ErrToken, "%s refuses the file (%s); set HF_TOKEN to a token that may read it", r.Request.URL.Host, said)
	}
	e := failure(ErrUnreachable, "%s answered %s; try again later, or set HF_ENDPOINT to a mirror", r.Request.URL.Host, said)
	e.retry = status >= http.StatusInternalServerError || status == http.StatusRequestTimeout
	e.wait = retryAfter(r.Header)
	return e
}

// reset finds the seconds until a used-up limit ends, in a header such as `RateLimit: "api";r=0;t=55`. The hub sends it with every answer.
var reset = regexp.MustCompile(`\br\s*=\s*0\s*;\s*t\s*=\s*(\d+)`)

// retryAfter is how long the hub asks a client to wait; 0: it does not say.
func retryAfter(h http.Header) time.Duration {
	text := h.Get("Retry-After")
	if match := reset.FindStringSubmatch(h.Get("RateLimit")); match != nil {
		text = match[1]
	}
	if date, err := http.ParseTime(text); err == nil {
		return max(time.Until(date).Truncate(time.Second)+time.Second, 0)
	}
	n, _ := strconv.ParseUint(text, 10, 31)
	return time.Duration(n) * time.Second
}

func (c *Client) rateLimited(h http.Header) error {
	wait, when, advice := retryAfter(h), "later", ""
	if wait > 0 {
		when = "in " + wait.String()
	}
	if c.Token == "" {
		advice = ", or set HF_TOKEN, which raises the limit"
	}
	e := failure(ErrRateLimited, "%s is limiting the rate of your requests; try again %s%s", c.Endpoint.Host, when, advice)
	e.wait = wait
	return e
}

func offline() error {
	return failure(hubref.ErrOffline, "it is not in the cache, and HF_HUB_OFFLINE forbids a download; unset that, or copy the cache of a machine that has it")
}

// unwritable explains why the cache takes no file. Its advice names the variable that is in force.
func unwritable(err error) error {
	variable, advice := "HF_HOME", "set %s to a folder that you can write to"
	if folder("HF_HUB_CACHE") != "" || folder("HUGGINGFACE_HUB_CACHE") != "" {
		variable = "HF_HUB_CACHE"
	}
	if system.DiskFull(err) {
		advice = "make room, or set %s to a folder on a larger disk"
	}
	e := failure(ErrUnwritable, "the cache cannot take it: %v; "+advice, err, variable)
	e.kinds = append(e.kinds, err)
	return e
}
