package arch

import (
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// Hints are what is known of weights besides their tensors.
type Hints struct {
	File         string         // its name
	Architecture string         // as a config.json names it
	Timm         bool           // which is timm's
	Keys         map[string]any // of a foreign config.json
	Earlier      bool           // read them as release 77ab16e did
}

// Name is what a foreign config.json calls the network: timm's architecture without its tag, or transformers' model_type.
func (h Hints) Name() string {
	name, _ := h.Keys["model_type"].(string)
	if h.Timm {
		name, _, _ = strings.Cut(h.Architecture, ".")
	}
	return name
}

// harmless are arguments of timm's constructors that matter only in training, that show in the weights, or that are obeyed.
var harmless = regexp.MustCompile(`^(num_classes|in_chans|img_size|drop_\w+|zero_init_last|bn_momentum|bn_eps|channel_multiplier|channels|layers)$`)

// Adapt obeys what a config.json says of the computation, or refuses it by name.
func (m *Match) Adapt(h Hints) error {
	f := m.family
	if f == nil {
		return nil
	}
	if name := h.Name(); h.Timm && name != "" && (f.timm == nil || !f.timm.MatchString(name)) {
		return fmt.Errorf("it names timm's %.60s, which has the tensors of %s but computes something else", name, m.Architecture)
	}
	fixed := map[string]any{"global_pool": "avg", "output_stride": 32.0}
	maps.Copy(fixed, f.fixed)
	arguments, _ := h.Keys["model_args"].(map[string]any)
	for i, keys := range []map[string]any{h.Keys, arguments} {
		for _, key := range slices.Sorted(maps.Keys(keys)) {
			if v := keys[key]; v != nil && v != fixed[key] && (fixed[key] != nil || i == 1 && !harmless.MatchString(key)) {
				text, _ := json.Marshal(v) // it came from JSON
				return fmt.Errorf("it has %s%.60s: %.60s, which changes what the network computes", []string{"", "model_args."}[i], key, text)
			}
		}
	}
	if f.adapt != nil {
		f.adapt(m, h)
	}
	_, v := find(m.Architecture)
	m.Input = v.input
	if own, named := find(h.Architecture); own == f && h.Keys == nil {
		v = named
	}
	if g, err := v.graph(m.Config, f.namings[0]); err == nil && m.Epsilon == 0 {
		m.Epsilon = g.Epsilon()
	}
	if epsilon, ok := arguments["bn_eps"].(float64); ok {
		if epsilon <= 0 {
			return fmt.Errorf("model_args.bn_eps is %v; it must be above 0", epsilon)
		}
		m.Epsilon = float32(epsilon)
	}
	return nil
}

// Processor is the beginning of the name of the class that prepares the network's images in transformers; "": there is none.
func (m *Match) Processor() string {
	if m.family == nil {
		return ""
	}
	return m.family.processor
}
