package annotation

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"strconv"
	"strings"

	"pupil/augment/filetype"
	"pupil/internal/charset"
	"pupil/internal/data/pairing"
)

// This file reads COCO's format for results (https://cocodataset.org/#format-results), a list of boxes that has only ids for images and classes.

const formatResults = "COCO's results"

// cocoResult is an element of that list.
type cocoResult struct {
	cocoAnnotation
	File string `json:"file_name"` // Ultralytics adds it
}

// instances is a file in COCO's format that may explain the ids of some results.
type instances struct {
	cocoIndex
	file File
}

// readInstances finds such files among others.
func readInstances(ctx context.Context, files []File) (all []*instances) {
	for _, f := range files {
		if filetype.Ending(f.Path) != ".json" {
			continue
		}
		if head, err := f.Folder.Head(ctx, f.Path, min(f.Size, 256)); err != nil || opens(head, "[") || opens(head, PredictedCOCO) {
			continue
		}
		in := &instances{file: f}
		if data, err := f.read(ctx); err == nil && json.Unmarshal(charset.Lines(data), &in.cocoIndex) == nil && len(in.Images)+len(in.Categories) > 0 {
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
	for n := 1; decoder.More(); n++ {
		var r cocoResult
		if err := decoder.Decode(&r); err != nil {
			return nil, fmt.Errorf("result %d: %w; write it again", n, err)
		} else if r.Image == "" && r.File == "" || r.Category == "" || !r.hasShape() || r.Score == nil {
			return nil, fmt.Errorf("result %d needs an image_id, a category_id, a bbox and a score", n)
		}
		key := [2]string{string(r.Image), r.File}
		d := byImage[key]
		if d == nil {
			d = &drawing{image: r.File, where: fmt.Sprintf("%s, image %.200q", where, cmp.Or(r.File, string(r.Image)))}
			if byImage[key], doc.drawings = d, append(doc.drawings, d); r.File == "" {
				byID[r.Image] = d
			}
		}
		class := shape{class: className(string(r.Category)), score: r.Score}
		if _, err := strconv.Atoi(class.class); err == nil {
			class.numbered = true
		}
		if !s.results.isFaint(class) {
			r.addTo(d, class, fmt.Sprintf("%s, result %d", where, n))
		}
	}
	if _, err := decoder.Token(); err != nil || decoder.More() {
		return nil, fmt.Errorf("it is not one whole list, at byte %d; write it again", decoder.InputOffset())
	}
	return doc, s.nameImages(doc, byID)
}

// addTo gives a drawing the result's box, with the class and score of another shape.
func (r cocoResult) addTo(d *drawing, like shape, where string) {
	if len(r.Box) > 0 {
		r.Segmentation, r.Keypoints = nil, nil
	}
	shapes, err := r.shapes(d)
	if len(shapes) > 0 {
		like.box = shapes[0].box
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
	padded := map[string]string{}
	for _, f := range s.images {
		name := stem(path.Base(f.Path))
		if n, err := strconv.ParseUint(name, 10, 64); err == nil && padded[fmt.Sprint(n)] != fmt.Sprint(n) {
			padded[fmt.Sprint(n)] = name
		}
	}
	for id, d := range byID {
		d.image = cmp.Or(padded[string(id)], string(id))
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
