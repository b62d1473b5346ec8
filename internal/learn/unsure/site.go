package unsure

import (
	"path/filepath"
	"slices"
	"strings"

	"pupil/internal/data/dataset"
	"pupil/internal/learn/drift"
)

// This file keeps a fair sample of the images from another site. Its folder has nothing but images.

// siteFolder holds that sample in a cascade's folder, apart from the unsure images.
const siteFolder = "site"

// Split returns a Keeper for a subfolder, which takes a quarter of the room and stores no features. It must be called before the first Keep.
func (k *Keeper) Split() *Keeper {
	site := newKeeper(filepath.Join(k.folder, siteFolder), k.limit/4, "", k.warn)
	k.limit, k.split = k.limit-site.limit, true
	return site
}

// SiteCheck judges a set of images, and holds a sample of them in memory until it is known whether they are from another site. If they exceed its room,
// those with the lowest checksums stay, so the choice depends neither on their order nor on what they show. A nil SiteCheck notices nothing.
type SiteCheck struct {
	set    *drift.Set
	keeper *Keeper // nil: no image is kept
	room   int64   // bytes
	sample []sampled
	cutoff string // the lowest checksum that has been dropped; "": none
}

type sampled struct {
	sum  string
	data []byte
}

// NewSiteCheck returns nil if the reference is nil. The Keeper may be nil too.
func NewSiteCheck(r *drift.Reference, k *Keeper) *SiteCheck {
	const memory = 512e6 // bytes
	if r == nil {
		return nil
	}
	c := &SiteCheck{set: r.NewSet(), keeper: k}
	if k != nil {
		c.room = min(k.limit, memory)
	}
	return c
}

// Keeps reports whether Add needs the encoded images.
func (c *SiteCheck) Keeps() bool { return c != nil && c.keeper != nil }

// Count is the number of different images so far. c must not be nil.
func (c *SiteCheck) Count() int { return c.set.Count() }

// Add takes an image's pooled features and its bytes.
func (c *SiteCheck) Add(features []float32, image []byte) {
	if c == nil || !c.set.Add(features) || c.keeper == nil {
		return
	}
	sum := dataset.Sum(image)
	at, found := slices.BinarySearchFunc(c.sample, sum, func(s sampled, sum string) int { return strings.Compare(s.sum, sum) })
	if found || c.cutoff != "" && sum >= c.cutoff {
		return
	}
	c.sample = slices.Insert(c.sample, at, sampled{sum, image})
	for c.room -= int64(len(image)); c.room < 0; {
		last := len(c.sample) - 1
		c.cutoff, c.room = c.sample[last].sum, c.room+int64(len(c.sample[last].data))
		c.sample = slices.Delete(c.sample, last, last+1)
	}
}

// Conclude reports whether the images are from another site. If so, it adds the sample to the Keeper's folder, as far as that has room.
func (c *SiteCheck) Conclude() bool {
	if c == nil || c.set.Shift() <= 1 {
		return false
	}
	for _, s := range c.sample {
		c.keeper.Keep(s.data, nil)
	}
	return true
}
