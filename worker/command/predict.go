package command

import (
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"pupil/internal/cli/config"
	"pupil/internal/data/classname"
	"pupil/internal/data/video"
	"pupil/internal/learn/confidence"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/worker/predict"
)

// prediction holds the flags of predict and classify.
type prediction struct {
	use
	words   wording
	options predict.Options
}

const sortHelp = "--sort puts each image into a folder for its class, its tags, its kinds of object or its range of numbers, with its\n" +
	"raw file and sidecars. Others go to " + classname.Unsure + ", " + classname.None + " or " + classname.Nothing + ". It makes copies, which share their space\n" +
	"where the disk allows. It replaces nothing, and a second run keeps your corrections. --xmp writes the same names as keywords.\n" +
	"darktable reads them, digiKam if \"Read from sidecar files\" is on, and Lightroom only for raw files.\n\n"

const videoHelp = "With ffmpeg installed, IMAGES can also be video clips, folders with clips, or one stream: a URL, or - for standard\n" +
	"input. A clip's summary looks like the answer for an image, and adds what was seen when; --sort and --xmp go by it.\n" +
	"Whatever appears in any frame counts, and a class such as \"empty\" wins only if nothing else does. Ctrl-C ends a\n" +
	"stream with its summary.\n\n"

func predictCommand() *cobra.Command {
	var p prediction
	cmd := &cobra.Command{
		Use:   "predict STUDENT IMAGES...",
		Short: "Print, save or draw a student's predictions, or sort images by them",
		Long: "Predict prints a student's answer for each image, whatever its task.\n\n" +
			"The answer is the most likely classes, the tags that reach their thresholds, or a number with a range that holds\n" +
			"for 90% of new images. It comes from the head that pupil fit-head saved in the student's folder, or else from its\n" +
			"own classifier. If the images are labelled, it also prints the accuracy, the mAP or the mean error. For a number,\n" +
			"--draw then adds " + predict.PlotFile + ", a plot of predicted against true values.\n\n" +
			"A student for masks gives each class's share of the image, and one for boxes the count of each class; --json adds\n" +
			"the boxes, in pixels of the upright image. With labels, the score is the mIoU or the AP50. These students see the\n" +
			"whole image with its shorter side as in training; use --size if objects look larger or smaller than they did\n" +
			"there. --masks, --yolo and --coco save predictions as labels, to correct in a labelling tool. They never replace\n" +
			"an image or its labels.\n\n" +
			"An image-text model such as SigLIP needs no classifier: name the classes in English with --classes, and\n" +
			"optionally describe them with --prompt. A detector such as OWL-ViT finds the objects that --classes names. Its\n" +
			"scores are not probabilities: a box counts from 0.1, unless you give a --threshold. It looks again in tiles at a\n" +
			"large image whose best box is small.\n\n" +
			"A line ends with \"none of these?\" if the image is unlike the training images, that is, if its novelty score (see\n" +
			"--json) is above 1. This also happens to about 5% of new images of the known classes. Classifiers from older\n" +
			"versions use a probability threshold instead.\n\n" +
			"A warning at the end says if the images as a whole are from another site than the training images, such as another\n" +
			"camera. That takes 30 different images. --keep-unsure then keeps a sample of them for pupil update --site.\n\n" +
			"--explain saves each image with a heat map of the evidence for its answer, or for --explain-class. It does not\n" +
			"support numbers, masks, boxes or vision transformers.\n\n" +
			sortHelp + videoHelp + imagesHelp,
		Example: "  pupil predict runs/one/student cat.jpg\n" +
			"  pupil predict runs/one/student photos/ --top 3 --json\n" +
			"  pupil predict runs/one/student photos/ --csv answers.csv --draw shown/\n" +
			"  pupil predict runs/one/student card/ --sort sorted/ --min-precision 0.98\n" +
			"  pupil predict runs/parts/student photos/ --min-recall defective=0.98\n" +
			"  pupil predict runs/one/student photos/ --xmp\n" +
			"  pupil predict runs/one/student rtsp://camera.lan/stream --fps 1\n" +
			"  pupil predict runs/leaves/student photos/ --json --masks out/ --draw shown/\n" +
			"  pupil predict runs/cells/student photos/ --yolo labels/ --coco predicted.json\n" +
			"  pupil predict runs/one/student photos/ --explain heat/\n" +
			"  pupil predict runs/one/student photos/ --head other-head.safetensors\n" +
			"  pupil predict hf://google/siglip-base-patch16-224 photos/ --classes 'cat,dog,red fox'\n" +
			"  pupil predict hf://google/owlvit-base-patch32 photos/ --classes raccoon --json --yolo guessed/\n" +
			"  cat cat.jpg | pupil predict runs/one/student -",
	}
	cmd.Flags().StringVar(&p.options.CSV, "csv", "", "file to save the predictions to, one row per image; - prints the table instead of the lines")
	cmd.Flags().StringVar(&p.options.Draw, "draw", "", "folder or URL to save each image with its prediction to, as NAME.predicted.jpg")
	replaceFlag(cmd.Flags(), &p.options.Replace)
	labelFlags(cmd.Flags(), &p.options.Saving)
	sortFlags(cmd.Flags(), &p.options.Sorting)
	confidenceFlags(cmd.Flags())
	videoFlags(cmd.Flags(), &p.options.Video)
	cmd.Flags().StringSliceVar(&p.options.Video.Background, "background", nil,
		"classes that mean an empty scene in a video (default: names such as empty, blank or no_animal)")
	return p.command(cmd)
}

func classifyCommand() *cobra.Command {
	p := prediction{options: predict.Options{OnlyClasses: true}}
	return p.command(&cobra.Command{
		Use:     "classify STUDENT IMAGES...",
		Short:   "Classify images and print the probabilities",
		Long:    "Classify is pupil predict for classes only, without video, --csv, --draw, --sort and --xmp. See pupil predict --help.",
		Example: "  worker classify runs/one/student photos/ --top 3 --json",
	})
}

// command adds what predict and classify have in common.
func (p *prediction) command(cmd *cobra.Command) *cobra.Command {
	cmd.Args = atLeast(2, "a student's folder and images")
	cmd.RunE = func(cmd *cobra.Command, args []string) error { return p.run(cmd, args[0], args[1:]) }
	p.flags(cmd)
	p.words.flags(cmd)
	cmd.Flags().StringVar(&p.options.Head, "head", "",
		"file or URL of a head, or own for the student's own classifier (default: "+model.HeadFile+" in the student's folder)")
	cmd.Flags().Int("top", model.DefaultTop, "number of classes to print per image")
	cmd.Flags().Float64("threshold", 0, "mark an image as none of the classes if its top probability is below this; 0: never.\n"+
		"It replaces the novelty score, unless --max-novelty is given too\n"+
		"(default: use the novelty score, or else the classifier's threshold).\n"+
		"For tags: the score at which a tag applies, instead of each tag's own threshold.\n"+
		"For boxes: the score from which a box counts, instead of each class's own threshold")
	cmd.Flags().Float64("max-novelty", 1, "mark an image as none of the classes if its novelty is above this; higher values accept more images")
	priorFlag(cmd.Flags(), &p.options.Prior)
	recallFlag(cmd.Flags(), &p.options.MinRecall)
	teacherShareFlag(cmd.Flags())
	keepFlags(cmd.Flags())
	cmd.Flags().StringVar(&p.options.Explain, "explain", "", "folder or URL to save a heat map of each image to, as NAME.heat.jpg")
	cmd.Flags().StringVar(&p.options.ExplainClass, "explain-class", "", "with --explain, the class or tag to show the evidence for (default: the answer)")
	cmd.Flags().Lookup("json").Usage = "print JSON, one object per line"
	return cmd
}

func priorFlag(f *pflag.FlagSet, name *string) {
	f.StringVar(name, "prior", "", "expect the classes to be as frequent as in the training images (labels), or as at the site of this name\n"+
		"(default: as the student has learned; that of uneven classes finds all equally well)")
}

func recallFlag(f *pflag.FlagSet, to *confidence.Recalls) {
	config.AddMinRecall(f, to, "as the model was trained or calibrated")
}

func teacherShareFlag(f *pflag.FlagSet) {
	f.Float64("teacher-share", 0, "move a cascade's threshold so that its teacher gets this share of images like the held-out ones, 0 to 1\n"+
		"(default: the share that training chose)")
}

func keepFlags(f *pflag.FlagSet) {
	f.String("keep-unsure", "", "folder to keep a sample of the images in if they are from another site, and those that go to a cascade's\n"+
		"teacher, for pupil update")
	f.String("keep-size", inference.DefaultKeepSize, "size at which that folder takes no more images, e.g. 500MB")
}

func keeping(cmd *cobra.Command) inference.Keeping {
	return inference.Keeping{Folder: given(cmd, "keep-unsure", cmd.Flags().GetString), Size: given(cmd, "keep-size", cmd.Flags().GetString)}
}

func labelFlags(f *pflag.FlagSet, l *predict.Saving) {
	f.StringVar(&l.Masks, "masks", "", "folder or URL to save each image's mask to, as NAME.png with a class's index as each pixel, and "+predict.ClassesFile)
	f.StringVar(&l.YOLO, "yolo", "", "folder or URL to save each image's boxes to in YOLO's format, as NAME.txt, and "+predict.ClassesFile)
	f.StringVar(&l.COCO, "coco", "", "file to save all boxes or masks to in COCO's format")
}

func replaceFlag(f *pflag.FlagSet, replace *bool) {
	f.BoolVar(replace, "replace", false, "replace the output file even if it is not an earlier output of this command")
}

func sortFlags(f *pflag.FlagSet, s *predict.Sorting) {
	f.StringVar(&s.Folder, "sort", "", "folder to sort the images into, with a subfolder for each answer")
	f.BoolVar(&s.Copy, "copy", false, "with --sort, copy the images, which is the default")
	f.BoolVar(&s.Link, "link", false, "with --sort, make hard links where possible; editing one in place also changes the original")
	f.BoolVar(&s.Move, "move", false, "with --sort, remove the originals at the end, after comparing them with their copies")
	f.BoolVar(&s.Resort, "resort", false, "with --sort, move sorted images whose answer has changed, except those that you have moved")
	f.BoolVar(&s.XMP, "xmp", false, "add the answers as keywords to XMP sidecars, next to the images or, with --sort, to the sorted ones")
}

func confidenceFlags(f *pflag.FlagSet) {
	f.Float64("min-precision", 0, "mark answers as unsure so that this share of the rest is right, e.g. 0.98, judging by the held-out images")
	f.Float64("min-confidence", 0, "mark answers as unsure below this probability, box score or share of a mask\n"+
		"(default with --sort or --xmp: 0.8 for calibrated classes and tags, 0 for masks and boxes, else 0.5)")
}

func videoFlags(f *pflag.FlagSet, v *predict.Video) {
	f.StringVar(&v.Mode, "video", "", "what to report of a video: frames (and the summary), summary, or skip\n"+
		"(default: frames, but summary for the clips in a folder)")
	f.Float64Var(&v.Rate, "fps", video.Rate, "frames to take from each second of video")
	f.StringVar(&v.Authority, "stream-ca", "", "PEM certificate to trust for a stream over TLS: the camera's own, or its CA's (default: the system's CAs)")
	f.BoolVar(&v.Verify, "stream-verify", true, "verify the certificate of a stream over TLS")
}

func (p *prediction) run(cmd *cobra.Command, from string, args []string) error {
	r, err := p.start(cmd)
	if err != nil {
		return err
	}
	f, o := cmd.Flags(), p.options
	if err := p.words.check(cmd, o.Head); err != nil {
		return err
	}
	o.Name, o.Words, o.JSON = from, p.words.Words, p.json
	o.TeacherShare, o.Keeping = given(cmd, "teacher-share", f.GetFloat64), keeping(cmd)
	o.Top, o.Threshold, o.MaxNovelty = given(cmd, "top", f.GetInt), given(cmd, "threshold", f.GetFloat64), given(cmd, "max-novelty", f.GetFloat64)
	o.Sorting.MinPrecision, o.Sorting.MinConfidence = given(cmd, "min-precision", f.GetFloat64), given(cmd, "min-confidence", f.GetFloat64)
	if err := checkOutputs(cmd, r, &o, args); err != nil {
		return err
	}
	m, err := openStudent(cmd, from)
	if err != nil {
		return err
	}
	return predict.Run(cmd.Context(), r, m, args, o)
}

// checkOutputs completes and validates the options that predict and identify share.
func checkOutputs(cmd *cobra.Command, r *inference.Runner, o *predict.Options, args []string) error {
	if cmd.Flags().Changed("sort") && o.Sorting.Folder == "" {
		return config.Usagef(`--sort is ""; give a local folder, such as sorted/`)
	}
	_, o.Terminal = config.Terminal(r.Out)
	return o.Validate(args, r.Labels.From)
}
