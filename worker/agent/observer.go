package agent

import "pupil/internal/job"

// Observer follows a worker from run to run. Its methods return at once, and are called from several goroutines.
type Observer interface {
	// Begin says that the worker starts on a part, a shard or a preparation of a run. submitted is as in wire.Plan.
	Begin(run, storage string, submitted int64, spec *job.Spec) (end func())
	// Outage says which storage of the newest run does not answer; "": all do.
	Outage() string
}

func (a *agent) observe(run, storage string, submitted int64, spec *job.Spec) (end func()) {
	if a.config.Observer == nil {
		return func() {}
	}
	return a.config.Observer.Begin(run, storage, submitted, spec)
}
