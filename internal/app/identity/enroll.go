// Package identity keeps galleries of known identities, and matches images against them. It is what worker enroll, gallery and identify do.
package identity

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"pupil/internal/app/inference"
	"pupil/internal/base/plural"
	"pupil/internal/base/usage"
	"pupil/internal/learn/face"
	"pupil/storage"
	"pupil/worker/student"
	"pupil/worker/student/gallery"
	"pupil/worker/student/images"
)

// EnrollOptions are the user's choices for an enrolment.
type EnrollOptions struct {
	Gallery     string   // file or URL
	Name        string   // the identity of all images; "": their labels or folders
	Strangers   []string // images of other identities
	FalseAccept float64  // share of strangers' images that may pass the threshold
	Portion     int      // feature values that wait in memory to be written

	Faces      *bool  // enrol the face in each photograph; nil: as the gallery or the student says
	FaceFinder string // file or URL; "": the default
}

// Enrolled is what an enrolment did, as --json prints it.
type Enrolled struct {
	Gallery    string             `json:"gallery"`
	Added      int                `json:"added"`
	Present    int                `json:"present"` // images that were in it already
	Skipped    int                `json:"skipped"` // images that cannot be decoded
	Cached     int                `json:"cached"`  // images that came from the feature cache
	Entries    int                `json:"entries"`
	Identities int                `json:"identities"`
	Threshold  *gallery.Threshold `json:"threshold"`
	Seen       *int               `json:"seen"` // images that the student was trained on; null: not known

	Faces  bool     `json:"faces,omitempty"`  // the gallery is of faces
	Doubts []Doubt  `json:"doubts,omitempty"` // about photographs
	Absent []string `json:"absent,omitempty"` // identities that are not in the gallery, since none of their photographs has a face

	Trained bool `json:"-"` // the student is known to have been trained on identities of the gallery
}

// enrolment is one call of Enroll.
type enrolment struct {
	EnrollOptions
	runner *inference.Runner

	faces  *gallery.Faces // nil: the entries are of whole images
	search *face.Search   // likewise
	groups []group        // which wait until all portraits are in the gallery
}

// Enroll adds the images that the inputs name to the gallery, which it creates if needed.
func Enroll(ctx context.Context, r *inference.Runner, m *student.Model, inputs []string, o EnrollOptions) (*Enrolled, error) {
	s := &Enrolled{Gallery: o.Gallery}
	return s, (&enrolment{EnrollOptions: o, runner: r}).run(ctx, m, inputs, s)
}

func (e *enrolment) run(ctx context.Context, m *student.Model, args []string, s *Enrolled) error {
	b, key, err := inference.OpenObject(ctx, e.Gallery)
	if err != nil {
		return err
	}
	before, err := e.runner.LoadGallery(ctx, b, key, m)
	if err != nil && !errors.Is(err, storage.ErrNotFound) {
		return err // before the images are computed
	}
	if err := e.runner.FollowHead(ctx, m); err != nil {
		return err
	}
	if err := e.chooseFaces(ctx, m, before); err != nil {
		return err
	}
	s.Faces = e.faces != nil
	set, err := e.identities(ctx, args)
	if err != nil {
		return err
	}
	defer set.Close() // temporary files only
	past, err := m.Exposure(ctx, inference.Published(m))
	if err != nil {
		return err
	}
	others, err := e.others(ctx, m, past)
	if err != nil {
		return err
	}
	return e.compute(ctx, m, set, s, func(features student.Features, last bool) error {
		s.count(past.Training, features.Sums)
		return patiently(ctx, e.runner.Say, func() error {
			return gallery.Update(ctx, b, key, m.Digest, features.Width, holder(), func(g *gallery.Gallery) error {
				s.review(g, past, features.Sums)
				if err := e.add(g, features, set.Classes, last, s); err != nil {
					return err
				}
				err := s.calibrate(g, past, others, e.FalseAccept)
				if err == nil && last && s.Faces {
					s.suspect(g)
				}
				return err
			})
		})
	})
}

// compute hands write the features of the images, a portion at a time.
func (e *enrolment) compute(ctx context.Context, m *student.Model, set *images.Set, s *Enrolled, write func(f student.Features, last bool) error) (err error) {
	features := student.Features{Width: m.Network.Features()}
	room := e.Portion + features.Width
	if set.Count >= 0 {
		room = min(room, set.Count*features.Width)
	}
	features.Values = make([]float32, 0, room)
	if s.Skipped, err = e.runner.Stream(ctx, m, set, student.StreamConfig{Faces: e.search}, func(r student.Result) error {
		if s.Faces {
			name, err := e.identityOf(r.Name, r.Label, set.Classes)
			if err != nil || !e.portrait(r, name, s) {
				return err
			}
		}
		r.Logits = nil
		features.Add(r)
		if len(features.Values) < e.Portion {
			return nil
		}
		err := write(features, false)
		features = student.Features{Width: features.Width, Values: features.Values[:0]}
		return err
	}); err != nil {
		if s.Added > 0 {
			return fmt.Errorf("%w; the %s before it %s in the gallery", err, plural.Count(s.Added, "image"), plural.Word(s.Added, "is", "are"))
		}
		return err
	}
	s.Cached = e.runner.Cached
	switch pending := len(features.Labels) + len(e.groups); {
	case pending+s.Added+s.Present == 0 && len(s.Doubts) > 0:
		return usage.Errorf("no face was found in %s, such as %s; nothing was enrolled", plural.Count(len(s.Doubts), "photograph"), s.Doubts[0].Image)
	case pending > 0 || s.Added+s.Present == 0 || s.Faces:
		return write(features, true)
	}
	return nil
}

// identities finds the images, whose classes are their identities unless --name gives one.
func (e *enrolment) identities(ctx context.Context, args []string) (*images.Set, error) {
	if e.Name != "" {
		return e.runner.OpenImages(ctx, args, e.runner.Labels, inference.EveryImage(false))
	}
	found, printed, err := e.runner.OpenLabelled(ctx, args, e.runner.Labels, images.Options{}) // anna/ may have beach_1.jpg and party_1.jpg
	if err != nil {
		return nil, err
	}
	set, err := found.ByFolder()
	if err != nil {
		err = usage.Errorf("the images have no identities: %w. Put each identity in its own folder, or use --name or --labels", err)
	} else if names := found.Portraits(ctx); names != nil && e.runner.Labels.From == "" {
		err = usage.Errorf("all images would be one identity, %q, but they have %d different names, such as %q and %q; "+
			"use --labels names to make each name an identity, or --name if they really are one", set.Classes[0], len(names), names[0], names[1])
	} else if !printed {
		err = e.runner.PrintClasses(ctx, set)
	}
	if err == nil && set.Count >= 0 {
		set, err = e.runner.OnlyLabelled(ctx, set)
	}
	if err != nil {
		return nil, errors.Join(err, found.Close())
	}
	return set, nil
}

// patiently repeats an edit while another process holds the gallery's lock, for longer than a million entries take to be written.
func patiently(ctx context.Context, say func(string), do func() error) error {
	const attempts, printed, pause = 1200, 40, 250 * time.Millisecond
	again := time.NewTicker(pause)
	defer again.Stop()
	for n := 1; ; n++ {
		err := do()
		if n == attempts || !errors.Is(err, gallery.ErrLocked) {
			return err
		}
		if n == printed {
			say("waiting: " + err.Error())
		}
		select {
		case <-again.C:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// identityOf is that of an image with some label.
func (e *enrolment) identityOf(image string, label int, classes []string) (string, error) {
	name := cmp.Or(e.Name, inference.ClassName(classes, label))
	if name == "" {
		return "", usage.Errorf("%s has no identity; put each identity in its own folder, or use --name", image)
	}
	return name, nil
}

// add puts features into the gallery, and after the last ones a face of each group.
func (e *enrolment) add(g *gallery.Gallery, features student.Features, classes []string, last bool, s *Enrolled) error {
	if err := e.mark(g); err != nil {
		return err
	}
	for i, image := range features.Names {
		name, err := e.identityOf(image, features.Labels[i], classes)
		if err == nil {
			err = s.addOne(g, name, image, features.Row(i))
		}
		if err != nil {
			return err
		}
	}
	if last && len(e.groups) > 0 {
		return e.addGroups(g, s)
	}
	return nil
}

func (s *Enrolled) addOne(g *gallery.Gallery, identity, image string, features []float32) error {
	added, err := g.Add(identity, image, features)
	if added {
		s.Added++
	} else if err == nil {
		s.Present++
	}
	return err
}

// review notes in the gallery whether the student was trained on any of its images. sums are those of the images about to be added.
func (s *Enrolled) review(g *gallery.Gallery, past *student.Exposure, sums []string) {
	s.Trained = s.Trained || slices.ContainsFunc(sums, func(sum string) bool { return past.Saw("", sum) })
	g.Unseen = past.Known() && !s.Trained && (g.Unseen || g.Len() == 0 || past.Outside)
}

// calibrate chooses the threshold.
func (s *Enrolled) calibrate(g *gallery.Gallery, past *student.Exposure, others gallery.Others, falseAccept float64) error {
	people := g.People()
	if slices.ContainsFunc(people, func(name string) bool { return past.Saw(name, "") }) {
		s.Trained, g.Unseen = true, false
	}
	err := g.Choose(falseAccept, others)
	s.Entries, s.Identities, s.Threshold = g.Len(), len(people), g.Threshold
	return err
}

// count adds to Seen the images that the student was trained on, if its training is known.
func (s *Enrolled) count(learned *student.Training, sums []string) {
	if learned != nil {
		seen := learned.Images.Count(sums)
		if s.Seen != nil {
			seen += *s.Seen
		}
		s.Seen = &seen
	}
}
