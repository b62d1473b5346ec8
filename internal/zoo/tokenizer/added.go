package tokenizer

import (
	"strings"
	"unicode"
)

// around encodes a text with added tokens in it: each becomes its id, the longest first, and encode gets the text between them.
func around(text string, added []token, encode func(string) []int) []int {
	var ids []int
	between := func(s string) {
		if s != "" {
			ids = append(ids, encode(s)...)
		}
	}
	for at := 0; at < len(text); {
		var found token
		for _, t := range added {
			if len(t.Content) > len(found.Content) && strings.HasPrefix(text[at:], t.Content) {
				found = t
			}
		}
		if found.Content == "" {
			at++
			continue
		}
		before, after := text[:at], text[at+len(found.Content):]
		if found.StripLeft {
			before = strings.TrimRightFunc(before, isSpace)
		}
		if found.StripRight {
			after = strings.TrimLeftFunc(after, isSpace)
		}
		between(before)
		ids = append(ids, found.ID)
		text, at = after, 0
	}
	between(text)
	return ids
}

// isSpace is Python's str.isspace, which includes ASCII's four separators.
func isSpace(r rune) bool { return unicode.IsSpace(r) || 0x1c <= r && r <= 0x1f }
