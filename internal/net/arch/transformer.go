package arch

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"pupil/internal/net/graph"
)

// Transformer is the design of a transformer with pre-norm blocks (Dosovitskiy et al., 2021). ViT, DINOv2, DINOv3, CLIP, SigLIP and OWL-ViT differ only
// in these fields, and so do the text towers of the last three.
type Transformer struct {
	Width      int              `json:"width"`
	Depth      int              `json:"depth"`
	Heads      int              `json:"heads"`
	Hidden     int              `json:"hidden"` // width of the MLPs
	Activation graph.Activation `json:"activation"`
	Epsilon    float64          `json:"epsilon"`
	Biases     string           `json:"biases"` // which of "qkv" have one
	Gated      bool             `json:"gated,omitempty"`
	LayerScale bool             `json:"layer_scale,omitempty"`
	Causal     bool             `json:"causal,omitempty"`

	Patch     int  `json:"patch"` // pixels of a side
	Class     bool `json:"class_token,omitempty"`
	Registers int  `json:"registers,omitempty"`

	Grid       int              `json:"grid,omitempty"`       // side of the square of patches whose positions were learned
	Positioned int              `json:"positioned,omitempty"` // tokens before the patches that have a position too
	Resampling graph.Resampling `json:"resampling,omitempty"`
	Rotary     float64          `json:"rotary,omitempty"` // base of rotary positions, which take the place of learned ones

	PreNorm  bool    `json:"pre_norm,omitempty"`  // a norm comes before the first block
	LateNorm bool    `json:"late_norm,omitempty"` // the last norm follows the pooling, so the feature map has none
	Pool     Pooling `json:"pool"`                // gives the pooled features
	Reads    Pooling `json:"reads,omitempty"`     // gives what the classifier reads; "": it reads the pooled features

	// Of OWL-ViT and OWLv2, which find objects (Minderer et al., 2022):
	Query  int  `json:"query,omitempty"`  // width of a patch's embedding, which is compared with those of texts; 0: the network is no detector
	Padded bool `json:"padded,omitempty"` // images are padded to squares, below and on the right
}

// Pooling is how a sequence of tokens becomes one vector.
type Pooling string

// The poolings.
const (
	ByClass     Pooling = "class token"
	ByMean      Pooling = "mean" // of the patches
	ByAttention Pooling = "attention"
	ByBoth      Pooling = "pooled and mean" // side by side; only for Reads
)

// Bounds of a Transformer, so that a broken file cannot ask for all memory. DINOv3's largest has 4,096 channels and 40 blocks.
const (
	maxChannels = 1 << 15
	maxDepth    = 256
	maxGrid     = 128 // patches of a side
)

// validate lists the faults of the design, for images of a size.
func (t Transformer) validate(size int) error {
	var faults faultList
	t.validateBlocks(&faults)
	faults.within("patch", t.Patch, 1, MaxSize)
	faults.within("registers", t.Registers, 0, 256)
	faults.within("query", t.Query, 0, maxChannels)
	if t.Rotary == 0 {
		faults.within("grid", t.Grid, 1, maxGrid)
	}
	if len(faults) > 0 {
		return errors.Join(faults...)
	}
	faults.within("size", size, t.Patch, min(MaxSize, maxGrid*t.Patch))
	faults.within("positioned", t.Positioned, 0, t.leading())
	if t.Rotary != 0 && (!(t.Rotary > 1 && t.Rotary < 1e9) || t.Width/t.Heads%4 != 0) {
		faults = append(faults, fmt.Errorf("rotary positions need a base above 1, not %v, and heads whose width is a multiple of 4", t.Rotary))
	}
	if t.Pool == ByClass && !t.Class {
		faults = append(faults, errors.New("pooling by the class token needs one"))
	}
	if t.Query > 0 && (t.Pool != ByClass || t.LateNorm) {
		faults = append(faults, errors.New("a detector must pool by the class token, after the last norm"))
	}
	oneOf(&faults, "pool", t.Pool, ByClass, ByMean, ByAttention)
	oneOf(&faults, "reads", t.Reads, "", ByMean, ByBoth)
	oneOf(&faults, "resampling", t.Resampling, graph.Bicubic, graph.Antialiased, graph.Offset)
	return errors.Join(faults...)
}

func (t Transformer) validateBlocks(faults *faultList) {
	faults.within("width", t.Width, 1, maxChannels)
	faults.within("hidden", t.Hidden, 1, 4*maxChannels)
	faults.within("depth", t.Depth, 1, maxDepth)
	if t.Heads < 1 || t.Width%t.Heads != 0 {
		*faults = append(*faults, fmt.Errorf("%d attention heads cannot share %d channels", t.Heads, t.Width))
	}
	if !(t.Epsilon > 1e-30 && t.Epsilon < 1) {
		*faults = append(*faults, fmt.Errorf("the epsilon of the layer norms is %v; it must be between 0 and 1", t.Epsilon))
	}
	oneOf(faults, "activation", t.Activation, graph.GELU, graph.GELUTanh, graph.QuickGELU, graph.SiLU)
}

func oneOf[T ~string](faults *faultList, name string, v T, known ...T) {
	if !slices.Contains(known, v) {
		*faults = append(*faults, fmt.Errorf("%s is %.40q; it must be one of %q", name, v, known))
	}
}

// leading is the number of tokens before the patches.
func (t Transformer) leading() int {
	if t.Class {
		return 1 + t.Registers
	}
	return t.Registers
}

// encoder builds a transformer. Its tensors have names like timm's; see otherNames.
type encoder struct {
	*graph.Builder
	Transformer
}

func newTransformer(c Config) *graph.Graph {
	e := encoder{graph.NewBuilder(c.Size, c.Channels), c.Transformer}
	e.Name = c.Architecture
	side, x := c.Size/e.Patch, e.embed(c.Size/e.Patch, c.Channels)
	if e.PreNorm {
		x = e.norm(x, "norm_pre")
	}
	x = e.blocks(x, side)
	if !e.LateNorm {
		x = e.norm(x, "norm")
	}
	patches := e.Take(x, "patches", e.leading(), side)
	pooled := e.pool(e.Transformer.Pool, x, patches)
	if e.LateNorm {
		pooled = e.norm(pooled, "norm")
	}
	e.Outputs[graph.FeatureMap], e.Outputs[graph.Pooled] = patches, pooled
	if e.Query > 0 {
		e.Outputs[graph.FeatureMap] = e.detect(patches, pooled)
	}
	if c.Projection > 0 {
		e.Outputs[graph.Projection] = e.linear(pooled, "projection", c.Projection)
	}
	if c.Outputs == 0 {
		return e.Graph
	}
	switch e.Reads {
	case ByMean:
		pooled = e.pool(ByMean, x, patches)
	case ByBoth:
		pooled = e.Op(graph.Op{Type: graph.Concat, In: []int{pooled, e.pool(ByMean, x, patches)}}, graph.Shape{H: 1, W: 1, C: 2 * e.Width})
	}
	e.Outputs[graph.Logits] = e.linear(pooled, "classifier", c.Outputs)
	return e.Graph
}

// detect adds the heads of OWL-ViT. Each patch gets its embedding, the shift and the scale of its logits, and the four logits of its box, side by side.
func (e encoder) detect(patches, class int) int {
	e.Block = "detector"
	x := e.norm(e.Scale(patches, class), "detector.norm")
	gelu := func(x int) int {
		return e.Op(graph.Op{Type: graph.Activate, In: []int{x}, Act: graph.GELU}, e.Values[x])
	}
	parts := []int{e.linear(x, "detector.embed", e.Query), e.linear(x, "detector.shift", 1), e.linear(x, "detector.scale", 1)}
	parts = append(parts, e.linear(gelu(e.linear(gelu(e.linear(x, "detector.box1", e.Width)), "detector.box2", e.Width)), "detector.box3", 4))
	return e.Op(graph.Op{Type: graph.Concat, In: parts}, graph.Shape{H: e.Values[x].H, W: e.Values[x].W, C: e.Query + 6})
}

// NewTextTower builds the text side of CLIP or SigLIP. Value 0 is the embeddings of some tokens with their positions, and the Projection has a row
// for each token.
func NewTextTower(t Transformer, tokens, projection int) *graph.Graph {
	e := encoder{graph.NewBuilder(0, 0), t}
	e.Name, e.Values[0] = "the text tower", graph.Shape{H: 1, W: tokens, C: t.Width}
	e.Outputs[graph.Projection] = e.linear(e.norm(e.blocks(0, 0), "norm"), "text_projection", projection)
	return e.Graph
}

// embed makes tokens of the image's patches.
func (e encoder) embed(side, channels int) int {
	patches := e.Op(graph.Op{
		Type: graph.Conv, Name: "patch_embed", In: []int{0}, Size: e.Patch, Stride: e.Patch,
		Weight: e.Param("patch_embed.weight", graph.Weight, graph.Init{}, e.Width, channels, e.Patch, e.Patch),
		Bias:   e.Param("patch_embed.bias", graph.Bias, graph.Init{}, e.Width),
	}, graph.Shape{H: side, W: side, C: e.Width})
	s := &graph.Sublayer{Grid: e.Grid, Resampling: e.Resampling}
	if e.Class {
		s.Class = e.Fixed("cls_token", e.Width)
	}
	if e.Registers > 0 {
		s.Registers = e.Fixed("reg_token", e.Registers, e.Width)
	}
	if e.Rotary == 0 {
		s.Positions = e.Fixed("pos_embed", e.Positioned+e.Grid*e.Grid, e.Width)
	}
	return e.Op(graph.Op{Type: graph.Tokens, Name: "pos_embed", In: []int{patches}, Sub: s}, graph.Shape{H: 1, W: e.leading() + side*side, C: e.Width})
}

func (e encoder) blocks(x, side int) int {
	for i := range e.Depth {
		block := fmt.Sprintf("blocks.%d.", i)
		attention := e.sublayer(block + "norm1")
		attention.Heads, attention.Causal = e.Heads, e.Causal
		if e.Rotary > 0 {
			attention.Rotary = graph.Rotary{Base: e.Rotary, Side: side}
		}
		e.attend(attention, block+"attn", e.Biases)
		attention.Out = e.Affine(block+"attn.proj", e.Width, e.Width)
		x = e.keep(graph.Attention, block+"attn", x, "", attention)
		mlp := e.sublayer(block + "norm2")
		x = e.mlp(x, block+"mlp", mlp)
		if e.LayerScale {
			attention.Gain, mlp.Gain = e.Fixed(block+"ls1", e.Width), e.Fixed(block+"ls2", e.Width)
		}
	}
	return x
}

// attend adds the layers for queries, keys and values.
func (e encoder) attend(s *graph.Sublayer, name, biases string) {
	for i, layer := range []*graph.Affine{&s.Query, &s.Key, &s.Value} {
		letter := "qkv"[i : i+1]
		layer.Weight = e.Fixed(name+"."+letter+".weight", e.Width, e.Width)
		if strings.Contains(biases, letter) {
			layer.Bias = e.Fixed(name+"."+letter+".bias", e.Width)
		}
	}
}

func (e encoder) mlp(x int, name string, s *graph.Sublayer) int {
	if e.Gated {
		s.Gate = e.Affine(name+".gate", e.Hidden, e.Width)
	}
	s.Up, s.Down = e.Affine(name+".up", e.Hidden, e.Width), e.Affine(name+".down", e.Width, e.Hidden)
	return e.keep(graph.MLP, name, x, e.Activation, s)
}

func (e encoder) pool(by Pooling, sequence, patches int) int {
	switch e.Block = "pool"; by {
	case ByClass:
		return e.Take(sequence, "cls_token", 0, 1)
	case ByMean:
		return e.Mean(patches)
	}
	s := &graph.Sublayer{Heads: e.Heads, Class: e.Fixed("attn_pool.latent", e.Width)}
	e.attend(s, "attn_pool", "qkv")
	x := e.Op(graph.Op{Type: graph.AttentionPool, Name: "attn_pool", In: []int{sequence}, Sub: s}, graph.Shape{H: 1, W: 1, C: e.Width})
	return e.mlp(e.linear(x, "attn_pool.proj", e.Width), "attn_pool.mlp", e.sublayer("attn_pool.norm"))
}

// sublayer begins with a norm.
func (e encoder) sublayer(norm string) *graph.Sublayer {
	return &graph.Sublayer{Norm: e.Affine(norm, e.Width), Epsilon: float32(e.Transformer.Epsilon)}
}

// keep adds an operation that keeps the shape of its input.
func (e encoder) keep(t graph.Type, name string, x int, act graph.Activation, s *graph.Sublayer) int {
	return e.Op(graph.Op{Type: t, Name: name, In: []int{x}, Act: act, Sub: s}, e.Values[x])
}

func (e encoder) norm(x int, name string) int {
	return e.keep(graph.LayerNorm, name, x, "", e.sublayer(name))
}

func (e encoder) linear(x int, name string, outputs int) int {
	return e.Linear(x, name, outputs, "", graph.Init{}, graph.Init{})
}
