package system

import (
	"io/fs"
	"os"
)

// Inherit does nothing on Windows, where a new file gets the permissions of its folder.
func Inherit(*os.File, fs.FileInfo) {}

// KeepPrivate does nothing, for the same reason.
func KeepPrivate(_, _ []string, _ func(name string) bool) {}
