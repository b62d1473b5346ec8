// Package xmp adds predicted keywords to XMP packets, and leaves the rest of their text as it is. It starts new ones from a photo's metadata.
package xmp

import (
	"bytes"
	"errors"
	"slices"
	"strings"

	"pupil/internal/base/plain"
)

var (
	subject = property{dublinCore, "dc", "subject"}

	// Where one of these exists, digiKam or darktable ignores dc:subject. So they get the keywords too, but are never created.
	hierarchies = []property{
		{"http://ns.adobe.com/lightroom/1.0/", "lr", "hierarchicalSubject"},
		{"http://www.digikam.org/ns/1.0/", "digiKam", "TagsList"},
		{"http://ns.microsoft.com/photo/1.0/", "MicrosoftPhoto", "LastKeywordXMP"},
		{"http://ns.microsoft.com/photo/1.0", "MicrosoftPhoto", "LastKeywordXMP"}, // as ExifTool spells it
	}

	// predicted lists the keywords that Tag has added, which tells them from a person's.
	predicted = property{"urn:pupil:xmp/1.0/", "pupil", "Predicted"}
)

const (
	opening = "<x:xmpmeta"
	closing = "</x:xmpmeta>"
	wrapper = opening + ` xmlns:x="adobe:ns:meta/">`
	empty   = wrapper + `
 <rdf:RDF xmlns:rdf="http://www.w3.org/1999/02/22-rdf-syntax-ns#"/>
` + closing + "\n"
)

// ErrCorrected means that somebody has removed a predicted keyword, and so knows better.
var ErrCorrected = errors.New("its keywords were corrected")

// Tag returns a packet, which may be empty, with some keywords. They replace earlier predictions for the same question, which rival recognises.
func Tag(packet []byte, keywords []string, rival func(keyword string) bool) ([]byte, error) {
	d := open(packet)
	lists := append([]property{subject, predicted}, d.hierarchies()...)
	keywords = slices.Clone(keywords)
	for i, keyword := range keywords {
		keywords[i] = strings.TrimSpace(plain.Text(keyword))
	}
	present := d.keywords(subject)
	for _, old := range d.keywords(predicted) {
		switch wanted := slices.Contains(keywords, old); {
		case !wanted && !rival(old):
		case !slices.Contains(present, old):
			return nil, ErrCorrected
		case !wanted:
			for _, p := range lists {
				d.remove(p, old)
			}
		}
	}
	for _, keyword := range keywords {
		if !slices.Contains(present, keyword) {
			for _, p := range lists {
				d.add(p, keyword)
			}
		}
	}
	return d.data, d.err
}

// Predicted reports whether Tag has added keywords to a packet.
func Predicted(packet []byte) bool { return bytes.Contains(packet, []byte(predicted.space)) }

// open parses a packet, which may be empty.
func open(packet []byte) *document {
	if len(bytes.TrimSpace(packet)) == 0 {
		packet = []byte(empty)
	}
	return parse(packet)
}

// hierarchies returns those that the packet has.
func (d *document) hierarchies() (present []property) {
	for _, p := range hierarchies {
		if holder, _ := d.find(p); holder != nil {
			present = append(present, p)
		}
	}
	return present
}
