package command

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"pupil/internal/base/disk"
	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
	"pupil/internal/cli/config"
	"pupil/internal/data/dataset"
	"pupil/internal/data/imagefile"
	"pupil/internal/data/intake"
	"pupil/internal/data/source"
	"pupil/internal/model/inference"
	"pupil/internal/task/tasks"
	"pupil/storage"
	"pupil/storage/buckets"
	"pupil/storage/location"
)

func dataCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "data", Short: "Pack images into datasets, and inspect or verify them"}
	cmd.AddCommand(importCommand(), inspectDataCommand(), verifyDataCommand())
	return cmd
}

type importFlags struct {
	labels              config.Labels
	classes             []string
	perClass, shardSize int
	side                int
	workers             int
	keepGoing, json     bool
	refused             string
}

func importCommand() *cobra.Command {
	var f importFlags
	cmd := &cobra.Command{
		Use:   "import SOURCE DEST",
		Short: "Pack images into a sharded dataset",
		Long: "Import packs images into DEST as shards (plain tar files with an index) and a manifest with their SHA-256.\n" +
			"SOURCE is one of:\n\n" +
			"  a folder     of images, labelled by subfolder, by a label file, or by file name\n" +
			"  an archive   of such a folder\n" +
			"  a dataset    that is packed already; it keeps its classes, order and unlabelled images\n" +
			"  Parquet      files with an image column, as on Hugging Face\n" +
			"  tar files    one file or a folder of them, compressed or not: pairs of NAME.jpg and NAME.cls (WebDataset),\n" +
			"               class folders, or one tar file per class\n" +
			"  CIFAR        the folder or archive of the binary or Python version\n" +
			"  IDX files    as in MNIST, gzipped or not; give the image file, and the label file next to it is found\n\n" +
			"Each split of SOURCE becomes a separate dataset: DEST/train, DEST/val, DEST/test. SOURCE and DEST are paths or\n" +
			"URLs (s3://bucket/prefix). The same source always gives the same bytes.\n\n" +
			"Every image is decoded. The import fails at the first broken image, unless --keep-going is set. To resume an\n" +
			"interrupted import, run the same command again.",
		Example: "  pupil data import faces/ packed/train --keep-going\n" +
			"  pupil data import s3://bucket/raw s3://bucket/train --shard-size 5000\n" +
			"  pupil data import train-images-idx3-ubyte.gz fashion/train --per-class 600",
		Args: config.Args(2, "a source of images and a destination"),
		RunE: func(cmd *cobra.Command, args []string) error { return importData(cmd, args[0], args[1], f) },
	}
	flags := cmd.Flags()
	f.labels.Add(flags)
	f.labels.AddTask(flags)
	flags.StringSliceVar(&f.classes, "classes", nil, "class or tag names, in label order (default: those of the source, sorted)")
	flags.IntVar(&f.perClass, "per-class", 0, "import only the first N images of each class (0: all)")
	flags.IntVar(&f.shardSize, "shard-size", dataset.DefaultShardSize, "images per shard")
	flags.IntVar(&f.side, "side", 0, "shrink much larger images to this many pixels on the shorter side and store them as JPEG, which speeds up\n"+
		"training; 384 suits input sizes up to 224 (default: keep the originals)")
	flags.IntVar(&f.workers, "workers", 0, "number of images to read and decode in parallel (default: the number of cores)")
	flags.BoolVar(&f.keepGoing, "keep-going", false, "skip images that cannot be decoded, and list them")
	flags.StringVar(&f.refused, "refused", "", "with --keep-going, also write the skipped images to this file as JSON lines")
	flags.BoolVar(&f.json, "json", false, "print the result as JSON on standard output")
	return cmd
}

func importData(cmd *cobra.Command, place, dest string, f importFlags) error {
	if err := inference.CheckRewritable("--refused", f.refused, func(start []byte) bool { return strings.HasPrefix(string(start), `{"origin":`) }); err != nil {
		return err
	}
	if f.side != 0 && f.side < 28 {
		return config.Usagef("--side is %d; it must be at least 28, the smallest input size", f.side)
	}
	if f.perClass < 0 || f.shardSize < 1 || f.workers < 0 {
		return config.Usagef("--per-class is %d, --shard-size %d and --workers %d; they must be at least 0, 1 and 0", f.perClass,
			f.shardSize, f.workers)
	}
	columns, err := f.labels.Columns()
	if err != nil {
		return err
	}
	if _, err := location.FromPath(dest); err != nil {
		return config.Usage(err)
	}
	meter := config.Meter(cmd.ErrOrStderr(), "decoding", "clips")
	parts, err := tasks.Read(cmd.Context(), intake.At(place, source.Options{
		Labels: f.labels.From, Columns: columns, Classes: f.classes, Task: f.labels.Task, Assume: f.labels.Assume, Progress: meter.Set,
	}))
	meter.Close()
	if err != nil {
		return err
	}
	if f.perClass > 0 && !tasks.Traits(parts[0].Task).ByClass {
		return errors.Join(config.Usagef("--per-class is for classes, but the task is %s; leave it out", parts[0].Task), parts.Close())
	}
	for _, line := range parts.Describe() {
		fmt.Fprintln(cmd.ErrOrStderr(), line)
	}
	return errors.Join(importParts(cmd, parts, dest, f), parts.Close())
}

// importParts packs each split into a dataset of its own.
func importParts(cmd *cobra.Command, parts dataset.Parts, dest string, f importFlags) (err error) {
	var all []*imported
	var refused []imagefile.Refusal
	for _, s := range parts {
		place := dest
		if s.Split != "" {
			if place, err = location.Below(dest, s.Split); err != nil {
				return config.Usage(err)
			}
		}
		done, err := importSource(cmd, s, place, f)
		refused = append(refused, done.Refused...)
		if err := errors.Join(writeRefused(f.refused, refused), err); err != nil {
			return err
		}
		if s.Split == "" {
			return done.print(cmd.OutOrStdout(), f.json)
		}
		done.Place = location.Redact(place)
		all = append(all, done)
	}
	if f.json {
		return printJSON(cmd.OutOrStdout(), map[string]any{"splits": all})
	}
	for _, done := range all {
		if err := done.print(cmd.OutOrStdout(), false); err != nil {
			return err
		}
	}
	return nil
}

// imported is a dataset that was packed, as --json describes it.
type imported struct {
	dataset.Manifest
	Refused []imagefile.Refusal `json:"refused"`
	Others  map[string]int      `json:"others,omitempty"` // files that are no images, by ending
	Place   string              `json:"place,omitempty"`  // of a split

	dest string
}

func (d *imported) print(w io.Writer, asJSON bool) error {
	if asJSON {
		return printJSON(w, d)
	}
	labels := tasks.Traits(d.Task).Describe(d.Classes)
	fmt.Fprintf(w, "%s: %s %s in %s, %s\n", location.Redact(d.dest), count(d.Count, "image"), labels, count(len(d.Shards), "shard"), plural.Bytes(d.Bytes()))
	if len(d.Refused) > 0 {
		fmt.Fprintf(w, "left out: %s\n", count(len(d.Refused), "image"))
	}
	for _, line := range source.Unread(d.Others) {
		fmt.Fprintln(w, line)
	}
	return nil
}

// importSource packs one dataset. Its result lists what was left out, even after a failure.
func importSource(cmd *cobra.Command, src *dataset.Source, dest string, f importFlags) (done *imported, err error) {
	ctx := cmd.Context()
	done = &imported{dest: dest}
	dst, err := openPlace(ctx, dest)
	if err != nil {
		return done, err
	}
	if f.side > 0 {
		src.Smaller(f.side)
	}
	done.Others = src.Others
	bar := config.Meter(cmd.ErrOrStderr(), "importing", "images")
	done.Manifest, done.Refused, err = dataset.Import(ctx, dst, src, dataset.ImportOptions{
		PerClass: f.perClass, ShardSize: f.shardSize, Workers: f.workers, KeepGoing: f.keepGoing, Progress: bar.Set,
	})
	bar.Close()
	for _, r := range done.Refused {
		fmt.Fprintf(cmd.ErrOrStderr(), "left out: %s\n", plain.Short(r.Origin+": "+r.Reason))
	}
	if errors.Is(err, imagefile.ErrImage) {
		err = fmt.Errorf("%w\nfix or remove it and try again, or skip such images with --keep-going", err)
	}
	return done, err
}

func writeRefused(file string, refused []imagefile.Refusal) error {
	if file == "" {
		return nil
	}
	var b strings.Builder
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	for _, r := range refused {
		if err := e.Encode(r); err != nil {
			return err
		}
	}
	return disk.Write(file, 0o644, disk.Bytes([]byte(b.String())))
}

// openPlace opens a path or a URL.
func openPlace(ctx context.Context, place string) (storage.Bucket, error) {
	url, err := location.FromPath(place)
	if err != nil {
		return nil, config.Usage(err)
	}
	return buckets.Open(ctx, url)
}

func printJSON(w io.Writer, v any) error {
	e := json.NewEncoder(w)
	e.SetIndent("", "  ")
	return e.Encode(v)
}
