package inference

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"io"
	"os"
	"path/filepath"
	"time"

	"pupil/internal/base/disk"
)

// A table has no room for a checksum, and a file beside it would be litter. So the fraction of a second in its time of modification is taken from its
// checksum. That travels with the file, as from one container to the next, and any edit breaks it. Where a file system keeps no such times, the user's
// cache has the checksum.

// Seal lets Untouched recognise a file that has just been written. If that fails, the file is merely taken for the user's.
func Seal(file string) {
	s, err := sealOf(file)
	if err != nil {
		return
	}
	at := s.modified.Truncate(time.Second).Add(s.fraction)
	if at.After(s.modified) {
		at = at.Add(-time.Second)
	}
	_ = os.Chtimes(file, time.Time{}, at) // the next line tells
	if info, err := os.Stat(file); err == nil && info.ModTime().Equal(at) {
		return
	}
	if s.record != "" && os.MkdirAll(filepath.Dir(s.record), 0o700) == nil {
		_ = disk.Write(s.record, 0o600, func(io.Writer) error { return nil })
	}
}

// Untouched reports whether a file is as it was when it was sealed.
func Untouched(file string) bool {
	s, err := sealOf(file)
	if err != nil {
		return false
	}
	_, missing := os.Stat(s.record)
	return time.Duration(s.modified.Nanosecond()) == s.fraction || missing == nil
}

type seal struct {
	modified time.Time
	fraction time.Duration // that the content calls for
	record   string        // the file that stands for the content; "": there is no cache
}

func sealOf(file string) (seal, error) {
	info, err := os.Stat(file)
	if err != nil || !info.Mode().IsRegular() {
		return seal{}, os.ErrInvalid
	}
	f, err := os.Open(file)
	if err != nil {
		return seal{}, err
	}
	defer f.Close()
	h := sha256.New()
	if _, err := io.Copy(h, f); err != nil {
		return seal{}, err
	}
	sum := h.Sum(nil)
	s := seal{modified: info.ModTime(), fraction: time.Duration(1+binary.BigEndian.Uint64(sum)%999_999) * time.Microsecond}
	if cache, err := os.UserCacheDir(); err == nil {
		s.record = filepath.Join(cache, "pupil", "tables", hex.EncodeToString(sum))
	}
	return s, nil
}
