package annotation

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"

	"pupil/internal/base/charset"
	"pupil/internal/data/target"
)

// This file reads the JSON formats that only one detector or library writes.

const (
	formatMegaDetector = "MegaDetector"
	formatMMDetection  = "MMDetection"
	formatSummary      = "Ultralytics' to_json"
)

// These match the beginning of a file for one image.
var (
	startOfMMDetection = regexp.MustCompile(`^\s*\{\s*"(labels|scores|bboxes)"\s*:\s*\[\s*[\d\[\]]`)
	startOfSummary     = regexp.MustCompile(`^\s*\[\s*(\]|\{[^{]*"confidence"[^{]*"box"\s*:\s*\{)`)
)

// DetectedInOneImage reports whether the first bytes of a JSON file are those of a detector's results for the image that the file is named after.
func DetectedInOneImage(head []byte) bool {
	head = charset.Lines(head)
	return startOfMMDetection.Match(head) || startOfSummary.Match(head)
}

// parseDetected reads the JSON formats that only results have. It returns nil, nil for any other file.
func (s *Set) parseDetected(data []byte, f File) (*document, error) {
	switch has := func(key string) bool { return bytes.Contains(data, []byte(`"`+key+`"`)) }; {
	case opens(data, PredictedCOCO):
		s.results.own = true
	case startOfMMDetection.Match(data):
		doc, err := parseMMDetection(data, f.String())
		return s.withoutFaint(doc), err
	case startOfSummary.Match(data):
		return parseSummary(data, f.String())
	case opens(data, "[") && (!IsList(path.Base(f.Path)) || has("score")):
		return s.parseResults(data, f.String())
	case has("annotations") && has("category_name"):
		return decodeCOCO(data, f.String(), true)
	case has("detection_categories") || has("images") && has("detections") && has("file"):
		return s.parseMegaDetector(data, f.String())
	}
	return nil, nil
}

// parseMMDetection reads a file of DetInferencer. Its boxes are corners in pixels, and its labels count from 0.
func parseMMDetection(data []byte, where string) (*document, error) {
	var file struct {
		Labels []int
		Scores []numeric
		Bboxes []numerics
	}
	if err := decodeJSON(data, &file); err != nil {
		return nil, err
	}
	if n := len(file.Labels); len(file.Scores) != n || len(file.Bboxes) != n || slices.ContainsFunc(file.Bboxes, func(b numerics) bool { return len(b) != 4 }) {
		return nil, errors.New("it needs a score and a box of four numbers for each label; write it again")
	}
	d := &drawing{where: where}
	for i, label := range file.Labels {
		d.add(shape{class: strconv.Itoa(label), numbered: true, score: new(file.Scores[i]), box: target.Rect(file.Bboxes[i])}, atResult(where, i+1), nil)
	}
	return &document{format: formatMMDetection, single: true, drawings: []*drawing{d}}, nil
}

// parseSummary reads what Results.to_json of Ultralytics returns. A box has two corners, or four if it is rotated, in pixels or as fractions.
func parseSummary(data []byte, where string) (*document, error) {
	var file []struct {
		Name, Class scalar
		Confidence  *numeric
		Box         map[string]float64
	}
	if err := decodeJSON(data, &file); err != nil {
		return nil, err
	}
	d := &drawing{where: where, relative: true}
	for i, r := range file {
		var p polygon
		for k := range max(2, len(r.Box)/2) {
			x, hasX := r.Box[fmt.Sprint("x", k+1)]
			y, hasY := r.Box[fmt.Sprint("y", k+1)]
			if !hasX || !hasY {
				return nil, fmt.Errorf("result %d needs a box with x1, y1, x2 and y2; write it again", i+1)
			}
			p, d.relative = append(p, point{x, y}), d.relative && max(x, y) < 2
		}
		d.add(shape{class: className(string(r.Name)), category: string(r.Class), score: r.Confidence, box: p.bounds()}, atResult(where, i+1), nil)
	}
	return &document{format: formatSummary, single: true, drawings: []*drawing{d}}, nil
}

// megaDetectorFile is described at https://lila.science/megadetector-output-format.
type megaDetectorFile struct {
	Info struct {
		Detector struct {
			Threshold numeric `json:"typical_detection_threshold"`
		} `json:"detector_metadata"`
	}
	Categories map[string]scalar `json:"detection_categories"`
	Species    map[string]scalar `json:"classification_categories"`
	Images     []struct {
		File       string
		Failure    scalar
		Detections []struct {
			Category scalar
			Conf     *numeric // negative for a box that has been marked as a false alarm that repeats
			Bbox     numerics // left, top, width and height, as fractions
		}
	}
}

func (s *Set) parseMegaDetector(data []byte, where string) (*document, error) {
	var file megaDetectorFile
	if err := decodeJSON(data, &file); err != nil {
		return nil, err
	}
	if t := float64(file.Info.Detector.Threshold); t > 0 && t < 1 {
		s.results.threshold = t
	}
	if len(file.Species) > 0 {
		s.remarks.say("its classifications are not learned; each box has the class that detection_categories gives it")
	}
	doc := &document{format: formatMegaDetector}
	for _, m := range file.Images {
		d := &drawing{image: m.File, where: fmt.Sprintf("%s, image %.200q", where, m.File), relative: true}
		if doc.drawings = append(doc.drawings, d); m.Failure != "" || m.Detections == nil {
			d.fault = fmt.Errorf("%s: the detector has failed with %.80q; run it again", d.where, cmp.Or(m.Failure, "no detections"))
		}
		for i, r := range m.Detections {
			found, at := shape{class: className(string(file.Categories[string(r.Category)])), category: string(r.Category), score: r.Conf}, atResult(d.where, i+1)
			switch b := r.Bbox; {
			case len(b) != 4 || r.Conf == nil || found.class == "":
				d.add(found, at, errors.New("it needs a conf, a bbox of four numbers, and a category that is in detection_categories"))
			case *r.Conf < 0:
				s.remarks.add(falseAlarm, at)
			case !s.results.isFaint(found):
				found.box = target.Rect{b[0], b[1], b[0] + b[2], b[1] + b[3]}
				d.add(found, at, nil)
			}
		}
	}
	return doc, nil
}

func atResult(where string, n int) string { return fmt.Sprintf("%s, result %d", where, n) }
