package command

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"pupil/coordinator/api"
	"pupil/coordinator/plan"
	"pupil/coordinator/plan/lineage"
	"pupil/coordinator/run/project"
	"pupil/coordinator/run/remote"
	"pupil/internal/base/interrupt"
	"pupil/internal/base/usage"
	"pupil/internal/base/version"
	"pupil/internal/cli/config"
	"pupil/internal/data/classname"
	"pupil/internal/data/source"
	"pupil/internal/data/spelling"
	"pupil/internal/data/target"
	"pupil/internal/learn/face"
	"pupil/internal/net/arch"
	"pupil/internal/task"
	"pupil/internal/task/tasks"
	"pupil/internal/zoo/lookup"
	"pupil/internal/zoo/weights"
	"pupil/storage/location"
)

func initCommand() *cobra.Command {
	var f jobFlags
	var machines machineFlags
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "init IMAGES FOLDER",
		Short: "Create a training job from your images",
		Long: "Init analyses your images, packs them into FOLDER, and writes FOLDER/job.yaml, with a comment that explains each\n" +
			"setting. Train the job with `pupil run`, or do both with `pupil train`. Your images are never modified.\n" +
			"IMAGES and FOLDER may be s3:// URLs. With --for-cluster, the workers pack such images.\n\n" +
			"IMAGES can have one folder per class, a label file such as labelling tools export, or class names in the file\n" +
			"names. Init prints the layout that it detected, and a summary of what `pupil check` would find. If the\n" +
			"labels give an image several tags, a number, a mask or boxes, the student learns these; --task makes the choice.\n\n" +
			"Some images of each class are held out to measure accuracy and to set thresholds. Only small classes learn them\n" +
			"at the end, and your own val and test splits are never trained on. A series of the same scene is never split, and only held out if\n" +
			"one like it stays. Augmented copies of a photo stay together too. With few labels, accuracy is\n" +
			"cross-validated, and some unlabelled images are held out to compare the student with its teacher.\n\n" +
			"The teacher and a pretrained student are downloaded from the Hugging Face hub. The teacher gets at most\n" +
			"--minutes to extract features; if there is time, init tries two teachers on your labels and picks the better\n" +
			"one. Use --teacher and --start-from to choose other networks, or none.\n\n" +
			"If you have few labels or none, use --unlabelled or --classes. FOLDER/caught.png then shows which images the\n" +
			"teacher assigns to each class. With neither labels nor names, the student is a feature extractor.\n\n" +
			"Init times a few steps and sets the number of steps so that the run takes about --minutes. It chooses the batch\n" +
			"size, lanes and learning rate for this machine, or for those described by --workers, --cores, --memory and\n" +
			"--network. With --for-cluster, it measures the cluster in a short run. It reports how many machines the job can\n" +
			"use, and how much faster they are than one. The job gives the same student on any machine.",
		Example: "  pupil init photos/ flowers\n" +
			"  pupil run flowers/job.yaml --storage run\n" +
			"  pupil predict run/student new/\n\n" +
			"  pupil init photos/ flowers --labels export.json\n" +
			"  pupil init few/ flowers --unlabelled many/\n" +
			"  pupil init many/ flowers --classes 'rose,tulip,daisy' --about 'kinds of flowers'\n" +
			"  pupil init photos/ scenes --labels tags.csv\n" +
			"  pupil init photos/ scenes --task tags --classes 'sea,sunset,trees'\n" +
			"  pupil init photos/ leaves --task number --labels labels.csv --label-columns file,severity\n" +
			"  pupil init photos/ finder --task boxes --classes 'raccoon,cat'\n" +
			"  pupil init few/ cells --task boxes --unlabelled many/\n" +
			"  pupil init photos/ faces --faces\n" +
			"  pupil init photos/ smaller --teacher model/ --shrink 0.5\n" +
			"  pupil init photos/ parts --matters orientation,size\n" +
			"  pupil init photos/ flowers --small --minutes 10\n" +
			"  pupil init photos/ flowers --max-ms 2 --max-mb 15\n" +
			"  pupil init photos/ camera --flash 500kB --ram 256kB\n" +
			"  pupil init photos/ flowers --workers 4 --cores 16 --memory 32GB --network 10Gbit\n" +
			"  pupil init photos/ flowers --teacher hf://facebook/dinov2-base\n" +
			"  pupil init photos/ flowers --teacher none --start-from none",
		Args: config.Args(2, "a folder of images and a new folder for the job"),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := f.config(cmd, args[0], args[1])
			if err != nil {
				return err
			}
			if err := machines.fill(cmd, &c); err != nil {
				return err
			}
			return initJob(cmd, c, &machines, asJSON)
		},
	}
	f.add(cmd.Flags(), "time budget for the run, in minutes")
	cmd.Flags().StringArrayVar(&f.given.Set, "set", nil, "give a job key a value, which the other keys then follow, e.g. --set student.size=160 (repeatable)")
	machines.add(cmd)
	cmd.Flags().BoolVar(&asJSON, "json", false, "print the result as JSON on standard output")
	return cmd
}

// jobFlags say what job to make. init and train share them.
type jobFlags struct {
	given  plan.Config
	labels config.Labels
}

// add declares the flags. minutes is the help of --minutes.
func (f *jobFlags) add(flags *pflag.FlagSet, minutes string) {
	c := &f.given
	f.addImages(flags)
	f.labels.AddTask(flags)
	flags.Float64Var(&c.Minutes, "minutes", 30, minutes)
	flags.Float64Var(&c.HoldOut, "hold-out", 0, "fraction of the images to hold out, e.g. 0.2, or 0 for none (default: 0.1, or 0.2 if there are few images)")
	flags.StringVar(&c.Teacher, "teacher", "", "trained network to learn from: a file, a folder, a name such as resnet50, hf://OWNER/NAME, or none;\n"+
		"or a file of features (docs/teachers.md) or of a detector's results (docs/boxes.md)\n"+
		"(default: DINOv2 or SigLIP, whichever does better on your images)")
	flags.StringVar(&c.Start, "start-from", "", "initial weights of the student: a file, a folder, a name such as mobilenet_v2, hf://OWNER/NAME, or none;\n"+
		"a folder may have a convolutional network as model.onnx (default: MobileNetV3-Large, or YOLOX-Nano for boxes)")
	flags.Var((*shrinkFlag)(&c.Shrink), "shrink", "make the student by cutting --teacher to this share of its multiply-adds, e.g. 0.5, or auto to let --max-ms and\n"+
		"--max-mb choose; it needs no labels, and keeps the teacher's inputs, outputs and feature space")
	flags.BoolVar(&c.Small, "small", false, "train a smaller, faster and less accurate student: MobileNetV3-Small at up to 160 pixels, or for boxes fewer pixels")
	flags.Float64Var(&c.MaxMilliseconds, "max-ms", 0, "choose a student and input size that take at most this many milliseconds per image, on one core of this machine")
	flags.Float64Var(&c.MaxMegabytes, "max-mb", 0, "choose a student whose weights take at most this many megabytes, in float32")
	addChipFlags(flags, c)
	flags.StringVar(&c.For, "for", "", "the program that will run a detector: frigate also trains on close-ups, since that program cuts regions around motion")
	flags.StringSliceVar(&c.Classes, "classes", nil, "comma-separated class names in English, from which the teacher labels IMAGES or finds their objects;\n"+
		"docs/few-labels.md shows how to describe a class, and docs/boxes.md how to choose among a detector's")
	flags.BoolVar(&c.Faces, "faces", false, "find and align the faces in IMAGES, and train a student that tells people apart; it needs no names\n"+
		"(default: the teacher is SFace, and the student is that teacher with --shrink 0.5)")
	flags.StringVar(&c.FaceFinder, "face-finder", "", face.FinderHelp)
	flags.StringVar(&c.About, "about", "", "what the names of --classes or of the folders are, e.g. 'breeds of cats', or a full prompt with {} for the class name")
}

// addImages declares the flags that update has too.
func (f *jobFlags) addImages(flags *pflag.FlagSet) {
	c := &f.given
	f.labels.Add(flags)
	flags.StringVar(&c.Unlabelled, "unlabelled", "", "additional images without labels; the teacher labels them for the student")
	flags.StringArrayVar(&c.Sites, "site", nil, "images from a camera or place where the student will be used; they need no labels, and any in folders named after\n"+
		"the classes measure the student there (repeatable, once for each site; docs/sites.md)")
	config.AddGroups(flags, &c.Groups)
	flags.Var(&c.Matters, "matters", "what the labels depend on, so that training never changes it: any of orientation, size, edges and colour, separated\n"+
		"by commas (in addition to those that the labelled images show to matter; docs/views.md)")
	config.BestFlag(flags, &c.Best, "also leave FOLDER/best: the most accurate model within --max-ms and --max-mb, or else the cheapest within a\n"+
		"point of the most accurate")
	config.MinAccuracyFlag(flags, &c.MinAccuracy, "as --best, but FOLDER/best is")
	config.AddMinRecall(flags, &c.MinRecall, "that of the student that the job goes on from")
	flags.StringVar(&c.WorkerBinary, "worker-binary", "", "path of the worker executable (default: worker, in the same folder as this program)")
}

// config checks the flags, and returns the job that they ask for.
func (f *jobFlags) config(cmd *cobra.Command, images, folder string) (c plan.Config, err error) {
	c = f.given
	c.Pictures, c.Folder, c.Labels, c.Task, c.Assume = images, folder, f.labels.From, f.labels.Task, f.labels.Assume
	if c.Columns, err = f.labels.Columns(); err != nil {
		return c, err
	}
	cmd.Flags().Visit(func(given *pflag.Flag) { c.Stated = append(c.Stated, given.Name) })
	c.Command = config.PublicCommand(cmd)
	err = checkJobFlags(cmd, &c)
	return c, err
}

func checkJobFlags(cmd *cobra.Command, c *plan.Config) error {
	const longest = 30 * 24 * 60
	if !(c.Minutes >= 0.1 && c.Minutes <= longest) && (c.Update == nil || cmd.Flags().Changed("minutes")) {
		return config.Usagef("--minutes is %g; it must be 0.1 to %d", c.Minutes, longest)
	}
	if !(c.HoldOut >= 0 && c.HoldOut <= 0.9) {
		return config.Usagef("--hold-out is %g; it must be a fraction of at most 0.9, such as 0.1", c.HoldOut)
	}
	if c.HoldOut == 0 && cmd.Flags().Changed("hold-out") {
		c.HoldOut = -1
	}
	if err := errors.Join(checkLimit(cmd, "max-ms", c.MaxMilliseconds), checkLimit(cmd, "max-mb", c.MaxMegabytes)); err != nil {
		return config.Usage(err)
	}
	if c.MinAccuracy > 0 && len(c.Sites)+len(c.MinRecall) > 0 {
		return config.Usagef("--min-accuracy cannot be combined with --site or --min-recall, for which a run promises no accuracy; use --best in its place")
	}
	if c.Start = lineage.Start(c.Start); c.Small && c.Start == plan.None {
		return config.Usagef("--small and --start-from none both choose the initial weights; use only one of them")
	}
	if err := checkChip(cmd, c); err != nil {
		return config.Usage(err)
	}
	if err := recogniseDetections(cmd.Context(), c); err != nil {
		return config.Usage(err)
	}
	if err := checkShrink(cmd, c); err != nil {
		return config.Usage(err)
	}
	if c.For != "" && c.For != plan.Frigate {
		return config.Usagef("--for is %.80q; only %s needs training of its own, and pupil export --for chooses among the other programs", c.For, plan.Frigate)
	}
	if slices.Contains(c.Sites, "") {
		return config.Usagef("--site is empty; give the folder with the site's images")
	}
	if c.Groups == "" && cmd.Flags().Changed("groups") {
		return config.Usagef("--groups is empty; give a column of the label table, a regular expression, or none")
	}
	if c.FaceFinder != "" && !c.Faces {
		return config.Usagef("--face-finder has no effect without --faces; add that, or leave it out")
	}
	return config.Usage(checkWords(c, cmd.Flags().Changed("classes")))
}

// recogniseDetections finds out whether --teacher is a detector or its results, which imply the task.
func recogniseDetections(ctx context.Context, c *plan.Config) error {
	c.Detections = c.Teacher != plan.None && source.IsDetections(ctx, c.Teacher)
	if c.Detector = !c.Detections && isDetector(ctx, c.Teacher); !c.Detections && !c.Detector {
		return nil
	}
	if c.Task = cmp.Or(c.Task, target.Boxes); c.Task != target.Boxes || c.Faces || c.About != "" {
		if c.Detector {
			return fmt.Errorf("--teacher: %s is a detector, which teaches only boxes; leave out --task, --faces and --about", location.Redact(c.Teacher))
		}
		return fmt.Errorf("--teacher: %s has a detector's results, which teach only boxes; leave out --task, --faces and --about", location.Redact(c.Teacher))
	}
	return nil
}

// isDetector reports whether a teacher is a detector in ONNX. It reads no other kind of weights, and leaves all errors to planning.
func isDetector(ctx context.Context, teacher string) bool {
	if lookup.Name(teacher) {
		return arch.IsDetector(teacher)
	}
	if _, err := os.Stat(filepath.Join(teacher, "model.onnx")); teacher == "" || err != nil && !strings.EqualFold(filepath.Ext(teacher), ".onnx") {
		return false
	}
	m, err := lookup.Open(ctx, teacher, weights.Options{})
	return err == nil && tasks.Traits(m.Config.Task).Detected
}

func checkLimit(cmd *cobra.Command, flag string, limit float64) error {
	if limit > 0 || limit == 0 && (!cmd.Flags().Changed(flag) || cmd.Flags().Changed("start-from")) { // which lifts the old student's limit
		return nil
	}
	return fmt.Errorf("--%s is %g; it must be above 0, or left out for no limit", flag, limit)
}

func initJob(cmd *cobra.Command, c plan.Config, machines *machineFlags, asJSON bool) error {
	if c.ForCluster && remote.WorkersPack(c) && len(c.Sites) == 0 { // a site's images may be packed only once the teacher has been tried on them
		err := machines.client.use(func(client *api.Client) (err error) {
			c.Packed, err = remoteOf(cmd, client).Pack(cmd.Context(), remote.RunName("pack"), c)
			return err
		})
		if err != nil {
			return err
		}
	}
	if c.ForCluster && c.Faces {
		client, err := machines.client.open()
		if err != nil {
			return err
		}
		defer client.Close()
		there := remoteOf(cmd, client)
		there.PrepareFaces(&c)
		defer there.Release(cmd.Context())
	}
	var made *plan.Result
	var err error
	if create := func(c plan.Config) (*plan.Result, error) { return makeJob(cmd, c) }; remote.InBucket(c.Folder) {
		made, err = remote.MakeInBucket(cmd.Context(), c, create, remoteOf(cmd, nil).Meter)
	} else {
		made, err = create(c)
	}
	if err != nil {
		return err
	}
	w := cmd.OutOrStdout()
	if asJSON {
		defer printFallback(cmd.ErrOrStderr(), made)
		return printJSON(w, made)
	}
	where, next := machines.advice(made, c)
	printMade(w, made, c, where)
	_, err = fmt.Fprintf(w, "\nnext:\n  %s\n", next)
	printFallback(w, made)
	return err
}

// makeJob makes a job's folder, with progress on standard error.
func makeJob(cmd *cobra.Command, c plan.Config) (made *plan.Result, err error) {
	debug.SetGCPercent(25) // most of the heap is what is known of each image, which stays
	// With a small heap, that would be a collection for every few decoded images. This memory counts for the pace, but is never touched.
	defer runtime.KeepAlive(make([]byte, 64<<20))
	if c.Logger, err = quietLogger(cmd); err != nil {
		return nil, err
	}
	if speeds := os.Getenv(plan.SpeedsVariable); speeds != "" {
		if err := json.Unmarshal([]byte(speeds), &c.Speeds); err != nil {
			return nil, config.Usagef("%s: %w", plan.SpeedsVariable, err)
		}
	}
	ctx, stop := interrupt.Context(cmd.Context())
	defer stop()
	messages := cmd.ErrOrStderr()
	c.Version = version.String()
	c.Train = project.ShortRuns(c)
	if c.Notice == nil {
		c.Notice = func(text string) { fmt.Fprintln(messages, text) }
	}
	c.Progress = func(what, unit string) task.Progress { return config.Meter(messages, what, unit) }
	made, err = plan.Make(ctx, c)
	switch {
	case ctx.Err() != nil:
		return nil, errors.New("interrupted; nothing was written")
	case errors.Is(err, usage.Err):
		return nil, config.Usage(err)
	}
	return made, err
}

// checkWords splits --classes into names and descriptions, and refuses names that cannot be classes.
func checkWords(c *plan.Config, given bool) (err error) {
	if !given && c.About != "" && (c.Teacher == plan.None || c.Faces || !tasks.Traits(c.Task).Raced) {
		return errors.New("--about requires --classes, or folders of classes and a teacher that reads their names")
	}
	t, err := tasks.Find(c.Task)
	if err != nil {
		return err
	}
	if _, binned := t.(task.Binned); given && binned {
		return errors.New("a number has no classes; leave out --classes, and label some images")
	}
	if strings.Count(c.About, "{}") > 1 {
		return fmt.Errorf("--about is %.80q; a prompt must contain {} exactly once, for the class name", c.About)
	}
	c.Classes = classname.Separate(c.Classes)
	if given && len(c.Classes) < 2 && (!t.Traits().MultiLabel && !t.Traits().Detected && c.Update == nil || len(c.Classes) == 0) {
		return fmt.Errorf("--classes has %s; give two or more, separated by commas, or add --task tags or --task boxes", count(len(c.Classes), "name"))
	}
	for i, class := range c.Classes {
		c.Classes[i] = spelling.Class(class)
	}
	if c.Classes, c.Descriptions, err = classname.Split(c.Classes); err != nil {
		return fmt.Errorf("--classes: %w", err)
	}
	for i, class := range c.Classes {
		if class == "" || strings.Contains(class, "/") || slices.Contains(c.Classes[:i], class) {
			return fmt.Errorf("--classes has %.80q; names must be unique, contain letters and have no slash", class)
		}
	}
	return nil
}
