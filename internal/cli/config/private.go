package config

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"pupil/augment/filetype"
	"pupil/internal/base/system"
)

const flagKeepUmask = "keep-umask"

// sourceFlags name images, or what was made from images. Arguments do so too.
var sourceFlags = []string{"gallery", "images", "site", "start-from", "strangers", "teacher", "test", "train", "unlabelled"}

// sharers write for the other users of a cluster, whom its tokens admit.
var sharers = []string{"submit", "join", "broker", "storage"}

// keepPrivate keeps all that a command writes from those who cannot read its sources.
func keepPrivate(cmd *cobra.Command, args []string) {
	keep, _ := cmd.Flags().GetBool(flagKeepUmask)
	if keep || slices.ContainsFunc(strings.Fields(cmd.CommandPath()), func(name string) bool { return slices.Contains(sharers, name) }) {
		return
	}
	paths := slices.Clone(args)
	cmd.Flags().Visit(func(f *pflag.Flag) {
		if !slices.Contains(sourceFlags, f.Name) {
			return
		}
		if list, ok := f.Value.(pflag.SliceValue); ok {
			paths = append(paths, list.GetSlice()...)
		} else {
			paths = append(paths, f.Value.String())
		}
	})
	for _, path := range paths {
		if at := strings.IndexAny(path, "*?["); at >= 0 { // a pattern stands for the folder that it begins in
			paths = append(paths, filepath.Dir(path[:at]+"x"))
		}
	}
	system.KeepPrivate(paths, func(name string) bool { return filetype.Picture(name) || filetype.Ending(name) == ".tar" })
}
