// Package identity keeps galleries of known identities, and matches images against them. It is what pupil enroll, gallery and identify do.
package identity

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"pupil/internal/base/plural"
	"pupil/internal/base/usage"
	"pupil/internal/data/argument"
	"pupil/internal/data/classname"
	"pupil/internal/data/images"
	"pupil/internal/job/learned"
	"pupil/internal/model"
	"pupil/internal/model/gallery"
	"pupil/internal/model/inference"
	"pupil/storage"
)

// EnrollOptions are the user's choices for an enrolment.
type EnrollOptions struct {
	Gallery     string   // file or URL
	Name        string   // the identity of all images; "": their labels or folders
	Strangers   []string // images of other identities
	FalseAccept float64  // share of strangers' images that may pass the threshold
	Portion     int      // feature values that wait in memory to be written
	KeepMissing bool     // entries stay although their files were deleted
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
	Absent []string `json:"absent,omitempty"` // identities that are not in the gallery, since all of their photographs were left out

	Removed []Removal   `json:"removed,omitempty"`
	Missing []string    `json:"missing,omitempty"` // images that stay enrolled although their files are gone
	Doubles [][2]string `json:"doubles,omitempty"` // identities that seem to be one person
	Fault   string      `json:"fault,omitempty"`   // why the threshold will name hardly anybody

	Trained bool `json:"-"` // the student is known to have been trained on identities of the gallery
}

// enrolment is one call of Enroll.
type enrolment struct {
	EnrollOptions
	runner *inference.Runner

	folders  *folders
	groups   map[string][]*group // by identity; they wait until all portraits are in the gallery
	unknown  model.Features      // of the images in folders of strangers
	added    map[entry]bool      // the entries that are new
	rechosen map[entry]bool      // the entries of groups that follow has taken out
}

// Enroll adds the images that the inputs name to the gallery, which it creates if needed, and removes the entries that they supersede.
func Enroll(ctx context.Context, r *inference.Runner, m *model.Model, inputs []string, o EnrollOptions) (*Enrolled, error) {
	s := &Enrolled{Gallery: o.Gallery}
	e := &enrolment{EnrollOptions: o, runner: r, folders: newFolders(inputs), groups: map[string][]*group{}, added: map[entry]bool{}, rechosen: map[entry]bool{}}
	return s, e.run(ctx, m, inputs, s)
}

func (e *enrolment) run(ctx context.Context, m *model.Model, args []string, s *Enrolled) error {
	b, key, err := inference.OpenObject(ctx, e.Gallery)
	if err != nil {
		return err
	}
	before, err := e.runner.LoadGallery(ctx, b, key, m)
	if err != nil && !errors.Is(err, storage.ErrNotFound) {
		return err // before the images are computed
	}
	if before != nil && before.Student != m.Digest {
		return usage.Errorf("%s/%s was made by this network's teacher, and one threshold cannot suit the entries of both; enroll with the teacher, "+
			"or give another --gallery", b.URL(), key)
	}
	if err := e.runner.FollowHead(ctx, m); err != nil {
		return err
	}
	set, err := e.identities(ctx, args)
	if err != nil {
		return err
	}
	defer set.Close() // temporary files only
	if err := e.chooseFaces(ctx, m, before, set); err != nil {
		return err
	}
	s.Faces = e.runner.Search != nil
	past, err := learned.ExposureOf(ctx, m, inference.Published(m))
	if err != nil {
		return err
	}
	others, err := e.others(ctx, m, past)
	if err != nil {
		return err
	}
	return e.compute(ctx, m, set, s, func(features model.Features, last bool) error {
		s.count(past.Training, features.Sums)
		if last {
			others = e.withUnknown(others, past, set.Classes)
		}
		return patiently(ctx, e.runner.Say, func() error {
			return gallery.Update(ctx, b, key, m.Digest, features.Width, holder(), func(g *gallery.Gallery) error {
				s.review(g, past, features.Sums)
				if err := e.add(g, features, set.Classes, last, s); err != nil {
					return err
				}
				err := s.calibrate(g, past, others, e.FalseAccept)
				if err == nil && last {
					e.examine(g, others, s)
				}
				return err
			})
		})
	})
}

// compute hands write the features of the images, a portion at a time.
func (e *enrolment) compute(ctx context.Context, m *model.Model, set *images.Set, s *Enrolled, write func(f model.Features, last bool) error) (err error) {
	features := model.Features{Width: m.Network.Features()}
	e.unknown.Width = features.Width
	room := e.Portion + features.Width
	if set.Count >= 0 {
		room = min(room, set.Count*features.Width)
	}
	features.Values = make([]float32, 0, room)
	if s.Skipped, err = e.runner.Stream(ctx, m, set, model.StreamConfig{}, func(r model.Result) error {
		name, err := e.identityOf(r.Name, r.Label, set.Classes)
		if err != nil {
			return err
		}
		if r.Logits = nil; e.Name == "" && classname.MeansStrangers(name) {
			e.addUnknown(r, s)
			return nil
		}
		if e.folders.see(r, name, features.Width); s.Faces && !e.portrait(r, name, s) {
			return nil
		}
		features.Add(r)
		if len(features.Values) < e.Portion {
			return nil
		}
		err = write(features, false)
		features = model.Features{Width: features.Width, Values: features.Values[:0]}
		return err
	}); err != nil {
		if s.Added > 0 {
			return fmt.Errorf("%w; the %s before it %s in the gallery", err, plural.Count(s.Added, "image"), plural.Word(s.Added, "is", "are"))
		}
		return err
	}
	s.Cached = e.runner.Cached
	if len(features.Labels)+len(e.groups)+len(e.unknown.Labels)+s.Added+s.Present == 0 && len(s.Doubts) > 0 {
		return usage.Errorf("no face was found in %s, such as %s; nothing was enrolled", plural.Count(len(s.Doubts), "photograph"), s.Doubts[0].Image)
	}
	return write(features, true)
}

// identities finds the images, whose classes are their identities unless --name gives one.
func (e *enrolment) identities(ctx context.Context, args []string) (*images.Set, error) {
	if e.Name != "" {
		set, err := e.runner.OpenImages(ctx, args, e.runner.Labels, inference.EveryImage(false))
		if err == nil {
			e.folders.list(set.Listed(ctx))
		}
		return set, err
	}
	found, printed, err := e.runner.OpenLabelled(ctx, args, e.runner.Labels, argument.Options{}) // anna/ may have beach_1.jpg and party_1.jpg
	if err != nil {
		return nil, err
	}
	e.folders.list(found.Listed(ctx))
	set, err := found.ByFolder()
	if err != nil {
		err = usage.Errorf("the images have no identities: %w. Put each identity in its own folder, or use --name or --labels", err)
	} else if names := argument.Portraits(ctx, found); names != nil && e.runner.Labels.From == "" && !classname.MeansStrangers(set.Classes[0]) {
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

// add puts features into the gallery. After the last ones it follows the folders, and adds a face of each group.
func (e *enrolment) add(g *gallery.Gallery, features model.Features, classes []string, last bool, s *Enrolled) error {
	if err := e.mark(g); err != nil {
		return err
	}
	for i, image := range features.Names {
		name, err := e.identityOf(image, features.Labels[i], classes)
		if err == nil {
			err = e.addOne(g, name, image, features.Row(i), s)
		}
		if err != nil {
			return err
		}
	}
	if !last {
		return nil
	}
	e.follow(g, s)
	e.oneName(g, s)
	if len(e.groups) > 0 {
		if err := e.addGroups(g, s); err != nil {
			return err
		}
		e.oneName(g, s)
	}
	if g.Len() == 0 && len(e.unknown.Labels) > 0 {
		return usage.Errorf("all images are in folders of strangers, such as %s; add a folder for each identity, or use --name", e.unknown.Names[0])
	}
	return nil
}

func (e *enrolment) addOne(g *gallery.Gallery, identity, image string, features []float32, s *Enrolled) error {
	added, err := g.Add(identity, image, features)
	if key := (entry{identity, gallery.FingerprintOf(features)}); added && !e.rechosen[key] {
		e.added[key] = true
		s.Added++
	} else if err == nil {
		s.Present++
	}
	return err
}

// review notes in the gallery whether the student was trained on any of its images. sums are those of the images about to be added.
func (s *Enrolled) review(g *gallery.Gallery, past *learned.Exposure, sums []string) {
	s.Trained = s.Trained || slices.ContainsFunc(sums, func(sum string) bool { return past.Saw("", sum) })
	g.Unseen = past.Known() && !s.Trained && (g.Unseen || g.Len() == 0 || past.Outside)
}

// calibrate chooses the threshold.
func (s *Enrolled) calibrate(g *gallery.Gallery, past *learned.Exposure, others gallery.Others, falseAccept float64) error {
	people := g.People()
	if slices.ContainsFunc(people, func(name string) bool { return past.Saw(name, "") }) {
		s.Trained, g.Unseen = true, false
	}
	err := g.Choose(falseAccept, others)
	s.Entries, s.Identities, s.Threshold = g.Len(), len(people), g.Threshold
	return err
}

// count adds to Seen the images that the student was trained on, if its training is known.
func (s *Enrolled) count(learned *learned.Training, sums []string) {
	if learned != nil {
		seen := learned.Images.Count(sums)
		if s.Seen != nil {
			seen += *s.Seen
		}
		s.Seen = &seen
	}
}
