package evaluate

import "testing"

func TestIdentify(t *testing.T) {
	left, right := []float32{1, 0}, []float32{0, 1}
	var unit []float32
	var labels []int
	add := func(person, faces int, features []float32) {
		for range faces {
			unit, labels = append(unit, features...), append(labels, person)
		}
	}
	add(0, 4, left)
	add(2, 4, right) // nobody has the label 1
	if got := identify(unit, 2, labels, 1); got != 1 {
		t.Errorf("two people who differ: %g", got)
	}
	add(3, 2, right) // one face is enrolled, and the other is taken for the earlier person
	if got := identify(unit, 2, labels, 2); got != 2.0/3 {
		t.Errorf("with a double: %g", got)
	}
}
