// Package torchfile reads the tensors of a file that PyTorch's torch.save wrote, without running anything that is in it.
//
// There are two formats: a zip archive (since PyTorch 1.6), with a pickle data.pkl and a member for each storage; and a
// sequence of pickles with the storages after them. Both say the same: a pickle is a program for a machine with a stack,
// which here makes plain values alone. Of the functions that it may name, the few that put a tensor together are known; a
// call of any other becomes an object that nobody looks into.
//
// The weights are looked for as training programs leave them: a state_dict, one under a key such as state_dict or model, or
// a whole module, whose parameters have the names that its state_dict would have.
//
// Memory is bounded by the file's size: tensors alias it, or are copied once where their elements are not in order.
package torchfile
