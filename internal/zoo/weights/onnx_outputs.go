package weights

import (
	"encoding/json"
	"fmt"

	"pupil/internal/base/schema"
	"pupil/internal/net/onnxgraph"
)

// outputKeys reads what a config.json says of an ONNX file's outputs, and returns it without the keys that name tensors, which no other network has.
// Only Pupil's own file proves that there is a classifier: a publisher's keeps its classes when the backbone is exported alone.
func outputKeys(config []byte, ours bool) (o onnxgraph.Options, rest []byte, err error) {
	if o.Classifier = ours; config == nil {
		return o, nil, nil
	}
	var keys map[string]json.RawMessage
	if err := schema.One(config, &keys); err != nil {
		return o, nil, err
	}
	o.Embedding = string(keys["outputs"]) == "0" || string(keys["num_classes"]) == "0"
	names := []*string{&o.Features, &o.Logits}
	for i, key := range []string{"features", "logits"} {
		if keys[key] == nil {
			continue
		}
		if json.Unmarshal(keys[key], names[i]) != nil && ours {
			return o, nil, fmt.Errorf("%s must be the name of a tensor, in quotes", key)
		}
		delete(keys, key)
		if config, err = json.Marshal(keys); err != nil {
			return o, nil, err
		}
	}
	return o, config, nil
}

// labelONNX fits the classes of config.json to the logits that the network has.
func (m *Model) labelONNX(net *onnxgraph.Model, o onnxgraph.Options) error {
	switch c, logits := &m.Config, net.Config.Outputs; {
	case logits == 0 && !o.Classifier:
		c.Classes = nil
	case logits == 0:
		return fmt.Errorf(`%s has %d outputs or classes, but it is not clear which tensor scores them; add "logits": "NAME"`, ConfigFile, o.Outputs)
	case net.Binary && o.Outputs <= 2:
		if len(c.Classes) == 1 {
			c.Classes = []string{"not " + c.Classes[0], c.Classes[0]}
		}
	case net.Binary:
		return fmt.Errorf("%s has %d outputs or classes, but the network has one score, for two classes", ConfigFile, o.Outputs)
	case o.Outputs > 0 && o.Outputs != logits:
		return fmt.Errorf("%s has %d outputs or classes, but the network has %d", ConfigFile, o.Outputs, logits)
	case net.Sigmoid && !o.Independent:
		m.Notes = append(m.Notes, fmt.Sprintf(`%s ends with a sigmoid, but its probabilities here add up to 1; to score each of its outputs alone, `+
			`add "task": "tags", "version": 1 and their names as "classes" to %s`, m.File, ConfigFile))
	}
	return nil
}
