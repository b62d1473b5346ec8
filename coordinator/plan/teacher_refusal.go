package plan

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"pupil/coordinator/plan/lineage"
	"pupil/coordinator/plan/threshold"
	"pupil/internal/base/disk"
	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
	"pupil/internal/base/random"
	"pupil/internal/base/subset"
	"pupil/internal/data/dataset"
	"pupil/internal/data/site"
	"pupil/internal/job/wire"
	"pupil/storage/location"
)

// This file keeps unlabelled images from making a student worse.

// LabelFile is in the folder of a job whose teacher does not label some images, and lists some for the user to label.
const LabelFile = "label-these.txt"

// refusal says why a teacher must not label the new unlabelled images of a site, or with "" those from home.
type refusal struct{ site, reason string }

// fewLabels reports whether a student of the labels alone would be so poor that even a poor teacher helps.
func (s split) fewLabels() bool { return s.labelled() <= threshold.FewLabels*len(s.classes) }

func incoherent(coherence float64) string {
	if coherence == 0 || coherence >= threshold.Coherent {
		return ""
	}
	return fmt.Sprintf("its features form no clusters there (similar images get the same class in only %.0f%% of cases)", 100*coherence)
}

// judge returns the places whose images the winner of a race must not label. A teacher that is weak at home may still be well ahead of the student at a site.
func (r *race) judge(winner *contender) []refusal {
	d, u := r.draft, r.untrained
	all := d.survey.refuseSites(winner.trial)
	if u == nil || !d.traits().Raced || d.split.fewLabels() || winner.atHome() >= threshold.Trusty || 1-winner.atHome() <= threshold.WeakErrors*(1-u.atHome()) {
		return all
	}
	weak := fmt.Sprintf("on your labels it reaches only %s, and the student has %s even before training", figure(winner.trial), figure(u.trial))
	for _, name := range append([]string{""}, d.survey.sites...) {
		ahead := winner.coherence(name) > u.coherence(name)+threshold.RivalGain
		if !ahead && !slices.ContainsFunc(all, func(r refusal) bool { return r.site == name }) {
			all = d.survey.refuse(all, name, weak)
		}
	}
	return all
}

// coherence is that of the contender's head at a site, or 0 if it was not measured.
func (c *contender) coherence(site string) float64 {
	if at := slices.IndexFunc(c.trial.Sites, func(s wire.SiteLook) bool { return s.Site == site }); at >= 0 {
		return c.trial.Sites[at].Coherence
	}
	return 0
}

// refuseSites returns the sites at which a teacher's features form no clusters.
func (s *survey) refuseSites(look *wire.Look) (all []refusal) {
	for _, site := range look.Sites {
		all = s.refuse(all, site.Site, incoherent(site.Coherence))
	}
	return all
}

// judgeLook does the same once the teacher has seen the images. It also warns if most of those from home seem to be from a site.
func (s *selector) judgeLook(d draft, look *wire.Look) []refusal {
	all := d.survey.refuseSites(look)
	if !d.split.fewLabels() {
		all = d.survey.refuse(all, "", incoherent(look.Coherence))
	}
	sorted := look.Strays
	for _, c := range look.Classes {
		sorted += c.Images
	}
	for _, site := range look.Sites {
		sorted -= site.Images
	}
	if all == nil && 2*look.Far > sorted {
		s.warn("most of the unlabelled images are unlike the labelled ones, so the teacher takes them for other classes; " +
			"if they show your classes at another place or from another camera, give them to --site instead")
	}
	return all
}

// refuse adds a refusal to a list, if there is a reason and the user has given unlabelled images from that place. Of the images that a cluster packs, only
// those of a site can be left out.
func (s *survey) refuse(all []refusal, name, reason string) []refusal {
	if images, _ := fromSite(name, s.unlabelled, s.checksums); reason == "" || len(images) == 0 || s.sample && !slices.Contains(s.sites, name) {
		return all
	}
	return append(all, refusal{name, reason})
}

// withhold takes the images that the draft's teacher has refused out of the survey, tells the user, and lists some to label. These are a random
// sample: features without clusters cannot tell which are typical, and only such a sample measures the student fairly.
func (p planner) withhold(d draft) error {
	const listed = 100
	s := d.survey
	for _, r := range d.teacher.refusals {
		images, _ := fromSite(r.site, s.unlabelled, s.checksums)
		var next []string
		for _, i := range random.New(random.PurposeLook).Perm(len(images))[:min(listed, len(images))] {
			next = append(next, p.origin(s, images[i]))
		}
		what, hint := plural.Count(p.unlabelledAt(r.site, len(images)), "unlabelled image"), ". If they are from another camera or place, try --site first"
		if r.site != "" {
			what, hint = what+" from "+r.site, ""
		}
		p.warn("the student does not learn from the %s, since their teacher would make it worse: %s. Label some of them, and add them to the labelled images; "+
			"%s lists %d, such as %s%s", what, r.reason, filepath.Join(p.Folder, LabelFile), len(next), plain.Text(next[0]), hint)
		rest := subset.Where(len(s.unlabelled), func(i int) bool { return site.Of(s.unlabelled[i].Name) != r.site })
		s.unlabelled, s.checksums = subset.Pick(s.unlabelled, rest), subset.Pick(s.checksums, rest)
		s.withheld, s.toLabel = append(s.withheld, r.site), append(s.toLabel, next...)
		if s.update != nil {
			s.update.changes.New -= len(images)
		}
	}
	s.given.head = len(s.unlabelled) > 0 || s.update != nil && slices.ContainsFunc(s.update.old.Train.Images, func(image dataset.Image) bool { return !lineage.Labelled(image) })
	return disk.Write(p.work.path(LabelFile), 0o644, disk.Bytes([]byte(strings.Join(s.toLabel, "\n")+"\n")))
}

// origin says where the user has an image. One of a sample is only a copy.
func (p planner) origin(s *survey, image dataset.Image) string {
	name := site.Of(image.Name)
	if _, below, marked := strings.Cut(image.Name, site.Mark(name, "")+"/"); marked && s.sample {
		folder, _, _ := strings.Cut(location.Redact(p.Sites[slices.Index(s.sites, name)]), "?")
		return strings.TrimSuffix(folder, "/") + "/" + below
	}
	return image.Origin
}

// unlabelledAt counts the unlabelled images of a site, of which the survey has so many.
func (p planner) unlabelledAt(name string, surveyed int) int {
	if p.Packed != nil {
		if at := slices.IndexFunc(p.Packed.Report.Sites, func(s wire.PackedSite) bool { return s.Name == name }); at >= 0 {
			return p.Packed.Report.Sites[at].Unlabelled
		}
	}
	return surveyed
}
