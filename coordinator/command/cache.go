package command

import (
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"pupil/coordinator/run/inventory"
	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
	"pupil/internal/cli/config"
	"pupil/storage/location"
)

type cacheFlags struct {
	free, json bool
	only       []string
	age        time.Duration
}

type cacheReport struct {
	Items    []*inventory.Item `json:"items"`
	Bytes    int64             `json:"bytes"`
	Freeable int64             `json:"freeable"`
	Freed    int64             `json:"freed"`
}

func cacheCommand() *cobra.Command {
	var f cacheFlags
	cmd := &cobra.Command{
		Use:   "cache [FOLDER...]",
		Short: "Show and free the disk space of caches, stored features and leftovers",
		Long: "Show what Pupil keeps on this machine: its caches and downloaded models, and in each FOLDER the stored features and\n" +
			"the temporary files of killed commands. Without a FOLDER it searches the current one, five levels deep.\n\n" +
			"--free deletes what no process is using; Pupil computes it again when needed. It never deletes models, datasets,\n" +
			"checkpoints or students.",
		Example: "  pupil cache\n" +
			"  pupil cache --free\n" +
			"  pupil cache runs/ --free --only stored --older-than 720h",
		Args: cobra.ArbitraryArgs,
		RunE: f.run,
	}
	flags := cmd.Flags()
	flags.BoolVar(&f.free, "free", false, "delete what is listed, except models and what is in use")
	flags.StringSliceVar(&f.only, "only", nil, "comma-separated kinds to include: "+strings.Join(inventory.Kinds, ", ")+" (default: all)")
	flags.DurationVar(&f.age, "older-than", 0, "with --free, delete only files of at least this age, e.g. 720h")
	flags.BoolVar(&f.json, "json", false, "print the result as JSON on standard output")
	return cmd
}

func (f *cacheFlags) check(folders []string) error {
	if f.age < 0 || f.age > 0 && !f.free {
		return errors.New("--older-than requires --free and a positive age, such as 720h")
	}
	for _, kind := range f.only {
		if !slices.Contains(inventory.Kinds, kind) {
			return fmt.Errorf("--only has %.40q; the kinds are %s", kind, strings.Join(inventory.Kinds, ", "))
		}
	}
	for _, folder := range folders {
		if _, err := os.ReadDir(folder); err != nil {
			return fmt.Errorf("cannot search %s: %w; name a folder on this machine", location.Redact(folder), errors.Unwrap(err))
		}
	}
	return nil
}

func (f *cacheFlags) run(cmd *cobra.Command, folders []string) error {
	if err := f.check(folders); err != nil {
		return config.Usage(err)
	}
	depth := math.MaxInt
	if len(folders) == 0 {
		folders, depth = []string{"."}, 5
	}
	items, err := inventory.Find(cmd.Context(), folders, depth)
	if err != nil {
		return err
	}
	r := cacheReport{Items: slices.DeleteFunc(items, func(i *inventory.Item) bool { return len(f.only) > 0 && !slices.Contains(f.only, i.Kind) })}
	for _, item := range r.Items {
		if f.free {
			err = errors.Join(err, item.Free(cmd.Context(), f.age))
		}
		r.Bytes += item.Bytes
		r.Freed += item.Freed
		if item.Freeable() {
			r.Freeable += item.Bytes
		}
	}
	if f.json {
		return errors.Join(err, printJSON(cmd.OutOrStdout(), r))
	}
	return errors.Join(err, r.print(cmd.OutOrStdout(), f.free))
}

func (r cacheReport) print(out io.Writer, freed bool) error {
	if len(r.Items) == 0 {
		_, err := fmt.Fprintln(out, "nothing found")
		return err
	}
	w, advice := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0), ""
	fmt.Fprintln(w, "KIND\tSIZE\tMODIFIED\tSTATE\tFOLDER")
	for _, item := range r.Items {
		state := "idle"
		switch {
		case item.Kind == inventory.Models:
			how := "delete its folder"
			if slices.ContainsFunc(r.Items, func(i *inventory.Item) bool { return i.Linked }) {
				how = "run `hf cache rm model/OWNER/NAME`, since some folders have only links to their weights"
			}
			state, advice = "kept", "models are kept, since other programs may use them; to remove one, "+how+"\n"
		case item.InUse:
			state = "in use"
		case freed:
			state = "freed " + plural.Bytes(item.Freed)
		}
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\n", item.Kind, plural.Bytes(item.Bytes), item.Modified.Format(time.DateOnly), state, plain.Text(item.Path))
	}
	if freed {
		fmt.Fprintf(w, "\n%sfreed %s of %s\n", advice, plural.Bytes(r.Freed), plural.Bytes(r.Bytes))
	} else {
		fmt.Fprintf(w, "\n%s%s in all; --free would delete %s\n", advice, plural.Bytes(r.Bytes), plural.Bytes(r.Freeable))
	}
	return w.Flush()
}
