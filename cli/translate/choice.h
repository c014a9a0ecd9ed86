/* Chooses the form of a project (networks.h) from --network, from the apps that the
 * masters have stored, and from the state of the private network. */
#ifndef MU_CLI_TRANSLATE_CHOICE_H
#define MU_CLI_TRANSLATE_CHOICE_H

#include "cli/translate/apps.h"

struct cli_images;
struct cli_session;

struct cmp_choice {
    struct cli_session *s;
    struct cli_images *images;
    int status; /* the exit status. Errors are printed */
    /* Why the project has the bridge form, as the end of a sentence. NULL if it has the
     * other one, or if the user has asked for it. The caller frees it. */
    char *reason;
    /* Nobody has asked for that form, and a host would not filter its private ports. */
    bool would_open_ports;
    json_t *secret_names; /* the cache of cmp_list_secrets(). The caller releases it */
};

/* Return true for the private form. `arg` is a struct cmp_choice. */
bool cmp_choose_form(void *arg, const struct cmp_apps *all);
/* See `read_cluster` of struct cmp_request. */
void cmp_read_cluster(void *arg, const struct cmp_apps *all, struct cmp_cluster *out);
/* See `list_secrets` of struct cmp_request. */
json_t *cmp_list_secrets(void *arg);
/* Warn of a bridge form that the user has not asked for. Refuse a deploy if that choice
 * would open private ports of `group`. Returns an exit status. */
int cmp_choice_review(const struct cmp_choice *c, const json_t *group);

#endif
