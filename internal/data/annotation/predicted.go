package annotation

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"

	"pupil/internal/base/schema"
	"pupil/internal/data/target"
)

const formatPredicted = "pupil predict"

// parsePredicted reads the lines of pupil predict --json for boxes.
func parsePredicted(data []byte, where string) (*document, error) {
	doc, line := &document{format: formatPredicted}, 0
	for text := range bytes.Lines(data) {
		var image struct {
			Name  string
			Boxes []struct {
				Class string
				Score *numeric
				Box   target.Rect // in pixels of the upright image
			}
		}
		if line++; len(bytes.TrimSpace(text)) == 0 {
			continue
		} else if err := json.Unmarshal(text, &image); err != nil {
			return nil, fmt.Errorf("line %d: %w; correct it", line, schema.Mistyped(err, ""))
		}
		d := &drawing{image: image.Name, where: atLine(where, line), predicted: true}
		for _, b := range image.Boxes {
			d.add(shape{class: className(b.Class), box: b.Box, score: b.Score}, d.where, nil)
		}
		doc.drawings = append(doc.drawings, d)
	}
	return doc, nil
}

// markEmptyPredictions marks YOLO's empty files, which have no room for a mark, if pupil predict has written others in their folder. A folder of only empty
// files follows the other folders.
func markEmptyPredictions(folders [][]*candidate) {
	predicted := func(c *candidate) bool { return c.document != nil && c.format == formatYOLO && c.drawings[0].predicted }
	if !slices.ContainsFunc(slices.Concat(folders...), predicted) {
		return
	}
	for _, folder := range folders {
		if slices.ContainsFunc(folder, (*candidate).hasLabels) && !slices.ContainsFunc(folder, predicted) {
			continue
		}
		for _, c := range folder {
			if c.document != nil && c.format == formatYOLO && c.Size == 0 {
				c.drawings[0].predicted = true
			}
		}
	}
}
