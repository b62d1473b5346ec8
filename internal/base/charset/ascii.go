package charset

import (
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"
)

// Compose returns a text in Unicode's normal form C, in which equivalent spellings are equal.
func Compose(text string) string { return norm.NFC.String(text) }

// undecomposed are the Latin letters that Unicode does not split into a base letter and an accent.
var undecomposed = strings.NewReplacer("ß", "ss", "æ", "ae", "Æ", "Ae", "œ", "oe", "Œ", "Oe", "ø", "o", "Ø", "O", "ł", "l", "Ł", "L", "đ", "d", "Đ", "D", "ı", "i")

// Unaccent takes the accents off a text: Blüten becomes Bluten.
func Unaccent(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.Is(unicode.Mn, r) {
			return -1
		}
		return r
	}, norm.NFKD.String(undecomposed.Replace(text)))
}
