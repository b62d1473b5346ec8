package command

import (
	"errors"
	"fmt"
	"log/slog"
	"os"

	"github.com/spf13/pflag"

	"pupil/storage/diskcache"
	"pupil/worker/teachercache"
)

// teacherCacheFlags say where a worker keeps what teachers make of their views.
type teacherCacheFlags struct{ folder, size string }

func (c *teacherCacheFlags) add(f *pflag.FlagSet) {
	f.StringVar(&c.folder, "teacher-cache", "", "folder that caches the teacher's outputs for runs with the same seed, data and teacher views;\n"+
		"workers can share it (default: none; with views.repeat, pupil/teacher in the user's cache folder)")
	f.StringVar(&c.size, "teacher-cache-size", "10GB", "size limit of --teacher-cache, e.g. 500MB or 20GB; other jobs' outputs are evicted first")
}

// open returns the cache that is asked for, or else only the one for views that come back. A folder that cannot be made is an error.
func (c *teacherCacheFlags) open(logger *slog.Logger) (all, repeated *diskcache.Cache, _ error) {
	limit, err := diskcache.ParseSize(c.size)
	switch {
	case err != nil:
		return nil, nil, fmt.Errorf("--teacher-cache-size is %q; give a size such as 500MB or 20GB", c.size)
	case c.folder == "":
		return nil, diskcache.New(teachercache.DefaultFolder(), limit, logger), nil
	case limit == 0:
		return nil, nil, errors.New("--teacher-cache-size is 0; to disable the cache, remove --teacher-cache")
	}
	if err := os.MkdirAll(c.folder, 0o755); err != nil {
		return nil, nil, fmt.Errorf("--teacher-cache: %w; choose a writable folder", err)
	}
	return diskcache.New(c.folder, limit, logger), nil, nil
}
