package annotation

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"pupil/internal/base/subset"
	"pupil/internal/data/classname"
	"pupil/internal/data/labelfile"
	"pupil/internal/data/target"
)

// studioTask is an image in Label Studio's JSON export, which is described at https://labelstud.io/guide/export.
type studioTask struct {
	ID          scalar
	Data        map[string]any
	Annotations []struct {
		Cancelled bool `json:"was_cancelled"`
		Truth     bool `json:"ground_truth"`
		Result    []studioResult
	}
}

// studioResult is a region, or something that is said about one with the same ID. Coordinates are in percent of the image.
type studioResult struct {
	ID     string
	Type   string
	To     string  `json:"to_name"`
	Page   int     `json:"item_index"`
	Width  float64 `json:"original_width"`
	Height float64 `json:"original_height"`
	Value  struct {
		X, Y, Width, Height, RadiusX, RadiusY, Rotation float64
		Points                                          [][2]float64
		RLE                                             []uint8

		Choices, Labels, RectangleLabels, PolygonLabels, EllipseLabels, KeypointLabels, BrushLabels []string
	}
}

// kind is the type of a region, or "" for another result.
func (r studioResult) kind() string {
	if r.Width == 0 || r.Type == "labels" || slices.Contains([]string{"choices", "textarea", "number", "rating", "taxonomy", "datetime"}, r.Type) {
		return ""
	}
	return strings.TrimSuffix(r.Type, "labels")
}

func parseLabelStudio(data []byte, where string) (*document, error) {
	if !opens(data, "[") {
		return nil, nil
	}
	var tasks []studioTask
	if err := decodeJSON(data, &tasks); err != nil {
		return nil, err
	}
	doc := &document{format: labelfile.LabelStudio, aliases: classname.Aliases(data)}
	var tags []string // the names of the images that have regions in any task
	for _, t := range tasks {
		results, _ := t.results()
		for _, r := range results {
			if r.kind() != "" && !slices.Contains(tags, r.To) {
				tags = append(tags, r.To)
			}
		}
	}
	if len(tags) == 0 {
		tags = []string{""}
	}
	for _, t := range tasks {
		drawings, err := t.drawings(tags, fmt.Sprintf("%s, task %.40s", where, t.ID))
		if err != nil {
			return nil, err
		}
		doc.drawings = append(doc.drawings, drawings...)
	}
	if !slices.ContainsFunc(doc.drawings, func(d *drawing) bool { return !d.empty() }) {
		return nil, nil
	}
	return doc, nil
}

// results are those of the annotation that is marked as the ground truth, or else of the last. A task that nobody has done, or that was skipped, has none.
func (t studioTask) results() (results []studioResult, ok bool) {
	for _, a := range t.Annotations {
		if !a.Cancelled {
			if results, ok = a.Result, true; a.Truth {
				break
			}
		}
	}
	return results, ok
}

// drawings returns one for each image that some tags show of a task.
func (t studioTask) drawings(tags []string, where string) (all []*drawing, _ error) {
	results, ok := t.results()
	if !ok {
		return nil, nil
	}
	var images []string
	regions := map[string][]studioResult{}
	for _, tag := range tags {
		urls, sure := labelfile.StudioImages(t.Data, tag)
		if !sure && len(tags) > 1 {
			return nil, fmt.Errorf("task %.40s has regions on several images, and does not say which field is that of %.40q; name each field like its <Image>", t.ID, tag)
		}
		if len(urls) == 0 {
			urls = []string{""}
		}
		for page, url := range urls {
			for _, r := range results {
				if (r.To == tag || len(tags) == 1) && r.Page == page {
					regions[url] = append(regions[url], r)
				}
			}
		}
		images = append(images, urls...)
	}
	for _, url := range subset.Without(images, nil) {
		all = append(all, &drawing{image: url, where: where})
		addRegions(all[len(all)-1], regions[url])
	}
	return all, nil
}

func addRegions(d *drawing, results []studioResult) {
	apart := map[string][]string{} // the labels of regions that have none of their own
	for _, r := range results {
		if r.Type == "labels" {
			apart[r.ID] = r.Value.Labels
		}
		for _, choice := range r.Value.Choices {
			if r.Width == 0 { // otherwise the choice is about a region
				d.tags = append(d.tags, className(choice))
			}
		}
	}
	for i, r := range results {
		if r.kind() == "" {
			continue
		}
		if d.width == 0 {
			d.setSize(r.Width, r.Height)
		}
		v := r.Value
		labels := slices.Concat(v.RectangleLabels, v.PolygonLabels, v.EllipseLabels, v.KeypointLabels, v.BrushLabels, apart[r.ID], []string{object})
		s, err := r.shape(d.width, d.height)
		s.class = cmp.Or(className(labels[0]), object)
		d.add(s, fmt.Sprintf("%s, region %d", d.where, i+1), err)
	}
}

func (r studioResult) shape(width, height int) (shape, error) {
	v, sx, sy := r.Value, float64(width)/100, float64(height)/100
	at := point{v.X * sx, v.Y * sy}
	switch r.kind() {
	case "keypoint":
		return dot(at), nil
	case "rectangle":
		return outline(corners(target.Rect{v.X, v.Y, v.X + v.Width, v.Y + v.Height}.Scaled(sx, sy)).rotated(v.Rotation, at)), nil
	case "ellipse":
		return outline(ellipse(at, v.RadiusX*sx, v.RadiusY*sy).rotated(v.Rotation, at)), nil
	case "polygon":
		var p polygon
		for _, q := range v.Points {
			p = append(p, point{q[0] * sx, q[1] * sy})
		}
		return outline(p), nil
	case "brush", "magicwand":
		return brush(v.RLE, width, height)
	}
	return shape{ignored: true}, nil
}

// brush decodes RGBA pixels that were packed with @thi.ng/rle-pack: their number of values, the bits of a value, and four sizes for lengths; and then
// runs, each of which repeats one value or lists several.
func brush(packed []byte, width, height int) (shape, error) {
	const channels, painted = 4, 64 // the alpha from which a pixel counts
	in := &bitReader{data: packed}
	total, word := in.read(32), in.read(5)+1
	var sizes [4]int
	for i := range sizes {
		sizes[i] = in.read(4) + 1
	}
	if total != channels*width*height {
		return shape{}, fmt.Errorf("its brush strokes are for %d pixels, not %d x %d", total/channels, width, height)
	}
	b := &bitmap{width: width, height: height}
	for at := 0; at < total && !in.exhausted(); {
		repeated := in.read(1) == 1
		end := min(at+1+in.read(sizes[in.read(2)]), total)
		for at < end && !in.exhausted() {
			next := at + 1
			if repeated {
				next = end
			}
			b.add(next/channels-at/channels, in.read(word) >= painted) // alpha is a pixel's last value
			at = next
		}
	}
	if in.exhausted() {
		return shape{}, errors.New("its brush strokes are cut short")
	}
	return b.shape()
}

// bitReader reads from the highest bit of each byte on, and zeros after the end.
type bitReader struct {
	data []byte
	at   int
}

func (r *bitReader) read(bits int) (n int) {
	for range bits {
		if n <<= 1; r.at < 8*len(r.data) {
			n |= int(r.data[r.at/8]>>(7-r.at%8)) & 1
		}
		r.at++
	}
	return n
}

func (r *bitReader) exhausted() bool { return r.at > 8*len(r.data) }
