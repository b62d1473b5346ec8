package weights

import (
	"fmt"
	"regexp"
	"strings"

	"pupil/storage/safetensors"
)

// wrappers are prefixes that programs put before the names of single tensors.
var wrappers = []string{"module.", "_orig_mod.", "backbone.", "encoder.", "model."}

// roots are the names of a network's first convolution. What stands before it stands before all names.
var roots = []string{
	"conv1.weight", "features.0.0.weight", "conv_stem.weight", "embedder.embedder.convolution.weight", "conv_stem.first_conv.convolution.weight",
}

// rule renames what a pattern finds at the beginning of a name.
type rule struct {
	pattern *regexp.Regexp
	name    string
}

func rules(pairs ...string) (list []rule) {
	for i := 0; i < len(pairs); i += 2 {
		list = append(list, rule{regexp.MustCompile("^" + pairs[i]), pairs[i+1]})
	}
	return list
}

var (
	// transformers are the names of ResNets in Hugging Face's library of that name.
	transformers = rules(
		`embedder\.embedder\.convolution\.`, "conv1.", `embedder\.embedder\.normalization\.`, "bn1.",
	)
	// timmMobile are the names of timm's MobileNetV2 outside of its blocks.
	timmMobile = rules(
		`conv_stem\.`, "features.0.0.", `bn1\.`, "features.0.1.", `conv_head\.`, "features.18.0.", `bn2\.`, "features.18.1.",
	)
	shortcuts = rules(`(layer\d+\.\d+)\.shortcut\.`, "$1.downsample.")
)

// library tells whose names tensors had, where that says something of what the network computes.
type library int

const (
	other library = iota
	timmV2
	timmV3
	transformersResNet
	transformersMobile
)

// within are the beginnings of torchvision's names, and of those that a classifier may have.
var within = regexp.MustCompile(`^(conv1|bn1|layer\d|features|fc|linear|classifier|head|last_linear|projection)\.`)

// rename takes a file's tensors in their order, with torchvision's names. Where all of the network's begin alike, what does not
// belong to it is left out: another network, or the state of a loss.
func (m *Model) rename(tensors []safetensors.Tensor) library {
	tensors = m.unnumber(tensors)
	out := make([]safetensors.Tensor, 0, len(tensors))
	prefix, left := prefixOf(tensors), 0
	for _, t := range tensors {
		name, ok := strings.CutPrefix(t.Name, prefix)
		if !ok {
			if name = unwrap(t.Name); !within.MatchString(name) {
				if n, err := t.Len(); err != nil || n > 1 { // not a counter
					left++
				}
				continue
			}
		}
		t.Name = name
		out = append(out, t)
	}
	if left > 0 {
		m.Notes = append(m.Notes, fmt.Sprintf("of %s only the tensors below %s are taken; left out: %d", m.File, prefix, left))
	}
	all, from := names(out), other
	switch {
	case all["embedder.embedder.convolution.weight"]:
		from = transformersResNet
		each(out, func(name string) string { return transformersBlock(apply(transformers, name)) })
	case all["conv_stem.first_conv.convolution.weight"]:
		from = transformersMobile
		each(out, transformersMobileName)
	case all["conv_stem.weight"] && all["conv_head.bias"]:
		from = timmV3
		renameTimmV3(out)
	case all["conv_stem.weight"] && all["bn2.weight"]:
		from = timmV2
		stages := timmStages(out)
		each(out, func(name string) string { return timmBlock(apply(timmMobile, name), stages) })
	case all["conv1.weight"]:
		each(out, func(name string) string { return apply(shortcuts, name) })
	}
	head(out)
	m.Tensors = out
	return from
}

// unnumber names the parts of a ResNet that was put into an nn.Sequential, as fastai does it. Layers behind its last stage are left out, since
// weights do not show how they pool.
func (m *Model) unnumber(tensors []safetensors.Tensor) []safetensors.Tensor {
	all := names(tensors)
	for _, t := range tensors {
		prefix, ok := strings.CutSuffix(t.Name, "4.0.conv1.weight")
		if !ok || !all[prefix+"0.weight"] || !all[prefix+"1.running_var"] {
			continue
		}
		var out []safetensors.Tensor
		parts := map[string]string{"0": "conv1.", "1": "bn1.", "4": "layer1.", "5": "layer2.", "6": "layer3.", "7": "layer4."}
		for _, t := range tensors {
			name, ok := strings.CutPrefix(t.Name, prefix)
			if number, rest, _ := strings.Cut(name, "."); ok && parts[number] != "" {
				t.Name = parts[number] + rest
				out = append(out, t)
			}
		}
		if len(out) < len(tensors) {
			m.Notes = append(m.Notes, fmt.Sprintf("%s has a ResNet inside an nn.Sequential; its features are used, and the layers behind it are left out", m.File))
		}
		return out
	}
	return tensors
}

func names(tensors []safetensors.Tensor) map[string]bool {
	all := make(map[string]bool, len(tensors))
	for _, t := range tensors {
		all[t.Name] = true
	}
	return all
}

func each(tensors []safetensors.Tensor, name func(string) string) {
	for i := range tensors {
		tensors[i].Name = name(tensors[i].Name)
	}
}

func apply(list []rule, name string) string {
	for _, r := range list {
		if r.pattern.MatchString(name) {
			return r.pattern.ReplaceAllString(name, r.name)
		}
	}
	return name
}

// prefixOf is what stands before the name of the first convolution, the shortest that ends like one.
func prefixOf(tensors []safetensors.Tensor) string {
	prefix, found := "", false
	for _, t := range tensors {
		for _, r := range roots {
			before, ok := strings.CutSuffix(t.Name, r)
			if ok && (before == "" || strings.HasSuffix(before, ".")) && (!found || len(before) < len(prefix)) {
				prefix, found = before, true
			}
		}
	}
	return prefix
}

// unwrap takes wrappers off a name, in any nesting.
func unwrap(name string) string {
	for {
		before := name
		for _, p := range wrappers {
			name = strings.TrimPrefix(name, p)
		}
		if name == before {
			return name
		}
	}
}
