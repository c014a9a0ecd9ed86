/* See api.h. */
#include "cli/connection/api.h"

#include <errno.h>
#include <string.h>

#include "apps/applying/guards.h"
#include "base/alloc.h"
#include "cli/command.h"
#include "cli/connection/client.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/output/service_name.h"
#include "cli/session.h"
#include "peers/older/words.h"
#include "peers/refusal.h"

int cli_refuse_unreachable(struct cli_session *s, const struct mu_error *err)
{
    if (s->client != NULL && cli_client_has_proxy_failure(s->client)) {
        cli_error(s, "Cannot connect to %s.", err->text);
        cli_hint(s, "To connect without the proxy, add the master's host to no_proxy.");
    } else if (s->client != NULL && cli_client_has_met_other_name(s->client)) {
        cli_error(s, "Cannot connect to %s.", err->text);
        cli_hint(s, "To add a name to a master's certificate, run 'muster master address "
                    "NAME' on that master.");
    } else if (s->client != NULL && cli_client_has_failed_handshake(s->client)) {
        cli_error(s, "No master responds at %s.", err->text);
        cli_hint(s, "A master without TLS may listen there. Use an address with http://. "
                    "After 'muster init', restart the master with the flags in "
                    "/etc/muster/master.conf.");
    } else if (s->url_source == NULL) {
        cli_error(s, "No master responds at %s.", err->text);
        cli_hint(s, "Start one with 'muster local', or name one in --url "
                    "or MUSTER_URL.");
    } else {
        cli_error(s, "No master responds at %s.", err->text);
        cli_hint(s,
                 "The address comes from %s. A master's port is 8080 unless it has "
                 "another --marathon_port. With one port, it is 5050. Without passwords, "
                 "it listens only at 127.0.0.1.",
                 s->url_source);
    }
    return CLI_UNREACHABLE;
}

/* If out_bytes is not NULL, it takes the body of an answer with the status 200. */
static int ask(struct cli_session *s,
               const char *method,
               const char *path,
               const struct cli_body *body,
               struct cli_reply *out,
               struct mu_buf *out_bytes)
{
    *out = (struct cli_reply){0};
    s->lacks_route = false;
    struct cli_answer answer = {0};
    struct mu_error err;
    int status = cli_client_send(s->client, method, path, body, &answer, &err);
    int result = CLI_DONE;
    if (status == 0) {
        out->status = answer.status;
        for (const char *text; (text = cli_client_next_warning(s->client)) != NULL;) {
            cli_hint(s, "%s", text);
        }
        if (out_bytes != NULL && answer.status == 200) {
            *out_bytes = answer.body;
            return CLI_DONE;
        }
        /* Accept \u0000, so that a single odd text does not make the whole answer
         * unreadable. */
        out->json = json_loadb(mu_buf_str(&answer.body), answer.body.len,
                               JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);
        out->refusal = answer.refusal;
        cli_refusal_complete(&out->refusal, cli_text(out->json, "message"));
        s->lacks_route = cli_reply_has_no_route(out);
    } else if (status == -ECANCELED) {
        result = CLI_INTERRUPTED;
    } else if (status == MU_E_UNKNOWN_OUTCOME) {
        cli_error(s, "The master did not respond to the change (%s).", err.text);
        cli_hint(s, "The change may have been made anyway. Check before you repeat it.");
        result = CLI_UNREACHABLE;
    } else {
        result = cli_refuse_unreachable(s, &err);
    }
    mu_buf_release(&answer.body);
    return result;
}

int cli_send_bytes(struct cli_session *s,
                   const char *method,
                   const char *path,
                   const char *data,
                   size_t len,
                   struct cli_reply *out)
{
    const struct cli_body bytes = {data, len, true};
    return ask(s, method, path, &bytes, out, NULL);
}

int cli_put_bytes(struct cli_session *s,
                  const char *path,
                  const char *data,
                  size_t len,
                  struct cli_reply *out)
{
    const struct cli_body bytes = {data, len, true};
    return ask(s, "PUT", path, &bytes, out, NULL);
}

int cli_exchange_bytes(struct cli_session *s,
                       const char *path,
                       const struct mu_buf *bytes,
                       struct cli_reply *out,
                       struct mu_buf *out_bytes)
{
    const struct cli_body body = {mu_buf_str(bytes), bytes->len, true};
    return ask(s, "POST", path, &body, out, out_bytes);
}

int cli_get_bytes(struct cli_session *s, const char *path, struct mu_buf *out)
{
    struct cli_reply r;
    int status = ask(s, "GET", path, NULL, &r, out);
    if (status == CLI_DONE && r.status != 200) {
        status = cli_reply_explain(s, &r);
    }
    cli_reply_release(&r);
    return status;
}

int cli_ask(struct cli_session *s,
            const char *method,
            const char *path,
            const json_t *body,
            struct cli_reply *out)
{
    char *text = body == NULL ? NULL : json_dumps(body, JSON_COMPACT | JSON_ENCODE_ANY);
    const struct cli_body json = {text, text != NULL ? strlen(text) : 0, false};
    int status = ask(s, method, path, text != NULL ? &json : NULL, out, NULL);
    free(text);
    return status;
}

void cli_reply_release(struct cli_reply *r)
{
    json_decref(r->json);
    r->json = NULL;
}

bool cli_reply_has_no_route(const struct cli_reply *r)
{
    return r->status == 404 &&
           (r->json == NULL || strcmp(r->refusal.s, PLUG_NO_ROUTE) == 0);
}

/* A guard's refusal names the option that skips the guard, and then advises users of the
 * API. Returns the text without that advice, or NULL for another refusal. */
static char *text_of_guard(const json_t *refusal, const char *text)
{
    if (json_object_get(refusal, "code") == NULL) {
        return NULL;
    }
    mu_auto_free char *option =
        mu_xasprintf("--allow-%s.", plug_hazard_guard(cli_text(refusal, "code")));
    const char *at = strstr(text, option);
    return at != NULL ? mu_xstrndup(text, (size_t)(at - text) + strlen(option)) : NULL;
}

/* Marathon's form of errors in a definition: {"details": [{"path": "/cpus", "errors":
 * ["..."]}]}. If the request was not valid JSON, `details` is a single string. */
static void print_details(struct cli_session *s, const json_t *refusal)
{
    const json_t *details = json_object_get(refusal, "details");
    if (json_is_string(details)) {
        cli_hint(s, "%s", json_string_value(details));
    }
    size_t i;
    json_t *one;
    json_array_foreach (details, i, one) {
        size_t k;
        json_t *error;
        json_array_foreach (json_object_get(one, "errors"), k, error) {
            const char *text = json_is_string(error) ? json_string_value(error) : "";
            static const char prefix[] = "error.expected.";
            /* "error.expected.jsnumber: got ..." begins with a code for programs. Remove
             * that code. */
            const char *colon = strstr(text, ": ");
            if (strncmp(text, prefix, strlen(prefix)) == 0 && colon != NULL) {
                text = colon + 2;
            }
            /* Marathon's message quotes a regular expression. Print the rule in words
             * instead. */
            if (cli_is(one, "path", "/id") && plug_is_marathon_pattern_fault(text)) {
                text =
                    "use lower-case letters, digits and hyphens; a slash makes a group";
            }
            mu_auto_free char *of_guard = text_of_guard(refusal, text);
            text = of_guard != NULL ? of_guard : text;
            /* "/" is the whole definition. A guard's path is in no Compose file. */
            if (cli_is(one, "path", "/") ||
                (of_guard != NULL && cli_uses_compose_terms(s))) {
                cli_hint(s, "%s", text);
            } else {
                cli_hint(s, "%s: %s", cli_text(one, "path"), text);
            }
        }
    }
}

int cli_reply_explain(struct cli_session *s, const struct cli_reply *r)
{
    const char *message = cli_text(r->json, "message");
    if (cli_reply_has_no_route(r)) {
        cli_error(s, "%s has no such page.", cli_client_shown_url(s->client));
        cli_hint(s, "It is a master without the needed plugin in --api "
                    "or --frameworks, or not a Muster server.");
        return CLI_FAILED;
    }
    if (strcmp(r->refusal.s, PLUG_NOT_VALID) == 0) {
        cli_error(s, "The master has refused the definition.");
    } else if (strcmp(r->refusal.s, PLUG_NOT_READABLE) == 0) {
        cli_error(s, "The master cannot read the definition.");
    } else if (strcmp(r->refusal.s, PLUG_UNKNOWN_MEMBER) == 0) {
        cli_error(s, "Nothing is changed, because some fields are unknown:");
        const char *colon = strstr(message, ": ");
        for (const char *line = colon != NULL ? colon + 2 : message; *line != '\0';) {
            size_t len = strcspn(line, "\n");
            cli_hint(s, "  %.*s", (int)len, line);
            line += len + (line[len] != '\0');
        }
    } else if (message[0] != '\0') {
        cli_error(s, "%s", message);
    } else {
        cli_error(s, "%s responds with status %ld, and does not seem to be a master.",
                  cli_client_shown_url(s->client), r->status);
    }
    bool needs_login = r->status == 401 && json_object_get(r->json, "proxy") == NULL;
    if (needs_login && s->token != NULL) {
        cli_hint(s, "MUSTER_TOKEN is wrong, expired, revoked or suspended. 'muster token "
                    "list' tells its maker which.");
    } else if (needs_login) {
        cli_hint(s, "Sign in with 'muster login MASTER', or run the command as root on a "
                    "master. A script can use MUSTER_TOKEN, or "
                    "MUSTER_URL=https://USER:PASSWORD@HOST:8080.");
    }
    print_details(s, r->json);
    /* A standby answers 502, 503 or 504 if it gets no answer from a leader. */
    return r->status == 404   ? CLI_NOT_FOUND
           : r->status == 409 ? CLI_CONFLICT
           : r->status >= 502 ? CLI_UNREACHABLE
                              : CLI_FAILED;
}

json_t *cli_ask_plugin(struct cli_session *s,
                       const char *method,
                       const char *path,
                       const json_t *body,
                       const char *if_off,
                       int *out_status)
{
    struct cli_reply r;
    json_t *answer = NULL;
    *out_status = cli_ask(s, method, path, body, &r);
    if (*out_status == CLI_DONE && cli_reply_has_no_route(&r)) {
        cli_error(s, "%s", if_off);
        *out_status = CLI_FAILED;
    } else if (*out_status == CLI_DONE && !cli_reply_is_good(&r)) {
        *out_status = cli_reply_explain(s, &r);
    } else if (*out_status == CLI_DONE && s->wants_json) {
        cli_print_json(s, json_incref(r.json));
    } else if (*out_status == CLI_DONE) {
        answer = json_incref(r.json);
    }
    cli_reply_release(&r);
    return answer;
}

int cli_get(struct cli_session *s, const char *path, json_t **out)
{
    struct cli_reply r;
    int status = cli_ask(s, "GET", path, NULL, &r);
    if (status == CLI_DONE && !cli_reply_is_good(&r)) {
        status = cli_reply_explain(s, &r);
    }
    if (status == CLI_DONE) {
        *out = r.json;
        r.json = NULL;
    }
    cli_reply_release(&r);
    return status;
}

json_t *cli_peek_json(struct cli_session *s, const char *path)
{
    struct cli_answer answer = {0};
    json_t *json = NULL;
    if (cli_client_peek(s->client, path, &answer, NULL) == 0 && answer.status == 200) {
        json = json_loads(mu_buf_str(&answer.body), JSON_ALLOW_NUL, NULL);
    }
    mu_buf_release(&answer.body);
    return json;
}

bool cli_is_strict(const struct cli_session *s)
{
    return strcmp(s->command->name, "app create") == 0 && s->out.is_terminal &&
           s->err.is_terminal && !s->wants_json;
}

int cli_find_master(struct cli_session *s)
{
    struct cli_reply r;
    /* Every master answers /ping itself, even if there is no leader. */
    int status = cli_ask(s, "GET", "/ping", NULL, &r);
    cli_reply_release(&r);
    return status;
}

/* ---- texts for URLs ---- */

/* In the master's answers, an app id has a leading slash, but people type ids without it.
 * All ids get this one form, so that they can be compared. Hints that suggest a command
 * to the user skip the slash again (id + 1). */
char *cli_app_id(const char *text)
{
    size_t len = strlen(text);
    while (len > 1 && text[len - 1] == '/') {
        len--;
    }
    return mu_xasprintf("%s%.*s", text[0] == '/' ? "" : "/", (int)len, text);
}
