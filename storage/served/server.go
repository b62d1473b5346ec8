package served

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"net/http"
	"strconv"
	"strings"

	"pupil/storage"
)

// maxCreated bounds an object that is written with If-None-Match, since it is held in memory.
const maxCreated = 16 << 20

// Server answers requests for a bucket. Their patterns must end in {key...}, except that of a listing.
type Server struct {
	Bucket    storage.Bucket
	MaxUpload int64

	// Allow returns ErrDenied for a key that must not be touched, and such keys are not listed. nil allows all.
	Allow func(key string) error

	// Accept returns storage.ErrExists if a key must not get the bytes with a SHA-256, in hex. It is asked when they have all arrived. nil accepts all.
	Accept func(key, sum string) error
}

func (s Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	err := s.answer(w, r, r.PathValue("key"))
	if err == nil {
		return
	}
	status, code := http.StatusInternalServerError, "internal"
	for _, known := range statuses {
		if errors.Is(err, known.err) {
			status, code = known.status, known.code
			break
		}
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(failure{Text: err.Error(), Code: code}) // else the other side has gone
}

func (s Server) answer(w http.ResponseWriter, r *http.Request, key string) error {
	if key == "" && r.Method == http.MethodGet {
		return s.list(w, r)
	}
	if err := storage.ValidateKey(key); err != nil {
		return err
	}
	if err := s.allow(key); err != nil {
		return err
	}
	switch r.Method {
	case http.MethodPut:
		return s.put(r, key)
	case http.MethodDelete:
		return s.Bucket.Delete(r.Context(), key)
	}
	if r.URL.Query().Get("sha256") == "true" {
		return s.sum(w, r, key)
	}
	return s.get(w, r, key)
}

func (s Server) allow(key string) error {
	if s.Allow == nil {
		return nil
	}
	return s.Allow(key)
}

func (s Server) list(w http.ResponseWriter, r *http.Request) error {
	found, err := s.Bucket.List(r.Context(), r.URL.Query().Get("prefix"))
	if err != nil {
		return err
	}
	objects := []Object{}
	for _, o := range found {
		if s.allow(o.Key) == nil {
			objects = append(objects, Object(o))
		}
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(objects) // else the other side has gone
	return nil
}

// byteRange reads the two parameters of a request that give an offset and a length.
func byteRange(r *http.Request, from, count string) (offset, length int64, err error) {
	query := r.URL.Query()
	offset, err1 := strconv.ParseInt(cmp.Or(query.Get(from), "0"), 10, 64)
	length, err2 := strconv.ParseInt(cmp.Or(query.Get(count), "-1"), 10, 64)
	if err := cmp.Or(err1, err2, storage.CheckRange(offset, length)); err != nil {
		return 0, 0, fmt.Errorf("%w: %w; give %s and %s in bytes", errInvalid, err, from, count)
	}
	return offset, length, nil
}

func (s Server) get(w http.ResponseWriter, r *http.Request, key string) error {
	offset, length, err := byteRange(r, "offset", "length")
	if err != nil {
		return err
	}
	body, err := s.Bucket.Get(r.Context(), key, offset, length)
	if err != nil {
		return err
	}
	defer body.Close()
	w.Header().Set("Content-Type", "application/octet-stream") // a browser must never render what a user has uploaded
	w.Header().Set("X-Content-Type-Options", "nosniff")
	if sized, ok := body.(storage.Sized); ok && sized.Left() >= 0 {
		w.Header().Set("Content-Length", strconv.FormatInt(sized.Left(), 10))
	}
	if _, err := io.Copy(w, body); err != nil {
		abort()
	}
	return nil
}

// abort is the only way to tell the client that a body is incomplete.
func abort() { panic(http.ErrAbortHandler) }

func (s Server) put(r *http.Request, key string) error {
	create, limit := r.Header.Get("If-None-Match") == "*", s.MaxUpload
	if create {
		limit = min(limit, maxCreated)
	}
	body := &verified{body: r.Body, left: r.ContentLength, sum: sha256.New(), want: r.Header.Get(digestHeader)}
	body.accept = func(sum string) error {
		if s.Accept == nil {
			return nil
		}
		return s.Accept(key, sum)
	}
	switch {
	case r.ContentLength > limit:
		return fmt.Errorf("%w: %s has %d bytes, and the limit is %d (serve --max-upload)", ErrTooLarge, key, r.ContentLength, limit)
	case r.ContentLength < 0 || !strings.Contains(body.want, "sha-256=:"):
		return fmt.Errorf("%w: an upload needs Content-Length, and sha-256=:BASE64: as its %s", errInvalid, digestHeader)
	case r.ContentLength == 0 && body.check() != nil:
		return body.check()
	case !create:
		err := s.Bucket.Put(r.Context(), key, body, r.ContentLength)
		return cmp.Or(body.refusal, err) // a store's client may hide the reader's error
	}
	data, err := io.ReadAll(body)
	if err != nil {
		return err
	}
	return storage.Create(r.Context(), s.Bucket, key, data)
}

// verified withholds the last bytes of a body that has the wrong hash, or is not accepted, so that no bucket stores it.
type verified struct {
	body io.Reader
	left int64
	sum  hash.Hash
	want string

	accept  func(sum string) error
	checked bool
	refusal error
}

func (v *verified) Read(p []byte) (int, error) {
	n, err := v.body.Read(p)
	v.sum.Write(p[:n])
	if v.left -= int64(n); v.left == 0 && v.check() != nil {
		return 0, v.check()
	}
	return n, err
}

func (v *verified) check() error {
	if v.checked {
		return v.refusal
	}
	v.checked = true
	if got := digestField(v.sum.Sum(nil)); !strings.Contains(v.want, got) {
		v.refusal = fmt.Errorf("%w: the upload has the digest %s, not %.80s; send it again", errInvalid, got, v.want)
	} else {
		v.refusal = v.accept(fmt.Sprintf("%x", v.sum.Sum(nil)))
	}
	return v.refusal
}
