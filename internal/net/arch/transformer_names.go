package arch

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"pupil/internal/net/graph"
)

// otherNames are what transformers, timm and Meta call a transformer's tensors, by Pupil's names. Those of blocks are below the block's own name.
// A * stands for weight or bias, 2/3 for the second third of the rows, ../ for the module around the tower, and / for the whole model.
var otherNames = map[string][]string{
	"patch_embed.*": {"embeddings.patch_embeddings.projection.*", "embeddings.patch_embeddings.*", "embeddings.patch_embedding.*", "patch_embed.proj.*"},
	"cls_token":     {"embeddings.cls_token", "embeddings.class_embedding", "cls_token"},
	"reg_token":     {"embeddings.register_tokens", "reg_token", "register_tokens"},
	"pos_embed":     {"embeddings.position_embeddings", "embeddings.position_embedding.weight", "pos_embed"},
	"token_embed":   {"embeddings.token_embedding.weight"},
	"norm_pre.*":    {"pre_layrnorm.*", "pre_layernorm.*", "norm_pre.*"},

	"norm1.*":     {"norm1.*", "layernorm_before.*", "layer_norm1.*"},
	"attn.q.*":    {"attention.attention.query.*", "attention.q_proj.*", "self_attn.q_proj.*", "attn.qkv.* 1/3", "attn.q_*"},
	"attn.k.*":    {"attention.attention.key.*", "attention.k_proj.*", "self_attn.k_proj.*", "attn.qkv.* 2/3"},
	"attn.v.*":    {"attention.attention.value.*", "attention.v_proj.*", "self_attn.v_proj.*", "attn.qkv.* 3/3", "attn.v_*"},
	"attn.proj.*": {"attention.output.dense.*", "attention.o_proj.*", "self_attn.out_proj.*", "attn.proj.*"},
	"ls1":         {"layer_scale1.lambda1", "ls1.gamma", "gamma_1"},
	"norm2.*":     {"norm2.*", "layernorm_after.*", "layer_norm2.*"},
	"mlp.gate.*":  {"mlp.gate_proj.*", "mlp.fc1_g.*", "mlp.weights_in.* 1/2", "mlp.w12.* 1/2"},
	"mlp.up.*":    {"mlp.fc1.*", "intermediate.dense.*", "mlp.up_proj.*", "mlp.fc1_x.*", "mlp.weights_in.* 2/2", "mlp.w12.* 2/2"},
	"mlp.down.*":  {"mlp.fc2.*", "output.dense.*", "mlp.down_proj.*", "mlp.weights_out.*", "mlp.w3.*"},
	"ls2":         {"layer_scale2.lambda1", "ls2.gamma", "gamma_2"},

	"norm.*":               {"layernorm.*", "norm.*", "fc_norm.*", "post_layernorm.*", "final_layer_norm.*"},
	"attn_pool.latent":     {"head.probe", "attn_pool.latent"},
	"attn_pool.q.*":        {"head.attention.in_proj_* 1/3", "attn_pool.q.*"},
	"attn_pool.k.*":        {"head.attention.in_proj_* 2/3", "attn_pool.kv.* 1/2"},
	"attn_pool.v.*":        {"head.attention.in_proj_* 3/3", "attn_pool.kv.* 2/2"},
	"attn_pool.proj.*":     {"head.attention.out_proj.*", "attn_pool.proj.*"},
	"attn_pool.norm.*":     {"head.layernorm.*", "attn_pool.norm.*"},
	"attn_pool.mlp.up.*":   {"head.mlp.fc1.*", "attn_pool.mlp.fc1.*"},
	"attn_pool.mlp.down.*": {"head.mlp.fc2.*", "attn_pool.mlp.fc2.*"},
	"classifier.*":         {"head.*", "../classifier.*"},
	"projection.*":         {"../visual_projection.*"},
	"text_projection.*":    {"head.*", "../text_projection.*"},
	"logit_scale":          {"../logit_scale"},

	"detector.norm.*":  {"/layer_norm.*"},
	"detector.embed.*": {"/class_head.dense0.*"},
	"detector.shift.*": {"/class_head.logit_shift.*"},
	"detector.scale.*": {"/class_head.logit_scale.*"},
	"detector.box1.*":  {"/box_head.dense0.*"},
	"detector.box2.*":  {"/box_head.dense1.*"},
	"detector.box3.*":  {"/box_head.dense2.*"},
}

// packedGate are the names where the first layer of an MLP holds the gate too, as in timm's largest DINOv2.
var packedGate = map[string][]string{"mlp.gate.*": {"mlp.fc1.* 1/2"}, "mlp.up.*": {"mlp.fc1.* 2/2"}}

// blockLists are the modules that hold the blocks.
var blockLists = []string{"blocks.", "encoder.layer.", "encoder.layers.", "layer.", "layers.", "model.layer."}

var (
	ourName = regexp.MustCompile(`^(?:blocks\.(\d+)\.)?(.*?)(?:\.(weight|bias))?$`)

	// unused are tensors that features do not depend on. ViT's pooler was trained for the classes of its pretraining, if at all.
	unused = regexp.MustCompile(`^((embeddings\.)?(mask_token|position_ids)|pooler\.dense\.\w+)$`)
)

// Source says where in a file one of Pupil's tensors is: in the Part-th of some equal runs of a tensor's rows.
type Source struct {
	Name        string // in the file; "": it is all zeros
	Part, Parts int    // from 0
	Ours        *graph.Param
}

// tower is the tensors of a file below a prefix.
type tower struct {
	all            Shapes
	prefix, blocks string
	packed         bool
}

// findTower looks for the transformer with the shortest prefix that has one of Pupil's tensors.
func findTower(all Shapes, root string) (best tower, found bool) {
	for _, name := range slices.Sorted(maps.Keys(all)) {
		for _, ending := range (tower{}).spellings(root) {
			prefix, ok := strings.CutSuffix(name, ending)
			if !ok || prefix != "" && !strings.HasSuffix(prefix, ".") || found && len(prefix) >= len(best.prefix) {
				continue
			}
			for _, blocks := range blockLists {
				if t := (tower{all: all, prefix: prefix, blocks: blocks}); t.has("blocks.0.attn.proj.weight") {
					best, found = t, true
				}
			}
		}
	}
	up, down := best.shape("blocks.0.mlp.up.weight"), best.shape("blocks.0.mlp.down.weight")
	best.packed = dimension(up, 0) == 2*dimension(down, 1)
	return best, found
}

// parent is the prefix of the module around the tower.
func (t tower) parent() string {
	return t.prefix[:strings.LastIndex(strings.TrimSuffix(t.prefix, "."), ".")+1]
}

// spellings are the names that one of Pupil's tensors may have in the file, some with their share of the rows.
func (t tower) spellings(ours string) (names []string) {
	parts := ourName.FindStringSubmatch(ours)
	prefix, key, kind := t.prefix, parts[2], parts[3]
	if parts[1] != "" {
		prefix += t.blocks + parts[1] + "."
	}
	if kind != "" {
		key += ".*"
	}
	others := otherNames[key]
	if t.packed && packedGate[key] != nil {
		others = packedGate[key]
	}
	for _, other := range others {
		name, outside := strings.CutPrefix(strings.Replace(other, "*", kind, 1), "../")
		if top, ok := strings.CutPrefix(name, "/"); ok {
			names = append(names, top)
			continue
		}
		names = append(names, prefix+name)
		if outside {
			names = append(names, t.parent()+name)
		}
	}
	return names
}

// source finds one of Pupil's tensors; its Name is "" if the file lacks it.
func (t tower) source(ours string) Source {
	for _, name := range t.spellings(ours) {
		s := Source{Name: name, Parts: 1}
		if share := name[max(0, len(name)-4):]; len(share) == 4 && share[2] == '/' {
			s = Source{Name: name[:len(name)-4], Part: int(share[1] - '1'), Parts: int(share[3] - '0')}
		}
		if _, ok := t.all[s.Name]; ok {
			return s
		}
	}
	return Source{}
}

func (t tower) has(ours string) bool { return t.source(ours).Name != "" }

// shape is that of one of Pupil's tensors as the file has it, nil if it has none.
func (t tower) shape(ours string) []int {
	s := t.source(ours)
	shape := slices.Clone(t.all[s.Name])
	if len(shape) > 0 && s.Parts > 1 {
		shape[0] /= s.Parts
	}
	return shape
}

// rows is the number of vectors in a tensor, whatever dimensions of 1 it has.
func (t tower) rows(ours string) int {
	if shape := t.shape(ours); len(shape) > 1 {
		return shape[len(shape)-2]
	}
	return 0
}

// measure reads from the tensors what they show of the blocks.
func (t tower) measure() (d Transformer) {
	down := t.shape("blocks.0.mlp.down.weight")
	d.Width, d.Hidden = dimension(t.shape("blocks.0.attn.proj.weight"), 0), dimension(down, 1)
	d.Gated, d.LayerScale = t.has("blocks.0.mlp.gate.weight"), t.has("blocks.0.ls1")
	for _, letter := range []string{"q", "k", "v"} {
		if t.has("blocks.0.attn." + letter + ".bias") {
			d.Biases += letter
		}
	}
	for name := range t.all {
		var block int
		if rest, ok := strings.CutPrefix(name, t.prefix+t.blocks); ok {
			_, _ = fmt.Sscanf(rest, "%6d.", &block) // what has no number is not used, and will be named
		}
		d.Depth = max(d.Depth, block+1)
	}
	return d
}

// sources finds some tensors, and names the first that is missing or has another shape. The biases in zeros may be missing.
func (t tower) sources(params []*graph.Param, zeros ...string) (list []Source, err error) {
	squeeze := func(shape []int) []int {
		return slices.DeleteFunc(slices.Clone(shape), func(d int) bool { return d == 1 })
	}
	for _, p := range params {
		s, want := t.source(p.Name), slices.Clone(p.Shape)
		switch want[0] *= s.Parts; {
		case s.Name == "" && !slices.Contains(zeros, p.Name):
			return nil, fmt.Errorf("the tensor %s is missing", t.likely(p.Name))
		case s.Name != "" && !slices.Equal(squeeze(t.all[s.Name]), squeeze(want)):
			return nil, fmt.Errorf("the tensor %s has shape %v, while the others require %v", s.Name, t.all[s.Name], want)
		}
		s.Ours = p
		list = append(list, s)
	}
	return list, nil
}

// likely is the name that a missing tensor would have in the file, to judge by the first block.
func (t tower) likely(ours string) string {
	number := ourName.FindStringSubmatch(ours)[1]
	if first := t.source(strings.Replace(ours, "blocks."+number, "blocks.0", 1)); number != "" && first.Name != "" {
		return strings.Replace(first.Name, t.blocks+"0.", t.blocks+number+".", 1)
	}
	return ours
}

// extra are the tensors of the tower that no source uses, sorted and without the prefix.
func (t tower) extra(sources []Source) (names []string) {
	used := map[string]bool{}
	for _, s := range sources {
		used[s.Name] = true
	}
	for _, name := range slices.Sorted(maps.Keys(t.all)) {
		if local, ok := strings.CutPrefix(name, t.prefix); ok && !used[name] && !unused.MatchString(local) && !slices.Contains(t.all[name], 0) {
			names = append(names, local)
		}
	}
	return names
}
