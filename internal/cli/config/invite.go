package config

import (
	"os"
	"strings"

	"github.com/spf13/pflag"

	"pupil/internal/base/charset"
	"pupil/internal/ops/invitation"
)

// Invite are the flags that give an invitation.
type Invite struct{ text, file string }

// Add declares the flags.
func (i *Invite) Add(flags *pflag.FlagSet) {
	flags.StringVar(&i.text, "invite", "", "invitation from coordinator invite; on a shared machine prefer PUPIL_INVITE, since other users can see flags")
	flags.StringVar(&i.file, "invite-file", "", "file that contains the invitation, or the whole line that coordinator invite printed")
}

// Given reports whether either flag is set.
func (i *Invite) Given() bool { return *i != Invite{} }

// Read returns the invitation. As with tokens, the text takes precedence over the file.
func (i *Invite) Read() (invitation.Invitation, error) {
	source, text := "--invite", i.text
	if strings.Contains(i.file, invitation.Prefix) { // an error would quote it
		return invitation.Invitation{}, Usagef("--invite-file takes the name of a file; give the invitation itself with --invite")
	}
	if text == "" && i.file != "" {
		data, err := os.ReadFile(i.file)
		if err != nil {
			return invitation.Invitation{}, Usagef("--invite-file: %w", err)
		}
		source, text = i.file, string(charset.Unmark(data))
	}
	parsed, err := invitation.Parse(text)
	if err != nil {
		return parsed, Usagef("%s: %w", source, err)
	}
	return parsed, nil
}
