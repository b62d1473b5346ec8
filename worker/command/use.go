package command

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"pupil/augment"
	"pupil/internal/base/progress"
	"pupil/internal/base/system"
	"pupil/internal/cli/config"
	"pupil/internal/data/matters"
	"pupil/internal/job"
	"pupil/internal/job/learned"
	"pupil/internal/learn/face"
	"pupil/internal/learn/featurecache"
	"pupil/internal/model"
	"pupil/internal/model/inference"
)

const layoutsHelp = "Folders and archives can have any layout that `pupil init` reads, such as a label file."

// imagesHelp says in every command's help what images may be.
const imagesHelp = "STUDENT is the folder or URL of a student or teacher, a PyTorch or safetensors weights file, a torchvision model\n" +
	"name such as resnet18, or hf://OWNER/NAME[@REVISION] for a model on the Hugging Face hub.\n" +
	"IMAGES are files, folders, globs, bucket URLs, packed datasets or tar files. Use - to read an image or a tar file\n" +
	"from standard input.\n" + layoutsHelp + cacheHelp

// cacheHelp ends the help of the commands that use the feature cache.
const cacheHelp = "\n\n" + "The features of large networks are cached, so each image is computed once. The cache is pupil/features in the\n" +
	"user's cache folder, or " + featurecache.FolderVariable + ". " + featurecache.SizeVariable + " limits its size (default 2GB; 0 disables it)."

// use holds the flags that say how images go through a model.
type use struct {
	runner inference.Runner
	labels config.Labels
	broken string
	json   bool
}

func (u *use) flags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.IntVar(&u.runner.Batch, "batch", model.DefaultBatch, "images per batch; the default is smaller for a transformer")
	f.IntVar(&u.runner.Threads, "threads", system.Threads(), "number of batches to compute in parallel")
	f.IntVar(&u.runner.MaxPixels, "max-pixels", augment.MaxPixels, "maximum pixels per image; JPEGs from phones may always have up to 268 million")
	f.StringVar(&u.broken, "broken", job.BrokenFail, "what to do with images that cannot be decoded: "+job.BrokenFail+", or "+job.BrokenSkip+" and report them")
	f.BoolVar(&u.runner.Int8, "int8", false, int8Help)
	f.BoolVar(&u.json, "json", false, "print JSON")
	u.labels.Add(f)
	sizeFlag(cmd)
	faceFlags(cmd, &u.runner.Faces)
}

func faceFlags(cmd *cobra.Command, c *inference.FaceChoice) {
	cmd.Flags().Bool("faces", false, "find and align the faces in each photograph; --faces=false takes images as they are\n"+
		"(default: as the gallery or head was made, or else if the model has landmarks)")
	cmd.Flags().StringVar(&c.Finder, "face-finder", "", face.FinderHelp)
}

// int8Help describes --int8 of all commands that compute with a student.
const int8Help = "compute in int8 and int16, which is faster on most Intel and AMD CPUs, and meant only for transformers on ARM;\nthe features of ResNets and vision transformers " +
	"change by 2 to 3%"

// start checks the flags, and returns the runner that they describe.
func (u *use) start(cmd *cobra.Command) (r *inference.Runner, err error) {
	switch r = &u.runner; {
	case r.Batch < 1 || r.Batch > model.MaxBatch:
		return nil, config.Usagef("--batch is %d; give 1 to %d", r.Batch, model.MaxBatch)
	case r.MaxPixels < augment.MaxPixels || r.MaxPixels > 1<<31-1:
		return nil, config.Usagef("--max-pixels is %d; give %d to %d", r.MaxPixels, augment.MaxPixels, 1<<31-1)
	case r.Threads < 1:
		return nil, config.Usagef("--threads is %d; it must be at least 1", r.Threads)
	case u.broken != job.BrokenFail && u.broken != job.BrokenSkip:
		return nil, config.Usagef("--broken is %q; give %s or %s", u.broken, job.BrokenFail, job.BrokenSkip)
	case !cmd.Flags().Changed("batch"):
		r.Batch = 0
	}
	r.Faces.Wanted = given(cmd, "faces", cmd.Flags().GetBool)
	r.Console, r.SkipBroken = console(cmd), u.broken == job.BrokenSkip
	if r.Cache, err = featurecache.FromEnvironment(os.Getenv); err != nil {
		return nil, config.Usage(err)
	}
	r.Labels, err = labelsOf(&u.labels)
	return r, err
}

func console(cmd *cobra.Command) inference.Console {
	meter := func(what, unit string) *progress.Meter { return config.Meter(cmd.ErrOrStderr(), what, unit) }
	return inference.Console{In: cmd.InOrStdin(), Out: cmd.OutOrStdout(), Err: cmd.ErrOrStderr(), Meter: meter}
}

func labelsOf(l *config.Labels) (inference.Labels, error) {
	columns, err := l.Columns()
	return inference.Labels{From: l.From, Task: l.Task, Assume: l.Assume, Columns: columns}, err
}

// changed returns those of some flags that the user has given.
func changed(cmd *cobra.Command, names ...string) []string {
	return slices.DeleteFunc(names, func(name string) bool { return !cmd.Flags().Changed(name) })
}

// given returns the value of a flag, or nil if the user has left the flag out.
func given[T any](cmd *cobra.Command, name string, get func(string) (T, error)) *T {
	if !cmd.Flags().Changed(name) {
		return nil
	}
	value, _ := get(name) // only an undeclared flag fails
	return &value
}

// sizeFlag lets a command that opens a model with openStudent change its size.
func sizeFlag(cmd *cobra.Command) {
	cmd.Flags().Int("size", 0, "input size in pixels; for a transformer, a multiple of its patch size; for masks and boxes, the shorter side\n"+
		"(default: the model's own, or the size that its head or gallery was created with)")
}

// openStudent opens the model that a command is about.
func openStudent(cmd *cobra.Command, address string) (*model.Model, error) {
	m, err := console(cmd).OpenModel(cmd.Context(), address)
	if err != nil || !cmd.Flags().Changed("size") {
		return m, err
	}
	size, _ := cmd.Flags().GetInt("size") // sizeFlag has made it
	if err := resize(cmd.Context(), console(cmd), m, address, size); err != nil {
		return nil, config.Usagef("--size: %w", err)
	}
	return m, nil
}

// openExtractor is openStudent for a command that needs an image's features.
func openExtractor(cmd *cobra.Command, address string) (*model.Model, error) {
	m, err := openStudent(cmd, address)
	if err != nil {
		return nil, err
	}
	return m, config.Usage(m.CheckFeatures())
}

// openLikeHead is openExtractor for a command that reads neither head nor gallery.
func openLikeHead(cmd *cobra.Command, address string) (*model.Model, error) {
	m, err := openExtractor(cmd, address)
	if err != nil {
		return nil, err
	}
	return m, console(cmd).FollowHead(cmd.Context(), m)
}

// atLeast demands arguments.
func atLeast(n int, what string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) < n {
			return config.Usagef("%s needs %s; see %s --help", cmd.CommandPath(), what, cmd.CommandPath())
		}
		return nil
	}
}

// resize gives the model from an address another input size. It warns if the model is a student that has learned things at only one size.
func resize(ctx context.Context, c inference.Console, m *model.Model, address string, size int) error {
	own := m.Config.Size
	if m.Config.Decoder > 0 {
		own = m.Config.Resize
	}
	if err := m.Resize(size); err != nil || size == own {
		return err
	}
	history, _ := learned.Open(ctx, address) // a command that needs the history reports a damaged one
	for _, setting := range history.Settings {
		var kept matters.Set
		if list, ok := strings.CutPrefix(setting, "--matters="); ok && kept.Set(list) == nil && kept.Any(matters.Size) {
			c.Note(fmt.Sprintf("size matters to this student, which has learned at %d pixels; at %d, things look as if they had another size, so its answers "+
				"may be wrong. Leave out --size, or train it again with --set student.size=%[2]d", own, size))
		}
	}
	return nil
}
