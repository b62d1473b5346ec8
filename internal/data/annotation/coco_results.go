package annotation

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"

	"pupil/augment/filetype"
	"pupil/internal/base/charset"
	"pupil/internal/base/schema"
	"pupil/internal/data/pairing"
	"pupil/internal/data/target"
)

// This file reads COCO's format for results (https://cocodataset.org/#format-results), a list of boxes that has only ids for images and classes.

const formatResults = "COCO's results"

// cocoResult is an element of that list.
type cocoResult struct {
	cocoAnnotation
	File string   `json:"file_name"` // Ultralytics adds it
	Poly numerics // the corners of a rotated box, which Ultralytics writes in place of the bbox
	Mode scalar   `json:"bbox_mode"` // Detectron2's BoxMode, in which 0 stands for corners
}

// byUltralytics reports whether a result names its image twice, as Ultralytics does. All versions that do so count the classes from 1.
func (r cocoResult) byUltralytics() bool {
	return r.File != "" && r.Image != "" && r.Name == "" && strings.TrimLeft(stem(r.File), "0") == strings.TrimLeft(string(r.Image), "0")
}

// instances is a file in COCO's format that may explain the ids of some results.
type instances struct {
	cocoIndex
	file File

	unreadable error // about the names of its categories
}

// readInstances finds such files among others.
func readInstances(ctx context.Context, files []File, encoding string) (all []*instances) {
	for _, f := range files {
		if filetype.Ending(f.Path) != ".json" {
			continue
		}
		if head, err := f.Folder.Head(ctx, f.Path, min(f.Size, 256)); err != nil || opens(head, "[") || opens(head, PredictedCOCO) {
			continue
		}
		data, err := f.read(ctx)
		in, text := &instances{file: f}, charset.Read(data, encoding)
		if err == nil && json.Unmarshal(text.Bytes, &in.cocoIndex) == nil && len(in.Images)+len(in.Categories) > 0 {
			if err := text.Check(in.list().ordered()...); err != nil {
				in.unreadable = fmt.Errorf("%s: %w", f, err)
			}
			all = append(all, in)
		}
	}
	return all
}

// parseResults decodes one result at a time, since there may be hundreds for each image, and nearly all of them faint.
func (s *Set) parseResults(data []byte, where string) (*document, error) {
	doc, byImage, byID := &document{format: formatResults}, map[[2]string]*drawing{}, map[scalar]*drawing{}
	decoder := json.NewDecoder(bytes.NewReader(data))
	_, _ = decoder.Token() // the caller has seen the bracket
	all := s.results
	all.ultralytics, all.rounded = true, true
	for n := 1; decoder.More(); n++ {
		var r cocoResult
		if err := decoder.Decode(&r); err != nil {
			return nil, fmt.Errorf("result %d: %w; write it again", n, schema.Mistyped(err, ""))
		} else if r.Image == "" && r.File == "" || r.Category == "" && r.Name == "" || !r.hasShape() && len(r.Poly) != 8 || r.Score == nil {
			return nil, fmt.Errorf("result %d needs an image_id, a category_id, a bbox and a score", n)
		}
		digits := float64(float64(*r.Score) * 1e5)
		all.rounded = all.rounded && math.Abs(digits-math.Round(digits)) < 1e-6
		all.ultralytics, all.sahi = all.ultralytics && all.rounded && r.byUltralytics(), all.sahi || r.Name != ""
		key := [2]string{string(r.Image), r.File}
		d := byImage[key]
		if d == nil {
			d = &drawing{image: r.File, where: fmt.Sprintf("%s, image %.200q", where, cmp.Or(r.File, string(r.Image)))}
			if byImage[key], doc.drawings = d, append(doc.drawings, d); r.File == "" {
				byID[r.Image] = d
			}
		}
		class := shape{class: className(string(r.Category)), score: r.Score}
		if r.named() {
			class.class, class.category = className(string(r.Name)), string(r.Category)
		} else if _, err := strconv.Atoi(class.class); err == nil {
			class.numbered = true
		}
		if !s.results.isFaint(class) {
			r.addTo(d, class, atResult(where, n))
		}
	}
	if _, err := decoder.Token(); err != nil || decoder.More() {
		return nil, fmt.Errorf("it is not one whole list, at byte %d; write it again", decoder.InputOffset())
	}
	if err := s.nameImages(doc, byID); err != nil {
		return nil, err
	}
	return doc, s.checkIDs(byID, where)
}

// addTo gives a drawing the result's box, with the class and score of another shape.
func (r cocoResult) addTo(d *drawing, like shape, where string) {
	if len(r.Box) > 0 {
		r.Segmentation, r.Keypoints = nil, nil
	}
	shapes, err := r.shapes(d)
	switch {
	case len(r.Box) == 4 && r.Mode == "0":
		like.box = target.Rect(r.Box)
	case len(shapes) > 0:
		like.box, like.stated = shapes[0].box, shapes[0].stated
	default:
		like.box = polygonOf(r.Poly).bounds()
	}
	d.add(like, where, err)
}

// nameImages finds the images that some ids stand for. Without a file that lists the ids, each is a file's name without its ending. Ultralytics and COCO
// itself write such a name as an integer if they can.
func (s *Set) nameImages(doc *document, byID map[scalar]*drawing) (err error) {
	r := s.results
	if r.index, err = s.indexOf(byID); err != nil {
		return err
	}
	if r.index != nil {
		for _, m := range r.index.Images {
			d := byID[m.ID]
			if d == nil {
				d = &drawing{listed: true}
				doc.drawings = append(doc.drawings, d)
			}
			d.image, d.where = m.Name, fmt.Sprintf("%s, image %.200q", r.index.file, m.Name)
			d.setSize(float64(m.Width), float64(m.Height))
		}
		return nil
	}
	numbered := s.numberedImages()
	for id, d := range byID {
		names := numbered[id]
		if d.image = string(id); len(names) > 0 {
			d.image = names[0]
		}
		if len(names) > 1 && !d.empty() { // such as 7 and 007
			d.fault = errNamesake
			for _, name := range names {
				r.astray[name] = errNamesake
			}
		}
	}
	return nil
}

// numberedImages lists the names of images that are integers, by their values.
func (s *Set) numberedImages() map[scalar][]string {
	numbered := map[scalar][]string{}
	for _, f := range s.images {
		name := stem(path.Base(f.Path))
		if n, err := strconv.ParseUint(name, 10, 64); err == nil {
			id := scalar(fmt.Sprint(n))
			numbered[id] = distinct(append(numbered[id], name))
		}
	}
	return numbered
}

// checkIDs refuses ids that could be both the names of images and the ids of a dataset, and would stand for other images as each.
func (s *Set) checkIDs(byID map[scalar]*drawing, file string) error {
	r, numbered := s.results, s.numberedImages()
	var names, serial, moved int
	for id, d := range byID {
		if n, err := strconv.Atoi(string(id)); err == nil && n <= len(s.images) {
			serial++
		}
		if len(numbered[id]) == 0 {
			continue
		}
		if names++; !slices.Contains(numbered[id], stem(path.Base(s.index.Spell(d.image)))) {
			moved++
		}
	}
	// SAHI, MMDetection and Detectron2 always write a dataset's ids, and the last two give their files these names.
	ofDataset := r.sahi || slices.ContainsFunc([]string{".bbox.json", ".segm.json", "_instances_results.json"}, func(end string) bool { return strings.HasSuffix(file, end) })
	switch {
	case s.assume.Intended || names == 0:
	case r.index == nil && serial == len(byID) && (ofDataset || names < len(byID) && names < len(numbered)):
		return errors.New("its image_id seems to count the images, and not to name them; put the dataset's file of COCO's instances next to the results, " +
			"or if each id is the name of its image, pass --assume intended")
	case r.index != nil && names == len(byID) && moved > 0 && r.rounded && !ofDataset:
		return fmt.Errorf("each image_id is the name of an image, as Ultralytics writes it, but %s gives %d of these ids to other images; move that file "+
			"away, or if it is right, pass --assume intended", r.index.file, moved)
	}
	return nil
}

// indexOf returns the file that lists the most of some ids as images that are here, or nil.
func (s *Set) indexOf(byID map[scalar]*drawing) (*instances, error) {
	var best, rival *instances
	var bestNames map[scalar]string
	for _, in := range s.results.instances {
		names, known := map[scalar]string{}, 0
		for _, m := range in.Images {
			if byID[m.ID] == nil {
				continue
			}
			if known++; s.index.Paths().Namesakes(pairing.Label{Path: s.index.Spell(m.Name)}) > 0 {
				names[m.ID] = strings.ToLower(path.Base(m.Name))
			}
		}
		switch {
		case known < len(byID): // pycocotools refuses such a file too
		case len(names) > len(bestNames):
			best, bestNames, rival = in, names, nil
		case len(names) == len(bestNames) && !maps.Equal(names, bestNames):
			rival = in
		}
	}
	if rival != nil {
		return nil, fmt.Errorf("its ids stand for different images in %s and in %s; put it in a folder with only the right one", best.file, rival.file)
	}
	return best, nil
}
