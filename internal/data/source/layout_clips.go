package source

import (
	"context"
	"errors"
	"path"
	"regexp"
	"slices"
	"strings"

	"pupil/augment/filetype"
	"pupil/internal/base/charset"
	"pupil/internal/data/imagefile"
	"pupil/internal/data/target"
	"pupil/internal/data/video"
)

// A clip gets its label as an image in its place would, and is then replaced by its frames.

func isClipFile(name string, head []byte) bool { return video.Named(name) || video.Recognise(head) }

// fromClip reads a single clip, whose frames have no label.
func fromClip(ctx context.Context, t tree, name string, o Options) (*Source, error) {
	if o.All {
		return nil, oneFile(filetype.Advice(filetype.Ending(name)))
	}
	s := &Source{Place: t.origin(""), Images: []Image{{Name: charset.Escape(name), Label: -1, Origin: t.origin(name), clip: &Clip{name, t}}}}
	return s, extractFrames(ctx, []*Source{s}, o)
}

// fromClips is fromAnnotated for a folder with clips. It returns nil, nil for any other.
func fromClips(ctx context.Context, c *contents, o Options) ([]*Source, error) {
	if o.All || len(c.paths) == 0 && slices.ContainsFunc(c.leaves, leaf.holdsImages) {
		return nil, nil
	}
	clips, live := c.findClips(ctx)
	if len(clips)+len(live) == 0 {
		return nil, nil
	}
	parts, err := c.labelClips(ctx, clips, o)
	if err != nil {
		return nil, err
	}
	taken := map[string]bool{}
	for _, s := range parts {
		s.Refused = slices.DeleteFunc(s.Refused, func(r imagefile.Refusal) bool { return video.Named(r.Origin) && !slices.Contains(c.whole.Refused, r) })
		for _, m := range s.Images {
			if m.clip != nil {
				taken[m.clip.Path] = true
			}
		}
	}
	strays := slices.DeleteFunc(clips, func(clip string) bool { return taken[clip] })
	parts[0].Notes = slices.Concat(parts[0].Notes, clipsLeftOut(live, livePhoto),
		clipsLeftOut(strays, "not labelled as the images are; init and train take such clips with --unlabelled"))
	return parts, extractFrames(ctx, parts, o)
}

var clipsFolder = regexp.MustCompile(`(?i)^(videos?|clips?|movies?)$`)

// labelClips reads the layout with all clips, or else with those at the images' depth, or else with none. A stray clip must not cost the images their labels.
func (c *contents) labelClips(ctx context.Context, clips []string, o Options) ([]*Source, error) {
	if len(c.paths) == 0 {
		if o.kind().Located {
			return nil, errors.New("clips cannot have masks or boxes; annotate some frames as images, and pass the clips to --unlabelled")
		}
		return fromImages(ctx, c.including(clips), o)
	}
	without, err := fromAnnotated(ctx, c.including(nil), o)
	if _, other := errors.AsType[*target.OtherError](err); other || o.kind().Located {
		return without, err
	}
	depths := map[int]bool{}
	for _, name := range c.raw {
		depths[strings.Count(name, "/")] = true
	}
	level := slices.DeleteFunc(slices.Clone(clips), func(clip string) bool {
		return !depths[strings.Count(clip, "/")] || clipsFolder.MatchString(path.Base(path.Dir(clip)))
	})
	for _, chosen := range [][]string{clips, level} {
		with, failed := fromAnnotated(ctx, c.including(chosen), o)
		if _, other := errors.AsType[*target.OtherError](failed); other || failed == nil && (err != nil || with[0].labelRank() >= without[0].labelRank()) {
			return with, failed
		}
	}
	return without, err
}

// labelRank is higher for labels that are more likely to be meant.
func (s *Source) labelRank() int {
	switch {
	case s.kind().ByClass && len(s.Classes) < 2:
		return 1
	case !strings.HasPrefix(s.Layout, layoutFolders):
		return 3
	case slices.ContainsFunc(s.Classes, clipsFolder.MatchString):
		return 0
	}
	return 2
}

// including returns fresh contents in which some clips count as images, and the others are absent.
func (c *contents) including(clips []string) *contents {
	chosen := map[string]bool{}
	for _, clip := range clips {
		chosen[clip] = true
	}
	var leaves []leaf
	for _, l := range c.leaves {
		if l.image = l.image || chosen[l.path]; l.image || !l.isClip() {
			leaves = append(leaves, l)
		}
	}
	fresh := newContents(c.tree, c.place, leaves, slices.Clone(c.whole.Refused))
	fresh.shown = c.shown
	return fresh
}
