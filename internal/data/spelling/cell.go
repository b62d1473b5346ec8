package spelling

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"pupil/internal/base/charset"
)

// blanks are what programs write for a missing value, in lower case.
var blanks = []string{"nan", "n/a", "#n/a", "null", "<na>", "#div/0!", "#ref!", "#value!", "#name?", "#num!", "#null!"}

// Blank reports whether a cell stands for a missing value.
func Blank(cell string) bool { return slices.Contains(blanks, strings.ToLower(cell)) }

// Cell is a cell as the name of a class, which is also that of a folder in a dataset; "" for a missing value.
func Cell(cell string) string {
	if strings.Contains(cell, "\x1b") {
		cell = colours.ReplaceAllString(cell, "")
	}
	if narrow := norm.NFKC.String(cell); narrow != cell && spacedNumber.MatchString(narrow) { // in full-width digits, or with no-break spaces
		cell = strings.ReplaceAll(narrow, " ", "")
	}
	cell = strings.Join(strings.FieldsFunc(cell, func(r rune) bool { return unicode.IsSpace(r) || unicode.IsControl(r) }), " ")
	if Blank(cell) {
		return ""
	}
	return strings.Clone(slashes.Replace(norm.NFC.String(Whole(cell)))) // the cell would keep its row in memory
}

var (
	slashes      = strings.NewReplacer("/", "-", `\`, "-")
	colours      = regexp.MustCompile(`\x1b\[[\d;]*m`) // of a terminal
	spacedNumber = regexp.MustCompile(`^\d+( \d{3})*$`)
)

// Whole rewrites 3.0, 3.00, 3e+00 and 3,0 as 3.
func Whole(cell string) string {
	if !strings.ContainsAny(cell, ".,+") || strings.HasSuffix(cell, ",000") || strings.HasSuffix(cell, ".000") { // these may be thousands
		return cell
	}
	if x, ok := Number(cell); ok && x >= 0 && x < 1<<53 && x == float64(int64(x)) && cell[0] != '+' {
		return strconv.FormatInt(int64(x), 10)
	}
	return cell
}

// Number reads a decimal number, with a point or a comma.
func Number(cell string) (float64, bool) {
	if cell == "" || strings.Trim(cell, "0123456789.,+-eE") != "" {
		return 0, false
	}
	x, err := strconv.ParseFloat(strings.Replace(cell, ",", ".", 1), 64)
	return x, err == nil
}

// calculated reports whether a spreadsheet would take a text for a formula, or would once its apostrophes are gone.
func calculated(text string) bool {
	return strings.IndexAny(strings.TrimLeft(text, "'"), "=+-@\t\r") == 0
}

// Guard writes a name as a cell in UTF-8 that spreadsheets do not calculate: an apostrophe tells them that it is text.
func Guard(name string) string {
	if name = charset.Escape(name); calculated(name) {
		return "'" + name
	}
	return name
}

// Unguard takes that apostrophe off again.
func Unguard(cell string) string {
	if rest, quoted := strings.CutPrefix(cell, "'"); quoted && calculated(rest) {
		return rest
	}
	return cell
}
