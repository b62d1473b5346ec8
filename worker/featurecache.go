package main

import (
	"os"

	"pupil/internal/config"
	"pupil/internal/featurecache"
	"pupil/internal/plural"
)

// cacheHelp ends the help of the commands that use the feature cache.
const cacheHelp = "\n\nA large network computes each image once: its results are kept in pupil/features in the user's cache folder, or in\n" +
	featurecache.FolderVariable + ", up to " + featurecache.SizeVariable + " (default 2GB; 0: off)."

// caching is a command's use of the feature cache.
type caching struct {
	cache  *featurecache.Cache // nil: it is off
	cached int                 // cache hits so far
	warned bool
}

func (c *caching) openCache() (err error) {
	c.cache, err = featurecache.FromEnvironment(os.Getenv)
	return config.Usage(err)
}

// count adds cache hits and tells the user of them, and once of a cache that cannot be written.
func (c *caching) count(hits int, tell func(string)) {
	if c.cached += hits; hits > 0 {
		tell(plural.Count(hits, "image") + " from the feature cache")
	}
	if warning := c.cache.Warning(); warning != "" && !c.warned {
		c.warned = true
		tell("note: " + warning)
	}
}
