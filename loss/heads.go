package loss

import (
	"slices"

	"pupil/internal/base/random"
)

// Head is a pair of features that terms compare, by its widths: logits, pooled features or feature maps, of teacher and student.
type Head struct {
	Teacher int // width of the teacher's features; 0: there are none, and only cross_entropy and contrastive can use the head
	Student int // width of the student's features

	// Positions are the rows that a sample has, such as the pixels of a feature map; 0 is one. Terms treat each row as a sample of its own, so
	// that a joint is measured on so many times the batch. cross_entropy takes one.
	Positions int
}

// rows is the number of rows of so many samples.
func (h Head) rows(samples int) int { return samples * max(h.Positions, 1) }

// Pair is what one lane has of a head.
type Pair struct {
	Teacher []float64 // [n, Head.Positions, Head.Teacher], row-major; not looked at by cross_entropy
	Student []float64 // [n, Head.Positions, Head.Student], row-major
}

// Batch is one lane's part of the global batch.
type Batch struct {
	Heads  []Pair // in the order of New's heads; one that no term uses may be empty
	Labels []int  // [n], 0..C-1 or -1 for none; looked at by cross_entropy and contrastive

	// Of samples that are blends of two: the label of the other one, likewise, and its share, up to 0.5. Both nil: none are.
	Others []int
	Shares []float64

	Targets []float64 // [n, Loss.Targets], probabilities, or negative where they are unknown; those of blends are blended already

	Given map[int]float64 // this lane's share of the value of each term that is Given, by its position among New's terms
}

// answer is a label that a sample has to some share.
type answer struct {
	label int
	share float64
}

// answers are the labels of sample n, whose shares add up to 1: so many of all count. There are none where one of two blended samples has no label.
func (b *Batch) answers(n int) (all [2]answer, count int) {
	switch {
	case b.Labels[n] < 0 || b.Others != nil && b.Others[n] < 0:
		return all, 0
	case b.Others == nil || b.Shares[n] == 0:
		return [2]answer{{b.Labels[n], 1}}, 1
	}
	return [2]answer{{b.Labels[n], 1 - b.Shares[n]}, {b.Others[n], b.Shares[n]}}, 2
}

// source is a head as a term looks at it: standardised or not, its channels in some order, cut into groups.
type source struct {
	head        int
	standardize bool
	groups      int
	teacher     int   // width of a group; 0: no teacher
	student     int   // width of a group
	order       []int // the head's channel at each position, on both sides; nil: as they come
	signed      bool  // each group is one channel and its negative
	shared      bool  // the student is standardised too, as in Config.Shared
}

// rearranged reports whether the source's features differ from the head's in their layout.
func (s source) rearranged() bool { return s.order != nil || s.signed }

// ownsGradient reports whether the source's student differs from the head's, so that addBack must convert its gradient.
func (s source) ownsGradient() bool { return s.rearranged() || s.shared }

// source finds or adds the source of a term.
func (l *Loss) source(c Config) int {
	h := l.heads[c.Head]
	s := source{head: c.Head, standardize: c.Standardize, groups: 1, teacher: h.Teacher, student: h.Student}
	if c.Given {
		c.Name = CrossEntropy // which needs no teacher either
	}
	switch c.Name {
	case PriorMutualInformation, KL:
		if c.targeted() {
			break
		}
		if c.Signed {
			s.signed, s.groups, s.teacher, s.student = true, h.Student, 2, 2
			break
		}
		s.groups = c.FeatureGroups
		s.teacher, s.student = h.Teacher/s.groups, h.Student/s.groups
		if c.FeatureOrder == OrderPermuted && s.groups > 1 {
			s.order = random.New(random.PurposeChannels, l.seed, uint64(c.Head)).Perm(h.Student)
		}
	case CrossEntropy, Contrastive:
		s.teacher, s.standardize = 0, false
	}
	s.shared = c.Shared && s.standardize && h.Teacher == h.Student
	for i, have := range l.sources {
		if s.same(have) {
			return i
		}
	}
	l.sources = append(l.sources, s)
	return len(l.sources) - 1
}

func (s source) same(t source) bool {
	return s.head == t.head && s.standardize == t.standardize && s.groups == t.groups && s.teacher == t.teacher && s.signed == t.signed &&
		s.shared == t.shared && slices.Equal(s.order, t.order)
}

// group is row n's part of feature group g in v, [n, groups * width].
func (s source) group(v []float64, n, g, width int) []float64 {
	return v[(n*s.groups+g)*width:][:width]
}

// columns copies feature group g of all rows of v to dst, [n, width].
func (s source) columns(dst, v []float64, g, width int) {
	for n := range len(dst) / width {
		copy(dst[n*width:], s.group(v, n, g, width))
	}
}

// features are a source's features of one lane, and the gradient of the student's.
type features struct {
	teacher  []float64 // [n, groups * teacher]
	student  []float64 // [n, groups * student]
	gradient []float64 // [n, groups * student]

	ownTeacher, ownStudent []float64 // memory for those that are not the batch's own

	// Of a shared source:
	standard Pair    // the head's features, standardised
	scale    float64 // that they were multiplied by
}

func newFeatures(s source, n int, gradient []float64) features {
	f := features{gradient: gradient}
	if s.rearranged() {
		f.ownStudent = make([]float64, n*s.groups*s.student)
	}
	if s.ownsGradient() {
		f.gradient = make([]float64, n*s.groups*s.student)
	}
	if s.shared {
		f.standard = Pair{make([]float64, len(gradient)), make([]float64, len(gradient))}
	}
	if s.teacher > 0 && (s.rearranged() || s.standardize && !s.shared) {
		f.ownTeacher = make([]float64, n*s.groups*s.teacher)
	}
	return f
}

// read brings a head's features into the source's form. m is nil for a source that is not standardised.
func (f *features) read(s source, p Pair, m *Moments) {
	if s.shared {
		f.scale = 1 / max(m.deviation(), minDeviation)
		m.centre(f.standard.Teacher, p.Teacher, f.scale)
		m.centre(f.standard.Student, p.Student, f.scale)
		p, m = f.standard, nil
	}
	f.teacher, f.student = p.Teacher, p.Student
	if s.signed {
		if m != nil {
			f.teacher = f.ownTeacher[len(p.Teacher):]
			m.standardize(f.teacher, p.Teacher)
		}
		f.teacher, f.student = withNegatives(f.ownTeacher, f.teacher), withNegatives(f.ownStudent, f.student)
		return
	}
	if s.order != nil {
		f.student = f.ownStudent
		permute(f.student, p.Student, s.order)
	}
	if f.ownTeacher == nil {
		return
	}
	f.teacher = f.ownTeacher
	switch {
	case s.order != nil && m != nil:
		m.standardize(f.teacher, p.Teacher)
		shuffled := f.teacher
		for n, c := 0, len(s.order); n < len(shuffled); n += c {
			row := slices.Clone(shuffled[n : n+c])
			permute(shuffled[n:n+c], row, s.order)
		}
	case s.order != nil:
		permute(f.teacher, p.Teacher, s.order)
	default:
		m.standardize(f.teacher, p.Teacher)
	}
}

// permute writes row by row dst_j = src_order(j).
func permute(dst, src []float64, order []int) {
	for c := len(order); len(dst) > 0; dst, src = dst[c:], src[c:] {
		for j, from := range order {
			dst[j] = src[from]
		}
	}
}

// withNegatives writes each value of src to dst, followed by its negative, and returns dst. src may be the second half of dst.
func withNegatives(dst, src []float64) []float64 {
	for i, v := range src {
		dst[2*i], dst[2*i+1] = v, -v
	}
	return dst
}

// addBack adds a source's own gradient to the head's.
func (f *features) addBack(s source, head []float64) {
	if s.shared {
		for i := range f.gradient {
			f.gradient[i] *= f.scale
		}
	}
	if !s.rearranged() {
		for i, g := range f.gradient {
			head[i] += g
		}
		return
	}
	if s.signed {
		for i := range head {
			head[i] += f.gradient[2*i] - f.gradient[2*i+1]
		}
		return
	}
	for g, c := f.gradient, len(s.order); len(g) > 0; g, head = g[c:], head[c:] {
		for j, to := range s.order {
			head[to] += g[j]
		}
	}
}
