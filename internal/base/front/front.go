// Package front describes pupil, the one program that a person with one machine needs. It has no commands of its own. It starts coordinator or worker,
// which then go by its name in their help and their messages.
package front

import (
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
)

// Name is that of the program.
const Name = "pupil"

// Variable is set for the program that pupil starts.
const Variable = "PUPIL_INTERNAL_FRONT"

// Active reports whether the user called this process as pupil. Its own children are not.
var Active = func() bool {
	defer os.Unsetenv(Variable)
	return os.Getenv(Variable) != ""
}()

// Find returns the command of a name, or nil.
func Find(name string) *Command {
	if at := slices.IndexFunc(Commands, func(c Command) bool { return c.Name == name }); at >= 0 {
		return &Commands[at]
	}
	return nil
}

// Program returns the program that takes some arguments of pupil. The coordinator answers whatever belongs to no command, such as --help.
func Program(args []string) string {
	for i := 0; i < len(args); i++ {
		switch word := args[i]; {
		case slices.Contains([]string{"--config", "--kernel", "--log-format", "--log-level"}, word):
			i++ // its value
		case strings.HasPrefix(word, "__complete"):
			args = args[:len(args)-1] // the word that the shell is completing
		case word == "help" || strings.HasPrefix(word, "-"):
		case Find(word) != nil:
			return Find(word).Program
		default:
			return Coordinator
		}
	}
	return Coordinator
}

// mention matches two words that may be a command, unless they are part of a path or a longer name. Help may break the line between them.
var mention = regexp.MustCompile(`(^|[^\w/\\.-])(coordinator|worker)(\s+)([a-z]+(?:-[a-z]+)*)(\.?[\w/\\]?)`)

// Rename makes a text name pupil wherever it mentions one of the commands that pupil has.
func Rename(text string) string {
	return mention.ReplaceAllStringFunc(text, func(found string) string {
		m := mention.FindStringSubmatch(found)
		before, program, space, name, after := m[1], m[2], m[3], m[4], m[5]
		if c := Find(name); c == nil || c.Program != program || after != "" && after != "." {
			return found
		}
		return before + Name + space + name + after
	})
}

// Words returns a message as this process should show it.
func Words(text string) string {
	if !Active {
		return text
	}
	return Rename(text)
}

// Writer passes on the Words of each message that is written to it.
type Writer struct{ To io.Writer }

func (w Writer) Write(text []byte) (int, error) {
	if _, err := io.WriteString(w.To, Words(string(text))); err != nil {
		return 0, err
	}
	return len(text), nil
}
