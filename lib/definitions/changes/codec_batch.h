/* Decodes the body of POST /muster/apply: complete definitions of apps, pods and groups.
 *
 * Unlike Marathon's API, it refuses unknown members, keeps nothing of stored definitions,
 * and reports the problems of all definitions, whatever their kind. */
#ifndef MRT_CODEC_BATCH_H
#define MRT_CODEC_BATCH_H

#include "definitions/codec_request.h"
#include "definitions/own/codec_failover.h"

enum { MRT_BATCH_DELAYS = 64 };

/* All paths begin at the body: "/definitions(2)/apps(0)". */
struct mrt_batch_app {
    struct mu_app *app; /* an app or a pod */
    char *path;
    /* Bit n: health check n of an app, or that of container n, lacks `delaySeconds`. */
    uint64_t unwritten_delays;
    struct mrt_defaults defaults; /* `app` does not have them yet */
};
struct mrt_batch_group {
    char *id, *path; /* path: of the outermost group around it */
    bool has_enforce_role, enforces_role;
};
struct mrt_batch_fault {
    char *path, *text;
    char *other_path;       /* a second place that takes part in the fault; NULL: none */
    const char *unknown_in; /* for an unknown member: "apps" and so on; static */
    struct mu_pairs settings; /* see plug_note_refused() */
};

struct mrt_batch { /* zeroed: empty */
    /* Both lists are sorted by id, and have each id once. The root is not listed. */
    struct mrt_batch_app *apps;
    size_t app_count, app_cap;
    struct mrt_batch_group *groups;
    size_t group_count, group_cap;
    struct mu_strings kept;  /* ids of other apps, which are neither pruned nor listed */
    struct mu_strings again; /* as in struct mu_command_request */
    bool imagines_secrets;   /* the request has `changedSecrets` */
    /* If there are any, the lists above are incomplete. */
    struct mrt_batch_fault *faults;
    size_t fault_count, fault_cap;
    struct mrt_notes notes;
};

/* Decode the body in steps. scheduler_role and stored are as in struct mrt_app_source.
 * The arguments must stay valid until mrt_batch_end(), which accepts NULL.
 * mrt_batch_step() reads one definition, and returns true if more follows. */
struct mrt_batch_reader;
struct mrt_batch_reader *mrt_batch_begin(const struct mrt_body *b,
                                         const char *scheduler_role,
                                         struct mrt_stored stored,
                                         struct mrt_batch *out);
bool mrt_batch_step(struct mrt_batch_reader *r);
void mrt_batch_end(struct mrt_batch_reader *r);
/* The fault is about the member at the path `below` of the definition at `path`. */
void mrt_batch_add_fault(struct mrt_batch *b,
                         const char *path,
                         const char *below,
                         const char *text);
/* The same for a refusal of rights. This takes the content of `settings`. */
void mrt_batch_add_refusal(struct mrt_batch *b,
                           const char *path,
                           const char *text,
                           struct mu_pairs *settings);
/* The same for the ids of two definitions that exclude each other. */
void mrt_batch_add_clash(struct mrt_batch *b,
                         const char *path,
                         const char *other,
                         const char *text);
const struct mrt_batch_app *mrt_batch_find(const struct mrt_batch *b, const char *id);
void mrt_batch_release(struct mrt_batch *b);

#endif
