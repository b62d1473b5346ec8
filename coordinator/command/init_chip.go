package command

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"pupil/coordinator/plan"
	"pupil/coordinator/plan/shrinker"
)

func addChipFlags(flags *pflag.FlagSet, c *plan.Config) {
	flags.BoolVar(&c.Integer, "integer", false, "train a student that runs in int8 from input to output, for a microcontroller or an NPU")
	flags.Var((*memoryFlag)(&c.Flash), "flash", "cut the student until its model.tflite has at most this size, e.g. 500kB or 1MiB; implies --integer")
	flags.Var((*memoryFlag)(&c.RAM), "ram", "cut the student and its input until its arena in TFLite Micro has at most this size, e.g. 256kB; implies --integer")
	flags.StringVar(&c.Chip, "chip", "", "count the memory of a chip's optimised kernels against --ram: "+shrinker.ESP32S3+" (default: the reference kernels)")
}

// memoryFlag is the value of --flash or --ram, in bytes.
type memoryFlag int

func (*memoryFlag) Type() string { return "size" }

func (f *memoryFlag) String() string {
	if *f == 0 {
		return "0"
	}
	return strconv.FormatFloat(float64(*f)/1000, 'f', -1, 64) + "kB"
}

func (f *memoryFlag) Set(text string) error {
	const least, most = 1000, 2e9 // a smaller number has most likely lost its unit
	units := map[string]float64{"": 1, "k": 1e3, "m": 1e6, "g": 1e9, "ki": 1 << 10, "mi": 1 << 20, "gi": 1 << 30}
	if parts := regexp.MustCompile(`^ *([\d.]+) *([kmg]i?)?b? *$`).FindStringSubmatch(strings.ToLower(text)); parts != nil {
		number, err := strconv.ParseFloat(parts[1], 64)
		if bytes := number * units[parts[2]]; err == nil && bytes >= least && bytes <= most {
			*f = memoryFlag(bytes + 0.5)
			return nil
		}
	}
	return errors.New("give a size from 1kB to 2GB, such as 500kB (500,000 bytes) or 256KiB (262,144 bytes)")
}

// checkChip refuses the flags that contradict --flash and --ram.
func checkChip(cmd *cobra.Command, c *plan.Config) error {
	if strings.EqualFold(strings.ReplaceAll(c.Chip, "-", ""), "esp32s3") { // as ESP-IDF spells it
		c.Chip = shrinker.ESP32S3
	}
	switch {
	case c.Chip != "" && c.Chip != shrinker.ESP32S3:
		return fmt.Errorf("--chip is %q, but only the kernels of %s are known; for another chip, leave it out and give --ram a margin", c.Chip, shrinker.ESP32S3)
	case c.Chip != "" && c.RAM == 0:
		return errors.New("--chip says how --ram is counted; add a limit, such as --ram 256kB")
	case c.Flash == 0 && c.RAM == 0:
	case !c.Integer && cmd.Flags().Changed("integer"):
		return errors.New("--flash and --ram limit an integer network; leave out --integer=false, or use --max-mb")
	case c.Small || c.MaxMegabytes > 0 || c.MaxMilliseconds > 0:
		return errors.New("--flash and --ram choose the student; leave out --small, --max-mb and --max-ms")
	case c.Shrink != 0 || c.Faces:
		return errors.New("--flash and --ram do not keep a teacher's features, as --shrink and --faces must; use --integer with those, or cut your own network with --start-from")
	}
	return nil
}
