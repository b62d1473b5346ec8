//go:build !linux

package backend

// adviseHugePages does nothing: other systems choose their pages themselves.
func adviseHugePages([]float32) {}
