/* Reads a file or a directory. This runs on a worker, because a disk can be slow. So
 * these functions call neither the core nor the host.
 *
 * lib/containers/sandbox_file.h ensures that a path does not lead out of its sandbox. */
#ifndef MU_FILES_READER_H
#define MU_FILES_READER_H

#include <muster/buf.h>
#include <muster/kind/api.h>

/* How many bytes a worker reads at a time for a download (MU_FILE_COPY). */
#define FILES_CHUNK_BYTES (256 * 1024)

struct file_reader {
    uint32_t verb;   /* enum mu_file_verb */
    char *path;      /* as the client wrote it */
    char *directory; /* on the host; NULL: the file is `log` */
    char *rest;      /* the part of path below the directory */
    char *log;
    int64_t offset, length; /* for MU_FILE_READ; -1: not given */

    /* The result. To refuse the request, the caller sets `status` before the first
     * run. */
    int status; /* HTTP */
    char text[512];
    struct mu_buf body;
    int64_t size;
    struct mu_file_row *rows;
    size_t row_count;
    struct mu_strings owners; /* the names that the rows point to */
    int fd;                   /* of an unfinished download; -1: none */
    bool is_broken;           /* reading failed before the end */
};

/* After this call, the caller fills in the members from `path` to `length`. */
void file_reader_init(struct file_reader *r, uint32_t verb);
void file_reader_release(struct file_reader *r);
/* Carry out the request. For a download, each call reads the next part. */
void file_reader_run(struct file_reader *r);

#endif
