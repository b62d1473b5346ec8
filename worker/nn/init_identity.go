package nn

import (
	"pupil/internal/kernel"
	"pupil/internal/random"
)

// InitIdentity is Init, except that layers begin close to passing their input on. A deep network then learns like a shallow one at first:
//
//   - The norm that ends a residual branch has the scale 0 (Goyal et al., "Accurate, Large Minibatch SGD", 2017).
//   - A depthwise filter copies its pixel, or with a stride blurs it. A random one erases some frequencies of its channel.
//   - The norm behind it has the shift 1, so that the activation cuts off little.
func (n *Network) InitIdentity(s *State, seed uint64) {
	n.Init(s, seed)
	values := func(param int) []float32 { return s.Params[n.params[param].Offset:][:n.params[param].Len] }
	maker := make([]layer, len(n.values))
	for _, l := range n.layers {
		maker[l.out] = l
		switch {
		case l.depthwise:
			identityFilters(values(l.weight), l.geometry, random.New(random.PurposeInit, seed, uint64(l.weight)))
			shift := values(l.weight + 2)
			for c := range shift {
				shift[c] = 1
			}
		case l.kind == join && maker[l.in[1]].kind != shortcut: // whose new channels are zeros: ReLU would pass no gradient
			clear(values(maker[l.in[0]].weight + 1))
		}
	}
}

// identityFilters draws depthwise filters [R, S, C]. A norm follows them, so their size only says how soon training changes them.
func identityFilters(w []float32, g kernel.Conv, r *random.Stream) {
	const noise = 0.06
	peak, profile := 0.3, map[int]float64{0: 1} // by the distance from the centre
	if g.Stride > 1 {
		peak, profile = 0.2, map[int]float64{-1: 0.5, 0: 1, 1: 0.5}
	}
	for tap := range g.R * g.S {
		mean := float64(peak * profile[tap/g.S-g.R/2] * profile[tap%g.S-g.S/2])
		for c := range g.C {
			w[tap*g.C+c] = float32(mean + float64(noise*r.Normal()))
		}
	}
}
