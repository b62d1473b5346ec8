package exporter

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// rename gives classes new names, all at once, so that two can be swapped. Each argument is OLD=NEW, or a JSON object of old and new names.
func rename(classes, args []string) ([]string, error) {
	if len(args) > 0 && len(classes) == 0 {
		return nil, errors.New("this file would have no classes")
	}
	names := map[string]string{}
	for _, arg := range args {
		pairs, err := renamings(classes, arg)
		if err != nil {
			return nil, err
		}
		for _, old := range slices.Sorted(maps.Keys(pairs)) {
			name, twice := names[old]
			switch {
			case !slices.Contains(classes, old):
				return nil, fmt.Errorf("there is no class %q among %.300s", old, fmt.Sprintf("%q", classes))
			case strings.TrimSpace(pairs[old]) == "":
				return nil, fmt.Errorf("the new name of %q is empty", old)
			case twice && name != pairs[old]:
				return nil, fmt.Errorf("%q is renamed twice, to %q and %q", old, name, pairs[old])
			}
			names[old] = pairs[old]
		}
	}
	renamed, was := slices.Clone(classes), map[string]string{}
	for i, old := range classes {
		if name, ok := names[old]; ok {
			renamed[i] = name
		}
		if other, taken := was[renamed[i]]; taken && other != old {
			return nil, fmt.Errorf("%q and %q would both be named %q", other, old, renamed[i])
		}
		was[renamed[i]] = old
	}
	return renamed, nil
}

// renamings reads an argument. Names may contain "=", so OLD=NEW is cut where a class's name ends.
func renamings(classes []string, arg string) (pairs map[string]string, err error) {
	if json.Unmarshal([]byte(arg), &pairs) == nil && pairs != nil {
		return pairs, nil
	}
	pairs = map[string]string{}
	for _, class := range classes {
		if name, ok := strings.CutPrefix(arg, class+"="); ok {
			pairs[class] = name
		}
	}
	old, name, ok := strings.Cut(arg, "=")
	switch {
	case !ok:
		return nil, fmt.Errorf(`%q is neither OLD=NEW nor {"OLD": "NEW"}`, arg)
	case len(pairs) > 1:
		return nil, fmt.Errorf(`%q matches several classes; use {"OLD": "NEW"}`, arg)
	case len(pairs) == 0:
		pairs[old] = name
	}
	return pairs, nil
}
