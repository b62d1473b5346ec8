// Package caption reads what people have written about a photo into its IPTC and EXIF metadata: keywords, a caption, credits and a rating.
//
// It reads JPEG, PNG, WebP, TIFF, HEIC, AVIF and cameras' raw files. EXIF is read as UTF-8, and IPTC as that or else as Latin-1.
package caption

import (
	"bytes"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/bep/imagemeta"

	"pupil/internal/base/charset"
)

// Field is a tag of IPTC or EXIF, by the name that ExifTool gives it.
type Field string

// The fields of IPTC.
const (
	ObjectName   Field = "ObjectName"
	Keywords     Field = "Keywords"
	Instructions Field = "SpecialInstructions"
	Byline       Field = "By-line"
	City         Field = "City"
	Sublocation  Field = "Sub-location"
	State        Field = "Province-State"
	Country      Field = "Country-PrimaryLocationName"
	Headline     Field = "Headline"
	Credit       Field = "Credit"
	Source       Field = "Source"
	Notice       Field = "CopyrightNotice" // of copyright
	Contact      Field = "Contact"
	Abstract     Field = "Caption-Abstract" // the caption
	Writer       Field = "Writer-Editor"    // of the caption
)

// The fields of EXIF.
const (
	Description Field = "ImageDescription"
	Artist      Field = "Artist"
	Rating      Field = "Rating" // in stars
	Copyright   Field = "Copyright"
	Comment     Field = "UserComment"
	Owner       Field = "OwnerName" // of the camera
)

// Read returns the texts in a file's bytes, or in the first megabyte of a raw file. None of them is blank.
func Read(file []byte) map[Field][]string {
	fields := map[Field][]string{}
	var block []byte // that is being read
	take := func(tag imagemeta.TagInfo) error {
		var values []string
		f := Field(tag.Tag)
		switch v := tag.Value.(type) {
		case string:
			values = []string{v}
		case []string:
			values = v
		case uint16:
			if f == Rating && v <= 5 {
				values = []string{strconv.Itoa(int(v))}
			}
		}
		for i, v := range values {
			if tag.Source == imagemeta.EXIF {
				v = withBreaks(f, v, block)
			} else if text, err := charset.Decode([]byte(v), "latin1"); err == nil {
				v = string(text)
			}
			values[i] = strings.TrimSpace(strings.ToValidUTF8(v, "\ufffd"))
		}
		// The library garbles a comment in UTF-16 that has other letters than ASCII's.
		values = slices.DeleteFunc(values, func(v string) bool { return v == "" || f == Comment && strings.Contains(v, "\ufffd") })
		if fields[f] == nil && len(values) > 0 {
			fields[f] = values
		}
		return nil
	}
	read := func(format imagemeta.ImageFormat, data []byte, sources imagemeta.Source) {
		block = data
		// A damaged or unknown file gives the fields that precede the error.
		_, _ = imagemeta.Decode(imagemeta.Options{R: bytes.NewReader(data), ImageFormat: format, Sources: sources, HandleTag: take})
	}
	profiles, sources := profilesOf(file), imagemeta.EXIF|imagemeta.IPTC
	for _, place := range [][]byte{profiles["iptc"], profiles["8bim"], file} {
		if records := iptcIn(place); records != nil {
			read(imagemeta.TIFF, asTIFF(records), imagemeta.IPTC)
		}
	}
	format, data := container(file)
	if format == imagemeta.JPEG || format == imagemeta.PNG {
		sources = imagemeta.EXIF
	}
	read(format, data, sources)
	for _, name := range []string{"exif", "app1"} {
		read(imagemeta.TIFF, bytes.TrimPrefix(profiles[name], []byte("Exif\x00\x00")), imagemeta.EXIF)
	}
	return fields
}

// withBreaks returns a text of EXIF as some bytes have it. The library drops control characters, and so joins lines. A NUL ends a text, but in a copyright it
// separates the photographer from the editor, and in a comment it is half of a letter of UTF-16.
func withBreaks(f Field, text string, block []byte) string {
	if !slices.Contains([]Field{Description, Artist, Copyright, Comment, Owner}, f) || bytes.Contains(block, []byte(text)) {
		return text
	}
	letters := strings.Split(text, "")
	for i, letter := range letters {
		letters[i] = regexp.QuoteMeta(letter)
	}
	pattern, err := regexp.Compile(strings.Join(letters, `[\pC\p{Zl}\p{Zp}]*`))
	if err != nil {
		return text
	}
	found := pattern.FindAll(block, -1)
	if found == nil {
		return text
	}
	text = string(slices.MinFunc(found, func(a, b []byte) int { return len(a) - len(b) })) // Windows keeps copies in UTF-16.
	switch f {
	case Copyright:
		return strings.ReplaceAll(text, "\x00", "\n")
	case Comment:
		return strings.ReplaceAll(text, "\x00", "")
	}
	text, _, _ = strings.Cut(text, "\x00")
	return text
}

// container returns the part of a file that the library can read, and its format.
func container(file []byte) (imagemeta.ImageFormat, []byte) {
	switch has := func(prefix string) bool { return bytes.HasPrefix(file, []byte(prefix)) }; {
	case has("\xff\xd8"):
		return imagemeta.JPEG, file
	case has("\x89PNG"):
		return imagemeta.PNG, file
	case has("RIFF"):
		return imagemeta.WebP, file
	case has("II*\x00"), has("MM\x00*"):
		return imagemeta.TIFF, file
	case has("IIR"), has("IIU"): // Olympus and Panasonic change only TIFF's magic number.
		return imagemeta.TIFF, slices.Concat([]byte("II*\x00"), file[min(4, len(file)):])
	case has("FUJIFILM"): // It holds a JPEG.
		return imagemeta.JPEG, file[max(0, bytes.Index(file, []byte("\xff\xd8\xff"))):]
	case bytes.Contains(file[:min(12, len(file))], []byte("ftypcrx ")): // Canon's CR3 holds a TIFF in this box.
		_, box, _ := bytes.Cut(file, []byte("CMT1"))
		return imagemeta.TIFF, box
	}
	return imagemeta.HEIF, file
}
