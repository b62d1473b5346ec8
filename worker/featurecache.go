package main

import (
	"os"

	"pupil/internal/app/inference"
	"pupil/internal/cli/config"
	"pupil/internal/featurecache"
)

// cacheHelp ends the help of the commands that use the feature cache.
const cacheHelp = "\n\n" + "The features of large networks are cached, so each image is computed once. The cache is pupil/features in the\n" +
	"user's cache folder, or " + featurecache.FolderVariable + ". " + featurecache.SizeVariable + " limits its size (default 2GB; 0 disables it)."

// caching is a command's use of the feature cache.
type caching struct {
	cache  *featurecache.Cache // nil: it is off
	runner inference.Runner    // counts the hits
}

func (c *caching) openCache() (err error) {
	c.cache, err = featurecache.FromEnvironment(os.Getenv)
	c.runner.Cache = c.cache
	return config.Usage(err)
}

func (c *caching) count(hits int, report func(string)) { c.runner.CountCached(hits, report) }
