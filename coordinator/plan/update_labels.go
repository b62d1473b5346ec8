package plan

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"pupil/internal/base/subset"
	"pupil/internal/base/usage"
	"pupil/internal/data/assume"
	"pupil/internal/data/classname"
	"pupil/internal/data/dataset"
	"pupil/internal/data/labelfile"
	"pupil/internal/data/partition"
	"pupil/internal/data/target"
)

// recogniseClasses gives the labels of an update the names of the old classes that they stand for. It refuses those that would be learned beside them.
func (v *surveyor) recogniseClasses(parts dataset.Parts) error {
	var given []string
	var aliases []classname.Alias
	for _, s := range parts {
		given, aliases = subset.Without(slices.Concat(given, s.Classes), nil), append(aliases, s.Aliases...)
	}
	if v.traits().Noun == "" {
		given = nil
	}
	renames, err := partition.ParseRenames(v.Rename, given)
	if err != nil {
		return usage.Errorf("--rename: %w; to change the student's own classes, use --reclassify", err)
	}
	old := v.update.parent.Classes()
	merged := renames.Recognise(old, given, aliases)
	if err := v.readAsHeirs(renames, given); err != nil {
		return err
	}
	var changes []string
	for _, label := range slices.Sorted(maps.Keys(renames)) {
		if renames[label] != label {
			changes = append(changes, label+" as "+renames[label])
		}
	}
	if len(changes) > 0 {
		v.notice("these labels are read under other names: " + some(changes))
	}
	for _, s := range parts {
		renames.Apply(s)
	}
	if assumed, _ := assume.Parse(v.Assume); assumed.Intended || v.Update.Replace || len(given) == 0 {
		return nil
	}
	const choices = "say so with --rename %s; to learn new classes beside the old ones, pass --assume intended, or in their place, --replace"
	if labels := slices.Sorted(maps.Keys(merged)); len(labels) > 0 {
		return usage.Errorf("the label %.80q stands for several of the student's classes, %s; if it is to mean one of them, "+choices,
			labels[0], some(merged[labels[0]]), fmt.Sprintf("'%.80s=%.80s'", labels[0], merged[labels[0]][0]))
	}
	old, given = slices.DeleteFunc(slices.Clone(old), target.IsBackground), slices.DeleteFunc(slices.Clone(parts[0].Classes), target.IsBackground)
	allNew := len(subset.Without(given, old)) == len(given) && len(given) >= max(2, (len(old)+1)/2) && len(old) > 0
	if allNew && len(renames) == 0 && strings.Contains(parts[0].Layout, labelfile.LabelStudio) { // which exports a label's alias
		return usage.Errorf("the export has only the labels %s, and none of the student's classes, %s; if these are aliases of those, "+choices,
			some(given), some(old), "LABEL=CLASS")
	}
	return nil
}
