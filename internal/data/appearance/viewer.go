package appearance

import (
	"cmp"
	"context"
	"hash/crc32"
	"slices"

	"golang.org/x/sync/errgroup"

	"pupil/augment"
	"pupil/internal/base/system"
)

const (
	thumbnailSide = 128 // pixels, at most
	draws         = 2   // changed views of an image
	noChange      = -1
)

// viewer computes the features of images' views, and keeps them.
type viewer struct {
	Sample
	tones     augment.Tones
	thumbnail *augment.Pipeline // which also stretches faint images
	stretched *augment.Pipeline // reads such a view as an image
	changes   []Change
	network   *Network
	seen      map[int]*seenImage // by the number in the dataset
}

// seenImage is what has been computed of an image.
type seenImage struct {
	pixels   *augment.Image // black if the image cannot be decoded
	checksum uint32         // which draws its views, so that they do not depend on its name or place
	features map[viewsOf][][]float32
}

// viewsOf names an image's views, and the features that are taken of each.
type viewsOf struct{ change, features int }

// The kinds of features are the descriptors, and then the network's.
const ofNetwork = descriptors

func newViewer(s Sample, found Findings, changes []Change, network *Network) (*viewer, error) {
	v := &viewer{Sample: s, tones: found.Tones, changes: changes, network: network, seen: map[int]*seenImage{}}
	c := augment.Config{Size: min(max(found.Length, side), thumbnailSide), Channels: 3, Crop: augment.Crop{Squash: true}}
	var err error
	if v.stretched, err = augment.New(c); err != nil {
		return nil, err
	}
	if f := found.Faint; f != (augment.Span{}) {
		c.Mean, c.Std = slices.Repeat([]float64{f.Low / f.White}, 3), slices.Repeat([]float64{(f.High - f.Low) / f.White}, 3)
	}
	v.thumbnail, err = augment.New(c)
	return v, err
}

// pipelines returns one for each view of an image. Exactly every other one flips.
func (v *viewer) pipelines(change int, input augment.Config) (all []*augment.Pipeline, err error) {
	c, views := augment.Config{}, 1
	if change != noChange {
		c, views = v.changes[change].View, draws
	}
	c.Size, c.Channels, c.Mean, c.Std, c.Crop.Squash = input.Size, input.Channels, input.Mean, input.Std, true
	for draw, flips := 0, c.Flip > 0; draw < views; draw++ {
		if flips {
			c.Flip = float64(draw % 2)
		}
		p, err := augment.New(c)
		if err != nil {
			return nil, err
		}
		all = append(all, p)
	}
	return all, nil
}

// compute makes sure that some images have their descriptors, or else the network's features, in the views of a change.
func (v *viewer) compute(ctx context.Context, images []int, change int, byNetwork bool) error {
	input, first, describe := augment.Config{Size: side, Channels: 3}, 0, func(view []float32) ([][]float32, error) { return describe(view), nil }
	if byNetwork {
		input, first, describe = v.network.View, ofNetwork, func(view []float32) ([][]float32, error) {
			features, err := v.network.Features(view)
			return [][]float32{features}, err
		}
	}
	pipelines, err := v.pipelines(change, input)
	if err != nil {
		return err
	}
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(system.Threads())
	for _, number := range images {
		m := cmp.Or(v.seen[number], &seenImage{features: map[viewsOf][][]float32{}})
		if v.seen[number] = m; m.features[viewsOf{change, first}] != nil {
			continue
		}
		group.Go(func() error {
			if err := cmp.Or(ctx.Err(), v.load(ctx, number, m)); err != nil {
				return err
			}
			view := make([]float32, pipelines[0].Len())
			for draw, p := range pipelines {
				p.Apply(view, m.pixels, augment.Key{Sample: uint64(m.checksum), Epoch: uint64(draw)})
				all, err := describe(view)
				if err != nil {
					return err
				}
				for k, features := range all {
					of := viewsOf{change, first + k}
					m.features[of] = append(m.features[of], features)
				}
			}
			return nil
		})
	}
	return group.Wait()
}

// load gives an image its thumbnail, unless it has one.
func (v *viewer) load(ctx context.Context, number int, m *seenImage) error {
	if m.pixels != nil {
		return nil
	}
	o := object{image: number}
	if v.objects != nil {
		o = v.objects[number]
	}
	_, data, err := v.data.Sample(ctx, o.image)
	if err != nil {
		return err
	}
	view, decoded := make([]float32, v.thumbnail.Len()), decode(data, v.tones)
	if decoded != nil && v.objects != nil {
		decoded = o.cutFrom(decoded)
	}
	if decoded != nil {
		v.thumbnail.Apply(view, decoded, augment.Key{})
	}
	m.pixels, m.checksum = v.stretched.Picture(view), crc32.ChecksumIEEE(data)
	return nil
}

// rows returns the computed features of some images, with the views of each image in a row.
func (v *viewer) rows(images []int, of viewsOf) (rows [][]float32) {
	for _, number := range images {
		rows = append(rows, v.seen[number].features[of]...)
	}
	return rows
}
