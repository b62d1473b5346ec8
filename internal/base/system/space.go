package system

import "path/filepath"

// Space describes a disk in bytes. It is zero if the system does not tell.
type Space struct{ Free, Size int64 }

// SpaceAt returns that of the disk on which a file or folder is, or would be made.
func SpaceAt(path string) Space {
	path, _ = filepath.Abs(path)
	for {
		s, err := spaceAt(path)
		if err == nil || path == filepath.Dir(path) {
			return s
		}
		path = filepath.Dir(path)
	}
}

// Lacks reports whether the disk is known to have no room for so many bytes.
func (s Space) Lacks(bytes int64) bool { return s.Size > 0 && s.Free < bytes }

// Reserve is the room that caches leave on the disk, for a run's checkpoints and for other programs.
func (s Space) Reserve() int64 { return min(300e6, s.Size/4) }

// Bound returns a cache's limit, or what the disk has beyond its Reserve if that is less. The result is positive.
func (s Space) Bound(limit int64) int64 {
	if s.Size == 0 {
		return limit
	}
	return max(1, min(limit, s.Free-s.Reserve()))
}

// Shares reports whether two folders take their room from one disk. It goes by the size, since a container sees one disk under several device numbers.
func (s Space) Shares(other Space) bool { return s.Size == other.Size }
