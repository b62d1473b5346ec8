package lineage

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"pupil/internal/data/dataset"
	"pupil/internal/data/exemplar"
	"pupil/internal/data/splitname"
	"pupil/internal/job"
	"pupil/internal/job/learned"
	"pupil/internal/job/refit"
	"pupil/internal/job/wire"
	"pupil/internal/learn/cascade"
	"pupil/internal/zoo/weights"
	"pupil/storage"
	"pupil/storage/location"
)

// Parent is a finished student, with what is left of its job.
type Parent struct {
	Student  string // its folder
	Measured string // that of the student before it learned its held-out images; "": it is lost
	Config   Config
	Spec     *job.Spec // nil: the student is not in its run's folder

	Train, Test *dataset.Dataset // nil: there is none
	Gone        error            // why they are not the job's, but at best the run's exemplars

	Heirs Heirs // of its classes in the update
}

// Config is a student's config.json.
type Config struct {
	weights.Config
	Provenance struct {
		Dataset, Refit string
		Step           int
		Weights        string `json:"weights_sha256"`
	}
}

// Refitted reports whether the student has learned its held-out images.
func (p *Parent) Refitted() bool { return p.Config.Provenance.Refit != "" }

// TeacherShare is that of the cascade beside the student. It is nil if there is none that can be read.
func (p *Parent) TeacherShare() *float64 {
	for _, folder := range []string{p.Student, filepath.Join(p.Student, "..", wire.BestFolder)} {
		data, _ := os.ReadFile(filepath.Join(folder, cascade.File))
		if r, err := cascade.Decode(data); err == nil {
			return new(r.Gaps.Share(r.Threshold))
		}
	}
	return nil
}

func (p *Parent) learned(d *dataset.Dataset) bool { return d.Digest() == p.Config.Provenance.Dataset }

func openStudent(folder string) (*Parent, error) {
	file := filepath.Join(folder, weights.ConfigFile)
	data, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	p := &Parent{Student: folder, Gone: errors.New("the student is not in its run's folder")}
	if err := json.Unmarshal(data, &p.Config); err != nil || p.Config.Provenance.Dataset == "" {
		return nil, fmt.Errorf("%s is not that of a student that Pupil has trained; to start from other weights, use pupil train --start-from", file)
	}
	if !p.Refitted() {
		p.Measured = folder
	}
	return p, nil
}

// openRun opens a run whose job may have moved to a folder.
func openRun(ctx context.Context, run, jobFolder string) (*Parent, error) {
	p, err := openStudent(filepath.Join(run, wire.StudentFolder))
	if errors.Is(err, os.ErrNotExist) {
		return nil, fmt.Errorf("%s has no student yet; finish its training first, with the command that started it", run)
	} else if err != nil {
		return nil, err
	}
	record, err := readRecord(run)
	if err != nil {
		return nil, err
	}
	p.Spec = record.Spec
	if p.Refitted() && has(run, refit.Folder, weights.ConfigFile) {
		p.Measured = filepath.Join(run, refit.Folder)
	}
	if folder, err := openFolder(ctx, run); err == nil {
		learned.Relocate(ctx, p.Spec, folder, p.Config.Provenance.Dataset)
	}
	p.relocate(ctx, filepath.Join(run, ".."))
	p.relocate(ctx, jobFolder)
	if p.Gone = p.openImages(ctx); p.Gone != nil { // a run need not have exemplars
		p.Train, _ = openDataset(ctx, filepath.Join(run, exemplar.Folder, splitname.Train))
		p.Test, _ = openDataset(ctx, filepath.Join(run, exemplar.Folder, splitname.Test))
	}
	return p, ctx.Err()
}

// relocate takes the places of images and networks from the job in a folder, if that has the student's images.
func (p *Parent) relocate(ctx context.Context, folder string) {
	now, err := job.Load(filepath.Join(folder, jobFile), nil)
	if err != nil || now.Dataset.Train == p.Spec.Dataset.Train {
		return
	}
	if d, err := openDataset(ctx, now.Dataset.Train); err != nil || !p.learned(d) {
		return
	}
	move := func(place *string, to string) {
		if *place != "" && strings.HasPrefix(to, "file:") {
			*place = to
		}
	}
	move(&p.Spec.Dataset.Train, now.Dataset.Train)
	move(&p.Spec.Dataset.Test, now.Dataset.Test)
	move(&p.Spec.Dataset.Validation, now.Dataset.Validation)
	move(&p.Spec.Student.Init, now.Student.Init)
	if t := p.Spec.Teacher; t != nil && now.Teacher != nil {
		move(&t.Model, now.Teacher.Model)
		move(&t.Second.Model, now.Teacher.Second.Model)
		move(&t.Kept.Features, now.Teacher.Kept.Features)
	}
}

func (p *Parent) openImages(ctx context.Context) (err error) {
	if p.Train, err = openWhole(ctx, p.Spec.Dataset.Train); err != nil {
		return err
	}
	if !p.learned(p.Train) {
		return fmt.Errorf("%s now has other images", location.Redact(p.Spec.Dataset.Train))
	}
	if p.Spec.Dataset.Test != "" {
		p.Test, err = openWhole(ctx, p.Spec.Dataset.Test)
	}
	return err
}

// Validation returns the images that chose the student's thresholds in place of Test. It returns nil if its job had none.
func (p *Parent) Validation(ctx context.Context) (*dataset.Source, error) {
	if p.Spec == nil || p.Spec.Dataset.Validation == "" {
		return nil, nil
	}
	d, err := openWhole(ctx, p.Spec.Dataset.Validation)
	if err != nil {
		return nil, err
	}
	s, err := d.Source(ctx)
	if err == nil {
		p.relabel(s)
	}
	return s, err
}

// openWhole opens a dataset unless its shards are gone.
func openWhole(ctx context.Context, place string) (*dataset.Dataset, error) {
	d, err := openDataset(ctx, place)
	if err == nil {
		_, _, err = d.Sample(ctx, 0)
	}
	if errors.Is(err, storage.ErrNotFound) {
		return nil, fmt.Errorf("%s is gone", location.Redact(place))
	}
	return d, err
}
