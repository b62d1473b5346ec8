package predict

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"io"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"unicode"

	"pupil/augment"
	"pupil/internal/base/charset"
	"pupil/internal/base/disk"
	"pupil/internal/base/plain"
	"pupil/internal/base/subset"
	"pupil/internal/base/usage"
	"pupil/internal/data/images"
	"pupil/internal/data/spelling"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/task"
	"pupil/internal/task/coco"
	"pupil/storage"
	"pupil/storage/location"
)

// explained is a heat map with the file that shows it.
type explained struct {
	File string `json:"file"`
	*model.Explanation
}

// output writes predictions in all the forms that the flags ask for.
type output struct {
	model *model.Model
	lines io.Writer
	json  bool
	video bool // some inputs are videos

	table              *csv.Writer  // nil without --csv
	heatMaps, drawings *imageFolder // nil without --explain and --draw
	labels             *labelFolder // nil without --masks and --yolo
	coco               *coco.Writer // nil without --coco
	sorter             *sorter      // nil unless Sorting asks for one
}

// prepareClassifier opens the outputs that only a classifier has, and decides whether it gets faces.
func (p *run) prepareClassifier(ctx context.Context, inputs []string, set *images.Set) (err error) {
	m, classifier, out := p.model, p.predictor.Classifier, p.out
	if p.Explain != "" {
		if p.extras.Explain, err = m.Explainer(classifier); err == nil {
			p.extras.Explain, err = p.extras.Explain.For(p.ExplainClass)
		}
		if err == nil {
			out.heatMaps, err = openImageFolder(ctx, p.Explain, ".heat.jpg")
		}
		if err != nil {
			return usage.Errorf("--explain: %w", err)
		}
	}
	if out.labels, err = p.Saving.openFolder(ctx, classifier, inputs); err != nil {
		return err
	}
	out.labels.plan(ctx, set)
	return p.FindLargestFace(ctx, m, classifier.Head, set)
}

// openDrawings returns nil without --draw.
func (p *run) openDrawings(ctx context.Context, suffix string) (*imageFolder, error) {
	if p.Draw == "" {
		return nil, nil
	}
	p.extras.Encoded = true
	folder, err := openImageFolder(ctx, p.Draw, suffix)
	if err != nil {
		return nil, usage.Errorf("--draw: %w", err)
	}
	return folder, nil
}

// withTable collects the predictions of run in a CSV file, which appears only if run succeeds. The file "-" replaces the printed lines.
func (o *output) withTable(file string, columns []string, run func() error) error {
	header := append([]string{"name"}, columns...)
	if o.drawings != nil {
		header = append(header, "drawing")
	}
	header = append(header, o.sorter.columns()...)
	if o.video {
		header = append(header, videoColumns...)
	}
	for i, name := range header {
		header[i] = spelling.Guard(name)
	}
	var failed error // of run, which is no fault of the file
	write := func(w io.Writer) error {
		o.table = csv.NewWriter(w)
		if err := o.table.Write(header); err != nil {
			return err
		}
		failed = run()
		o.table.Flush()
		return cmp.Or(failed, o.table.Error())
	}
	if file == "-" {
		stdout := o.lines
		o.lines = io.Discard
		return write(stdout)
	}
	err := disk.Write(file, 0o644, write)
	if err == nil {
		inference.Seal(file)
	}
	return cmp.Or(failed, err)
}

// isTable reports whether a file starts as withTable would start it with some columns, whatever the other outputs were.
func isTable(start []byte, columns []string) bool {
	header, err := csv.NewReader(bytes.NewReader(start)).Read()
	if err != nil || len(header) <= len(columns) || header[0] != "name" {
		return false
	}
	optional := append([]string{"drawing", "unsure", "sorted"}, videoColumns...)
	same := slices.EqualFunc(header[1:][:len(columns)], columns, func(has, column string) bool { return has == spelling.Guard(column) })
	return same && len(subset.Without(header[1+len(columns):], optional)) == 0
}

func (o *output) write(ctx context.Context, record task.Record, r model.Result) (err error) {
	if o.labels != nil {
		if record.Prediction, err = o.labels.save(ctx, r.Name, record.Prediction); err != nil {
			return err
		}
	}
	if o.coco != nil {
		if err := o.coco.Add(r.Name, record.Prediction); err != nil {
			return fmt.Errorf("--coco: %w", err)
		}
	}
	fields, warning := record.Prediction.Text()
	if o.heatMaps != nil {
		file, err := o.heatMaps.write(ctx, r.Name, r.Overlay)
		if err != nil {
			return fmt.Errorf("write the heat map of %s: %w", r.Name, err)
		}
		record.Explanation, fields = explained{file, r.Explanation}, append(fields, file)
	}
	if o.drawings != nil {
		if record.Drawing, err = o.draw(ctx, record.Prediction, r); err != nil {
			return fmt.Errorf("draw %s: %w", r.Name, err)
		}
		fields = append(fields, record.Drawing)
	}
	return o.report(ctx, record, fields, warning)
}

// report sorts a record's file, unless it is only a frame, and writes its row and its line.
func (o *output) report(ctx context.Context, record task.Record, fields []string, warning string) (err error) {
	if o.sorter != nil {
		if err := o.sorter.add(ctx, &record); err != nil {
			return err
		}
	}
	if fields = append(fields, record.Sorted...); record.Unsure {
		warning = "unsure"
	}
	if o.table != nil {
		rows := [][]any{record.Prediction.Cells()}
		if lister, ok := record.Prediction.(Lister); ok {
			rows = lister.Rows()
		}
		for _, cells := range rows {
			if err := o.table.Write(slices.Concat(o.tableRow(record, cells), o.sorter.cells(record), o.videoCells(record))); err != nil {
				return fmt.Errorf("--csv: %w", err)
			}
		}
		if o.video { // someone may be following a stream
			o.table.Flush()
		}
	}
	if o.json {
		return json.NewEncoder(o.lines).Encode(record)
	}
	if warning != "" {
		fields = append(fields, warning)
	}
	lines := [][]string{nil}
	if lister, ok := record.Prediction.(Lister); ok && record.Clip == nil {
		lines = lister.Lines()
	}
	for _, line := range lines {
		line = slices.Concat([]string{lineName(record)}, line, fields)
		for i, field := range line {
			line[i] = plain.Text(charset.Escape(field))
		}
		if _, err := fmt.Fprintln(o.lines, strings.Join(line, "\t")); err != nil {
			return err
		}
	}
	return nil
}

// draw saves an image with its prediction, and returns the file.
func (o *output) draw(ctx context.Context, p task.Prediction, r model.Result) (string, error) {
	img, _, err := o.model.View().Decode(augment.Interpolated, r.Encoded, 3, o.model.MaxPixels)
	if err != nil {
		return "", err
	}
	var drawing bytes.Buffer
	if err := p.Draw(&drawing, img); err != nil {
		return "", err
	}
	return o.drawings.write(ctx, r.Name, drawing.Bytes())
}

// tableRow escapes text that a spreadsheet would take for a formula. Negative numbers stay numbers.
func (o *output) tableRow(r task.Record, cells []any) []string {
	row := []string{spelling.Guard(r.Name)}
	for _, cell := range cells {
		switch cell := cell.(type) {
		case nil:
			row = append(row, "")
		case string:
			row = append(row, spelling.Guard(cell))
		default:
			row = append(row, fmt.Sprint(cell))
		}
	}
	if o.drawings != nil {
		row = append(row, spelling.Guard(r.Drawing))
	}
	return row
}

// imageFolder receives one file for each input image.
type imageFolder struct {
	place  string // as the user named it
	suffix string
	bucket storage.Bucket
	taken  map[nameKey]int32 // uses of each name
}

// nameKey stands for a name in less memory. It ignores case, as some file systems do.
type nameKey [12]byte

func keyOf(name string) nameKey {
	sum := sha256.Sum256([]byte(strings.ToLower(name)))
	return nameKey(sum[:])
}

func openImageFolder(ctx context.Context, place, suffix string) (*imageFolder, error) {
	bucket, err := inference.OpenBucket(ctx, place)
	return &imageFolder{place, suffix, bucket, map[nameKey]int32{}}, err
}

// write stores the file for an image, and returns its path or URL.
func (f *imageFolder) write(ctx context.Context, image string, data []byte) (string, error) {
	return f.store(ctx, f.name(image), data)
}

func (f *imageFolder) store(ctx context.Context, name string, data []byte) (string, error) {
	if err := storage.WriteAll(ctx, f.bucket, name, data); err != nil {
		return "", err
	}
	return f.file(name)
}

// file is the path or URL of a name in the folder.
func (f *imageFolder) file(name string) (string, error) {
	if strings.Contains(f.place, "://") {
		file, err := location.Join(f.place, name)
		return location.Redact(file), err
	}
	return filepath.Join(f.place, name), nil
}

// name returns NAME and the suffix, with NAME.2 for the second image of that name. NAME has no dots or slashes, so it cannot collide with a
// numbered name or leave the folder.
func (f *imageFolder) name(image string) string {
	stem := safeStem(image)
	key := keyOf(stem)
	f.taken[key]++
	if f.taken[key] > 1 {
		return fmt.Sprintf("%s.%d%s", stem, f.taken[key], f.suffix)
	}
	return stem + f.suffix
}

func safeStem(image string) string {
	base := path.Base(filepath.ToSlash(image))
	stem := strings.Map(func(r rune) rune {
		if unicode.In(r, unicode.Letter, unicode.Mark, unicode.Number) || r == '-' || r == ' ' {
			return r
		}
		return '_'
	}, fmt.Sprintf("%.50s", strings.TrimSuffix(base, path.Ext(base))))
	if stem == "" || stem == "-" {
		return "image"
	}
	return stem
}
