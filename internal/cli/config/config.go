package config

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"github.com/spf13/viper"
)

// prefix starts the names of environment variables.
const prefix = "PUPIL"

// flagConfig names the configuration file, and so is not read from one.
const flagConfig = "config"

// AddFlags adds --config, --log-level and --log-format to a root command, for all of its subcommands.
func AddFlags(root *cobra.Command) {
	f := root.PersistentFlags()
	f.String(flagConfig, "", "YAML file with flag values (or $"+variable(flagConfig)+")")
	f.Bool(flagKeepUmask, false, "give new files the usual permissions, even if they are made from images that others cannot read")
	addLogFlags(f)
}

// variable returns a flag's environment variable: PUPIL_LOG_LEVEL for log-level.
func variable(flag string) string {
	return prefix + "_" + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
}

// Apply gives each flag of cmd that was not on the command line its value from the environment, else from the
// configuration file. Such flags then count as changed. The error lists everything that is wrong, one line each.
func Apply(cmd *cobra.Command) error {
	settings := viper.NewWithOptions(viper.EnvKeyReplacer(strings.NewReplacer("-", "_")))
	settings.SetEnvPrefix(prefix)
	settings.AllowEmptyEnv(true)
	settings.AutomaticEnv()
	file, err := open(cmd, settings)
	if err != nil {
		return err
	}
	if err := file.mergeInto(settings, cmd); err != nil {
		return err
	}
	faults := file.unknown(cmd.Root())
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if f.Changed || slices.ContainsFunc(f.Annotations[otherName], cmd.Flags().Changed) || builtin(f.Name) || f.Name == flagConfig {
			return
		}
		if err := fill(cmd, f, settings, file); err != nil {
			faults = append(faults, err)
		}
	})
	return errors.Join(faults...)
}

// otherName is the annotation that links a flag and its alias.
const otherName = "other name"

// builtin reports whether a flag is cobra's own.
func builtin(flag string) bool { return flag == "help" || flag == "version" }

// fill sets one flag from the environment or the file, if it is there.
func fill(cmd *cobra.Command, f *pflag.Flag, settings *viper.Viper, file *file) error {
	switch v := settings.Get(f.Name).(type) {
	case string:
		return set(cmd, f, variable(f.Name), []string{v}, false)
	case fileKey:
		values, list, err := file.values(string(v), f)
		if err != nil {
			return err
		}
		return set(cmd, f, file.place(string(v)), values, list)
	}
	return nil
}

// set gives a flag a value from a source. A list is for flags that take several values.
func set(cmd *cobra.Command, f *pflag.Flag, source string, values []string, list bool) error {
	var err error
	switch several, ok := f.Value.(pflag.SliceValue); {
	case list && !ok:
		return fmt.Errorf("%s: is a list; give %s", source, expects(f))
	case list:
		if err = several.Replace(values); err == nil {
			f.Changed = true
		}
	default:
		err = cmd.Flags().Set(f.Name, values[0])
	}
	if err != nil {
		return fmt.Errorf("%s: is %q; give %s for --%s", source, strings.Join(values, ","), expects(f), f.Name)
	}
	return nil
}

// expects says in words what a flag takes.
func expects(f *pflag.Flag) string {
	switch f.Value.Type() {
	case "bool":
		return "true or false"
	case "int", "int32", "int64":
		return "an integer"
	case "uint", "uint32", "uint64":
		return "an integer of 0 or more"
	case "float32", "float64":
		return "a number"
	case "duration":
		return "a duration, such as 500ms, 10s or 2m"
	}
	if c, ok := f.Value.(*choice); ok {
		return "one of " + strings.Join(c.known, ", ")
	}
	return "a value of the type " + f.Value.Type()
}
