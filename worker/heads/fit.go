// Package heads fits and calibrates the classifier in a model's folder. It is what pupil fit-head and pupil calibrate do.
package heads

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
	"pupil/internal/base/subset"
	"pupil/internal/base/usage"
	"pupil/internal/data/argument"
	"pupil/internal/data/images"
	"pupil/internal/data/target"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/task"
	"pupil/internal/task/tasks"
	"pupil/internal/zoo/hubref"
	"pupil/storage"
)

// FitOptions are the user's choices for a new head.
type FitOptions struct {
	Out     string // a folder for the model with its head, or a file for the head alone; "": next to the model
	Groups  string // see intake.UseGroups
	Replace bool   // even if the present classifier is better, or has classes that the new one lacks
	Command string // for the model's card

	// For classes only:
	Holdout    float64           // see FitConfig
	Probe      model.ProbeConfig // likewise
	ClassFlags []string          // the flags by which the user has changed these two, which other tasks refuse
}

// Fitted is a head that was fitted, and what became of it.
type Fitted struct {
	*Judged
	Task     task.Task
	Names    []string       // of the head's logits
	Features model.Features // of the labelled images
	Skipped  int            // images that could not be decoded
	File     string         // where the head is, or would be
	Kept     bool           // the present classifier is better, and stays
	Lost     []string       // classes that only the present classifier has
}

// fitting is one call of Fit.
type fitting struct {
	FitOptions
	runner *inference.Runner
}

// Fit fits a head to the labelled images that the inputs name, and saves it unless the model has a better classifier.
func Fit(ctx context.Context, r *inference.Runner, m *model.Model, inputs []string, o FitOptions) (*Fitted, error) {
	f := &fitting{o, r}
	r.Sign = true
	place, err := f.place(ctx, m)
	if err != nil {
		return nil, err
	}
	set, printed, err := f.open(ctx, inputs)
	if err != nil {
		return nil, err
	}
	defer set.Close() // temporary files only
	if err := r.FindLargestFace(ctx, m, nil, set); err != nil {
		return nil, err
	}
	out := &Fitted{File: place.name, Names: set.Classes}
	if out.Task, err = tasks.Find(set.Task); err != nil {
		return nil, usage.Mark(err)
	}
	c := FitConfig{Probe: o.Probe, Holdout: o.Holdout, Groups: set.GroupRule(), Threads: r.Threads, Stream: r.Aside()}
	if c.Task, _ = out.Task.(task.Targeted); out.Task.Traits().ByClass {
		err = f.collectClasses(ctx, m, set, printed, out)
	} else {
		err = f.collectTargets(ctx, m, set, c.Task, out)
	}
	if err != nil {
		return nil, err
	}
	if out.Judged, err = FitTo(ctx, m, out.Features, out.Names, c); errors.Is(err, ErrSingle) {
		return nil, usage.Errorf("the images have 1 class, %q: %v; add more, or a second class", out.Names[0], err)
	} else if err != nil {
		return nil, err
	}
	if out.Kept = out.Rival.Better() && !o.Replace && o.Out == ""; !out.Kept {
		if err := f.carryRecalls(ctx, m, out.Judged); err != nil {
			return nil, err
		}
	}
	if out.Head.Faces = r.Faces.Expects(m, nil); !out.Kept && !o.Replace {
		if err := place.checkReplaceable(ctx, out); err != nil {
			return nil, err
		}
	}
	if out.Lost = f.lostClasses(ctx, m, out.Names); out.Kept {
		return out, nil
	}
	if err := place.save(ctx, out.Head); err != nil || !place.described {
		return out, err
	}
	return out, f.describe(ctx, m, place.bucket, out)
}

// carryRecalls holds a new head to the recalls that the model's present classifier has for its classes. Only with Replace may it do without them.
func (f *fitting) carryRecalls(ctx context.Context, m *model.Model, j *Judged) error {
	present, err := m.Present(ctx)
	if err != nil || present == nil {
		return err
	}
	wanted := present.Recalls().Of(j.Head.Classes)
	if len(wanted) == 0 {
		return nil
	}
	flag := "--min-recall " + plain.Text(wanted.String())
	points, err := j.keepRecalls(wanted)
	if err != nil && !f.Replace {
		return usage.Errorf("the model has %s, which a new head cannot keep: %v; give more images, or pass --replace and set the recall again with pupil calibrate", flag, err)
	} else if err != nil {
		f.runner.Say("warning: the new head does not have " + flag + "; set it again with pupil calibrate")
	}
	for _, p := range points {
		f.runner.Say("the head keeps the model's recall: " + p.Text())
	}
	return nil
}

// open finds the images with their labels. Unless the user has named a task it reads classes, or else the labels that are plainly for another task.
func (f *fitting) open(ctx context.Context, inputs []string) (set *images.Set, printed bool, err error) {
	o, labels := argument.Options{GuessNames: true, Groups: &f.Groups}, f.runner.Labels
	set, printed, err = f.runner.OpenLabelled(ctx, inputs, labels, o)
	if other, ok := errors.AsType[*target.OtherError](err); ok && labels.Task == "" {
		o.Task = other.Task
		return f.runner.OpenLabelled(ctx, inputs, labels, o)
	}
	return set, printed, err
}

// collectClasses computes the features of the images that have a class. printed says that the user has seen the classes.
func (f *fitting) collectClasses(ctx context.Context, m *model.Model, set *images.Set, printed bool, out *Fitted) (err error) {
	if len(set.Classes) == 0 {
		return usage.Errorf("the images have no classes; put each class in its own folder, even if there is only one, or use --labels")
	}
	if !printed {
		if err := f.runner.PrintClasses(ctx, set); err != nil {
			return err
		}
	}
	if set, err = f.runner.OnlyLabelled(ctx, set); err != nil {
		return err
	}
	out.Features, out.Skipped, err = f.runner.Collect(ctx, m, set)
	if i := slices.Index(out.Features.Labels, -1); i >= 0 && err == nil {
		return usage.Errorf("%s has no class; put each class into a folder of its own", out.Features.Names[i])
	}
	return err
}

// collectTargets computes the features of the images that have a target, and names the logits. t is nil if the task cannot fit a head to targets.
func (f *fitting) collectTargets(ctx context.Context, m *model.Model, set *images.Set, t task.Targeted, out *Fitted) (err error) {
	if t == nil {
		return usage.Errorf("fit-head does not support the task %s; train a student with pupil init", set.Task)
	}
	if len(f.ClassFlags) > 0 {
		return model.Inapplicable(f.ClassFlags[0], t.Name())
	}
	if out.Features, out.Skipped, err = f.runner.Collect(ctx, m, set.Targeted()); err != nil {
		return err
	}
	labelled := len(out.Features.Targets)
	if labelled < 2 {
		return usage.Errorf("found %s with a label for the task %s, but a head needs two or more; name their table with --labels", plural.Count(labelled, "image"), t.Name())
	}
	if n := set.Count - out.Skipped - labelled; n > 0 && f.runner.Search != nil {
		f.runner.Say("left out: " + plural.Count(n, "image") + " without a label or a face")
	} else if n > 0 {
		f.runner.Say("left out: " + plural.Count(n, "image") + " without a label")
	}
	if scale, ok := t.(task.Binned); ok {
		out.Names = scale.Bins(out.Features.Targets)
	} else if len(out.Names) == 0 {
		return usage.Errorf("no image has a tag; name the table of tags with --labels")
	}
	return usage.Mark(t.Check(out.Names, nil))
}

// lostClasses returns the classes that the model's present classifier has and a new head lacks, and warns of them. A head that shares none
// is meant for something else.
func (f *fitting) lostClasses(ctx context.Context, m *model.Model, classes []string) []string {
	const listed = 8
	present, err := m.Present(ctx)
	if err != nil || present == nil || present.Own() && m.Config.Provenance == nil {
		return nil
	}
	if _, binned := present.Task().(task.Binned); binned {
		return nil
	}
	lost := subset.Without(present.Classes, classes)
	if len(lost) == 0 || len(lost) == len(present.Classes) {
		return nil
	}
	advice := "give images of every class"
	if m.Config.Provenance != nil {
		advice += ", or use pupil update"
	}
	f.runner.Say(fmt.Sprintf("warning: the new head cannot predict %s, which the present classifier can; %s", task.Some(lost, listed), advice))
	return lost
}

// headPlace is where a head goes.
type headPlace struct {
	name string // for the user
	save func(context.Context, *model.Head) error

	bucket storage.Bucket
	key    string

	described bool // the bucket is the folder of the model or of its copy, whose card is about this head
}

// checkReplaceable refuses to write over anything but a head whose answers the new one can give too.
func (p headPlace) checkReplaceable(ctx context.Context, fitted *Fitted) error {
	const largest, listed = 1 << 30, 8
	data, err := storage.ReadAll(ctx, p.bucket, p.key, largest)
	if errors.Is(err, storage.ErrNotFound) || err == nil && len(data) == 0 {
		return nil
	} else if err != nil {
		return err
	}
	old, err := model.DecodeHead(data)
	if err != nil {
		return inference.Irreplaceable("the head", p.name)
	}
	if lost := subset.Without(old.Classes, fitted.Names); len(lost) > 0 && !(old.Binned() && fitted.Head.Binned()) {
		return usage.Errorf("the new head cannot predict %s, which %s can; give images of every class, save it elsewhere with --out, or pass --replace",
			task.Some(lost, listed), p.name)
	}
	return nil
}

// place is next to the model, or the file or folder of --out. It is checked before any image is computed.
func (f *fitting) place(ctx context.Context, m *model.Model) (headPlace, error) {
	b, key, name := m.Folder, model.HeadFile, m.Folder.URL()+"/"+model.HeadFile
	switch {
	case f.Out == "" && hubref.Explicit(m.Folder.URL()):
		return headPlace{}, usage.Errorf("models on the Hugging Face hub are read-only; use --out FOLDER to save a copy with the head")
	case f.Out != "" && f.toFolder(m):
		return f.folder(ctx, m)
	case f.Out != "":
		var err error
		if b, key, err = inference.OpenObject(ctx, f.Out); err != nil {
			return headPlace{}, err
		}
		name = f.Out
	}
	described := key == model.HeadFile && b.URL() == m.Folder.URL() && hasCard(ctx, m)
	return headPlace{name, func(ctx context.Context, h *model.Head) error { return h.Save(ctx, b, key) }, b, key, described}, nil
}

// toFolder reports whether --out names a folder. For the models that the releases open, any other name must stay that of a head's file.
func (f *fitting) toFolder(m *model.Model) bool {
	return inference.IsFolder(f.Out) || os.IsPathSeparator(f.Out[len(f.Out)-1]) || inference.Published(m) && !strings.HasSuffix(f.Out, ".safetensors")
}

func (f *fitting) folder(ctx context.Context, m *model.Model) (headPlace, error) {
	b, err := inference.OpenBucket(ctx, f.Out)
	if err != nil {
		return headPlace{}, usage.Errorf("--out: %w", err)
	}
	plan, err := PlanCopy(ctx, m, b)
	if errors.Is(err, ErrOccupied) {
		return headPlace{}, usage.Errorf("--out: %w", err)
	}
	if err != nil {
		return headPlace{}, err
	}
	return headPlace{strings.TrimRight(f.Out, `/\`) + "/" + model.HeadFile, plan.Write, b, model.HeadFile, true}, nil
}
