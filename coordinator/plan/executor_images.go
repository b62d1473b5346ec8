package plan

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"pupil/internal/base/plural"
	"pupil/internal/data/dataset"
	"pupil/internal/data/splitname"
	"pupil/internal/job"
	"pupil/internal/job/refit"
	"pupil/internal/job/wire"
	"pupil/internal/learn/facecrop"
	"pupil/storage"
	"pupil/storage/location"
)

// This file holds how a cluster's workers read images in this machine's place.

// Packed is images that a cluster's workers have packed. Their job is planned on a sample, and on their indexes.
type Packed struct {
	Train, Test string // as the cluster names them
	Report      wire.Packed
	Sample      storage.Bucket
	Open        func(url string) storage.Bucket
	Rest        *job.Pack // how the job's own run packs the images, if only the sample and Test are packed yet; nil: all are
}

// FaceRound is some images in which a cluster's workers are to find the faces.
type FaceRound struct {
	Cropper  *facecrop.Cropper
	Images   []dataset.Image
	Bytes    int64  // the round ends with the image that reaches this many
	Folder   string // for temporary files
	Progress func(done int)
	Take     func(i int, r facecrop.Result) error
}

// sampleFolder holds the sample of Packed images while their job is made.
const sampleFolder = "sample"

// sample returns a folder with a sample of the images, if the workers pack the job's datasets. Otherwise it returns "".
func (c *executor) sample(ctx context.Context) (string, error) {
	if c.Packed == nil {
		return "", nil
	}
	c.passOn(c.Packed.Report)
	to, err := c.work.bucket(sampleFolder)
	if err != nil {
		return "", err
	}
	bar := c.Progress("fetching a sample", "kB")
	defer bar.Close()
	return c.work.path(sampleFolder), storage.Copy(ctx, c.Packed.Sample, to, "", func(done, total int64) { bar.Set(int(done/1000), int(total/1000)) })
}

// passOn tells the user what the workers have found while they packed.
func (c *executor) passOn(report wire.Packed) {
	for _, note := range report.Notes {
		c.notice(note)
	}
	for _, l := range report.LeftOut {
		c.leaveOut(l.Origin, l.Reason)
	}
}

// extend turns the split of that sample into the split of all images. Without a sample, it returns the draft's split as it is.
func (c *executor) extend(ctx context.Context, d draft) (split, error) {
	p, s := c.Packed, d.split
	if !d.survey.sample {
		return s, nil
	}
	train, err := dataset.Open(ctx, p.Open(p.Train))
	if err != nil {
		return s, err
	}
	if !slices.Equal(train.Manifest().Classes, s.classes) {
		return s, errors.New("the teacher has the images' classes in another order than the workers packed; give them in its order with --classes")
	}
	all, checksum, err := p.census(ctx, train)
	if err != nil {
		return s, err
	}
	if !c.counted {
		c.counted = true
		c.explain(fmt.Sprintf("planning on a sample of %d of the %s", s.train.images, plural.Count(all.Train, "image")))
	}
	withheld := p.countSites(&s, d)
	s.sampled, s.train, s.final = s.train.images, part{p.Train, all.Train - d.teacher.omitted - withheld, s.train.data}, p.Rest == nil || c.outdated
	s.partial, s.channels, s.byClass, s.targets, s.unlabelled = all.Partial, train.Manifest().Channels, all.Classes, all.Targets, 0
	if d.survey.given.head {
		s.unlabelled = s.train.images - all.Targets
		for _, n := range all.Classes {
			s.unlabelled -= n
		}
	}
	if all.HeldOut > 0 {
		s.test, s.sealed, s.drawn = part{place: p.Test, images: all.HeldOut}, p.Report.Split == splitname.Test, checksum
	}
	if n := p.Report.Validation; n > 0 && len(s.classes) > 0 {
		folder, _, _ := location.Split(p.Test) // the workers have opened these URLs
		place, _ := location.Join(folder, splitname.Validation)
		s.validation = part{place: place, images: n}
	}
	if p.Rest != nil {
		s.pack = new(*p.Rest)
		s.pack.Limit, s.pack.Withheld = cmp.Or(d.teacher.kept, s.pack.Limit), strings.Join(d.survey.withheld, "/")
	}
	return s, nil
}

// countSites gives a split the numbers of all images of the sites, and returns how many of them the draft withholds.
func (p *Packed) countSites(s *split, d draft) (withheld int) {
	if len(p.Report.Sites) == 0 {
		return 0
	}
	s.sites = nil
	for _, at := range p.Report.Sites {
		if slices.Contains(d.survey.withheld, at.Name) {
			at.Train, withheld = at.Train-at.Unlabelled, withheld+at.Unlabelled
		}
		s.sites = append(s.sites, Site{at.Name, at.Train, at.HeldOut})
	}
	return withheld
}

// heldOut opens the held-out images, or returns nil if none are packed.
func (p *Packed) heldOut(ctx context.Context) (*dataset.Dataset, error) {
	if !p.Report.HeldOut {
		return nil, nil
	}
	return dataset.Open(ctx, p.Open(p.Test))
}

// census counts all images. It also returns the checksum of the held-out ones, unless they are the user's own split.
func (p *Packed) census(ctx context.Context, train *dataset.Dataset) (all *wire.Census, checksum string, err error) {
	classes := len(train.Manifest().Classes)
	if all = p.Report.Census; all == nil {
		labels, err := train.Labels(ctx)
		targets, other := train.Targets(ctx)
		if err := errors.Join(err, other); err != nil {
			return nil, "", err
		}
		all = wire.NewCensus(classes, labels, targets)
	}
	test, err := p.heldOut(ctx)
	if test == nil {
		return all, "", err
	}
	if all.HeldOut = test.Count(); p.Report.Split == "" && classes > 0 {
		checksum, err = refit.Checksum(ctx, test)
	}
	return all, checksum, err
}

// copyImages returns the workers' copies of the images, or with a cropper of their faces, in the order of their names. It returns nil if they make none.
func (c *executor) copyImages(ctx context.Context, images Config, faces *facecrop.Cropper) (parts dataset.Parts, err error) {
	var p *Packed
	if faces == nil && c.CopyImages != nil {
		p, err = c.CopyImages(ctx, images)
	} else if faces != nil && c.PackFaces != nil {
		p, err = c.PackFaces(ctx, images, faces)
	}
	if p == nil || err != nil {
		return nil, err
	}
	c.passOn(p.Report)
	places := []string{p.Train}
	if p.Report.HeldOut {
		places = append(places, p.Test)
	}
	for _, place := range places {
		d, err := dataset.Open(ctx, p.Open(place))
		if err != nil {
			return nil, err
		}
		s, err := d.Source(ctx)
		if err != nil {
			return nil, err
		}
		slices.SortFunc(s.Images, func(a, b dataset.Image) int {
			return cmp.Or(cmp.Compare(a.Label, b.Label), strings.Compare(a.Name, b.Name))
		})
		for i, image := range s.Images {
			s.Images[i].Origin = strings.TrimPrefix(image.Origin, strings.TrimSuffix(s.Place, "/")+"/")
		}
		s.Place = location.Redact(c.Pictures)
		parts = append(parts, s)
	}
	if p.Report.HeldOut {
		parts[0].Split, parts[1].Split = splitname.Train, p.Report.Split
	}
	return parts, nil
}

// findFaces sends the photographs in rounds, which bound the space that they take on the cluster. It goes on for as long as that is quicker than this
// machine. Behind a slow link it may not be, so the first round is small.
func (c *executor) findFaces(ctx context.Context, all *crops) error {
	const firstRound, laterRounds = 256 << 20, 2 << 30 // bytes
	var here time.Duration                             // for an image
	for next, bytes := 0, int64(firstRound); c.FindFaces != nil && next < len(all.images); bytes = laterRounds {
		began := c.now()
		n, err := c.FindFaces(ctx, FaceRound{
			Cropper: all.cropper, Images: all.images[next:], Bytes: bytes, Folder: string(c.work), Progress: func(done int) { all.report(next + done) },
			Take: func(i int, r facecrop.Result) error { return all.keep(next+i, r) },
		})
		if err != nil {
			if ctx.Err() == nil {
				c.warn("this machine finds the faces, because the cluster cannot: %v", err)
			}
			break
		}
		there := c.now().Sub(began) / time.Duration(n)
		if next += n; bytes == firstRound && next < len(all.images) {
			began, n = c.now(), min(4*c.speed().cores, len(all.images)-next)
			if err := all.find(ctx, next+n); err != nil {
				return err
			}
			here, next = c.now().Sub(began)/time.Duration(n), next+n
		}
		if here < there && next < len(all.images) {
			c.notice("this machine finds the other faces, which is quicker than sending the photographs to the cluster")
			break
		}
	}
	return all.find(ctx, len(all.images))
}
