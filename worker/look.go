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
	"pupil/internal/config"
	"pupil/internal/disk"
	"pupil/internal/plain"
	"pupil/internal/plural"
	"pupil/storage/dataset"
	"pupil/worker/setup"
	"pupil/worker/student"
)

// looking is what the command was asked.
type looking struct {
	caching
	sheet          string
	minutes        float64
	overrides      []string
	json, progress bool
}

func lookCommand() *cobra.Command {
	var l looking
	cmd := &cobra.Command{
		Use:   "look JOB.yaml",
		Short: "Show how the teacher of a job with few labels sorts its images",
		Long: "Look does what a job with teacher.head does before its first step: the teacher sees each training image once, and a\n" +
			"head is fitted to its features. It prints how many unlabelled images each class gets. A run on this machine then finds\n" +
			"the features in the cache." + cacheHelp,
		Example: "  worker look job/job.yaml --sheet caught.png\n" +
			"  worker look job/job.yaml --set 'teacher.head.prompt=a photo of a {} cat.'",
		Args: config.Args(1, "one job file"),
		RunE: func(cmd *cobra.Command, args []string) error { return l.run(cmd, args[0]) },
	}
	f := cmd.Flags()
	f.StringVar(&l.sheet, "sheet", "", "PNG file for a row of images of each class, from the surest to the least sure")
	f.Float64Var(&l.minutes, "minutes", 0, "look no longer, and judge by the images so far; 0: look at all")
	f.StringArrayVar(&l.overrides, "set", nil, "override a key of the job (repeatable)")
	f.BoolVar(&l.json, "json", false, "print JSON")
	f.BoolVar(&l.progress, "progress", false, "print lines such as 40/1544 on standard error, for programs")
	return cmd
}

func (l *looking) open(ctx context.Context, file string) (*setup.Job, error) {
	switch {
	case l.sheet != "" && (filepath.Ext(l.sheet) != ".png" || !isFolder(filepath.Dir(l.sheet))):
		return nil, config.Usagef("--sheet is %q; give a name that ends in .png, in a folder that exists", l.sheet)
	case !(l.minutes >= 0 && l.minutes < 1e6):
		return nil, config.Usagef("--minutes is %v; give 0 or more", l.minutes)
	}
	spec, err := job.LoadWith(file, l.overrides)
	if err != nil {
		return nil, config.Usage(err)
	}
	if !spec.FitsHead() {
		return nil, config.Usagef("%s has no teacher.head.fit; coordinator init makes such jobs with --unlabelled or --classes", file)
	}
	if err := l.openCache(); err != nil {
		return nil, err
	}
	return setup.Open(ctx, spec)
}

func (l *looking) run(cmd *cobra.Command, file string) error {
	j, err := l.open(cmd.Context(), file)
	if err != nil {
		return err
	}
	meter, began := newMeter(cmd.ErrOrStderr(), j.Data.Count()), time.Now()
	c := student.LookConfig{Threads: runtime.NumCPU(), Cache: l.cache, Progress: func(done int) {
		if meter.set(done); l.progress {
			fmt.Fprintf(cmd.ErrOrStderr(), "%d/%d\n", done, j.Data.Count())
		}
	}}
	if l.minutes > 0 {
		c.Until = began.Add(time.Duration(l.minutes * float64(time.Minute)))
	}
	a, err := student.AnswersOf(cmd.Context(), j, c)
	if meter.close(); errors.Is(err, student.ErrWords) {
		return config.Usage(err)
	} else if err != nil {
		return err
	}
	caught := a.Caught()
	look := wire.Look{Images: j.Data.Count(), Seen: len(a.Labels), Cached: a.Cached, Seconds: time.Since(began).Seconds(), Notes: a.Notes}
	for class, images := range caught {
		look.Classes = append(look.Classes, wire.Caught{Class: a.Head.Classes[class], Images: len(images)})
	}
	if l.sheet != "" {
		if look.Drawn, err = drawCaught(cmd.Context(), l.sheet, j.Data, a, caught); err != nil {
			return err
		}
	}
	if l.json {
		return json.NewEncoder(cmd.OutOrStdout()).Encode(look)
	}
	tellNotes(cmd, a.Notes)
	l.count(a.Cached, printLine(cmd))
	fmt.Fprintf(cmd.OutOrStdout(), "the teacher has seen %d of %s; of the unlabelled ones it takes\n", look.Seen, plural.Count(look.Images, "image"))
	for _, c := range look.Classes {
		fmt.Fprintf(cmd.OutOrStdout(), "%8d for %s\n", c.Images, plain.Text(c.Class))
	}
	if l.sheet != "" {
		fmt.Fprintf(cmd.OutOrStdout(), "%s shows %s\n", l.sheet, plural.Count(look.Drawn, "class"))
	}
	return nil
}

// drawCaught draws a row for each class that has caught images, as far as a sheet has room, and returns the number of rows. With none it writes no file.
func drawCaught(ctx context.Context, file string, d *dataset.Dataset, a *student.Answers, caught [][]int) (rows int, err error) {
	var cells []sheet.Cell
	blank := &augment.Image{Width: 1, Height: 1, Channels: 3, Pix: []uint8{255, 255, 255}}
	for class, images := range caught {
		if len(images) == 0 || rows == sheet.MaxRows {
			continue
		}
		row, count := slices.Repeat([]sheet.Cell{{Image: blank}}, sheet.GridColumns), min(len(images), sheet.GridColumns)
		for i := range count {
			image := images[i*(len(images)-1)/max(1, count-1)]
			_, data, err := d.Sample(ctx, image)
			if err == nil {
				row[i].Image, err = augment.Decode(data, 3)
			}
			if err != nil {
				return 0, err
			}
			row[i].Name = fmt.Sprintf("%.0f%% %s", math.Floor(100*float64(a.Probabilities[image*len(caught)+class])), a.Head.Classes[class])
		}
		cells, rows = append(cells, row...), rows+1
	}
	if rows == 0 {
		return 0, nil
	}
	return rows, disk.Write(file, 0o644, func(w io.Writer) error { return sheet.WriteGrid(w, cells) })
}
