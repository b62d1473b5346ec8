package labelfile

import (
	"maps"
	"slices"
	"strings"

	"pupil/internal/base/charset"
	"pupil/internal/data/spelling"
)

// Keywords returns the tags in an XMP sidecar: its dc:subject, and the leaves of the hierarchies that Lightroom and digiKam write.
func Keywords(data []byte) ([]string, error) {
	tags, _, err := Hierarchy(data, "")
	return tags, err
}

// Hierarchy is Keywords, and also returns the keywords above each leaf. encoding is as in Columns.
func Hierarchy(data []byte, encoding string) (tags []string, above map[string][]string, err error) {
	text := charset.Read(data, encoding)
	root, err := decodeXML(text.Bytes)
	if err != nil {
		return nil, nil, text.Explain(err)
	}
	inner, above := map[string]bool{}, map[string][]string{}
	keywords := func(property string) []string {
		return texts(at(at(root, "RDF.Description Description"), property), ". *.li *.li."+xmlText)
	}
	for _, h := range []struct{ property, separator string }{{"hierarchicalSubject", "|"}, {"TagsList", "/"}} {
		for _, keyword := range keywords(h.property) {
			levels := strings.Split(keyword, h.separator)
			for i := range levels {
				levels[i] = spelling.Cell(levels[i])
			}
			parents, leaf := levels[:len(levels)-1], levels[len(levels)-1]
			if levels[0] == "darktable" { // its own records, such as darktable|format|jpg
				parents = levels
			} else {
				tags, above[leaf] = append(tags, leaf), append(above[leaf], parents...)
			}
			for _, parent := range parents {
				inner[parent] = true
			}
		}
	}
	for _, keyword := range keywords("subject") { // programs copy all levels of a hierarchy there
		if tag := spelling.Cell(keyword); !inner[tag] {
			tags = append(tags, tag)
		}
	}
	if err := text.Check(slices.AppendSeq(slices.Clone(tags), maps.Keys(inner))...); err != nil {
		return nil, nil, err
	}
	slices.Sort(tags)
	return slices.DeleteFunc(slices.Compact(tags), func(tag string) bool { return tag == "" }), above, nil
}
