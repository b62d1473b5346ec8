package source

import (
	"slices"
	"strings"
)

// teachable puts the images of a project that Teachable Machine has saved into folders of classes. Its archive has none: they are
// called CLASS-!-NUMBER.jpg, next to a manifest.json.
func teachable(paths []string) {
	const manifest, between = "manifest.json", "-!-"
	if !slices.Contains(paths, manifest) {
		return
	}
	for i, name := range paths {
		if at := strings.LastIndex(name, between); at > 0 && isImage(name) {
			paths[i] = strings.ReplaceAll(name[:at], "/", "-") + "/" + name[at+len(between):]
		}
	}
}
