package plan

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	"pupil/internal/base/usage"
	"pupil/internal/data/classname"
	"pupil/internal/data/dataset"
	"pupil/internal/data/intake"
	"pupil/internal/data/partition"
	"pupil/internal/data/source"
	"pupil/internal/learn/facecrop"
	"pupil/internal/task"
	"pupil/internal/task/tasks"
	"pupil/internal/zoo/stock"
	"pupil/storage/npy"
)

// openLabelled finds the user's images and says what it understood. Of the other splits it keeps those that can measure the first.
func (v *surveyor) openLabelled(ctx context.Context) (dataset.Parts, error) {
	o := source.Options{Task: v.Task, Labels: v.Labels, Columns: v.Columns, Assume: v.Assume, Named: (v.Classes != nil || v.Detector) && v.Update == nil}
	if v.Detections {
		o.Named, o.Detections = true, v.Teacher
	}
	parts, err := v.openImages(ctx, v.Pictures, o)
	if v.Classes != nil && errors.Is(err, source.ErrNotClasses) { // folders that --classes does not name give no labels anyway
		o.Labels = source.Folders
		parts, err = v.openImages(ctx, v.Pictures, o)
	}
	if v.Shrink != 0 && v.Labels == "" && errors.Is(err, usage.Err) { // such a job needs no labels, so any folders will do
		o.Labels = source.None
		parts, err = v.openImages(ctx, v.Pictures, o)
	}
	if err != nil {
		return nil, err
	}
	if !v.sample { // else the executor has described all the images
		for _, line := range parts.Describe() {
			v.explain(line)
		}
	}
	if at := slices.IndexFunc(parts[0].Classes, classname.Unlabelled); at >= 0 && tasks.Traits(parts[0].Task).ByClass {
		v.explain(fmt.Sprintf("  %s is not a class: its images are unlabelled", parts[0].Classes[at]))
	}
	v.warnOtherFiles(parts[0])
	v.reportGroups(parts)
	useful := dataset.Parts{parts[0]}
	for _, s := range parts[1:] {
		v.warnOtherFiles(s)
		all := len(s.Images)
		if s.Images = slices.DeleteFunc(s.Images, v.ownAnswer); len(s.Images) < all {
			v.warn("left out of %s: %s", s.Split, predictedLabels(all-len(s.Images)))
		}
		if len(s.Images) == 0 && all > 0 {
			continue
		}
		if partition.Measures(s, parts[0]) {
			useful = append(useful, s)
		} else {
			v.warn("%s is left out, because it has no labels to evaluate with; to train on it, pass its folder to --unlabelled", s.Split)
		}
	}
	return useful, nil
}

// openUnlabelled finds the images of --unlabelled, whatever folders they are in.
func (v *surveyor) openUnlabelled(ctx context.Context) (*dataset.Source, error) {
	s, err := v.openPlain(ctx, v.Unlabelled)
	if err != nil {
		return nil, fmt.Errorf("--unlabelled: %w", err)
	}
	partition.Added(s)
	v.warnOtherFiles(s)
	return s, nil
}

// openPlain finds the images of a place, and reads no labels.
func (v *surveyor) openPlain(ctx context.Context, place string) (*dataset.Source, error) {
	parts, err := v.openImages(ctx, place, source.Options{Labels: source.None})
	if err != nil {
		return nil, err
	}
	for _, text := range parts[0].Notes {
		v.notice("note: " + text)
	}
	return parts[0], nil
}

// openCopies returns the executor's copies of the images, or of their faces. If the executor makes none, it returns nil and calls direct to open the images themselves.
func (v *surveyor) openCopies(ctx context.Context, faces *facecrop.Cropper, direct func() error) (dataset.Parts, error) {
	parts, uncopied := v.executor.copyImages(ctx, v.Config, faces)
	if parts != nil {
		v.admit(parts)
		return parts, v.checkCopiedGroups(parts)
	} else if ctx.Err() != nil {
		return nil, cmp.Or(uncopied, ctx.Err())
	}
	err := direct()
	if uncopied != nil && err != nil {
		return nil, fmt.Errorf("the workers cannot copy the images: %w\nnor can this machine read them: %w", uncopied, err)
	} else if uncopied != nil {
		v.notice(fmt.Sprintf("this machine reads the images itself, because the workers cannot copy them: %v", uncopied))
	}
	return nil, err
}

// openImages finds the images of a place, which are read no larger than they are packed.
func (v *surveyor) openImages(ctx context.Context, place string, o source.Options) (dataset.Parts, error) {
	var bar task.Progress // only where there are clips
	if v.Progress != nil {
		o.Progress = func(done, total int) {
			if bar == nil {
				bar = v.Progress("decoding", "clips")
			}
			bar.Set(done, total)
		}
	}
	parts, err := tasks.Read(ctx, intake.At(place, o))
	if err == nil && o.Columns.Label == "" && partition.LabelledByGroups(parts, v.Groups) {
		v.sources, o.Labels = append(v.sources, parts...), source.Folders
		parts, err = tasks.Read(ctx, intake.At(place, o))
	}
	if bar != nil {
		bar.Close()
	}
	if err != nil {
		return nil, usage.Mark(err)
	}
	if err = v.findGroups(ctx, parts, place == v.Pictures); err == nil {
		err = v.glance(ctx, parts[0])
	}
	v.admit(parts)
	return parts, err
}

// admit makes some sources part of the job's input.
func (v *surveyor) admit(parts dataset.Parts) {
	v.measureTargets(parts[0].Task, targetsOf(parts[0]))
	for _, s := range parts {
		v.list(s)
		if v.Update == nil && !v.Faces && !v.Detections { // an update first looks for the files that it knows, and faces and results need all pixels
			s.Smaller(v.packedSide())
		}
	}
	v.sources = append(v.sources, parts...)
}

// separate takes the images without a label out of a source; see partition.Separate.
func (v *surveyor) separate(s *dataset.Source) ([]dataset.Image, error) {
	unlabelled, dropped, err := partition.Separate(s, v.Classes, (v.Unlabelled != "" || len(v.Sites) > 0) && !v.replaces)
	if len(dropped) > 0 && v.traits().MultiLabel {
		v.warn("tags that are not in --classes are not learned: %s", some(dropped))
	} else if len(dropped) > 0 && v.traits().Located {
		v.warn("the annotations of classes that are not in --classes are not learned: %s", some(dropped))
	} else if len(dropped) > 0 {
		v.warn("images in folders that are not in --classes count as unlabelled: %s", some(dropped))
	}
	return unlabelled, err
}

// prompt is the text around the names of --classes.
func (v *surveyor) prompt() string {
	if v.Classes == nil {
		return ""
	}
	return stock.Prompt(v.About)
}

// Listing returns a digest of the names, labels and stamps of the images that Make would read, and of a file of their features or boxes. It decodes no image.
func Listing(ctx context.Context, c Config) (string, error) {
	c.Notice, c.Detail = func(string) {}, nil
	v := &surveyor{planner: newPlanner(c, "", newLocalMachine), survey: &survey{}, listsOnly: true}
	defer v.close()
	if c.Update != nil {
		err := v.findParent(ctx)
		if err == nil {
			_, _, err = v.openUpdate(ctx)
		}
		return v.listing, err
	}
	if c.Detections {
		_, _, _, err := v.openDetected(ctx)
		return v.listing, err
	}
	if c.Faces {
		_, err := v.openPhotographs(ctx)
		return v.listing, err
	}
	parts, err := v.openLabelled(ctx)
	if err == nil && c.Unlabelled != "" {
		_, err = v.openUnlabelled(ctx)
	}
	if err == nil {
		err = v.addSites(ctx, parts[0], new(dataset.Source))
	}
	if err == nil && npy.Named(c.Teacher) {
		if err = v.openFile(ctx); err == nil {
			v.listFile()
		}
	}
	return v.listing, err
}

// list adds a source to the listing. A sample gets none, since it says too little about the other images.
func (v *surveyor) list(s *dataset.Source) {
	if v.sample {
		return
	}
	h := sha256.New()
	fmt.Fprintf(h, "%s %q %q\n", v.listing, s.Split, s.Classes)
	for _, image := range s.Images {
		if v.detected { // which a job of an earlier release has not
			image.Group = ""
		}
		fmt.Fprintf(h, "%q %d %q %q%s\n", image.Name, image.Label, image.Target, image.Stamp, image.Group)
	}
	v.listing = fmt.Sprintf("%x", h.Sum(nil))
}
