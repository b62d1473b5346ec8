package trained_test

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/net/graph"
	"pupil/internal/net/infer"
	"pupil/internal/net/nn"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testmodel"
	"pupil/internal/zoo/lookup"
	"pupil/internal/zoo/trained"
	"pupil/internal/zoo/weights"
	"pupil/storage/buckets"
	"pupil/storage/location"
	"pupil/storage/safetensors"
)

func opened(t *testing.T, address string) *trained.Model {
	t.Helper()
	m, err := trained.Open(t.Context(), address, weights.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// inferred runs a model on some images.
func inferred(t *testing.T, m *trained.Model, pixels []float32, freeze infer.FreezeConfig, c nn.InferenceConfig) *nn.Inference {
	t.Helper()
	frozen, err := m.Network.Freeze(m.State, freeze)
	if err != nil {
		t.Fatal(err)
	}
	c.Batch = len(pixels) / (m.Config.Size * m.Config.Size * 3)
	inference, err := frozen.NewInference(c)
	if err == nil {
		_, _, err = inference.Run(pixels)
	}
	if err != nil {
		t.Fatal(err)
	}
	return inference
}

func pooled(t *testing.T, m *trained.Model) []float32 {
	t.Helper()
	return inferred(t, m, testmodel.Pixels(m.Config.Size), infer.FreezeConfig{}, nn.InferenceConfig{}).Output(graph.Pooled)
}

var withMap = nn.InferenceConfig{Also: []graph.Output{graph.FeatureMap}}

// Each kind of transformer computes what its library does, at its own size, a smaller and a larger one.
func TestTransformers(t *testing.T) {
	for name, files := range testmodel.All(t) {
		t.Run(name, func(t *testing.T) {
			m, want := opened(t, files.Write(t)), testmodel.Outputs(t, name)
			maps.DeleteFunc(want, func(key string, _ []float32) bool { return !strings.Contains(key, "/") }) // those need a text tower
			if m.Config.Size != 32 || len(m.Notes) > 0 {
				t.Errorf("size %d, notes %q", m.Config.Size, m.Notes)
			}
			for _, size := range []int{32, 16, 56} {
				if err := m.Resize(size); err != nil {
					t.Fatal(err)
				}
				got := inferred(t, m, testmodel.Pixels(size), infer.FreezeConfig{}, withMap)
				for _, o := range []graph.Output{graph.Pooled, graph.FeatureMap, graph.Logits, graph.Projection} {
					key := fmt.Sprint(size, "/", o)
					if d := testmodel.Distance(got.Output(o), want[key]); want[key] != nil && !(d < 1e-5) {
						t.Errorf("%s differs by %.2g", key, d)
					}
					delete(want, key)
				}
			}
			if len(want) > 0 {
				t.Errorf("not compared: %q", slices.Collect(maps.Keys(want)))
			}
		})
	}
}

// An image's features have the same bits whether or not the map is computed, for any batch and any number of threads.
func TestTransformerBits(t *testing.T) {
	for _, name := range []string{"dinov2-registers", "dinov3", "clip", "siglip"} {
		m := opened(t, testmodel.Folder(t, name))
		two := testmodel.Pixels(32)
		for _, freeze := range []infer.FreezeConfig{{}, {Quantized: true}} {
			want := inferred(t, m, two[:len(two)/2], freeze, withMap).Output(graph.Pooled)
			for _, c := range []nn.InferenceConfig{{}, {Places: make(chan struct{}, 3)}} {
				got := inferred(t, m, slices.Repeat(two, 5), freeze, c).Output(graph.Pooled)
				if !slices.Equal(got[:24], want) || !slices.Equal(got[8*24:9*24], want) {
					t.Errorf("%s, %+v, %d threads: other bits", name, freeze, cap(c.Places))
				}
			}
		}
	}
}

// The same network is found in each form in which people keep it.
func TestTransformerForms(t *testing.T) {
	files := testmodel.All(t)["dinov2"]
	plain := opened(t, files.Write(t))
	want := pooled(t, plain)
	store := func(folder, name string, tensors []safetensors.Tensor) {
		data, err := (&safetensors.File{Tensors: tensors}).Encode()
		if err != nil {
			t.Fatal(err)
		}
		testfile.Write(t, filepath.Join(folder, name), data)
	}
	for name, change := range map[string]func(folder string){
		"wrapped": func(folder string) {
			tensors := files.Weights().Tensors
			for i := range tensors {
				tensors[i].Name = "module.backbone." + tensors[i].Name
			}
			store(folder, "model.safetensors", tensors)
		},
		"in shards": func(folder string) {
			tensors := files.Weights().Tensors
			store(folder, "a.safetensors", tensors[:3])
			store(folder, "b.safetensors", tensors[3:])
			testfile.Write(t, filepath.Join(folder, "model.safetensors.index.json"), []byte(`{"weight_map": {"a": "a.safetensors", "b": "b.safetensors"}}`))
			if err := os.Remove(filepath.Join(folder, "model.safetensors")); err != nil {
				t.Fatal(err)
			}
		},
		"saved by Pupil": func(folder string) {
			url, _ := location.FromPath(folder)
			b, err := buckets.Open(t.Context(), url)
			if err == nil {
				err = nn.SaveFolder(t.Context(), b, plain.Network, plain.State, plain.Config, nil)
			}
			if err != nil {
				t.Fatal(err)
			}
		},
		"with a whole processor": func(folder string) {
			old := filepath.Join(folder, "preprocessor_config.json")
			testfile.Write(t, filepath.Join(folder, "processor_config.json"), fmt.Appendf(nil, `{"image_processor": %s}`, testfile.Read(t, old)))
			if err := os.Remove(old); err != nil {
				t.Fatal(err)
			}
		},
	} {
		folder := files.Write(t)
		change(folder)
		if m := opened(t, folder); !slices.Equal(pooled(t, m), want) || m.Config.Resize != 36 {
			t.Errorf("%s: other features, or resize %d", name, m.Config.Resize)
		}
	}
}

func TestBrokenTransformers(t *testing.T) {
	set := func(key string, value any) func(testmodel.Model) {
		return func(m testmodel.Model) { m.Files["config.json"][key] = value }
	}
	shape := func(name string, shape ...int) func(testmodel.Model) {
		return func(m testmodel.Model) {
			if m.Shapes[name] = shape; shape == nil {
				delete(m.Shapes, name)
			}
		}
	}
	const timm = "vit_small_patch14_dinov2"
	for _, c := range []struct {
		model  string
		change func(testmodel.Model)
		want   string
	}{
		{"owlvit", shape("class_head.dense0.weight"), "looks like OWL-ViT, but it lacks the heads that find objects"},
		{"owlv2", shape("box_head.dense2.weight", 5, 24), "the tensor box_head.dense2.weight has shape [5 24]"},
		{"dinov2", shape("encoder.layer.1.mlp.fc1.bias"), "looks like DINOv2, but the tensor encoder.layer.1.mlp.fc1.bias is missing"},
		{"dinov2", shape("encoder.layer.1.norm2.weight", 25), "encoder.layer.1.norm2.weight has shape [25], while the others require [24]"},
		{"dinov2", shape("encoder.layer.0.attention.q_norm.weight", 24), "also has the unknown tensor encoder.layer.0.attention.q_norm.weight"},
		{"dinov2", shape("embeddings.position_embeddings", 1, 31, 24), "31 positions"},
		{"dinov2", shape("encoder.layer.900.norm1.weight", 24), "901 blocks"},
		{"dinov2", shape("embeddings.patch_embeddings.projection.weight", 24), "patch is 0"},
		{"dinov2", set("num_attention_heads", 5), "5 attention heads cannot share 24 channels"},
		{"dinov2", set("num_attention_heads", "six"), "num_attention_heads"},
		{"dinov2", set("hidden_size", 384), "do not belong together"},
		{"dinov2", set("hidden_act", "relu2"), `hidden_act "relu2"`},
		{"dinov2", set("layer_norm_eps", -1), "epsilon"},
		{"vit", set("model_type", "vit_mae"), `"vit_mae"`},
		{"vit", func(m testmodel.Model) { clear(m.Files) }, "number of attention heads"},
		{"vit", func(m testmodel.Model) {
			set("model_type", "swin")(m)
			shape("embeddings.patch_embeddings.projection.weight")(m)
		}, `config.json names "swin"`},
		{timm, set("architecture", "vit_relpos_small_patch16_224"), "vit_relpos_small_patch16_224"},
		{timm, set("global_pool", "max"), `global_pool "max"`},
		{timm, set("model_args", map[string]any{"act_layer": "relu"}), "model_args.act_layer"},
		{timm, shape("blocks.0.attn.qkv.weight", 73, 24), "blocks.0.attn.qkv.weight has shape [73 24]"},
	} {
		m := testmodel.All(t)[c.model]
		c.change(m)
		_, err := trained.Open(t.Context(), m.Write(t), weights.Options{})
		if err == nil || !strings.Contains(err.Error(), c.want) || !strings.Contains(err.Error(), "model.safetensors") {
			t.Errorf("want %q and the file's name, got %v", c.want, err)
		}
	}
}

func TestTransformerSizes(t *testing.T) {
	m := opened(t, testmodel.Folder(t, "vit"))
	if err := m.Resize(50); err == nil || !strings.Contains(err.Error(), "use 48 or 56") {
		t.Error(err)
	}
	for _, size := range []int{-8, 99999} {
		if err := m.Resize(size); err == nil || !strings.HasSuffix(err.Error(), "it must be in 1..2048") {
			t.Error(err)
		}
	}
	if err := m.Resize(2048); err == nil || !strings.Contains(err.Error(), "8..1024") {
		t.Error(err)
	}
}

// Release 77ab16e misread some of these files. Its reading stays available for the heads and galleries that it made.
func TestTransformersNowAndEarlier(t *testing.T) {
	type keys = map[string]any
	const clip, old = "vit_base_patch16_clip_224", "preprocessor_config.json"
	timm := func(architecture, tag, note string) keys {
		config := testmodel.All(t)[clip].Files["config.json"]
		config["architecture"] = architecture
		maps.Copy(config["pretrained_cfg"].(keys), keys{"tag": tag, "notes": []string{note}})
		return config
	}
	for name, c := range map[string]struct {
		model, file  string
		content      keys
		now, earlier string
	}{
		"QuickGELU by the tag": {clip, "config.json", timm("vit_large_patch14_clip_224", "dfn2b", ""), " QuickGELU", " GELU"},
		"that tag with GELU":   {clip, "config.json", timm(clip, "dfn2b", ""), " GELU", " GELU"},
		"QuickGELU by a note":  {clip, "config.json", timm(clip, "new", "natively QuickGELU, use quickgelu"), " QuickGELU", " GELU"},
		"DeiT":                 {"dinov2", old, keys{"feature_extractor_type": "DeiTFeatureExtractor", "size": 256, "crop_size": 224}, "224 256 squash bicubic", "224 256 floor"},
		"default_to_square":    {"dinov2", old, keys{"default_to_square": true, "size": 256}, "224 256 squash", "224 256 floor"},
		"a pair":               {"dinov2", old, keys{"size": []int{256, 256}}, "224 256 squash", "224 256 squash"},
		"both processors":      {"dinov2", "processor_config.json", keys{"image_processor": keys{"size": 240}}, " 240 ", " 36 "},
		"no image processor":   {"dinov2", "processor_config.json", keys{"image_processor": nil}, " 36 ", " 36 "},
	} {
		files := testmodel.All(t)[c.model]
		files.Files[c.file] = c.content
		folder := files.Write(t)
		for i, want := range []string{c.now, c.earlier} {
			m, err := lookup.Open(t.Context(), folder, weights.Options{Earlier: i == 1})
			if err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			got := fmt.Sprintln(m.Config.Size, m.Config.Resize, m.Config.Crop, m.Config.Interpolation, m.Config.Transformer.Activation)
			if !strings.Contains(got, want) || (m.Revised == "") != (c.now == c.earlier) {
				t.Errorf("%s, earlier %t: %q, revised %q; want %q", name, i == 1, got, m.Revised, want)
			}
		}
	}
}
