package annotation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"

	"pupil/augment/filetype"
	"pupil/internal/base/charset"
	"pupil/internal/data/pairing"
	"pupil/internal/data/target"
)

// This file reads a detector's results. Unlike annotations they have scores, and they seldom mention an image in which nothing was found.

// Detection is a box that a detector has found.
type Detection struct {
	Class  string // its number, if nothing names the class
	Number string // of the class in the file; "": the file has only names
	Score  float64
	Box    target.Rect // as fractions of the upright image
}

// Detected is what a detector says of one image.
type Detected struct {
	Boxes []Detection
	Fault error // why the image cannot be learned
}

// Detections are a detector's results for some images.
type Detections struct {
	Format string     // for people, with the file that names the classes
	Images []Detected // in the order of Files.Images
	Notes  []string

	Unnamed  string // why the classes have only numbers; "": they have names
	Conflict bool   // the numbers contradict the file that lists the images

	Threshold float64 // the score from which the file's writer counts a box as an object; 0: the file does not say
	Own       bool    // pupil predict has written the file, perhaps with the low scores of a detector that reads words
}

// DetectionOptions say how to read results.
type DetectionOptions struct {
	Faint  float64  // the score below which a box is dropped
	Names  []string // for the classes from 0, if no file names them; may be nil
	Wanted int      // the first so many images are to be learned; the others only keep their results from going astray
}

// results is the state of a Set that reads a detector's results.
type results struct {
	DetectionOptions
	instances []*instances
	index     *instances   // the one that lists the results' images; nil: none does
	lists     []*classList // all that are near, of which any may describe keypoints
	columns   columns

	// A file for all images shows these things about its writer.
	own, ultralytics, sahi bool
	rounded                bool // the scores have at most five decimals, as those of Ultralytics have
	threshold              float64

	nested bool             // some result names a folder
	astray map[string]error // by bareName: why a result with that name has gone to no image

	mutex   sync.Mutex
	numbers map[int]bool // of the classes of all boxes, even faint ones
}

// isFaint reports whether a shape is to be dropped, and notes the number of its class.
func (r *results) isFaint(s shape) bool {
	if n, err := strconv.Atoi(s.class); s.numbered && err == nil {
		r.mutex.Lock()
		defer r.mutex.Unlock()
		r.numbers[n] = true
	}
	return s.score != nil && *s.score >= 0 && float64(*s.score) < r.Faint
}

// withoutFaint frees the faint shapes of a detector's file for one image. The document may be nil.
func (s *Set) withoutFaint(doc *document) *document {
	if s.results != nil && doc != nil {
		doc.drawings[0].shapes = slices.Clone(slices.DeleteFunc(doc.drawings[0].shapes, s.results.isFaint))
	}
	return doc
}

// LooksDetected reports whether a file may have boxes, to judge by its name and its first bytes.
func LooksDetected(name string, head []byte) bool {
	switch head = charset.Lines(head); filetype.Ending(name) {
	case ".txt":
		doc := parseYOLO(head, name, nil)
		return doc != nil && !doc.drawings[0].empty()
	case ".json", ".jsonl":
		keys := []string{`"bbox"`, `"file_name"`, `"categories"`, `"counts"`, `"detections"`, `"detection_categories"`}
		return opens(head, "[") || DetectedInOneImage(head) || slices.ContainsFunc(keys, func(key string) bool { return strings.Contains(string(head), key) })
	}
	return false
}

// ReadDetections matches the results in Files.Others with the images. Files.Lists may explain their ids.
func ReadDetections(ctx context.Context, files Files, o DetectionOptions) (*Detections, error) {
	r := &results{DetectionOptions: o, numbers: map[int]bool{}, astray: map[string]error{}}
	if filetype.Ending(files.Others[0].Path) == ".json" && len(files.Others) == 1 {
		r.instances = readInstances(ctx, files.Lists, files.Columns.Encoding)
	}
	s, err := find(ctx, files, r)
	if err != nil {
		return nil, err
	}
	if s.dropNamesakes(); !s.Labelled() {
		why := append(s.Notes(), "it needs COCO's results or YOLO's files, with at least one box")[0]
		if slices.Contains(s.formats, formatResults) {
			why += "; an image_id must be the image's name, or be listed in a file of COCO's instances next to the results"
		}
		return nil, errors.New("it has no results for these images: " + why)
	}
	out := &Detections{Format: "boxes in the format of " + strings.Join(s.formats, " and "), Images: make([]Detected, o.Wanted)}
	out.Threshold, out.Own = r.threshold, r.own || slices.Contains(s.formats, formatPredicted)
	names := s.nameDetected(files.Others[0], out)
	maps.DeleteFunc(s.drawings, func(i int, _ *drawing) bool { return i >= o.Wanted })
	s.settleUndetected(out.Images)
	canvases, odd := make([]canvas, o.Wanted), &remarks{}
	err = each(ctx, s.drawings, func(i int) {
		if out.Images[i].Fault = s.drawings[i].fault; out.Images[i].Fault == nil {
			canvases[i], out.Images[i].Fault = s.canvasOf(ctx, s.images[i], s.drawings[i])
		}
	})
	if err != nil {
		return nil, err
	}
	corners, err := s.settleCorners(canvases)
	if err != nil {
		return nil, err
	}
	for i, c := range canvases {
		if c.width > 0 {
			out.Images[i] = s.detected(s.drawings[i], c, corners, names, odd)
		}
	}
	out.Notes = s.Notes()
	return out, s.checkDetected(out.Images, odd)
}

// errUndetected is the fault of an image that the detector may not have seen.
var errUndetected = errors.New("the teacher has no result for it; run the detector on it, or pass --assume empty if that found nothing")

// errNamesake is the fault of an image whose results cannot be told from those of another.
var errNamesake = errors.New("the teacher's result for its name fits several images; give the images different names, and run the detector again")

// bareName is a file's name without its folder, in one case and one form of Unicode.
func bareName(file string) string { return strings.ToLower(charset.Compose(path.Base(file))) }

// labelOf returns how a result names its image.
func (s *Set) labelOf(d *drawing) pairing.Label {
	return pairing.Label{Path: cmp.Or(d.file, s.index.Spell(d.image)), File: d.file != ""}
}

// notePlace remembers the name of a result with boxes that has gone to none of the images of that name, so that none of these is taken for empty.
func (s *Set) notePlace(image int, d *drawing) {
	r, l := s.results, s.labelOf(d)
	name := bareName(l.Path)
	if r.nested = r.nested || !l.File && strings.Contains(l.Path, "/") || len(pairing.Place(path.Dir(l.Path))) > 0; l.File {
		name = stem(name)
	}
	switch {
	case d.empty():
	case image == pairing.Several:
		r.astray[name] = errNamesake
	case image == pairing.Elsewhere && !s.assume.Empty:
		r.astray[name] = cmp.Or(r.astray[name], errUndetected)
	}
}

// dropNamesakes takes a result away from an image that shares its name, if the writer names no folders. Ultralytics merges the boxes of all such images.
func (s *Set) dropNamesakes() {
	if s.results.nested || s.results.index != nil || !s.sparse() {
		return
	}
	for i, d := range s.drawings {
		if !d.empty() && d.split == "" && s.index.Paths().Namesakes(s.labelOf(d)) > 1 {
			delete(s.drawings, i)
			s.place(pairing.Several, d)
		}
	}
}

// sparse reports whether the results' format leaves out the images in which nothing was found.
func (s *Set) sparse() bool {
	return slices.Contains(s.formats, formatResults) || slices.Contains(s.formats, formatYOLO)
}

// settleUndetected decides whether the detector has seen the images that have no result. It has if they are at most half of their folder, unless a list of
// the seen images lacks them.
func (s *Set) settleUndetected(images []Detected) {
	sparse := s.sparse()
	maybe, surplus := map[int]bool{}, map[string]int{}
	for i := range images {
		name := bareName(s.images[i].Path)
		astray := cmp.Or(s.results.astray[name], s.results.astray[stem(name)])
		switch d, dir := s.drawings[i], path.Dir(s.images[i].Path); {
		case d != nil && !(sparse && d.listed):
			surplus[dir]++
		case d == nil && astray != nil:
			images[i].Fault = astray
		case d != nil, sparse && s.results.index == nil:
			maybe[i] = true
			surplus[dir]--
		default:
			maybe[i] = false
		}
	}
	for i, seen := range maybe {
		switch delete(s.drawings, i); {
		case s.assume.Empty:
		case seen && !s.assume.Unlabelled && surplus[path.Dir(s.images[i].Path)] >= 0:
			s.remarks.add(undetected, s.images[i].String())
		default:
			images[i].Fault = errUndetected
		}
	}
}

// detected places the boxes of an image. Detectors often overshoot its edges a little, so only boxes that make no sense are counted as odd.
func (s *Set) detected(d *drawing, c canvas, corners bool, names map[int]string, odd *remarks) (out Detected) {
	for _, shape := range slices.DeleteFunc(d.shapes, s.results.isFaint) {
		box := cmp.Or(shape.stated, &shape.box).Scaled(c.unit(d))
		if corners && shape.stated != nil {
			box = asCorners(box)
		}
		found := Detection{shape.class, shape.category, float64(*cmp.Or(shape.score, new(numeric(1)))), rounded(c.turn.rect(box).Within(wholeImage))}
		if n, _ := strconv.Atoi(shape.class); shape.numbered {
			found.Class, found.Number = cmp.Or(names[n], shape.class), shape.class
		}
		switch {
		case !(found.Score >= 0 && found.Score <= 1):
			return Detected{Fault: fmt.Errorf("%s: the score is %v, but must be from 0 to 1", shape.where, found.Score)}
		case shape.score == nil:
			s.remarks.say("boxes without a score count as certain; Ultralytics writes scores with save_conf=True, and pupil predict with --coco")
		}
		if overshoot(box) > far || max(box.Width()*float64(c.width), box.Height()*float64(c.height)) < 2 {
			odd.add(outside, shape.where)
		}
		if box.Area() == 0 || found.Box.Area() == 0 {
			s.remarks.add(outside, shape.where)
		} else {
			out.Boxes = append(out.Boxes, found)
		}
	}
	d.shapes = nil
	return out
}

// checkDetected refuses results that are likely to be misunderstood.
func (s *Set) checkDetected(images []Detected, odd *remarks) error {
	var first error
	boxes, faulty := s.remarks.tally(outside).Count, 0
	for i, m := range images {
		if boxes += len(m.Boxes); m.Fault != nil && s.drawings[i] != nil {
			first, faulty = cmp.Or(first, m.Fault), faulty+1
		}
	}
	if 2*faulty > len(s.drawings) {
		return fmt.Errorf("the results for %d of %d images cannot be used; the first: %w", faulty, len(s.drawings), first)
	}
	if t := odd.tally(outside); 4*t.Count > boxes && !s.assume.Intended {
		return fmt.Errorf("%d of %d boxes reach far beyond their images or are about a pixel in size, such as %s; COCO's bbox is left, top, width and height "+
			"in pixels of the original image, and YOLO's is the centre and size as fractions; if the boxes are right, pass --assume intended", t.Count, boxes, t.Example)
	}
	return nil
}
