/* Finds the persistent volumes that an argument of `muster volume` means.
 *
 * The argument is a project or a service, which ":NAME" can narrow to one volume. NAME is
 * the volume's key or relative path in the Compose file, the target of a service's
 * anonymous volume, or a path inside one of those. A Compose
 * service also means the volumes that it borrows, because its user has not chosen their
 * owner. The selection follows the definitions, so it includes volumes whose host is
 * lost. */
#ifndef MU_CLI_VOLUMES_SELECTION_H
#define MU_CLI_VOLUMES_SELECTION_H

#include <stdbool.h>

#include <jansson.h>

struct cli_session;

struct cli_selection {
    char *id;
    char *name; /* of the volume in the Compose file. NULL: all volumes */
    char *path; /* as the argument has it: that name, or a path inside the volume */
    const json_t *rows; /* of GET /muster/volumes; borrowed */
    json_t *apps;       /* the definitions of all apps */
    json_t *owners;     /* an app's id -> an object whose keys are its selected volumes */
    bool is_service;    /* of a Compose file */
};

/* Returns the exit status. The caller releases *out in any case. */
int cli_selection_read(struct cli_session *s,
                       const char *word,
                       const json_t *rows,
                       struct cli_selection *out);
void cli_selection_release(struct cli_selection *selection);
#define CLI_AUTO_SELECTION                                                               \
    __attribute__((cleanup(cli_selection_release))) struct cli_selection

/* For a restore: refuse a path inside a volume. Returns the exit status. */
int cli_selection_check_whole(struct cli_session *s,
                              const struct cli_selection *selection);

/* The volume's key or relative path in the Compose file, or else `volume`. */
const char *cli_selection_name_in_file(const struct cli_selection *selection,
                                       const char *owner,
                                       const char *volume);
/* What messages call the volumes of an app: its id, or their names if it only owns
 * volumes. The caller frees the result. */
char *cli_selection_title(const struct cli_selection *selection, const char *owner);
/* "VOLUME[/PATH]" for a path of the Compose file, or NULL if the path is not in the
 * volume with this name. The caller frees the result. */
char *cli_path_in_volume(const char *volume, const char *name, const char *path);
/* This is also true for the dropped and kept volumes of the project or service. */
bool cli_selection_has_row(const struct cli_selection *selection, const json_t *row);
/* Is the owner another service, whose volume the selected one merely mounts too? */
bool cli_selection_is_guest_of(const struct cli_selection *selection, const char *owner);
/* The name of a volume with data that the owner has besides the selected ones, or NULL.
 */
const char *cli_selection_other_volume(const struct cli_selection *selection,
                                       const char *owner);
/* Add `id` to the keys of `tied`, with all apps that loans tie to the same host. */
void cli_collect_tied(const json_t *apps, const char *id, json_t *tied);
/* True for a row of GET /muster/volumes with the true data of an instance. */
bool cli_volume_is_of_instance(const json_t *row);

#endif
