/* See deletion.h. A master that does not tell the facts must not make a deletion
 * impossible. In that case the command says what it does not know. */
#include "cli/commands/deletion.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/alloc.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/output/amounts.h"
#include "cli/session.h"
#include "cli/volumes/titles.h"
#include "kit/texts.h"

struct facts {
    struct cli_session *s;
    const struct mu_strings *ids;
    bool has_any;
};

/* ---- volumes ---- */

static const char *format_time(int64_t seconds, char out[CLI_AMOUNT_TEXT])
{
    static const struct {
        int64_t seconds;
        const char *name;
    } units[] = {{86400, "day"}, {3600, "hour"}, {60, "minute"}, {1, "second"}};
    size_t i = 0;
    while (seconds % units[i].seconds != 0) {
        i++;
    }
    int64_t count = seconds / units[i].seconds;
    (void)snprintf(out, CLI_AMOUNT_TEXT, "%" PRId64 " %s%s", count, units[i].name,
                   count == 1 ? "" : "s");
    return out;
}

/* Returns whether the data is kept. */
static bool tell_volume(struct cli_session *s, const json_t *row)
{
    char time[CLI_AMOUNT_TEXT];
    int64_t seconds = cli_integer(row, "keptSeconds");
    mu_auto_free char *fate =
        seconds > 0
            ? mu_xasprintf("Its data is kept for %s, unless the disk runs low on space.",
                           format_time(seconds, time))
        : json_object_get(row, "keptSeconds") != NULL
            ? mu_xasprintf("Its data is destroyed at once. %s", cli_text(row, "notKept"))
            : mu_xstrdup("Its host is unreachable, so it is unknown whether its data "
                         "will be kept.");
    mu_auto_free char *scope = cli_volume_scope(row);
    cli_hint(s, "%s has the volume '%s' on %s. %s", scope, cli_volume_name(row),
             cli_text(row, "host"), fate);
    return seconds > 0;
}

static int tell_persistent(struct facts *f, const char *id)
{
    mu_auto_free char *query = cli_encode(id);
    mu_auto_free char *path = mu_xasprintf("/muster/volumes?app=%s", query);
    struct cli_reply r;
    int status = cli_ask(f->s, "GET", path, NULL, &r);
    if (status == CLI_DONE && !cli_reply_is_good(&r)) {
        cli_hint(f->s,
                 "%s has persistent volumes, and their data may be destroyed at once. "
                 "The master does not list them (status %ld).",
                 id, r.status);
        f->has_any = true;
    }
    bool is_kept = false;
    size_t i;
    json_t *row;
    json_array_foreach (json_object_get(r.json, "volumes"), i, row) {
        /* Leave out data that is no longer the app's. */
        if (json_object_get(row, "keptUntil") == NULL &&
            !cli_is(row, "state", "releasing") && !cli_is(row, "state", "unknown")) {
            is_kept = tell_volume(f->s, row) || is_kept;
            f->has_any = true;
        }
    }
    if (is_kept) {
        cli_hint(f->s, "To get kept data back, create the app again, and use 'muster "
                       "volume restore'.");
    }
    cli_reply_release(&r);
    return status;
}

static int tell_volumes(struct facts *f, const json_t *app)
{
    const char *id = cli_text(app, "id");
    bool has_persistent = false;
    size_t i;
    json_t *v;
    /* An app has its volumes in `container`, and a pod has them itself. */
    const json_t *container = json_object_get(app, "container");
    json_array_foreach (json_object_get(container != NULL ? container : app, "volumes"),
                        i, v) {
        const json_t *external = json_object_get(v, "external");
        has_persistent = has_persistent || json_object_get(v, "persistent") != NULL;
        if (external != NULL) {
            cli_hint(f->s,
                     "%s has the external volume '%s'. Its data stays in its storage.",
                     id, cli_text(external, "name"));
            f->has_any = true;
        }
    }
    return has_persistent ? tell_persistent(f, id) : CLI_DONE;
}

/* ---- dependencies ---- */

/* A dependency names an app, a pod, or a group that stands for everything below it. */
static bool depends_on(const json_t *app, const char *id)
{
    size_t i;
    json_t *one;
    json_array_foreach (json_object_get(app, "dependencies"), i, one) {
        const char *name = json_is_string(one) ? json_string_value(one) : "";
        size_t len = strlen(name);
        if (len > 0 && strncmp(id, name, len) == 0 &&
            (id[len] == '\0' || id[len] == '/' || len == 1)) {
            return true;
        }
    }
    return false;
}

static void tell_dependents(struct facts *f, const json_t *apps, const char *id)
{
    size_t i;
    json_t *other;
    json_array_foreach (apps, i, other) {
        if (depends_on(other, id) && !plug_is_listed(f->ids, cli_text(other, "id"))) {
            cli_hint(f->s, "%s depends on %s, and keeps running without it.",
                     cli_text(other, "id"), id);
            f->has_any = true;
        }
    }
}

static int tell_facts(struct facts *f, const json_t *apps, const char *id)
{
    const json_t *app = cli_find(apps, "id", id);
    struct cli_reply pod = {0};
    int status = CLI_DONE;
    if (app == NULL) {
        /* The id may be a pod's, or a typing mistake, which the deletion reports. */
        mu_auto_free char *encoded = cli_encode_app(id);
        mu_auto_free char *path = mu_xasprintf("/v2/pods%s", encoded);
        status = cli_ask(f->s, "GET", path, NULL, &pod);
        app = status == CLI_DONE && cli_reply_is_good(&pod) ? pod.json : NULL;
    }
    if (app != NULL) {
        status = tell_volumes(f, app);
        tell_dependents(f, apps, id);
    }
    cli_reply_release(&pod);
    return status;
}

int cli_deletion_confirm(struct cli_session *s,
                         const struct mu_strings *ids,
                         bool is_stated)
{
    struct facts f = {.s = s, .ids = ids};
    struct cli_reply r;
    int status = cli_ask(s, "GET", "/v2/apps", NULL, &r);
    const json_t *apps = json_object_get(r.json, "apps");
    /* Without a sign-in, the deletion fails too, and explains that. */
    if (status == CLI_DONE && !cli_reply_is_good(&r) && r.status != 401) {
        cli_hint(s,
                 "The master does not list its apps (status %ld), so volumes and "
                 "dependent apps cannot be named.",
                 r.status);
        f.has_any = true;
    }
    for (size_t i = 0; status == CLI_DONE && i < ids->count; i++) {
        status = tell_facts(&f, apps, ids->v[i]);
    }
    cli_reply_release(&r);
    if (status != CLI_DONE || !f.has_any || cli_has(&s->args, CLI_YES)) {
        return status;
    }
    mu_auto_free char *question = ids->count == 1
                                      ? mu_xasprintf("Delete %s?", ids->v[0])
                                      : mu_xasprintf("Delete all %zu apps?", ids->count);
    if (!(is_stated ? cli_confirm_if_interactive : cli_confirm)(s, question)) {
        cli_hint(s, "Nothing was deleted.");
        return CLI_FAILED;
    }
    return CLI_DONE;
}
