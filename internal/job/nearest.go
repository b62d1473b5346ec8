package job

import (
	"strings"

	"pupil/internal/base/nearest"
)

// suggest returns advice for an unknown key: the nearest known key, or else the section's keys. rest is what follows the key in an override's
// path, and "" for a key in a file. near is the path of the nearest key, if any.
func suggest(section, key, rest string) (advice, near string) {
	known := childrenOf(section)
	if near := nearest.Word(key, known); near != "" {
		near = below(section, near)
		if _, ok := fieldAt(near + rest); ok {
			return "the nearest key is " + near + rest, near
		}
		return "the nearest key is " + near, near
	}
	if paths := elsewhere(key); len(paths) > 0 {
		return "perhaps you meant " + strings.Join(paths, " or "), ""
	}
	owner := section + " has"
	if section == "" {
		owner = "a job has"
	}
	return owner + " " + strings.Join(known, ", "), ""
}

// elsewhere returns the paths of keys in other sections that have this name, or end in it, or have it as initials.
func elsewhere(key string) []string {
	if key == "" || len(key) > 64 {
		return nil
	}
	key = strings.ToLower(key)
	var paths []string
	for _, f := range Fields() {
		_, last := split(f.Path)
		if nearest.Distance(key, last) <= len(last)/4 || strings.HasSuffix(last, "_"+key) || key == nearest.Initials(last) {
			paths = append(paths, strings.ReplaceAll(f.Path, "*", "0"))
		}
	}
	return paths
}

// pattern replaces the numbers of list elements in a path by *.
func pattern(path string) string {
	keys := strings.Split(path, ".")
	for i, k := range keys {
		if k != "" && strings.Trim(k, "0123456789") == "" {
			keys[i] = "*"
		}
	}
	return strings.Join(keys, ".")
}
