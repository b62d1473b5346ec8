// Package texttower embeds texts with the text side of CLIP or SigLIP. The cosine of a text's embedding and an image's, times [Tower.Scale], is the
// logit that the text describes the image.
package texttower

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"pupil/internal/base/random/elementary"
	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/net/infer"
	"pupil/storage/safetensors"
)

// Tower is immutable and safe for concurrent use. Its weights stay in their file's memory, so only those that are used become resident.
type Tower struct {
	*arch.Text
	Scale   float64
	tensors *safetensors.File
}

// New makes a tower of what weights.Model.Text has found.
func New(design *arch.Text, tensors []safetensors.Tensor) (*Tower, error) {
	t := &Tower{Text: design, tensors: &safetensors.File{Tensors: tensors}}
	scale, err := t.rows("logit_scale", 0, 1)
	if err != nil {
		return nil, err
	}
	if t.Scale = elementary.Exp(float64(scale[0])); !(t.Scale > 0 && t.Scale < 1e6) {
		return nil, fmt.Errorf("logit_scale is %v", scale[0])
	}
	return t, nil
}

// rows slices a tensor along its first dimension.
func (t *Tower) rows(name string, first, count int) ([]float32, error) {
	tensor, _ := t.tensors.Lookup(name) // arch has found each
	if first < 0 || first+count > tensor.Shape[0] {
		return nil, fmt.Errorf("%s has no row %d: the tokenizer does not belong to the weights", name, first+count-1)
	}
	size := len(tensor.Data) / tensor.Shape[0]
	tensor.Shape, tensor.Data = append([]int{count}, tensor.Shape[1:]...), tensor.Data[first*size:][:count*size]
	return tensor.View()
}

// Encoder computes embeddings. It is not safe for concurrent use.
type Encoder struct {
	*Tower
	pad       int
	net       *graph.Graph
	inference *infer.Inference
}

// NewEncoder prepares for texts of up to longest tokens, which must not exceed Tokens. pad is the tokenizer's id for padding.
func (t *Tower) NewEncoder(longest, pad, threads int) (*Encoder, error) {
	if !t.Causal { // else what follows a text changes nothing
		longest = t.Tokens
	}
	g := arch.NewTextTower(t.Transformer, longest, t.Projection)
	state := g.NewState()
	for i, p := range slices.Concat(g.Params, g.Fixed) {
		values, err := t.rows(p.Name, 0, p.Shape[0])
		switch {
		case err != nil:
			return nil, err
		case i < len(g.Params):
			p.Inward(p.Of(state.Params), values)
		default:
			state.Fixed = append(state.Fixed, values)
		}
	}
	frozen, err := infer.Freeze(g.Bind(state), infer.FreezeConfig{})
	if err != nil {
		return nil, err
	}
	inference, err := infer.New(frozen, infer.Config{Batch: 1, Values: g.ValuesOf(graph.Projection), Places: make(chan struct{}, max(0, threads-1))})
	return &Encoder{t, pad, g, inference}, err
}

// Embed returns the embedding of a text's token ids.
func (e *Encoder) Embed(ctx context.Context, ids []int) ([]float32, error) {
	count := e.net.Values[0].W
	positions, err := e.rows("pos_embed", 0, count)
	if err = cmp.Or(err, ctx.Err()); err != nil {
		return nil, err
	}
	input := slices.Clone(positions)
	for i, id := range slices.Concat(ids, slices.Repeat([]int{e.pad}, count-len(ids))) {
		row, err := e.rows("token_embed", id, 1)
		if err != nil {
			return nil, err
		}
		for k, v := range row {
			input[i*e.Width+k] += v
		}
	}
	if err := e.inference.Run(input); err != nil {
		return nil, err
	}
	all := e.inference.Value(e.net.Value(graph.Projection))
	return slices.Clone(all[e.summary(ids)*e.Projection:][:e.Projection]), nil
}

// summary is the place of the token that stands for a whole text.
func (t *Tower) summary(ids []int) int {
	switch {
	case !t.Causal:
		return t.Tokens - 1
	case slices.Contains(ids, t.End):
		return slices.Index(ids, t.End)
	}
	return slices.Index(ids, slices.Max(ids))
}
