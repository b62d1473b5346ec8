package task

// Reviewer is the role of a Targeted task in `pupil check`. Its logits are those of the task's own Fit.
type Reviewer interface {
	// Doubts returns the examples whose labels are probably wrong, in their order.
	Doubts(names []string, examples []Example) ([]Doubt, error)

	// Guess returns an image's likeliest label, for people, and how uncertain that is, from 0 to 1.
	Guess(names []string, logits []float64) (label string, uncertainty float64)
}

// Doubt is a label that is probably wrong. Its texts are for people.
type Doubt struct {
	Image            int // as in the Example
	Label, Suggested string
	Score            float64 // 0 to 1, higher is more confident
	Reason           string  // a few words
}
