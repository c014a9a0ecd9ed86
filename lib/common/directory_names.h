/* Reads the names in a directory that a task controls. Any thread may call the function,
 * which blocks. */
#ifndef PLUG_DIRECTORY_NAMES_H
#define PLUG_DIRECTORY_NAMES_H

#include <muster/task.h>

/* Add the entries of the open directory fd to `names`, sorted and without "." and "..". A
 * program can create millions of files, so the argument `most` limits how many names are
 * kept. fd stays open. Returns the total number of entries (also those not kept), or a
 * negative errno code. */
int64_t plug_read_names(int fd, size_t most, struct mu_strings *names);

#endif
