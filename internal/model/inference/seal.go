package inference

import (
	"encoding/json"
	"io"
	"maps"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"pupil/internal/base/disk"
	"pupil/internal/base/stamp"
	"pupil/internal/base/system"
)

// A table has no room for its checksum, so that is kept in two other places. The user's cache knows any copy on this machine, and a hidden file beside the
// table travels with its folder, as through git, an archive or a container's mount.

// sumsFile has the checksums of a folder's tables, by their names.
const sumsFile = ".pupil-tables.json"

// Seal lets Untouched recognise a file that has just been written. If that fails, the file is merely taken for the user's.
func Seal(file string) {
	s, err := sealOf(file)
	if err != nil {
		return
	}
	if s.cached != "" && os.MkdirAll(filepath.Dir(s.cached), 0o700) == nil {
		_ = disk.Write(s.cached, 0o600, disk.Bytes(nil))
	}
	sums := s.neighbours()
	maps.DeleteFunc(sums, func(name, _ string) bool {
		_, gone := os.Stat(filepath.Join(s.folder, name))
		return gone != nil
	})
	sums[s.name] = s.sum
	_ = disk.Write(filepath.Join(s.folder, sumsFile), 0o644, func(w io.Writer) error { return json.NewEncoder(w).Encode(sums) })
}

// Untouched reports whether a file has the content of one that was sealed.
func Untouched(file string) bool {
	s, err := sealOf(file)
	if err != nil {
		return false
	}
	_, missing := os.Stat(s.cached)
	return missing == nil || s.neighbours()[s.name] == s.sum || s.inTime()
}

type seal struct {
	folder, name string
	modified     time.Time
	sum          string
	cached       string // the file that stands for the content; "": there is no cache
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
	sum := stamp.NewSum()
	if _, err := io.Copy(sum, f); err != nil {
		return seal{}, err
	}
	s := seal{modified: info.ModTime(), sum: sum.String()}
	s.folder, s.name = filepath.Split(system.Resolve(file))
	if cache, err := os.UserCacheDir(); err == nil {
		s.cached = filepath.Join(cache, "pupil", "tables", s.sum)
	}
	return s, nil
}

// neighbours reads the sumsFile. One that is missing or damaged knows nothing.
func (s seal) neighbours() map[string]string {
	var sums map[string]string
	data, _ := os.ReadFile(filepath.Join(s.folder, sumsFile))
	if json.Unmarshal(data, &sums) != nil || sums == nil {
		return map[string]string{}
	}
	return sums
}

// inTime reports whether the microseconds of the file's time follow from its checksum, which is how releases up to 0.10 have sealed their tables.
func (s seal) inTime() bool {
	first, _ := strconv.ParseUint(s.sum[:16], 16, 64) // It is hexadecimal.
	return time.Duration(s.modified.Nanosecond()) == time.Duration(1+first%999_999)*time.Microsecond
}
