package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"path/filepath"
	"runtime"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"pupil/augment"
	"pupil/augment/sheet"
	"pupil/coordinator/job"
	"pupil/coordinator/wire"
	"pupil/internal/base/disk"
	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
	"pupil/internal/cli/config"
	"pupil/storage/dataset"
	"pupil/worker/setup"
	"pupil/worker/student"
	"pupil/worker/student/images"
	"pupil/worker/student/table"
)

// lookRequest is what the command was asked.
type lookRequest struct {
	caching
	sheet, features string
	minutes         float64
	overrides       []string
	json, progress  bool
	trial           bool

	look wire.Look // the result
}

func lookCommand() *cobra.Command {
	var l lookRequest
	cmd := &cobra.Command{
		Use:   "look JOB.yaml",
		Short: "Preview how a job's teacher labels the unlabelled images",
		Long: "Look does what a job with teacher.head does before its first step: it extracts the teacher's features from each\n" +
			"training image and fits a head to them. It prints how many unlabelled images are assigned to each class. A later\n" +
			"run on this machine reuses the cached features." + cacheHelp,
		Example: "  worker look job/job.yaml --sheet caught.png\n" +
			"  worker look job/job.yaml --set 'teacher.head.prompt=a photo of a {} cat.'\n" +
			"  worker look job/job.yaml --trial --set teacher.model=hf://facebook/dinov2-base",
		Args: config.Args(1, "one job file"),
		RunE: func(cmd *cobra.Command, args []string) error { return l.run(cmd, args[0]) },
	}
	f := cmd.Flags()
	f.StringVar(&l.sheet, "sheet", "", "write a PNG with one row of images per class, from most to least confident")
	f.StringVar(&l.features, "features", "", "write the features to this file as JSON lines, keyed by image checksum; includes the held-out images")
	f.BoolVar(&l.trial, "trial", false, "use only the labelled images, and cross-validate the teacher on them")
	f.Float64Var(&l.minutes, "minutes", 0, "stop after this many minutes and use the images processed so far (0: no limit)")
	f.StringArrayVar(&l.overrides, "set", nil, "override a job key (repeatable)")
	f.BoolVar(&l.json, "json", false, "print JSON")
	f.BoolVar(&l.progress, "progress", false, "print machine-readable progress, such as 40/1544, on standard error")
	return cmd
}

func (l *lookRequest) open(ctx context.Context, file string) (*setup.Job, error) {
	switch {
	case l.sheet != "" && (filepath.Ext(l.sheet) != ".png" || !isFolder(filepath.Dir(l.sheet))):
		return nil, config.Usagef("--sheet is %q; give a name that ends in .png, in a folder that exists", l.sheet)
	case l.features != "" && !isFolder(filepath.Dir(l.features)):
		return nil, config.Usagef("--features is %q; give a name in a folder that exists", l.features)
	case l.sheet != "" && l.trial:
		return nil, config.Usagef("--trial and --sheet cannot be used together, since a trial labels no images")
	case !(l.minutes >= 0 && l.minutes < 1e6):
		return nil, config.Usagef("--minutes is %v; give 0 or more", l.minutes)
	}
	spec, err := job.LoadWith(file, l.overrides)
	if err != nil {
		return nil, config.Usage(err)
	}
	if !spec.FitsHead() {
		return nil, config.Usagef("%s has no teacher.head.fit; coordinator init creates jobs that do", file)
	}
	if err := l.openCache(); err != nil {
		return nil, err
	}
	return setup.Open(ctx, spec)
}

func (l *lookRequest) run(cmd *cobra.Command, file string) error {
	began := time.Now()
	j, err := l.open(cmd.Context(), file)
	if err != nil {
		return err
	}
	held, err := l.heldOut(cmd.Context(), j)
	if err != nil {
		return err
	}
	bar := config.Meter(cmd.ErrOrStderr(), "extracting features", "images")
	show := bar.Set
	if l.progress {
		show = func(done, total int) { fmt.Fprintf(cmd.ErrOrStderr(), "%d/%d\n", done, total) }
	}
	var first time.Time // of the look, after the teacher's text tower
	c := student.LookConfig{Threads: runtime.NumCPU(), Cache: l.cache, Progress: func(done, total int) {
		if first.IsZero() {
			first = time.Now()
		}
		show(done, total+held.Count)
		l.look.Seconds = time.Since(first).Seconds()
	}}
	if l.minutes > 0 {
		c.Until = began.Add(time.Duration(l.minutes * float64(time.Minute)))
	}
	do := l.sort
	if l.trial {
		do = l.try
	}
	sight, err := do(cmd.Context(), j, c)
	if err == nil && l.features != "" {
		c.Progress = func(done, total int) { show(sight.Seen+done, sight.Wanted+total) }
		err = l.writeFeatures(cmd.Context(), j, sight, held, c)
	}
	bar.Close()
	if errors.Is(err, student.ErrWords) {
		return config.Usage(err)
	} else if err != nil {
		return err
	}
	l.look.Images, l.look.Seen, l.look.Cached, l.look.Notes = sight.Wanted, sight.Seen, sight.Cached, sight.Notes
	if l.json {
		return json.NewEncoder(cmd.OutOrStdout()).Encode(l.look)
	}
	printNotes(cmd, sight.Notes)
	l.count(sight.Cached, printLine(cmd))
	l.print(cmd.OutOrStdout())
	return nil
}

// heldOut are the images that the teacher looks at for --features alone.
func (l *lookRequest) heldOut(ctx context.Context, j *setup.Job) (*images.Set, error) {
	const most = 1000 // as many as it sees at the end of a run
	if l.features == "" || j.Spec.Dataset.Test == "" {
		return &images.Set{}, nil
	}
	test, err := j.OpenTest(ctx)
	if err != nil {
		return nil, err
	}
	return images.FromDataset(test, most), nil
}

func (l *lookRequest) writeFeatures(ctx context.Context, j *setup.Job, sight *student.Extraction, held *images.Set, c student.LookConfig) error {
	return disk.Write(l.features, 0o644, func(w io.Writer) error {
		t, err := table.New(w, table.JSONL, j.Teacher.Features())
		if err != nil {
			return err
		}
		take := func(sum string, features []float32) error { return t.Row(table.Row{Name: sum, Values: features}) }
		if err := sight.Features(take); err != nil {
			return err
		}
		if err := student.LookAt(ctx, j, held, c, take); err != nil {
			return err
		}
		return t.Close()
	})
}

func (l *lookRequest) try(ctx context.Context, j *setup.Job, c student.LookConfig) (*student.Extraction, error) {
	t, err := student.Try(ctx, j, c)
	l.look.Accuracy, l.look.Tried = t.Accuracy, t.Tried
	return t.Extraction, err
}

func (l *lookRequest) sort(ctx context.Context, j *setup.Job, c student.LookConfig) (*student.Extraction, error) {
	a, err := student.AnswersOf(ctx, j, c)
	if err != nil {
		return nil, err
	}
	for class, images := range a.Assigned {
		l.look.Classes = append(l.look.Classes, wire.ClassCount{Class: a.Head.Classes[class], Images: len(images)})
	}
	l.look.Strays = len(a.Strays)
	if l.sheet != "" {
		l.look.Drawn, err = drawSheet(ctx, l.sheet, j.Data, a)
	}
	return a.Extraction, err
}

func (l *lookRequest) print(w io.Writer) {
	fmt.Fprintf(w, "the teacher processed %d of %s; ", l.look.Seen, plural.Count(l.look.Images, "image"))
	switch {
	case l.trial && l.look.Tried == 0:
		fmt.Fprintln(w, "cross-validation needs a class with two labelled images")
	case l.trial:
		fmt.Fprintf(w, "cross-validated accuracy is %.1f%% on %d images\n", 100*l.look.Accuracy, l.look.Tried)
	default:
		fmt.Fprintln(w, "it labels the unlabelled ones as follows")
	}
	for _, c := range l.look.Classes {
		fmt.Fprintf(w, "%8d for %s\n", c.Images, plain.Text(c.Class))
	}
	if l.look.Strays > 0 {
		fmt.Fprintf(w, "%8d for none of these\n", l.look.Strays)
	}
	if l.sheet != "" {
		fmt.Fprintf(w, "%s shows %s\n", l.sheet, plural.Count(l.look.Drawn, "class"))
	}
}

// drawSheet draws a row for each class that has caught images, as far as a sheet has room, and a last one for those of no class. It returns the number
// of classes. With none it writes no file.
func drawSheet(ctx context.Context, file string, d *dataset.Dataset, a *student.Answers) (classes int, err error) {
	var cells []sheet.Cell
	blank := &augment.Image{Width: 1, Height: 1, Channels: 3, Pix: []uint8{255, 255, 255}}
	for class, images := range append(slices.Clone(a.Assigned), a.Strays) {
		stray := class == len(a.Assigned)
		if len(images) == 0 || !stray && classes == sheet.MaxRows-min(1, len(a.Strays)) {
			continue
		}
		row, count := slices.Repeat([]sheet.Cell{{Image: blank}}, sheet.GridColumns), min(len(images), sheet.GridColumns)
		for i := range count {
			image := images[i*(len(images)-1)/max(1, count-1)]
			_, data, err := d.Sample(ctx, image)
			if err == nil {
				row[i].Image, err = augment.DecodeAtLeast(data, 3, sheet.Side)
			}
			if err != nil {
				return 0, err
			}
			row[i].Name = "none of these"
			if !stray {
				row[i].Name = fmt.Sprintf("%.0f%% %s", math.Floor(100*float64(a.Probabilities[image*len(a.Assigned)+class])), a.Head.Classes[class])
			}
		}
		cells = append(cells, row...)
		if !stray {
			classes++
		}
	}
	if classes == 0 {
		return 0, nil
	}
	return classes, disk.Write(file, 0o644, func(w io.Writer) error { return sheet.WriteGrid(w, cells) })
}
