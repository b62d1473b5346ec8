package arch

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"pupil/internal/base/schema"
	"pupil/internal/net/graph"
)

// kind is a family of vision transformers, with what its weights do not show.
type kind struct {
	name, title string
	types       []string       // its model_type in transformers
	timm        *regexp.Regexp // the architectures of timm that are of this kind; nil: timm has none
	processor   string         // the class that prepares its images in transformers
	input       graph.Preparation

	// The defaults of transformers.
	heads      int
	epsilon    float64
	activation graph.Activation
}

var halves = []float64{0.5, 0.5, 0.5}

var (
	vit = &kind{
		name: "vit", title: "ViT", types: []string{"vit"}, processor: "ViT", heads: 12, epsilon: 1e-12, activation: graph.GELU,
		timm:  regexp.MustCompile(`^(vit|deit3?)_[a-z]+_patch\d+(_36x1|_plus)?_\d+(_miil)?$`),
		input: graph.Preparation{Size: 224, Resize: 224, Crop: "squash", Mean: halves, Std: halves},
	}
	dinoV2 = &kind{
		name: "dinov2", title: "DINOv2", types: []string{"dinov2", "dinov2_with_registers"}, processor: "Bit", heads: 12, epsilon: 1e-6, activation: graph.GELU,
		timm:  regexp.MustCompile(`^vit_[a-z]+_patch14(_reg4)?_dinov2$`),
		input: graph.Preparation{Size: 224, Resize: 256, Interpolation: "bicubic", Crop: "floor", Mean: imageNet(0).Mean, Std: imageNet(0).Std},
	}
	dinoV3 = &kind{
		name: "dinov3", title: "DINOv3", types: []string{"dinov3_vit"}, processor: "DINOv3", heads: 6, epsilon: 1e-5, activation: graph.GELU,
		timm:  regexp.MustCompile(`^vit_\w+_patch16_dinov3(_qkvb)?$`),
		input: graph.Preparation{Size: 224, Resize: 224, Crop: "squash", Mean: imageNet(0).Mean, Std: imageNet(0).Std},
	}
	clip = &kind{
		name: "clip", title: "CLIP", types: []string{"clip", "clip_vision_model"}, processor: "CLIP", heads: 12, epsilon: 1e-5, activation: graph.QuickGELU,
		timm:  regexp.MustCompile(`^vit_[a-z]+_patch\d+(_plus)?_clip(_quickgelu)?_\d+$`),
		input: graph.Preparation{Size: 224, Resize: 224, Interpolation: "bicubic", Crop: "floor", Mean: CLIPMean, Std: CLIPStd},
	}
	sigLIP = &kind{
		name: "siglip", title: "SigLIP", types: []string{"siglip", "siglip_vision_model"}, processor: "Siglip", heads: 12, epsilon: 1e-6, activation: graph.GELUTanh,
		timm:  regexp.MustCompile(`^vit_[a-z0-9]+_patch\d+_siglip(_gap)?_\d+$`),
		input: graph.Preparation{Size: 224, Resize: 224, Interpolation: "bicubic", Crop: "squash", Mean: halves, Std: halves},
	}
	owlViT = &kind{
		name: "owlvit", title: "OWL-ViT", types: []string{"owlvit"}, processor: "OwlViT", heads: 12, epsilon: 1e-5, activation: graph.QuickGELU,
		input: graph.Preparation{Size: 768, Resize: 768, Interpolation: "bicubic", Crop: "squash", Mean: CLIPMean, Std: CLIPStd},
	}
	owlV2 = &kind{
		name: "owlv2", title: "OWLv2", types: []string{"owlv2"}, processor: "Owlv2", heads: 12, epsilon: 1e-5, activation: graph.QuickGELU,
		input: graph.Preparation{Size: 960, Resize: 960, Crop: "squash", Mean: CLIPMean, Std: CLIPStd},
	}
	kinds = []*kind{dinoV2, dinoV3, vit, sigLIP, clip, owlViT, owlV2}
)

// detects reports whether networks of this kind find objects.
func (k *kind) detects() bool { return k == owlViT || k == owlV2 }

// CLIP's normalisation of images.
var (
	CLIPMean = []float64{0.48145466, 0.4578275, 0.40821073}
	CLIPStd  = []float64{0.26862954, 0.26130258, 0.27577711}
)

// Families lists the kinds of networks that are known, as their papers call them.
func Families() string {
	var titles []string
	for _, k := range kinds {
		titles = append(titles, k.title)
	}
	return strings.Join(titles, ", ") + ", ResNet, MobileNetV2, MobileNetV3, MobileNetV4 and EfficientNet-Lite"
}

// kindOf is what a config.json names, and without one what the tensors look like.
func kindOf(t tower, h Hints) (*kind, error) {
	name := h.Name()
	for _, k := range kinds {
		if h.Timm && k.timm != nil && k.timm.MatchString(name) || !h.Timm && slices.Contains(k.types, name) {
			return k, nil
		}
	}
	switch patch := dimension(t.shape("patch_embed.weight"), 2); {
	case name != "":
		return nil, fmt.Errorf("config.json names %.60q, which has the tensors of a vision transformer but may compute something else", name)
	case t.has("attn_pool.latent"):
		return sigLIP, nil
	case t.has("detector.embed.weight") && strings.HasPrefix(t.prefix, owlV2.name):
		return owlV2, nil
	case t.has("detector.embed.weight"):
		return owlViT, nil
	case t.has("norm_pre.weight"):
		return clip, nil
	case t.has("blocks.0.ls1") && !t.has("pos_embed"):
		return dinoV3, nil
	case t.has("blocks.0.ls1") && patch == 14:
		return dinoV2, nil
	}
	return vit, nil
}

// settings are the keys of transformers' config.json that weights do not show, and two that must agree with them.
type settings struct {
	Heads      int     `json:"num_attention_heads"`
	Epsilon    float64 `json:"layer_norm_eps"`
	Activation string  `json:"hidden_act"`
	Rotary     float64 `json:"rope_theta"`
	End        *int    `json:"eos_token_id"`
	Width      int     `json:"hidden_size"`
	Depth      int     `json:"num_hidden_layers"`
}

// settingsOf reads those of a tower, which are below a key where the model has two.
func settingsOf(keys map[string]any, tower string) (s settings, err error) {
	layers := []any{keys}
	if keys["vision_config"] != nil || keys["text_config"] != nil {
		layers = []any{keys[tower+"_config"], keys[tower+"_config_dict"]} // the second is older, and wins
	}
	for _, layer := range layers {
		text, _ := json.Marshal(layer) // it came from JSON
		if err := schema.One(text, &s); err != nil {
			return s, fmt.Errorf("config.json: %w", err)
		}
	}
	return s, nil
}

var activations = map[string]graph.Activation{
	"gelu": graph.GELU, "gelu_python": graph.GELU, "quick_gelu": graph.QuickGELU, "silu": graph.SiLU, "swish": graph.SiLU,
	"gelu_pytorch_tanh": graph.GELUTanh, "gelu_new": graph.GELUTanh, "gelu_fast": graph.GELUTanh,
}

// follow takes the settings of transformers over a kind's defaults.
func (d *Transformer) follow(k *kind, s settings, heads int) error {
	switch {
	case s.Activation != "" && activations[s.Activation] == "":
		return fmt.Errorf("config.json has hidden_act %.40q; Pupil supports %s", s.Activation, strings.Join(slices.Sorted(maps.Keys(activations)), ", "))
	case s.Width != 0 && s.Width != d.Width, s.Depth != 0 && s.Depth != d.Depth:
		return fmt.Errorf("the weights have %d blocks of width %d, but config.json says %d of width %d: the two files do not belong together",
			d.Depth, d.Width, cmp.Or(s.Depth, d.Depth), cmp.Or(s.Width, d.Width))
	}
	d.Heads, d.Epsilon, d.Activation = cmp.Or(s.Heads, heads), cmp.Or(s.Epsilon, k.epsilon), cmp.Or(activations[s.Activation], k.activation)
	return nil
}

// usualHeads is what published networks have: heads of 64 channels, but for the largest ones.
func usualHeads(k *kind, width int) int {
	switch {
	case k == dinoV3 && width == 4096:
		return 32
	case k != dinoV2 && k != dinoV3 && width > 1024:
		return 16
	}
	return width / 64
}

var (
	// timmArguments are those of timm's constructors that matter only in training, that show in the weights, or that are obeyed.
	timmArguments = regexp.MustCompile(`^(num_classes|in_chans|img_size|(\w+_)?drop_(path_)?rate|dynamic_img_size|patch_size|embed_dim|depth|mlp_ratio|` +
		`init_values|qkv_bias|reg_tokens|num_reg_tokens|class_token|no_embed_class|fc_norm|weight_init|num_heads|global_pool)$`)

	// timmTanh are the architectures that came with SigLIP 2; timm's older ones have the exact GELU.
	timmTanh = regexp.MustCompile(`_patch32_siglip|_giantopt_|_so400m_patch16_|_large_patch16_siglip(_gap)?_512`)

	// quickTags are the weights of CLIP that were trained with QuickGELU, and that timm also offers for an architecture without it.
	quickTags = []string{"openai", "metaclip_400m", "metaclip_2pt5b"}

	// quickModels are more of them, whose tags other architectures use for weights with GELU.
	quickModels = regexp.MustCompile(`^vit_(base_patch32_clip_224\.laion400m_e3[12]|large_patch14_clip_224\.dfn2b|huge_patch14_clip_(\d+\.dfn5b|224\.metaclip2_worldwide))$`)
)

// trainedQuick reports whether timm's weights of CLIP were trained with QuickGELU.
func (h Hints) trainedQuick() bool {
	published, _ := h.Keys["pretrained_cfg"].(map[string]any)
	tag, _ := published["tag"].(string)
	if h.Earlier {
		return slices.Contains(quickTags, tag)
	}
	if tag == "" {
		_, tag, _ = strings.Cut(h.Architecture, ".")
	}
	return slices.Contains(quickTags, tag) || quickModels.MatchString(h.Name()+"."+tag) || strings.Contains(fmt.Sprint(published["notes"]), "natively QuickGELU")
}

// followTimm does what timm's constructor of an architecture does.
func (e *Encoder) followTimm(k *kind, h Hints) error {
	d := &e.Transformer
	d.Heads, d.Epsilon, d.Activation, d.Resampling = usualHeads(k, d.Width), max(k.epsilon, 1e-6), graph.GELU, graph.Antialiased
	switch {
	case strings.Contains(h.Name(), "quickgelu"):
		d.Activation = graph.QuickGELU
	case k == clip && h.trainedQuick():
		d.Activation = graph.QuickGELU
		e.Notes = append(e.Notes, "these weights were trained with QuickGELU, so Pupil uses that; timm does so only for architectures with quickgelu in their name")
	case timmTanh.MatchString(h.Name()):
		d.Activation = graph.GELUTanh
	}
	if k == dinoV3 {
		d.Pool = ByMean
	}
	arguments, _ := h.Keys["model_args"].(map[string]any)
	for _, key := range slices.Sorted(maps.Keys(arguments)) {
		if arguments[key] != nil && !timmArguments.MatchString(key) {
			return fmt.Errorf("config.json has model_args.%.60s, which changes what the network computes", key)
		}
	}
	if heads, ok := arguments["num_heads"].(float64); ok {
		d.Heads = int(max(0, min(heads, maxChannels)))
	}
	for _, keys := range []map[string]any{h.Keys, arguments} {
		if name, _ := keys["global_pool"].(string); name != "" {
			if d.Pool = map[string]Pooling{"token": ByClass, "avg": ByMean, "map": ByAttention}[name]; d.Pool == "" {
				return fmt.Errorf("config.json has global_pool %.40q; Pupil supports token, avg and map", name)
			}
		}
	}
	return nil
}
