package weights

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"pupil/internal/base/schema"
)

// foreign is a config.json as timm or transformers write it. What it says of the network is for arch.Match.Adapt.
type foreign struct {
	timmPreparation                 // older versions of timm have it here
	Pretrained      timmPreparation `json:"pretrained_cfg"`
	Labels          labels          `json:"label_names"`

	Type    string `json:"model_type"` // transformers'
	Problem string `json:"problem_type"`
	ByID    labels `json:"id2label"`

	keys map[string]any
}

// decodeForeign returns nil for a config.json of Pupil's.
func decodeForeign(data []byte) (*foreign, error) {
	f := &foreign{}
	var kind *json.UnmarshalTypeError
	if err := json.Unmarshal(data, &f.keys); errors.As(err, &kind) {
		return nil, fmt.Errorf("it contains a JSON %s instead of an object", kind.Value)
	} else if err != nil {
		return nil, err
	}
	marks := []string{"pretrained_cfg", "num_classes", "input_size", "model_args", "model_type", "architectures"}
	if !slices.ContainsFunc(marks, func(key string) bool { return f.keys[key] != nil }) {
		return nil, nil
	}
	return f, schema.One(data, f)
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

// timm identifies whether the file is timm's, which transformers can wrap.
func (f *foreign) timm() bool {
	return f.Type == "timm_wrapper" || f.Type == "" && f.keys["architectures"] == nil
}
