package command

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
	"pupil/internal/cli/config"
	"pupil/internal/learn/face"
	"pupil/internal/model"
	"pupil/internal/model/gallery"
	"pupil/internal/task"
	"pupil/storage/location"
	"pupil/worker/identity"
)

// enrolment is what the command was asked.
type enrolment struct {
	use
	options identity.EnrollOptions
}

func enrollCommand() *cobra.Command { return enrollBy(1 << 26) }

func enrollBy(portion int) *cobra.Command {
	e := enrolment{options: identity.EnrollOptions{Portion: portion}}
	cmd := &cobra.Command{
		Use:   "enroll STUDENT IMAGES... --gallery FILE",
		Short: "Add known identities to a gallery for pupil identify",
		Long: "Enroll adds the features of images to a gallery, and creates the gallery if needed. An image's identity is\n" +
			"--name, or else the name of its folder. Images that are already in the gallery are skipped. The gallery follows\n" +
			"the folders: enroll them again after you rename one, or move, overwrite or delete images. A folder with a name\n" +
			"such as unknown or others holds strangers.\n\n" +
			"Enroll then calibrates the threshold for unknown images, so that at most the fraction --false-accept of\n" +
			"strangers' images is accepted. Calibration requires identities that the student was not trained on: either the\n" +
			"gallery's own, or --strangers. Without them, a conservative threshold is used. The gallery stores the strangers'\n" +
			"features and recalibrates whenever it changes.\n\n" +
			"With a face network or --faces, enroll finds and aligns the face in each photograph, and reports those with no\n" +
			"face, with several, or with someone else's. The gallery remembers this, and keeps its face finder. Without\n" +
			"--strangers, the threshold is estimated from the gallery's people. A good model to start with is SFace (Apache-2.0),\n" +
			face.SFace + ".\n\n" +
			imagesHelp,
		Example: "  pupil enroll runs/one/student people/ --gallery people.gallery       # people/anna/1.jpg, ...\n" +
			"  pupil enroll runs/one/student people/anna people/bert --gallery people.gallery\n" +
			"  pupil enroll runs/one/student people/ --gallery people.gallery --strangers others/\n" +
			"  pupil enroll runs/one/student new/*.jpg --name bert --gallery people.gallery\n" +
			"  pupil enroll " + face.SFace + " people/ --gallery people.gallery\n" +
			"  pupil enroll s3://models/student s3://bucket/people --gallery s3://bucket/people.gallery --false-accept 0.001",
		Args: atLeast(2, "a student's folder and images"),
		RunE: func(cmd *cobra.Command, args []string) error { return e.run(cmd, args[0], args[1:]) },
	}
	e.flags(cmd)
	f := cmd.Flags()
	f.StringVar(&e.options.Gallery, "gallery", "", "file or URL of the gallery")
	f.StringVar(&e.options.Name, "name", "", "identity of all the images (default: the name of each image's folder)")
	f.StringArrayVar(&e.options.Strangers, "strangers", nil, "images for calibrating the threshold, of identities in neither the gallery nor the training data;\n"+
		"use 100 or more, of many identities (repeatable)")
	f.Float64Var(&e.options.FalseAccept, "false-accept", 0.01, "fraction of unknown images that may be wrongly identified")
	f.BoolVar(&e.options.KeepMissing, "keep-missing", false, "keep the entries of images that were deleted from the folders")
	return cmd
}

func (e *enrolment) run(cmd *cobra.Command, from string, args []string) error {
	r, err := e.start(cmd)
	if err != nil {
		return err
	}
	if o := e.options; !(o.FalseAccept >= 0 && o.FalseAccept < 1) {
		return config.Usagef("--false-accept is %v; it must be at least 0 and less than 1", o.FalseAccept)
	}
	m, err := openForGallery(cmd, from, e.options.Gallery)
	if err != nil {
		return err
	}
	s, err := identity.Enroll(cmd.Context(), r, m, args, e.options)
	if err != nil {
		return err
	}
	return (*enrolled)(s).print(cmd, e.json)
}

type enrolled identity.Enrolled

func (s *enrolled) print(cmd *cobra.Command, asJSON bool) error {
	out := cmd.OutOrStdout()
	s.doubt(cmd.ErrOrStderr())
	if asJSON {
		s.warn(cmd.ErrOrStderr())
		return json.NewEncoder(out).Encode(s)
	}
	s.warn(out)
	present := ""
	if s.Present > 0 {
		present = fmt.Sprintf(", %d already enrolled", s.Present)
	}
	if len(s.Removed) > 0 {
		present += fmt.Sprintf(", %d removed", len(s.Removed))
	}
	fmt.Fprintf(out, "%s: %s added%s%s; %d of %s in all\n", s.Gallery, plural.Count(s.Added, "image"), present,
		skippedText(s.Skipped), s.Entries, plural.Count(s.Identities, "identity"))
	t := s.Threshold
	if t == nil && s.Faces {
		_, err := fmt.Fprintln(out, "no threshold for unknown faces yet: it requires a second photograph, or enough --strangers")
		return err
	}
	if t == nil {
		_, err := fmt.Fprintln(out, "no threshold for unknown images yet: it requires images of at least two identities, or enough --strangers")
		return err
	}
	fmt.Fprintf(out, "threshold: cosine %.4f, %s\n", t.Cosine, measurement(t))
	if t.Known > 0 {
		fmt.Fprintf(out, "at this threshold, %.1f%% of the %s that share their identity with another are recognised\n", 100*t.Accepted, plural.Count(t.Known, "image"))
	}
	if s.Seen != nil && *s.Seen > 0 {
		fmt.Fprintf(out, "the student was trained on %d of these images, so expect a lower rate on new ones\n", *s.Seen)
	}
	return nil
}

// openForGallery is openExtractor for a command that requires --gallery.
func openForGallery(cmd *cobra.Command, from, gallery string) (*model.Model, error) {
	if gallery == "" {
		return nil, config.Usagef("--gallery is required; give the gallery's file")
	}
	return openExtractor(cmd, from)
}

// doubt lists the entries that were removed, and what the user should look at.
func (s *enrolled) doubt(w io.Writer) {
	for _, r := range s.Removed {
		fmt.Fprintln(w, r)
	}
	if len(s.Missing) > 0 {
		fmt.Fprintln(w, "note: still enrolled, but no longer in the folders: "+plain.Text(task.Some(s.Missing, 10)))
	}
	for _, d := range s.Doubts {
		fmt.Fprintln(w, d)
	}
	for _, name := range s.Absent {
		fmt.Fprintf(w, "warning: %s is not enrolled: all of the photographs were left out\n", plain.Text(name))
	}
	if len(s.Missing) > 0 || slices.ContainsFunc(s.Doubts, identity.Doubt.Enrolled) {
		fmt.Fprintf(w, "to take a wrong photograph out again, run pupil gallery %s --remove PHOTOGRAPH\n", location.Redact(s.Gallery))
	}
	for _, pair := range s.Doubles {
		fmt.Fprintf(w, "warning: %s and %s seem to be the same person; if so, put their photographs in one folder and enroll again\n", plain.Text(pair[0]), plain.Text(pair[1]))
	}
	if s.Fault != "" {
		fmt.Fprintln(w, "warning: "+s.Fault)
	}
}

// warn says why a threshold is cautious, and what to do.
func (s *enrolled) warn(w io.Writer) {
	t := s.Threshold
	if t == nil || !t.Cautious {
		return
	}
	why := "the student may have been trained on the gallery's identities"
	if t.Measured > 0 {
		why = "there are too few identities and images to measure it"
	}
	if s.Trained {
		why = "the student was trained on identities in this gallery, and distinguishes them better than it does strangers"
	}
	fmt.Fprintf(w, "warning: the false accept rate is unknown: %s.\n", why)
	fmt.Fprintf(w, "The threshold is conservative, so more images of known identities will be reported as unknown. To calibrate it, enroll again with\n"+
		"--strangers FOLDER: %d images or more, of identities that the student never saw.\n", gallery.Needed(t.FalseAccept))
}

// measurement says what is known of the strangers that pass a threshold.
func measurement(t *gallery.Threshold) string {
	if t.Estimated {
		return fmt.Sprintf("estimated from the gallery's people; to measure it, add --strangers with %d or more other faces", gallery.Needed(t.FalseAccept))
	}
	if t.Measured == 0 {
		return "conservative, not calibrated on strangers"
	}
	text := fmt.Sprintf("reached by %d of %s of identities that the student never saw", t.Passed, plural.Count(t.Measured, "image"))
	if needed := gallery.Needed(t.FalseAccept); t.Measured < needed {
		return fmt.Sprintf("%s; measuring the rate requires %d, which you can add with --strangers", text, needed)
	}
	if t.Cautious {
		return text + "; measuring the rate requires more identities, which you can add with --strangers"
	}
	return fmt.Sprintf("%s (%.2g%%)", text, 100*float64(t.Passed)/float64(t.Measured))
}
