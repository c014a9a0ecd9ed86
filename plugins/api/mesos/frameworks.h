/* The frameworks in the answers of masters. */
#ifndef MSO_FRAMEWORKS_H
#define MSO_FRAMEWORKS_H

#include "instance.h"

#include <muster/json_writer.h>

#include "views/allocations.h"

/* Unreachable and completed tasks have separate lists, after the list of live tasks.
 * These two lists are collected in memory, because the master keeps only a limited number
 * of such tasks. MSO_APART is the number of these lists. */
enum mso_apart { MSO_UNREACHABLE, MSO_COMPLETED, MSO_APART };

/* Writes the lists "frameworks" and "completed_frameworks", with tasks, offers and
 * executors, a little at a time. */
struct mso_frameworks {
    const struct plug_viewer *v; /* NULL: the lists are not wanted */
    struct mu_jw *w;
    struct mu_strings ids[2]; /* of live and of completed frameworks */
    int list;                 /* the index in ids, or 2 when both lists are written */
    size_t at;
    /* Reads the tasks of the current framework. NULL between two frameworks. */
    struct plug_reader *tasks;
    struct plug_sums ports;
    struct {
        struct mu_buf text;
        struct mu_jw w;
    } apart[MSO_APART];
};

/* id selects one framework, and NULL selects all. f borrows v and w. */
void mso_frameworks_begin(struct mso_frameworks *f,
                          const struct plug_viewer *v,
                          struct mu_jw *w,
                          const char *id);
/* Write the next piece. Returns 1 if more follows, 0 at the end, or a negative code. */
int mso_frameworks_write(struct mso_frameworks *f);
void mso_frameworks_release(struct mso_frameworks *f);
/* Write the first JSON members of a framework. /state-summary has the same members.
 * `ports` has the sums PLUG_SUM_PORTS. */
void mso_write_framework_head(struct mu_jw *w,
                              const struct mu_framework_row *f,
                              const struct plug_sums *ports);
/* Write the user, the roles and the other settings that agents show too. */
void mso_write_framework_settings(struct mu_jw *w, const struct mu_framework_row *f);

#endif
