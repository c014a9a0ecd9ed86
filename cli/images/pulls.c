/* See pulls.h. */
#include "cli/images/pulls.h"

#include <string.h>

#include "cli/commands/progress.h"
#include "cli/connection/addresses.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/session.h"
#include "containers/images/repo_digests.h"

static int look_at_pulls(void *arg)
{
    struct cli_pulls *p = arg;
    int result = CLI_DONE;
    for (size_t i = 0; i < p->all.count; i++) {
        struct cli_pull *q = &p->all.v[i];
        if (q->is_answered) {
            continue;
        }
        json_auto_t *body =
            json_pack("{sssssbsbsi}", "app", q->app, "image", q->image, "pull", true,
                      "fresh", q->must_pull, "host", q->host);
        cli_reply_release(&q->reply);
        int status = cli_ask(p->line.s, "POST", "/muster/image-facts", body, &q->reply);
        if (status != CLI_DONE) {
            return status;
        }
        q->host += q->reply.status == 501; /* it has no engine */
        q->is_answered = q->reply.status != 202 && q->reply.status != 501;
        if (!q->is_answered && result == CLI_DONE) {
            cli_status_line_show(&p->line, cli_text(q->reply.json, "message"));
        }
        result = q->is_answered ? result : CLI_LOOK_AGAIN;
    }
    return result;
}

/* Returns false after an error, and true also after a warning. */
static bool judge_pull(struct cli_session *s, const struct cli_pull *q)
{
    if (q->reply.status == 200 || q->is_quiet) {
        return true;
    }
    (q->may_fail ? cli_hint : cli_error)(s, "%s%s of '%s' is not pulled. %s",
                                         q->may_fail ? "Warning: " : "", q->image,
                                         q->service, cli_text(q->reply.json, "message"));
    return q->may_fail;
}

/* One image can have several digests, for example after a push for another architecture.
 * The current one wins, so that the same image restarts nothing. */
static const char *find_pulled_digest(const struct cli_pull *q)
{
    size_t i;
    const json_t *name;
    const char *found = NULL;
    json_array_foreach (json_object_get(q->reply.json, "digests"), i, name) {
        const char *digest = plug_repo_digest(json_string_value(name), q->image);
        if (digest != NULL && (found == NULL || strcmp(digest, q->current) == 0)) {
            found = digest;
        }
    }
    return found;
}

int cli_pulls_run(struct cli_session *s, struct cli_pulls *p)
{
    cli_status_line_begin(&p->line, s, NULL);
    int status = cli_wait(&p->line, look_at_pulls, p);
    cli_status_line_clear(&p->line);
    cli_status_line_release(&p->line);
    if (status != CLI_DONE) {
        return status;
    }
    for (size_t i = 0; i < p->all.count; i++) {
        struct cli_pull *q = &p->all.v[i];
        if (!judge_pull(s, q)) {
            status = CLI_FAILED;
        } else if (q->must_pull && strchr(q->image, '@') == NULL) {
            q->digest = find_pulled_digest(q);
        }
    }
    return status;
}

void cli_pulls_release(struct cli_pulls *p)
{
    for (size_t i = 0; i < p->all.count; i++) {
        cli_reply_release(&p->all.v[i].reply);
    }
    MU_VEC_RELEASE(&p->all);
}

void cli_pulls_warn_of_credentials(struct cli_session *s, const char *app)
{
    cli_hint(s,
             "Warning: Only a release can use the 'pullConfig' of %s. For a newer "
             "image: muster app restart %s",
             app, app + 1);
}

json_t *cli_pulls_current_images(struct cli_session *s, const char *app)
{
    mu_auto_free char *encoded = cli_encode_app(app);
    mu_auto_free char *path = mu_xasprintf("/muster/versions%s", encoded);
    json_auto_t *response = cli_peek_json(s, path);
    const json_t *newest = json_array_get(json_object_get(response, "versions"), 0);
    return json_incref(json_object_get(newest, "images"));
}

void cli_pulls_report_changes(struct cli_session *s,
                              const char *app,
                              const json_t *before)
{
    size_t i;
    const json_t *image;
    json_auto_t *after = before != NULL ? cli_pulls_current_images(s, app) : NULL;
    json_array_foreach (after, i, image) {
        const char *name = cli_text(image, "image"), *digest = cli_text(image, "digest");
        const char *old = cli_text(json_array_get(before, i), "digest");
        if (old[0] == '\0') {
            continue;
        }
        if (json_is_true(json_object_get(image, "pending"))) {
            cli_hint(s, "%s gets another image if the tag of %s has moved.", app, name);
        } else if (digest[0] != '\0' && strcmp(old, digest) != 0) {
            cli_hint(s, "The image of %s has changed: %s moved from %.19s to %.19s.", app,
                     name, old, digest);
        }
    }
}

int cli_pulls_check_current(struct cli_session *s,
                            const char *app,
                            const char *image,
                            const char *digest)
{
    json_auto_t *images = cli_pulls_current_images(s, app);
    const json_t *current = cli_find(images, "image", image);
    if (json_object_get(current, "digest") == NULL || cli_is(current, "digest", digest)) {
        return CLI_DONE;
    }
    cli_error(s,
              "%s has a newer image, but a leader without the extension projects cannot "
              "deploy it "
              "this way. Use: muster app restart %s",
              image, app + 1);
    return CLI_FAILED;
}

const char *cli_pulls_override(const struct cli_session *s)
{
    const char *flag = cli_value(&s->args, VERB_PULL);
    return flag != NULL && strcmp(flag, "policy") != 0 ? flag : NULL;
}
