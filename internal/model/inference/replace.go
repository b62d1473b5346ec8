package inference

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"

	"pupil/internal/base/stamp"
	"pupil/internal/base/usage"
)

// CheckReplaceable refuses an output file that has something in it, unless own recognises its start as that of an earlier output.
func CheckReplaceable(flag, file string, own func(start []byte) bool) error {
	return checkOwn(flag, file, own, Irreplaceable(flag, file))
}

// CheckRewritable is CheckReplaceable for a sheet, a report or a list, whose command has no --replace. It also refuses one that was edited since it got a
// stamp. The file may be "".
func CheckRewritable(flag, file string, own func(start []byte) bool) error {
	unedited := func(start []byte) bool {
		if !own(start) {
			return false
		}
		whole, err := os.ReadFile(file)
		return err == nil && (!stamp.Has(whole) || stamp.Intact(whole))
	}
	return checkOwn(flag, file, unedited, usage.Errorf("%s would replace %s, which may hold your own work; give another name, or delete it first", flag, file))
}

// IsReport reports whether a file starts like one of Pupil's HTML reports, which all forbid the browser to load anything.
func IsReport(start []byte) bool {
	return bytes.Contains(start, []byte(`<meta http-equiv="Content-Security-Policy" content="default-src 'none'; `))
}

func checkOwn(flag, file string, own func(start []byte) bool, refusal error) error {
	const enough = 1 << 20
	if info, err := os.Stat(file); errors.Is(err, fs.ErrNotExist) || err == nil && (!info.Mode().IsRegular() || info.Size() == 0) {
		return nil
	}
	f, err := os.Open(file)
	if err != nil {
		return usage.Errorf("%s: %w", flag, err)
	}
	defer f.Close()
	if start, err := io.ReadAll(io.LimitReader(f, enough)); err != nil || own(start) {
		return err
	}
	return refusal
}

// Irreplaceable is the error for an output that would take the place of something that Pupil cannot make again.
func Irreplaceable(flag, file string) error {
	return usage.Errorf("%s would replace %s, which may hold your own work; give another name, or pass --replace", flag, file)
}
