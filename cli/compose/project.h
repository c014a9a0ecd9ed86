/* One run of a verb of `muster compose`, with its project.
 *
 * The verbs call the functions of other commands, and speak to them through the session:
 * its options, and `wishes`. Each function in this folder that returns an int prints its
 * errors and returns an exit status. dispatch.c turns that into the one of Docker
 * Compose. */
#ifndef MU_CLI_COMPOSE_PROJECT_H
#define MU_CLI_COMPOSE_PROJECT_H

#include <muster/task.h>

#include "cli/session.h"
#include "cli/translate/reading/project.h"

struct cli_applied;
struct cli_images;
struct cli_stack;

struct verb {
    struct cli_session *s;
    struct cmp_wishes wishes;
    json_t
        *outline; /* compose/wishes/outline.h; NULL: only the project's name is known */
    const char *group;
    struct cli_screen out, err; /* the real ones; the session's may lead elsewhere */
    bool has_gaps;              /* see struct cmp_wishes */
    bool has_program_status;    /* the verb returns the status of the user's program */
    struct cmp_run texts;       /* for its arena, and for paths in containers */
};

/* Set `group`, and `outline` unless a name is given and is enough. */
int verb_find_project(struct verb *v, bool needs_file, bool shows_warnings);
/* The path of a service. v owns *out. */
int verb_service_id(struct verb *v, const char *service, const char **out);
const char *verb_service_name(const struct verb *v, const char *id);
/* The file's active services by their names: the named ones, or else all. The caller owns
 * the result. */
json_t *verb_chosen_services(const struct verb *v, bool with_needs);
/* The project's rows of /muster/apps. The caller owns *out, which may be NULL. */
int verb_read_apps(struct verb *v, json_t **out);
/* The group, with its stored definitions in "apps". The caller owns *out. */
int verb_read_definitions(struct verb *v, json_t **out);
/* An object whose keys are the project's apps that want instances. The caller owns *out.
 */
int verb_running_apps(struct verb *v, json_t **out);

/* GET the route with the encoded id at its end, and print no error. Returns NULL without
 * a response, as during a failover. The caller owns the result. */
json_t *verb_glance(struct cli_session *s, const char *route, const char *id);

/* Print what a dry run leaves undone, such as "web: would build". Returns CLI_DONE. */
int verb_say_undone(struct verb *v, const char *service, const char *deed);

bool verb_has(const struct verb *v, enum cli_option option);
/* The value of the option's nth use, from 0, or NULL. */
const char *verb_value_at(const struct verb *v, enum cli_option option, size_t n);
/* Give the other commands an option. The text is borrowed. */
void verb_pass(struct verb *v, enum cli_option option, const char *text);
/* Whether the option is absent or has one of these values, such as "yaml, json". Prints
 * an error if not. */
bool verb_allows(struct verb *v, enum cli_option option, const char *values);
/* "KEY=VALUE" as it is, and "KEY" with its value in this process. NULL if it has none. v
 * owns the result. */
const char *verb_variable(struct verb *v, const char *text);

int verb_translate(struct verb *v,
                   struct cli_images *images,
                   bool shows_warnings,
                   struct cli_stack *out);

#endif
