/* Removes a directory with everything below it. Both the plugin and the helper use this
 * file. */
#ifndef NAT_HELPER_TREE_H
#define NAT_HELPER_TREE_H

/* Returns 0 or a negative errno. It is no error if there is no such directory. Links are
 * removed, never followed. No other process or thread may change the tree meanwhile. */
int nat_tree_remove(int parent_fd, const char *name);

#endif
