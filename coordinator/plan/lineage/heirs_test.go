package lineage_test

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"pupil/coordinator/plan/lineage"
	"pupil/internal/learn/confidence"
)

func TestHeirsOfATally(t *testing.T) {
	old := []string{"cat", "dog", "fox"}
	for name, c := range map[string]struct {
		cats  map[string]int // the labels that the 100 old ones come back with
		fresh map[string]int // those of new images
		whole bool
		want  string
	}{
		"renamed":                  {map[string]int{"puss": 91, "dog": 4}, nil, false, "[puss]"},
		"merged":                   {map[string]int{"dog": 95}, nil, false, "[dog]"},
		"split":                    {map[string]int{"Bengal": 50, "Persian": 40, "Sphynx": 3, "dog": 2}, nil, false, "[Bengal Persian Sphynx]"},
		"shared out":               {map[string]int{"dog": 50, "fox": 50}, nil, false, "[dog fox]"},
		"a part split off":         {map[string]int{"lynx": 20}, nil, false, "[cat lynx]"},
		"still on new images":      {map[string]int{"lynx": 100}, map[string]int{"cat": 5}, false, "[cat lynx]"},
		"split and replaced":       {map[string]int{"Bengal": 5, "Persian": 5}, nil, true, "[Bengal Persian]"},
		"corrected":                {map[string]int{"dog": 30}, nil, false, "[]"},
		"corrected to a new class": {map[string]int{"owl": 3}, map[string]int{"owl": 40}, false, "[]"},
		"dropped":                  {map[string]int{"dog": 30}, nil, true, "[]"},
	} {
		tally := lineage.Tally{Before: map[string]int{"cat": 100, "dog": 100, "fox": 100}, Moved: map[[2]string]int{}, Given: map[string]int{}}
		maps.Copy(tally.Given, c.fresh)
		for label, n := range c.cats {
			tally.Moved[[2]string{"cat", label}], tally.Given[label] = n, tally.Given[label]+n
		}
		if h := tally.Heirs(old, c.whole); fmt.Sprint(h["cat"]) != c.want || h["dog"] != nil || h["fox"] != nil {
			t.Errorf("%s: %v, want %s", name, h, c.want)
		}
	}
}

func TestDeclaredHeirs(t *testing.T) {
	old := []string{"a", "b", "c"}
	for items, want := range map[string]string{ // the classes that go on, the plain renames, the pairs and the recalls
		"a=x":         "[x b c] map[a:x] [a=x] b=0.8,x=0.9",
		"a=b b=a":     "[b a c] map[a:b b:a] [a=b b=a] a=0.8,b=0.9",
		"a=x b=x":     "[x c] map[] [a=x b=x] x=0.9",
		"a=b":         "[b c] map[] [a=b b=b] b=0.9",
		"a=x a=y":     "[b c] map[] [a=x a=y] b=0.8,x=0.9,y=0.9",
		"a=a a=x":     "[a b c] map[] [a=a a=x] a=0.9,b=0.8,x=0.9",
		"a=x a=y b=a": "[a c] map[] [a=x a=y b=a] a=0.8,x=0.9,y=0.9",
		"a=a":         "[a b c] map[] [] a=0.9,b=0.8",
	} {
		p := &lineage.Parent{Heirs: must(lineage.ParseHeirs(strings.Fields(items), old))}
		p.Config.Classes = old
		plain, _ := p.Heirs.Divide(old)
		pairs, recalls := p.Heirs.Pairs(old, append(p.Classes(), "x", "y")), p.Heirs.Recalls(confidence.Recalls{"a": 0.9, "b": 0.8})
		if got := fmt.Sprint(p.Classes(), plain, pairs, recalls); got != want {
			t.Errorf("%s: %s, want %s", items, got, want)
		}
	}
	for item, want := range map[string]string{"a": "not OLD=NEW", "a=": "not OLD=NEW", "z=a": `no class "z"`} {
		if _, err := lineage.ParseHeirs([]string{item}, old); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", item, err)
		}
	}
}
