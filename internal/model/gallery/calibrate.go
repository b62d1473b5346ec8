package gallery

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"math"
	"slices"

	"pupil/internal/base/random"
	"pupil/internal/base/subset"
	"pupil/internal/model"
)

// calibrated bounds the entries that are compared with all to choose the threshold.
const calibrated = 4096

// calibration is what choosing a threshold has found of the first entries. A large gallery keeps it, so that each further entry is compared
// with the probes alone, and the threshold is what it would be if all were compared afresh.
type calibration struct {
	entries   int // that all probes were compared with
	sampled   []probe
	strangers []probe   // images beside the entries
	features  []float32 // [strangers, width]
	names     []string  // of the strangers' identities; "": nobody's
	byMeans   []probe   // the sampled ones of a gallery of faces, see meanProbes; no file keeps them
	familiar  []int     // the strangers of such a gallery who are enrolled people; no file keeps them
}

// probe is an image that is compared with all entries: the largest cosines with those of its identity, and of others; -Inf: there are none.
type probe struct {
	entry      int // its own; -1: it is none
	own, other float64
}

func newProbe(entry int) probe { return probe{entry, math.Inf(-1), math.Inf(-1)} }

// Calibrate chooses the threshold from the gallery: each entry is compared with the entries of all other identities, as
// an unknown image would be, and the threshold is the smallest cosine that at most a share falseAccept of them reach.
// Each is then also compared with the other entries of its own identity, which says how many known images pass. Of more than 4,096
// entries so many are compared, always the same of the same entries. With fewer than two identities there is no threshold.
func (g *Gallery) Calibrate(falseAccept float64) { g.calibrate(falseAccept, evidence{}) }

// Recalibrate chooses the threshold again after Remove and Rename, as it was chosen before. Where it took other images that are not at hand, what
// they asked for stays, so that no more strangers pass. A threshold that can no longer be chosen stays, too.
func (g *Gallery) Recalibrate() {
	if before := g.Threshold; before != nil {
		g.calibrate(before.FalseAccept, evidence{
			features: g.calibration.features, names: g.calibration.names, unseen: g.keepsStrangers(), judged: before.Cautious || before.Measured > 0, before: before,
		})
		if g.Threshold == nil {
			g.Threshold = before
		}
	}
}

// probesOf are the unit rows and the identities of images besides the entries.
func (g *Gallery) probesOf(others model.Features, names []string) ([]float32, []string, error) {
	if others.Width != g.Width {
		return nil, nil, fmt.Errorf("%w: it has %d features, but its calibration data has %d", ErrGallery, g.Width, others.Width)
	}
	identities := make([]string, len(others.Labels))
	for i, label := range others.Labels {
		if label >= 0 {
			identities[i] = names[label]
		}
	}
	return model.Unit(others.Values, others.Width), identities, nil
}

// calibrate takes what strangers ask for from a threshold of before, which may be nil, if there are none.
func (g *Gallery) calibrate(falseAccept float64, by evidence) {
	g.Threshold = nil
	mixed := slices.ContainsFunc(g.Identities, func(name string) bool { return name != g.Identities[0] })
	if g.Len() == 0 || !mixed && g.Faces == nil && !(by.unseen && len(by.names) >= Needed(falseAccept)) {
		return
	}
	g.pack()
	c := &g.calibration
	if g.large.len() == 0 {
		*c = calibration{} // what was compared may have changed
	}
	g.compareSampled()
	g.compareStrangers(by.features, by.names)
	c.entries = g.Len()
	t, impostors := &Threshold{FalseAccept: falseAccept}, c.impostors(by.unseen)
	if g.Faces != nil {
		g.calibrateFaces(t, by.unseen)
		return
	}
	if !mixed && len(impostors) < Needed(falseAccept) {
		return
	}
	var unlike []float64
	for _, p := range c.sampled {
		if mixed {
			unlike = append(unlike, p.other)
		}
	}
	t.Cosine, t.Unknown = above(unlike, falseAccept), len(unlike)
	if len(impostors) > 0 {
		t.Strangers, t.StrangersCosine, t.StrangersUnseen = len(impostors), above(impostors, falseAccept), by.unseen
	} else if before := by.before; before != nil && before.Strangers > 0 {
		t.Strangers, t.StrangersCosine = before.Strangers, cmp.Or(before.StrangersCosine, before.Cosine)
	}
	if t.Strangers > 0 {
		t.Cosine = max(t.Cosine, t.StrangersCosine)
	}
	if by.judged {
		t.calibrate(c.sampled, unlike, impostors, g.Unseen, len(g.People()))
	}
	t.recognise(c.sampled)
	g.Threshold = t
}

// recognise finds how many entries are taken for their own identity, and the margin.
func (t *Threshold) recognise(entries []probe) {
	accepted := 0
	var mistaken []float64
	for _, p := range entries {
		if math.IsInf(p.own, -1) {
			continue
		}
		t.Known++
		if p.own >= t.Cosine && p.own > p.other {
			accepted++
		}
		if max(p.own, p.other) >= t.Cosine {
			mistaken = append(mistaken, p.other-p.own)
		}
	}
	if t.Known > 0 {
		t.Accepted = float64(accepted) / float64(t.Known)
	}
	if len(mistaken) > 0 {
		t.Margin = max(0, above(mistaken, t.FalseAccept))
	}
}

// compareSampled brings the probes among the entries up to date.
func (g *Gallery) compareSampled() {
	c := &g.calibration
	before := make(map[int]probe, len(c.sampled))
	for _, p := range c.sampled {
		before[p.entry] = p
	}
	var known, fresh []probe
	for _, i := range g.sample() {
		if p, ok := before[i]; ok {
			known = append(known, p)
		} else {
			fresh = append(fresh, newProbe(i))
		}
	}
	g.compareEntries(known, c.entries)
	g.compareEntries(fresh, 0)
	c.sampled = append(known, fresh...)
	slices.SortFunc(c.sampled, func(a, b probe) int { return cmp.Compare(a.entry, b.entry) })
}

func (g *Gallery) compareEntries(probes []probe, from int) {
	features, names := g.featuresOf(probes)
	g.compare(probes, features, names, from)
}

// featuresOf are the features and identities of probes among the entries.
func (g *Gallery) featuresOf(probes []probe) (features []float32, names []string) {
	entries, names := make([]int, len(probes)), make([]string, len(probes))
	for i, p := range probes {
		entries[i], names[i] = p.entry, g.Identities[p.entry]
	}
	return g.Features(entries), names
}

// compareStrangers brings the probes besides the entries up to date. Other images than before are compared with all.
func (g *Gallery) compareStrangers(features []float32, names []string) {
	c, from := &g.calibration, g.calibration.entries
	if !slices.Equal(c.features, features) || !slices.Equal(c.names, names) || len(c.strangers) != len(names) {
		c.strangers, c.features, c.names, from = make([]probe, len(names)), features, names, 0
		for i := range c.strangers {
			c.strangers[i] = newProbe(-1)
		}
	}
	g.compare(c.strangers, c.features, c.names, from)
}

// sample are the entries that calibrate: all, or those with the smallest numbers, which chance gives to the names of each. So an entry more
// changes the sample by one at most.
func (g *Gallery) sample() []int {
	if g.Len() <= calibrated {
		return subset.All(g.Len())
	}
	type draw struct {
		number uint64
		entry  int
	}
	draws, h := make([]draw, g.Len()), fnv.New64a()
	var text []byte
	for i := range draws {
		text = append(append(append(text[:0], g.Identities[i]...), 0), g.Images[i]...)
		h.Reset()
		h.Write(text)
		draws[i] = draw{random.New(random.PurposeGallery, h.Sum64()).Uint64(), i}
	}
	slices.SortFunc(draws, func(a, b draw) int { return cmp.Or(cmp.Compare(a.number, b.number), cmp.Compare(a.entry, b.entry)) })
	out := make([]int, calibrated)
	for i := range out {
		out[i] = draws[i].entry
	}
	slices.Sort(out)
	return out
}

// above is the smallest cosine that at most a share of some cosines reach.
func above(cosines []float64, share float64) float64 {
	if len(cosines) == 0 {
		return -1
	}
	slices.SortFunc(cosines, func(a, b float64) int { return cmp.Compare(b, a) })
	// cosines[allowed] is the largest that must not pass.
	allowed := min(int(share*float64(len(cosines))), len(cosines)-1)
	return math.Nextafter(cosines[allowed], 2)
}
