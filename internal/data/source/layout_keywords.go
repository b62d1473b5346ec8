package source

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"golang.org/x/sync/errgroup"

	"pupil/augment/filetype"
	"pupil/internal/base/bounded"
	"pupil/internal/base/subset"
	"pupil/internal/data/classname"
	"pupil/internal/data/imagefile"
	"pupil/internal/data/labelfile"
	"pupil/internal/data/target"
	"pupil/internal/data/xmp"
)

var xmpLimit = bounded.Limit{Bytes: 4 << 20, Kind: "an XMP sidecar", Advice: "remove its history of edits"}

const layoutKeywords = "tags in the keywords of XMP sidecars"

// xmpFiles returns the sidecar of each image of a view, a.jpg.xmp or else a.xmp; "" for none.
func (c *contents) xmpFiles() []string {
	var files []string
	for _, l := range c.leaves {
		if filetype.Ending(l.path) == ".xmp" && l.size > 0 {
			files = append(files, l.path)
		}
	}
	if len(files) == 0 {
		return nil
	}
	return c.beside(files)
}

// sidecar is what an XMP file says.
type sidecar struct {
	tags      []string
	above     map[string][]string // the keywords above some of them
	predicted bool                // pupil predict has written to it
}

func (s sidecar) tagged() bool { return len(s.tags) > 0 }

func (c *contents) readSidecars(ctx context.Context, files []string, encoding string) ([]sidecar, error) {
	const requests = 16 // at a time
	var group errgroup.Group
	group.SetLimit(requests)
	all, errs := make([]sidecar, len(files)), make([]error, len(files))
	for i, name := range files {
		if name == "" || ctx.Err() != nil {
			continue
		}
		group.Go(func() error {
			data, err := c.tree.read(ctx, name, xmpLimit)
			if all[i].predicted = xmp.Predicted(data); err == nil {
				all[i].tags, all[i].above, err = labelfile.Hierarchy(data, encoding)
			}
			if err != nil {
				errs[i] = fmt.Errorf("%s: %w; repair or remove it", c.tree.origin(name), imagefile.Reason(err))
			}
			return nil
		})
	}
	_ = group.Wait() // the first error is chosen by the files' order
	return all, cmp.Or(ctx.Err(), cmp.Or(errs...))
}

// fromKeywords takes the tags from XMP sidecars, as photo managers write them. For classes it only notes that there are some.
func fromKeywords(ctx context.Context, c *contents, o Options) (*Source, error) {
	if o.from != "" || o.Labels != "" || o.kind().Numeric || o.kind().ByClass && (o.All || c.train != nil) {
		return nil, nil
	}
	files := c.xmpFiles()
	present := slices.DeleteFunc(distinct(files), func(name string) bool { return name == "" })
	if o.kind().ByClass {
		const sample = 16
		if sidecars, _ := c.readSidecars(ctx, subset.Spread(present, sample), o.Columns.Encoding); slices.ContainsFunc(sidecars, sidecar.tagged) {
			c.note("XMP sidecars have keywords, which are not used; to learn them, use --task tags")
		}
		return nil, nil
	}
	sidecars, err := c.readSidecars(ctx, files, o.Columns.Encoding)
	if err != nil || !slices.ContainsFunc(sidecars, sidecar.tagged) {
		return nil, err
	}
	if tops, _ := c.tops(); len(tops) > 1 {
		c.note("the tags come from XMP sidecars, not from the folders %s; to use the folders, pass --labels folders", some(namesOf(tops)))
	}
	c.used(".xmp", len(present))
	c.tabled, c.whole.typed, c.source.Layout = true, true, layoutKeywords
	c.addTargets(target.Tags, func(i int) string {
		tags := sidecars[i].tags
		if files[i] == "" || slices.Contains(tags, classname.Unsure) || slices.Contains(tags, classname.None) {
			return ""
		}
		return target.Tagging{Yes: slices.DeleteFunc(slices.Clone(tags), classname.Apart)}.Encode()
	})
	above := map[string][]string{} // by all sidecars, for the keywords that another program has written without their hierarchy
	for _, s := range sidecars {
		for tag, parents := range s.above {
			if known, met := above[tag]; met {
				parents = subset.Without(known, subset.Without(known, parents))
			}
			above[tag] = parents
		}
	}
	for i, s := range sidecars {
		m := &c.source.Images[i]
		m.blank, m.Predicted = files[i] != "" && !s.tagged() && !s.predicted, s.predicted
		for _, tag := range s.tags {
			m.above = slices.Concat(m.above, s.above[tag], above[tag])
		}
	}
	return c.source, nil
}
