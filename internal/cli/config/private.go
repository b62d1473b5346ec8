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
	paths, outputs := slices.Clone(args), slices.Clone(args) // Any value may be an output. One that is no path counts as lying in the working directory.
	cmd.Flags().Visit(func(f *pflag.Flag) {
		values := []string{f.Value.String()}
		if list, ok := f.Value.(pflag.SliceValue); ok {
			values = list.GetSlice()
		}
		if slices.Contains(sourceFlags, f.Name) {
			paths = append(paths, values...)
		} else {
			outputs = append(outputs, values...)
		}
	})
	for i, output := range outputs {
		outputs[i] = strings.TrimPrefix(output, "file://")
	}
	for _, path := range paths {
		if at := strings.IndexAny(path, "*?["); at >= 0 { // a pattern stands for the folder that it begins in
			paths = append(paths, filepath.Dir(path[:at]+"x"))
		}
	}
	system.KeepPrivate(paths, outputs, func(name string) bool { return filetype.Picture(name) || filetype.Ending(name) == ".tar" })
}
