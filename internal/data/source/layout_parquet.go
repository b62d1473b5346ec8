package source

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"path"
	"slices"
	"strings"

	"pupil/augment/filetype"
	"pupil/internal/base/plural"
	"pupil/internal/base/system"
	"pupil/internal/data/imagefile"
	"pupil/internal/data/labelfile"
	"pupil/internal/data/parquet"
)

// isParquet also goes by the name, so that a file whose first bytes are damaged is reported as a damaged Parquet file.
func isParquet(name string, head []byte) bool {
	return parquet.Is(head) || filetype.Ending(name) == ".parquet" && filetype.Foreign(head) == ""
}

func fromParquet(ctx context.Context, t tree, name string, o Options) (*Source, error) {
	s, err := fromParquets(ctx, t, []string{name}, nil, o)
	if s == nil && err == nil {
		err = errors.New("it has no image column; give the folder of images instead, and pass this file to --labels")
	}
	return s, err
}

// fromParquetFolder makes a source of a folder of Parquet files, as a dataset from Hugging Face is. Its card may have a few images.
func fromParquetFolder(ctx context.Context, c *contents, o Options) (*Source, error) {
	const illustrations = 8
	var files []string
	for _, l := range c.leaves {
		if filetype.Ending(l.path) == ".parquet" && len(c.paths) <= illustrations {
			files = append(files, l.path)
		}
	}
	var splits map[string]string
	var notes []string
	count := len(files)
	if count > 0 && o.divide && o.from != None && !o.All {
		var err error
		if splits, notes, err = c.parquetSplits(ctx, files); err != nil {
			return nil, err
		}
		files = slices.DeleteFunc(files, func(file string) bool { _, ok := splits[file]; return !ok })
	}
	s, err := fromParquets(ctx, c.tree, files, splits, o)
	if s != nil {
		c.used(".parquet", count)
		s.Notes = append(s.Notes, notes...)
		s.Others = c.whole.Others
		c.whole = s
		c.leaveOut(nil, len(c.paths), "next to the Parquet files")
	}
	return s, err
}

// extraction is the images of Parquet files, which are copied into one temporary file, and their other columns.
type extraction struct {
	*contents
	file   *system.Scratch
	size   int64
	files  map[string]member
	table  labelfile.Builder
	splits []string // by image
}

// imageColumn is the column of an extraction's table that names the images.
const imageColumn = "picture"

// fromParquets returns nil, nil for files without images. splits, which may be nil, overrule those in the files' paths.
func fromParquets(ctx context.Context, t tree, files []string, splits map[string]string, o Options) (s *Source, err error) {
	if len(files) == 0 {
		return nil, nil
	}
	whole := &Source{Place: t.origin(""), unpacked: unpacked{tree: t}}
	x := &extraction{contents: &contents{whole: whole, source: whole, shown: o.Shown}, files: map[string]member{}}
	defer func() {
		if s == nil || err != nil {
			s, err = nil, errors.Join(err, whole.Close())
		}
	}()
	if x.file, err = system.NewScratch("pupil-unpacked-*"); err != nil {
		return nil, err
	}
	whole.unpacked.files = map[string]*system.Scratch{"": x.file}
	for _, name := range files {
		if err := x.read(ctx, &whole.unpacked, name, cmp.Or(splits[name], splitInPath(name)), o.Columns.Image); err != nil {
			return nil, fmt.Errorf("%s: %w", t.origin(name), err)
		}
	}
	if len(x.paths) == 0 {
		return nil, nil
	}
	x.tree, x.raw, x.full = &archiveTree{within: t, files: x.files}, x.paths, x.paths
	whole.Layout = plural.Count(len(files), "Parquet file")
	return whole, x.label(o)
}

func (x *extraction) read(ctx context.Context, u *unpacked, name, split, column string) error {
	size, err := u.size(ctx, name)
	if err == nil {
		err = u.unpack(ctx, name)
	}
	if err != nil {
		return err
	}
	n := 0
	return parquet.Read(&window{ctx: ctx, tree: u, name: name, size: size, listed: true}, size, column, func(row parquet.Row) error {
		image := fmt.Sprintf("%s/%06d%s", name, n, imageSuffix(row))
		n++
		if len(row.Image) == 0 {
			x.whole.Refused = append(x.whole.Refused, imagefile.Refusal{Origin: u.origin(image), Reason: "its row has no image"})
			return ctx.Err()
		}
		offset, length := x.size, int64(len(row.Image))
		if _, err := x.file.Write(row.Image); err != nil {
			return fmt.Errorf("unpack it (set TMPDIR to use another folder): %w", err)
		}
		x.size += length
		x.files[image] = member{size: length, stamp: fmt.Sprint(length, crc32.ChecksumIEEE(row.Image)), open: x.section(offset, length)}
		x.at, x.paths, x.splits = append(x.at, len(x.paths)), append(x.paths, image), append(x.splits, split)
		for i, text := range row.Cells {
			if text != row.Name || text == "" {
				x.table.Set(row.Header[i], text)
			}
		}
		x.table.Set(imageColumn, image)
		if len(row.Labels) > 0 { // the test split may have none
			x.table.Declared = row.Labels
		}
		return cmp.Or(ctx.Err(), x.table.End())
	})
}

func (x *extraction) section(offset, length int64) func(context.Context) (io.ReadCloser, error) {
	file := x.file // so that an image does not keep the table in memory
	return func(context.Context) (io.ReadCloser, error) {
		return io.NopCloser(io.NewSectionReader(file, offset, length)), nil
	}
}

// imageSuffix follows the number of a row in the name of its image.
func imageSuffix(row parquet.Row) string {
	const longest = 100
	switch name := path.Base(strings.ReplaceAll(row.Name, `\`, "/")); {
	case isImage(name) && len(name) <= longest:
		return "-" + name
	case bytes.HasPrefix(row.Image, []byte("\x89PNG")):
		return ".png"
	}
	return ".jpg" // images are recognised by their content
}

// label gives the images the classes in their rows, if these have any.
func (x *extraction) label(o Options) error {
	if o.Labels != "" {
		return errors.New("a Parquet file contains its own labels; choose the column with --label-columns image,COLUMN")
	}
	found, err := x.table.Read(labelfile.NewIndex("", x.paths), labelfile.Columns{Image: imageColumn, Label: o.Columns.Label, Task: o.Task})
	if err == nil {
		err = checkLabelTable(found)
	}
	switch {
	case o.from == None:
		x.addUnlabelled()
		return nil
	case errors.Is(err, labelfile.ErrTask), errors.Is(err, labelfile.ErrField), errors.Is(err, labelfile.ErrLabel) && !o.All, err != nil && o.Columns.Label != "":
		return withoutLabels(err)
	case err != nil:
		x.note("the images have no labels: %v", err)
		x.addUnlabelled()
		return nil
	}
	if len(distinct(x.splits)) > 1 { // a split column counts only if the files give no splits
		found.Splits = x.splits
	}
	x.whole.Notes = slices.Concat(x.whole.Notes, found.Notes, mergeSpellings(found, o))
	x.contents.table = &classTable{Table: found, files: []string{"its row"}}
	x.source.Layout += ", with the " + o.kind().Plural + " in " + found.Format
	if !o.kind().ByClass {
		x.tableTargets()
		return nil
	}
	return x.classify(o, x.tableClass)
}

func (x *extraction) addUnlabelled() {
	x.contents.table = &classTable{Table: &labelfile.Table{Splits: x.splits}}
	for i, p := range x.paths {
		x.add(i, p, -1)
	}
}
