package system

// KeepPrivate does nothing on Windows, where a new file gets the permissions of its folder.
func KeepPrivate([]string, func(name string) bool) {}
