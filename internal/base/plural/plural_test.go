package plural_test

import (
	"fmt"

	"pupil/internal/base/plural"
)

func ExampleCount() {
	for n := range 3 {
		fmt.Println(plural.Count(n, "class"), plural.Count(n, "identity"), plural.Count(n, "day"), plural.Word(n, "is", "are"))
	}
	// Output:
	// 0 classes 0 identities 0 days are
	// 1 class 1 identity 1 day is
	// 2 classes 2 identities 2 days are
}
