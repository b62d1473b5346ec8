package stamp_test

import (
	"strings"
	"testing"

	"pupil/internal/base/stamp"
)

func TestIntact(t *testing.T) {
	page := string(stamp.HTML.Add([]byte("<p>one\n<p>two\n")))
	for text, want := range map[string]bool{
		page: true, strings.ReplaceAll(page, "\n", "\r\n"): true,
		page + "<p>mine": false, strings.Replace(page, "two", "2", 1): false, page[:len(page)-10]: false, "<p>mine": false,
	} {
		if stamp.Intact([]byte(text)) != want {
			t.Errorf("%q: want %v", text, want)
		}
	}
}
