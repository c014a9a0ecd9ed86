/* See previews.h. */
#include "cli/projects/previews.h"

#include <string.h>

#include <muster/time.h>

#include "apps/applying/previews.h"
#include "base/alloc.h"
#include "cli/commands/progress.h"
#include "cli/connection/api.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/output/status_line.h"
#include "cli/session.h"
#include "cli/translate/reading/project.h"

static const char *const preview_features[CMP_PREVIEW_FEATURES] = {
    [CMP_PREVIEW_SCHEDULES] = "schedules", [CMP_PREVIEW_BACKUPS] = "backups",
    [CMP_PREVIEW_PORTS] = "ports",         [CMP_PREVIEW_VOLUMES] = "volumes",
    [CMP_PREVIEW_NETWORKS] = "networks",   [CMP_PREVIEW_LABELS] = "labels"};

char *cli_preview_expiry(const json_t *preview)
{
    const char *date = cli_text(preview, "expiresAt"), *time = strchr(date, 'T');
    return time != NULL ? mu_xasprintf("%.10s %.5s UTC", date, time + 1) : mu_xstrdup("");
}

/* `list` has commas between the names. Returns false at an unknown one. */
static bool keep_features(const char *list, struct cmp_preview *out)
{
    for (const char *at = list;; at++) {
        mu_auto_free char *name = mu_xstrndup(at, strcspn(at, ","));
        size_t i = 0;
        while (i < CMP_PREVIEW_FEATURES && strcmp(name, preview_features[i]) != 0) {
            i++;
        }
        if (i == CMP_PREVIEW_FEATURES) {
            return false;
        }
        out->keeps[i] = true;
        at += strlen(name);
        if (*at == '\0') {
            return true;
        }
    }
}

static int read_preview_options(struct cli_session *s, struct cmp_preview *out)
{
    const char *lifetime = cli_value(&s->args, CLI_PREVIEW_EXPIRES);
    uint64_t ms = 0;
    if (lifetime != NULL && (mu_duration_parse(lifetime, &ms, NULL) < 0 || ms < 1000 ||
                             ms / 1000 > PLUG_PREVIEW_SECONDS_MAX)) {
        cli_error(s, "--expires must be from 1s to 365d, not '%.60s'.", lifetime);
        return CLI_USAGE;
    }
    *out = (struct cmp_preview){.is_on = lifetime != NULL,
                                .lifetime_s = (unsigned)(ms / 1000)};
    for (size_t i = 0; i < s->args.values.count; i++) {
        const struct cli_option_value *given = &s->args.values.v[i];
        if (given->option == CLI_PREVIEW_KEEP &&
            (!out->is_on || !keep_features(given->text, out))) {
            cli_error(s, "--preview-keep needs --expires, and takes schedules, backups, "
                         "ports, volumes, networks and labels.");
            return CLI_USAGE;
        }
    }
    return CLI_DONE;
}

struct preview_question {
    struct cli_status_line line;
    const char *path;
    const json_t *body; /* NULL: only read the project */
    struct cli_reply *reply;
};

static int look_at_preview(void *arg)
{
    struct preview_question *q = arg;
    cli_reply_release(q->reply);
    int status =
        cli_ask(q->line.s, q->body != NULL ? "PUT" : "GET", q->path, q->body, q->reply);
    if (status == CLI_DONE && q->reply->status >= 502 && q->reply->status <= 504) {
        return CLI_LOOK_NO_ANSWER;
    }
    if (cli_is(q->reply->json, "state", "removing") &&
        cli_has(&q->line.s->args, CLI_PREVIEW_EXPIRES)) {
        cli_status_line_show(&q->line, "Waiting for the removal of the previous preview");
        return CLI_LOOK_AGAIN;
    }
    return status;
}

/* The caller releases `out` in any case. */
static int ask_about_preview(struct cli_session *s,
                             const char *id,
                             const json_t *body,
                             struct cli_reply *out)
{
    mu_auto_free char *path = mu_xasprintf("/muster/projects%s", id);
    struct preview_question q = {.path = path, .body = body, .reply = out};
    *out = (struct cli_reply){0};
    cli_status_line_begin(&q.line, s, "The change");
    int status = cli_wait(&q.line, look_at_preview, &q);
    cli_status_line_clear(&q.line);
    cli_status_line_release(&q.line);
    if (status != CLI_DONE && out->status != 0) {
        cli_error(s, "Stopped waiting for the project %s. Nothing is deployed. %s",
                  id + 1, cli_text(out->json, "message"));
    }
    return status;
}

/* Only `run` and `diff` work on a preview without --expires. Somebody who deploys without
 * it expects the data to stay. */
static int adopt_preview(struct cli_session *s,
                         const char *id,
                         const json_t *stored,
                         struct cmp_preview *out)
{
    bool is_run = s->wishes != NULL && s->wishes->one_off != NULL;
    if (s->mode == CLI_MODE_DEPLOY && !is_run) {
        mu_auto_free char *expiry = cli_preview_expiry(stored);
        cli_error(s, "%s is a preview that expires at %s. Add --expires to update it.",
                  id + 1, expiry);
        cli_hint(s, "A preview cannot become permanent. Choose another name, or remove "
                    "it first.");
        return CLI_CONFLICT;
    }
    out->is_on = true;
    size_t i;
    const json_t *name;
    json_array_foreach (json_object_get(stored, "keep"), i, name) {
        if (json_is_string(name)) {
            (void)keep_features(json_string_value(name),
                                out); /* a newer CLI may have more */
        }
    }
    return CLI_DONE;
}

int cli_preview_choose(struct cli_session *s, const char *id, struct cmp_preview *out)
{
    int status = read_preview_options(s, out);
    if (status != CLI_DONE) {
        return status;
    }
    struct cli_reply r = {0};
    if (out->is_on) {
        status = ask_about_preview(s, id, NULL, &r);
    } else {
        /* An ordinary deploy must work while the extension `projects` does not. */
        mu_auto_free char *path = mu_xasprintf("/muster/projects%s", id);
        status = cli_ask(s, "GET", path, NULL, &r);
        out->is_unknown = !cli_reply_is_good(&r);
    }
    const json_t *stored = json_object_get(r.json, "preview");
    size_t members = json_array_size(json_object_get(r.json, "apps")) +
                     json_array_size(json_object_get(r.json, "jobs"));
    if (stored != NULL && !out->is_on) {
        status = adopt_preview(s, id, stored, out);
    } else if (status == CLI_DONE && stored == NULL && out->is_on && members > 0) {
        cli_error(s,
                  "%s was not created with --expires, so it can never expire. Give the "
                  "preview its own name, such as pr/12.",
                  id + 1);
        status = CLI_CONFLICT;
    }
    cli_reply_release(&r);
    return status;
}

static json_t *create_preview_request(const struct cli_stack *stack)
{
    json_t *keep = json_array(), *domains = json_array();
    size_t i, k;
    for (i = 0; i < CMP_PREVIEW_FEATURES; i++) {
        if (stack->preview.keeps[i]) {
            (void)json_array_append_new(keep, json_string(preview_features[i]));
        }
    }
    const json_t *app, *entry;
    json_array_foreach (json_object_get(stack->group, "apps"), i, app) {
        json_array_foreach (json_object_get(app, "expose"), k, entry) {
            /* Both fields are optional. */
            (void)json_array_append(domains, json_object_get(entry, "host"));
            (void)json_array_extend(domains, json_object_get(entry, "redirectFrom"));
        }
    }
    return json_pack("{s:i, s:o, s:o}", "lifetimeSeconds", (int)stack->preview.lifetime_s,
                     "keep", keep, "domains", domains);
}

static int
report_renewal(struct cli_session *s, const char *id, const struct cli_reply *r)
{
    if (r->status == 405 || cli_reply_has_no_route(r)) {
        cli_error(s, "The leader does not support --expires. Upgrade the masters, and "
                     "load the extension projects.");
        return CLI_FAILED;
    }
    if (!cli_reply_is_good(r)) {
        return cli_reply_explain(s, r);
    }
    mu_auto_free char *expiry = cli_preview_expiry(r->json);
    cli_hint(s, "The preview %s and its data will be removed at %s.", id + 1, expiry);
    return CLI_DONE;
}

int cli_preview_renew(struct cli_session *s,
                      const struct cli_stack *stack,
                      bool *out_is_removing)
{
    *out_is_removing = false;
    if (stack->preview.lifetime_s == 0) {
        return CLI_DONE;
    }
    const char *id = cli_text(stack->group, "id");
    json_auto_t *request = create_preview_request(stack);
    struct cli_reply r;
    int status = ask_about_preview(s, id, request, &r);
    *out_is_removing = json_is_true(json_object_get(r.json, "busy"));
    if (status == CLI_DONE && !*out_is_removing) {
        status = report_renewal(s, id, &r);
    }
    cli_reply_release(&r);
    return status;
}
