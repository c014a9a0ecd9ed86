/* The blocking half of logs.c: the files in the sandbox, and the "note". The note is a
 * small file beside the sandbox that records how much of the engine's log has been copied
 * (see logs.h).
 *
 * Runs on a worker thread and touches only its own job. The task can change the files in
 * its sandbox. So this code does not follow links there, and writes only to regular
 * files.
 */
#ifndef DKR_OUTPUT_LOG_FILES_H
#define DKR_OUTPUT_LOG_FILES_H

#include <muster/error.h>

#include "containers/output_times.h"
#include "demux.h"

struct dkr_log_files {
    char *sandbox; /* absolute */
    char *note;    /* path of the note */
    /* How many bytes of each file to keep. 0: all. */
    uint64_t max;
};

void dkr_log_files_init(struct dkr_log_files *f, const char *sandbox);
void dkr_log_files_release(struct dkr_log_files *f);

/* Find the position from which to continue. If !is_resumed, start with new files and a
 * new note. */
int dkr_log_files_open(const struct dkr_log_files *f,
                       bool is_resumed,
                       struct dkr_position out[DKR_STREAMS],
                       struct mu_error *err);
/* Append to the file of one stream. *out_written is set on failure, too. */
int dkr_log_files_append(const struct dkr_log_files *f,
                         int stream,
                         const char *data,
                         size_t len,
                         size_t *out_written,
                         struct mu_error *err);
/* Note the times of the output that is appended next. The offsets count from its
 * beginning, and are changed. */
void dkr_log_files_time(const struct dkr_log_files *f,
                        int stream,
                        struct plug_moment *moments,
                        size_t count);
/* Write the positions into the note. */
int dkr_log_files_note(const struct dkr_log_files *f,
                       const struct dkr_position pos[DKR_STREAMS],
                       struct mu_error *err);
void dkr_log_files_forget(const struct dkr_log_files *f);

/* Format the text of a note. size[i] is the current size of the file, including the
 * pos[i].extra bytes. */
enum { DKR_NOTE_SIZE = 200 };
void dkr_note_format(const struct dkr_position pos[DKR_STREAMS],
                     const uint64_t size[DKR_STREAMS],
                     char out[DKR_NOTE_SIZE]);
MU_NODISCARD int dkr_note_parse(const char *text,
                                struct dkr_position out_pos[DKR_STREAMS],
                                uint64_t out_size[DKR_STREAMS]);

#endif
