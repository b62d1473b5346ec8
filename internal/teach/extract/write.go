package extract

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"pupil/internal/base/disk"
	"pupil/internal/base/plain"
	"pupil/internal/base/usage"
	"pupil/internal/learn/face"
	"pupil/internal/learn/feature"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/model/table"
	"pupil/storage/location"
)

// WriteOptions say which features are written, and where.
type WriteOptions struct {
	Out       string // a file, or "-" for the console
	Format    string // of package table; "": by the extension of Out
	Names     string // the file with the names of an .npy's rows; "": next to Out
	Output    string // pooled, logits, projection or map
	Normalize bool   // each vector gets length 1
	Replace   bool   // Out and Names, whatever they hold
	Whole     bool   // images are resized to a square, not cropped
}

// Written is what Write did, as --json prints it.
type Written struct {
	Images  int    `json:"images"`
	Skipped int    `json:"skipped"`
	Cached  int    `json:"cached"` // images that came from the feature cache
	Width   int    `json:"width"`
	File    string `json:"file"`
	Names   string `json:"names,omitempty"`
	Student string `json:"student"` // digest

	Faces    *int     `json:"faces,omitempty"`    // the rows, if these are faces
	Faceless []string `json:"faceless,omitempty"` // photographs that have no row
}

// Complete checks the options, and fills in the format and the file of names.
func (o *WriteOptions) Complete() error {
	format := table.Format(o.Format)
	switch {
	case o.Format == "" && o.Out == "-":
		format = table.JSONL
	case o.Format == "":
		f, err := table.FormatOf(o.Out)
		if err != nil {
			return usage.Errorf("--out: %w with --format", err)
		}
		format = f
	}
	switch {
	case !slices.Contains([]string{"pooled", "logits", "projection", "map"}, o.Output):
		return usage.Errorf("--output is %q; give pooled, logits, projection or map", o.Output)
	case o.Out == "-" && format == table.NPY:
		return usage.Errorf("an .npy cannot be written to standard output; give --out FILE.npy, or another --format")
	case strings.Contains(o.Out, "://"):
		return usage.Errorf("--out is %q; features can be written to a file or to standard output, not to a bucket", location.Redact(o.Out))
	case o.Out != "-" && !inference.IsFolder(filepath.Dir(o.Out)):
		return usage.Errorf("--out is %q, but the folder %s does not exist; create it, or choose another", o.Out, filepath.Dir(o.Out))
	case o.Names != "" && format != table.NPY:
		return usage.Errorf("--names is only for .npy; %s already includes the names", format)
	case o.Names == "":
		o.Names = namesOf(o.Out)
	}
	if _, err := table.New(io.Discard, format, 1); format != table.NPY && err != nil {
		return usage.Errorf("--format: %w", err)
	}
	o.Format = string(format)
	return o.checkReplaceable()
}

// checkReplaceable refuses files that an earlier Write has not made. A file of names is known by its own name, or by its .npy.
func (o *WriteOptions) checkReplaceable() error {
	if o.Out == "-" || o.Replace {
		return nil
	}
	own := func(start []byte) bool {
		return table.Is(start) && (!utf8.Valid(start[:1]) || inference.Untouched(o.Out)) // only text is edited by hand
	}
	if err := inference.CheckReplaceable("--out", o.Out, own); err != nil || table.Format(o.Format) != table.NPY {
		return err
	}
	_, missing := os.Stat(o.Out)
	return inference.CheckReplaceable("--names", o.Names, func([]byte) bool { return missing == nil || o.Names == namesOf(o.Out) })
}

func namesOf(file string) string { return strings.TrimSuffix(file, filepath.Ext(file)) + ".names.txt" }

// Write saves the features of the images that the inputs name, in their order. The options must be complete.
func Write(ctx context.Context, runner *inference.Runner, m *model.Model, args []string, o WriteOptions) (*Written, error) {
	maps := o.Output == "map"
	x, err := New(ctx, m, feature.Spec{Int8: runner.Int8, Whole: o.Whole, Projected: o.Output == "projection", Logits: o.Output == "logits", Map: maps})
	if err != nil {
		return nil, err
	}
	width, vector := x.Width(), x.Width()
	if width == 0 {
		return nil, usage.Errorf("--output is %s, but this model has none; use pooled", o.Output)
	}
	if maps {
		var rows, columns int
		rows, columns, vector = m.Network.FeatureMap()
		runner.Note(fmt.Sprintf("each row is a map of %d x %d x %d values, channels last", rows, columns, vector))
	}
	set, err := runner.OpenImages(ctx, args, runner.Labels, inference.EveryImage(true))
	if err != nil {
		return nil, err
	}
	defer set.Close() // temporary files only
	if o.Whole && runner.Faces.Wanted == nil {
		runner.Faces.Wanted = new(false)
	}
	if err := runner.FindFaces(ctx, m, nil, set); err != nil {
		return nil, err
	}
	summary, begin := &Written{Width: width, File: o.Out, Student: m.Digest}, table.New
	if runner.Search != nil {
		summary.Faces, begin = new(0), table.NewBoxed
		if runner.Faces.Wanted == nil {
			runner.Note("the model expects aligned faces, so each face gets a row; --faces=false takes the images as they are")
		}
	}
	return summary, o.save(runner.Out, summary, func(w, names io.Writer) error {
		t, err := begin(w, table.Format(o.Format), width)
		if err != nil {
			return err
		}
		if names != nil {
			t.Names(names)
		}
		summary.Skipped, err = runner.Stream(ctx, m, set, model.StreamConfig{Maps: maps}, func(r model.Result) error {
			values := x.Of(r)
			if o.Normalize {
				values = model.Unit(values, vector)
			}
			return summary.add(t, table.Row{Name: r.Name, Class: inference.ClassName(set.Classes, r.Label), Values: values}, r.Faces)
		})
		for _, name := range summary.Faceless {
			runner.Say(plain.Text("left out: " + name + " has no face"))
		}
		summary.Cached = runner.Cached
		return errors.Join(err, t.Close())
	})
}

// add writes an image's row, or divides it among the image's faces.
func (s *Written) add(t *table.Writer, image table.Row, faces []face.Face) error {
	if s.Images++; s.Faces == nil {
		return t.Row(image)
	}
	if *s.Faces += len(faces); len(faces) == 0 {
		s.Faceless = append(s.Faceless, image.Name)
	}
	for i, f := range faces {
		if err := t.Row(table.Row{Name: image.Name, Class: image.Class, Box: new(f.RoundedBox()), Values: image.Values[i*s.Width:][:s.Width]}); err != nil {
			return err
		}
	}
	return nil
}

// save gives write the console, or files that appear only if write succeeds.
func (o WriteOptions) save(console io.Writer, summary *Written, write func(w, names io.Writer) error) (err error) {
	switch {
	case o.Out == "-":
		err = write(console, nil)
	case table.Format(o.Format) == table.NPY:
		summary.Names = o.Names
		err = disk.Together(func(b *disk.Batch) error {
			return b.Write(o.Names, 0o644, func(names io.Writer) error {
				return b.Write(o.Out, 0o644, func(w io.Writer) error { return write(w, names) })
			})
		})
	default:
		if err = disk.Write(o.Out, 0o644, func(w io.Writer) error { return write(w, nil) }); err == nil {
			inference.Seal(o.Out)
		}
	}
	return err
}
