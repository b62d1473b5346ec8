// Package view converts a coordinator's status to the types of the API.
package view

import (
	"cmp"
	"slices"
	"time"

	"pupil/coordinator/api"
	"pupil/coordinator/cluster"
	"pupil/coordinator/control"
	"pupil/internal/job/wire"
)

// Status is where things stand on the coordinator that leads.
func Status(leader string, st control.Status) *api.Status {
	v := &api.Status{Leader: leader, Time: time.Now().UTC(), Runs: []api.Run{}, Workers: []api.Worker{}, Silent: st.Silent}
	for _, w := range st.Workers {
		v.Workers = append(v.Workers, worker(w))
	}
	for i := range st.State.Runs {
		v.Runs = append(v.Runs, run(st, &st.State.Runs[i], v.Workers))
	}
	addWaits(v, st.State)
	return v
}

// addWaits says for whom the runs without workers wait, and about how long.
func addWaits(v *api.Status, s *cluster.State) {
	left := map[*cluster.Run]time.Duration{}
	for i, shown := range v.Runs {
		r, seconds := &s.Runs[i], shown.ETASeconds
		if r.Looking() {
			seconds = shown.Look.ETASeconds
		}
		if !shown.Stalled && !r.Evaluating {
			left[r] = cmp.Or(time.Duration(seconds*float64(time.Second)), r.Left)
		}
	}
	waits := s.Waits(v.Time, func(r *cluster.Run) time.Duration { return left[r] })
	for i := range v.Runs {
		if w := waits[v.Runs[i].Run]; w.For != "" {
			v.Runs[i].WaitsFor, v.Runs[i].WaitSeconds, v.Runs[i].Reason = w.For, w.Time.Seconds(), w.Reason
		}
	}
}

func worker(w control.WorkerStatus) api.Worker {
	v := api.Worker{
		ID: w.ID, Host: w.Host, PID: w.PID, Threads: w.Threads, Kernel: w.Kernel, Build: w.Build, Numerics: w.Numerics, Rank: w.Rank, Lanes: w.Lanes,
		Activity: string(w.Activity), Step: w.Step, Compute: w.Times.Compute, Wait: w.Times.Wait, Send: w.Times.Send,
		Left: w.Times.Left, Behind: w.Times.Behind, Add: w.Times.Add, Under: w.Times.Exchange, Exposed: w.Times.Exposed,
		Hidden: w.Times.Hidden(),
		Idle:   w.Idle, Memory: w.Memory, Relayed: w.Relayed, Joined: w.Joined, Heard: w.Heard.UTC(),
	}
	if v.Lanes == nil {
		v.Lanes = []int{}
	}
	if w.Rank >= 0 {
		v.Run = w.Run
	}
	if w.Task.Run != "" {
		v.Run, v.Activity = w.Task.Run, "looking"
	}
	return v
}

// run is a run.
func run(st control.Status, r *cluster.Run, workers []api.Worker) api.Run {
	v := api.Run{
		Run: r.Run, Job: r.Spec.Name, Phase: r.Phase, Reason: r.Reason, Digest: r.Digest, Storage: r.Storage,
		MinWorkers: r.MinWorkers, MaxWorkers: r.MaxWorkers, Submitted: cmp.Or(r.Created, r.Submitted), Since: r.Since, Committed: r.Committed, Step: r.Position,
		Total: r.Spec.Steps, Submitter: r.Submitter, Checkpoints: append([]int{}, r.Checkpoints...), Weights: r.Weights, Workers: []api.Worker{},
	}
	v.SharedMemory, v.LaneMemory, v.Lease = r.Need.Shared, r.Need.Lane, r.Lease
	v.Priority, v.Found = r.Priority, r.Found != nil
	if r.Plan != nil {
		v.Generation = r.Plan.Generation
	}
	report := st.Reports[r.Run]
	if r.Found != nil && r.Found.Past != nil && len(r.Spans) > 0 {
		v.Generation, report = r.Spans[len(r.Spans)-1].Generation, r.Found.Past.Report
	}
	if why := st.Waiting[r.Run]; why != "" {
		v.Reason = why
		if r.Reason != "" {
			v.Reason += " (" + r.Reason + ")"
		}
	}
	if !r.Phase.Over() {
		v.Unsaved = unsaved(st.State, r.Run)
	}
	if r.Phase == cluster.Finished || r.Phase == cluster.Stopped {
		v.Step = max(v.Step, r.EndedStep)
	}
	if p := report; p != nil {
		v.Loss, v.MutualInformation, v.StepSeconds, v.Total = p.Loss, p.MutualInformation, p.Seconds, p.Total
		if !r.Phase.Over() {
			v.Step = max(v.Step, p.Step)
		}
		if p.Seconds > 0 && !r.Phase.Over() && r.Phase != cluster.Waiting {
			v.ImagesPerSecond = float64(p.Images) / p.Seconds
			v.ETASeconds = float64(max(0, p.Total-p.Step)) * cmp.Or(st.Paces[r.Run], p.Seconds)
		}
	}
	if v.Phase == cluster.Running || v.Phase == cluster.Stopping {
		for _, m := range r.Plan.Members {
			for _, w := range workers {
				if w.ID == m.Worker && w.Run == r.Run {
					v.Workers = append(v.Workers, w)
				}
			}
		}
		if st.Reports[r.Run] != nil { // else the workers' times are those of another generation
			v.Slow = slow(v.Workers)
		}
	}
	if v.Look = st.Look(r, time.Now()); r.Looking() && len(v.Look.Workers) > 0 {
		v.Phase, v.Reason = cluster.Running, r.Looks()
	}
	if r.Phase == cluster.Running && evaluating(st.State, r) {
		v.Reason, v.ImagesPerSecond, v.ETASeconds = wire.Evaluating, 0, 0
	}
	if !r.Spec.Trains() {
		v.Total = 0
	}
	if why := st.Stalled[r.Run]; why != "" && !r.Phase.Over() {
		v.Stalled, v.Reason, v.ImagesPerSecond, v.ETASeconds, v.Slow = true, why, 0, 0, nil
		if v.Look != nil {
			v.Look.ImagesPerSecond, v.Look.ETASeconds = 0, 0
		}
	}
	v.SlowNetwork = slowNetwork(&v, r.Spec, slices.Contains(st.Brokered, r.Run))
	return v
}

// evaluating reports whether a run's current generation has begun its evaluation.
func evaluating(s *cluster.State, r *cluster.Run) bool {
	first := r.Plan.Members[0].Worker
	for _, e := range slices.Backward(s.Events) {
		if e.Run == r.Run && e.Worker == first {
			return e.Text == wire.Evaluating
		}
	}
	return false
}

// unsaved is what a worker has reported about a storage that does not take a run's checkpoints; "" once it has taken one.
func unsaved(s *cluster.State, run string) string {
	for _, e := range slices.Backward(s.Events) {
		if e.Run == run && wire.IsUnsaved(e.Text) {
			if at, known := s.CheckpointTime(run); known && !at.Before(e.Time) {
				return ""
			}
			return e.Text
		}
	}
	return ""
}

// Detail is a run with its job and its ledger; nil if there is none of that name.
func Detail(leader string, st control.Status, name string) *api.Detail {
	for _, v := range Status(leader, st).Runs {
		if v.Run == name {
			r := st.State.Run(name)
			return &api.Detail{Run: v, Spec: r.Spec, Spans: append([]cluster.Span{}, r.Spans...), Timeline: r.Timeline.Until(time.Now())}
		}
	}
	return nil
}

// slow names the worker that the others wait for, or is nil.
func slow(workers []api.Worker) *api.Slow {
	loads := make([]cluster.Load, len(workers))
	for i, w := range workers {
		loads[i] = cluster.Load{Compute: w.Compute, Send: w.Send, Receive: w.Add, Left: w.Left, Wait: w.Wait}
	}
	rank, cause := cluster.Slow(loads)
	if cause == "" {
		return nil
	}
	return &api.Slow{Worker: workers[rank].ID, Rank: workers[rank].Rank, Cause: string(cause)}
}
