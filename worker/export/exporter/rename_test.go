package exporter

import (
	"fmt"
	"strings"
	"testing"
)

func TestRename(t *testing.T) {
	classes := []string{"a", "a=b", "x=y", "{"}
	for _, c := range []struct {
		args []string
		want string
	}{
		{nil, `["a" "a=b" "x=y" "{"]`},
		{[]string{"a=1, 2", "x=y=z=\"", "{=}"}, `["1, 2" "a=b" "z=\"" "}"]`},
		{[]string{"a={", "{=a"}, `["{" "a=b" "x=y" "a"]`},
		{[]string{`{"a=b": "c", "a": "b=c"}`}, `["b=c" "c" "x=y" "{"]`},
		{[]string{"a=b=c"}, "matches several classes"},
		{[]string{"a"}, "neither OLD=NEW"},
		{[]string{"b=c"}, `no class "b"`},
		{[]string{"a= "}, "is empty"},
		{[]string{"a=c", "a=d"}, "is renamed twice"},
		{[]string{"a={"}, `"a" and "{" would both be named "{"`},
	} {
		names, err := rename(classes, c.args)
		if got := fmt.Sprintf("%q %v", names, err); !strings.Contains(got, c.want) {
			t.Errorf("%q: got %s, want %s", c.args, got, c.want)
		}
	}
}
