// Package remote is the client of a cluster: it uploads a job's inputs, submits the job, follows the run and downloads the student. All files pass
// through the coordinators, so this machine needs a submitter's token, but no shared folder and no storage keys.
package remote

import (
	"context"
	"crypto/rand"
	"errors"
	"net/url"
	"strings"
	"time"

	"pupil/coordinator/api"
	"pupil/coordinator/deadline"
	"pupil/coordinator/run/local"
	"pupil/internal/ops/phases"
	"pupil/internal/task"
	"pupil/storage"
	"pupil/storage/served"
)

// Client reaches one cluster, and says how to show what happens there.
type Client struct {
	API       *api.Client
	NoUploads bool  // the workers see a job's files at the paths that this machine does
	Cancelled error // if set, a cancelled run is not resumed, and gives an error that wraps this one
	Priority  *int  // of the runs that it submits, as in api.Submission

	Notice  func(text string)
	Waiting func(text string) // hears why planning has to wait; nil: Notice does
	Meter   func(what, unit string) task.Progress
	Display func() local.Display // for each run that is followed, and closed at its end

	watch    *phases.Stopwatch // of the job that the client plans; may be nil
	deadline *deadline.Plan    // of that job; nil: its run keeps its length
	lease    *lease            // nil: the client is neither planning nor submitting a job
}

// Results returns the part of a run's storage that the coordinators serve to its user.
func (c Client) Results(run string) storage.Bucket {
	return c.API.Files().Bucket("/v1/runs/" + url.PathEscape(run) + "/results")
}

// Storage returns all files of a run that is in the coordinators' storage.
func (c Client) Storage(run string) storage.Bucket {
	return storage.Prefix(c.API.Files().Bucket(served.FilesPath), run)
}

// Find returns nil if the cluster lists no such run.
func (c Client) Find(ctx context.Context, name string) (*api.Detail, error) {
	d, err := c.API.Run(ctx, name)
	if said := (*api.Error)(nil); errors.As(err, &said) && said.Code == api.NotFound {
		return nil, nil
	}
	return d, err
}

// RunName is a name that no other run has, even if it is submitted in the same second.
func RunName(job string) string {
	return job + "-" + time.Now().Format("20060102-150405") + "-" + strings.ToLower(rand.Text()[:4])
}
