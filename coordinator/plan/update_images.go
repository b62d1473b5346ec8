package plan

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"pupil/coordinator/plan/check"
	"pupil/coordinator/plan/lineage"
	"pupil/coordinator/plan/threshold"
	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
	"pupil/internal/base/subset"
	"pupil/internal/base/usage"
	"pupil/internal/data/assume"
	"pupil/internal/data/dataset"
	"pupil/internal/data/partition"
	"pupil/internal/data/source"
	"pupil/internal/data/splitname"
	"pupil/internal/data/target"
	"pupil/internal/task"
	"pupil/internal/task/tasks"
	"pupil/storage/location"
)

// readNewImages surveys the images that join those of the old student.
func (v *surveyor) readNewImages(ctx context.Context) error {
	parts, more, err := v.openUpdate(ctx)
	if err != nil {
		return err
	}
	if err := v.findHeirs(ctx, parts); err != nil {
		return err
	}
	parts, validation := v.takeValidation(parts)
	old, err := v.merge(ctx, parts, more)
	if err != nil {
		return err
	}
	if err := v.checkUpdate(old, parts[0]); err != nil {
		return usage.Mark(err)
	}
	if err := v.readOldAndNew(ctx, old, parts, more); err != nil {
		return err
	}
	if err := v.mergeValidation(ctx, validation, parts[0]); err != nil {
		return err
	}
	return v.holdOutUpdate(ctx, old)
}

// openUpdate finds the images that an update is given: their splits, and more without labels or from sites.
func (v *surveyor) openUpdate(ctx context.Context) (parts dataset.Parts, more *dataset.Source, err error) {
	more = new(dataset.Source)
	copies, err := v.openCopies(ctx, nil, func() (err error) {
		if v.Pictures == "" || !v.Update.Replace && holdsNothing(v.Pictures) {
			parts = dataset.Parts{{Place: location.Redact(cmp.Or(append([]string{v.Pictures}, v.Sites...)...)), Task: v.task}}
		} else if parts, err = v.openLabelled(ctx); err != nil {
			return err
		}
		if v.Unlabelled != "" && !holdsNothing(v.Unlabelled) {
			more, err = v.openUnlabelled(ctx)
		}
		return err
	})
	if parts = append(parts, copies...); err == nil && len(v.sources) > 0 {
		err = v.recogniseClasses(parts)
	}
	if err == nil && len(v.Sites) > 0 {
		err = v.addSites(ctx, &dataset.Source{Task: v.task, Classes: lineage.Extend(v.update.parent.Classes(), parts[0].Classes, false)}, more)
	}
	return parts, more, err
}

// merge removes the images that the old student has already from the given ones, and gives old and new images the same classes.
func (v *surveyor) merge(ctx context.Context, parts dataset.Parts, more *dataset.Source) (*lineage.Merge, error) {
	p, c, replace := v.update.parent, &v.update.changes, v.Update.Replace
	had, given := p.Classes(), slices.Concat(parts[0].Classes, v.Classes)
	classes := lineage.Extend(had, given, replace)
	if v.traits().Noun == "" {
		classes = had
	}
	c.Added = subset.Without(classes, had)
	old, err := lineage.NewMerge(ctx, p, classes, replace)
	if err != nil {
		return nil, fmt.Errorf("read the old images: %w", err)
	}
	v.update.labels = labelsByClass(old.Train, old.Test)
	if v.Groups == None {
		dataset.Parts{old.Train, old.Test}.Ungroup()
	}
	if v.traits().MultiLabel && !replace {
		if assumed := old.AlignTags(had, parts[0].Classes, parts); len(assumed) > 0 {
			v.warn("the old images count as not having the tag %s, since hardly a new one lacks it; if some have it, give them again with it", some(assumed))
		}
	}
	if err := v.alignAnnotations(had, old, parts); err != nil {
		return nil, usage.Mark(err)
	}
	for i, s := range append(slices.Clone(parts), more) {
		measures := i > 0 && s != more
		partition.Relabel(s, classes)
		if !measures || !replace { // a whole new set brings its own test split
			err = v.absorb(ctx, old, s)
		}
		if err != nil {
			return nil, err
		}
		if s.Smaller(v.packedSide()); !measures || !replace {
			c.New += len(s.Images)
		}
	}
	if classes, err = v.settleClasses(old, parts, more); err != nil {
		return nil, err
	}
	c.Added, c.Dropped = subset.Without(classes, had), subset.Without(had, classes)
	if replace && len(parts) > 1 {
		c.Removed = old.Finish() - len(parts[1].Images)
		old.Release()
	} else {
		c.Removed = old.Finish()
	}
	c.Removed, c.Relabelled, c.Known, c.Old = max(0, c.Removed), old.Relabelled, old.Known, len(old.Train.Images)+len(old.Test.Images)
	v.update.grown = mostlyNew(classes, slices.Concat(c.Added, p.Heirs.Merged(p.OwnClasses())), v.update.labels, labelsByClass(append(dataset.Parts{old.Train, old.Test}, parts...)...))
	t, _ := tasks.Find(v.Task) // findParent has checked the name
	if scale, ok := t.(task.Binned); ok {
		bins := lineage.Bins(scale, had, slices.Concat(old.Train.Images, parts[0].Images))
		for _, s := range append(dataset.Parts{old.Train, old.Test}, parts...) {
			s.Classes = bins
		}
	}
	return old, nil
}

// alignAnnotations says what old and new labels mean for each other's classes. Whoever gives masks or boxes without naming an old class has not
// looked for it.
func (v *surveyor) alignAnnotations(had []string, old *lineage.Merge, parts dataset.Parts) error {
	assumed, _ := assume.Parse(v.Assume) // reading the images has checked it
	given, added := parts[0].Classes, v.update.changes.Added
	if v.Update.Replace || v.traits().Noun == "" || len(given) == 0 {
		return nil
	}
	if err := source.CheckAddedClasses(had, given); err != nil && !assumed.Intended {
		return err
	}
	if !v.traits().Partial || assumed.Empty {
		return nil
	}
	mark := func(classes []string, sources ...*dataset.Source) {
		for _, s := range sources {
			for i, image := range s.Images {
				s.Images[i].Target = target.Unsought(image.Target, classes)
			}
		}
	}
	if assumed.Unlabelled && len(added) > 0 {
		mark(added, old.Train, old.Test)
	}
	unnamed, annotated := slices.DeleteFunc(subset.Without(had, given), target.IsBackground), 0
	for _, s := range parts {
		annotated += len(subset.Where(len(s.Images), func(i int) bool { return s.Images[i].Target != "" }))
	}
	if len(unnamed) > 0 {
		mark(unnamed, parts...)
		v.notice(fmt.Sprintf("note: the labels of %s never name %s, which %s unknown there; to learn that they show none, pass --assume empty",
			plural.Count(annotated, "given image"), some(unnamed), plural.Word(len(unnamed), "is", "are")))
	}
	return nil
}

// checkUpdate refuses an update that changes nothing or would forget a class, and warns of what it cannot know.
func (v *surveyor) checkUpdate(old *lineage.Merge, fresh *dataset.Source) error {
	p, c := v.update.parent, &v.update.changes
	if c.New+c.Relabelled+c.Removed+len(c.Added)+len(p.Heirs) == 0 && (v.budget.open() || len(v.sources) == 0) {
		return &NothingNew{Student: p.Student, Known: c.Known}
	}
	if len(fresh.Classes) == 0 && len(c.Dropped) > 0 {
		return errors.New("--replace would drop every class, because the images have no labels; leave it out")
	}
	if p.Gone != nil && p.Train == nil && v.traits().Noun != "" && v.given.prompt == "" {
		if lost := subset.Without(lineage.Unseen(fresh.Classes, fresh.Images), c.Added); lost != nil {
			return fmt.Errorf("the student would forget %s, because its old images are missing (%w); add about 20 images of each, or drop them with --replace",
				some(lost), p.Gone)
		}
	}
	if p.Gone != nil && !v.Update.Replace {
		v.warn("the old images are missing (%v), so the update has %s of them to rehearse", p.Gone, plural.Count(c.Old, "exemplar"))
	}
	if n := len(old.Unmatched); n > 0 {
		v.warn("%s, such as %s, count as new, though the old student has seen them; this may inflate the accuracies", plural.Count(n, "image"), plain.Text(old.Unmatched[0]))
	}
	if assumed, _ := assume.Parse(v.Assume); v.traits().Partial && len(c.Added) > 0 && c.Old > c.Known+c.Relabelled && !assumed.Unlabelled && !assumed.Empty {
		v.warn("the old annotations count as showing no %s; if some of their images do, pass --assume unlabelled", some(c.Added))
	}
	if v.traits().Noun != "" {
		for _, note := range subset.Without(source.Lookalikes(fresh.Classes), source.Lookalikes(p.Classes())) {
			v.warn("%s", note)
		}
	}
	return nil
}

// readOldAndNew reads the new images, and enough old ones to find series and wrong labels across both.
func (v *surveyor) readOldAndNew(ctx context.Context, old *lineage.Merge, parts dataset.Parts, more *dataset.Source) error {
	const sample = 5000 // of each old split
	fresh, folder := parts[0], check.Folder(parts, 0)
	unlabelled := append(slices.DeleteFunc(slices.Clone(fresh.Images), lineage.Labelled), v.takeLabelled(more)...)
	fresh.Images = slices.DeleteFunc(fresh.Images, func(image dataset.Image) bool { return !lineage.Labelled(image) })
	v.labelled, v.ownSplit, fresh.Refused = fresh, len(parts) > 1, append(fresh.Refused, more.Refused...)
	if len(fresh.Images) > 0 {
		if err := v.inspect(ctx, folder); err != nil {
			return err
		}
	}
	if v.Start = v.update.parent.Measured; v.Start == "" && len(old.Test.Images) > 0 {
		v.warn("the old held-out images cannot measure the update, because the student has learned them and its run has no folder \"measured\"")
		old.Release()
	}
	if len(old.Test.Images) == 0 {
		v.Start = v.update.parent.Student
	} else if s := v.update.parent.Spec; !s.Dataset.Refit && s.Dataset.RefitSHA256 == "" {
		v.ownSplit, v.sealed = true, s.Cooldown.Patience == 0 || s.Dataset.Validation != ""
	}
	if len(parts) > 1 {
		old.Test.Images, v.sealed = append(old.Test.Images, parts[1].Images...), v.sealed || parts[1].Split == splitname.Test
		fresh.Refused, v.holdOut = append(fresh.Refused, parts[1].Refused...), -1
	}
	for _, s := range []*dataset.Source{old.Train, old.Test} {
		part := *s
		if part.Images = subset.Spread(s.Images, sample); len(part.Images) == 0 {
			continue
		}
		survey, err := v.read(ctx, &part, "old", s == old.Test && v.ownSplit, "old images")
		if err != nil {
			return err
		}
		v.side = cmp.Or(v.side, survey.Side)
	}
	v.update.old = old
	return v.addUnlabelled(ctx, unlabelled, folder)
}

// takeValidation takes the val split out of the given ones if there is a test split beside it, among them or in the old job. Otherwise val stays, and measures.
func (v *surveyor) takeValidation(parts dataset.Parts) (others dataset.Parts, validation *dataset.Source) {
	old := v.update.parent.Spec
	hadBoth := old != nil && old.Dataset.Validation != "" && !v.Update.Replace
	if len(parts) > 1 && parts[1].Split == splitname.Validation && (len(parts) > 2 || hadBoth) {
		return slices.Concat(parts[:1], parts[2:]), parts[1]
	}
	return parts, nil
}

// mergeValidation joins the given val split, which may be nil, with the old one. A given image replaces an old one of the same name.
func (v *surveyor) mergeValidation(ctx context.Context, given, train *dataset.Source) error {
	old, err := v.update.parent.Validation(ctx)
	switch {
	case v.Update.Replace:
		old = nil
	case err != nil:
		v.warn("the old val images are not used: %v", err)
	case old != nil && given == nil && len(v.update.changes.Added) > 0:
		v.warn("val has none of the new classes, so test chooses the thresholds; to prevent that, split the new images into train and val")
		old = nil
	}
	type key struct {
		label int
		name  string
	}
	all, has := &dataset.Source{Place: train.Place, Task: train.Task, Classes: train.Classes}, map[key]bool{}
	for _, s := range []*dataset.Source{given, old} {
		if s == nil {
			continue
		}
		partition.Relabel(s, train.Classes)
		for _, image := range s.Images {
			if k := (key{image.Label, image.Name}); !has[k] {
				has[k], all.Images = true, append(all.Images, image)
			}
		}
		all.Refused = append(all.Refused, s.Refused...)
	}
	if len(all.Images) == 0 {
		return ctx.Err()
	}
	all.Smaller(v.packedSide())
	v.validation = all
	return nil
}

// holdOutUpdate decides which share of the new images joins the old held-out ones, and keeps the series of old training images out of it.
func (v *surveyor) holdOutUpdate(ctx context.Context, old *lineage.Merge) error {
	trained := 0
	for _, image := range old.Train.Images {
		if lineage.Labelled(image) {
			trained++
		}
	}
	v.given.head = len(v.labelled.Classes) > 0 && len(v.unlabelled)+len(old.Train.Images) > trained
	held, fresh := len(old.Test.Images), v.labelled
	partial := held == 0 && v.traits().Noun != "" && lineage.Unseen(fresh.Classes, fresh.Images) != nil // would measure only some classes
	precious := held > 0 && len(fresh.Images) < threshold.UpdateImages && len(v.update.grown) == 0
	if v.inspection == nil || (partial || precious) && v.holdOut == 0 {
		return nil
	}
	if held > 0 && v.holdOut == 0 {
		v.holdOut = min(float64(held)/float64(held+trained), partition.UsualShare(len(fresh.Images)))
	}
	v.inspection.Seen = map[string]bool{}
	for _, image := range old.Train.Images {
		v.inspection.Seen[image.Stamp] = true
	}
	learned := partition.GroupsOf(old.Train.Images)
	for i, image := range fresh.Images {
		if learned.Has(image) {
			v.inspection.Seen[v.inspection.Sum(i)] = true
		}
	}
	v.autoSplit = true
	return v.comparePixels(ctx)
}
