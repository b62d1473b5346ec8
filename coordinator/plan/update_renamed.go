package plan

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path"
	"slices"

	"pupil/coordinator/plan/lineage"
	"pupil/internal/base/disk"
	"pupil/internal/base/plural"
	"pupil/internal/base/schema"
	"pupil/internal/base/subset"
	"pupil/internal/base/usage"
	"pupil/internal/data/dataset"
	"pupil/internal/data/partition"
	"pupil/internal/zoo/weights"
)

// This file follows the old classes that are renamed, split, merged or emptied.

// declareHeirs takes those that the caller or --reclassify gives.
func (v *surveyor) declareHeirs() (err error) {
	p := v.update.parent
	if p.Heirs = v.Update.Heirs; len(v.Update.Reclassify) == 0 {
		return nil
	}
	if v.traits().Noun == "" || p.Extractor() {
		return usage.Errorf("--reclassify needs a student that has learned classes from labels; leave it out")
	}
	if p.Heirs, err = lineage.ParseHeirs(v.Update.Reclassify, p.OwnClasses()); err != nil {
		return usage.Errorf("--reclassify: %w", err)
	}
	if _, others := p.Heirs.Divide(p.OwnClasses()); len(others) > 0 && !p.Classifies() {
		return usage.Errorf("--reclassify can rename the classes of %s, but not split or merge them; give all images with their new labels, and pass --replace", v.Task)
	}
	return nil
}

// readAsHeirs has the given labels follow the old classes of --reclassify. It refuses those of a class that is gone.
func (v *surveyor) readAsHeirs(renames partition.Renames, given []string) error {
	p := v.update.parent
	for _, label := range subset.Without(given, p.Classes()) {
		class := cmp.Or(renames[label], label)
		if heirs := p.Heirs[class]; len(v.Update.Reclassify) == 0 || heirs == nil {
			continue
		} else if len(heirs) > 1 {
			return usage.Errorf("--reclassify splits %.80q into %s, but some of the given images still have that label; relabel them, or add '%.80s=%.80s'",
				class, some(heirs), class, class)
		}
		renames[label] = p.Heirs[class][0]
	}
	return nil
}

// findHeirs adds those that the images show, unless the caller has said which there are. A teacher that knows the classes only by their names would take
// a new name for another class.
func (v *surveyor) findHeirs(ctx context.Context, parts dataset.Parts) error {
	p, c := v.update.parent, &v.update.changes
	if v.Update.Heirs == nil && v.given.prompt == "" {
		found, err := p.FindHeirs(ctx, parts, v.Update.Replace)
		if err != nil {
			return fmt.Errorf("read the old images: %w", err)
		}
		for _, class := range subset.Without(p.Classes(), parts[0].Classes) {
			if heirs := found[class]; slices.Contains(heirs, class) {
				v.notice(fmt.Sprintf("note: the images of %s that did not come back keep that label; if the class is gone, name its parts with --reclassify '%s=%s,...'",
					class, class, heirs[1]))
			}
		}
		p.Heirs = p.Heirs.Then(p.OwnClasses(), found)
	}
	c.Renamed, c.Reclassified = p.Heirs.Divide(p.OwnClasses())
	return nil
}

// settleClasses drops those that have no image to train on any more, from the old images and the given ones, and returns the others.
func (v *surveyor) settleClasses(old *lineage.Merge, parts dataset.Parts, more *dataset.Source) (classes []string, err error) {
	p, classes := v.update.parent, old.Train.Classes
	if !v.Update.Replace && p.Classifies() && p.Train != nil && v.given.prompt == "" {
		labels := labelsByClass(old.Train, parts[0], more)
		classes = slices.DeleteFunc(slices.Clone(classes), func(class string) bool { return labels[class] == 0 })
		for _, s := range append(dataset.Parts{old.Train, old.Test, more}, parts...) {
			partition.Relabel(s, classes)
		}
	}
	if len(classes) == 1 && len(p.OwnClasses()) > 1 && p.Classifies() {
		return nil, usage.Errorf("only the class %.80q would be left, so the student would have nothing to tell apart; check the images' labels", classes[0])
	}
	declared, _ := lineage.ParseHeirs(v.Update.Reclassify, p.OwnClasses()) // declareHeirs has checked them.
	for _, class := range p.OwnClasses() {
		if lacking := subset.Without(declared[class], classes); lacking != nil {
			return nil, usage.Errorf("--reclassify makes %s of %.80q, but no image has that label; give some", some(lacking), class)
		}
	}
	taught := v.Teacher != None && (v.Teacher != "" || v.update.teacher() != nil)
	left, unlabelled := old.Orphans(taught)
	if left > 0 {
		v.warn("left out: %s of a split class without a new label", plural.Count(left, "old image"))
	}
	if unlabelled > 0 {
		v.warn("the teacher labels %s of a split class without a new label", plural.Count(unlabelled, "old image"))
	}
	return classes, nil
}

// renameInStart gives the job's copy of the old student the new names of the classes that are only renamed, since a run matches the classes by name.
func (v *surveyor) renameInStart() error {
	renamed := v.update.changes.Renamed
	if len(renamed) == 0 {
		return nil
	}
	file := v.work.path(path.Join(startFolder, weights.ConfigFile))
	data, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	var config map[string]json.RawMessage
	if err := schema.One(data, &config); err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	v.start.Classes = slices.Clone(v.start.Classes)
	for i, class := range v.start.Classes {
		v.start.Classes[i] = cmp.Or(renamed[class], class)
	}
	if config["classes"], err = json.Marshal(v.start.Classes); err != nil {
		return err
	}
	if data, err = json.MarshalIndent(config, "", "  "); err != nil {
		return err
	}
	return disk.Write(file, 0o644, disk.Bytes(data))
}
