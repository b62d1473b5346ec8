package main

import (
	"os"

	"pupil/internal/base/plural"
	"pupil/internal/cli/config"
	"pupil/internal/featurecache"
)

// cacheHelp ends the help of the commands that use the feature cache.
const cacheHelp = "\n\n" + "The features of large networks are cached, so each image is computed once. The cache is pupil/features in the\n" +
	"user's cache folder, or " + featurecache.FolderVariable + ". " + featurecache.SizeVariable + " limits its size (default 2GB; 0 disables it)."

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
func (c *caching) count(hits int, report func(string)) {
	c.cached += hits
	if hits > 0 {
		report(plural.Count(hits, "image") + " from the feature cache")
	}
	if warning := c.cache.Warning(); warning != "" && !c.warned {
		c.warned = true
		report("note: " + warning)
	}
}
