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

// enoughKorean is how many different characters are Korean when all can be: of the everyday ones of Chinese a third cannot.
const enoughKorean = 12

// candidate is an encoding that a text may be in, and how its letters are recognised.
type candidate struct {
	encoding string
	// The letters besides a to z that a language has, in lower case, for each language.
	alphabets []string
	foreign   bool // the languages do not use a to z in their words
	lower     bool // a text in capitals alone is rather one of another encoding
	// Of encodings with two bytes a character: whether these are an everyday one (1), a sign (0), or a rare one (-1).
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

// pages are the encodings of DOS that web pages do not have.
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

// twoBytes are the everyday characters of the encodings of China and Korea: those whose first byte lies between two, and whose second is
// last or more. Signs come before them.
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

// sensible says whether a text can be one of the encoding's languages. data are its bytes.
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

// mostlyCommon says whether most characters of two bytes are everyday ones.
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

// glued says whether a small letter stands right beside a character of two bytes, as none does in words.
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

// free are signs that mean the same in most encodings, and so reveal nothing: they may stand beside letters.
const free = "«»„“”‘’‚‹›–—…•·°µ§¶©®™±†‡‰€\u00a0"

// ends are letters that only end a word.
const ends = "ךםןףץς"

// shaped says whether words look like words: no sign within one, no capital after a small letter where one of both is not ASCII, no letters
// of two scripts, and in Latin ones a letter of ASCII beside the others.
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
