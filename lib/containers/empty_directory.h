/* Tells whether a volume is empty, and so gets the files of the image. Blocks. */
#ifndef PLUG_EMPTY_DIRECTORY_H
#define PLUG_EMPTY_DIRECTORY_H

#include <dirent.h>
#include <stdbool.h>
#include <string.h>

static inline bool plug_is_empty_directory(const char *path)
{
    DIR *d = opendir(path);
    bool is_empty = d != NULL;
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): no other thread has this stream */
    for (const struct dirent *e; is_empty && (e = readdir(d)) != NULL;) {
        is_empty = strcmp(e->d_name, ".") == 0 || strcmp(e->d_name, "..") == 0;
    }
    if (d != NULL) {
        (void)closedir(d);
    }
    return is_empty;
}

#endif
