// Package glob expands patterns as a shell and Python do. Besides the wildcards of path.Match, an element ** stands for any number of folders, and a slash at the
// end asks for folders.
// No wildcard matches a hidden name, or anything else that a listing of a folder leaves out.
package glob

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"pupil/augment/filetype"
)

// Is reports whether a name has a wildcard.
func Is(name string) bool { return strings.ContainsAny(name, "*?[") }

// Split cuts a pattern with slashes into the folders that precede its first wildcard, with their last slash, and the rest.
func Split(pattern string) (folder, rest string) {
	at := strings.LastIndexByte(pattern[:max(0, strings.IndexAny(pattern, "*?["))], '/') + 1
	return pattern[:at], pattern[at:]
}

// Check refuses a malformed pattern.
func Check(pattern string) error {
	if !doublestar.ValidatePattern(translate(pattern)) {
		return doublestar.ErrBadPattern
	}
	return nil
}

// forFolders reports whether a pattern can match only folders.
func forFolders(pattern string) bool { return strings.HasSuffix(strings.TrimSuffix(pattern, "."), "/") }

// forFiles replaces a pattern for folders by one for the files below them.
func forFiles(pattern string) string {
	if forFolders(pattern) {
		return pattern + "/**"
	}
	return pattern
}

// translate writes a pattern for the library. Braces are ordinary characters, and **.jpg means **/*.jpg.
func translate(pattern string) string {
	folder, last := path.Split(strings.NewReplacer("{", `\{`, "}", `\}`).Replace(path.Clean(pattern)))
	if strings.HasPrefix(last, "**") {
		last = "**/" + last[1:]
	}
	return folder + last
}

// hidden reports whether a name is a leftover that no element of the pattern asks for.
func hidden(pattern, name string) bool {
	return filetype.Leftover(name) && !slices.ContainsFunc(strings.Split(pattern, "/"), func(element string) bool {
		return element == name || strings.HasPrefix(element, ".") && doublestar.MatchUnvalidated(element, name)
	})
}

// Match reports whether a key of a bucket matches a pattern, or lies in a folder that it asks for.
func Match(pattern, key string) bool {
	return doublestar.MatchUnvalidated(translate(forFiles(pattern)), key) &&
		!slices.ContainsFunc(strings.Split(key, "/"), func(name string) bool { return hidden(pattern, name) })
}

// Expand returns the files and folders that match a pattern, sorted. Links are followed, unless they lead back to a folder above. A pattern with **
// matches only files, since the folders would repeat them.
func Expand(pattern string) ([]string, error) {
	folder, rest := Split(filepath.ToSlash(pattern))
	options := []doublestar.GlobOption{doublestar.WithFailOnIOErrors()}
	if strings.Contains(rest, "**") {
		rest, options = forFiles(rest), append(options, doublestar.WithFilesOnly())
	}
	found, err := doublestar.Glob(visible{folder, rest}, translate(rest), options...)
	for i, name := range found {
		found[i] = filepath.Join(folder, name)
	}
	if forFolders(rest) {
		found = slices.DeleteFunc(found, func(name string) bool {
			info, err := os.Stat(name)
			return err != nil || !info.IsDir()
		})
	}
	slices.Sort(found)
	return slices.Compact(found), err
}

// visible is a folder without hidden names, broken links and loops. Unlike os.DirFS, it takes names that are not UTF-8.
type visible struct{ root, pattern string }

func (v visible) Open(name string) (fs.File, error) { return os.Open(filepath.Join(v.root, name)) }

func (v visible) Stat(name string) (fs.FileInfo, error) {
	info, err := os.Stat(filepath.Join(v.root, name))
	if err != nil {
		return nil, fs.ErrNotExist // Like a shell, a pattern matches only what is there.
	}
	return info, nil
}

func (v visible) ReadDir(name string) ([]fs.DirEntry, error) {
	entries, err := os.ReadDir(filepath.Join(v.root, name))
	return slices.DeleteFunc(entries, func(e fs.DirEntry) bool {
		return hidden(v.pattern, e.Name()) || e.Type()&fs.ModeSymlink != 0 && v.leadsNowhere(name, e.Name())
	}), err
}

// leadsNowhere reports whether a link is broken, or leads to its own folder or one above that.
func (v visible) leadsNowhere(folder, link string) bool {
	target, err := v.Stat(path.Join(folder, link))
	for ; err == nil && target.IsDir(); folder = path.Dir(folder) {
		if above, _ := v.Stat(folder); os.SameFile(above, target) {
			return true
		} else if folder == "." {
			break
		}
	}
	return err != nil
}
