package command

import (
	"strings"

	"github.com/spf13/cobra"

	"pupil/internal/cli/config"
	"pupil/internal/data/classname"
	"pupil/internal/model"
)

// wording is the flags that describe classes in words.
type wording struct{ model.Words }

func (w *wording) flags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringSliceVar(&w.Classes, "classes", nil, "comma-separated class names, for zero-shot classification with an image-text model (SigLIP, CLIP),\n"+
		"or the objects to find with a detector (OWL-ViT);\n"+
		"a class may have descriptions, as in 'cat=tabby cat|kitten'")
	f.StringArrayVar(&w.Prompts, "prompt", nil, "prompt template for --classes, with {} for the class name; several are averaged\n"+
		"(default: "+strings.Join(model.DefaultPrompts, " and ")+")")
}

// check refuses wrong flags before a model is downloaded. head is the value of --head.
func (w *wording) check(cmd *cobra.Command, head string) (err error) {
	if w.Classes, w.Descriptions, err = classname.Split(classname.Separate(w.Classes)); err != nil {
		return config.Usagef("--classes: %w", err)
	}
	switch given := cmd.Flags().Changed("classes"); {
	case !given && w.Prompts != nil:
		return config.Usagef("--prompt requires --classes")
	case !given:
		return nil
	case head != "":
		return config.Usagef("--classes and --head both choose a classifier; use only one of them")
	case len(w.Classes) == 1 && (cmd.Name() == "predict" || cmd.Name() == "serve"): // enough for a detector, and only the model shows whether it is one
		return nil
	}
	if err := w.Validate(); err != nil {
		return config.Usagef("--classes: %w", err)
	}
	return nil
}
