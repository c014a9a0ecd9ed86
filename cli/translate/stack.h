/* The result of translating a Compose project, and the cluster state that it is based on.
 *
 * Each struct owns its JSON values. A zeroed struct is a valid empty one, because Jansson
 * reads NULL as an empty list or object. */
#ifndef MU_CLI_TRANSLATE_STACK_H
#define MU_CLI_TRANSLATE_STACK_H

#include <stdbool.h>
#include <stddef.h>

#include <jansson.h>

#include "cli/translate/reading/provenance.h"

/* What the leader has reported. The bridge form has only `apps`, `jobs` and `approvals`.
 */
struct cmp_cluster {
    json_t *apps;     /* the project's, with their tasks. NULL: no cluster was asked */
    json_t *jobs;     /* the stored definitions of the jobs that the files name */
    json_t *volumes;  /* the project's rows of GET /muster/volumes */
    json_t *networks; /* a name -> the response of GET /muster/network/shared */
    /* The rows of GET /muster/approvals. NULL if the caller may take any name of a
     * container or a volume. */
    json_t *approvals;
    json_t *secret_names; /* a name -> the row of a secret that the user may see */
    /* The project's rows of GET /muster/apps. NULL if no service could be a worker
     * that still restarts. */
    json_t *rows;
    size_t host_count;
    bool is_leader_older; /* than this CLI */
    bool lacks_secrets;   /* the masters cannot store secrets */
};

/* What a preview has only with --preview-keep. */
enum cmp_preview_feature {
    CMP_PREVIEW_SCHEDULES,
    CMP_PREVIEW_BACKUPS,
    CMP_PREVIEW_PORTS,
    CMP_PREVIEW_VOLUMES,
    CMP_PREVIEW_NETWORKS,
    CMP_PREVIEW_LABELS,
    CMP_PREVIEW_FEATURES
};

struct cmp_preview {
    bool is_on;
    bool is_unknown;     /* the leader has not described the project */
    unsigned lifetime_s; /* 0: this command leaves the expiry alone */
    bool keeps[CMP_PREVIEW_FEATURES];
};

struct cli_scans;

struct cli_stack {
    json_t *group; /* the definition of a group, with absolute ids */
    /* A name -> the value in Base64, which must be stored and never shown. The values are
     * null if the command reads no secrets, and {"parts"} if the leader makes them. */
    json_t *secrets;
    json_t *places;   /* an app's id -> "FILE:LINE:COLUMN" of its service */
    json_t *inactive; /* `keep`: the services that are not selected, and the subgroups */
    bool is_private;  /* the project's form (networks.h) */
    struct cmp_cluster cluster;
    struct cmp_preview preview;
    struct cmp_provenance provenance;
    json_t *adopted_jobs; /* see cmp_digests_adopt(); the keys are ids. May be NULL */
    json_t *digests;      /* that field of POST /muster/apply, or NULL */

    /* The directories to send into volumes. Each is an object with these keys:
     *   app, volume    the destination
     *   source         the path as the Compose file names it, such as "./app"
     *   owners         a directory's path below it -> "UID:GID"
     *   folder         the local path. With "only", just that one file of it. Without
     *                  "folder", the object has only the keys above and "services"
     *   project        the project's directory
     *   skip           the paths below it that are not sent
     *   sendsIgnored   also send what git ignores. "sendsBelow" has that for each path
     *   writable       a path below it -> whether untracked files there only fill a new
     *                  volume. The innermost path counts, and "" is the folder
     *   listed         the keys are the paths below it that `sendIgnored` lists
     *   onlyTracked    the paths below it of which only tracked files are sent; "": all
     *   keepsTop       the volume keeps its owner and mode, even if it is empty
     *   services       the ids of the services that mount it
     *   labels, before the services' new and stored hashes of its files
     *   deployed       a label that a stored app has with the new hash -> its path below
     *                  the folder, or "."
     *   onlyFrame      an empty volume gets the paths, but no content
     *   writtenFiles   the keys are the files with writable mounts of their own
     *   readOnly, maxBytes */
    json_t *folders;
    struct cli_scans *scans; /* owned; see cli/volumes/scan.h */
    json_t *holder_hosts;    /* a new holder's id -> the host that must get its volumes */
    json_t *temporary_paths; /* an app's id -> the paths whose data may end with a task */
    json_t *unguarded_paths; /* an app's id -> the VOLUMEs that its definition lacks */
    /* The key is a volume with project files, whose path a new one replaces. The value
     * has `service`, `target`, `before` and `after` (names/moved_paths.h). */
    json_t *replaced_paths;
    json_t *keepable_volumes; /* the keys: those that --keep-mount-data would hand over */
    json_t *former_services;  /* a renamed service's id -> its id until this deploy */
    json_t *fresh_volumes;    /* Docker Compose's name of a new volume -> Muster's name */

    /* From each message of kept_defaults.h to whether it is about a default. */
    json_t *ending_defaults;
    json_t *corrections; /* [{"id", "text"}], for cli/apply/corrected.h */
    json_t *postponed;   /* the ids of services with a change that waits for a restart */
    json_t *repeatable_jobs; /* the definitions that cli/apply/again.h may run again */

    /* The definitions before a part was selected. NULL if `group` has them all. */
    json_t *whole_apps, *whole_jobs;
    json_t *one_off;      /* the job of `compose run`, or NULL */
    json_t *awaited_jobs; /* the ids of the jobs that must run before `one_off` */
    /* As `secrets`: those that `compose run` must not store under these names. */
    json_t *run_secrets;
};

/* Create the empty lists and objects that a translation fills. */
void cli_stack_init(struct cli_stack *stack);
void cli_stack_release(struct cli_stack *stack);

#endif
