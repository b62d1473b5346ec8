package loss

import (
	"errors"
	"fmt"
	"slices"

	"pupil/internal/kernel"
)

// Reduce adds sums over all lanes of the global batch, in place: it blocks until every lane has called it. Sums belong
// to the lane and are not kept after the return.
type Reduce func(sums []int64) error

// TermValue is the value of one term over the global batch. A term with a start has a second entry, "start_kl".
type TermValue struct {
	Name   string
	Weight float64 // in the sum, at this step
	Value  float64 // before the weight; nats, but for l2 and cosine
}

// Result is what one evaluation yields. Everything but Gradients is global, and has the same bits in every lane. The
// slices belong to the lane and hold until its next Evaluate; State is the caller's to keep.
type Result struct {
	Loss      float64     // sum of Weight * Value over Terms
	Terms     []TermValue // in the order of the configuration
	Gradients [][]float64 // by head, shaped like Pair.Student: of Loss with respect to this lane's student features
	State     *State      // after this step's update

	// Of the prior mutual information, by feature group; nil without one.
	Joints       [][]float64 // [Ct, Cs], row-major, P, teacher's class first
	GradM, GradD [][]float64 // [G, Cs], of Loss with respect to m and d, at the prior that Loss was evaluated with

	Health Health
}

// Loss is a job's loss: a weighted sum of terms over a global batch. It is immutable.
type Loss struct {
	heads     []Head
	samples   int // of the global batch
	seed      uint64
	sources   []source
	softmaxes []softmax
	parts     []part
	main      int     // the softmax that Health is about
	labels    bool    // a term looks at the labels
	joint     bool    // the product joint of the main softmax is formed
	mutual    *Config // nil without a prior mutual information
	layout    layout
	unit      fixed // bound 1 a row
	wide      fixed // bound 32 a row
}

// softmax makes probabilities of a source's features.
type softmax struct {
	source           int
	teacher, student float64 // temperatures; a teacher's of 0 stands for no teacher

	logPrior *[]float64 // is added to the features; nil: none
}

// part is one entry of Result.Terms.
type part struct {
	Config
	kind    kind
	number  int // among the terms
	source  int
	softmax int // -1: none
}

type kind int

const (
	kindMutual kind = iota
	kindStart
	kindKL
	kindDistance
	kindCross
	kindTarget // see targets.go
	kindGiven
	kindContrast // see contrast.go
)

// maxHealthJoint bounds the joint that is formed for Health alone, in elements over all feature groups: a vector that
// every step adds over all lanes.
const maxHealthJoint = 1 << 16

// New returns the loss of a global batch of a number of samples, with terms that look at some heads. At most one of the
// terms may be a prior mutual information. The seed is the job's: the order of permuted channels and the prior's initial
// distribution are drawn from it.
func New(terms []Config, heads []Head, samples int, seed uint64) (*Loss, error) {
	if err := check(terms, heads, samples); err != nil {
		return nil, err
	}
	rows := samples
	for _, h := range heads {
		rows = max(rows, h.rows(samples))
	}
	l := &Loss{heads: heads, samples: samples, seed: seed, unit: newFixed(rows, 0), wide: newFixed(rows, 5)}
	for i, c := range terms {
		if c.Given {
			l.parts = append(l.parts, part{Config: c, kind: kindGiven, number: i, source: l.source(c), softmax: -1})
			continue
		}
		if c.targeted() {
			l.add(c, kindTarget)
			continue
		}
		switch c.Name {
		case PriorMutualInformation:
			l.mutual = &c
			l.add(c, kindMutual)
			if c.Start.KL > 0 {
				l.add(c, kindStart)
			}
		case KL:
			l.add(c, kindKL)
		case CrossEntropy:
			c.TeacherTemperature = 0 // no teacher
			l.add(c, kindCross)
			l.labels = true
		case Contrastive:
			l.add(c, kindContrast)
			l.labels = true
		default:
			l.add(c, kindDistance)
		}
	}
	l.chooseMain()
	l.layout = l.plan()
	return l, nil
}

func check(terms []Config, heads []Head, samples int) error {
	f := &faults{}
	if samples < 1 || samples > maxGlobal {
		f.add("a global batch of %d samples: give 1 to %d", samples, maxGlobal)
	}
	for i, h := range heads {
		if most := maxGlobal / max(samples, 1); h.Positions < 0 || h.Positions > max(most, 1) {
			f.add("head %d has %d positions: with %d samples give 0 to %d", i, h.Positions, samples, most)
		}
	}
	if len(terms) == 0 {
		f.add("no terms: give at least one")
	}
	mutual := 0
	for i, c := range terms {
		if err := errors.Join(c.Validate(), c.checkHead(heads)); err != nil {
			f.add("loss term %d (%s): %w", i+1, c.Name, err)
		}
		if c.Name == PriorMutualInformation {
			mutual++
		}
		if c.Name == Contrastive && samples > maxContrasted {
			f.add("loss term %d (%s): a global batch of %d samples: give at most %d", i+1, c.Name, samples, maxContrasted)
		}
	}
	if mutual > 1 {
		f.add("%d terms are %s: a job has one prior, give at most one", mutual, PriorMutualInformation)
	}
	return errors.Join(*f...)
}

// checkHead looks at the term's head and what of it the term can compare.
func (c Config) checkHead(heads []Head) error {
	f := &faults{}
	if c.Head < 0 || c.Head >= len(heads) {
		return fmt.Errorf("head %d of %d", c.Head, len(heads))
	}
	if c.Given {
		return nil
	}
	h := heads[c.Head]
	if n := len(c.LabelPrior); n > 0 && (n != h.Student || c.Name != CrossEntropy && c.Name != KL || c.targeted() || c.Signed || c.FeatureGroups > 1) {
		f.add("label_prior has %d values: it needs one for each of the %d classes, and a plain cross_entropy or kl", n, h.Student)
	}
	groups := 1
	paired := false // classes are compared one by one
	switch c.Name {
	case PriorMutualInformation:
		groups = max(c.FeatureGroups, 1)
		paired = c.Joint == JointSymmetric || c.Start.KL > 0 || groups > 1
		if n := len(c.Prior.Mean); n > 0 && n != h.Student {
			f.add("prior.mean has %d values for %d classes: give one for each class", n, h.Student)
		}
	case KL:
		if paired = true; !c.Binary {
			groups = max(c.FeatureGroups, 1)
		}
	case CrossEntropy:
		if h.Student < 2 && !(c.Binary && h.Student == 1) {
			f.add("features of %d classes: a distribution needs 2 or more", h.Student)
		}
		if h.Positions > 1 {
			f.add("the head has %d positions, and a sample one label: give it logits", h.Positions)
		}
		return errors.Join(*f...)
	case Contrastive:
		if h.Student < 1 || h.Positions > 1 {
			f.add("the head has %d channels at %d positions, and a sample one label: give it pooled features", h.Student, h.Positions)
		}
		return errors.Join(*f...)
	default:
		paired = true
	}
	signed := c.Signed && !c.targeted() && (c.Name == PriorMutualInformation || c.Name == KL)
	switch {
	case h.Teacher < 1:
		f.add("the head has no teacher's features")
	case (paired || signed) && h.Teacher != h.Student:
		f.add("it compares channel by channel, but the teacher has %d and the student %d: make them equal (only the product joint without start.kl and feature "+
			"groups accepts different widths)", h.Teacher, h.Student)
	case signed && (groups > 1 || len(c.Prior.Mean) > 0 || len(c.ClassWeights) > 0):
		f.add("signed makes a group of each channel, so it takes neither feature groups, nor prior.mean, nor class weights")
	case signed:
	case h.Student%groups != 0:
		f.add("%d channels cannot be split into %d feature groups of equal width", h.Student, groups)
	case (c.Name == PriorMutualInformation || c.Name == KL && !c.Binary) && min(h.Teacher, h.Student)/groups < 2:
		f.add("features of %d classes: a distribution needs 2 or more", min(h.Teacher, h.Student)/groups)
	}
	return errors.Join(*f...)
}

// add appends a part.
func (l *Loss) add(c Config, k kind) {
	p := part{Config: c, kind: k, source: l.source(c), softmax: -1}
	if k != kindDistance && k != kindTarget && k != kindContrast {
		x := softmax{source: p.source, teacher: c.TeacherTemperature, student: c.StudentTemperature}
		if len(c.LabelPrior) > 0 {
			x.logPrior = new(make([]float64, len(c.LabelPrior)))
			kernel.Logs(*x.logPrior, c.LabelPrior, floor, logFloor)
		}
		p.softmax = l.softmax(x)
	}
	l.parts = append(l.parts, p)
}

// softmax finds or adds one.
func (l *Loss) softmax(x softmax) int {
	if i := slices.Index(l.softmaxes, x); i >= 0 {
		return i
	}
	l.softmaxes = append(l.softmaxes, x)
	return len(l.softmaxes) - 1
}

// chooseMain picks the softmax of Health: that of the mutual information, else of the first kl, else the plain one of the first
// distance, else of the first cross_entropy, else the plain one of contrastive.
func (l *Loss) chooseMain() {
	best := l.parts[0]
	for _, p := range l.parts[1:] {
		if p.kind.rank() < best.kind.rank() {
			best = p
		}
	}
	l.main = best.softmax
	if best.softmax < 0 {
		l.main = l.softmax(softmax{source: best.source, teacher: 1, student: 1})
	}
	x := l.mainSource()
	l.joint = l.mutual != nil || x.teacher > 0 && x.groups*x.teacher*x.student <= maxHealthJoint
}

// rank orders the kinds of terms by how much they say about Health.
func (k kind) rank() int {
	switch k {
	case kindMutual, kindStart:
		return 0
	case kindKL:
		return 1
	case kindDistance:
		return 2
	case kindContrast:
		return 4
	}
	return 3
}

// mainSource is the source that Health is about.
func (l *Loss) mainSource() source { return l.sources[l.softmaxes[l.main].source] }

// rows is the number of a source's rows in the global batch, over which its terms are means.
func (l *Loss) rows(x source) float64 { return float64(l.heads[x.head].rows(l.samples)) }

// MainHead is the head that Health is about.
func (l *Loss) MainHead() int { return l.mainSource().head }

// Weight is that of a Given term at a share of all steps, by its position among New's terms. It is 0 for any other number.
func (l *Loss) Weight(term int, progress float64) float64 {
	for _, p := range l.parts {
		if p.kind == kindGiven && p.number == term {
			return p.term(progress).Weight
		}
	}
	return 0
}

// term is the part's entry in Result.Terms, without its value.
func (p part) term(progress float64) TermValue {
	weight := p.Weight * p.Ramp.at(progress)
	if p.kind == kindStart {
		return TermValue{Name: "start_kl", Weight: weight * p.Start.KL * p.Start.fall(progress)}
	}
	return TermValue{Name: p.Name, Weight: weight}
}

// layout says where things are in the first vector that the lanes add; a position of -1 means it is not there.
type layout struct {
	size int

	// Faults, and the number of samples, so that all lanes find out together.
	nonFinite, badLabels, badBatches, samples int

	labelled, hits                int   // samples with a label, and with the right class
	studentCounts, teacherCounts  int   // [F * C], samples of which a class is the largest of its group
	marginal, joint, logPosterior int   // [F * Cs] of s without a joint; [F, Ct, Cs]; [F, Ct, Cs] of t log s
	values                        int   // two words for each part
	gathered                      []int // by part, [samples, contrastWords]
	moments                       []int // by head, [C, momentWords]
	momentsSize                   int   // of all heads, at the end of the vector
}

func (l *Loss) plan() layout {
	var at layout
	x := l.mainSource()
	take := func(n int, present bool) int {
		if !present {
			return -1
		}
		at.size += n
		return at.size - n
	}
	at.nonFinite, at.badLabels = take(1, true), take(1, true)
	at.badBatches, at.samples = take(1, true), take(1, true)
	at.labelled, at.hits = take(1, true), take(1, true)
	at.values = take(2*len(l.parts), true)
	at.studentCounts = take(x.groups*x.student, true)
	at.teacherCounts = take(x.groups*x.teacher, x.teacher > 0)
	at.marginal = take(x.groups*x.student, !l.joint)
	at.joint = take(x.groups*x.teacher*x.student, l.joint)
	at.logPosterior = take(x.groups*x.teacher*x.student, l.posterior() == PosteriorSample)
	for _, p := range l.parts {
		at.gathered = append(at.gathered, take(l.samples*contrastWords(l.sources[p.source].student), p.kind == kindContrast))
	}
	begin := at.size
	for i, h := range l.heads {
		at.moments = append(at.moments, take(h.Teacher*momentWords, l.standardizes(i)))
	}
	at.momentsSize = at.size - begin
	return at
}

// standardizes says whether a term wants a head's teacher standardised.
func (l *Loss) standardizes(head int) bool {
	for _, x := range l.sources {
		if x.head == head && x.standardize {
			return true
		}
	}
	return false
}

// posterior is the mutual information's, or "".
func (l *Loss) posterior() string {
	if l.mutual == nil {
		return ""
	}
	return l.mutual.Posterior
}

// ReduceSizes returns the lengths of the vectors that every lane's Evaluate gives to Reduce, in the order of the calls,
// at the first step of a job or at a later one. A call ends earlier if a lane holds bad values.
func (l *Loss) ReduceSizes(first bool) []int {
	var sizes []int
	if first && l.layout.momentsSize > 0 {
		sizes = append(sizes, l.layout.momentsSize)
	}
	sizes = append(sizes, l.layout.size)
	if l.posterior() == PosteriorMixture {
		x := l.mainSource()
		sizes = append(sizes, x.groups*x.teacher*x.student+2)
	}
	return sizes
}
