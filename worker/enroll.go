package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"pupil/internal/base/plural"
	"pupil/internal/cli/config"
	"pupil/storage"
	"pupil/worker/student"
	"pupil/worker/student/gallery"
	"pupil/worker/student/images"
)

// enrolment is what the command was asked.
type enrolment struct {
	use
	gallery, name string
	strangers     []string
	falseAccept   float64
	portion       int // values that wait in memory to be written
}

func enrollCommand() *cobra.Command { return enrollBy(1 << 26) }

func enrollBy(portion int) *cobra.Command {
	e := enrolment{portion: portion}
	cmd := &cobra.Command{
		Use:   "enroll STUDENT IMAGES... --gallery FILE",
		Short: "Add known identities to a gallery for worker identify",
		Long: "Enroll adds the features of images to a gallery, and creates the gallery if needed. An image's identity is\n" +
			"--name, or else the name of its folder. Images that are already in the gallery are skipped.\n\n" +
			"Enroll then calibrates the threshold for unknown images, so that at most the fraction --false-accept of\n" +
			"strangers' images is accepted. Calibration requires identities that the student was not trained on: either the\n" +
			"gallery's own, or --strangers. Without them, a conservative threshold is used. The gallery stores the strangers'\n" +
			"features and recalibrates whenever it changes.\n\n" +
			imagesHelp,
		Example: "  worker enroll runs/one/student people/ --gallery people.gallery       # people/anna/1.jpg, ...\n" +
			"  worker enroll runs/one/student people/anna people/bert --gallery people.gallery\n" +
			"  worker enroll runs/one/student people/ --gallery people.gallery --strangers others/\n" +
			"  worker enroll runs/one/student new/*.jpg --name bert --gallery people.gallery\n" +
			"  worker enroll s3://models/student s3://bucket/people --gallery s3://bucket/people.gallery --false-accept 0.001",
		Args: atLeast(2, "a student's folder and images"),
		RunE: func(cmd *cobra.Command, args []string) error { return e.run(cmd, args[0], args[1:]) },
	}
	e.flags(cmd)
	f := cmd.Flags()
	f.StringVar(&e.gallery, "gallery", "", "file or URL of the gallery")
	f.StringVar(&e.name, "name", "", "identity of all the images (default: the name of each image's folder)")
	f.StringArrayVar(&e.strangers, "strangers", nil, "images for calibrating the threshold, of identities in neither the gallery nor the training data;\n"+
		"use 100 or more, of many identities (repeatable)")
	f.Float64Var(&e.falseAccept, "false-accept", 0.01, "fraction of unknown images that may be wrongly identified")
	return cmd
}

// enrolled is the summary that --json prints.
type enrolled struct {
	Gallery    string             `json:"gallery"`
	Added      int                `json:"added"`
	Present    int                `json:"present"` // images that were in it already
	Skipped    int                `json:"skipped"` // images that cannot be decoded
	Cached     int                `json:"cached"`  // images that came from the feature cache
	Entries    int                `json:"entries"`
	Identities int                `json:"identities"`
	Threshold  *gallery.Threshold `json:"threshold"`
	Seen       *int               `json:"seen"` // images that the student was trained on; null: not known

	trained bool // the student is known to have been trained on identities of the gallery
}

func (e *enrolment) run(cmd *cobra.Command, from string, args []string) error {
	if err := e.use.check(); err != nil {
		return err
	}
	if !(e.falseAccept >= 0 && e.falseAccept < 1) {
		return config.Usagef("--false-accept is %v; it must be at least 0 and less than 1", e.falseAccept)
	}
	m, b, key, err := openWithGallery(cmd, from, e.gallery)
	if err != nil {
		return err
	}
	if _, err := loadGallery(cmd, b, key, m); err != nil && !errors.Is(err, storage.ErrNotFound) {
		return err // before the images are computed
	}
	if err := followHead(cmd, m); err != nil {
		return err
	}
	set, err := e.identities(cmd, args)
	if err != nil {
		return err
	}
	defer set.Close() // temporary files only
	past, err := m.Exposure(cmd.Context(), published(m))
	if err != nil {
		return err
	}
	others, err := e.others(cmd, m, past)
	if err != nil {
		return err
	}
	s := enrolled{Gallery: e.gallery}
	features := student.Features{Width: m.Network.Features()}
	room := e.portion + features.Width
	if set.Count >= 0 {
		room = min(room, set.Count*features.Width)
	}
	features.Values = make([]float32, 0, room)
	write := func() error {
		s.count(past.Training, features.Sums)
		err := patiently(cmd, func() error {
			return gallery.Update(cmd.Context(), b, key, m.Digest, features.Width, holder(), func(g *gallery.Gallery) error {
				s.review(g, past, features.Sums)
				if err := s.add(g, features, set.Classes, e); err != nil {
					return err
				}
				return s.calibrate(g, past, others, e.falseAccept)
			})
		})
		features = student.Features{Width: features.Width, Values: features.Values[:0]}
		return err
	}
	if s.Skipped, err = e.stream(cmd, m, set, func(r student.Result) error {
		r.Logits = nil
		features.Add(r)
		if len(features.Values) < e.portion {
			return nil
		}
		return write()
	}); err != nil {
		if s.Added > 0 {
			return fmt.Errorf("%w; the %s before it %s in the gallery", err, plural.Count(s.Added, "image"), plural.Word(s.Added, "is", "are"))
		}
		return err
	}
	if len(features.Labels) > 0 || s.Added+s.Present == 0 {
		if err := write(); err != nil {
			return err
		}
	}
	s.Cached = e.cached
	return s.print(cmd, e.json)
}

// identities finds the images, whose classes are their identities unless --name gives one.
func (e *enrolment) identities(cmd *cobra.Command, args []string) (*images.Set, error) {
	if e.name != "" {
		return openImages(cmd, args, &e.labels, everyImage(false))
	}
	found, printed, err := openLabelled(cmd, args, &e.labels, images.Options{}) // anna/ may have beach_1.jpg and party_1.jpg
	if err != nil {
		return nil, err
	}
	set, err := found.ByFolder()
	if err != nil {
		err = config.Usagef("the images have no identities: %w. Put each identity in its own folder, or use --name or --labels", err)
	} else if names := found.Portraits(cmd.Context()); names != nil && e.labels.From == "" {
		err = config.Usagef("all images would be one identity, %q, but they have %d different names, such as %q and %q; "+
			"use --labels names to make each name an identity, or --name if they really are one", set.Classes[0], len(names), names[0], names[1])
	} else if !printed {
		err = printClasses(cmd, set)
	}
	if err == nil && set.Count >= 0 {
		set, err = onlyLabelled(cmd, set)
	}
	if err != nil {
		return nil, errors.Join(err, found.Close())
	}
	return set, nil
}

// holder names this process as the holder of a lock.
func holder() string {
	return fmt.Sprintf("%s at %s", defaultID(), time.Now().Format(time.RFC3339Nano))
}

// patiently does again what somebody else's lock forbids, for longer than a million entries take to be written, and says what it waits for.
func patiently(cmd *cobra.Command, do func() error) error {
	const attempts, printed, pause = 1200, 40, 250 * time.Millisecond
	again := time.NewTicker(pause)
	defer again.Stop()
	for n := 1; ; n++ {
		err := do()
		if n == attempts || !errors.Is(err, gallery.ErrLocked) {
			return err
		}
		if n == printed {
			fmt.Fprintf(cmd.ErrOrStderr(), "waiting: %v\n", err)
		}
		select {
		case <-again.C:
		case <-cmd.Context().Done():
			return context.Cause(cmd.Context())
		}
	}
}

// add puts features into the gallery, and calibrates it.
func (s *enrolled) add(g *gallery.Gallery, features student.Features, classes []string, e *enrolment) error {
	for i, image := range features.Names {
		identity := e.name
		if identity == "" {
			identity = className(classes, features.Labels[i])
		}
		if identity == "" {
			return config.Usagef("%s has no identity; put each identity in its own folder, or use --name", image)
		}
		added, err := g.Add(identity, image, features.Row(i))
		if err != nil {
			return err
		}
		if added {
			s.Added++
		} else {
			s.Present++
		}
	}
	return nil
}

// review notes in a gallery whether the student saw any of its images, before those with some sums are added.
func (s *enrolled) review(g *gallery.Gallery, past *student.Exposure, sums []string) {
	s.trained = s.trained || slices.ContainsFunc(sums, func(sum string) bool { return past.Saw("", sum) })
	g.Unseen = past.Known() && !s.trained && (g.Unseen || g.Len() == 0 || past.Outside)
}

// calibrate chooses the threshold.
func (s *enrolled) calibrate(g *gallery.Gallery, past *student.Exposure, others gallery.Others, falseAccept float64) error {
	people := g.People()
	if slices.ContainsFunc(people, func(name string) bool { return past.Saw(name, "") }) {
		s.trained, g.Unseen = true, false
	}
	err := g.Choose(falseAccept, others)
	s.Entries, s.Identities, s.Threshold = g.Len(), len(people), g.Threshold
	return err
}

// count adds those of the given images that the student was trained on, if that is known.
func (s *enrolled) count(learned *student.Training, sums []string) {
	if learned != nil {
		seen := learned.Images.Count(sums)
		if s.Seen != nil {
			seen += *s.Seen
		}
		s.Seen = &seen
	}
}

func (s *enrolled) print(cmd *cobra.Command, asJSON bool) error {
	out := cmd.OutOrStdout()
	if asJSON {
		s.warn(cmd.ErrOrStderr())
		return json.NewEncoder(out).Encode(s)
	}
	s.warn(out)
	present := ""
	if s.Present > 0 {
		present = fmt.Sprintf(", %d already enrolled", s.Present)
	}
	fmt.Fprintf(out, "%s: %s added%s%s; %d of %s in all\n", s.Gallery, plural.Count(s.Added, "image"), present,
		skippedText(s.Skipped), s.Entries, plural.Count(s.Identities, "identity"))
	t := s.Threshold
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

// openWithGallery opens a student, and the place of a gallery.
func openWithGallery(cmd *cobra.Command, from, place string) (*student.Model, storage.Bucket, string, error) {
	if place == "" {
		return nil, nil, "", config.Usagef("--gallery is required; give the gallery's file")
	}
	m, err := openExtractor(cmd, from)
	if err != nil {
		return nil, nil, "", err
	}
	b, key, err := openObject(cmd, place)
	return m, b, key, err
}
