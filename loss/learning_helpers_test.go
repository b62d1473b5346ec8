package loss_test

import (
	"math"
	"slices"
	"sync"
	"testing"

	"pupil/internal/base/random"
	"pupil/loss"
)

// lesson is a synthetic set whose classes are known: ten Gaussian clusters with centres at random. The teacher sees an original with a little noise,
// the student with more, and rotated. The teacher's logit of a class is -|x - centre|^2 / (2 blur^2): Bayes' rule for equally frequent classes,
// and the larger the blur, the less sure.
type lesson struct {
	seed       uint64
	classes    int
	dims       int
	centres    []float64 // [classes, dims]
	train, out set       // gone through in order; held out
	teacher    float64   // I(T;T') in nats: the teacher's two views of the held-out samples
}

// lessons are made once, one for each of three seeds.
var lessons = sync.OnceValue(func() (all []lesson) {
	for seed := uint64(1); seed <= 3; seed++ {
		l := lesson{seed: seed, classes: 10, dims: 8}
		l.centres = normals(random.New(random.PurposeTest, seed, 1), l.classes*l.dims, 1.6)
		l.train, l.out = l.draw(4, 8192), l.draw(5, 4096)
		l.teacher = information(l.out.teacher, l.out.other, l.out.n)
		all = append(all, l)
	}
	return all
})

// logits writes the teacher's, [classes], for x [dims].
func (l lesson) logits(dst, x []float64) {
	const blur = 1.1
	for k := range dst {
		d := 0.0
		for i, v := range x {
			e := v - l.centres[k*l.dims+i]
			d += e * e
		}
		dst[k] = -d / (2 * blur * blur)
	}
}

// set is n samples of a lesson.
type set struct {
	n       int
	class   []int     // [n]
	teacher []float64 // [n, classes], the teacher's logits of its view
	other   []float64 // [n, classes], the teacher's logits of the student's view, before it is rotated
	student []float64 // [n, dims], the student's view
}

// draw makes n samples; the rotation is that of the seed.
func (l lesson) draw(purpose uint64, n int) set {
	s := random.New(random.PurposeTest, l.seed, purpose)
	c, d := l.classes, l.dims
	turn := rotation(random.New(random.PurposeTest, l.seed, 2), d)
	out := set{n, make([]int, n), make([]float64, n*c), make([]float64, n*c), make([]float64, n*d)}
	mild, strong := make([]float64, d), make([]float64, d)
	for i := range n {
		k := s.IntN(c)
		out.class[i] = k
		for j := range d {
			x := l.centres[k*d+j] + 0.6*s.Normal()
			mild[j], strong[j] = x+0.3*s.Normal(), x+0.6*s.Normal()
		}
		l.logits(out.teacher[i*c:][:c], mild)
		l.logits(out.other[i*c:][:c], strong)
		for j := range d {
			out.student[i*d+j] = dot(turn[j*d:][:d], strong)
		}
	}
	return out
}

// rotation is a random orthogonal matrix [d, d], by Gram and Schmidt.
func rotation(s *random.Stream, d int) []float64 {
	m := normals(s, d*d, 1)
	for i := range d {
		row := m[i*d:][:d]
		for j := range i {
			other, dot := m[j*d:][:d], 0.0
			for k, v := range row {
				dot += v * other[k]
			}
			for k := range row {
				row[k] -= dot * other[k]
			}
		}
		length := 0.0
		for _, v := range row {
			length += v * v
		}
		for k := range row {
			row[k] /= math.Sqrt(length)
		}
	}
	return m
}

// network is the student: a hidden layer with ReLU, then a linear one. It learns by Adam.
type network struct {
	in, hidden, out     int
	w, g, first, second []float64 // weights [hidden, in], biases [hidden], weights [out, hidden], biases [out]
	step                int
	act, y              []float64 // of the last forward, [n, hidden] and [n, out]
}

func newNetwork(seed uint64, in, hidden, out int) *network {
	size := hidden*in + hidden + out*hidden + out
	n := &network{in: in, hidden: hidden, out: out}
	s := random.New(random.PurposeTest, seed, 3)
	n.w = slices.Concat(normals(s, hidden*in, math.Sqrt(2/float64(in))), make([]float64, hidden),
		normals(s, out*hidden, math.Sqrt(1/float64(hidden))), make([]float64, out))
	n.g, n.first, n.second = make([]float64, size), make([]float64, size), make([]float64, size)
	return n
}

// layers cuts a vector of parameters or gradients.
func (n *network) layers(v []float64) (w1, b1, w2, b2 []float64) {
	a, b := n.hidden*n.in, n.hidden*n.in+n.hidden
	return v[:a], v[a:b], v[b : b+n.out*n.hidden], v[b+n.out*n.hidden:]
}

// forward returns the logits [samples, out] of x [samples, in].
func (n *network) forward(x []float64) []float64 {
	w1, b1, w2, b2 := n.layers(n.w)
	n.act, n.y = n.act[:0], n.y[:0]
	for i := 0; i < len(x); i += n.in {
		row := x[i : i+n.in]
		for h, v := range b1 {
			n.act = append(n.act, max(v+dot(w1[h*n.in:][:n.in], row), 0))
		}
		act := n.act[len(n.act)-n.hidden:]
		for o, v := range b2 {
			n.y = append(n.y, v+dot(w2[o*n.hidden:][:n.hidden], act))
		}
	}
	return n.y
}

// backward sets the gradient of the parameters from that of the logits of the last forward.
func (n *network) backward(x, gy []float64) {
	clear(n.g)
	_, _, w2, _ := n.layers(n.w)
	g1, gb1, g2, gb2 := n.layers(n.g)
	back := make([]float64, n.hidden)
	for i := range len(x) / n.in {
		act := n.act[i*n.hidden:][:n.hidden]
		clear(back)
		for o, g := range gy[i*n.out:][:n.out] {
			gb2[o] += g
			axpy(g2[o*n.hidden:][:n.hidden], g, act)
			axpy(back, g, w2[o*n.hidden:][:n.hidden])
		}
		for h, g := range back {
			if act[h] > 0 {
				gb1[h] += g
				axpy(g1[h*n.in:][:n.in], g, x[i*n.in:][:n.in])
			}
		}
	}
}

// adam moves the parameters (Kingma and Ba, 2015).
func (n *network) adam(rate float64) {
	const beta1, beta2 = 0.9, 0.999
	n.step++
	c1, c2 := 1-math.Pow(beta1, float64(n.step)), 1-math.Pow(beta2, float64(n.step))
	for i, g := range n.g {
		n.first[i] += (1 - beta1) * (g - n.first[i])
		n.second[i] += (1 - beta2) * (g*g - n.second[i])
		n.w[i] -= rate * (n.first[i] / c1) / (math.Sqrt(n.second[i]/c2) + 1e-8)
	}
}

func dot(a, b []float64) float64 {
	v := 0.0
	for i, x := range a {
		v += x * b[i]
	}
	return v
}

func axpy(dst []float64, a float64, x []float64) {
	for i, v := range x {
		dst[i] += a * v
	}
}

// information is that of the product joint of n samples, as Health reports it.
func information(teacher, student []float64, n int) float64 {
	heads := []loss.Head{{Teacher: len(teacher) / n, Student: len(student) / n}}
	l := must(loss.New([]loss.Config{mutualOf(loss.UpdateNatural, 1)}, heads, n, seed))
	return must(l.Lane(0, n).Evaluate(pair(teacher, student), must(l.NewState()), 0, alone)).Health.MutualInformation
}

// outcome is what a student knows of the held-out samples.
type outcome struct {
	share  float64 // I(S;T) over the teacher's own I(T;T')
	purity float64 // share of samples that are of the class that most samples of their student class have
	order  float64 // share of samples whose student class is their true class
}

// teach trains a student with a number of outputs for 200 steps, at a rate that falls linearly to 0, and examines it.
func (l lesson) teach(t *testing.T, term loss.Config, outputs int) outcome {
	t.Helper()
	const batch, steps, rate = 256, 200, 0.02
	student := newNetwork(l.seed, l.dims, 32, outputs)
	criterion := must(loss.New([]loss.Config{term}, []loss.Head{{Teacher: l.classes, Student: outputs}}, batch, l.seed))
	state, lane := must(criterion.NewState()), criterion.Lane(0, batch)
	for step := range steps {
		at := step % (l.train.n / batch) * batch
		progress := float64(step) / steps
		x := l.train.student[at*l.dims:][:batch*l.dims]
		views := pair(l.train.teacher[at*l.classes:][:batch*l.classes], student.forward(x))
		r, err := lane.Evaluate(views, state, progress, alone)
		if err != nil {
			t.Fatalf("seed %d, step %d: %v", l.seed, step, err)
		}
		state = r.State
		student.backward(x, r.Gradients[0])
		student.adam(rate * (1 - progress))
	}
	return l.examine(student.forward(l.out.student), outputs)
}

// examine looks at logits [n, outputs] of the held-out samples.
func (l lesson) examine(y []float64, outputs int) outcome {
	counts := make([]int, outputs*l.classes)
	o := outcome{share: information(l.out.teacher, y, l.out.n) / l.teacher}
	for i, k := range l.out.class {
		row := y[i*outputs:][:outputs]
		j := slices.Index(row, slices.Max(row))
		counts[j*l.classes+k]++
		if j == k {
			o.order += 1 / float64(l.out.n)
		}
	}
	for class := range slices.Chunk(counts, l.classes) {
		o.purity += float64(slices.Max(class)) / float64(l.out.n)
	}
	return o
}
