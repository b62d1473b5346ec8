package newjob

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"slices"

	"pupil/coordinator/check"
	"pupil/coordinator/internal/lineage"
	"pupil/coordinator/recipe"
	"pupil/internal/data/partition"
	"pupil/internal/data/refit"
	"pupil/storage/dataset"
)

// inputs is the user's images, which stay open until the job is made: what the teacher sees can change which ones are held out.
type inputs struct {
	sources    []*dataset.Source
	all        check.Collection
	labelled   *dataset.Source
	survey     *dataset.Survey // of labelled; nil: it has no images
	unlabelled []dataset.Image
	checksums  []string       // of unlabelled
	old        *lineage.Merge // the images that an update takes over; nil: the job is none
	ownSplit   bool           // the user has held out images
	autoSplit  bool           // the user has held out no images, so some are chosen here
	pixels     *check.Result  // the review of the images by their pixels; nil: none was needed
	groups     [][]string     // images that belong in one split, by their checksums

	thin func([]dataset.Image) []dataset.Image // chooses among the images to train on; nil: all are

	crops *os.File // has the faces that were cut out of the images; nil: the job is not for faces

	held    []dataset.Image // as they are packed, if ours
	splits  int             // how often that was done
	leftOut int             // images that were left out before
}

func (p *inputs) close() {
	for _, s := range p.sources {
		s.Close() // temporary files only
	}
	if p.crops != nil {
		p.crops.Close()
		os.Remove(p.crops.Name())
	}
}

// join keeps the images of each group in one split. In an update, a group with an old training image is trained on.
func (p *inputs) join(groups [][]string) {
	if p.groups = append(p.groups, groups...); p.survey == nil {
		return
	}
	p.survey.Join(groups)
	for _, sums := range groups {
		if p.old != nil && slices.ContainsFunc(sums, func(sum string) bool { return p.survey.Seen[sum] }) {
			for _, sum := range sums {
				p.survey.Seen[sum] = true
			}
		}
	}
}

// split packs the images to train on, and those to hold out unless the user has chosen them. Called again, it packs them again if other ones are to be held out.
func (m *maker) split(ctx context.Context, w *recipe.Requirements) (err error) {
	p := &m.inputs
	train, held := new(*p.labelled), &dataset.Source{}
	taught := w.Head && (m.traits().ByClass || len(p.unlabelled) > 0) // only a student that imitates a head can take over its calibration
	spared := taught && partition.FewLabels(p.labelled)
	if least := m.traits().LeastToHoldOut; least > 0 { // each is worth more to the student, and so few would measure little
		spared = len(train.Images) < least
	}
	if p.autoSplit && m.HoldOut >= 0 && !(spared && m.HoldOut == 0) {
		share := m.HoldOut
		if share == 0 {
			share = partition.UsualShare(len(train.Images))
		}
		train, held = train.HoldOut(p.survey, share)
	} else if len(train.Classes) == 0 && len(train.Images) > 0 && w.Extractor() && !p.ownSplit && m.HoldOut >= 0 {
		if train, held, err = p.holdOutQueries(ctx, m.HoldOut); err != nil {
			return err
		}
	}
	learned, spare, err := m.holdOutUnlabelled(ctx, w, len(held.Images))
	if err != nil {
		return err
	}
	chosen := slices.Concat(held.Images, spare)
	if p.splits == 0 {
		p.leftOut = len(m.result.LeftOut)
	} else if slices.EqualFunc(chosen, p.held, func(a, b dataset.Image) bool { return a.Label == b.Label && a.Name == b.Name }) {
		return nil
	} else if err := m.unpack(w); err != nil {
		return err
	}
	p.held, p.splits = chosen, p.splits+1
	if err := m.packSpare(ctx, spare, w); err != nil {
		return err
	}
	return m.packSplit(ctx, w, train, held, learned)
}

// packSplit packs the two parts of the labelled images, with the unlabelled ones to train on and the old ones of an update.
func (m *maker) packSplit(ctx context.Context, w *recipe.Requirements, train, held *dataset.Source, more []dataset.Image) error {
	p, unlabelled := &m.inputs, len(more)
	if p.old != nil {
		held, train.Images = new(*p.old.Test), slices.Concat(p.old.Train.Images, train.Images)
		held.Images = slices.Concat(held.Images, p.held)
		unlabelled += len(slices.DeleteFunc(slices.Clone(p.old.Train.Images), lineage.Labelled))
	}
	if len(held.Images) > 0 {
		if err := m.packTest(ctx, held, dataset.SplitTest, w); err != nil {
			return err
		}
	}
	if len(held.Images) > 0 && len(held.Classes) > 0 && !p.ownSplit {
		test, err := m.packed(ctx, dataset.SplitTest)
		if err != nil {
			return err
		}
		if w.Refit, err = refit.Checksum(ctx, test); err != nil {
			return err
		}
	}
	if train.Images = append(slices.Clip(train.Images), more...); p.thin != nil {
		all := len(train.Images)
		train.Images = p.thin(train.Images)
		unlabelled = max(0, unlabelled-(all-len(train.Images)))
	}
	manifest, err := m.importInto(ctx, train, dataset.SplitTrain)
	m.result.Train, m.result.Classes, m.result.Unlabelled = manifest.Count, manifest.Classes, min(unlabelled, manifest.Count)
	w.Pictures.Train, w.Pictures.Classes, w.Pictures.Channels = manifest.Count, byClass(train), manifest.Channels
	w.Pictures.Targets = partition.Targets(train)
	if err != nil || m.Packed == nil {
		return err
	}
	return m.countPacked(ctx, w)
}

// holdOutQueries holds out a share of unlabelled images, to test a feature extractor's search on. A share of 0 takes the usual number.
func (p *inputs) holdOutQueries(ctx context.Context, share float64) (train, held *dataset.Source, err error) {
	all, n := p.labelled, len(p.labelled.Images)
	sums := make([]string, n)
	for i := range sums {
		sums[i] = p.survey.Sum(i)
	}
	if err := p.comparePixels(ctx); err != nil {
		return nil, nil, err
	}
	train, held = new(*all), &dataset.Source{Place: all.Place}
	train.Images, held.Images = partition.ByChecksum(all.Images, sums, p.groups, int(cmp.Or(share*float64(n), float64(partition.UsualQueries(n)))))
	return train, held, nil
}

// comparePixels reviews all images that have been read so far by their pixels, unless that is done, and keeps their groups together.
func (p *inputs) comparePixels(ctx context.Context) (err error) {
	if len(p.all.Pictures) == 0 || p.pixels != nil && p.pixels.Pictures == len(p.all.Pictures) { // without any, packing says why
		return nil
	}
	if p.pixels, err = p.all.Review(ctx, nil, 0); err == nil {
		p.join(p.pixels.Groups())
	}
	return err
}

// unpack undoes a split.
func (m *maker) unpack(w *recipe.Requirements) error {
	m.result.HeldOut, m.result.LeftOut, w.Pictures.Held, w.Test, w.Refit = 0, m.result.LeftOut[:m.inputs.leftOut], 0, "", ""
	m.result.HeldOutUnlabelled, w.Pictures.Spare, w.Spare = 0, 0, ""
	for _, folder := range []string{dataset.SplitTest, spareFolder, dataset.SplitTrain} {
		if err := os.RemoveAll(filepath.Join(m.work, folder)); err != nil {
			return err
		}
	}
	return nil
}

// prepareHoldOut tells the survey what must not be held out, or only together: what the weights to start from know, and the series that pixels show.
func (m *maker) prepareHoldOut(ctx context.Context, start *recipe.Model) (err error) {
	p := &m.inputs
	if start != nil {
		if p.survey.Seen, err = m.seen(ctx, m.place(start)); err != nil {
			return err
		}
	}
	p.autoSplit = true
	return p.comparePixels(ctx)
}
