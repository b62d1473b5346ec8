package source

import (
	"context"
	"errors"
	"path"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"pupil/internal/data/spelling"
)

// LayoutNames begins the Layout of a source whose classes are in the names of its files.
const LayoutNames = "classes in the names of files"

var (
	// The class comes before a number (cat.12, great_dane_7, cat (3), cat12, cat-12_jpg.rf.0c1d), or after one (12_cat).
	classFirst = regexp.MustCompile(`^(\pL[\pL\pM' _-]*?)(?:[ ._-]+\(?\d.*|\d+|\.[0-9a-z]*\d[0-9a-z.-]*)$`)
	classLast  = regexp.MustCompile(`^[\d._-]*\d[ ._-]+(\pL[\pL\pM' _-]*)$`)

	leadingNumber = regexp.MustCompile(`^\d+[_ -]`)               // the class of 3_001.png, for a user who says that the names have one
	leadingValue  = regexp.MustCompile(`^-?\d+(\.\d+)?([_ -]|$)`) // the age in UTKFace's 25_0_1_2017.jpg

	// deviceName is how cameras, phones and programs begin the names of files.
	deviceName = regexp.MustCompile(`(?i)^(img|image|images|dsc[a-z]?|dcim|pxl|mvimg|vid|dji|gopr|imag|pict?|picture|photo|foto|bild|scan|frame|file|` +
		`screen ?shot|bildschirmfoto|whatsapp|signal|snapchat|fb|received|download|untitled|unnamed|copy|capture|sample|cam|camera|win|pano|` +
		`train|test|val|valid)([ _-]|$)`)
)

// NamedClass returns the class in a file name: cat for cat.12.jpg or cat.jpg. It returns "" for a name that a device generated.
func NamedClass(file string) string {
	class, _ := namedClass(file)
	if len(class) < 3 && utf8.RuneCountInString(class) == len(class) || deviceName.MatchString(class) {
		return ""
	}
	return class
}

// namedClass is the name of a file without its number, if it has one; "" for a name with more digits.
func namedClass(file string) (class string, numbered bool) {
	stem := spelling.Class(withoutEnding(path.Base(file)))
	for _, pattern := range []*regexp.Regexp{classFirst, classLast} {
		if m := pattern.FindStringSubmatch(stem); m != nil {
			return strings.TrimRight(m[1], " _-"), true
		}
	}
	if strings.ContainsAny(stem, "0123456789") {
		return "", false
	}
	return stem, false
}

// fromNames takes the classes from the file names in one folder, as in Dogs vs. Cats. Unless the user asked for this, nearly all names must fit and the
// classes must recur.
func fromNames(_ context.Context, c *contents, o Options) (*Source, error) {
	asked := o.from == Names
	if !asked && (o.from != "" || !o.divide || !c.flat() || !o.kind().ByClass) {
		return nil, nil
	}
	classes, named, example := make([]string, len(c.paths)), 0, ""
	for i, p := range c.paths {
		class, numbered := namedClass(p)
		if asked && class == "" {
			class = strings.TrimRight(leadingNumber.FindString(path.Base(p)), "_- ")
		}
		if o.kind().Numeric {
			class = strings.TrimRight(leadingValue.FindString(withoutEnding(path.Base(p))), "_- ")
		}
		if class != "" && (asked || numbered && NamedClass(p) != "") {
			classes[i], named, example = class, named+1, path.Base(p)
		}
	}
	different := tableClasses(classes)
	switch {
	case named == 0 && asked && c.train == nil && o.kind().Numeric:
		return nil, errors.New("no file's name begins with a number, like 25_anna.jpg")
	case named == 0 && asked && c.train == nil:
		return nil, errors.New("no file has a class in its name, like cat.12.jpg or cat.jpg")
	case named == 0, !asked && c.train != nil && !slices.Contains(c.train.source.Classes, different[0]):
		return nil, nil
	case !asked && c.train == nil && (len(different) < 2 || 2*len(different) > named):
		return nil, nil
	case !asked && 10*named < 9*len(c.paths):
		if 2*named >= len(c.paths) {
			c.note("%d of %d files are named like %s; use --labels names to take the classes from the file names", named, len(c.paths), example)
		}
		return nil, nil
	}
	c.named, c.source.Layout = true, LayoutNames+", such as "+example
	return c.source, c.classify(o, func(i int) (string, string) { return classes[i], "its name has no class" })
}
