package loss

import "pupil/internal/kernel"

// This file holds what is computed sample by sample: softmaxes, what a sample adds to the sums, and its gradient. Where a head has
// positions, each is a sample here.

// distributions fills features and their probabilities.
func (l *Lane) distributions(b Batch, moments []*Moments) {
	for i, x := range l.loss.sources {
		var m *Moments
		if x.standardize {
			m = moments[x.head]
		}
		l.features[i].read(x, b.Heads[x.head], m)
	}
	for i, spec := range l.loss.softmaxes {
		v, x, f := &l.softened[i], l.loss.sources[spec.source], &l.features[spec.source]
		for g := range x.groups {
			p := v.group(x, g)
			x.columns(p.logS, f.student, g, x.student)
			spec.addPrior(p.logS)
			softmaxes(p.s, p.logS, x.student, spec.student)
			if x.teacher > 0 {
				x.columns(p.logT, f.teacher, g, x.teacher)
				spec.addPrior(p.logT)
				softmaxes(p.t, p.logT, x.teacher, spec.teacher)
			}
		}
	}
}

// addPrior adds the softmax's log prior, if it has one, to each row of logits.
func (x softmax) addPrior(logits []float64) {
	for i := 0; x.logPrior != nil && i < len(logits); i++ {
		logits[i] += (*x.logPrior)[i%len(*x.logPrior)]
	}
}

// count adds every sample to the sums.
func (l *Lane) count(b Batch) {
	at := l.loss.layout
	x, f := l.loss.mainSource(), &l.features[l.loss.softmaxes[l.loss.main].source]
	rows, size := l.rows(x), x.teacher*x.student
	countLargest(l.sums[at.studentCounts:][:x.groups*x.student], f.student, x.student)
	if x.teacher > 0 {
		countLargest(l.sums[at.teacherCounts:][:x.groups*x.teacher], f.teacher, x.teacher)
	}
	for g := range x.groups {
		p := l.softened[l.loss.main].group(x, g)
		if !l.loss.joint {
			for i, s := range p.s {
				l.sums[at.marginal+g*x.student+i%x.student] += l.loss.unit.count(s)
			}
			continue
		}
		kernel.CountProducts(rows, x.teacher, x.student, p.t, nil, p.s, l.loss.unit.scale, l.sums[at.joint+g*size:])
		if at.logPosterior >= 0 {
			logS := l.u[:len(p.s)]
			floorLogs(logS, p.s, p.logS)
			kernel.CountProducts(rows, x.teacher, x.student, p.t, nil, logS, l.loss.wide.scale, l.sums[at.logPosterior+g*size:])
		}
	}
	for i := range l.loss.parts {
		l.countValues(i, b)
	}
}

// countLargest counts, for each channel, the rows of features in which it is the largest of its group of some width.
func countLargest(counts []int64, features []float64, width int) {
	for ; len(features) > 0; features = features[len(counts):] {
		for at := 0; at < len(counts); at += width {
			counts[at+largest(features[at:][:width])]++
		}
	}
}

// floorLogs writes log max(s, floor), given s and its exact logarithm.
func floorLogs(dst, s, logS []float64) {
	for j, p := range s {
		dst[j] = logS[j]
		if p < floor {
			dst[j] = logFloor
		}
	}
}

// countValues adds a part's values, if it is a mean over samples.
func (l *Lane) countValues(part int, b Batch) {
	p, at := l.loss.parts[part], l.loss.layout
	if p.kind == kindTarget {
		l.countTargets(part, b)
		return
	}
	x, f := l.loss.sources[p.source], &l.features[p.source]
	sum := l.sums[at.values+2*part:][:2]
	if p.kind == kindGiven {
		l.loss.unit.addValue(sum, b.Given[p.number])
		return
	}
	if p.kind == kindContrast {
		l.contrasts[part].share(l.sums[at.gathered[part]+l.first*contrastWords(x.student):], f.student, b)
		return
	}
	divergences := l.u[:l.rows(x)]
	if p.kind == kindStart || p.kind == kindKL {
		clear(divergences)
		for g := range x.groups {
			addDivergences(divergences, l.softened[p.softmax].group(x, g), x.student)
		}
	}
	for n := range l.rows(x) {
		switch p.kind {
		case kindStart, kindKL:
			l.loss.unit.addValue(sum, p.teacherWeight(x, f, n)*divergences[n]/float64(x.groups))
		case kindDistance:
			l.loss.unit.addValue(sum, distances[p.Name].of(x.group(f.teacher, n, 0, x.teacher), x.group(f.student, n, 0, x.student)))
		case kindCross:
			logS := x.group(l.softened[p.softmax].logS, n, 0, x.student)
			answers, count := b.answers(n)
			for _, a := range answers[:count] {
				l.loss.unit.addValue(sum, a.share*p.classWeight(a.label)*crossEntropy(logS, a.label, p.LabelSmoothing, p.LabelPrior))
			}
		}
	}
	if p.kind == kindCross && part == l.loss.firstCross() {
		l.countHits(x, f, b)
	}
}

// firstCross is the number of the first cross_entropy part, whose features Health's accuracy is about, or -1.
func (l *Loss) firstCross() int {
	for i, p := range l.parts {
		if p.Name == CrossEntropy && !p.Given {
			return i
		}
	}
	return -1
}

func (l *Lane) countHits(x source, f *features, b Batch) {
	at := l.loss.layout
	for n, y := range b.Labels {
		if _, count := b.answers(n); count == 0 {
			continue
		}
		l.sums[at.labelled]++
		if largest(x.group(f.student, n, 0, x.student)) == y {
			l.sums[at.hits]++
		}
	}
}

// addDivergences adds KL(t || s) = sum_j t_j (log t_j - log s_j) of each row to its sum.
func addDivergences(sums []float64, p probabilities, width int) {
	for n, sum := range sums {
		logT, logS := p.logT[n*width:][:width], p.logS[n*width:][:width]
		for j, t := range p.t[n*width:][:width] {
			sum += float64(t * (logT[j] - logS[j]))
		}
		sums[n] = sum
	}
}

// crossEntropy is -sum_j y_j log s_j with y = (1 - smoothing) onehot(label) + smoothing prior. An empty prior is uniform.
func crossEntropy(logS []float64, label int, smoothing float64, prior []float64) float64 {
	v := -float64((1 - smoothing) * logS[label])
	for j, share := range prior {
		v -= float64(float64(smoothing*share) * logS[j])
	}
	if smoothing > 0 && len(prior) == 0 {
		sum := 0.0
		for _, p := range logS {
			sum += p
		}
		v -= float64(smoothing / float64(len(logS)) * sum)
	}
	return v
}

// readTerms sets Result.Terms, but for the mutual information's value.
func (l *Lane) readTerms(progress float64) {
	for i, p := range l.loss.parts {
		t := p.term(progress)
		sum := l.loss.unit.readValue(l.sums[l.loss.layout.values+2*i:][:2])
		if p.kind == kindContrast {
			t.Value = l.contrasts[i].evaluate(l.sums[l.loss.layout.gathered[i]:], p.StudentTemperature)
		} else if p.kind != kindMutual {
			t.Value = sum / l.samples(&p)
		}
		l.result.Terms[i] = t
	}
}

// gradient fills Result.Gradients.
func (l *Lane) gradient(b Batch) {
	for _, g := range l.result.Gradients {
		clear(g)
	}
	for i, x := range l.loss.sources {
		if x.ownsGradient() {
			clear(l.features[i].gradient)
		}
	}
	for i, p := range l.loss.parts {
		switch weight := l.result.Terms[i].Weight; {
		case weight == 0 || p.Given:
		case p.kind == kindContrast:
			l.contrasts[i].addGradient(l.features[p.source].gradient, l.first, weight)
		default:
			l.addGradient(p, weight, b)
		}
	}
	for i, x := range l.loss.sources {
		if x.ownsGradient() {
			l.features[i].addBack(x, l.result.Gradients[x.head])
		}
	}
}

// addGradient adds a part's gradient to that of its source.
func (l *Lane) addGradient(p part, weight float64, b Batch) {
	if p.kind == kindTarget {
		l.addTargetGradient(&p, weight, b)
		return
	}
	x, f := l.loss.sources[p.source], &l.features[p.source]
	samples := l.samples(&p)
	if p.kind == kindDistance {
		d := distances[p.Name]
		for n := range l.rows(x) {
			d.addGradient(x.group(f.gradient, n, 0, x.student), x.group(f.teacher, n, 0, x.teacher), x.group(f.student, n, 0, x.student), weight/samples)
		}
		return
	}
	weight /= p.StudentTemperature * float64(x.groups)
	for k := range x.groups {
		v := l.softened[p.softmax].group(x, k)
		u := l.u[:len(v.s)]
		if p.kind == kindMutual {
			l.mutuals[k].directions(u, l.spare[:len(u)], v, samples)
		}
		for n := range l.rows(x) {
			g, s := x.group(f.gradient, n, k, x.student), v.s[n*x.student:][:x.student]
			switch p.kind {
			case kindMutual:
				addSoftmaxGradient(g, u[n*x.student:], s, weight)
			case kindStart, kindKL:
				addDivergenceGradient(g, s, v.t[n*x.teacher:], p.teacherWeight(x, f, n)*weight/samples)
			case kindCross:
				answers, count := b.answers(n)
				for _, a := range answers[:count] {
					addCrossEntropyGradient(g, s, a.label, p.LabelSmoothing, p.LabelPrior, a.share*p.classWeight(a.label)*weight/samples)
				}
			}
		}
	}
}

// classWeight is the factor of the samples with a label.
func (c *Config) classWeight(label int) float64 {
	if len(c.ClassWeights) == 0 {
		return 1
	}
	return c.ClassWeights[label]
}

// teacherWeight is the factor of sample n in a kl term: that of the teacher's most probable class.
func (p *part) teacherWeight(x source, f *features, n int) float64 {
	if p.kind != kindKL || len(p.ClassWeights) == 0 {
		return 1
	}
	return p.ClassWeights[largest(f.teacher[n*x.groups*x.teacher:][:x.groups*x.teacher])]
}

// addSoftmaxGradient adds weight * s_j (u_j - sum_k s_k u_k): the gradient of the features when that of s is u.
func addSoftmaxGradient(g, u, s []float64, weight float64) {
	g, u = g[:len(s)], u[:len(s)]
	mean := 0.0
	for j, p := range s {
		mean += float64(p * u[j])
	}
	for j, p := range s {
		g[j] += float64(weight * float64(p*(u[j]-mean)))
	}
}

// addDivergenceGradient adds weight * (s - t).
func addDivergenceGradient(g, s, t []float64, weight float64) {
	g, t = g[:len(s)], t[:len(s)]
	for j, p := range s {
		g[j] += float64(weight * (p - t[j]))
	}
}

// addCrossEntropyGradient adds weight * (s - y).
func addCrossEntropyGradient(g, s []float64, label int, smoothing float64, prior []float64, weight float64) {
	spread := smoothing / float64(len(s))
	for j, p := range s {
		y := spread
		if len(prior) > 0 {
			y = float64(smoothing * prior[j])
		}
		if j == label {
			y += 1 - smoothing
		}
		g[j] += float64(weight * (p - y))
	}
}

// largest is the index of the largest value, the first of equal ones. It computes where it could branch: that would be the toss of a coin.
func largest(f []float64) int {
	best, top := 0, f[0]
	for j, v := range f {
		above := 0
		if v > top {
			above = 1
		}
		best += above * (j - best)
		top = max(top, v)
	}
	return best
}
