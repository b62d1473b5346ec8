package duplicate_test

import (
	"testing"

	"pupil/internal/data/duplicate"
	"pupil/internal/tools/testscene"
)

func TestSet(t *testing.T) {
	sign := func(v testscene.View) *duplicate.Signature { return duplicate.Of(v.PNG(t)) }
	var all []duplicate.Signature
	for i := range 20 {
		all = append(all, *sign(testscene.View{Scene: i}), *sign(testscene.View{Scene: 100, X: float64(i) / 2000})) // the latter by a fixed camera
	}
	set := duplicate.NewSet(all)
	for name, c := range map[string]struct {
		image *duplicate.Signature
		copy  bool
	}{
		"the same pixels": {sign(testscene.View{Scene: 3}), true},
		"another size":    {sign(testscene.View{Scene: 3, Side: 96}), true},
		"another scene":   {sign(testscene.View{Scene: 30}), false},
		"another frame":   {sign(testscene.View{Scene: 100, X: 0.0052}), false},
		"no image":        {duplicate.Of([]byte("text")), false},
	} {
		if set.Has(c.image) != c.copy || duplicate.NewSet(nil).Has(c.image) {
			t.Errorf("%s: want %v", name, c.copy)
		}
	}
}
