// Package observe keeps a cluster informed about a worker's runs. It copies the worker's log into each run's storage, and notices when that storage or
// the run's data stops answering. Both happen in the background: nothing that the worker does waits for them, or fails with them.
package observe
