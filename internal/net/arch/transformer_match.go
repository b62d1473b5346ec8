package arch

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"pupil/internal/net/graph"
)

// Encoder is a vision transformer that was found in a file.
type Encoder struct {
	Config
	Sources   []Source          // of all its tensors
	Input     graph.Preparation // that is usual for its kind
	Processor string            // see Match.Processor
	Notes     []string          // for the user

	kind  *kind
	tower tower
	keys  map[string]any
}

// MayBeTransformer reports by the name of a tensor whether RecogniseTransformer is worth a try.
func MayBeTransformer(tensor string) bool {
	return strings.Contains(tensor, "attn.") || strings.Contains(tensor, "attention.")
}

// RecogniseTransformer finds the vision transformer among a file's tensors. If they have the names of none, the error is ErrNames.
func RecogniseTransformer(all Shapes, h Hints) (*Encoder, error) {
	if len(all) > maxTensors {
		return nil, ErrNames
	}
	t, ok := findTower(all, "patch_embed.weight")
	if !ok {
		return nil, ErrNames
	}
	k, err := kindOf(t, h)
	if err != nil {
		return nil, err
	}
	e := &Encoder{kind: k, tower: t, keys: h.Keys, Input: k.input, Processor: k.processor}
	if err = e.measure(); err == nil {
		err = e.configure(h)
	}
	if err == nil {
		err = e.findSources()
	}
	if err != nil {
		return nil, fmt.Errorf("it looks like %s, but %w", k.title, err)
	}
	return e, nil
}

// measure reads what the tensors show.
func (e *Encoder) measure() error {
	t, d := e.tower, e.tower.measure()
	patch := t.shape("patch_embed.weight")
	d.Patch, d.Class, d.Registers, d.PreNorm = dimension(patch, 2), t.has("cls_token"), t.rows("reg_token"), t.has("norm_pre.weight")
	d.LateNorm = strings.HasSuffix(t.source("norm.weight").Name, "fc_norm.weight")
	switch {
	case t.has("attn_pool.latent"):
		d.Pool = ByAttention
	case d.Class && !d.LateNorm:
		d.Pool = ByClass
	default:
		d.Pool = ByMean
	}
	if e.kind.detects() {
		if d.Query, d.Padded = dimension(t.shape("detector.embed.weight"), 0), e.kind == owlV2; d.Query == 0 {
			return errors.New("it lacks the heads that find objects; use the weights of a model for object detection")
		}
	}
	if e.kind != dinoV3 {
		rows := t.rows("pos_embed")
		d.Grid = int(math.Sqrt(float64(rows)))
		if d.Positioned = rows - d.Grid*d.Grid; rows == 0 || !slices.Contains([]int{0, 1, d.leading()}, d.Positioned) {
			return fmt.Errorf("its %d positions do not form a square grid of patches", rows)
		}
	}
	if e.kind != dinoV2 && d.Grid > 0 { // whose positions are for 518 pixels, which nobody needs of a teacher
		e.Input.Size, e.Input.Resize = d.Grid*d.Patch, d.Grid*d.Patch
	}
	e.Config = Config{
		Architecture: e.kind.name, Width: 1, Size: e.Input.Size, Channels: dimension(patch, 1), Transformer: d,
		Outputs: dimension(t.shape("classifier.weight"), 0), Projection: dimension(t.shape("projection.weight"), 0),
	}
	return nil
}

// configure sets what the tensors do not show, as the library does whose names they have.
func (e *Encoder) configure(h Hints) (err error) {
	d, k, t := &e.Transformer, e.kind, e.tower
	var s settings
	if t.blocks == "blocks." {
		err = e.followTimm(k, h)
		if _, meta := t.all[t.prefix+"mask_token"]; meta && k == dinoV2 && d.Registers == 0 {
			d.Resampling = graph.Offset
		}
	} else if s, err = settingsOf(h.Keys, "vision"); err == nil {
		err = e.followTransformers(s, h)
	}
	if k == dinoV3 {
		d.Rotary = cmp.Or(s.Rotary, 100)
	}
	if d.Gated && s.Activation == "" || d.Gated && k == dinoV2 { // whose hidden_act is that of the MLP without a gate
		d.Activation = graph.SiLU
	}
	if err == nil && h.Name() == "" {
		if d.Heads == 0 || d.Width%d.Heads != 0 {
			return errors.New("the number of attention heads cannot be inferred from the weights; give the folder that has the model's config.json")
		}
		e.Notes = append(e.Notes, fmt.Sprintf("%s has no config.json; assuming %s with %d attention heads and %s", h.File, k.title,
			d.Heads, d.Activation))
	}
	return err
}

func (e *Encoder) followTransformers(s settings, h Hints) error {
	d, heads := &e.Transformer, e.kind.heads
	if h.Keys == nil {
		heads = usualHeads(e.kind, d.Width)
	}
	switch e.kind {
	case dinoV2:
		d.Reads = ByBoth
		if d.Registers > 0 || h.Name() == "dinov2_with_registers" {
			d.Resampling = graph.Antialiased
		}
	case clip:
		d.LateNorm, d.Reads = true, ByMean
	case sigLIP:
		d.Reads = ByMean
	}
	if e.Outputs == 0 {
		d.Reads = ""
	}
	return d.follow(e.kind, s, heads)
}

func (e *Encoder) findSources() error {
	g, err := New(e.Config)
	if err != nil {
		return err
	}
	zeros := []string{"projection.bias"}
	if e.Transformer.PreNorm {
		zeros = append(zeros, "patch_embed.bias")
	}
	if e.Sources, err = e.tower.sources(slices.Concat(g.Params, g.Fixed), zeros...); err != nil {
		return err
	}
	extra := e.tower.extra(e.Sources)
	if i := slices.IndexFunc(extra, func(name string) bool { return !heads.MatchString(name) }); i >= 0 {
		return fmt.Errorf("it also has the unknown tensor %.80s", extra[i])
	}
	for name := range e.tower.all {
		if local, _ := strings.CutPrefix(name, e.tower.parent()); e.Outputs == 0 && heads.MatchString(local) && e.tower.prefix != "" {
			extra = append(extra, local)
		}
	}
	if len(extra) > 0 {
		e.Notes = append(e.Notes, fmt.Sprintf("the classifier has extra layers, such as %.80s, whose operations cannot be inferred from the weights; "+
			"it is left out, and only the features are used", slices.Min(extra)))
	}
	return nil
}

// Text is the text tower of CLIP, SigLIP or OWL-ViT.
type Text struct {
	Transformer
	Vocabulary, Tokens int // rows of its tables of embeddings and of positions
	Projection         int
	End                int // CLIP's id of the token whose output counts; -1: the highest id of a text. SigLIP's is the last of all Tokens.

	Sources []Source // of NewTextTower's tensors, token_embed, pos_embed and logit_scale
}

// ErrNoText says that a model has no text tower.
var ErrNoText = errors.New("it has no text tower")

// Text finds the text tower that belongs to the vision transformer.
func (e *Encoder) Text() (*Text, error) {
	t, ok := findTower(e.tower.all, "token_embed")
	if !ok || e.kind != clip && e.kind != sigLIP && !e.kind.detects() {
		return nil, ErrNoText
	}
	x := &Text{Transformer: t.measure(), Vocabulary: t.rows("token_embed"), Tokens: t.rows("pos_embed"), End: 49407}
	x.Causal, x.Projection = e.kind != sigLIP, cmp.Or(e.Projection, e.Transformer.Width)
	s, err := settingsOf(e.keys, "text")
	heads := map[*kind]int{clip: 8, sigLIP: 12, owlViT: 8, owlV2: 8}[e.kind]
	if err == nil {
		err = x.follow(e.kind, s, heads)
	}
	if e.kind.detects() || s.End != nil && *s.End == 2 { // a mistake in CLIP's first files, which transformers takes as a sign
		x.End = -1
	} else if s.End != nil {
		x.End = *s.End
	}
	if query := e.Transformer.Query; err == nil && query > 0 && query != x.Projection {
		err = fmt.Errorf("its embeddings have %d values, and those of the patches %d", x.Projection, query)
	}
	faults := faultList{err}
	x.validateBlocks(&faults)
	faults.within("the number of positions", x.Tokens, 2, 4096)
	if err = errors.Join(faults...); err == nil {
		g := NewTextTower(x.Transformer, 1, x.Projection)
		b := graph.Builder{Graph: g}
		b.Fixed("token_embed", x.Vocabulary, x.Width)
		b.Fixed("pos_embed", x.Tokens, x.Width)
		b.Fixed("logit_scale", 1)
		x.Sources, err = t.sources(slices.Concat(g.Params, g.Fixed), "text_projection.bias")
	}
	if extra := t.extra(x.Sources); err == nil && len(extra) > 0 {
		err = fmt.Errorf("it also has the tensor %.80s", extra[0])
	}
	if err != nil {
		return nil, fmt.Errorf("its text tower: %w", err)
	}
	return x, nil
}
