package command

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"pupil/coordinator/api"
	"pupil/coordinator/plan/check"
	"pupil/coordinator/run/remote"
	"pupil/internal/base/interrupt"
	"pupil/internal/cli/config"
	"pupil/internal/data/classname"
	"pupil/internal/job/wire"
	"pupil/storage/buckets"
	"pupil/storage/location"
)

// readingModel is the default for --classes: it has a text tower.
const readingModel = "hf://google/siglip-base-patch16-224"

// extractRequest is what the command was asked.
type extractRequest struct {
	clientFlags
	remote.Extraction
	out, page string
	check     bool

	cmd *cobra.Command
}

func extractCommand() *cobra.Command {
	var l extractRequest
	cmd := &cobra.Command{
		Use:   "extract IMAGES",
		Short: "Extract features from many images on a cluster, or classify or check them",
		Long: "Extract runs a model on images using all idle workers of a cluster, without training. It writes " + wire.FeaturesName + "\n" + "and " + wire.NamesName +
			" to the run's storage, and with --classes also " + wire.ClassesName + ". Features are cached in\n" +
			"the cluster's storage, so the same command resumes after an interruption, and later commands and jobs process\n" +
			"only new images.\n\n" +
			"IMAGES is a packed dataset, or any folder, bucket or archive. The workers pack the images of a bucket. Of other\n" +
			"images, this machine packs a copy into the run's storage, and removes it when the run ends.",
		Example: "  coordinator extract s3://bucket/photos --out results/\n" +
			"  coordinator extract s3://bucket/photos --classes cat,dog --out results/\n" +
			"  coordinator extract s3://bucket/photos --check --html report.html",
		Args: config.Args(1, "a folder of images, or a packed dataset"),
		RunE: func(cmd *cobra.Command, args []string) error { return l.run(cmd, args[0]) },
	}
	flags := cmd.Flags()
	flags.StringVar(&l.Network.Address, "model", "", "a file, a folder or hf://OWNER/NAME (default "+check.DefaultModel+"; with --classes\n"+readingModel+")")
	flags.IntVar(&l.Network.Size, "size", 0, "input size in pixels (default: the model's own)")
	flags.BoolVar(&l.Network.Int8, "int8", false, "compute in int8 and int16, like teacher.quantized")
	flags.BoolVar(&l.Network.Whole, "whole", false, "resize images to a square instead of cropping them")
	flags.StringSliceVar(&l.Classes, "classes", nil, "classify the images into these classes, named in English (zero-shot)")
	flags.StringVar(&l.Prompt, "prompt", "a photo of a {}.", "prompt template, with {} for the class name")
	flags.BoolVar(&l.check, "check", false, "run pupil check with the features from the cluster")
	flags.StringVar(&l.page, "html", "", "with --check, write an HTML report to this file")
	flags.StringVar(&l.out, "out", "", "folder or URL to copy the results to")
	flags.StringVar(&l.Store, "store", "", "folder or URL of the feature cache (default: features, under the coordinators' --storage)")
	flags.IntVar(&l.MaxWorkers, "max-workers", 0, "maximum number of workers to use (default: all idle workers)")
	l.add(cmd)
	return cmd
}

func (l *extractRequest) validate() (err error) {
	given := l.cmd.Flags().Changed
	switch {
	case l.check && (given("classes") || given("out") || given("int8") || given("whole")):
		return config.Usagef("--check uses its own settings and only prints findings; remove --classes, --out, --int8 and --whole")
	case l.page != "" && !l.check:
		return config.Usagef("--html requires --check")
	case given("classes") && len(l.Classes) < 2, given("prompt") && !given("classes"):
		return config.Usagef("give two or more --classes, such as --classes cat,dog")
	case l.Network.Address == check.None:
		return config.Usagef("--model none leaves nothing for a cluster to do; use pupil check")
	case l.MaxWorkers < 0:
		return config.Usagef("--max-workers is %d; it must not be negative", l.MaxWorkers)
	}
	if l.Classes, l.Descriptions, err = classname.Split(l.Classes); err != nil {
		return config.Usagef("--classes: %w", err)
	}
	for name, place := range map[string]*string{"--store": &l.Store, "--out": &l.out} {
		if *place == "" {
			continue
		}
		if *place, err = location.FromPath(*place); err == nil {
			_, err = buckets.Open(l.cmd.Context(), *place)
		}
		if err != nil {
			return config.Usagef("%s: %w", name, err)
		}
	}
	return nil
}

func (l *extractRequest) run(cmd *cobra.Command, images string) error {
	l.cmd = cmd
	if err := l.validate(); err != nil {
		return err
	}
	return l.use(func(c *api.Client) error {
		l.Client = remoteOf(cmd, c)
		if _, err := c.Status(cmd.Context()); err != nil { // before any image is read
			return err
		}
		if !l.check {
			return l.results(images)
		}
		checked := checking{
			page: l.page, asJSON: l.json,
			Pictures: images, Model: cmp.Or(l.Network.Address, check.DefaultModel), Size: l.Network.Size, Remote: l.Features,
		}
		return checked.run(cmd)
	})
}

// results runs the extraction, and says where the results are.
func (l *extractRequest) results(images string) error {
	ctx, stop := interrupt.Context(l.cmd.Context())
	defer stop()
	model, files := check.DefaultModel, []string{wire.FeaturesName, wire.NamesName}
	if l.Classes != nil {
		model, files = readingModel, append(files, wire.ClassesName)
	}
	l.Network.Address = cmp.Or(l.Network.Address, model)
	r, from, err := l.Run(ctx, images)
	if err != nil {
		return err
	}
	for i := 0; l.out != "" && i < len(files); i++ {
		if err := remote.CopyObject(ctx, from, l.out, files[i]); err != nil {
			return fmt.Errorf("copy the results from %s: %w", location.Redact(r.Storage), err)
		}
	}
	if l.json {
		return printJSON(l.cmd.OutOrStdout(), r)
	}
	_, err = fmt.Fprintf(l.cmd.OutOrStdout(), "%s, %d of them computed; %s has %s\n", count(r.Look.Images, "distinct image"), r.Look.Computed,
		location.Redact(cmp.Or(l.out, r.Storage)), strings.Join(files, ", "))
	return err
}
