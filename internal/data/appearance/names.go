package appearance

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// sides are parts of names, in lower case, that mirroring exchanges.
var sides = strings.Fields(`left/right l/r lh/rh west/east w/e clockwise/counterclockwise clockwise/anticlockwise cw/ccw ←/→ ⬅/➡ ↖/↗ ↙/↘
	link/recht gauche/droite gauche/droit izquierd/derech esquerd/direit sinistr/destr vänster/höger venstre/højre venstre/høyre vasen/oikea lew/praw lev/prav
	bal/jobb sol/sağ stâng/dreapt kiri/kanan trái/phải лев/прав лів/прав αριστερ/δεξι 左/右 왼/오른 좌/우 hidari/migi ซ้าย/ขวา يسار/يمين چپ/راست שמאל/ימין बा/दा`)

// Sided reports whether the names of classes suggest that a mirrored image can belong to another class: all are single letters or digits, or two differ
// only by words for left and right.
func Sided(classes []string) bool {
	if len(classes) > 1 && !slices.ContainsFunc(classes, func(name string) bool { return utf8.RuneCountInString(name) != 1 }) {
		return true
	}
	names := map[string]bool{} // as words between spaces, without numbers such as those of 0_left and 1_right
	for _, name := range classes {
		words := strings.FieldsFunc(strings.ToLower(name), func(r rune) bool { return !unicode.In(r, unicode.Letter, unicode.Mark, unicode.Symbol) })
		names[" "+strings.Join(words, " ")+" "] = true
	}
	for _, pair := range sides {
		left, right, _ := strings.Cut(pair, "/")
		if len(left) < 3 { // an abbreviation counts only as a whole word
			left, right = " "+left+" ", " "+right+" "
		}
		for name := range names {
			if strings.Contains(name, left) && names[strings.Replace(name, left, right, 1)] {
				return true
			}
		}
	}
	return false
}
