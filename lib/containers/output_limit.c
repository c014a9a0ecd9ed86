#include "output_limit.h"

#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

/* A hole does not shorten a file, so the file's length counts all output that was ever
 * written. But file systems limit the length of a file (ext4: 16 TiB). So a file is
 * emptied when it exceeds the following length. */
#define APPARENT_SIZE_MAX ((off_t)1 << 40)

/* Readers must notice that output is missing. So one marker is written into the first
 * block of the file, which is never removed, and a second marker where the kept output
 * begins. The second marker overwrites some bytes of the output. */
static void mark_begin(int fd, off_t from)
{
    char text[PLUG_OUTPUT_BLOCK] = "";
    (void)snprintf(text, sizeof(text), /* fits */
                   "[muster: the output up to byte %lld was cut off]\n", (long long)from);
    (void)!pwrite(fd, text, sizeof(text), 0); /* a failure only loses the marker */
}

static void mark_cut(int fd, off_t from)
{
    static const char text[] = "\n[muster: older output was cut off, as the file had "
                               "grown over --max_sandbox_log_size]\n";
    /* A failure only loses the marker. */
    (void)!pwrite(fd, text, sizeof(text) - 1, from);
}

off_t plug_output_cut(int fd, off_t size, uint64_t max)
{
    const int hole = FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE;
    off_t from = (size - (off_t)(max / 2)) / PLUG_OUTPUT_BLOCK * PLUG_OUTPUT_BLOCK;
    if (from > PLUG_OUTPUT_BLOCK && size <= APPARENT_SIZE_MAX &&
        fallocate(fd, hole, PLUG_OUTPUT_BLOCK, from - PLUG_OUTPUT_BLOCK) == 0) {
        mark_begin(fd, from);
        mark_cut(fd, from);
        return from;
    }
    if (ftruncate(fd, 0) == 0) {
        /* The file system supports no holes, or the file has become too long. So empty
         * the file. */
        mark_cut(fd, 0);
    }
    return 0;
}
