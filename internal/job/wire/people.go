package wire

import "fmt"

// People says how well a student for faces and its teacher tell apart the named people of the test split.
type People struct {
	People      int          `json:"people"`
	Faces       int          `json:"faces"`
	Enrolled    int          `json:"enrolled"`     // faces of each person, at most
	FalseAccept float64      `json:"false_accept"` // share of the pairs of two people that pass for one
	Student     PeopleScores `json:"student"`
	Teacher     PeopleScores `json:"teacher"`
}

// PeopleScores are those of one network.
type PeopleScores struct {
	Nearest    float64 `json:"nearest"`     // identification: share of the other faces whose own person is the nearest
	Accepted   float64 `json:"accepted"`    // verification: share of the pairs of one person that pass at FalseAccept
	EqualError float64 `json:"equal_error"` // rate at which both kinds of error are equally common
}

// Text is the comparison for a reader, in whole lines. It is empty for nil.
func (p *People) Text() string {
	if p == nil {
		return ""
	}
	row := func(name string, student, teacher float64) string {
		return fmt.Sprintf("%-52s %6.1f%%  %6.1f%%\n", name, 100*student, 100*teacher)
	}
	s, t := p.Student, p.Teacher
	return fmt.Sprintf("%-52s %7s  %7s\n", fmt.Sprintf("%d faces of %d people in the test split", p.Faces, p.People), "student", "teacher") +
		row(fmt.Sprintf("nearest person is right, with %d faces enrolled", p.Enrolled), s.Nearest, t.Nearest) +
		row(fmt.Sprintf("pairs of one person accepted, at %g%% false accepts", 100*p.FalseAccept), s.Accepted, t.Accepted) +
		row("equal error rate", s.EqualError, t.EqualError)
}
