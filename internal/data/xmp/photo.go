package xmp

import (
	"bytes"
	"encoding/xml"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"pupil/internal/data/caption"
)

const (
	dublinCore = "http://purl.org/dc/elements/1.1/"
	photoshop  = "http://ns.adobe.com/photoshop/1.0/"
)

// inherited are the properties that IPTC and EXIF also have, each with the fields that can fill it, the best first. When darktable finds a sidecar, it
// clears what it has read from the photo for the first four and for the keywords (_exif_decode_xmp_data in its exif.cc). The others follow IPTC's Photo
// Metadata Standard.
var inherited = []struct {
	property
	array  string // Seq, or Alt for text in a language; "": a single value
	fields []caption.Field
}{
	{property{dublinCore, "dc", "creator"}, "Seq", []caption.Field{caption.Byline, caption.Artist, caption.Owner, caption.Writer, caption.Contact}},
	{property{dublinCore, "dc", "description"}, "Alt", []caption.Field{caption.Abstract, caption.Comment, caption.Description}},
	{property{dublinCore, "dc", "rights"}, "Alt", []caption.Field{caption.Notice, caption.Copyright}},
	{property{"http://ns.adobe.com/xap/1.0/", "xmp", "Rating"}, "", []caption.Field{caption.Rating}},
	{property{dublinCore, "dc", "title"}, "Alt", []caption.Field{caption.ObjectName}},
	{property{photoshop, "photoshop", "Headline"}, "", []caption.Field{caption.Headline}},
	{property{photoshop, "photoshop", "CaptionWriter"}, "", []caption.Field{caption.Writer}},
	{property{photoshop, "photoshop", "Credit"}, "", []caption.Field{caption.Credit}},
	{property{photoshop, "photoshop", "Source"}, "", []caption.Field{caption.Source}},
	{property{photoshop, "photoshop", "Instructions"}, "", []caption.Field{caption.Instructions}},
	{property{photoshop, "photoshop", "City"}, "", []caption.Field{caption.City}},
	{property{photoshop, "photoshop", "State"}, "", []caption.Field{caption.State}},
	{property{photoshop, "photoshop", "Country"}, "", []caption.Field{caption.Country}},
	{property{"http://iptc.org/std/Iptc4xmpCore/1.0/xmlns/", "Iptc4xmpCore", "Location"}, "", []caption.Field{caption.Sublocation}},
}

// Start returns the packet of a new sidecar, which would otherwise hide what the photo says. That is another sidecar's packet, or if that is empty the
// photo's own, completed from the photo's IPTC and EXIF.
func Start(packet, photo []byte) ([]byte, error) {
	fields := caption.Read(photo)
	if len(bytes.TrimSpace(packet)) == 0 {
		if packet = embedded(photo); packet == nil {
			packet = embedded(caption.XMP(photo))
		}
	}
	d := open(packet)
	for _, p := range inherited {
		at := slices.IndexFunc(p.fields, func(f caption.Field) bool { return fields[f] != nil })
		if at >= 0 && d.vacate(p.property) {
			d.put(p.property, p.array, fields[p.fields[at]])
		}
	}
	var missing []string
	for _, keyword := range fields[caption.Keywords] {
		missing = append(missing, strings.Map(inXML, keyword))
	}
	missing = without(missing, d.keywords(subject))
	for _, p := range append(d.hierarchies(), subject) {
		if keywords := without(missing, d.keywords(p)); len(keywords) > 0 {
			d.add(p, keywords[0])
			if _, list := d.find(p); list != nil && len(keywords) > 1 { // at once, since each edit parses the packet
				d.extend(list, d.items("", keywords[1:]))
			}
		}
	}
	return d.data, d.err
}

// embedded returns the first packet in an image's bytes, or nil if none is well formed. Old programs wrap it differently, or not at all.
func embedded(image []byte) []byte {
	for _, form := range []struct{ first, last, before, after string }{{opening, closing, "", ""}, {"<rdf:RDF", "</rdf:RDF>", wrapper, closing}} {
		_, rest, _ := bytes.Cut(image, []byte(form.first))
		if inner, _, found := bytes.Cut(rest, []byte(form.last)); found {
			if packet := []byte(form.before + form.first + string(inner) + form.last + form.after + "\n"); parse(packet).err == nil {
				return packet
			}
		}
	}
	return nil
}

// without returns the distinct words that are not among some others.
func without(words, others []string) (rest []string) {
	known := map[string]bool{}
	for i, word := range slices.Concat(others, words) {
		if !known[word] && i >= len(others) {
			rest = append(rest, word)
		}
		known[word] = true
	}
	return rest
}

// vacate removes a property's element if that is blank, and reports whether the packet now lacks the property.
func (d *document) vacate(p property) bool {
	name := xml.Name{Space: p.space, Local: p.name}
	for _, description := range d.root.children {
		if slices.ContainsFunc(description.Attr, func(a xml.Attr) bool { return a.Name == name }) {
			return false
		}
		for _, e := range description.children {
			if e.Name == name && !e.blank() {
				return false
			} else if e.Name == name {
				d.replace(d.blankBefore(e.start), e.end, "")
				return true
			}
		}
	}
	return true
}

func (e *element) blank() bool {
	return e.value() == "" && !slices.ContainsFunc(e.children, func(child *element) bool { return !child.blank() })
}

// put adds a property that the packet lacks.
func (d *document) put(p property, array string, values []string) {
	if d.err != nil {
		return
	}
	content := escape(values[0])
	switch array {
	case "Seq":
		content = d.items("", values)
	case "Alt":
		content = d.items(` xml:lang="x-default"`, values[:1])
	}
	if array != "" {
		content = fmt.Sprintf("<%s%s>%s</%[1]s%[2]s>", d.prefix(), array, content)
	}
	d.describe(p, content)
}

func (d *document) items(attributes string, values []string) string {
	var text strings.Builder
	for _, v := range values {
		fmt.Fprintf(&text, "<%sli%s>%s</%[1]sli>", d.prefix(), attributes, escape(v))
	}
	return text.String()
}

// inXML replaces the characters that XML cannot hold, as escape does.
func inXML(r rune) rune {
	if r < ' ' && !strings.ContainsRune("\t\r\n", r) || r == 0xfffe || r == 0xffff {
		return unicode.ReplacementChar
	}
	return r
}

func escape(value string) string {
	var text strings.Builder
	xml.Escape(&text, []byte(value))
	return text.String()
}
