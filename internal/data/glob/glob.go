// Package glob expands patterns as a shell and Python do. Besides the wildcards of path.Match, an element ** stands for any number of folders.
// No wildcard matches a hidden name, or anything else that a listing of a folder leaves out.
package glob

import (
	"cmp"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"pupil/augment/filetype"
)

const anyDepth = "**"

// Is reports whether a name has a wildcard.
func Is(name string) bool { return strings.ContainsAny(name, "*?[") }

// Split cuts a pattern with slashes into the folders that precede its first wildcard, with their last slash, and the rest.
func Split(pattern string) (folder, rest string) {
	at := strings.LastIndexByte(pattern[:max(0, strings.IndexAny(pattern, "*?["))], '/') + 1
	return pattern[:at], pattern[at:]
}

// Check refuses a malformed pattern.
func Check(pattern string) error {
	for _, element := range elements(pattern) {
		if _, err := path.Match(element, ""); err != nil {
			return err
		}
	}
	return nil
}

// elements splits a pattern at its slashes. A ** at the end stands for all files below, and so does one that begins the last element, as in **.jpg.
func elements(pattern string) []string {
	all := slices.DeleteFunc(strings.Split(pattern, "/"), func(element string) bool { return element == "" })
	if n := len(all) - 1; n >= 0 && strings.HasPrefix(all[n], anyDepth) {
		all = append(all[:n], anyDepth, all[n][1:])
	}
	return slices.CompactFunc(all, func(a, b string) bool { return a == anyDepth && b == anyDepth })
}

func matches(element, name string) bool {
	if element == name {
		return true
	}
	ok, _ := path.Match(element, name) // Check reports the error
	return ok && (!filetype.Leftover(name) || element[0] == '.')
}

// Match reports whether a key of a bucket matches a pattern.
func Match(pattern, key string) bool {
	names := strings.Split(key, "/")
	reached := make([]bool, len(names)+1) // by the elements so far, for each number of names
	reached[0] = true
	for _, element := range elements(pattern) {
		next := make([]bool, len(reached))
		if element == anyDepth {
			copy(next, reached)
			reached = next
		}
		for i, name := range names {
			next[i+1] = next[i+1] || reached[i] && matches(element, name)
		}
		reached = next
	}
	return reached[len(names)]
}

// Expand returns the files and folders that match a pattern, sorted. Links are followed, unless they lead back to a folder above. A pattern with **
// matches only files, since the folders would repeat them.
func Expand(pattern string) (found []string, err error) {
	folder, rest := Split(filepath.ToSlash(pattern))
	if err := Check(rest); err != nil {
		return nil, err
	}
	parts := elements(rest)
	x := &expansion{filesOnly: slices.Contains(parts, anyDepth)}
	err = x.below(filepath.Clean(filepath.FromSlash(folder)), parts, nil)
	slices.Sort(x.found)
	return slices.Compact(x.found), err
}

type expansion struct {
	filesOnly bool
	found     []string
}

// below adds what some elements match in a place. above are the folders that ** has entered on the way there.
func (x *expansion) below(place string, parts []string, above []fs.FileInfo) error {
	info, err := os.Stat(place)
	switch {
	case err != nil:
		return nil // like a shell, it matches only what is there
	case len(parts) == 0:
		if !x.filesOnly || !info.IsDir() {
			x.found = append(x.found, place)
		}
		return nil
	case !info.IsDir():
		return nil
	case !Is(parts[0]):
		return x.below(filepath.Join(place, parts[0]), parts[1:], above)
	}
	rest := parts[1:]
	if parts[0] == anyDepth {
		if slices.ContainsFunc(above, func(a fs.FileInfo) bool { return os.SameFile(a, info) }) {
			return nil
		}
		err, rest, above = x.below(place, rest, nil), parts, append(slices.Clip(above), info)
	}
	entries, unread := os.ReadDir(place)
	err = cmp.Or(err, unread)
	for i := 0; err == nil && i < len(entries); i++ {
		if name := entries[i].Name(); matches(parts[0], name) && (len(rest) == 0 || !entries[i].Type().IsRegular()) {
			err = x.below(filepath.Join(place, name), rest, above)
		}
	}
	return err
}
