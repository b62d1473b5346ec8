package config

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"pupil/internal/job/public"
)

// incidental are the flags that say where a command runs and what it prints, and do not shape its model.
var incidental = strings.Fields(`json verbose page out batch threads worker-binary run priority keep-cancelled for-cluster coordinator token token-file
	tls-cert tls-key tls-ca patience gate max-loss exactly`)

// PublicCommand returns a command as a model's card has it. Its arguments are the words of its usage.
func PublicCommand(cmd *cobra.Command) string {
	words := []string{"pupil", strings.NewReplacer("[", "", "]", "", "...", "").Replace(cmd.Use)}
	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
		if !f.Changed || slices.Contains(incidental, f.Name) {
			return
		}
		switch list, _ := f.Value.(pflag.SliceValue); f.Value.Type() {
		case "stringArray":
			for _, value := range list.GetSlice() {
				words = append(words, public.Flag(f.Name, value))
			}
		case "stringSlice":
			words = append(words, public.Flag(f.Name, strings.Join(list.GetSlice(), ",")))
		case "string":
			words = append(words, public.Flag(f.Name, f.Value.String()))
		default:
			words = append(words, public.TypedFlag(f.Name, f.Value.String()))
		}
	})
	return strings.Join(words, " ")
}
