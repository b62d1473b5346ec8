package labelfile

import (
	"slices"
	"strings"

	"pupil/internal/charset"
)

// Keywords returns the tags in an XMP sidecar: its dc:subject, and the leaves of the hierarchies that Lightroom and digiKam write.
func Keywords(data []byte) (tags []string, err error) {
	root, err := decodeXML(charset.UTF8(data))
	if err != nil {
		return nil, err
	}
	var leaves []string
	parents := map[string]bool{}
	keywords := func(property string) []string {
		return texts(at(at(root, "RDF.Description Description"), property), ". *.li *.li."+xmlText)
	}
	for _, h := range []struct{ property, separator string }{{"hierarchicalSubject", "|"}, {"TagsList", "/"}} {
		for _, keyword := range keywords(h.property) {
			levels := strings.Split(keyword, h.separator)
			inner := len(levels) - 1
			if levels[0] == "darktable" { // its own records, such as darktable|format|jpg
				inner++
			}
			for _, level := range levels[:inner] {
				parents[level] = true
			}
			leaves = append(leaves, levels[inner:]...)
		}
	}
	// Programs copy all levels of a hierarchy into dc:subject.
	flat := slices.DeleteFunc(keywords("subject"), func(keyword string) bool { return parents[keyword] })
	for _, keyword := range append(flat, leaves...) {
		if tag := className(keyword); tag != "" {
			tags = append(tags, tag)
		}
	}
	slices.Sort(tags)
	return slices.Compact(tags), nil
}
