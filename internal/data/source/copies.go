package source

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"path"
	"slices"

	"golang.org/x/sync/errgroup"

	"pupil/internal/base/plural"
	"pupil/internal/data/imagefile"
	"pupil/internal/data/target"
)

// copies returns the groups of images that have the same content, among those that have the same key and different labels. Keys include the size, so
// that few files are read.
func copies[K comparable](ctx context.Context, images []Image, key func(Image) K, most int) (groups [][]int, err error) {
	first, differ := map[K]*Image{}, map[K]bool{}
	for i, m := range images {
		if other, ok := first[key(m)]; !ok {
			first[key(m)] = &images[i]
		} else if m.size > 0 && (other.Label != m.Label || other.Target != m.Target) && len(differ) < most {
			differ[key(m)] = true
		}
	}
	if len(differ) == 0 {
		return nil, nil
	}
	const requests = 16 // at a time
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(requests)
	sums := make([][sha256.Size]byte, len(images))
	for i, m := range images {
		if !differ[key(m)] {
			continue
		}
		group.Go(func() error {
			data, err := m.Read(ctx)
			if err == nil {
				sums[i] = sha256.Sum256(data)
			} else if errors.Is(err, imagefile.ErrImage) { // packing reports it
				return nil
			}
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	at := map[[sha256.Size]byte]int{}
	for i, sum := range sums {
		if sum == [sha256.Size]byte{} {
			continue
		}
		if _, ok := at[sum]; !ok {
			at[sum], groups = len(groups), append(groups, nil)
		}
		groups[at[sum]] = append(groups[at[sum]], i)
	}
	return slices.DeleteFunc(groups, func(g []int) bool { return len(g) < 2 }), nil
}

// mergeCopies makes one image of a file that is in several folders, with the tags of all. With keep, every copy stays and has those tags.
func (s *Source) mergeCopies(ctx context.Context, keep bool) error {
	groups, err := copies(ctx, s.Images, func(m Image) int64 { return m.size }, len(s.Images))
	if err != nil || len(groups) == 0 {
		return err
	}
	dropped := map[string]bool{}
	for _, group := range groups {
		var all target.Tagging
		labelled := false
		for _, i := range group {
			if t, err := target.DecodeTags(s.Images[i].Target); err == nil {
				all.Yes, labelled = append(all.Yes, t.Yes...), true
			}
		}
		for n, i := range group {
			if dropped[s.Images[i].Name] = n > 0 && !keep; labelled {
				s.Images[i].Target = all.Encode()
			}
		}
	}
	s.Notes = append(s.Notes, fmt.Sprintf("%s with copies, such as %s: each counts as one image with the tags of all its folders",
		plural.Count(len(groups), "file"), s.Images[groups[0][0]].Name))
	s.Images = slices.DeleteFunc(s.Images, func(m Image) bool { return dropped[m.Name] })
	return nil
}

// hintAtCopies notes a file that is in several class folders under one name.
func (s *Source) hintAtCopies(ctx context.Context) {
	type key struct {
		name string
		size int64
	}
	const most = 4                                                                                        // names that are compared
	groups, _ := copies(ctx, s.Images, func(m Image) key { return key{path.Base(m.Name), m.size} }, most) // packing reports errors
	for _, group := range groups {
		if a, b := s.Images[group[0]], s.Images[group[1]]; a.Label != b.Label && min(a.Label, b.Label) >= 0 {
			s.Notes = append(s.Notes, fmt.Sprintf("%s and %s are the same file; if an image can have several labels, use --task tags", a.path, b.path))
			return
		}
	}
}
