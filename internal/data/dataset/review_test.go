package dataset_test

import (
	"errors"
	"reflect"
	"strings"
	"testing"

	"pupil/internal/data/dataset"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testscene"
	"pupil/storage/mem"
)

func TestReview(t *testing.T) {
	b := mem.New()
	w, err := dataset.NewWriter(b, dataset.WriterOptions{})
	if err == nil {
		err = errors.Join(w.Add(t.Context(), "a.png", -1, testscene.View{}.PNG(t)), w.Close(t.Context()))
	}
	if err != nil {
		t.Fatal(err)
	}
	d, err := dataset.Open(t.Context(), b)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := d.Review(t.Context(), d); !reflect.DeepEqual(got, dataset.Review{}) || err != nil {
		t.Errorf("without one: %+v, %v", got, err)
	}
	want := dataset.Review{InSeries: true, Alike: 0.9, Scenes: 0.5, Test: d.Digest(), Leaked: 3, ChoseTeacher: true, Series: [][]string{{"a", "b"}}, Familiar: []string{"c"}}
	if err := want.Write(t.Context(), b); err != nil {
		t.Fatal(err)
	}
	if got, err := d.Review(t.Context(), d); !reflect.DeepEqual(got, want) || err != nil {
		t.Errorf("%+v, %v", got, err)
	}
	if got, err := d.Review(t.Context(), nil); got.Leaked != 0 || got.Series != nil || got.Familiar != nil || got.ChoseTeacher || got.Scenes != 0.5 || err != nil {
		t.Errorf("with other held-out images: %+v, %v", got, err)
	}
	for _, text := range []string{"{", `{"alike": 7}`, `{"alike": 0.5, "scenes": 0.6}`} {
		testbucket.Write(t, b, "review.json", []byte(text))
		if _, err := d.Review(t.Context(), d); err == nil || !strings.Contains(err.Error(), "review.json") {
			t.Errorf("%s: %v", text, err)
		}
	}
}
