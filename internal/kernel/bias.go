package kernel

// Bias makes n the norm y = act(x + bias) of c channels, so that a network whose norms are folded trains with the same functions as one that has them.
// bias may be nil. Only Leaky has slopes, which its strips keep in place of the shift.
func (n *Norm) Bias(c int, bias, slopes []float32, act Activation) {
	n.c, n.act = c, act
	clear(grow(&n.strips, (c+stripWidth-1)/stripWidth))
	for k := range c {
		s, i := of(n.strips, k)
		s.scale[i] = 1
		if bias != nil {
			s.mean[i] = -bias[k]
		}
		if act == Leaky {
			s.shift[i] = slopes[k]
		}
	}
}

// FinishBias is Finish for a norm from Bias. Either gradient may be nil. No Apply need follow, since dz is the gradient of the norm's input.
func (s *NormGradient) FinishBias(dBias, dSlopes []float32) {
	for k := range s.c {
		p, i := of(s.strips, k)
		p.slope[i] = 0
		if dBias != nil {
			dBias[k] = float32(p.sums[i])
		}
		if dSlopes != nil {
			dSlopes[k] = float32(p.products[i])
		}
	}
	s.x, s.applied = s.dz, true
}

// biasedGeneric computes the activation's input z for a strip's channels, and the factors of which act(z) = z * gain and act'(z) = slope.
func biasedGeneric(s *strip, act Activation, x []float32) (z, gain, slope [stripWidth]float32) {
	if act == Leaky {
		for i, v := range x {
			if z[i], gain[i] = v-s.mean[i], s.shift[i]; z[i] > 0 {
				gain[i] = 1
			}
		}
		return z, gain, gain
	}
	for i, v := range x {
		z[i] = float32((v-s.mean[i])*s.scale[i]) + s.shift[i]
	}
	Sigmoid(z[:], gain[:])
	for i, g := range gain {
		slope[i] = g * (1 + float32(z[i]*(1-g)))
	}
	return z, gain, slope
}

// biasApplyGeneric is normApplyGeneric of one row for Leaky and SiLU.
func biasApplyGeneric(s []strip, act Activation, x, y []float32) {
	for c := 0; c < len(x); c += stripWidth {
		n := min(stripWidth, len(x)-c)
		z, gain, _ := biasedGeneric(&s[c/stripWidth], act, x[c:][:n])
		for i := range n {
			y[c+i] = z[i] * gain[i]
		}
	}
}

// biasBackwardGeneric computes dz = dy * act'(z) for a strip's channels, and returns dz * (x - mean). For Leaky it returns dy * min(z, 0) instead, which
// is the gradient of the slopes.
func biasBackwardGeneric(s *strip, act Activation, x, dy, dz []float32) (products [stripWidth]float32) {
	z, _, slope := biasedGeneric(s, act, x)
	for i, v := range x {
		if dz[i], products[i] = float32(dy[i]*slope[i]), float32(dy[i]*min(z[i], 0)); act != Leaky {
			products[i] = float32(dz[i] * (v - s.mean[i]))
		}
	}
	return products
}

// biasBackwardSumsGeneric is normBackwardSumsGeneric for Leaky and SiLU, with the products of biasBackwardGeneric.
func biasBackwardSumsGeneric(rows, n, stride int, x, dy []float32, s []strip, act Activation, dz []float32) {
	for r := range rows {
		for c := 0; c < n; c += stripWidth {
			p, at, k := &s[c/stripWidth], r*stride+c, min(stripWidth, n-c)
			products := biasBackwardGeneric(p, act, x[at:][:k], dy[at:], dz[at:])
			for i := range k {
				p.sums[i] += float64(dz[at+i])
				p.products[i] += float64(products[i])
			}
		}
	}
}
