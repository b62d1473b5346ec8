package xmp

import (
	"bytes"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
)

func rdf(name string) xml.Name {
	return xml.Name{Space: "http://www.w3.org/1999/02/22-rdf-syntax-ns#", Local: name}
}

// element is an XML element with its place in the text.
type element struct {
	xml.StartElement
	start, closing, end int // offsets of its start tag, of its end tag and past it; the last two are equal for <a/>
	text                []byte
	children            []*element
}

// document is an XMP packet that is edited as text, so that all other bytes stay as they are. After an error, edits do nothing.
type document struct {
	data []byte
	root *element // rdf:RDF
	err  error
}

func parse(data []byte) *document {
	d := &document{data: data}
	decoder, open := xml.NewDecoder(bytes.NewReader(data)), []*element{{}}
	for d.root == nil || len(open) > 1 {
		at, last := int(decoder.InputOffset()), open[len(open)-1]
		token, err := decoder.Token()
		if errors.Is(err, io.EOF) {
			err = errors.New("it has no rdf:RDF element")
		}
		if err != nil {
			return &document{root: &element{}, err: err}
		}
		switch token := token.(type) {
		case xml.StartElement:
			e := &element{StartElement: token, start: at}
			last.children, open = append(last.children, e), append(open, e)
			if d.root == nil && e.Name == rdf("RDF") {
				d.root = e
			}
		case xml.EndElement:
			last.closing, last.end, open = at, int(decoder.InputOffset()), open[:len(open)-1]
		case xml.CharData:
			last.text = append(last.text, token...)
		}
	}
	return d
}

func (d *document) replace(from, to int, text string) {
	if d.err == nil {
		*d = *parse(slices.Concat(d.data[:from], []byte(text), d.data[to:]))
	}
}

// tag is an element's name as the text spells it, with its prefix.
func (d *document) tag(e *element) string {
	rest := d.data[e.start+1:]
	return string(rest[:bytes.IndexAny(rest, " \t\r\n/>")])
}

// blankBefore is the offset at which the white space before another offset begins.
func (d *document) blankBefore(at int) int { return len(bytes.TrimRight(d.data[:at], " \t\r\n")) }

// extend adds a last child to an element, indented by one more space.
func (d *document) extend(e *element, child string) {
	indent := string(d.data[d.blankBefore(e.start):e.start])
	if e.closing == e.end {
		d.replace(e.end-len("/>"), e.end, ">"+indent+" "+child+indent+"</"+d.tag(e)+">")
	} else {
		at := d.blankBefore(e.closing)
		d.replace(at, at, indent+" "+child)
	}
}

// property is the name of a value, with the prefix that it usually has.
type property struct{ space, prefix, name string }

// find returns a property's element and the list of keywords in it. Either may be nil.
func (d *document) find(p property) (holder, list *element) {
	name := xml.Name{Space: p.space, Local: p.name}
	for _, description := range d.root.children {
		at := slices.IndexFunc(description.children, func(e *element) bool { return e.Name == name })
		if at >= 0 {
			holder = description.children[at]
			if c := holder.children; len(c) == 1 && (c[0].Name == rdf("Bag") || c[0].Name == rdf("Seq")) {
				return holder, c[0]
			} else if len(c) == 0 && holder.value() == "" {
				return holder, nil
			}
		}
		if at >= 0 || slices.ContainsFunc(description.Attr, func(a xml.Attr) bool { return a.Name == name }) {
			d.err = fmt.Errorf("its %s:%s is not a list", p.prefix, p.name)
		}
	}
	return nil, nil
}

func (e *element) value() string { return string(bytes.TrimSpace(e.text)) }

func (d *document) keywords(p property) (all []string) {
	if _, list := d.find(p); list != nil {
		for _, item := range list.children {
			all = append(all, item.value())
		}
	}
	return all
}

func (d *document) remove(p property, keyword string) {
	if at := slices.Index(d.keywords(p), keyword); at >= 0 {
		_, list := d.find(p)
		d.replace(d.blankBefore(list.children[at].start), list.children[at].end, "")
	}
}

// add appends a keyword that a list lacks, and creates the elements around it as needed.
func (d *document) add(p property, keyword string) {
	const levels = 3 // property, list and item
	for level := 0; !slices.Contains(d.keywords(p), keyword) && d.err == nil; level++ {
		switch holder, list := d.find(p); {
		case level == levels:
			d.err = fmt.Errorf("its %s:%s cannot take the keyword %q", p.prefix, p.name, keyword)
		case list != nil:
			d.extend(list, d.items("", []string{keyword}))
		case holder != nil:
			d.extend(holder, "<"+d.prefix()+"Bag/>")
		default:
			d.describe(p, "")
		}
	}
}

// prefix is that of RDF's elements, with its colon.
func (d *document) prefix() string { return strings.TrimSuffix(d.tag(d.root), "RDF") }

// describe adds a property's element to the first description, which it creates if need be.
func (d *document) describe(p property, content string) {
	if len(d.root.children) == 0 {
		d.extend(d.root, fmt.Sprintf(`<%sDescription %[1]sabout=""/>`, d.prefix()))
	}
	end := "/>"
	if content != "" {
		end = fmt.Sprintf(">%s</%s:%s>", content, p.prefix, p.name)
	}
	if d.err == nil {
		d.extend(d.root.children[0], fmt.Sprintf("<%s:%s xmlns:%[1]s=%[3]q%s", p.prefix, p.name, p.space, end))
	}
}
