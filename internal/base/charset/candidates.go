package charset

import (
	"strings"
	"unicode"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
)

const (
	western = "windows-1252"
	korean  = "euc-kr"
)

// enoughKorean is the number of distinct characters, all valid in Korean, that identifies a text as Korean. A third of the common Chinese characters are
// not valid.
const enoughKorean = 12

// candidate is an encoding that a text may be in, and how its letters are recognised.
type candidate struct {
	encoding string
	// Each language's lower-case letters other than a to z.
	alphabets []string
	foreign   bool // the languages do not use a to z in their words
	lower     bool // text in all capitals suggests the wrong encoding
	// For double-byte encodings: rates a character as common (1), a symbol (0) or rare (-1).
	common func(a, b byte) int
}

const cyrillic = "абвгдежзийклмнопрстуфхцчшщъыьэюяё"

// Languages by their letters.
var (
	westEurope = []string{
		"àâæçéèêëîïôœùûüÿ", "äöüß", "áéíñóúüªº", "áâãàçéêíóôõúüªº", "àèéìíîòóùú", "åäöé", "æøåéòôó", "éëïóöüèê", "àçèéíïòóúü",
	}
	eastEurope = []string{"ąćęłńóśźż", "áčďéěíňóřšťúůýž", "áäčďéíĺľňóôŕšťúýž", "áéíóöőúüű", "čćđšž", "ăâîşţ"}
)

// windows are the encodings in which spreadsheets save tables, by country, and KOI8-R.
var windows = append([]candidate{
	{encoding: western, alphabets: westEurope},
	{encoding: "windows-1250", alphabets: eastEurope},
	{encoding: "windows-1254", alphabets: []string{"çğıİöşüâîû"}},
	{encoding: "windows-1257", alphabets: []string{"āčēģīķļņšūž", "ąčęėįšųūž", "äöõüšž"}},
	{encoding: "windows-1258", alphabets: []string{"ăâđêôơưàáãèéìíòóùúýĩũ\u0300\u0301\u0303\u0309\u0323"}},
	{encoding: "windows-1251", alphabets: []string{cyrillic + "іїєґў", cyrillic + "ђјљњћџѓѕќ"}, foreign: true},
	{encoding: "koi8-r", alphabets: []string{cyrillic}, foreign: true, lower: true},
	{encoding: "windows-1253", alphabets: []string{"αβγδεζηθικλμνξοπρσςτυφχψωάέήίόύώϊϋ"}, foreign: true},
	{encoding: "windows-1255", alphabets: []string{"אבגדהוזחטיךכלםמןנסעףפץצקרשת"}, foreign: true},
	{encoding: "windows-1256", alphabets: []string{"ءآأؤإئابةتثجحخدذرزسشصضطظعغـفقكلمنهوىيپچژگ"}, foreign: true},
	{encoding: "windows-874", alphabets: []string{thai()}, foreign: true},
}, asian...)

// dos are the encodings of names in zip archives that Windows makes.
var dos = append([]candidate{
	{encoding: "ibm850", alphabets: westEurope},
	{encoding: "ibm852", alphabets: eastEurope},
	{encoding: "ibm866", alphabets: []string{cyrillic + "їєў"}, foreign: true},
}, asian...)

// pages are the DOS code pages that the WHATWG standard lacks.
var pages = map[string]encoding.Encoding{"ibm437": charmap.CodePage437, "ibm850": charmap.CodePage850, "ibm852": charmap.CodePage852}

// asian are the encodings with two bytes a character.
var asian = []candidate{
	{encoding: "shift_jis", common: func(a, b byte) int {
		switch {
		case a == 0x81:
			return 0
		case a == 0x82 && b >= 0x9f, a == 0x83 && b <= 0x96, a >= 0x88 && a <= 0x98:
			return 1
		}
		return -1
	}},
	{encoding: "gbk", common: twoBytes(0xb0, 0xd7, 0xa1)},
	{encoding: "big5", common: twoBytes(0xa4, 0xc6, 0x40)},
	{encoding: korean, common: twoBytes(0xb0, 0xc8, 0xa1)},
}

func thai() string {
	var b strings.Builder
	for r := rune(0x0e01); r <= 0x0e5b; r++ {
		b.WriteRune(r)
	}
	return b.String()
}

// twoBytes rates the characters of a Chinese or Korean encoding. Common ones have a first byte in the given range, and a second of at least last. Symbols
// come before that range.
func twoBytes(from, to, last byte) func(a, b byte) int {
	return func(a, b byte) int {
		switch {
		case a >= 0xa1 && a < min(from, 0xa4):
			return 0
		case a >= from && a <= to && b >= last:
			return 1
		}
		return -1
	}
}

// sensible reports whether a text is plausible in one of the encoding's languages. data holds the undecoded bytes.
func (c candidate) sensible(data []byte, text string) bool {
	if strings.ContainsFunc(text, undefined) {
		return false
	}
	if c.common != nil {
		return c.mostlyCommon(data) && !glued(text)
	}
	if !c.shaped(text) {
		return false
	}
	for _, alphabet := range c.alphabets {
		if !strings.ContainsFunc(text, func(r rune) bool {
			return r >= 0x80 && isLetter(r) && !strings.ContainsRune(alphabet, r) &&
				!strings.ContainsRune(alphabet, unicode.ToLower(r))
		}) {
			return true
		}
	}
	return false
}

// mostlyCommon reports whether most characters of two bytes are everyday ones.
func (c candidate) mostlyCommon(data []byte) bool {
	common, rare := 0, 0
	for len(data) > 0 {
		if data[0] < 0x80 || len(data) == 1 {
			data = data[1:]
			continue
		}
		switch c.common(data[0], data[1]) {
		case 1:
			common++
		case -1:
			rare++
		}
		data = data[2:]
	}
	const share = 4 // of five: names of plants and animals have rare characters, too
	return common > 0 && rare*share <= common && (rare == 0 || c.encoding != korean)
}

// syllables counts the different characters of two bytes.
func syllables(data []byte) int {
	different := map[[2]byte]bool{}
	for len(data) > 1 {
		if data[0] < 0x80 {
			data = data[1:]
			continue
		}
		different[[2]byte(data)], data = true, data[2:]
	}
	return len(different)
}

// glued reports whether a lower-case letter touches a double-byte character, which does not happen in real words.
func glued(text string) bool {
	last := rune(0)
	for _, r := range text {
		if small(r) && last >= 0x2e80 || small(last) && r >= 0x2e80 {
			return true
		}
		last = r
	}
	return false
}

func small(r rune) bool { return r >= 'a' && r <= 'z' }

// free lists the symbols that most encodings share. They are no evidence, even next to a letter.
const free = "«»„“”‘’‚‹›–—…•·°µ§¶©®™±†‡‰€\u00a0"

// ends are letters that only end a word.
const ends = "ךםןףץς"

// shaped reports whether the words look real. A word has one script and no symbols, and a Latin word has an ASCII letter. A capital may follow a
// lower-case letter only if both are ASCII.
func (c candidate) shaped(text string) bool {
	last, lower := ' ', false
	letters, plain := 0, 0 // of the word
	for _, r := range text + " " {
		letter, before := isLetter(r), isLetter(last)
		if before && !letter {
			if !c.foreign && letters > 1 && plain == 0 {
				return false
			}
			letters, plain = 0, 0
		}
		switch mixed := letter && before && (r >= 0x80 || last >= 0x80); {
		case isSign(r) && (before && !(last == 'm' && strings.ContainsRune("²³", r)) || last >= 0x80), isSign(last) && r >= 0x80, isSign(last) && letter,
			mixed && unicode.IsLower(last) && unicode.IsUpper(r), mixed && c.foreign && (r < 0x80 || last < 0x80),
			letter && strings.ContainsRune(ends, last), before && strings.ContainsRune("‚„", r):
			return false
		}
		if letter {
			letters++
		}
		if letter && r < 0x80 {
			plain++
		}
		lower = lower || r >= 0x80 && unicode.IsLower(r)
		last = r
	}
	return lower || !c.lower
}

func isLetter(r rune) bool { return (unicode.IsLetter(r) || unicode.IsMark(r)) && r != 'µ' }

// isSign distinguishes signs that depend on the encoding.
func isSign(r rune) bool { return r >= 0x80 && !isLetter(r) && !strings.ContainsRune(free, r) }
