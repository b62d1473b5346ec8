package target

import "strings"

// Amounts adds up how much there is of each class in masks or boxes: pixels or objects. Unknown pixels count under "". It returns nil for other targets.
func Amounts(label string) map[string]int {
	if !strings.HasPrefix(label, `{"boxes"`) && !strings.HasPrefix(label, `{"width"`) {
		return nil
	}
	amounts := map[string]int{}
	if o, err := DecodeObjects(label); err == nil {
		for _, b := range o.Boxes {
			amounts[b.Class]++
		}
		return amounts
	}
	m, err := DecodeMask(label)
	if err != nil {
		return nil
	}
	var pixels [256]int
	for _, class := range m.Pixels {
		pixels[class]++
	}
	for class, n := range pixels {
		if n > 0 && class == Unknown {
			amounts[""] += n
		} else if n > 0 {
			amounts[m.Classes[class]] += n
		}
	}
	return amounts
}
