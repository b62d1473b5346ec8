package api

import (
	"context"
	"encoding/json"
	"net/http"
	neturl "net/url"
	"strconv"
	"time"
)

// Deletion is what deleting a run has removed, or would.
type Deletion struct {
	Run     string    `json:"run"`
	DryRun  bool      `json:"dry_run"`
	Removed []Removed `json:"removed"` // shared folders that no other run uses, and then the run's own
	Bytes   int64     `json:"bytes"`   // of them all
	Kept    []string  `json:"kept"`    // what stays, and why

	NotFound bool `json:"not_found,omitempty"` // the run's files were not found, so the run only leaves the list
}

// Removed counts the deleted files of a folder.
type Removed struct {
	Folder string `json:"folder"`
	Files  int    `json:"files"`
	Bytes  int64  `json:"bytes"`
}

// LogRecord is a line of a worker's log. All of it is as the worker wrote it, so it must not be trusted.
type LogRecord struct {
	Time       time.Time                  `json:"time"`
	Worker     string                     `json:"worker"`
	Level      string                     `json:"level"`
	Message    string                     `json:"message"`
	Attributes map[string]json.RawMessage `json:"attributes"`

	File string `json:"file"` // in the run's storage
	Line int    `json:"line"` // of that file, from 1
}

// SetPriority raises or lowers the priority of a run that has not finished.
func (c *Client) SetPriority(ctx context.Context, run string, priority int) (*Run, error) {
	return call[Run](ctx, c, http.MethodPost, "/v1/runs/"+neturl.PathEscape(run)+"/priority", map[string]int{"priority": priority})
}

// Delete removes a run that is over, with its files and the shared ones that only it uses.
func (c *Client) Delete(ctx context.Context, run string, dryRun bool) (*Deletion, error) {
	return call[Deletion](ctx, c, http.MethodDelete, "/v1/runs/"+neturl.PathEscape(run)+"?dry_run="+strconv.FormatBool(dryRun), nil)
}

// PlanDeletion says what Delete would remove after some other runs were deleted.
func (c *Client) PlanDeletion(ctx context.Context, run string, after []string) (*Deletion, error) {
	q := neturl.Values{"dry_run": {"true"}, "after": after}
	return call[Deletion](ctx, c, http.MethodDelete, "/v1/runs/"+neturl.PathEscape(run)+"?"+q.Encode(), nil)
}

// DeleteUnused deletes the files of the cluster's storage that belong to no run, or with dryRun only says which they are.
func (c *Client) DeleteUnused(ctx context.Context, dryRun bool) (*Deletion, error) {
	return call[Deletion](ctx, c, http.MethodDelete, "/v1/unused?dry_run="+strconv.FormatBool(dryRun), nil)
}

// Logs calls show with what a run's workers have logged, or one of them, and with follow also with what is to come.
func (c *Client) Logs(ctx context.Context, run, worker string, follow bool, show func(*LogRecord) error) error {
	q := neturl.Values{"worker": {worker}, "follow": {strconv.FormatBool(follow)}}
	path := "/v1/runs/" + neturl.PathEscape(run) + "/logs?" + q.Encode()
	if follow {
		shown := map[string]int{} // lines by file: after a change of the leader, the stream starts again
		return lines(ctx, c, func() string { return path }, func(r *LogRecord) error {
			if r.Line <= shown[r.File] {
				return nil
			}
			shown[r.File] = r.Line
			return show(r)
		})
	}
	r, err := c.ask(ctx, http.MethodGet, path, nil, false)
	if err != nil {
		return err
	}
	_, err = read(r, show)
	return err
}
