package kernel

// ScoreWidth is what the width of rows for Scores is a multiple of.
const ScoreWidth = 16

// Scores computes the products of rows with one vector, in integers:
//
//	scores[i] = sum over j of rows[i, j] * v[j]
//
// rows is [len(scores), len(v)], len(v) a multiple of ScoreWidth. No sum may be beyond an int32: with a v of 128 values none is.
func Scores(scores []int32, rows []int8, v []int16) {
	if len(v) == 0 || len(v)%ScoreWidth != 0 {
		panic("kernel: Scores: the width is no multiple of 16")
	}
	checkLen("Scores", "rows", len(rows), len(scores)*len(v))
	computeScores(scores, rows, v)
}

func computeScoresGeneric(scores []int32, rows []int8, v []int16) {
	for i := range scores {
		sum := int32(0)
		for j, x := range rows[i*len(v):][:len(v)] {
			sum += int32(x) * int32(v[j])
		}
		scores[i] = sum
	}
}
