// Package verdict explains in plain words what a trained student's results mean, and what to try next.
//
//	v := verdict.Of(verdict.Figures{Classifier: c, Spec: spec, Confused: pairs})
//	for _, sentence := range v.Findings {
//		fmt.Println(sentence)
//	}
//
// A difference counts only if it exceeds the margin of error on the held-out images.
package verdict
