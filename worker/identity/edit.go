package identity

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"pupil/internal/base/usage"
	"pupil/internal/model/gallery"
	"pupil/internal/model/inference"
)

// EditOptions are changes to a gallery.
type EditOptions struct {
	Rename []string // OLD=NEW
	Remove []string // identities or single images
	Images bool     // list each identity's images
}

// Member is an identity of a gallery.
type Member struct {
	Identity string   `json:"identity"`
	Count    int      `json:"count"`            // of its images
	Images   []string `json:"images,omitempty"` // with --images
}

// Edit makes the changes, if there are any, recalibrates the threshold, and lists the gallery's identities.
func Edit(ctx context.Context, c inference.Console, place string, o EditOptions) ([]Member, error) {
	b, key, err := inference.OpenObject(ctx, place)
	if err != nil {
		return nil, err
	}
	var g *gallery.Gallery
	if len(o.Rename)+len(o.Remove) > 0 {
		err = patiently(ctx, c.Say, func() error {
			return gallery.Edit(ctx, b, key, holder(), func(edited *gallery.Gallery) error {
				g = edited
				before := g.Threshold
				if err := o.change(g); err != nil {
					return err
				}
				g.Recalibrate()
				if after := g.Threshold; after != nil && after.Cosine != before.Cosine {
					c.Say(fmt.Sprintf("threshold: cosine %.4f; it was %.4f", after.Cosine, before.Cosine))
				}
				return nil
			})
		})
	} else {
		g, err = gallery.Read(ctx, b, key)
	}
	if err != nil {
		return nil, inference.GalleryError(err)
	}
	members, places := []Member{}, map[string]int{}
	for i, name := range g.People() {
		members, places[name] = append(members, Member{Identity: name}), i
	}
	for i, name := range g.Identities {
		m := &members[places[name]]
		if m.Count++; o.Images {
			m.Images = append(m.Images, g.Images[i])
		}
	}
	return members, nil
}

// change does all that was asked, or nothing.
func (o EditOptions) change(g *gallery.Gallery) error {
	for _, names := range o.Rename {
		from, to, ok := strings.Cut(names, "=")
		if !ok || to == "" {
			return usage.Errorf("--rename %s: use OLD=NEW", names)
		}
		n, err := g.Rename(from, to)
		if err != nil {
			return err
		}
		if n == 0 {
			return usage.Errorf("--rename %s: the gallery has no %s", names, from)
		}
	}
	for _, name := range o.Remove {
		n := g.Remove(func(identity, _ string) bool { return identity == name })
		if n == 0 {
			n = g.Remove(func(_, image string) bool { return image == name || image == name+kept })
		}
		if n == 0 {
			return usage.Errorf("--remove %s: the gallery has no such identity or image", name)
		}
	}
	return nil
}

// holder names this process as the holder of a gallery's lock.
func holder() string {
	host, _ := os.Hostname() // the rest is unique enough
	return fmt.Sprintf("%s-%d at %s", cmp.Or(host, "worker"), os.Getpid(), time.Now().Format(time.RFC3339Nano))
}
