/* One end of a copy: a local folder, or a volume in the cluster. Both take the orders of
 * containers/volume_files.h. Each function that returns an int returns an exit status.
 * After a failure, an end does nothing more and keeps returning that status. */
#ifndef MU_CLI_VOLUMES_ENDS_H
#define MU_CLI_VOLUMES_ENDS_H

#include <jansson.h>

#include "base/arena.h"
#include "base/vec.h"
#include "containers/volume_files.h"
#include "interfaces/folders.h"

/* The record of the files that `apply` has sent (folders.h). */
#define CLI_SENT PLUG_SENT

struct cli_session;

/* Asked before each request to a volume. It returns an exit status. */
struct cli_permit {
    int (*check)(void *arg); /* may be NULL */
    void *arg;
};

struct cli_end {
    struct cli_session *s; /* NULL: a local end keeps its error in `err` */
    const char *folder;    /* NULL: the end is a volume */
    const json_t *volume;  /* a row of /muster/volumes */
    const char *download;  /* if it is not NULL, the end is this route (downloads.h) */
    const char *task; /* if it is not NULL, `folder` is in the container of this task */
    const char *shelved; /* NULL, or the query that names a part of the volume's shelf */
    bool must_be_idle;   /* no task may use the volume */
    bool only_warns;     /* if one does */
    bool is_optional;    /* a missing right prints no error */
    bool is_forbidden;   /* and sets this */
    bool is_in_use, has_lost_owners;
    struct cli_permit permit;
    int status;
    struct mu_error err;
    struct mu_buf orders, answer;
    size_t order_count, part_count;
    struct mu_arena arena; /* the texts of its entries */
};

struct cli_entries {
    struct vf_entry *v;
    size_t count, cap;
};

void cli_end_release(struct cli_end *e);
/* Queue an order that changes something. */
int cli_end_order(struct cli_end *e, const struct vf_entry *order);
int cli_end_flush(struct cli_end *e);
/* Queue an order whose answer the next cli_end_ask() appends too. */
void cli_end_queue(struct cli_end *e, const struct vf_entry *order);
/* Send the queued orders, and append the responses. Their `data` is valid until the end's
 * next order. */
int cli_end_collect(struct cli_end *e, struct cli_entries *out);
/* The same, with one more order. */
int cli_end_ask(struct cli_end *e, const struct vf_entry *order, struct cli_entries *out);
/* Append the entries of a directory, with their whole paths. Muster's own files in the
 * top directory are left out. */
int cli_end_list(struct cli_end *e, const char *path, struct cli_entries *out);
/* Remove what an interrupted copy has left. */
int cli_end_tidy(struct cli_end *e);
/* A new name for a part, because two users may copy at once. The end owns it. */
const char *cli_end_part(struct cli_end *e);
/* Append to the part that `piece` names, and advance piece->offset. */
int cli_end_append(struct cli_end *e, struct vf_entry *piece, const struct mu_buf *bytes);
/* Write a file with these bytes. */
int cli_end_write(struct cli_end *e, struct vf_entry file, const struct mu_buf *bytes);
/* Create `entry` at `to`. A file's content comes from `path` of `from`. */
int cli_end_copy(struct cli_end *from,
                 const char *path,
                 struct cli_end *to,
                 struct vf_entry entry);
/* "a/b", where either may be "". The end owns the result. */
const char *cli_end_join(struct cli_end *e, const char *a, const char *b);
void cli_entries_sort(struct cli_entries *all);
struct vf_entry *cli_entries_find(const struct cli_entries *sorted, const char *path);
/* Whether a row of /muster/volumes is this volume of this app, and exists. */
bool cli_is_volume(const json_t *row, const char *app, const char *name);

#endif
