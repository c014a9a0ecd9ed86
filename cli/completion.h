/* Completes command lines. The shells' own scripts are short: they ask `muster completion
 * words`, which uses the table of commands. So the scripts never become outdated. Only
 * cli_completion_run() does I/O. */
#ifndef MU_CLI_COMPLETION_H
#define MU_CLI_COMPLETION_H

#include <muster/buf.h>

#include "cli/option.h"

struct cli_session;

/* The script for a shell: "bash", "zsh" or "fish". NULL: there is none. */
const char *cli_completion_script(const char *shell);

/* The word that is completed. */
struct cli_completion {
    /* The matching candidates, one per line. A tab and a description may follow a
     * candidate. */
    struct mu_buf *out;
    const char *word;  /* the beginning of the word */
    size_t prefix_len; /* in "--node=ho" the value begins after these bytes */
};

/* Add a candidate if it begins with the part of the word that the user has typed. `about`
 * is the description, and may be "". */
void cli_completion_add(const struct cli_completion *c,
                        const char *text,
                        const char *about);

/* Complete words[index]. words[0] is "muster". The caller sets only c->out. The function
 * adds the candidates from the tables of commands and options. It returns the kind of the
 * further candidates that the caller must add, or CLI_NOTHING. For CLI_APP, for example,
 * the caller must ask the master for the names. */
enum cli_kind cli_complete(const char *const *words,
                           size_t count,
                           size_t index,
                           struct cli_completion *c);

/* Return the value of --url among words[1] to words[end - 1], or NULL. Bash splits a URL
 * into several words, and this function joins them again. The caller frees the result. */
char *cli_completion_url(const char *const *words, size_t end);

/* muster completion: prints the completion script for a shell. When such a script calls
 * `muster completion words`, this function prints the candidates. Returns the exit
 * status. */
int cli_completion_run(struct cli_session *s);

#endif
