package labelfile

import (
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"pupil/internal/base/plural"
	"pupil/internal/data/spelling"
	"pupil/internal/data/target"
)

var (
	// withUnit cuts a cell into a sign, a currency, digits and a unit.
	withUnit = regexp.MustCompile(`^([+-]?)(\p{Sc}?) ?([+-]?[.,]?\d(?:[\d.,' ]*\d)?\.?(?:[eE][+-]?\d+)?) ?((?:[\pL%°‰\p{Sc}][\pL/.]{0,15}[23]?)?)$`)
	// grouped has digits in threes, where a comma stands for the thousands separator.
	grouped = regexp.MustCompile(`^[+-]?[1-9]\d{0,2}([,' ]\d{3})+(\.\d*)?$`)

	typography  = strings.NewReplacer("−", "-", "’", "'")
	ungroup     = strings.NewReplacer(",", "", "'", "", " ", "")
	swapDecimal = strings.NewReplacer(",", ".", ".", ",")
)

// quantity is a cell read with a decimal point and with a decimal comma. A reading that is impossible is NaN.
type quantity struct {
	point, comma float64
	unit         string
}

func quantityOf(text string) (q quantity, ok bool) {
	if strings.Trim(text, "0123456789") == "" && text != "" { // the usual case needs no pattern
		q.point = decimal(text)
		return quantity{point: q.point, comma: q.point}, true
	}
	m := withUnit.FindStringSubmatch(typography.Replace(norm.NFKC.String(strings.TrimSpace(text))))
	if m == nil {
		return q, false
	}
	q = quantity{decimal(m[1] + m[3]), decimal(m[1] + swapDecimal.Replace(m[3])), m[2] + m[4]}
	return q, !math.IsNaN(q.point) || !math.IsNaN(q.comma)
}

func isQuantity(text string) bool {
	if !strings.ContainsFunc(text, unicode.IsDigit) {
		return false
	}
	_, ok := quantityOf(text)
	return ok
}

// decimal reads digits with a decimal point.
func decimal(digits string) float64 {
	if strings.ContainsAny(digits, ",' ") && grouped.MatchString(digits) {
		digits = ungroup.Replace(digits)
	}
	x, err := strconv.ParseFloat(digits, 64)
	if err != nil && !math.IsInf(x, 0) {
		return math.NaN()
	}
	return x + 0 // -0 becomes 0
}

func (q quantity) ambiguous() bool {
	return !math.IsNaN(q.point) && !math.IsNaN(q.comma) && q.point != q.comma
}

// missing reports whether a cell stands for a missing value.
func missing(text string) bool {
	text = strings.ToLower(strings.TrimSpace(text))
	return slices.Contains([]string{"", "?", "-", "na", "none"}, text) || spelling.Blank(text)
}

// measurement is a cell with a number.
type measurement struct {
	*entry
	quantity
	text string
}

// numbers sets the targets.
func (r *reading) numbers(t *Table, entries []entry) error {
	var all []measurement
	blank := map[int]bool{}
	for i := range entries {
		e := &entries[i]
		if e.surplus != "" {
			return invalid(e.line, "%s has the cell %.40q beyond the last column; put quotes around a number with a comma", e.name, e.surplus)
		}
		blank[e.image] = true
		for _, text := range e.classes {
			if q, ok := quantityOf(text); ok {
				all = append(all, measurement{e, q, text})
			} else if !missing(text) {
				return invalid(e.line, "%s has %.40q in %s, which is not a finite number; correct it, or leave it empty", e.name, text, r.format)
			}
		}
	}
	if err := t.checkUnit(all); err != nil {
		return err
	}
	comma, err := r.decimalComma(t, all)
	if err != nil {
		return err
	}
	for _, m := range all {
		x := m.point
		if math.IsNaN(x) || comma && m.ambiguous() {
			x = m.comma
		}
		if math.Abs(x) > target.Largest {
			return invalid(m.line, "%s has %.40s, which is beyond ±%g; correct it, or use a larger unit", m.name, m.text, target.Largest)
		}
		value := target.EncodeNumber(x)
		if other := t.Classes[m.image]; other != "" && other != value {
			return invalid(m.line, "%s has %.40s, but was given %s before; keep one number for each image", m.name, m.text, other)
		}
		t.Classes[m.image] = value
		delete(blank, m.image)
	}
	if n := len(blank); n > 0 {
		t.note("%s %s no number, and %s unlabelled", plural.Count(n, "image"), plural.Word(n, "has", "have"), plural.Word(n, "is", "are"))
	}
	return nil
}

// checkUnit refuses a cell whose unit is not the most common one.
func (t *Table) checkUnit(all []measurement) error {
	counts, usual := map[string]int{}, measurement{}
	for _, m := range all {
		if counts[m.unit]++; usual.entry == nil || counts[m.unit] > counts[usual.unit] {
			usual = m
		}
	}
	for _, m := range all {
		if m.unit != usual.unit {
			return invalid(m.line, "%s has %.40q, but others have numbers such as %.40q; give all the same unit, or none", m.name, m.text, usual.text)
		}
	}
	if usual.unit != "" {
		t.Format += ", in " + usual.unit
	}
	return nil
}

// decimalComma decides how cells such as 1,234 are read: like the cells that have only one reading.
func (r *reading) decimalComma(t *Table, all []measurement) (bool, error) {
	i := slices.IndexFunc(all, measurement.ambiguous)
	if i < 0 {
		return false, nil
	}
	m := all[i]
	points := slices.ContainsFunc(all, func(m measurement) bool { return math.IsNaN(m.comma) })
	comma := slices.ContainsFunc(all, func(m measurement) bool { return math.IsNaN(m.point) })
	with := func(mark string) int {
		return slices.IndexFunc(all, func(m measurement) bool { return m.ambiguous() && strings.Contains(m.text, mark) })
	}
	switch at := with(","); {
	case points != comma:
		if comma == strings.Contains(m.text, ",") {
			return comma, nil
		}
	case points, at >= 0 && (!r.semicolons || with(".") >= 0):
		m = all[max(at, i)]
		return false, invalid(m.line, "%s has %.40s, which may be %g or %g; write the numbers with a decimal point and no thousands separator",
			m.name, m.text, min(m.point, m.comma), max(m.point, m.comma))
	default:
		comma = at >= 0
	}
	taken := map[bool]float64{false: m.point, true: m.comma}
	t.note("%.40s is read as %g, not as %g; if that is wrong, write the numbers with a decimal point and no thousands separator",
		m.text, taken[comma], taken[!comma])
	return comma, nil
}

// ParseNumber reads a name, such as that of a folder, as a number and its unit.
func ParseNumber(text string) (x float64, unit string, ok bool) {
	q, ok := quantityOf(text)
	if x = q.point; math.IsNaN(x) {
		x = q.comma
	}
	return x, q.unit, ok && math.Abs(x) <= target.Largest && (!q.ambiguous() || !strings.Contains(text, ","))
}
