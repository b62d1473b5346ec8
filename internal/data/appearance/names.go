package appearance

import (
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// sides are parts of names, in lower case, that mirroring exchanges.
var sides = strings.Fields(`left/right l/r lh/rh west/east w/e nw/ne sw/se clockwise/counterclockwise clockwise/anticlockwise cw/ccw ←/→ ⬅/➡ ↖/↗ ↙/↘
	link/recht gauche/droite gauche/droit izquierd/derech esquerd/direit sinistr/destr vänster/höger venstre/højre venstre/høyre vasen/oikea lew/praw lev/prav
	bal/jobb sol/sağ stâng/dreapt kiri/kanan trái/phải лев/прав лів/прав αριστερ/δεξι 左/右 왼/오른 좌/우 hidari/migi ซ้าย/ขวา يسار/يمين چپ/راست שמאל/ימין बा/दा`)

// Sided reports whether the names of classes suggest that a mirrored image can belong to another class: all are single letters or digits, two differ
// only by words for left and right, or they are angles.
func Sided(classes []string) bool {
	if len(classes) > 1 && !slices.ContainsFunc(classes, func(name string) bool { return utf8.RuneCountInString(name) != 1 }) {
		return true
	}
	if turned(classes) {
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

var (
	// angle matches a name around its last number, and turn the words that make any number an angle.
	angle = regexp.MustCompile(`^(.*?)(-?\d+(?:\.\d+)?)(\D*)$`)
	turn  = regexp.MustCompile(`(^|\PL)(rot|rotat\pL+|turn|turned|angle|orientation|yaw|o.?clock)(\PL|$)|°$`)

	// mirrored matches the name of a class that is another's mirror image.
	mirrored = regexp.MustCompile(`(^|\PL)(mirrored|flipped|hflip|(counter|anti)\PL?clockwise)(\PL|$)`)
)

// turned reports whether some names are of turned or mirrored images. Without words that say so, all their numbers must be round angles, of which
// mirroring exchanges two. It makes 270 or -90 degrees of a turn by 90, and 135 degrees of a line's slope of 45.
func turned(classes []string) bool {
	angles := map[[2]string][]float64{} // by the words around them
	turns, round, exchanged := 0, true, false
	for _, name := range classes {
		if name = strings.ToLower(name); mirrored.MatchString(name) {
			return true
		}
		parts := angle.FindStringSubmatch(name)
		if parts == nil {
			continue
		}
		degrees, _ := strconv.ParseFloat(parts[2], 64) // an overflow gives infinity
		if turn.MatchString(name) && math.Mod(degrees, 180) != 0 {
			turns++
		}
		round = round && math.Abs(degrees) <= 360 && (math.Mod(degrees, 5) == 0 || math.Mod(degrees, 22.5) == 0)
		words := [2]string{strings.TrimLeft(parts[1], "0123456789"), parts[3]} // without the 1 of 1_90
		exchanged = exchanged || round && slices.ContainsFunc(angles[words], func(other float64) bool {
			return other != degrees && other*degrees != 0 && math.Mod(other+degrees, 180) == 0
		})
		angles[words] = append(angles[words], degrees)
	}
	return turns > 1 || round && exchanged
}
