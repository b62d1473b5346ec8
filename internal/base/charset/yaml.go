package charset

import (
	"regexp"
	"strings"
	"unicode/utf8"
)

var (
	// frame is what surrounds the value in a line of YAML: indentation, dashes, a key and its colon; and spaces at the end.
	frame = regexp.MustCompile(`^((?:[\s\p{Zs}\x{200b}]|-[\s\p{Zs}])*(?:[\w.-]+[\s\p{Zs}]*[:：](?:[\s\p{Zs}\x{200b}]+|$))?)(.*?)([\s\p{Zs}\x{200b}]*)$`)
	// gap is a space of any kind in a list or before a comment.
	gap    = regexp.MustCompile(`([,:\[{])\p{Zs}|\p{Zs}([#\]}])`)
	curly  = regexp.MustCompile(`^[“„‘]([^"\\“”‘’]*)[”“’](\s+#.*)?$`)
	spaces = regexp.MustCompile(`\p{Zs}`)
)

// YAML undoes what web pages, chats and word processors do to a YAML file, where there is one way to read it: a byte-order mark, a code
// fence, no-break spaces around keys, curly quotes, tabs as indentation, and comments in an old encoding. Lines keep their numbers.
func YAML(data []byte) []byte {
	lines := strings.Split(string(Unmark(data)), "\n")
	for i, line := range lines {
		lines[i] = tidy(line)
	}
	expandTabs(lines)
	return []byte(strings.Join(lines, "\n"))
}

func tidy(line string) string {
	if strings.HasPrefix(line, "```") {
		return ""
	}
	if code, _, _ := strings.Cut(line, "#"); !utf8.ValidString(line) && utf8.ValidString(code) && !strings.ContainsAny(code, `"'`) &&
		(code == "" || strings.HasSuffix(code, " ")) {
		line = code
	}
	m := frame.FindStringSubmatch(line)
	if m == nil || !strings.ContainsFunc(line, func(r rune) bool { return r >= utf8.RuneSelf }) {
		return line
	}
	plain := func(text string) string {
		return strings.NewReplacer("\u200b", "", "：", ":").Replace(spaces.ReplaceAllString(text, " "))
	}
	value := m[2]
	if !strings.ContainsAny(value, `"'`) {
		value = gap.ReplaceAllString(value, "$1 $2")
	}
	return plain(m[1]) + curly.ReplaceAllString(value, `"$1"$2`) + plain(m[3])
}

// expandTabs replaces each tab that indents a line by the file's step of indentation. Among lines that are indented with spaces it does so
// only where the line then continues the one above, or is its first child.
func expandTabs(lines []string) {
	depth := func(line string) int { return len(line) - len(strings.TrimLeft(line, " ")) }
	code := func(line string) string {
		line, _, _ = strings.Cut(line, "#")
		return strings.TrimSpace(line)
	}
	step := 0
	for _, line := range lines {
		if d := depth(line); d > 0 && code(line) != "" && (step == 0 || d < step) {
			step = d
		}
	}
	const widest = 8
	mixed, above := step > 0, ""
	if !mixed || step > widest {
		step = 2
	}
	for i, line := range lines {
		if rest := strings.TrimLeft(line, "\t"); rest != line {
			wide := strings.Repeat(" ", step*(len(line)-len(rest))) + rest
			if !mixed || code(line) == "" || depth(wide) == depth(above) || strings.HasSuffix(code(above), ":") && depth(wide) > depth(above) {
				lines[i] = wide
			}
		}
		if code(line) != "" {
			above = lines[i]
		}
	}
}
