// Package coco writes predicted masks and boxes as a COCO dataset, which labelling tools import and pycocotools reads.
package coco

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"path/filepath"

	"pupil/internal/base/charset"
	"pupil/internal/base/stamp"
	labels "pupil/internal/data/annotation"
	"pupil/internal/data/pairing"
	"pupil/internal/task"
	"pupil/internal/task/boxes"
	"pupil/internal/task/masks"
)

// Opening is how every file of a Writer begins.
const Opening = labels.PredictedCOCO

// Writer writes annotations as they come, and the list of images at the end. Everything is numbered from 1.
type Writer struct {
	w           *bufio.Writer
	sum         stamp.Sum // of what w has flushed
	images      []picture
	annotations int
}

type picture struct {
	ID     int    `json:"id"`
	File   string `json:"file_name"`
	Width  int    `json:"width"`
	Height int    `json:"height"`
}

type annotation struct {
	ID           int        `json:"id"`
	Image        int        `json:"image_id"`
	Category     int        `json:"category_id"`
	Box          [4]float64 `json:"bbox"` // x, y, width, height
	Area         float64    `json:"area"`
	Crowd        int        `json:"iscrowd"`
	Score        float64    `json:"score,omitempty"`
	Segmentation any        `json:"segmentation"` // a mask's *runs, or noOutline
}

// noOutline is the segmentation of a box. CVAT's importer, Datumaro, requires the field, and reads bbox only where the field is an empty list.
var noOutline = [][]float64{}

// NewWriter begins a file. Close reports any error of w.
func NewWriter(w io.Writer, classes []string) *Writer {
	type category struct {
		ID   int    `json:"id"`
		Name string `json:"name"`
	}
	categories := make([]category, len(classes))
	for k, name := range classes {
		categories[k] = category{k + 1, name}
	}
	sum := stamp.NewSum()
	c := &Writer{w: bufio.NewWriter(io.MultiWriter(w, sum)), sum: sum}
	c.put(Opening+"\n"+`"categories":`, categories)
	c.w.WriteString(",\n" + `"annotations":[`)
	return c
}

func (c *Writer) put(before string, value any) {
	data, _ := json.Marshal(value) // strings and finite numbers cannot fail
	c.w.WriteString(before)
	c.w.Write(data)
}

// Add writes an image's prediction: an annotation for each box, or for each class that its mask has.
func (c *Writer) Add(name string, prediction task.Prediction) error {
	image := picture{ID: len(c.images) + 1, File: charset.Escape(filepath.ToSlash(name))}
	var all []annotation
	switch p := prediction.(type) {
	case masks.Prediction:
		image.Width, image.Height, all = p.Mask.Width, p.Mask.Height, regions(p.Mask)
	case boxes.Prediction:
		image.Width, image.Height = p.Width, p.Height
		for i, f := range p.Found() {
			r := p.Boxes[i].Box
			box := [4]float64{r[0], r[1], hundredths(r.Width()), hundredths(r.Height())}
			all = append(all, annotation{Category: f.Class + 1, Box: box, Area: hundredths(r.Area()), Score: f.Score, Segmentation: noOutline})
		}
	default:
		return fmt.Errorf("COCO has no form for a %T", p)
	}
	c.images = append(c.images, image)
	for _, a := range all {
		separator := ",\n"
		if c.annotations++; c.annotations == 1 {
			separator = "\n"
		}
		a.ID, a.Image = c.annotations, image.ID
		c.put(separator, a)
	}
	return nil
}

func hundredths(v float64) float64 { return math.Round(100*v) / 100 }

// Close ends the file. It names the images from the deepest folder that has them all.
func (c *Writer) Close() error {
	images, files := []picture{}, make([]string, len(c.images))
	for i, p := range c.images {
		files[i] = p.File
	}
	common := pairing.CommonFolder(files)
	for _, p := range c.images {
		p.File = p.File[len(common):]
		images = append(images, p)
	}
	c.put("],\n"+`"images":`, images)
	if err := c.w.Flush(); err != nil {
		return err
	}
	c.w.WriteString(stamp.Frame{Before: ",\n" + `"stamp":"`, After: `"}` + "\n"}.End(c.sum))
	return c.w.Flush()
}
