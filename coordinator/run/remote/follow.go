package remote

import (
	"cmp"
	"context"
	"fmt"

	"pupil/coordinator/api"
	"pupil/coordinator/cluster"
	"pupil/coordinator/deadline"
	"pupil/coordinator/run/local"
	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
	"pupil/internal/base/usage"
)

// Follow shows a run until it is over, and returns how it stands then.
func (c Client) Follow(ctx context.Context, name string) (*api.Run, error) {
	display := c.Display()
	defer display.Close()
	said, look := "", local.LookProgress{}
	var timed api.Run // as it stood when a step was last shown
	var digest string // of the job whose length that had; a cooldown shortens a run without changing its job
	last, err := c.API.Follow(ctx, name, func(r *api.Run) {
		text := fmt.Sprintf("%s is %s", name, r.Phase)
		if r.Reason != "" {
			text += ": " + r.Reason
		}
		news := text
		if r.WaitSeconds > 0 { // the estimate changes all the time
			news = r.WaitsFor
		}
		if news != said {
			said = news
			display.Notice(text)
			if page, ok := display.(interface{ Reason(string) }); ok && r.Reason != "" && !r.Phase.Over() {
				page.Reason(r.Reason)
			}
		}
		if r.Stalled {
			showStalled(display, r)
			return
		}
		look.Report(r.Look, display)
		if r.StepSeconds > 0 && r.Step > timed.Step && !r.Phase.Over() {
			if digest != "" && r.Total != timed.Total && r.Digest != digest {
				display.Notice(deadline.Announce(timed.Total, r.Total))
				digest = r.Digest
			}
			timed, digest = *r, cmp.Or(digest, r.Digest)
			display.Progress(r.Report())
		}
	})
	if err == nil && last == nil {
		return nil, usage.Errorf("there is no run %s; coordinator list shows all runs", name)
	}
	return last, err
}

// showStalled takes the rate and the ETA off a run's live line.
func showStalled(display local.Display, r *api.Run) {
	if meter, ok := display.(interface{ Show(int, int, string, bool) }); ok {
		meter.Show(r.Step, r.Total, "stalled at "+Position(r), false)
	}
}

// Extracting reports whether a run has only packed images or extracted features so far.
func Extracting(r *api.Run) bool { return r.Look != nil && (!r.Look.Done || r.Generation == 0) }

// Position says how far a run is, in steps or else in images.
func Position(r *api.Run) string {
	if Extracting(r) {
		return fmt.Sprintf("%d of %s", r.Look.Seen, plural.Count(r.Look.Images, "image"))
	}
	if r.Total == 0 {
		return fmt.Sprint(r.Step)
	}
	return fmt.Sprintf("%d of %d", r.Step, r.Total)
}

// Await shows a run until it is over, and returns an error unless it has finished.
func (c Client) Await(ctx context.Context, name string) (*api.Run, error) {
	last, err := c.Follow(ctx, name)
	switch {
	case ctx.Err() != nil:
		return nil, fmt.Errorf("no longer watching, but run %s continues on the cluster; repeat this command to pick it up, or stop it with coordinator cancel %[1]s", name)
	case err != nil:
		return nil, fmt.Errorf("%w; run %s may continue on the cluster, so repeat this command to pick it up", err, name)
	case c.staysCancelled(last) != nil:
		return nil, c.staysCancelled(last)
	case last.Phase != cluster.Finished:
		return nil, fmt.Errorf("run %s %s: %s; repeat this command to resume it", name, last.Phase, plain.Line(last.Reason))
	}
	return last, nil
}

// staysCancelled returns an error for a cancelled run that is not to be resumed.
func (c Client) staysCancelled(r *api.Run) error {
	if c.Cancelled == nil || r.Phase != cluster.Stopped || r.Found {
		return nil
	}
	return fmt.Errorf("run %s was cancelled: %s; %w", r.Run, plain.Line(r.Reason), c.Cancelled)
}
