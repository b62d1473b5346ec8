package weights

import (
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// foreign is a config.json as timm or transformers write it. Keys that show in the shapes of the weights need no field: these are checked.
type foreign struct {
	timmPreparation                 // older versions of timm have it here
	Pretrained      timmPreparation `json:"pretrained_cfg"`
	Architecture    string          `json:"architecture"` // timm's
	Arguments       map[string]any  `json:"model_args"`   // of timm's constructor
	Labels          labels          `json:"label_names"`

	Type    string  `json:"model_type"` // transformers'
	Padding bool    `json:"tf_padding"`
	Epsilon float32 `json:"layer_norm_eps"`
	Problem string  `json:"problem_type"`
	ByID    labels  `json:"id2label"`

	keys map[string]any
}

// decodeForeign returns nil for a config.json of Pupil's.
func decodeForeign(data []byte) (*foreign, error) {
	f := &foreign{Padding: true, Epsilon: 1e-3} // as in MobileNetV2Config
	if err := json.Unmarshal(data, &f.keys); err != nil {
		return nil, err
	}
	marks := []string{"pretrained_cfg", "num_classes", "input_size", "model_args", "model_type", "architectures"}
	if !slices.ContainsFunc(marks, func(key string) bool { return f.keys[key] != nil }) {
		return nil, nil
	}
	return f, json.Unmarshal(data, f)
}

// labels are the names of classes: a list, or an object whose keys are their numbers.
type labels []string

// UnmarshalJSON reads either.
func (l *labels) UnmarshalJSON(data []byte) error {
	var byNumber map[string]string
	if json.Unmarshal(data, &byNumber) != nil {
		return json.Unmarshal(data, (*[]string)(l))
	}
	for i := range len(byNumber) {
		*l = append(*l, byNumber[fmt.Sprint(i)])
	}
	return nil
}

// classes are the names of a classifier's outputs, unless they are missing or made up, like transformers' LABEL_0.
func (f *foreign) classes(outputs int) []string {
	names := slices.Concat(f.Labels, f.ByID)
	if len(names) != outputs || outputs == 0 || slices.Contains(names, "") || strings.HasPrefix(names[0], "LABEL_") {
		return nil
	}
	return names
}

// timm tells whether the file is timm's, which transformers can wrap.
func (f *foreign) timm() bool {
	return f.Type == "timm_wrapper" || f.Type == "" && f.keys["architectures"] == nil
}

var (
	// timmNames are timm's architectures that compute as the networks here. Others can have the same tensors: resnetaa50 has those of resnet50.
	timmNames = regexp.MustCompile(`^((tv_|gluon_|ssl_|swsl_)?resnet\d+(_v1b)?|mobilenetv2_\d+|(tf_)?mobilenetv3_(large|small)_\d+(_miil\w*)?)$`)

	// harmless are arguments of timm's constructors that matter only in training, or that show in the weights.
	harmless = regexp.MustCompile(`^(num_classes|in_chans|img_size|drop_\w+|zero_init_last|bn_momentum|bn_eps|channel_multiplier|channels|layers)$`)
)

// check refuses what would make the network compute something else than the one here with its tensors.
func (f *foreign) check(from library) error {
	if name, _, _ := strings.Cut(f.Architecture, "."); name != "" && f.timm() && !timmNames.MatchString(name) {
		return fmt.Errorf("%w: %s names timm's %.60s, which does not compute like any of them; of timm's networks Pupil reads the plain "+
			"resnet, mobilenetv2 and mobilenetv3", ErrUnknown, ConfigFile, name)
	}
	fixed := map[string]any{
		"global_pool": "avg", "output_stride": 32.0, "hidden_act": "relu", "dilation": false,
		"downsample_in_first_stage": false, "downsample_in_bottleneck": false,
	}
	if from == transformersMobile {
		fixed["hidden_act"] = "relu6"
	}
	refuse := func(key string, value any) error {
		text, _ := json.Marshal(value) // it came from JSON
		return fmt.Errorf("%w: %s has %.60s: %.60s, which changes what the network computes", ErrUnknown, ConfigFile, key, text)
	}
	for _, key := range slices.Sorted(maps.Keys(fixed)) {
		if v := f.keys[key]; v != nil && v != fixed[key] {
			return refuse(key, v)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(f.Arguments)) {
		if v := f.Arguments[key]; v != nil && v != fixed[key] && !harmless.MatchString(key) {
			return refuse("model_args."+key, v)
		}
	}
	return nil
}
