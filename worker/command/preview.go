package command

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"path/filepath"

	"github.com/spf13/cobra"

	"pupil/augment/sheet"
	"pupil/internal/base/disk"
	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
	"pupil/internal/cli/config"
	"pupil/internal/job"
	"pupil/internal/model/inference"
	"pupil/internal/model/table"
	"pupil/internal/teach/extract"
)

// previewRequest is what the command was asked.
type previewRequest struct {
	sheet, features string
	minutes         float64
	overrides       []string
	json, progress  bool
	trial           bool
}

func previewCommand() *cobra.Command {
	var p previewRequest
	cmd := &cobra.Command{
		Use:   "preview JOB.yaml",
		Short: "Preview how a job's teacher labels the unlabelled images",
		Long: "Preview does what a job with teacher.head does before its first step: it extracts the teacher's features from each\n" +
			"training image and fits a head to them. It prints how many unlabelled images are assigned to each class. A later\n" +
			"run on this machine reuses the cached features." + cacheHelp,
		Example: "  pupil preview job/job.yaml --sheet caught.png\n" +
			"  pupil preview job/job.yaml --set 'teacher.head.prompt=a photo of a {} cat.'\n" +
			"  pupil preview job/job.yaml --trial --set teacher.model=hf://facebook/dinov2-base",
		Args: config.Args(1, "one job file"),
		RunE: func(cmd *cobra.Command, args []string) error { return p.run(cmd, args[0]) },
	}
	f := cmd.Flags()
	f.StringVar(&p.sheet, "sheet", "", "write a PNG with one row of images per class, from most to least confident")
	f.StringVar(&p.features, "features", "", "write the features to this file as JSON lines, keyed by image checksum; includes the held-out images")
	f.BoolVar(&p.trial, "trial", false, "use only the labelled images, and cross-validate the teacher on them")
	f.Float64Var(&p.minutes, "minutes", 0, "stop after this many minutes and use the images processed so far (0: no limit)")
	f.StringArrayVar(&p.overrides, "set", nil, "override a job key (repeatable)")
	f.BoolVar(&p.json, "json", false, "print JSON")
	f.BoolVar(&p.progress, "progress", false, "print machine-readable progress, such as 40/1544, on standard error")
	return cmd
}

func (p *previewRequest) load(file string) (*job.Spec, error) {
	switch {
	case p.sheet != "" && (filepath.Ext(p.sheet) != ".png" || !inference.IsFolder(filepath.Dir(p.sheet))):
		return nil, config.Usagef("--sheet is %q; give a name that ends in .png, in a folder that exists", p.sheet)
	case p.features != "" && !inference.IsFolder(filepath.Dir(p.features)):
		return nil, config.Usagef("--features is %q; give a name in a folder that exists", p.features)
	case p.sheet != "" && p.trial:
		return nil, config.Usagef("--trial and --sheet cannot be used together, since a trial labels no images")
	case !(p.minutes >= 0 && p.minutes < 1e6):
		return nil, config.Usagef("--minutes is %v; give 0 or more", p.minutes)
	}
	if err := cmp.Or(inference.CheckRewritable("--sheet", p.sheet, sheet.Is), inference.CheckRewritable("--features", p.features, table.Is)); err != nil {
		return nil, err
	}
	spec, err := job.Load(file, p.overrides)
	if err != nil {
		return nil, config.Usage(err)
	}
	if !spec.FitsHead() {
		return nil, config.Usagef("%s has no teacher.head.fit; pupil init creates jobs that do", file)
	}
	return spec, nil
}

func (p *previewRequest) run(cmd *cobra.Command, file string) error {
	spec, err := p.load(file)
	if err != nil {
		return err
	}
	bar := config.Meter(cmd.ErrOrStderr(), "extracting features", "images")
	c := extract.TeachConfig{Trial: p.trial, HeldOut: p.features != "", Sheet: p.sheet, Minutes: p.minutes, Progress: bar.Set}
	if p.progress {
		c.Progress = func(done, total int) { fmt.Fprintf(cmd.ErrOrStderr(), "%d/%d\n", done, total) }
	}
	taught, err := extract.Teach(cmd.Context(), spec, c)
	bar.Close()
	if err == nil && p.features != "" {
		err = disk.Write(p.features, 0o644, func(w io.Writer) error { return writeFeatures(w, taught) })
	}
	if err != nil {
		return err
	}
	if p.json {
		return json.NewEncoder(cmd.OutOrStdout()).Encode(taught.Look)
	}
	r := inference.Runner{Console: console(cmd)}
	if r.Note(taught.Notes...); taught.Unseen != nil {
		r.Note(taught.Unseen.Error())
	}
	r.CountCached(taught.Cached, r.Say)
	p.print(cmd.OutOrStdout(), taught)
	return nil
}

func writeFeatures(w io.Writer, taught *extract.Result) error {
	t, err := table.New(w, table.JSONL, taught.Width())
	if err != nil {
		return err
	}
	if err := taught.Features(func(sum string, features []float32) error { return t.Row(table.Row{Name: sum, Values: features}) }); err != nil {
		return err
	}
	return t.Close()
}

func (p *previewRequest) print(w io.Writer, taught *extract.Result) {
	fmt.Fprintf(w, "the teacher processed %d of %s; ", taught.Seen, plural.Count(taught.Images, "image"))
	switch {
	case p.trial && taught.Tried == 0:
		fmt.Fprintln(w, "cross-validation needs a class with two labelled images")
	case p.trial:
		fmt.Fprintf(w, "cross-validated accuracy is %.1f%% on %d images\n", 100*taught.Accuracy, taught.Tried)
	default:
		fmt.Fprintln(w, "it labels the unlabelled ones as follows")
	}
	for _, c := range taught.Classes {
		fmt.Fprintf(w, "%8d for %s\n", c.Images, plain.Text(c.Class))
	}
	if taught.Strays > 0 {
		fmt.Fprintf(w, "%8d for none of these\n", taught.Strays)
	}
	if p.sheet != "" {
		fmt.Fprintf(w, "%s shows %s\n", p.sheet, plural.Count(taught.Drawn, "class"))
	}
}
