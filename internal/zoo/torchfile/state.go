package torchfile

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"pupil/internal/zoo/pickle"
	"pupil/storage/safetensors"
)

// nests are the keys under which training programs keep the weights: first those of averages over the training, which are what
// such a program measures and timm loads; then the likeliest ones.
var nests = []string{
	"state_dict_ema", "model_ema", "ema_state_dict", "state_dict", "model_state_dict", "model", "model_state", "net", "network", "module", "weights", "params",
	"teacher", "student",
}

// Bounds of what is looked at, for a pickle may hold itself, or one value very often.
const (
	maxDepth = 32
	maxSeen  = 8 << 20
)

// search collects the weights of a value.
type search struct {
	names  []string
	values []any // *array or *unusable
	seen   int   // values that were looked at
}

// look counts values before they are looked at.
func (s *search) look(n, depth int) error {
	if s.seen += n; depth > maxDepth || s.seen > maxSeen {
		return errors.New("values that contain each other in a cycle")
	}
	return nil
}

// weights finds the state_dict in a file's value. size is the file's, which bounds the copies.
func weights(root any, size int) (*safetensors.File, error) {
	s := search{}
	if err := s.find(root, 0); err != nil {
		return nil, err
	}
	f := &safetensors.File{}
	twice := map[string]bool{}
	for i, name := range s.names {
		if twice[name] {
			return nil, fmt.Errorf("tensor %s appears twice", name)
		}
		twice[name] = true
		a, ok := s.values[i].(*array)
		if !ok {
			return nil, fmt.Errorf("tensor %s %s", name, s.values[i].(*unusable).why)
		}
		t, err := a.tensor(name, &size)
		if err != nil {
			return nil, err
		}
		f.Tensors = append(f.Tensors, t)
	}
	return f, nil
}

// find looks for the weights in a value: below a key that is known for them, else in it.
func (s *search) find(v any, depth int) error {
	d, ok := v.(*pickle.Dict)
	if !ok {
		if m := module(v); m != nil {
			return s.module(m, "", 0)
		}
		return errors.New(describe(v))
	}
	if err := s.look(1+len(nests)*len(d.Keys), depth); err != nil {
		return err
	}
	for _, key := range nests {
		switch inner := d.Get(key).(type) {
		case *pickle.Dict:
			if s.find(inner, depth+1) == nil {
				return nil
			}
		case *pickle.Object:
			if m := module(inner); m != nil {
				return s.module(m, "", 0)
			}
		}
	}
	for i, v := range d.Values {
		name, ok := d.Keys[i].(string)
		if tensor(v) && ok {
			s.names, s.values = append(s.names, name), append(s.values, v)
		}
	}
	if len(s.names) == 0 {
		return errors.New(describe(d))
	}
	return nil
}

func tensor(v any) bool {
	switch v.(type) {
	case *array, *unusable:
		return true
	}
	return false
}

// module is the state of a torch.nn.Module, nil of anything else.
func module(v any) *pickle.Dict {
	if o, ok := v.(*pickle.Object); ok {
		if d, ok := o.State.(*pickle.Dict); ok && d.Get("_modules") != nil {
			return d
		}
	}
	return nil
}

// module collects the tensors of a module as its state_dict names them.
func (s *search) module(d *pickle.Dict, prefix string, depth int) error {
	if err := s.look(1+4*len(d.Keys), depth); err != nil {
		return err
	}
	hidden, _ := d.Get("_non_persistent_buffers_set").(*pickle.Dict)
	for _, part := range []string{"_parameters", "_buffers"} {
		tensors, _ := d.Get(part).(*pickle.Dict)
		if tensors == nil {
			continue
		}
		looks := len(tensors.Keys)
		if hidden != nil {
			looks *= 1 + len(hidden.Keys)
		}
		if err := s.look(looks, depth); err != nil {
			return err
		}
		for i, v := range tensors.Values {
			name, ok := tensors.Keys[i].(string)
			if tensor(v) && ok && (hidden == nil || part == "_parameters" || !has(hidden, name)) {
				s.names, s.values = append(s.names, prefix+name), append(s.values, v)
			}
		}
	}
	modules, _ := d.Get("_modules").(*pickle.Dict)
	if modules == nil {
		return nil
	}
	if err := s.look(len(modules.Keys), depth); err != nil {
		return err
	}
	for i, v := range modules.Values {
		name, _ := modules.Keys[i].(string)
		if m := module(v); m != nil {
			if err := s.module(m, prefix+name+".", depth+1); err != nil {
				return err
			}
		}
	}
	return nil
}

// has reports whether a set holds a text.
func has(d *pickle.Dict, name string) bool {
	return slices.Contains(d.Keys, any(name))
}

// describe says what a value is that holds no weights.
func describe(v any) string {
	switch v := v.(type) {
	case *pickle.Dict:
		var keys []string
		for _, k := range v.Keys {
			if text, ok := k.(string); ok && len(keys) < 10 {
				keys = append(keys, fmt.Sprintf("%.40q", text))
			}
		}
		if len(keys) == 0 {
			return "a dict without tensors; save a network's state_dict()"
		}
		return "a dict without tensors, whose keys are " + strings.Join(keys, ", ") + "; save a network's state_dict()"
	case *pickle.Object:
		return fmt.Sprintf("an object of %.80s; save a network's state_dict()", v.Class)
	case *array:
		return "a single tensor; save a network's state_dict()"
	}
	return "a value that is not a state_dict; save a network's state_dict()"
}
