/* See old_versions.h. */
#include "cli/commands/old_versions.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/collection.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/connection/connect.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/session.h"

/* ---- finding them ---- */

/* The default of --zk_max_versions. */
enum { VERSIONS_KEPT = 50 };

/* The number of versions that this cluster keeps of each app. */
static int read_limit(struct cli_session *s, size_t *out)
{
    json_t *info;
    int status = cli_get(s, "/v2/info", &info);
    if (status == CLI_DONE) {
        /* People who may not see the flags get an answer without them. */
        int64_t limit =
            cli_integer(json_object_get(info, "zookeeper_config"), "zk_max_versions");
        *out = limit > 0 ? (size_t)limit : VERSIONS_KEPT;
        json_decref(info);
    }
    return status;
}

static int ask_versions(struct cli_session *s, const char *id, struct cli_reply *out)
{
    mu_auto_free char *encoded = cli_encode_app(id);
    mu_auto_free char *path = mu_xasprintf("/v2/apps%s/versions", encoded);
    return cli_ask(s, "GET", path, NULL, out);
}

static bool has_text(const json_t *list, const char *text)
{
    size_t i;
    json_t *one;
    json_array_foreach (list, i, one) {
        if (json_is_string(one) && strcmp(json_string_value(one), text) == 0) {
            return true;
        }
    }
    return false;
}

/* The versions in `theirs` that this cluster can add to its own. Both lists begin with
 * the newest version, which is the present one. The caller owns the result. */
static json_t *
choose(const json_t *theirs, const json_t *own, enum cli_app_fate fate, size_t limit)
{
    json_t *chosen = json_array();
    const char *present = json_string_value(json_array_get(own, 0));
    /* An app that is created or replaced gets a new version. */
    size_t taken = json_array_size(own) + (fate == CLI_APP_SAME ? 0 : 1);
    for (size_t i = 1; i < json_array_size(theirs); i++) {
        const char *version = json_string_value(json_array_get(theirs, i));
        if (version == NULL || has_text(own, version) ||
            taken + json_array_size(chosen) >= limit) {
            continue;
        }
        /* The times have the same form, so strcmp() orders them by time. The masters only
         * add versions that are older than the present one. */
        if (fate != CLI_APP_SAME || present == NULL || strcmp(version, present) < 0) {
            (void)json_array_append_new(chosen, json_string(version));
        }
    }
    return chosen;
}

int cli_old_versions_find(struct cli_session *s,
                          struct cli_other_cluster *other,
                          const json_t *apps,
                          enum cli_app_fate fate,
                          json_t *out,
                          bool *out_partial)
{
    size_t limit = 0;
    int status = json_array_size(apps) == 0 ? CLI_DONE : read_limit(s, &limit);
    for (size_t i = 0; i < json_array_size(apps) && status == CLI_DONE; i++) {
        const char *id = cli_text(json_array_get(apps, i), "id");
        struct cli_reply theirs = {0}, own = {0};
        cli_other_switch(s, other);
        status = ask_versions(s, id, &theirs);
        cli_other_switch(s, other);
        if (status == CLI_DONE && !cli_reply_is_good(&theirs)) {
            cli_error(s, "%s: its older versions cannot be read: status %ld", id,
                      theirs.status);
            *out_partial = true;
        } else if (status == CLI_DONE) {
            status = fate == CLI_APP_CREATED ? CLI_DONE : ask_versions(s, id, &own);
            json_t *chosen = choose(json_object_get(theirs.json, "versions"),
                                    json_object_get(own.json, "versions"), fate, limit);
            if (json_array_size(chosen) > 0) {
                (void)json_object_set(out, id, chosen);
            }
            json_decref(chosen);
        }
        cli_reply_release(&theirs);
        cli_reply_release(&own);
    }
    return status;
}

/* ---- copying them ---- */

struct copy {
    struct cli_session *s;
    struct cli_other_cluster *other;
    size_t copied;
    int status;   /* the last error */
    bool is_over; /* the other versions would fail in the same way */
};

static void note(struct copy *c, int status)
{
    bool ends = status == CLI_UNREACHABLE || status == CLI_INTERRUPTED;
    /* Report all other errors as CLI_FAILED. An exit status such as CLI_NOT_FOUND would
     * wrongly suggest that an app is missing. */
    c->status = ends ? status : status != CLI_DONE ? CLI_FAILED : c->status;
    c->is_over |= ends;
}

/* Read one version, and append its definition to the list. */
static int
read_version(const struct copy *copy, const char *id, const char *version, json_t *list)
{
    struct cli_session *s = copy->s;
    mu_auto_free char *encoded = cli_encode_app(id);
    mu_auto_free char *text = cli_encode(version);
    mu_auto_free char *path =
        mu_xasprintf("/v2/apps%s/versions/%s%s", encoded, text,
                     copy->other->is_marathon ? "" : "?embed=app.muster");
    json_t *json;
    int status = cli_get(s, path, &json);
    if (status != CLI_DONE) {
        return status;
    }
    /* cli_collection_read() removes the app's state and the older forms of members. It
     * also removes the member `version`. store() needs that member, so it is added again
     * below. */
    struct cli_collection c;
    struct mu_error err;
    if (cli_collection_read(json, &c, &err) < 0 || json_array_size(c.apps) != 1) {
        cli_error(s, "%s: version %s is not an app", id, version);
        status = CLI_FAILED;
    } else {
        json_t *app = json_array_get(c.apps, 0);
        (void)json_object_set_new(app, "version", json_string(version));
        (void)json_array_append(list, app);
    }
    cli_collection_release(&c);
    json_decref(json);
    return status;
}

/* Print the versions that the master refuses, and remove them from the list. Returns
 * their number. */
static size_t drop_refused(struct cli_session *s, const struct cli_reply *r, json_t *list)
{
    json_t *refused = json_array();
    size_t count =
        cli_take_refused(list, "/(", json_object_get(r->json, "details"), refused);
    size_t i;
    json_t *one;
    json_array_foreach (refused, i, one) {
        cli_error(s, "%s: version %s is not copied: %s", cli_text(one, "id"),
                  cli_text(one, "version"), cli_text(one, "reason"));
    }
    json_decref(refused);
    return count;
}

/* Ask the master to store the definitions that `list` contains. Returns true if some of
 * them were refused and the rest must be sent again. */
static bool store(struct copy *c, const char *id, json_t *list)
{
    mu_auto_free char *encoded = cli_encode_app(id);
    mu_auto_free char *path = mu_xasprintf("/v2/apps%s/versions", encoded);
    struct cli_reply r;
    bool is_partial = false;
    int status = cli_ask(c->s, "POST", path, list, &r);
    if (status != CLI_DONE) {
        note(c, status);
    } else if (cli_reply_is_good(&r)) {
        c->copied += json_array_size(json_object_get(r.json, "versions"));
    } else if (drop_refused(c->s, &r, list) > 0) {
        note(c, CLI_FAILED);
        is_partial = json_array_size(list) > 0;
    } else {
        cli_error(c->s, "%s: its older versions are not copied.", id);
        note(c, cli_reply_explain(c->s, &r));
    }
    cli_reply_release(&r);
    return is_partial;
}

static void copy_app(struct copy *c, const char *id, const json_t *versions)
{
    json_t *list = json_array();
    size_t i;
    json_t *version;
    cli_other_switch(c->s, c->other);
    json_array_foreach (versions, i, version) {
        if (!c->is_over) {
            note(c, read_version(c, id, json_string_value(version), list));
        }
    }
    cli_other_switch(c->s, c->other);
    /* Each iteration removes a version or ends the loop. */
    while (json_array_size(list) > 0 && store(c, id, list)) {
    }
    json_decref(list);
}

int cli_old_versions_copy(struct cli_session *s,
                          struct cli_other_cluster *other,
                          const json_t *versions)
{
    struct copy c = {.s = s, .other = other, .status = CLI_DONE};
    const char *id;
    json_t *times;
    json_object_foreach ((json_t *)(uintptr_t)versions, id, times) {
        if (!c.is_over) {
            copy_app(&c, id, times);
        }
    }
    if (c.copied > 0 && !s->wants_json) {
        cli_say(s, "%zu older version%s copied.", c.copied,
                c.copied == 1 ? " is" : "s are");
    }
    return c.status;
}
