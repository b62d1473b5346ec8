package command

import (
	"github.com/spf13/cobra"

	"pupil/internal/cli/config"
	"pupil/internal/data/classname"
	"pupil/internal/learn/face"
	"pupil/worker/identity"
)

// identification holds the flags of identify.
type identification struct {
	use
	identity.IdentifyOptions
}

func identifyCommand() *cobra.Command {
	var i identification
	cmd := &cobra.Command{
		Use:   "identify STUDENT IMAGES... --gallery FILE",
		Short: "Match images against the identities in a gallery",
		Long: "Identify compares each image with a gallery created by pupil enroll, and prints the closest identities. An\n" +
			"image is unknown if its cosine similarity to the closest one is below the gallery's threshold. A line ends with\n" +
			"\"not sure\" if the second match is almost as close as the first.\n\n" +
			"With a gallery of faces (pupil enroll --faces), it finds the faces in each photograph and prints a line for each, with\n" +
			"its box as left, top, right and bottom. --json lists them as \"faces\", the largest first. With ffmpeg installed, IMAGES can\n" +
			"then also be video clips or one stream, whose summary says who was seen when.\n\n" +
			"--sort puts each file into the folder of everyone in it, as pupil predict does. A file with only strangers goes to\n" +
			classname.None + ", one without a face to " + classname.Nothing + ", and a match that is not sure to " + classname.Unsure + ".\n\n" +
			imagesHelp,
		Example: "  pupil identify runs/one/student door.jpg --gallery people.gallery\n" +
			"  pupil identify runs/one/student photos/ --gallery people.gallery --top 3 --json\n" +
			"  pupil identify runs/one/student photos/ --gallery people.gallery --sort sorted/ --csv who.csv\n" +
			"  pupil identify runs/one/student door.jpg --gallery people.gallery --threshold 0.8\n" +
			"  pupil identify " + face.SFace + " party.jpg --gallery people.gallery --draw shown/\n" +
			"  pupil identify " + face.SFace + " party.mp4 --gallery people.gallery --video summary",
		Args: atLeast(2, "a student's folder and images"),
		RunE: func(cmd *cobra.Command, args []string) error { return i.run(cmd, args[0], args[1:]) },
	}
	i.flags(cmd)
	f := cmd.Flags()
	f.StringVar(&i.Gallery, "gallery", "", "file or URL of the gallery")
	f.IntVar(&i.Top, "top", 3, "number of identities to print per image")
	f.Float64("threshold", 0, "minimum cosine similarity for a match (default: the gallery's threshold)")
	f.StringVar(&i.Output.CSV, "csv", "", "file to save the answers to, one row per image or face; - prints the table instead of the lines")
	replaceFlag(f, &i.Output.Replace)
	sortFlags(f, &i.Output.Sorting)
	f.StringVar(&i.Output.Draw, "draw", "", "folder or URL to save each photograph with its named faces to, as NAME.identified.jpg")
	videoFlags(f, &i.Output.Video)
	f.Lookup("json").Usage = "print JSON, one object per line"
	return cmd
}

func (i *identification) run(cmd *cobra.Command, from string, args []string) error {
	runner, err := i.start(cmd)
	if err != nil {
		return err
	}
	if i.Top < 1 {
		return config.Usagef("--top is %d; it must be at least 1", i.Top)
	}
	if i.Threshold = given(cmd, "threshold", cmd.Flags().GetFloat64); i.Threshold != nil && !(*i.Threshold >= -1 && *i.Threshold <= 1) {
		return config.Usagef("--threshold is %v; it must be -1 to 1", *i.Threshold)
	}
	i.FaceFlags, i.Output.JSON = changed(cmd, "face-finder", "draw", "video", "fps", "stream-ca", "stream-verify"), i.json
	if err := checkOutputs(cmd, runner, &i.Output, args); err != nil {
		return err
	}
	m, err := openForGallery(cmd, from, i.Gallery)
	if err != nil {
		return err
	}
	return identity.Identify(cmd.Context(), runner, m, args, i.IdentifyOptions)
}
