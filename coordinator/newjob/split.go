package newjob

import (
	"context"
	"fmt"
	"slices"

	"pupil/coordinator/internal/lineage"
	"pupil/coordinator/job"
	"pupil/internal/base/plural"
	"pupil/internal/data/partition"
	"pupil/internal/data/refit"
	"pupil/internal/data/target"
	"pupil/storage/dataset"
)

// spareFolder is in the job's folder, and has the unlabelled images that are held out.
const spareFolder = "held-out"

// part is one of a job's datasets. Its zero value stands for none.
type part struct {
	place  string // as the job file names it
	images int
}

// split is a job's packed datasets.
type split struct {
	train, validation, test part
	spare                   part // unlabelled images that are held out in place of test

	// Of the images to train on:
	classes    []string
	byClass    []int
	targets    int // that have tags, a number, a mask or boxes
	unlabelled int // that the teacher must label
	channels   int

	partial bool   // some annotations leave classes unknown
	sealed  bool   // test must not decide when training ends
	refit   string // the checksum of test, if the last steps are to learn it too
	changed bool   // other images were held out at first
	leftOut []LeftOut

	// If the site packs the datasets:
	sampled int       // images to train on that the workspace has
	pack    *job.Pack // how the job's own run packs them; nil: they are packed already
	final   bool      // no image can be left out any more
}

func (s split) labelled() int { return s.train.images - s.unlabelled }

// selection says where the surveyed images go, apart from the user's own splits.
type selection struct {
	train, held    *dataset.Source // the labelled images
	learned, spare []dataset.Image // the unlabelled images
}

// splitter packs a job's datasets.
type splitter struct {
	planner
	own  *split          // the user's own splits, once they are packed
	held []dataset.Image // that the last split has held out
}

// split returns the split that suits the draft's teacher. It keeps the draft's own if that has the same images.
func (p *splitter) split(ctx context.Context, d draft) (_ split, err error) {
	chosen, err := holdOut(ctx, d)
	if err != nil {
		return split{}, err
	}
	first, held := p.own == nil, slices.Concat(chosen.held.Images, chosen.spare)
	same := slices.EqualFunc(held, p.held, func(a, b dataset.Image) bool { return a.Label == b.Label && a.Name == b.Name })
	switch {
	case first:
		p.own, err = p.packOwn(ctx, d.survey)
	case same && d.teacher.omitted == 0:
		return d.split, nil
	case d.survey.test != nil:
		err = p.work.remove(dataset.SplitTrain)
	default:
		err = p.work.remove(dataset.SplitTrain, dataset.SplitTest, spareFolder)
	}
	if err != nil {
		return split{}, err
	}
	changed := d.split.changed || !first && !same
	if d.split, err = p.pack(ctx, d, chosen); err != nil {
		return split{}, err
	}
	p.held, d.split.changed = held, changed
	s, err := p.site.extend(ctx, d)
	if n := s.validation.images; first && n > 0 {
		p.reportValidation(d, n)
	}
	return s, err
}

// reportValidation says what the user's val split of so many images is for, or that its labels are too few for that.
func (p *splitter) reportValidation(d draft, images int) {
	if lacks, val := d.traits().Uncalibrated, d.survey.validation; lacks != nil && val != nil && !d.survey.sample {
		if why := lacks(targetsOf(val)); why != "" {
			p.warn("val (%s) cannot choose the student's thresholds: %s; move more annotated images there", plural.Count(images, "image"), why)
			return
		}
	}
	p.notice(fmt.Sprintf("val (%s) chooses the student's thresholds, and test only measures it", plural.Count(images, "image")))
}

// packOwn packs the user's own splits.
func (p *splitter) packOwn(ctx context.Context, from *survey) (s *split, err error) {
	s = &split{sealed: from.sealed}
	if from.validation != nil && len(from.labelled.Classes) == 0 { // a student without a classifier has no thresholds
		p.notice("test measures the student, and val is not used; to learn from its images, move them to train")
	} else if from.validation != nil {
		s.validation, err = p.add(ctx, s, from.validation, dataset.SplitValidation, nil)
	}
	if from.test != nil && err == nil {
		s.test, err = p.add(ctx, s, from.test, from.test.Split, nil)
	}
	return s, err
}

// pack packs a selection, together with the old images of an update.
func (p *splitter) pack(ctx context.Context, d draft, c selection) (s split, err error) {
	s = *p.own
	s.unlabelled, s.leftOut = len(c.learned), slices.Clone(s.leftOut)
	if len(c.spare) > 0 {
		spare := &dataset.Source{Place: c.train.Place, Images: c.spare}
		if d.teacher.detects {
			spare.Task, spare.Classes = c.train.Task, c.train.Classes
		}
		if s.spare, err = p.add(ctx, &s, spare, spareFolder, nil); err != nil {
			return s, err
		}
	}
	train, held, parent := c.train, c.held, &lineage.Parent{}
	if u := d.survey.update; u != nil {
		held, parent = new(*u.old.Test), u.parent
		old := u.trainImages(c.spare)
		train.Images, held.Images = slices.Concat(old, train.Images), slices.Concat(held.Images, c.held.Images)
		s.unlabelled += len(slices.DeleteFunc(old, lineage.Labelled))
	}
	if len(held.Images) > 0 {
		if s.test, err = p.add(ctx, &s, held, dataset.SplitTest, parent.Test); err == nil && len(held.Classes) > 0 && !d.survey.ownSplit {
			s.refit, err = p.refitChecksum(ctx)
		}
		if err != nil {
			return s, err
		}
	}
	if train.Images = append(slices.Clip(train.Images), c.learned...); d.teacher.omitted > 0 {
		all := len(train.Images)
		train.Images = thin(d, train.Images)
		s.unlabelled = max(0, s.unlabelled-(all-len(train.Images)))
	}
	if s.train, err = p.add(ctx, &s, train, dataset.SplitTrain, parent.Train); err != nil {
		return s, err
	}
	packed, err := p.work.dataset(ctx, dataset.SplitTrain)
	if err != nil {
		return s, err
	}
	s.classes, s.channels = packed.Manifest().Classes, packed.Manifest().Channels
	s.byClass, s.targets, s.unlabelled = byClass(train), partition.Targets(train), min(s.unlabelled, s.train.images)
	return s, nil
}

// add packs a source into a folder of the workspace, and notes in the split what it left out. It reuses the shards of base, which may be nil.
func (p *splitter) add(ctx context.Context, s *split, from *dataset.Source, folder string, base *dataset.Dataset) (part, error) {
	to, err := p.work.bucket(ctx, folder)
	if err != nil {
		return part{}, err
	}
	bar := p.Progress("packing "+folder, "images")
	defer bar.Close()
	manifest, refused, err := dataset.Import(ctx, to, from, dataset.ImportOptions{KeepGoing: true, Progress: bar.Set, Base: base})
	for _, r := range refused {
		s.leftOut = append(s.leftOut, LeftOut{r.Origin, r.Reason})
	}
	s.partial = s.partial || slices.ContainsFunc(from.Images, func(image dataset.Image) bool { return target.Partial(image.Target) })
	return part{folder, manifest.Count}, err
}

func (p *splitter) refitChecksum(ctx context.Context) (string, error) {
	test, err := p.work.dataset(ctx, dataset.SplitTest)
	if err != nil {
		return "", err
	}
	return refit.Checksum(ctx, test)
}
