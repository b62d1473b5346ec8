package newjob

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"pupil/coordinator/recipe"
	"pupil/internal/base/plural"
	"pupil/internal/data/partition"
	"pupil/internal/models/stock"
	"pupil/storage/dataset"
)

// separate takes the images without a label out of a source; see partition.Separate.
func (m *maker) separate(s *dataset.Source) ([]dataset.Image, error) {
	unlabelled, dropped, err := partition.Separate(s, m.Classes, m.Unlabelled != "")
	if len(dropped) > 0 && m.traits().MultiLabel {
		m.warn("tags that are not in --classes are not learned: %s", some(dropped))
	} else if len(dropped) > 0 && m.traits().Located {
		m.warn("the annotations of classes that are not in --classes are not learned: %s", some(dropped))
	} else if len(dropped) > 0 {
		m.warn("images in folders that are not in --classes count as unlabelled: %s", some(dropped))
	}
	return unlabelled, err
}

// some lists the first of many names.
func some(names []string) string {
	const most = 8
	if len(names) <= most {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
}

// addUnlabelled adds the unlabelled images to those to train on, but for copies of these and of the held-out ones. It tells p their shape.
func (m *maker) addUnlabelled(ctx context.Context, unlabelled []dataset.Image, folder string, p *recipe.Pictures) error {
	if len(unlabelled) == 0 {
		return nil
	}
	known := map[string]bool{}
	for _, img := range m.inputs.all.Pictures {
		known[img.Sum] = true
	}
	survey, err := m.survey(ctx, &dataset.Source{Place: m.inputs.labelled.Place, Images: unlabelled}, folder, false, "unlabelled images")
	if err != nil {
		return err
	}
	p.Side = survey.Side
	copies := 0
	for i, image := range unlabelled {
		sum := survey.Sum(i)
		if known[sum] && sum != "" {
			copies++
			continue
		}
		known[sum], m.inputs.unlabelled = true, append(m.inputs.unlabelled, image)
		m.inputs.checksums = append(m.inputs.checksums, sum)
	}
	if copies > 0 {
		m.Notice(fmt.Sprintf("left out of the unlabelled images: %s of other images", plural.Count(copies, "duplicate")))
	}
	return nil
}

// spareFolder is in the job's folder, and has the unlabelled images that are held out.
const spareFolder = "held-out"

// holdOutUnlabelled sets some unlabelled images aside where the labels are too few to hold any out. The teacher is then measured by cross-validation,
// and the student by how often it agrees with the teacher on these.
func (m *maker) holdOutUnlabelled(ctx context.Context, w *recipe.Requirements, heldLabels int) (learned, spare []dataset.Image, err error) {
	p := &m.inputs
	count := partition.UsualSpare(len(p.unlabelled))
	validates := m.traits().ByClass && len(p.labelled.Images) > len(p.labelled.Classes)
	if w.Detects { // which needs no labels
		count, validates = partition.UsualDetected(len(p.unlabelled)), true
	}
	if count == 0 || !validates || heldLabels > 0 || p.ownSplit || !p.autoSplit && !w.Detects || m.HoldOut != 0 || p.old != nil || m.Packed != nil {
		return p.unlabelled, nil, nil
	}
	if err := p.comparePixels(ctx); err != nil {
		return nil, nil, err
	}
	sums := slices.Clone(p.checksums)
	for i, sum := range sums {
		if p.survey != nil && p.survey.Seen[sum] {
			sums[i] = ""
		}
	}
	if learned, spare = partition.ByChecksum(p.unlabelled, sums, p.groups, count); 2*len(spare) < count { // nearly all are in long series
		return p.unlabelled, nil, nil
	}
	return learned, spare, nil
}

// packSpare packs those images, if there are any.
func (m *maker) packSpare(ctx context.Context, spare []dataset.Image, w *recipe.Requirements) error {
	if len(spare) == 0 {
		return nil
	}
	s := &dataset.Source{Place: m.inputs.labelled.Place, Images: spare}
	if w.Detects {
		s.Task, s.Classes = m.inputs.labelled.Task, m.inputs.labelled.Classes
	}
	manifest, err := m.importInto(ctx, s, spareFolder)
	m.result.HeldOutUnlabelled, w.Pictures.Spare, w.Spare = manifest.Count, manifest.Count, spareFolder
	return err
}

// openUnlabelled finds the images of --unlabelled, whatever folders they are in.
func (m *maker) openUnlabelled(ctx context.Context) (*dataset.Source, error) {
	parts, err := m.openImages(ctx, m.Unlabelled, dataset.SourceOptions{Labels: dataset.LabelsNone})
	if err != nil {
		return nil, fmt.Errorf("--unlabelled: %w", err)
	}
	s := parts[0]
	partition.Added(s)
	m.warnOtherFiles(s)
	for _, text := range s.Notes {
		m.Notice("note: " + text)
	}
	return s, nil
}

// prompt is the text around the names of --classes.
func (m *maker) prompt() string {
	if m.Classes == nil {
		return ""
	}
	return stock.Prompt(m.About)
}
