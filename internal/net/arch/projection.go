package arch

import "pupil/internal/net/graph"

// projection adds the linear layer through which a student predicts a teacher's features.
func (b *builder) projection(width int) int {
	if b.Decoder > 0 {
		return b.Linear(b.patchMap(), "decoder.projection", width, "", small, graph.Init{}, 1, 1)
	}
	init := graph.Default(b.Shape(graph.Pooled).C)
	return b.Linear(b.Value(graph.Pooled), "projection", width, "", init, init)
}

// patchMap returns the decoder's map whose cells are about as large as a transformer's patches, or else its last map.
func (b *builder) patchMap() int {
	const stride = 16
	for _, o := range b.Ops {
		if o.Type == graph.Upsample && stride*b.Values[o.In[0]].H == b.Values[0].H {
			return o.In[0]
		}
	}
	return b.Maker(b.Value(graph.Logits)).In[0]
}
