// Package student predicts with a model that Pupil has trained. It needs no cgo and no other program.
//
//	model, err := student.Open(ctx, "breeds")
//	if err != nil {
//		return err
//	}
//	defer model.Close()
//	answer, err := model.Predict(ctx, file)
//	fmt.Println(answer.Label, answer.Probability, err)
//
// The answers are those of pupil predict, to every digit. Goroutines may share a [Model], so a service opens it once. [OpenFS] opens one that is
// embedded in the program. The guide is docs/go.md.
package student
