package system

import (
	"net/url"
	"path/filepath"
	"strings"
)

// FileURL is the URL of an absolute path: file:///photos, or file:///C:/photos on Windows.
func FileURL(path string) string {
	path = filepath.ToSlash(path)
	if filepath.VolumeName(path) != "" && path[0] != '/' { // a drive
		path = "/" + path
	}
	return (&url.URL{Scheme: "file", Path: path}).String()
}

// FilePath converts the path of a file URL to this system's form.
func FilePath(urlPath string) string {
	path := filepath.FromSlash(urlPath)
	if drive := strings.TrimPrefix(path, string(filepath.Separator)); filepath.VolumeName(drive) != "" {
		return drive
	}
	return path
}
