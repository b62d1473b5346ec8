package main

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"pupil/internal/base/plural"
	"pupil/internal/cli/config"
	"pupil/worker/student"
	"pupil/worker/student/gallery"
	"pupil/worker/student/images"
)

// mostStrangers bounds --strangers, whose features the gallery keeps.
const mostStrangers = 10000

// others are the images that help to choose the threshold: those of --strangers, else those that the student's run has held out. There may be none.
func (e *enrolment) others(cmd *cobra.Command, m *student.Model, past *student.Exposure) (gallery.Others, error) {
	if len(e.strangers) > 0 {
		return e.strangerImages(cmd, m, past)
	}
	if past.Training == nil || past.Training.Test == nil {
		return gallery.Others{}, nil
	}
	const enough = 500
	test := past.Training.Test
	held, err := m.Collect(cmd.Context(), images.FromDataset(test, enough), student.StreamConfig{Batch: e.batch, Threads: e.threads, SkipBroken: true})
	o := gallery.Others{Features: held, Names: test.Manifest().Classes}
	// Held-out images are of other identities only if both sides have names to decide by.
	if unseen := past.Unseen(held.Labelled(), o.Names); len(past.Training.Classes) > 0 && len(unseen.Labels) >= gallery.Needed(e.falseAccept) {
		o.Features, o.Unseen = unseen, true
	}
	return o, err
}

// strangerImages are the images of --strangers, without those of identities that the student saw.
func (e *enrolment) strangerImages(cmd *cobra.Command, m *student.Model, past *student.Exposure) (gallery.Others, error) {
	set, err := openImages(cmd, e.strangers, &config.Labels{}, everyImage(false))
	if err != nil {
		return gallery.Others{}, err
	}
	defer set.Close()                             // temporary files only
	if named, err := set.ByFolder(); err == nil { // strangers need no names
		set = named
	}
	all := student.Features{Width: m.Network.Features()}
	if _, err := e.stream(cmd, m, set, func(r student.Result) error {
		r.Logits = nil
		if len(all.Labels) == mostStrangers {
			return config.Usagef("--strangers has more than %d images; give fewer", mostStrangers)
		}
		all.Add(r)
		return nil
	}); err != nil {
		return gallery.Others{}, err
	}
	unseen := past.Unseen(all, set.Classes)
	switch seen := len(all.Labels) - len(unseen.Labels); {
	case len(all.Labels) == 0:
		return gallery.Others{}, config.Usagef("--strangers has no image that can be decoded")
	case seen == len(all.Labels):
		return gallery.Others{}, config.Usagef("--strangers: the student was trained on these images or their identities; use other identities, with one folder each")
	case seen > 0:
		fmt.Fprintf(cmd.ErrOrStderr(), "note: %s of --strangers left out: the student was trained on their identities\n", plural.Count(seen, "image"))
	}
	return gallery.Others{Features: unseen, Names: set.Classes, Unseen: true}, nil
}

// warn says why a threshold is cautious, and what to do.
func (s *enrolled) warn(w io.Writer) {
	t := s.Threshold
	if t == nil || !t.Cautious {
		return
	}
	why := "the student may have been trained on the gallery's identities"
	if s.trained {
		why = "the student was trained on identities in this gallery, and distinguishes them better than it does strangers"
	}
	fmt.Fprintf(w, "warning: the false accept rate is unknown: %s.\n", why)
	fmt.Fprintf(w, "The threshold is conservative, so more images of known identities will be reported as unknown. To calibrate it, enroll again with\n"+
		"--strangers FOLDER: %d images or more, of identities that the student never saw.\n", gallery.Needed(t.FalseAccept))
}

// measurement says what is known of the strangers that pass a threshold.
func measurement(t *gallery.Threshold) string {
	if t.Measured == 0 {
		return "conservative, not calibrated on strangers"
	}
	text := fmt.Sprintf("reached by %d of %s of identities that the student never saw", t.Passed, plural.Count(t.Measured, "image"))
	if needed := gallery.Needed(t.FalseAccept); t.Measured < needed {
		return fmt.Sprintf("%s; measuring the rate requires %d, which you can add with --strangers", text, needed)
	}
	return fmt.Sprintf("%s (%.2g%%)", text, 100*float64(t.Passed)/float64(t.Measured))
}
