package location

import (
	"fmt"
	"path"
	"slices"
	"strings"
)

// Within says whether a URL is at or below another one: the same scheme, host and parameters, and a path below. A path with
// ".." in it lies nowhere.
func Within(address, prefix string) (bool, error) {
	u, err := Parse(address)
	if err != nil {
		return false, fmt.Errorf("storage %q: %w", Redact(address), err)
	}
	p, err := Parse(prefix)
	if err != nil {
		return false, fmt.Errorf("storage %q: %w", Redact(prefix), err)
	}
	if slices.Contains(strings.Split(u.Path, "/"), "..") {
		return false, nil
	}
	at, below := path.Clean("/"+u.Path), path.Clean("/"+p.Path)
	return u.Scheme == p.Scheme && u.Opaque == "" && u.User == nil && u.Host == p.Host && u.Query().Encode() == p.Query().Encode() &&
		(at == below || below == "/" || strings.HasPrefix(at, below+"/")), nil
}
