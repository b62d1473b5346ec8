// Package config lets every flag of the two programs be set in four ways, in this order of precedence:
//
//	--log-level debug              the flag itself
//	PUPIL_LOG_LEVEL=debug          the environment: the flag's name in capitals, '-' written '_'
//	log-level: debug               a YAML file, named by --config or PUPIL_CONFIG
//	                               the flag's default
//
// A top-level key in the file applies to every subcommand that has the flag. A subcommand's own section overrides it:
//
//	log-level: info
//	run:
//	  workers: 4
//	data:
//	  import:
//	    shard-size: 5000
//
// Unknown keys and invalid values are errors. Unknown variables are ignored, because they may belong to other programs.
//
// A program calls [AddFlags] on its root command, [Apply] in its PersistentPreRunE, and [Logger] where it runs.
package config
