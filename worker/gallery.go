package main

import (
	"encoding/json"
	"fmt"
	"strings"
	"text/tabwriter"

	"pupil/internal/app/enroll"
	"pupil/internal/app/inference"

	"github.com/spf13/cobra"

	"pupil/internal/base/plain"
	"pupil/internal/cli/config"
	"pupil/worker/student/gallery"
)

// upkeep is what the command was asked.
type upkeep struct {
	rename, remove []string
	images, json   bool
}

func galleryCommand() *cobra.Command {
	var u upkeep
	cmd := &cobra.Command{
		Use:   "gallery FILE",
		Short: "List, rename and remove the identities in a gallery",
		Long: "Gallery lists the identities in a gallery created by worker enroll, with the number of images of each. --rename\n" +
			"and --remove also recalibrate the threshold for unknown images.",
		Example: "  worker gallery people.gallery\n" +
			"  worker gallery people.gallery --rename ann=anna --remove bert\n" +
			"  worker gallery people.gallery --images\n" +
			"  worker gallery people.gallery --remove people/anna/3.jpg",
		Args: config.Args(1, "a gallery's file"),
		RunE: func(cmd *cobra.Command, args []string) error { return u.run(cmd, args[0]) },
	}
	f := cmd.Flags()
	f.StringArrayVar(&u.rename, "rename", nil, "rename an identity, OLD=NEW; if NEW exists, the two are merged")
	f.StringArrayVar(&u.remove, "remove", nil, "identity to remove, or a single image as listed by --images")
	f.BoolVar(&u.images, "images", false, "list each image")
	f.BoolVar(&u.json, "json", false, "print JSON")
	return cmd
}

// member is an identity of the list.
type member struct {
	Identity string   `json:"identity"`
	Count    int      `json:"count"`            // of its images
	Images   []string `json:"images,omitempty"` // with --images
}

func (u *upkeep) run(cmd *cobra.Command, place string) error {
	b, key, err := inference.OpenObject(cmd.Context(), place)
	if err != nil {
		return err
	}
	var g *gallery.Gallery
	if len(u.rename)+len(u.remove) > 0 {
		err = enroll.Patiently(cmd.Context(), printLine(cmd), func() error {
			return gallery.Edit(cmd.Context(), b, key, holder(), func(edited *gallery.Gallery) error {
				g = edited
				before := g.Threshold
				if err := u.change(g); err != nil {
					return err
				}
				g.Recalibrate()
				if after := g.Threshold; after != nil && after.Cosine != before.Cosine {
					fmt.Fprintf(cmd.ErrOrStderr(), "threshold: cosine %.4f; it was %.4f\n", after.Cosine, before.Cosine)
				}
				return nil
			})
		})
	} else {
		g, err = gallery.Read(cmd.Context(), b, key)
	}
	if err != nil {
		return inference.GalleryError(err)
	}
	var members []member
	places := map[string]int{}
	for _, name := range g.People() {
		places[name] = len(members)
		members = append(members, member{Identity: name})
	}
	for i, name := range g.Identities {
		m := &members[places[name]]
		m.Count++
		if u.images {
			m.Images = append(m.Images, g.Images[i])
		}
	}
	if u.json {
		return json.NewEncoder(cmd.OutOrStdout()).Encode(append([]member{}, members...))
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

// change does all that was asked, or nothing.
func (u *upkeep) change(g *gallery.Gallery) error {
	for _, names := range u.rename {
		from, to, ok := strings.Cut(names, "=")
		if !ok || to == "" {
			return config.Usagef("--rename %s: use OLD=NEW", names)
		}
		n, err := g.Rename(from, to)
		if err != nil {
			return err
		}
		if n == 0 {
			return config.Usagef("--rename %s: the gallery has no %s", names, from)
		}
	}
	for _, name := range u.remove {
		n := g.Remove(func(identity, _ string) bool { return identity == name })
		if n == 0 {
			n = g.Remove(func(_, image string) bool { return image == name })
		}
		if n == 0 {
			return config.Usagef("--remove %s: the gallery has no such identity or image", name)
		}
	}
	return nil
}
