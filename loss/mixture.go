package loss

import (
	"fmt"
	"math"

	"pupil/internal/kernel"
)

// smallest bounds q / exp(shift), so that s / q stays finite. It is met only where p(s) has a class of probability
// e^-600, and counts as the floor of log q does. That floor itself is never met: with the floors of P a ratio is at
// least 1e-12, and t and s sum to 1.
const smallest = 0x1p-960

// mixture evaluates, for each feature group, -mean_n log q_n with q_n = sum_ij t_ni s_nj r_ij and r_ij = p(s|t)_ij / p(s)_j, which takes a
// second round of sums, because r comes from the first.
//
// A sample's responsibilities e_ij = t_ni s_nj r_ij / q_n add up to 1, and M = sum_n e is what crosses the lanes:
// -M_ij / N is the term's derivative with respect to log r_ij = log P_ij - log P_i. - log p(s)_j. So
//
//	d/dP_ij = (1/N) (sum_k M_ik / P_i. - M_ij / P_ij), each part unless under the floor
//	d/dlog p(s)_j = (1/N) sum_i M_ij
//
// and the sample's own s_nj has -(1/N) sum_i t_ni r_ij / q_n besides (see directions). All ratios are divided by
// exp(shift), shift the largest -log p(s)_j, so that none overflows whatever the prior is.
func (l *Lane) mixture(reduce Reduce) (float64, error) {
	clear(l.mixed)
	clear(l.surprises)
	x := l.loss.mainSource()
	for g, m := range l.mutuals {
		p := l.softened[l.loss.main].group(x, g)
		m.countMixture(p, l.u[:l.rows(x)], l.spare[:len(p.s)], l.loss.unit, l.surprises)
	}
	for _, v := range l.surprises { // the format has room for one value of each sample, not of each group too
		l.loss.unit.addValue(l.mixed[len(l.mixed)-2:], v)
	}
	if err := reduce(l.mixed); err != nil {
		return 0, fmt.Errorf("reduce the mixture's responsibilities: %w", err)
	}
	samples := l.loss.rows(x)
	for _, m := range l.mutuals {
		m.mixtureGradient(l.loss.unit, samples)
	}
	return l.loss.unit.readValue(l.mixed[len(l.mixed)-2:]) / samples, nil
}

// ratios sets aux to r / exp(shift) and returns shift.
func (m *mutual) ratios() (shift float64) {
	for _, v := range m.logS {
		shift = max(shift, -v)
	}
	c := m.joint.student
	for i := range m.joint.rows {
		for j, v := range m.joint.logP[i*c:][:c] {
			m.aux[i*c+j] = v - m.joint.logRows[i] - (m.logS[j] + shift)
		}
	}
	kernel.Exps(m.aux, m.aux)
	return shift
}

// countMixture adds the samples' responsibilities to the group's sums, and their values, -log q_n, to values [n]. q [n] and spare [n, Cs] are scratch.
func (m *mutual) countMixture(p probabilities, q, spare []float64, format fixed, values []float64) {
	shift, teacher, c := m.ratios(), m.joint.teacher, m.joint.student
	kernel.Multiply64(len(q), teacher, c, p.t, m.aux, m.v)
	for n := range q {
		sum, v := 0.0, m.v[n*c:][:c]
		for j, s := range p.s[n*c:][:c] {
			sum += float64(s * v[j])
		}
		q[n] = sum
	}
	logQ := spare[:len(q)]
	kernel.Logs(logQ, q, smallest, 0)
	for n := range q {
		if q[n] < smallest {
			q[n] = math.Inf(1) // the sample has neither responsibilities nor a gradient of its own
			values[n] -= logFloor
		} else {
			values[n] -= logQ[n] + shift
		}
	}
	kernel.DivideRows(c, m.v, q, m.v)
	kernel.DivideRows(c, p.s, q, spare)
	kernel.CountProducts(len(q), teacher, c, p.t, m.aux, spare, format.scale, m.sums)
}

// mixtureGradient sets g and dlogS from the responsibilities.
func (m *mutual) mixtureGradient(format fixed, samples float64) {
	c := m.joint.student
	clear(m.dlogS)
	for i := range m.joint.rows {
		row := 0.0
		for j, q := range m.sums[i*c:][:c] {
			e := format.value(q) / samples
			row += e
			m.dlogS[j] += e
			m.g[i*c+j] = 0
			if p := m.joint.p[i*c+j]; p >= floor {
				m.g[i*c+j] = -e / p
			}
		}
		if m.joint.rows[i] < floor {
			continue
		}
		row /= m.joint.rows[i]
		for j := range c {
			m.g[i*c+j] += row
		}
	}
}
