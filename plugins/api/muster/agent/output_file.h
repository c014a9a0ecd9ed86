/* Reads a task's stdout or stderr, which may grow and lose its oldest part while it is
 * being read.
 *
 * When a file exceeds --max_sandbox_log_size, its oldest part becomes a hole
 * (containers/output_limit.h). The reader continues after the hole. These functions
 * block. Any thread may call them, but only one thread at a time for the same file. */
#ifndef MST_OUTPUT_FILE_H
#define MST_OUTPUT_FILE_H

#include <muster/buf.h>

#define MST_TAIL_MAX 1000000
/* mst_output_tail() searches at most this many bytes at the end of the file. */
#define MST_TAIL_BYTES (64 * 1024 * 1024)

struct mst_output_file {
    int fd;         /* -1: not open yet */
    int64_t offset; /* of the next byte */
};

/* Open the file `name` in the sandbox. Returns 0 or a negative errno code. Reading starts
 * at the oldest byte that still exists. */
int mst_output_open(struct mst_output_file *f, const char *sandbox, const char *name);
void mst_output_close(struct mst_output_file *f);
/* Move to the byte at this offset, or to the next byte that still exists. An offset past
 * the end means that the file was emptied since the client last read it. Reading then
 * starts again at the oldest byte. */
void mst_output_seek(struct mst_output_file *f, int64_t offset);
/* Move to the beginning of the last `lines` lines. */
void mst_output_tail(struct mst_output_file *f, uint64_t lines);
/* Append up to max bytes to out, and advance the offset. Returns the number of bytes, 0
 * at the end, or a negative errno code. */
int64_t mst_output_read(struct mst_output_file *f, struct mu_buf *out, size_t max);
/* Return true if there is more to read. Does not block for long. */
bool mst_output_has_more(const struct mst_output_file *f);

#endif
