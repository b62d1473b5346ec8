package command

import (
	"encoding/json"
	"fmt"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"pupil/internal/base/plain"
	"pupil/internal/cli/config"
	"pupil/worker/identity"
)

// upkeep is the flags of gallery.
type upkeep struct {
	identity.EditOptions
	json bool
}

func galleryCommand() *cobra.Command {
	var u upkeep
	cmd := &cobra.Command{
		Use:   "gallery FILE",
		Short: "List, rename and remove the identities in a gallery",
		Long: "Gallery lists the identities in a gallery created by pupil enroll, with the number of images of each. --rename\n" +
			"and --remove also recalibrate the threshold for unknown images.",
		Example: "  pupil gallery people.gallery\n" +
			"  pupil gallery people.gallery --rename ann=anna --remove bert\n" +
			"  pupil gallery people.gallery --images\n" +
			"  pupil gallery people.gallery --remove people/anna/3.jpg",
		Args: config.Args(1, "a gallery's file"),
		RunE: func(cmd *cobra.Command, args []string) error { return u.run(cmd, args[0]) },
	}
	f := cmd.Flags()
	f.StringArrayVar(&u.Rename, "rename", nil, "rename an identity, OLD=NEW; if NEW exists, the two are merged")
	f.StringArrayVar(&u.Remove, "remove", nil, "identity to remove, or a single image as listed by --images")
	f.BoolVar(&u.Images, "images", false, "list each image")
	f.BoolVar(&u.json, "json", false, "print JSON")
	return cmd
}

func (u *upkeep) run(cmd *cobra.Command, place string) error {
	members, err := identity.Edit(cmd.Context(), console(cmd), place, u.EditOptions)
	if err != nil {
		return err
	}
	if u.json {
		return json.NewEncoder(cmd.OutOrStdout()).Encode(members)
	}
	t := tabwriter.NewWriter(cmd.OutOrStdout(), 0, 0, 2, ' ', 0)
	fmt.Fprintln(t, "identity\timages")
	for _, m := range members {
		fmt.Fprintf(t, "%s\t%d\n", plain.Text(m.Identity), m.Count)
		for _, image := range m.Images {
			fmt.Fprintf(t, "\t%s\n", plain.Text(image))
		}
	}
	return t.Flush()
}
