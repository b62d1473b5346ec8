package nn

import "pupil/internal/net/graph"

// Saved returns a student and its weights as a run saves them at its end: without a decoder's projection, which only training needs.
func Saved(student *Network, weights *graph.State) (*Network, *graph.State, error) {
	c := student.Config()
	if c.Decoder == 0 || c.Projection == 0 {
		return student, weights, nil
	}
	c.Projection = 0
	n, err := New(c)
	if err != nil {
		return nil, nil, err
	}
	kept := *weights
	kept.Params = kept.Params[:graph.Len(n.Graph().Params)] // the projection's come last
	return n, &kept, nil
}
