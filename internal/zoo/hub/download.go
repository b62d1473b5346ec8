package hub

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"pupil/internal/base/disk"
	"pupil/internal/base/plural"
	"pupil/internal/base/system"
)

// maxFile bounds a download.
const maxFile = 8 << 30

// metadata is what the hub says of a file.
type metadata struct {
	etag string
	size int64 // -1: not said
}

func (s *Snapshot) address(file string) string {
	return "/" + s.ref.Repo + "/resolve/" + s.commit + "/" + escape(file)
}

func (s *Snapshot) metadata(ctx context.Context, file string) (m metadata, err error) {
	if s.client.Offline {
		return m, offline()
	}
	err = s.client.retry(ctx, Required, func() (bool, error) {
		m, err = s.describe(ctx, file, s.client.Timeout)
		return false, err
	})
	return m, err
}

// describe asks once for a file's hash and size. Those of a large file come with the redirect to where it is stored.
func (s *Snapshot) describe(ctx context.Context, file string, timeout time.Duration) (metadata, error) {
	ctx, cancel := within(ctx, timeout)
	defer cancel()
	response, err := s.client.send(ctx, http.MethodHead, s.address(file), 0)
	if err != nil {
		return metadata{}, err
	}
	defer response.Body.Close()
	if response.StatusCode >= http.StatusBadRequest {
		return metadata{}, s.client.refusal(response, s.ref, file)
	}
	h := response.Header
	m := metadata{etag: strings.Trim(strings.TrimPrefix(cmp.Or(h.Get("X-Linked-Etag"), h.Get("ETag")), "W/"), `"`), size: -1}
	if n, err := strconv.ParseInt(h.Get("X-Linked-Size"), 10, 64); err == nil && n >= 0 {
		m.size = n
	} else if response.StatusCode == http.StatusOK {
		m.size = response.ContentLength
	}
	switch {
	case h.Get("X-Repo-Commit") != s.commit:
		return metadata{}, s.client.notAHub("the requested commit")
	case !etagForm.MatchString(m.etag), !hashForm.MatchString(m.etag) && m.size < 0:
		return metadata{}, s.client.notAHub("a hash to verify the file with")
	}
	return m, nil
}

// fetch returns the path and the SHA-256 of a file that the snapshot lacks. A cache that cannot be written may have it as the blob of another commit.
func (s *Snapshot) fetch(ctx context.Context, file string) (path, sha256 string, err error) {
	m, err := s.metadata(ctx, file)
	if err != nil {
		return "", "", err
	}
	if m.size > maxFile {
		return "", "", fmt.Errorf("it has %d bytes, but the limit for a model file is %d", m.size, int64(maxFile))
	}
	sha256, err = s.add(ctx, file, m)
	if blob := s.cache.blob(m.etag); errors.Is(err, ErrUnwritable) && hashForm.MatchString(m.etag) {
		if v, unchanged := s.cache.recall(blob); unchanged {
			return blob, v.SHA256, nil
		}
		if v, damage := verify(ctx, blob, m.etag); damage == nil {
			s.cache.remember(blob, v)
			return blob, v.SHA256, nil
		}
	}
	return s.cache.pointer(s.commit, file), sha256, err
}

// add puts a file into the snapshot, and returns its SHA-256. It downloads the blob unless the cache has it whole.
func (s *Snapshot) add(ctx context.Context, file string, m metadata) (sha256 string, err error) {
	blob, pointer := s.cache.blob(m.etag), s.cache.pointer(s.commit, file)
	unlock, err := s.lock(ctx, m)
	if err != nil {
		return "", err
	}
	defer unlock()
	if v, unchanged := s.cache.recall(pointer); unchanged { // another process was quicker
		return v.SHA256, nil
	}
	v, err := verify(ctx, blob, m.etag)
	if err != nil || !hashForm.MatchString(m.etag) {
		v, err = s.download(ctx, file, m)
	}
	if errors.Is(err, os.ErrNotExist) && exists(blob) { // locks do not work here, and a quicker process has tidied up
		v, err = verify(ctx, blob, m.etag)
	}
	if err == nil || system.DiskFull(err) { // a download that cannot be finished must not keep the disk full
		for _, p := range s.cache.ownPartials(m.etag) {
			_ = disk.Remove(p.path)
		}
	}
	if err != nil {
		return "", err
	}
	if err := s.cache.link(m.etag, pointer); err != nil {
		return "", unwritable(err)
	}
	s.cache.remember(pointer, v)
	s.keepRef()
	return v.SHA256, nil
}

// Space is that of the cache's disk.
func (s *Snapshot) Space() system.Space { return system.SpaceAt(s.cache.shared) }

// CheckRoom returns an error if a file must be downloaded, and would then leave fewer than spare bytes on the cache's disk.
func (s *Snapshot) CheckRoom(ctx context.Context, key string, spare int64) error {
	if s.Cached(key) || s.Has(key) != nil {
		return nil
	}
	m, err := s.metadata(ctx, s.file(key))
	if err == nil && !exists(s.cache.blob(m.etag)) {
		if err = s.cache.checkRoom(m, spare); err != nil {
			_ = disk.Remove(s.cache.blob(m.etag + stopped)) // the job needs the room
		}
	}
	return s.wrap(key, err)
}

// checkRoom returns an error unless the rest of a blob fits with some bytes to spare.
func (c cache) checkRoom(m metadata, spare int64) error {
	rest := max(m.size, 0)
	if all := c.ownPartials(m.etag); len(all) > 0 {
		rest -= all[0].Size()
	}
	err := disk.CheckRoom(c.shared, rest+spare)
	if err == nil {
		return nil
	}
	if spare > 0 {
		err = fmt.Errorf("with %s for the job, %w", plural.Bytes(spare), err)
	}
	return unwritable(err)
}

// download makes a blob. It resumes what an earlier attempt has left, and starts over once if the hash is wrong.
func (s *Snapshot) download(ctx context.Context, file string, m metadata) (v verified, err error) {
	blob := s.cache.blob(m.etag)
	if err := disk.MkdirAll(filepath.Dir(blob), 0o777); err != nil {
		return v, unwritable(err)
	}
	if err := s.cache.checkRoom(m, 0); err != nil {
		return v, err
	}
	part, err := s.resume(m)
	if err != nil {
		return v, unwritable(err)
	}
	for range 2 {
		if err := s.complete(ctx, file, part, m); err != nil {
			_ = disk.Rename(part, blob+stopped) // so failed attempts leave one file between them
			return v, err
		}
		if v, err = verify(ctx, part, m.etag); err == nil && m.size >= 0 && v.Size != m.size {
			err = failure(ErrDamaged, "it has %d bytes instead of %d", v.Size, m.size)
		} else if err == nil {
			return v, disk.Rename(part, blob)
		}
		if !errors.Is(err, ErrDamaged) {
			return v, err
		}
		if err := disk.Remove(part); err != nil {
			return v, unwritable(err)
		}
	}
	return v, fmt.Errorf("the download was discarded: %w; a proxy or mirror may have changed it", err)
}

// complete downloads what a partial file lacks.
func (s *Snapshot) complete(ctx context.Context, file, part string, m metadata) error {
	f, err := disk.OpenFile(part, os.O_CREATE|os.O_WRONLY, 0o666)
	if err != nil {
		return unwritable(err)
	}
	defer f.File.Close() // Sync reports what is not written
	t := &transfer{Snapshot: s, metadata: m, file: file, to: f}
	if t.have, err = f.Seek(0, io.SeekEnd); err != nil {
		return err
	}
	if m.size < 0 || t.have < m.size {
		most := t.have
		err = s.client.retry(ctx, Required, func() (bool, error) {
			before := most
			err := t.attempt(ctx)
			most = max(most, t.have)
			return most > before, err
		})
	}
	if err != nil {
		return err
	}
	if err := f.Sync(); err != nil {
		return unwritable(err)
	}
	return nil
}

// transfer is a download into a partial file.
type transfer struct {
	*Snapshot
	metadata metadata
	file     string
	to       disk.File
	have     int64 // bytes
}

// attempt asks for the rest of the file. It goes through the hub each time, since the address that this redirects to expires.
func (t *transfer) attempt(ctx context.Context) error {
	c := t.client
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stalled := time.AfterFunc(c.Stall, func() { cancel(fmt.Errorf("no data for %v", c.Stall)) })
	defer stalled.Stop()
	response, err := c.send(ctx, http.MethodGet, t.address(t.file), t.have)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	switch status := response.StatusCode; {
	case status == http.StatusRequestedRangeNotSatisfiable && t.have > 0:
		return nil // there is no more; the hash reports whether it is right
	case status == http.StatusPartialContent && strings.HasPrefix(response.Header.Get("Content-Range"), fmt.Sprintf("bytes %d-", t.have)):
	case status == http.StatusOK: // from the beginning
		if t.have, err = t.to.Seek(0, io.SeekStart); err != nil {
			return err
		}
		if err := t.to.Truncate(0); err != nil {
			return unwritable(err)
		}
	default:
		return c.refusal(response, t.ref, t.file)
	}
	total := t.metadata.size
	if total < 0 && response.ContentLength >= 0 {
		total = t.have + response.ContentLength
	}
	return t.receive(ctx, response.Body, total, func() { stalled.Reset(c.Stall) })
}

// receive appends a body to the file, up to its total size (-1: not known).
func (t *transfer) receive(ctx context.Context, body io.Reader, total int64, alive func()) error {
	limit := int64(maxFile)
	if total >= 0 {
		limit = min(limit, total)
	}
	body = io.LimitReader(body, limit-t.have)
	for buffer := make([]byte, 256<<10); ; {
		n, err := body.Read(buffer)
		if _, err := t.to.Write(buffer[:n]); err != nil {
			return unwritable(err)
		}
		t.have += int64(n)
		t.report(t.metadata, t.have, total)
		alive()
		switch {
		case err == io.EOF && t.have < total:
			return t.client.unreachable(ctx, io.ErrUnexpectedEOF)
		case err == io.EOF:
			return nil
		case err != nil:
			return t.client.unreachable(ctx, err)
		}
	}
}

// report shows the progress of a large download.
func (s *Snapshot) report(m metadata, done, total int64) {
	if s.client.Progress != nil && (large(m.etag) || total > 1<<22) {
		s.client.Progress(done, max(total, 0))
	}
}
