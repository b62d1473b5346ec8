package remote

import (
	"context"
	"fmt"
	"os"
	"path"
	"path/filepath"

	"pupil/coordinator/plan"
	"pupil/internal/base/usage"
	"pupil/internal/task"
	"pupil/storage"
	"pupil/storage/location"
)

// MakeInBucket has create make a job on this machine, and copies it to the Folder, which is in a store. The job file is copied last, so a folder
// that has one is complete.
func MakeInBucket(ctx context.Context, c plan.Config, create func(plan.Config) (*plan.Result, error), meter func(what, unit string) task.Progress,
) (*plan.Result, error) {
	url := c.Folder
	to, err := openPlace(ctx, url)
	if err != nil {
		return nil, err
	}
	if there, err := to.List(ctx, ""); err != nil {
		return nil, err
	} else if len(there) > 0 {
		return nil, usage.Errorf("%s already exists; choose another name, or remove it first", location.Redact(url))
	}
	work, err := os.MkdirTemp("", "pupil-init-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(work)
	c.Name, c.Folder = path.Base(to.URL()), filepath.Join(work, "job")
	made, err := create(c)
	if err != nil {
		return nil, err
	}
	text, err := os.ReadFile(made.Job)
	if err == nil {
		err = os.Remove(made.Job)
	}
	if err != nil {
		return nil, err
	}
	from, err := openPlace(ctx, c.Folder)
	if err != nil {
		return nil, err
	}
	bar := meter("uploading", "kB")
	defer bar.Close()
	if err = storage.Copy(ctx, from, to, "", func(done, total int64) { bar.Set(int(done/1000), int(total/1000)) }); err == nil {
		err = storage.WriteAll(ctx, to, plan.File, text)
	}
	if err != nil {
		return nil, fmt.Errorf("%w; remove %s before you try again", err, location.Redact(url))
	}
	if made.Sheet != "" {
		made.Sheet, _ = location.Join(url, plan.SheetFile) // the URL has been opened
	}
	made.Job, err = location.Join(url, plan.File)
	return made, err
}
