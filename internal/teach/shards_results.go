package teach

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/csv"
	"io"
	"slices"
	"strconv"
	"sync"

	"pupil/internal/data/spelling"
	"pupil/internal/job/wire"
	"pupil/internal/learn/stored"
	"pupil/internal/model/table"
)

// WriteResults stores what a run with teacher.only is for: the features of the images, their names, and their classes if there are answers.
func (x *Extractor) WriteResults(ctx context.Context, a *Answers) error {
	seen, err := x.all(ctx)
	if err != nil {
		return err
	}
	names, err := x.job.Data.Names(ctx)
	if err != nil {
		return err
	}
	if err := x.writeFeatures(ctx, seen); err != nil {
		return err
	}
	var text bytes.Buffer
	for _, image := range seen {
		text.WriteString(names[image] + "\n")
	}
	if err := x.put(ctx, wire.NamesName, &text, text.Len()); err != nil || a == nil {
		return err
	}
	classes := classTable(a, seen, names)
	return x.put(ctx, wire.ClassesName, classes, classes.Len())
}

// writeFeatures streams them from the store into an .npy file.
func (x *Extractor) writeFeatures(ctx context.Context, seen []int) error {
	width := x.job.TeacherFeatures()
	header := table.NPYHeader(len(seen), width)
	rows, w := io.Pipe()
	var reading sync.WaitGroup
	reading.Go(func() {
		w.CloseWithError(x.each(ctx, seen, func(_ int, row []float32) error { return binary.Write(w, binary.LittleEndian, row) }))
	})
	defer reading.Wait()
	defer rows.Close()
	return x.put(ctx, wire.FeaturesName, io.MultiReader(bytes.NewReader(header), rows), len(header)+4*len(seen)*width)
}

func (x *Extractor) put(ctx context.Context, name string, body io.Reader, size int) error {
	return stored.Unstored(x.job.Run().Put(ctx, name, body, int64(size)))
}

// classTable is CSV with each image's most probable class. An image that seems to be of no class has none.
func classTable(a *Answers, seen []int, names []string) *bytes.Buffer {
	classes, rows := a.Head.Classes, [][]string{{"name", "class", "probability"}}
	for _, image := range seen {
		row := []string{spelling.Guard(names[image]), "", ""}
		if _, stray := slices.BinarySearch(a.Strays, image); !stray {
			answer := a.Probabilities[image*len(classes):][:len(classes)]
			best := slices.Max(answer)
			row[1], row[2] = spelling.Guard(classes[slices.Index(answer, best)]), strconv.FormatFloat(float64(best), 'f', 4, 32)
		}
		rows = append(rows, row)
	}
	var text bytes.Buffer
	_ = csv.NewWriter(&text).WriteAll(rows) // a buffer takes all
	return &text
}
