package plan

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"slices"

	"pupil/coordinator/plan/intent"
	"pupil/coordinator/plan/recipe"
	"pupil/internal/base/disk"
	"pupil/internal/base/schema"
	"pupil/internal/base/usage"
	"pupil/internal/data/splitname"
	"pupil/internal/job"
	"pupil/storage/location"
)

// jobFile is where the job file will be once the workspace has been moved to its place.
func (c Config) jobFile() string { return filepath.Join(c.Folder, File) }

// decode returns the job of a recipe with the user's student, and with overrides. Its paths are still relative.
func (c Config) decode(r *recipe.Recipe, overrides []string) (*job.Spec, error) {
	data, err := r.Encode()
	if err != nil {
		return nil, err
	}
	spec, err := job.Decode(data, c.jobFile(), append(intent.OfStudent(c.Set), overrides...))
	if err != nil && c.Set != nil {
		return nil, usage.Mark(err)
	}
	return spec, err
}

// write writes the job file with the user's overrides, and returns its job. It removes the images that were only a sample.
func (p planner) write(d draft, r *recipe.Recipe) (*job.Spec, error) {
	data, err := r.Encode()
	if err != nil {
		return nil, err
	}
	if d.split.pack != nil {
		section, err := packSection(d.split.pack)
		if err != nil {
			return nil, err
		}
		data = append(data, section...)
	}
	spec, err := job.Decode(data, p.jobFile(), p.Set)
	if err == nil {
		data, err = job.Edit(data, p.jobFile(), p.Set)
	}
	if err != nil {
		return nil, usage.Mark(err)
	}
	if d.survey.sample {
		if err := p.work.remove(sampleFolder, splitname.Train); err != nil {
			return nil, err
		}
	}
	return spec, disk.Write(p.work.path(File), 0o644, disk.Bytes(data))
}

// packSection returns the part of a job file that has its run pack the images.
func packSection(p *job.Pack) ([]byte, error) {
	var keys map[string]json.RawMessage // JSON is YAML
	data, err := json.Marshal(p)
	if err == nil {
		err = schema.One(data, &keys)
	}
	text := []byte("\npack: # the workers pack these images into the datasets, and then train\n")
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		text = fmt.Appendf(text, "  %s: %s\n", key, keys[key])
	}
	return text, err
}

// overridden returns the draft without the held-out images that the user's overrides have taken out of its job.
func (d draft) overridden(spec *job.Spec) draft {
	if spec.Dataset.Test == "" {
		d.split.test, d.split.spare = part{}, part{}
	}
	if spec.Dataset.Validation == "" {
		d.split.validation = part{}
	}
	return d
}

// result describes the finished job to its user, with the overrides.
func (p planner) result(d draft, timed timing, spec *job.Spec) *Result {
	s, t := d.split, d.teacher
	r := &Result{
		Job: p.jobFile(), Task: d.survey.task, Listing: d.survey.listing, Warnings: p.warnings, Fallback: p.fallback, Missing: p.missing, Assisted: d.survey.assisted,
		LeftOut: append(p.leftOut, s.leftOut...),
		Train:   s.train.images, HeldOut: s.test.images, HeldOutUnlabelled: s.spare.images, Unlabelled: s.unlabelled, Classes: s.classes, Refit: spec.Dataset.Refit,
		Validation: s.validation.images, Look: t.look, Trials: t.trials, Omitted: t.omitted, Advice: t.advice, InSeries: d.leaks.InSeries, Leaked: d.leaks.Leaked, Copies: d.leaks.Copies,
		Matters: d.views.Matters & intent.Kept(spec), Summary: timed.summary, MaxWorkers: timed.maxWorkers, Sooner: timed.sooner, Forecasts: timed.forecasts,
		Measured: p.executor.speed().measured, Sites: s.sites, OnlyExamples: d.onlyExamples(),
	}
	if len(d.survey.toLabel) > 0 {
		r.ToLabel = filepath.Join(p.Folder, LabelFile)
	}
	r.Architecture, r.Size, r.Batch, r.Lanes, r.GradientRank = spec.Student.Architecture, spec.Student.Size, spec.Batch, spec.Lanes, spec.GradientRank
	if r.Views = 0; spec.Views.Stored {
		r.Views = spec.Views.Repeat
	}
	if spec.Teacher == nil {
		r.Teacher = ""
	} else if t.model == nil || t.model.Location != spec.Teacher.Model {
		r.Teacher = path.Base(location.Redact(spec.Teacher.Model))
	}
	if r.Sheet = cmp.Or(d.views.sheet, t.sheet); t.detects {
		r.Sheet, r.Caught = d.views.sheet, t.sheet
	}
	if !p.Faces { // else pupil check, which shows the findings, would see other images
		r.Checked, r.Findings, r.Faults = d.findings.Pictures, d.findings.Highlights(), d.findings.Faults()
	}
	if p.retimes(d) {
		r.Deadline = timed.recipe.Deadline(p.budget.end())
	}
	if u := d.survey.update; u != nil {
		r.Update, r.OldTeacherShare = &u.changes, u.parent.TeacherShare()
	}
	return r
}

// retimes reports whether the job's run may change its length to end on time.
func (p planner) retimes(d draft) bool {
	return p.Inclusive && p.Speeds == nil && !p.budget.open() && d.asked.Overrides.OnlyViews()
}
