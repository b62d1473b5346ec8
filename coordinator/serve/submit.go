package serve

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"reflect"
	"strings"
	"time"

	"pupil/coordinator/api"
	"pupil/coordinator/cluster"
	"pupil/coordinator/control"
	"pupil/coordinator/internal/catalogue"
	"pupil/coordinator/stage"
	"pupil/internal/job/wire"
	"pupil/storage"
	"pupil/storage/buckets"
	"pupil/storage/checkpoint"
	"pupil/storage/location"
)

// submit takes a job in: its record goes into the run's storage, then the run into the log.
func (s *server) submit(r *http.Request, leader *control.Service) (any, error) {
	state := leader.Status().State
	in, err := s.request(r, state)
	if err != nil {
		return nil, err
	}
	sub, err := s.submission(in)
	if err == nil {
		err = s.checkCoordinators(r.Context())
	}
	if err != nil {
		return nil, err
	}
	sub.Submitter, _, _ = s.owner(r.Header.Get("Authorization"))
	known := state.Run(sub.Run)
	if known != nil && in.Resume && in.Storage == "" && sub.Storage != known.Storage { // a run knows where it lies
		sub.Storage = known.Storage
		if err := s.allowed(sub); err != nil {
			return nil, err
		}
	}
	if in.DryRun {
		return api.Run{Run: sub.Run, Job: sub.Spec.Name, Storage: sub.Storage}, nil
	}
	if err := stage.Check(sub.Spec); err != nil {
		return nil, refuse(api.Invalid, err.Error())
	}
	switch {
	case known == nil:
	case known.Found != nil && !known.Found.Done && known.Digest == sub.Digest && known.Storage == sub.Storage:
		// The last leader may have stored the record of this very request. If the run has made steps, place asks for --resume.
	case known.Digest == sub.Digest && known.Storage == sub.Storage && (!in.Resume || !known.Phase.Over()):
		if known.Phase.Over() {
			return nil, refuse(api.Refused, fmt.Sprintf("run %s is already %s; continue it with --resume, or give the new run another name", sub.Run, known.Phase))
		}
		return s.setPriority(r.Context(), leader, sub.Run, sub.Priority)
	case !in.Resume:
		return nil, refuse(api.Refused, fmt.Sprintf("run %s already exists, with a different job or storage; give the new run another name", sub.Run))
	}
	if err := s.enqueue(r.Context(), leader, known, sub, in); err != nil {
		return nil, err
	}
	return s.answerRun(sub.Run, leader)
}

// enqueue prepares a run's storage, and puts the run into the log. known is nil unless the state has the run.
func (s *server) enqueue(ctx context.Context, leader *control.Service, known *cluster.Run, sub cluster.Submission, in api.Submission) (err error) {
	if err := s.mayWrite(ctx, sub.Run, sub.Storage); err != nil {
		return err
	}
	if err := s.place(ctx, &sub, in); err != nil {
		return err
	}
	var fault string
	if in.Resume && sub.Spec.Trains() {
		if fault, err = clearDamage(ctx, sub.Storage); err != nil {
			return err
		}
	}
	s.link(ctx, sub)
	switch {
	case known == nil:
	case known.Phase == cluster.Finished && known.Digest == sub.Digest && fault != "": // no release lets the log resume a finished run
		sub.Submitter = known.Submitter
		if err := leader.Apply(ctx, cluster.Forgotten{Run: sub.Run, Reason: fault + ", so the run is submitted again"}); err != nil {
			return err
		}
	default:
		return leader.Resume(ctx, sub)
	}
	return leader.Submit(ctx, sub)
}

// clearDamage says why a run's results are not whole, and removes those that do not decode, which would fail the next evaluation.
func clearDamage(ctx context.Context, url string) (fault string, err error) {
	b, err := buckets.Open(ctx, url)
	if err != nil {
		return "", err
	}
	student, err := catalogue.Verify(ctx, b)
	for _, key := range student.Unreadable {
		if err == nil {
			err = b.Delete(ctx, key)
		}
	}
	return student.Fault, err
}

// request reads a submission, and adds what it leaves to an existing run.
func (s *server) request(r *http.Request, state *cluster.State) (in api.Submission, err error) {
	if err := decode(r, &in); err != nil {
		return in, err
	}
	if state == nil {
		return in, errNoLeader
	}
	if known := state.Run(in.Run); known != nil {
		in.Priority = cmp.Or(in.Priority, &known.Priority)
	}
	if in.Resume && in.Spec == nil {
		in.Storage = s.moved().URL(in.Storage)
		in, err = s.withStoredJob(r.Context(), in, state)
	}
	return s.followMove(in), err
}

// submission checks what was sent.
func (s *server) submission(in api.Submission) (cluster.Submission, error) {
	none := cluster.Submission{}
	if err := wire.CheckName("run", in.Run); err != nil {
		return none, refuse(api.Invalid, err.Error())
	}
	if err := checkLease(in.Lease); in.Lease != "" && err != nil {
		return none, err
	}
	if in.Spec == nil {
		return none, refuse(api.Invalid, "the submission has no job")
	}
	if err := in.Spec.Validate(); err != nil {
		return none, refuse(api.Invalid, err.Error())
	}
	if err := in.Planning.Check(); err != nil {
		return none, refuse(api.Invalid, "planning: "+err.Error())
	}
	if in.MinWorkers < 0 || in.Workers < 0 || in.MaxWorkers < 0 {
		return none, refuse(api.Invalid, "a number of workers is negative")
	}
	for _, copy := range in.Models.ByFolder() {
		if ok, _ := location.Within(*copy, s.config.Storage); *copy != "" && !ok {
			return none, refuse(api.Invalid, "models names "+location.Redact(*copy)+", which is not in the coordinators' storage")
		}
	}
	if in.Storage == "" {
		var err error
		if in.Storage, err = location.Join(s.config.Storage, in.Run); err != nil {
			return none, err
		}
		if t := in.Spec.Teacher; in.Spec.Looks() && t.Store == "" { // runs below the coordinators' storage share their features
			if t.Store, err = location.Join(s.config.Storage, wire.FeaturesFolder); err != nil {
				return none, err
			}
		}
	}
	sub := cluster.Submission{
		Run: in.Run, Spec: in.Spec, Digest: in.Spec.Digest(), Storage: in.Storage, MinWorkers: max(1, in.MinWorkers),
		Workers: in.Workers, MaxWorkers: in.MaxWorkers, ExtractOnAll: in.ExtractOnAll, Restore: -1, Lease: in.Lease, Planning: in.Planning,
	}
	if in.Priority != nil {
		sub.Priority = *in.Priority
	}
	if d := in.Deadline; d != nil {
		if err := d.Check(); err != nil {
			return none, refuse(api.Invalid, "deadline: "+err.Error())
		}
		sub.Deadline = &d.Plan
		sub.Deadline.End = time.Now().UTC().Add(time.Duration(d.Seconds*float64(time.Second)) - waited(in.Planning))
	}
	return sub, cmp.Or(s.allowed(sub), s.sparesUploads(sub))
}

// place prepares the run's storage, and finds the checkpoint to begin from.
func (s *server) place(ctx context.Context, sub *cluster.Submission, in api.Submission) error {
	resume := in.Resume
	b, err := buckets.Open(ctx, sub.Storage)
	if err != nil {
		return refuse(api.Invalid, err.Error())
	}
	data, err := storage.ReadAll(ctx, b, wire.RecordName, api.MaxBody)
	if errors.Is(err, storage.ErrNotFound) && resume {
		return refuse(api.Refused, fmt.Sprintf("%s has no run to resume; give the run's original storage, or submit the job without --resume", sub.Storage))
	}
	if errors.Is(err, storage.ErrNotFound) {
		return s.record(ctx, b, *sub, in)
	}
	if err != nil {
		return err
	}
	have, err := wire.DecodeRecord(data)
	switch {
	case err != nil:
		return refuse(api.Refused, fmt.Sprintf("%s in %s is not a readable run record: %v; choose another storage", wire.RecordName, sub.Storage, err))
	case have.Digest != sub.Digest:
		return refuse(api.Refused, fmt.Sprintf("%s has a run of a different job (%s, digest %.12s; this one has %.12s); choose another storage", sub.Storage, have.Job, have.Digest, sub.Digest))
	}
	if resume && !reflect.DeepEqual(have.Spec, sub.Spec) || have.Models != in.Models || have.Evaluate != in.Evaluate || have.Queue != queueOf(*sub) {
		have.Queue = queueOf(*sub)
		have.Spec, have.Models, have.Evaluate = sub.Spec, in.Models, in.Evaluate // data and weights may have moved, and the evaluation looks for them there
		if err := put(ctx, b, *have); err != nil {
			return err
		}
	}
	newest, passed, err := checkpoint.Latest(ctx, b)
	for _, f := range passed {
		sub.Passed = append(sub.Passed, f.String())
	}
	switch {
	case errors.Is(err, checkpoint.ErrNone):
		return nil
	case err != nil:
		return err
	case !resume:
		return refuse(api.Refused, fmt.Sprintf("%s already has a run of this job, up to step %d; continue it with --resume, or choose another storage", sub.Storage, newest.Step))
	}
	sub.Restore, sub.RestoreKernel = newest.Step, newest.Kernel
	return nil
}

func (s *server) record(ctx context.Context, b storage.Bucket, sub cluster.Submission, in api.Submission) error {
	return put(ctx, b, wire.Record{
		Job: sub.Spec.Name, Digest: sub.Digest, Version: s.config.Version, Created: time.Now().UTC(), Spec: sub.Spec, Models: in.Models, Evaluate: in.Evaluate,
		Submitter: sub.Submitter, Queue: queueOf(sub), Settings: in.Settings, Command: in.Command,
	})
}

func queueOf(sub cluster.Submission) wire.Queue {
	return wire.Queue{Priority: sub.Priority, MinWorkers: sub.MinWorkers, MaxWorkers: sub.MaxWorkers, ExtractOnAll: sub.ExtractOnAll, Lease: sub.Lease}
}

// put stores a run's record.
func put(ctx context.Context, b storage.Bucket, r wire.Record) error {
	data, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return fmt.Errorf("encode %s: %w", wire.RecordName, err)
	}
	data = append(data, '\n')
	return b.Put(ctx, wire.RecordName, strings.NewReader(string(data)), int64(len(data)))
}

func (s *server) answerRun(name string, leader *control.Service) (any, error) {
	d, err := s.detail(name, leader)
	if err != nil {
		return nil, err
	}
	return d.Run, nil
}

// cancel asks a run to stop. One that is over already is left as it is.
func (s *server) cancel(r *http.Request, leader *control.Service) (any, error) {
	var in api.Reason
	if err := decode(r, &in); err != nil {
		return nil, err
	}
	name := r.PathValue("run")
	d, err := s.detail(name, leader)
	if err != nil {
		return nil, err
	}
	if d.Phase.Over() {
		return nil, refuse(api.Refused, fmt.Sprintf("run %s is already %s", name, d.Phase))
	}
	in.Reason = cmp.Or(in.Reason, "cancelled")
	if err := leader.Cancel(r.Context(), name, in.Reason); err != nil {
		return nil, err
	}
	return s.answerRun(name, leader)
}
