package served

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"pupil/storage"
)

// Sum has the coordinator read an object, and returns its SHA-256 in hex.
func (b *Bucket) Sum(ctx context.Context, key string) (string, error) {
	return b.sumOf(ctx, key, 0, -1)
}

// sumOf is Sum for a range.
func (b *Bucket) sumOf(ctx context.Context, key string, offset, length int64) (sum string, err error) {
	if err := storage.ValidateKey(key); err != nil {
		return "", b.wrap("hash", key, err)
	}
	r := request{method: http.MethodGet, path: b.object(key) + fmt.Sprintf("?sha256=true&from=%d&count=%d", offset, length)}
	err = b.client.do(ctx, r, func(body *receiving) error {
		defer body.Close()
		text, err := io.ReadAll(io.LimitReader(body, inMemory))
		sum = strings.TrimSpace(string(text))
		return err
	})
	return sum, b.wrap("hash", key, err)
}

// sum answers with the SHA-256 of an object, or of count bytes from an offset. A space for each part that was read shows the client that the work goes on.
func (s Server) sum(w http.ResponseWriter, r *http.Request, key string) error {
	const part = 4 << 20
	offset, length, err := byteRange(r, "from", "count")
	if err != nil {
		return err
	}
	body, err := s.Bucket.Get(r.Context(), key, offset, length)
	if err != nil {
		return err
	}
	defer body.Close()
	w.Header().Set("Content-Type", "text/plain")
	sum := sha256.New()
	for err == nil {
		if _, err = io.CopyN(sum, body, part); err == nil {
			_, err = io.WriteString(w, " ")
			err = cmp.Or(err, http.NewResponseController(w).Flush())
		}
	}
	if !errors.Is(err, io.EOF) {
		abort()
	}
	_, _ = fmt.Fprintf(w, "%x\n", sum.Sum(nil)) // else the other side has gone
	return nil
}
