package source

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"pupil/internal/base/plural"
	"pupil/internal/data/splitname"
)

// shardName is how Hugging Face's datasets names the files of a split.
var shardName = regexp.MustCompile(`^(.+)-\d{5}-of-\d{5}`)

// splitName is what a Parquet file's path calls its split.
func splitName(file string) string {
	elements := strings.Split(withoutEnding(file), "/")
	last := len(elements) - 1
	if m := shardName.FindStringSubmatch(elements[last]); m != nil {
		elements[last] = m[1]
	}
	for _, element := range slices.Backward(elements) {
		if split, _ := splitname.Of(element); split != "" {
			return element
		}
	}
	if last > 0 && strings.Trim(elements[last], "0123456789") == "" { // SPLIT/0000.parquet
		last--
	}
	return elements[last]
}

// parquetSplits chooses the Parquet files to read, and gives each its split. Splits besides train, val and test are left out, because they
// are often altered copies of the test images.
func (c *contents) parquetSplits(ctx context.Context, files []string) (splits map[string]string, notes []string, err error) {
	names, err := c.declaredSplits(ctx, files)
	if err != nil {
		return nil, nil, err
	}
	if n := len(files) - len(names); n > 0 {
		notes = append(notes, fmt.Sprintf("left out: %s outside the default configuration in README.md", plural.Count(n, "Parquet file")))
	}
	exact := map[string]bool{} // by split: whether a file has just its name
	for _, name := range names {
		split, rest := splitname.Of(name)
		exact[split] = exact[split] || rest == ""
	}
	_, trains := exact[splitname.Train]
	splits = map[string]string{}
	var others, unnamed []string
	for file, name := range names {
		split, rest := splitname.Of(name)
		if split == "" && trains || rest != "" && exact[split] {
			others = append(others, name)
			continue
		}
		if split == "" && len(exact) > 1 {
			unnamed = append(unnamed, name)
		}
		splits[file] = split
	}
	if len(others) > 0 {
		notes = append(notes, otherSplits(plural.Count(len(others), "Parquet file"), others))
	}
	if len(unnamed) > 0 {
		notes = append(notes, "no split is called train, so the training images are those of "+some(distinct(unnamed)))
	}
	return splits, notes, nil
}

// configuration is one version of a dataset, as its card on Hugging Face declares it.
type configuration struct {
	Name    string `yaml:"config_name"`
	Default bool
	Files   []struct {
		Split string
		Path  any // a pattern, or a list of them
	} `yaml:"data_files"`
}

// splits names the split of each file that belongs to the configuration. The card is in folder.
func (c configuration) splits(folder string, files []string) map[string]string {
	names := map[string]string{}
	for _, declared := range c.Files {
		patterns, ok := declared.Path.([]any)
		if !ok {
			patterns = []any{declared.Path}
		}
		for _, pattern := range patterns {
			glob, err := regexp.Compile("^" + wildcards.Replace(regexp.QuoteMeta(path.Join(folder, fmt.Sprint(pattern)))) + "$")
			for _, file := range files {
				if err == nil && glob.MatchString(file) {
					names[file] = declared.Split
				}
			}
		}
	}
	return names
}

var wildcards = strings.NewReplacer(`\*\*/`, "(.*/)?", `\*\*`, ".*", `\*`, "[^/]*", `\?`, "[^/]", `\[`, "[", `\]`, "]")

// card reads the configurations at the top of the dataset's README.md, if it has any.
func (c *contents) card(ctx context.Context) (folder string, configurations []configuration) {
	for _, l := range c.leaves {
		if path.Base(l.path) != "README.md" {
			continue
		}
		var card struct{ Configs []configuration }
		data, err := c.tree.read(ctx, l.path, namesLimit)
		front, _, _ := bytes.Cut(data, []byte("\n---"))
		if err == nil && yaml.Unmarshal(front, &card) == nil && len(card.Configs) > 0 {
			return path.Dir(l.path), card.Configs
		}
	}
	return "", nil
}

// declaredSplits names the split of each file in the dataset's only or default configuration. Without a card, the paths name them.
func (c *contents) declaredSplits(ctx context.Context, files []string) (map[string]string, error) {
	folder, configurations := c.card(ctx)
	var names map[string]string
	var present []string
	for _, configuration := range configurations {
		switch found := configuration.splits(folder, files); {
		case len(found) == 0: // it was not downloaded
		case configuration.Default || cmp.Or(configuration.Name, "default") == "default":
			return found, nil
		default:
			names, present = found, append(present, configuration.Name)
		}
	}
	if names == nil {
		names = map[string]string{}
		for _, file := range files {
			names[file] = splitName(file)
			if strings.HasPrefix(path.Base(file), "train-00000-of-") {
				present = append(present, path.Dir(file))
			}
		}
	}
	if present = distinct(present); len(present) > 1 {
		return nil, fmt.Errorf("it has several configurations (%s), which may share images; give the folder of one, such as %s",
			some(present), c.tree.origin(path.Dir(slices.Min(slices.Collect(maps.Keys(names))))))
	}
	return names, nil
}
