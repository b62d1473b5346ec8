package plan

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"pupil/coordinator/plan/lineage"
	"pupil/internal/base/plural"
	"pupil/internal/base/subset"
	"pupil/internal/data/dataset"
	"pupil/internal/data/partition"
	"pupil/internal/data/splitname"
	"pupil/internal/data/target"
	"pupil/internal/job"
	"pupil/internal/job/refit"
)

// spareFolder is in the job's folder, and has the unlabelled images that are held out.
const spareFolder = "held-out"

// part is one of a job's datasets. Its zero value stands for none.
type part struct {
	place  string // as the job file names it
	images int
	data   *dataset.Dataset // in the workspace, which may have only a sample of the images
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

	sites []Site // of the images, and those that the user has given

	partial bool   // some annotations leave classes unknown
	sealed  bool   // test must not decide when training ends
	drawn   string // the checksum of test, if Pupil has held it out; "": it is the user's own
	changed bool   // other images were held out at first
	unused  int    // as in selection
	leftOut []LeftOut

	// If the executor packs the datasets:
	sampled int       // images to train on that the workspace has
	pack    *job.Pack // how the job's own run packs them; nil: they are packed already
	final   bool      // no image can be left out any more
}

func (s split) labelled() int { return s.train.images - s.unlabelled }

// selection says where the surveyed images go, apart from the user's own splits.
type selection struct {
	train, held    *dataset.Source // the labelled images
	learned, spare []dataset.Image // the unlabelled images
	atSites        []dataset.Image // that are held out, with labels or without
	unused         int             // unlabelled images that are left out, because their groups are held out
}

// splitter packs a job's datasets.
type splitter struct {
	planner
	own  *split          // the user's own splits, once they are packed
	held []dataset.Image // that the last split has held out

	grouping string // as in survey
	withheld int    // as many as the survey had then
}

// split returns the split that suits the draft's teacher. It keeps the draft's own if that has the same images.
func (p *splitter) split(ctx context.Context, d draft) (_ split, err error) {
	defer d.survey.all.Economise()()
	chosen, err := holdOut(ctx, d)
	if err != nil {
		return split{}, err
	}
	p.grouping = d.survey.grouping
	first, held := p.own == nil, slices.Concat(chosen.held.Images, chosen.spare, chosen.atSites)
	same := slices.EqualFunc(held, p.held, func(a, b dataset.Image) bool { return a.Label == b.Label && a.Name == b.Name })
	switch {
	case first:
		p.own, err = p.packOwn(ctx, d.survey)
	case same && d.teacher.omitted == 0 && len(d.survey.withheld) == p.withheld:
		return d.split, nil
	case d.survey.test != nil: // which pack replaces, if it has to
		err = p.work.remove(splitname.Train)
	default:
		err = p.work.remove(splitname.Train, splitname.Test, spareFolder)
	}
	if err != nil {
		return split{}, err
	}
	changed := d.split.changed || !first && !same
	if d.split, err = p.pack(ctx, d, chosen); err != nil {
		return split{}, err
	}
	p.held, p.withheld, d.split.changed = held, len(d.survey.withheld), changed
	s, err := p.executor.extend(ctx, d)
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
		s.validation, err = p.add(ctx, s, from.validation, splitname.Validation, nil)
	}
	if from.test != nil && len(from.sites) == 0 && err == nil { // else the sites' images join it
		s.test, err = p.add(ctx, s, from.test, from.test.Split, nil)
	}
	return s, err
}

// pack packs a selection, together with the old images of an update.
func (p *splitter) pack(ctx context.Context, d draft, c selection) (s split, err error) {
	s = *p.own
	s.unlabelled, s.unused, s.leftOut = len(c.learned), c.unused, slices.Clone(s.leftOut)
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
	folder := splitname.Test
	if own := d.survey.test; own != nil && len(d.survey.sites) > 0 {
		held, folder = new(*own), own.Split
		held.Images = slices.Clone(own.Images)
		partition.Relabel(held, slices.Concat(train.Classes, subset.Without(own.Classes, train.Classes)))
		if err := p.work.remove(folder); err != nil {
			return s, err
		}
	}
	if held.Images = append(slices.Clip(held.Images), c.atSites...); len(held.Images) > 0 {
		if s.test, err = p.add(ctx, &s, held, folder, parent.Test); err == nil && len(held.Classes) > 0 && !d.survey.ownSplit {
			s.drawn, err = refit.Checksum(ctx, s.test.data)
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
	s.sites = countSites(d.survey.sites, train.Images, held.Images)
	if own := d.survey.labelled.Images; len(train.Images) > 0 && (len(own) == 0 || &own[0] != &train.Images[0]) { // the survey's own list keeps its order
		train.Mix()
	}
	if s.train, err = p.add(ctx, &s, train, splitname.Train, parent.Train); err != nil {
		return s, err
	}
	s.classes, s.channels = s.train.data.Manifest().Classes, s.train.data.Manifest().Channels
	s.byClass, s.targets, s.unlabelled = byClass(train), partition.Targets(train), min(s.unlabelled, s.train.images)
	return s, nil
}

// add packs a source into a folder of the workspace, and notes in the split what it left out. It reuses the shards of base, which may be nil.
func (p *splitter) add(ctx context.Context, s *split, from *dataset.Source, folder string, base *dataset.Dataset) (part, error) {
	to, err := p.work.bucket(folder)
	if err != nil {
		return part{}, err
	}
	bar := p.Progress("packing "+folder, "images")
	defer bar.Close()
	from.Groups = p.grouping
	manifest, refused, err := dataset.Import(ctx, to, from, dataset.ImportOptions{KeepGoing: true, Progress: bar.Set, Base: base})
	for _, r := range refused {
		s.leftOut = append(s.leftOut, LeftOut{r.Origin, r.Reason})
	}
	s.partial = s.partial || slices.ContainsFunc(from.Images, func(image dataset.Image) bool { return target.Partial(image.Target) })
	if err != nil {
		return part{}, err
	}
	var options []dataset.Option
	if partition.Targets(from) == 0 { // Without targets an index is quickly read again.
		options = append(options, dataset.IndexBytes(8<<20)) // about 80,000 images
	}
	data, err := dataset.Open(ctx, to, options...)
	return part{folder, manifest.Count, data}, err
}

// holdOut decides which images are held out from the training.
func holdOut(ctx context.Context, d draft) (c selection, err error) {
	s := d.survey
	c = selection{train: new(*s.labelled), held: &dataset.Source{}, learned: s.unlabelled}
	switch {
	case s.holdOut < 0, s.holdOut == 0 && len(s.recalls) == 0 && d.onlyExamples():
	case s.autoSplit && (s.holdOut > 0 || !labelsAreScarce(d)):
		c.train, c.held = c.train.HoldOut(s.inspection, cmp.Or(s.holdOut, max(partition.Share(c.train), shareForRecalls(c.train, s.recalls))))
		c.holdOutFamiliar(s)
	case len(c.train.Classes) == 0 && len(c.train.Images) > 0 && !s.ownSplit && (s.replaces || d.requirements().Extractor()):
		c.train, c.held, err = s.holdOutQueries(ctx)
	}
	if err == nil {
		err = c.holdOutAtSites(ctx, d)
	}
	switch {
	case err != nil || len(c.held.Images)+len(c.atSites) > 0:
	case s.holdOut == 0 && !s.ownSplit && s.update == nil:
		c.learned, c.spare, err = s.holdOutUnlabelled(ctx, d)
	case s.update != nil && d.asked.Best.Model != "":
		c.spare, err = s.update.spare(ctx)
	}
	c.follow(s)
	return c, err
}

// labelsAreScarce reports whether each label is worth more to the student than to its measurement.
func labelsAreScarce(d draft) bool {
	s := d.survey
	if len(s.recalls) > 0 { // Nothing else could set their thresholds.
		return false
	}
	if least := s.traits().LeastToHoldOut; least > 0 {
		return len(s.labelled.Images) < least
	}
	if d.asked.Best.Model != "" && len(s.unlabelled) == 0 { // nothing else could choose the model
		return false
	}
	imitates := d.teacher.head && (s.traits().ByClass || len(s.unlabelled) > 0) // only a student that imitates a head can take over its calibration
	return imitates && partition.FewLabels(s.labelled)
}

// holdOutQueries holds out some unlabelled images, on which the student is compared with its teacher.
func (s *survey) holdOutQueries(ctx context.Context) (train, held *dataset.Source, err error) {
	all, n := s.labelled, len(s.labelled.Images)
	sums := make([]string, n)
	for i := range sums {
		sums[i] = s.inspection.Sum(i)
	}
	if err := s.comparePixels(ctx); err != nil {
		return nil, nil, err
	}
	old, _ := s.takenOver()
	sums = outside(partition.GroupsOf(old, s.unlabelled), all.Images, sums)
	train, held = new(*all), &dataset.Source{Place: all.Place}
	train.Images, held.Images = partition.ByChecksum(all.Images, s.unlearned(sums), s.groups, int(cmp.Or(s.holdOut*float64(n), float64(partition.UsualQueries(n)))))
	return train, held, nil
}

// holdOutUnlabelled sets some unlabelled images aside where the labels are too few to hold any out. The teacher is then measured by cross-validation,
// and the student by how often it agrees with the teacher on these.
func (s *survey) holdOutUnlabelled(ctx context.Context, d draft) (learned, spare []dataset.Image, err error) {
	count := partition.UsualSpare(len(s.unlabelled))
	measures := s.autoSplit && len(s.labelled.Images) > len(s.labelled.Classes) && !d.onlyExamples()
	validates := s.traits().ByClass && (measures || d.asked.Best.Model != "") // or they set a threshold
	if d.teacher.detects {                                                    // a detector needs no labels
		count, validates = partition.UsualDetected(len(s.unlabelled)), true
	}
	if count == 0 || !validates {
		return s.unlabelled, nil, nil
	}
	if err := s.comparePixels(ctx); err != nil {
		return nil, nil, err
	}
	sums := outside(partition.GroupsOf(s.labelled.Images, s.atSites), s.unlabelled, s.unlearned(s.checksums))
	if learned, spare = partition.ByChecksum(s.unlabelled, sums, s.groups, count); 2*len(spare) < count { // nearly all are in long series
		return s.unlabelled, nil, nil
	}
	return learned, spare, nil
}

// thin leaves out the unlabelled images for which the teacher has no time. It keeps those that the teacher has seen already, which are a random sample.
func thin(d draft, images []dataset.Image) []dataset.Image {
	type identity struct{ origin, name string }
	all, seen := &d.survey.all, map[identity]bool{}
	for i, image := range all.Images {
		if d.teacher.seen[all.Pictures[i].Sum] {
			seen[identity{image.Origin, image.Name}] = true
		}
	}
	return partition.Thin(images, d.teacher.kept, func(image dataset.Image) bool { return seen[identity{image.Origin, image.Name}] })
}
