/* Requests to the masters' HTTP API, with JSON in both directions. */
#ifndef MU_CLI_API_H
#define MU_CLI_API_H

#include <stdbool.h>

#include <jansson.h>

#include "cli/connection/client.h"

/* A parameter for a request that replaces definitions. The user's file is the whole
 * truth, so `expose` goes if the file lacks it. */
#define CLI_WHOLE "keepMusterMembers=false"

struct cli_session;
struct mu_buf;
struct mu_error;

struct cli_reply {
    long status;  /* of HTTP */
    json_t *json; /* NULL: the answer is not JSON */
    struct cli_refusal refusal;
};

/* Send a request. body is borrowed and may be NULL. Returns CLI_DONE for every answer,
 * and prints the master's warnings. If no master answers, it prints an error and returns
 * its exit status. The caller releases *out in any case. */
int cli_ask(struct cli_session *s,
            const char *method,
            const char *path,
            const json_t *body,
            struct cli_reply *out);
/* Like cli_ask(), for a body that is not JSON. */
int cli_send_bytes(struct cli_session *s,
                   const char *method,
                   const char *path,
                   const char *data,
                   size_t len,
                   struct cli_reply *out);
/* The same for a PUT. */
int cli_put_bytes(struct cli_session *s,
                  const char *path,
                  const char *data,
                  size_t len,
                  struct cli_reply *out);
/* POST bytes. With the status 200, the answer is in *out_bytes, which the caller
 * releases. */
int cli_exchange_bytes(struct cli_session *s,
                       const char *path,
                       const struct mu_buf *bytes,
                       struct cli_reply *out,
                       struct mu_buf *out_bytes);
/* Report that no master has answered, and return the exit status. The hint depends on how
 * the user chose the address. */
int cli_refuse_unreachable(struct cli_session *s, const struct mu_error *err);
void cli_reply_release(struct cli_reply *r);

static inline bool cli_reply_is_good(const struct cli_reply *r)
{
    return r->status >= 200 && r->status < 300 && r->json != NULL;
}
/* True if the master has no such path: the master is older than this command, or its flag
 * --api lacks the plugin that serves the path. */
bool cli_reply_has_no_route(const struct cli_reply *r);
/* Print what the master says about a request that it refused. Returns the exit status. */
int cli_reply_explain(struct cli_session *s, const struct cli_reply *r);

/* Ask a plugin that may be off, and print a refusal or the answer for --json. if_off is
 * the error for a master without the path. Returns the answer if it is still to be
 * printed for a person, and else NULL. */
json_t *cli_ask_plugin(struct cli_session *s,
                       const char *method,
                       const char *path,
                       const json_t *body,
                       const char *if_off,
                       int *out_status);

/* True if the master shall refuse a definition with an unknown member. A person at a
 * terminal can correct the mistake at once. A script that has always sent this member
 * must keep working, so it only gets the warning. */
bool cli_is_strict(const struct cli_session *s);

/* Find an address that answers, so that the next stream uses that address. Prints an
 * error if there is none, and returns the exit status. */
int cli_find_master(struct cli_session *s);

/* GET a path. Writes *out only on success, and prints an error otherwise. */
int cli_get(struct cli_session *s, const char *path, json_t **out);
/* GET something that the command can do without. Prints nothing, and returns NULL after
 * any failure. */
json_t *cli_peek_json(struct cli_session *s, const char *path);
/* Like cli_get(), for an answer that is not JSON. The caller releases *out. */
int cli_get_bytes(struct cli_session *s, const char *path, struct mu_buf *out);

/* Return the absolute form of an app id that the user has typed: "web/" becomes "/web".
 * The caller frees the result. */
char *cli_app_id(const char *text);

#endif
