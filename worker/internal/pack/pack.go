// Package pack runs a job with a pack section. The first worker lists the images for all. Each packs the shards that it is given, and one of them finishes the datasets.
package pack

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"strings"

	"pupil/internal/data/dataset"
	"pupil/internal/data/imagefile"
	"pupil/internal/data/intake"
	"pupil/internal/data/labelfile"
	"pupil/internal/data/partition"
	"pupil/internal/data/source"
	"pupil/internal/data/target"
	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/internal/learn/facecrop"
	"pupil/internal/task/tasks"
	"pupil/storage"
	"pupil/storage/buckets"
)

// Packer is a listing of a job's images. Shards count through the training images, and then through the held-out ones.
type Packer struct {
	run     storage.Bucket
	purpose string            // job.Pack.For
	groups  string            // job.Pack.Groups, or the rule that was found
	cropper *facecrop.Cropper // nil: the images are packed whole
	threads int
	sources dataset.Parts
	splits  []split
	images  int
	report  wire.Packed

	validation *dataset.Source // the user's val split, if there is a test split too
}

type split struct {
	*dataset.Packing
	to         storage.Bucket
	first, end int  // of its images among all
	exists     bool // it was packed before, and stays as it is
}

// Done reports whether a job that goes on to train has its datasets already. Its images need then not exist any more.
func Done(ctx context.Context, spec *job.Spec) (bool, error) {
	if !spec.Trains() {
		return false, nil
	}
	done, err := exists(ctx, spec.Dataset.Train)
	for _, url := range []string{spec.Dataset.Test, spec.Dataset.Validation} {
		if done && url != "" {
			done, err = exists(ctx, url)
		}
	}
	return done, err
}

func exists(ctx context.Context, url string) (bool, error) {
	b, err := buckets.Open(ctx, url)
	if err == nil {
		_, err = dataset.Open(ctx, b)
	}
	if errors.Is(err, storage.ErrNotFound) {
		return false, nil
	}
	return err == nil, err
}

// Open lists a job's images, and decides which are held out.
func Open(ctx context.Context, spec *job.Spec, run storage.Bucket, threads int) (_ *Packer, err error) {
	p := &Packer{run: run, purpose: spec.Pack.For, groups: spec.Pack.Groups, threads: threads}
	if spec.Pack.Faces != "" {
		if p.cropper, err = facecrop.Open(ctx, spec.Pack.Faces); err != nil {
			return nil, fmt.Errorf("pack.faces: %w", err)
		}
	}
	listings := readListings(ctx, spec, run)
	train, test, err := p.list(source.WithListings(ctx, listings), spec.Pack)
	if err == nil { // else the user may put the images in order, and resume the run
		err = storeListings(ctx, spec, run, listings)
	}
	if err == nil && p.purpose == job.PackForPlan {
		p.reduceToSample(train, test)
	}
	if err == nil {
		err = p.add(ctx, spec.Dataset.Train, train)
	}
	if p.report.HeldOut = err == nil && spec.Dataset.Test != "" && len(test.Images) > 0; p.report.HeldOut {
		err = p.add(ctx, spec.Dataset.Test, test)
	}
	if err == nil {
		err = p.addValidation(ctx, spec.Dataset.Validation)
	}
	if err != nil {
		p.Close()
		return nil, err
	}
	return p, nil
}

// Close removes what was unpacked to read the images.
func (p *Packer) Close() { _ = p.sources.Close() } // temporary files only

// Images is the number of images in all shards.
func (p *Packer) Images() int { return p.images }

func (p *Packer) add(ctx context.Context, url string, s *dataset.Source) error {
	to, err := buckets.Open(ctx, url)
	if err != nil {
		return err
	}
	side, there := imagefile.Side, false
	switch p.purpose {
	case job.PackForUpdate: // which recognises old images by their content
		side = math.MaxInt32
	case job.PackForTrain:
		if there, err = exists(ctx, url); err != nil {
			return err
		}
	}
	s.Groups = p.groups
	packing, err := dataset.NewPacking(to, s, side)
	if p.cropper != nil {
		packing.Cut = p.cutFaces
	}
	p.splits = append(p.splits, split{packing, to, p.images, p.images + len(s.Images), there})
	p.images += len(s.Images)
	return err
}

// addValidation packs the val split into the job's dataset.validation. A plan only counts its images.
func (p *Packer) addValidation(ctx context.Context, url string) error {
	switch {
	case p.validation == nil && url != "":
		return errors.New("dataset.validation: pack.images does not have both a val and a test split; remove the key")
	case p.validation == nil:
		return nil
	case url != "":
		return p.add(ctx, url, p.validation)
	case p.purpose == job.PackForPlan:
		p.report.Validation = len(p.validation.Images)
	default:
		p.note("test measures the student, and val is not used; to learn from its images, move them to train")
	}
	return nil
}

func (p *Packer) read(ctx context.Context, place string, o source.Options) (dataset.Parts, error) {
	parts, err := tasks.Read(ctx, intake.At(place, o))
	if err == nil && o.Columns.Label == "" && partition.LabelledByGroups(parts, p.groups) {
		p.sources, o.Labels = append(p.sources, parts...), source.Folders
		parts, err = tasks.Read(ctx, intake.At(place, o))
	}
	p.sources = append(p.sources, parts...)
	for _, s := range parts {
		p.leaveOut(s.Refused)
		p.report.Notes = append(p.report.Notes, source.Unread(s.Others)...)
	}
	return parts, err
}

// list finds the images as `pupil init` does.
func (p *Packer) list(ctx context.Context, c *job.Pack) (train, test *dataset.Source, err error) {
	var named []string
	if c.Classes != "" {
		named = strings.Split(c.Classes, "/")
	}
	o := source.Options{
		Task: c.Task, Labels: c.Labels, Columns: labelfile.Columns{Image: c.ImageColumn, Label: c.LabelColumn, Encoding: c.Encoding}, Assume: c.Assume,
		Named: named != nil,
	}
	parts, err := p.read(ctx, c.Images, o)
	if named != nil && errors.Is(err, source.ErrNotClasses) {
		o.Labels = source.Folders
		parts, err = p.read(ctx, c.Images, o)
	}
	if p.cropper != nil && c.Labels == "" && err != nil && !errors.Is(err, storage.ErrUnavailable) { // photographs of faces may be in any folders
		o.Labels = source.None
		parts, err = p.read(ctx, c.Images, o)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("pack.images: %w", err)
	}
	p.report.Notes = append(parts.Describe(), p.report.Notes...)
	if err := p.findGroups(ctx, parts, o, c); err != nil {
		return nil, nil, fmt.Errorf("pack.groups: %w", err)
	}
	train = parts[0]
	unlabelled, err := p.separate(train, named, c.Unlabelled != "" || c.Sites != "")
	if err != nil {
		return nil, nil, err
	}
	if c.Unlabelled != "" {
		more, err := p.read(ctx, c.Unlabelled, source.Options{Labels: source.None})
		if err == nil && p.groups != "" {
			err = intake.FindGroups(ctx, more, p.groups, o)
		}
		if err != nil && !errors.Is(err, source.ErrNoGroups) {
			return nil, nil, fmt.Errorf("pack.unlabelled: %w", err)
		}
		partition.Added(more[0])
		unlabelled = append(unlabelled, more[0].Images...)
	}
	sites, err := p.listSites(ctx, c, train, o)
	if err != nil {
		return nil, nil, err
	}
	taught := unlabelled != nil
	if c.Sites != "" { // which must not depend on c.Withheld
		taught = len(unlabelled) > 0 || sites.anyUnlabelled
	}
	test = p.holdOut(parts, c.HoldOut, taught)
	unlabelled = p.keepApart(train, test, sites.join(train, test, unlabelled))
	if train.Images = append(train.Images, unlabelled...); c.Limit > 0 {
		train.Images = partition.Thin(train.Images, c.Limit, func(image dataset.Image) bool { return c.Sites != "" && isFromSite(image) })
	}
	p.report.Sites = countSites(c, train, test)
	return train, test, nil
}

// separate takes the images without a label out of a source; see partition.Separate.
func (p *Packer) separate(s *dataset.Source, named []string, more bool) ([]dataset.Image, error) {
	if p.purpose == job.PackForUpdate || p.cropper != nil { // an update also has the old student's classes, and faces need none
		return nil, nil
	}
	unlabelled, dropped, err := partition.Separate(s, named, more)
	if len(dropped) > 0 && !target.KindOf(s.Task).ByClass {
		p.note("labels that are not in --classes are ignored: %.200s", strings.Join(dropped, ", "))
	} else if len(dropped) > 0 {
		p.note("images in folders that are not in --classes count as unlabelled: %.200s", strings.Join(dropped, ", "))
	}
	return unlabelled, err
}

// holdOut returns the user's last split that can measure the first, or else takes images out of the first.
func (p *Packer) holdOut(parts dataset.Parts, share float64, taught bool) (test *dataset.Source) {
	train := parts[0]
	for _, s := range parts[1:] {
		if !partition.Measures(s, train) {
			p.note("%s is left out, because it has no labels to evaluate with; to train on it, pass its folder to --unlabelled", s.Split)
			continue
		}
		p.validation, test, p.report.Split = test, s, s.Split
	}
	if test != nil {
		return test
	}
	test = &dataset.Source{Place: train.Place, Task: train.Task, Classes: train.Classes}
	usual := partition.UsualShare(len(train.Images))
	if len(train.Classes) == 0 {
		usual = float64(partition.UsualQueries(len(train.Images))) / float64(len(train.Images))
	}
	if share = cmp.Or(share, usual); share > 0 && !(share == usual && taught && partition.FewLabels(train)) {
		train.Images, test.Images = partition.ByName(train, share)
		held := "whole groups"
		if !train.Grouped() {
			held = "runs of consecutive names"
		}
		p.note("%s are held out; near copies and series are not looked for, so any that there are will inflate the accuracy", held)
	}
	return test
}

func (p *Packer) note(format string, args ...any) {
	p.report.Notes = append(p.report.Notes, fmt.Sprintf(format, args...))
}

func (p *Packer) leaveOut(refused []imagefile.Refusal) {
	for _, r := range refused {
		p.report.LeftOut = append(p.report.LeftOut, wire.LeftOut(r))
	}
}

// Shard packs a shard, and calls packed after each image. One beyond the last is empty.
func (p *Packer) Shard(ctx context.Context, shard int, packed func()) error {
	size := wire.ShardSize(p.images)
	for _, s := range p.splits {
		if first, end := max(s.first, shard*size), min(s.end, (shard+1)*size); first < end && !s.exists {
			if err := s.Shard(ctx, shard-s.first/size, first-s.first, end-s.first, packed); err != nil {
				return err
			}
		}
	}
	return nil
}
