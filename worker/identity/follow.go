package identity

import (
	"path"
	"slices"
	"strings"

	"pupil/internal/data/classname"
	"pupil/internal/model/gallery"
)

// kept ends the image of an entry whose folder was emptied for the next batch. It no longer depends on that folder.
const kept = " (kept)"

// follow brings the gallery's earlier entries into line with the folders. It also takes out the faces of groups that were read again, since addGroups may
// know better now.
func (e *enrolment) follow(g *gallery.Gallery, s *Enrolled) {
	f := e.folders
	covered := f.covered()
	recognised := f.recognised(g, e.added, covered)
	var gone []int
	for i, image := range g.Images {
		key, place := entryOf(g, i), f.place(image)
		again := f.found[key.features]
		r := Removal{Image: image, Identity: key.identity}
		own := slices.IndexFunc(again, func(seen *sighting) bool { return seen.identity == key.identity })
		root := f.rootOf(place)
		if outer := parent(parent(place)); root == "" && covered[outer] && path.Base(parent(place)) == key.identity {
			root = outer
		}
		same := recognised[root] || recognised[parent(place)]
		switch {
		case e.added[key]:
		case own >= 0 && again[own].group:
			gone, e.rechosen[key] = append(gone, i), true
		case own >= 0:
			if !f.stays(place, again) && again[own].image != "-" {
				g.Images[i] = again[own].image
			}
		case again != nil:
			if to := e.movedTo(place, again, s.Faces); to != nil {
				r.Reason, r.To = Moved, to.identity
			}
		case !e.follows(key.identity, place), strings.HasSuffix(image, kept):
		case f.read[place] != nil:
			if (same || f.read[place].identity == key.identity) && !f.missing(place) { // a name in a tar file says nothing about its image
				r.Reason = Overwritten
			}
		case !same && root == "" || !f.missing(place):
		case isURL(place) && e.runner.Labels.From != "": // a table may list only some of a bucket's images
		case same && !e.KeepMissing:
			r.Reason = Deleted
		default:
			if s.Missing = append(s.Missing, image); !same {
				g.Images[i] += kept
			}
		}
		if r.Reason != "" {
			gone, s.Removed = append(gone, i), append(s.Removed, r)
		}
	}
	g.RemoveEntries(gone)
}

// follows reports whether an entry depends on its file. With --name, one file or folder often takes each new snapshot, so only a path with that name in
// it counts.
func (e *enrolment) follows(identity, place string) bool {
	if e.Name == "" {
		return place != "-"
	}
	return identity == e.Name && (strings.EqualFold(path.Base(parent(place)), identity) || strings.EqualFold(strings.TrimSuffix(path.Base(place), path.Ext(place)), identity))
}

// stays reports whether an image with some sightings is still at a place.
func (f *folders) stays(place string, again []*sighting) bool {
	if now := f.read[place]; now != nil {
		return slices.Contains(again, now)
	}
	return !f.missing(place)
}

// movedTo returns the sighting that takes an image from its earlier identity, or nil if the sightings are only copies.
func (e *enrolment) movedTo(place string, again []*sighting, faces bool) *sighting {
	now := e.folders.read[place]
	switch {
	case e.Name != "" && (again[0].group || !faces && e.folders.stays(place, again)): // the image may show both identities
		return nil
	case !e.folders.stays(place, again):
		return again[0]
	case now != nil && now.identity == "" && !classname.MeansStrangers(path.Base(parent(place))): // --strangers includes the person's folder
		return nil
	}
	return now
}
