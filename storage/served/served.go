// Package served shares a bucket over HTTP. Coordinators serve their storage with a [Server], so that workers need no shared folder and clients no S3 keys.
// Both use it as a [Bucket].
//
//	GET    PATH?prefix=P               a list of Object
//	GET    PATH/KEY?offset=N&length=N  an object, or a part of it
//	GET    PATH/KEY?sha256=true        its SHA-256 in hex, after any number of spaces
//	PUT    PATH/KEY                    needs Content-Length and Content-Digest (RFC 9530); with If-None-Match: *, it replaces nothing
//	DELETE PATH/KEY
package served

import (
	"encoding/base64"
	"errors"
	"net/http"
	"syscall"
	"time"

	"pupil/storage"
)

// The routes of a coordinator.
const (
	InfoPath  = "/v1/storage"
	FilesPath = "/v1/files"
)

// Storage describes a cluster's storage.
type Storage struct {
	URL       string `json:"url"`        // as jobs name it
	MaxUpload int64  `json:"max_upload"` // bytes of one file
	Served    bool   `json:"served"`     // workers that do not see it may use it through the coordinator
	Edition   string `json:"edition"`    // of the leader's build, which a client that submits must share
}

// Object is an entry of a listing.
type Object struct {
	Key      string    `json:"key"`
	Size     int64     `json:"size"`
	Modified time.Time `json:"modified"`
}

// Errors besides those of package storage. Test for them with errors.Is.
var (
	ErrDenied   = errors.New("access denied")
	ErrTooLarge = errors.New("the file is too large")
	errInvalid  = errors.New("invalid request")
)

// statuses map errors to responses, and back by the first match.
var statuses = []struct {
	err    error
	status int
	code   string
}{
	{storage.ErrNotFound, http.StatusNotFound, "not_found"},
	{storage.ErrExists, http.StatusPreconditionFailed, "refused"},
	{storage.ErrSize, http.StatusRequestedRangeNotSatisfiable, "invalid"},
	{errInvalid, http.StatusBadRequest, "invalid"},
	{storage.ErrKey, http.StatusBadRequest, "invalid"},
	{ErrTooLarge, http.StatusRequestEntityTooLarge, "invalid"},
	{ErrDenied, http.StatusForbidden, "forbidden"},
	{ErrDenied, http.StatusUnauthorized, "unauthorized"},
	{syscall.ENOSPC, http.StatusInsufficientStorage, "internal"},
	{syscall.EDQUOT, http.StatusInsufficientStorage, "internal"},
	{storage.ErrUnavailable, http.StatusBadGateway, "internal"},
	{storage.ErrUnavailable, http.StatusServiceUnavailable, "no_leader"},
	{storage.ErrUnavailable, http.StatusGatewayTimeout, "internal"},
	{storage.ErrUnavailable, http.StatusTooManyRequests, "internal"}, // these two come from proxies
	{storage.ErrUnavailable, http.StatusRequestTimeout, "internal"},
}

// failure is the body of an error response, as in the rest of the API.
type failure struct {
	Text string `json:"error"`
	Code string `json:"code"`
	kind error
}

func (f *failure) Error() string { return f.Text }
func (f *failure) Unwrap() error { return f.kind }

const digestHeader = "Content-Digest"

func digestField(sha256 []byte) string {
	return "sha-256=:" + base64.StdEncoding.EncodeToString(sha256) + ":"
}
