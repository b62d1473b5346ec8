package dataset

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"pupil/augment"
	"pupil/internal/base/system"
	"pupil/internal/data/duplicate"
	"pupil/internal/data/framename"
	"pupil/internal/data/imagefile"
	"pupil/internal/data/target"
)

// Survey is what the images of a source are like, before they are packed.
type Survey struct {
	Side int // median of the images' shorter sides, in pixels

	Twins  []Twins  // images with the same bytes
	Copies int      // images that only look like another one of their class: it was saved in another size, format or quality
	Scenes []string // classes of which more than half only look like others, as the frames of one scene do; not among Copies

	// Seen are images that a network knows already, by what Sum gives for them: HoldOut leaves them, and what looks like them, in the training part.
	Seen map[string]bool

	sums       [][32]byte            // SHA-256 of Source.Images, in their order; zero: it could not be read
	signatures []duplicate.Signature // in the same order, until the copies are found
	surveyed   *findings
	brightness []uint8   // likewise
	groups     [][][]int // by label + 1: different images, those together that must not be torn apart
	stratified bool      // groups are by strata of targets, which a copy need not share with its original
}

// Twins are images with the same bytes.
type Twins struct {
	Origins []string // where they lie, for people
	Torn    bool     // their labels differ
}

// Survey reads each image of the source once. One that cannot be read or recognised counts for nothing: Import names it.
// progress is called by one goroutine at a time; it may be nil.
func (s *Source) Survey(ctx context.Context, progress func(done, total int)) (*Survey, error) {
	return s.survey(ctx, progress, duplicate.SignedSide, func(int, sight) {})
}

// SurveyPixels is Survey that also calls visit for each image, from several goroutines, with the time when it was taken or the reason why it cannot be read.
// visit gets what augment.DecodeAtLeast gives in grey for a side, and must not change that.
func (s *Source) SurveyPixels(ctx context.Context, progress func(done, total int), side int, visit func(image int, grey *augment.Image, taken time.Time, err error)) (*Survey, error) {
	return s.survey(ctx, progress, side, func(i int, seen sight) { visit(i, seen.grey, seen.taken, cmp.Or(seen.unread, seen.undecoded)) })
}

// sight is what a survey has of one image.
type sight struct {
	data              []byte
	grey              *augment.Image
	taken             time.Time
	unread, undecoded error
}

// decode signs an image, and returns it in grey with at least so many pixels. It leaves Import the image's statistics, if it has come by them.
func (v *Survey) decode(i int, m *Image, data []byte, side int) (*augment.Image, error) {
	var stats statistics
	grey, counted, err := augment.Thumbnails(data, stats.add, duplicate.SignedSide, side)
	if err != nil {
		return nil, err // what cannot be decoded is like no other
	}
	v.signatures[i], v.brightness[i] = duplicate.Sign(grey[0])
	v.surveyed.set(int32(i), &record{v.signatures[i], crc32.ChecksumIEEE(data), stats})
	m.surveyed, m.record, m.counted = v.surveyed, int32(i), counted
	return grey[1], nil
}

func (s *Source) survey(ctx context.Context, progress func(done, total int), side int, visit func(image int, seen sight)) (*Survey, error) {
	v := &Survey{sums: make([][32]byte, len(s.Images)), signatures: make([]duplicate.Signature, len(s.Images)), brightness: make([]uint8, len(s.Images))}
	v.surveyed = newFindings(len(s.Images))
	sides := make([]int, len(s.Images)) // 0: not known
	var mu sync.Mutex
	done := 0
	var first error // what is wrong with the first image
	group, within := errgroup.WithContext(ctx)
	group.SetLimit(system.Threads())
	for i, m := range s.Images {
		if within.Err() != nil {
			break
		}
		group.Go(func() error {
			data, err := m.Read(within)
			seen := sight{data: data, taken: m.taken(data), unread: imagefile.Reason(err)}
			switch {
			case err == nil:
				v.sums[i] = sha256.Sum256(data)
				var width, height int
				_, width, height, err = augment.Describe(data)
				if sides[i], seen.unread = min(width, height), imagefile.Reason(err); err == nil {
					seen.grey, seen.undecoded = v.decode(i, &s.Images[i], data, side)
				}
			case !errors.Is(err, imagefile.ErrImage):
				return fmt.Errorf("inspect %s: %w", m.Origin, err)
			}
			visit(i, seen)
			if i == 0 {
				first = seen.unread
			}
			mu.Lock()
			defer mu.Unlock()
			done++
			if progress != nil {
				progress(done, len(s.Images))
			}
			return nil
		})
	}
	if err := cmp.Or(group.Wait(), ctx.Err()); err != nil {
		return nil, err
	}
	sides = slices.DeleteFunc(sides, func(side int) bool { return side == 0 })
	if len(sides) == 0 {
		err := fmt.Errorf("%w: no image in %s can be read", imagefile.ErrImage, s.Place)
		if first != nil {
			err = fmt.Errorf("%w; %s: %w", err, s.Images[0].Name, first)
		}
		return nil, err
	}
	slices.Sort(sides)
	v.Side = sides[len(sides)/2]
	v.stratified = !target.KindOf(s.Task).ByClass
	v.findTwins(s.Images)
	v.findCopies(s)
	v.signatures = nil
	v.Join(mapped(framename.Clips(len(s.Images), s.nameAndLabel), func(frames []int) []string { return mapped(frames, v.Sum) }))
	return v, nil
}

// findTwins lists images with the same bytes, in the order of the first of each.
func (v *Survey) findTwins(images []Image) {
	for _, alike := range duplicate.Identical(v.sums) {
		t := Twins{}
		for _, j := range alike {
			t.Origins = append(t.Origins, images[j].Origin)
			t.Torn = t.Torn || images[j].Label != images[alike[0]].Label || images[j].Target != images[alike[0]].Target
		}
		v.Twins = append(v.Twins, t)
	}
}

// different returns the readable images by label + 1, without identical files, sorted by SHA-256.
func (v *Survey) different(s *Source) [][]int {
	labels := s.strata()
	byClass := make([][]int, max(len(s.Classes), slices.Max(labels)+1)+1)
	known := map[[32]byte]bool{}
	for i, label := range labels {
		if sum := v.sums[i]; sum != [32]byte{} && !known[sum] {
			known[sum] = true
			byClass[label+1] = append(byClass[label+1], i)
		}
	}
	for _, images := range byClass {
		slices.SortFunc(images, func(a, b int) int { return bytes.Compare(v.sums[a][:], v.sums[b][:]) })
	}
	return byClass
}

// findCopies groups the images of each class.
func (v *Survey) findCopies(s *Source) {
	for i, images := range v.different(s) {
		groups := duplicate.Group(v.signatures, images)
		copies := len(images) - len(groups)
		if isScene(groups, len(images)) && i > 0 {
			if target.KindOf(s.Task).ByClass { // otherwise the group has no name, and init's review reports the series
				v.Scenes = append(v.Scenes, s.Classes[i-1])
			}
			groups = slices.Collect(slices.Chunk(images, 1))
		} else {
			v.Copies += copies
		}
		v.groups = append(v.groups, groups)
	}
}

// isScene reports whether most of a class's images look the same as many others. A few versions of each photo are only copies.
func isScene(groups [][]int, images int) bool {
	const versions = 8
	frames := 0
	for _, group := range groups {
		if len(group) > versions || 2*len(group) > images {
			frames += len(group) - 1
		}
	}
	return 2*frames > images
}

// Sum is that of an image of the source, as [Sum] gives it; "" if it could not be read.
func (v *Survey) Sum(image int) string {
	if v.sums[image] == [32]byte{} {
		return ""
	}
	return firstDigits(v.sums[image])
}

// knows says whether one of some images is Seen.
func (v *Survey) knows(images []int) bool {
	return slices.ContainsFunc(images, func(i int) bool { return v.Seen[firstDigits(v.sums[i])] })
}

func (s *Source) nameAndLabel(i int) (string, int) { return s.Images[i].Name, s.Images[i].Label }

// part is the source without its images.
func (s *Source) part() *Source {
	return &Source{Place: s.Place, Task: s.Task, Classes: s.Classes, Groups: s.Groups, Ordered: s.Ordered}
}
