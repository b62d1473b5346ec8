package hub

import (
	"context"
	"crypto/sha1"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"os"
	"regexp"

	"pupil/internal/base/system"
	"pupil/storage"
)

var (
	// etagForm matches the ETags that are safe as file names.
	etagForm = regexp.MustCompile(`^[0-9A-Za-z][\w-]{7,127}$`)

	// hashForm is a SHA-256, or git's SHA-1, as the hub's own ETags are. Some mirrors make up others.
	hashForm = regexp.MustCompile(`^([0-9a-f]{40}|[0-9a-f]{64})$`)
)

func large(etag string) bool { return len(etag) == 2*sha256.Size }

// verified says that a file had the right content when it had this size and time.
type verified struct {
	ETag     string `json:"etag"`
	SHA256   string `json:"sha256"`
	Size     int64  `json:"size"`
	Modified int64  `json:"modified"` // nanoseconds
}

// verify hashes a file. It returns ErrDamaged if the ETag is a hash that does not match.
func verify(ctx context.Context, path, etag string) (verified, error) {
	f, err := system.Open(path)
	if err != nil {
		return verified{}, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return verified{}, err
	}
	sum := sha256.New()
	tag, both := sum, io.Writer(sum)
	if !large(etag) {
		tag = sha1.New()
		fmt.Fprintf(tag, "blob %d\x00", info.Size())
		both = io.MultiWriter(sum, tag)
	}
	if _, err := storage.CopyBody(ctx, both, f, -1); err != nil {
		return verified{}, err
	}
	if got := hex.EncodeToString(tag.Sum(nil)); got != etag && hashForm.MatchString(etag) {
		return verified{}, failure(ErrDamaged, "its %d bytes have the hash %s instead of %s", info.Size(), got, etag)
	}
	return verified{ETag: etag, SHA256: hex.EncodeToString(sum.Sum(nil)), Size: info.Size(), Modified: info.ModTime().UnixNano()}, nil
}

// remember records a file's hash, so that it need not be computed again.
func (c cache) remember(pointer string, v verified) { writeJSON(c.note("verified", pointer), v) }

// recall returns a file's record, and whether the file is unchanged since then.
func (c cache) recall(pointer string) (v verified, unchanged bool) {
	if !readJSON(c.note("verified", pointer), &v) || !etagForm.MatchString(v.ETag) || !large(v.SHA256) {
		return verified{}, false
	}
	info, err := os.Stat(pointer)
	return v, err == nil && info.Size() == v.Size && info.ModTime().UnixNano() == v.Modified
}
