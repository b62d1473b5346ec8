// Package stage prepares the Hugging Face models that a job names. It pins each to a commit and a SHA-256 in the run's record, and copies it to the
// run's storage, so that workers need no internet access.
package stage

import (
	"context"
	"fmt"
	"strings"

	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/internal/zoo/hubref"
	"pupil/internal/zoo/lookup"
	"pupil/internal/zoo/pretrained"
	"pupil/internal/zoo/weights"
	"pupil/storage"
)

// model is a model of the hub in a job.
type model struct {
	key             string // in the job
	folder          string // of its copy in the run's storage
	address, sha256 *string
	ref             hubref.Ref
}

func models(s *job.Spec) []model {
	all := []model{{key: "student.init", folder: wire.InitFolder, address: &s.Student.Init, sha256: &s.Student.InitSHA256}}
	if t := s.Teacher; t != nil {
		all = append(all, model{key: "teacher.model", folder: wire.TeacherFolder, address: &t.Model, sha256: &t.SHA256})
		all = append(all, model{key: "teacher.second.model", folder: wire.SecondFolder, address: &t.Second.Model, sha256: &t.Second.SHA256})
	}
	var found []model
	for _, m := range all {
		var err error
		if m.ref, err = hubref.Parse(*m.address); err == nil && hubref.Explicit(*m.address) {
			found = append(found, m)
		}
	}
	return found
}

// Needed reports whether a job names a model of the hub.
func Needed(s *job.Spec) bool { return len(models(s)) > 0 }

// Check refuses a job that names a model by a branch or a tag, which could mean other weights to each worker.
func Check(s *job.Spec) error {
	for _, m := range models(s) {
		if !m.ref.Pinned() {
			return fmt.Errorf("%s is %s, which can change; write %s%s@COMMIT, as coordinator submit does", m.key, m.ref, hubref.Scheme, m.ref.Repo)
		}
	}
	return nil
}

// Pin returns the job with a commit and a SHA-256 for each model of the hub, which it downloads unless the job has both. earlier is the job as the run
// began with it, or nil: its commits count, wherever their branches have moved since.
func Pin(ctx context.Context, s, earlier *job.Spec, notice func(string)) (*job.Spec, error) {
	pinned := *s
	if s.Teacher != nil {
		pinned.Teacher = new(*s.Teacher)
	}
	for _, m := range models(&pinned) {
		if earlier != nil {
			m.adopt(models(earlier), notice)
		}
		if m.ref.Pinned() && *m.sha256 != "" {
			continue
		}
		found, err := lookup.Locate(ctx, *m.address, weights.Options{SHA256: *m.sha256, Progress: pretrained.Lines(notice)})
		if err == nil {
			*m.address = found.Pinned()
			*m.sha256, err = found.SHA256(ctx)
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", m.key, err)
		}
		notice(strings.TrimSuffix(fmt.Sprintf("%s is %s; licence: %s", m.key, *m.address, found.Licence), "; licence: "))
	}
	return &pinned, nil
}

// adopt takes the commit and the SHA-256 of the same model in an earlier job, unless it names others itself.
func (m *model) adopt(earlier []model, notice func(string)) {
	for _, e := range earlier {
		same := e.key == m.key && e.ref.Repo == m.ref.Repo && e.ref.Path == m.ref.Path && e.ref.Pinned()
		if !same || m.ref.Pinned() && m.ref != e.ref || *m.sha256 != "" && *m.sha256 != *e.sha256 {
			continue
		}
		if !m.ref.Pinned() {
			notice(fmt.Sprintf("%s stays at %s, which the run started with", m.key, e.ref))
		}
		m.ref, *m.address, *m.sha256 = e.ref, *e.address, *e.sha256
	}
}

// Copy puts the models of a pinned job into a run's storage, unless they are there.
func Copy(ctx context.Context, s *job.Spec, run storage.Bucket, notice func(string)) error {
	for _, m := range models(s) {
		o := weights.Options{SHA256: *m.sha256, Copy: storage.Prefix(run, m.folder), Progress: pretrained.Lines(notice)}
		if err := lookup.Copy(ctx, m.ref.String(), o); err != nil {
			return fmt.Errorf("%s: %w", m.key, err)
		}
	}
	return nil
}

// Discard removes what Copy has put into a run's storage.
func Discard(ctx context.Context, s *job.Spec, run storage.Bucket) error {
	for _, m := range models(s) {
		if err := weights.Discard(ctx, storage.Prefix(run, m.folder)); err != nil {
			return err
		}
	}
	return nil
}
