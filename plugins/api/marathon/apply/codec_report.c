/* See codec_report.h. */
#include "apply/codec_report.h"

#include <jansson.h>

#include <muster/json_writer.h>

#include "apply/hiding.h"
#include "apply/lines.h"
#include "common/alloc.h"
#include "common/app_secrets.h"
#include "common/json_members.h"
#include "common/list.h"
#include "definitions/changes/codec_differences.h"
#include "definitions/json/members.h"

/* The steps that all line diffs of a request may take. They need some milliseconds. */
#define LINES_BUDGET ((size_t)4 * 1000 * 1000)

/* Of longer texts, only the size is shown. The second limit is for all line diffs of a
 * request together, because the search for passwords blocks the leader. */
enum { SHOWN_VALUE_BYTES = 16 * 1024, COMPARED_BYTES = 2 * 1024 * 1024 };

struct report {
    struct mu_jw w;
    const struct plug_viewer *v;
    const struct mrt_item *item;
    char *failed_in; /* the running deployment in which the item has failed; NULL: none */
    size_t budget, compared_bytes;
};

/* ---- members ---- */

/* Do the keys below this member belong to the user, and so say what their values are? */
static bool is_map_name(const char *name, size_t len)
{
    static const char *const maps[] = {"env", "environment", "labels", "options"};
    bool is = false;
    for (size_t i = 0; i < PLUG_COUNT_OF(maps); i++) {
        is = is || (strlen(maps[i]) == len && strncmp(name, maps[i], len) == 0);
    }
    return is;
}

/* Does the path lead to an entry of such a map with a secret name, or into a file with
 * such a name? "env.PASSWORD.secret" leads to the name of a secret, and not its value. */
static bool is_secret_member(const char *member)
{
    const char *end = strrchr(member, '.');
    if (strncmp(member, "files.", 6) == 0) {
        return strcmp(end, ".text") == 0 &&
               mrt_name_is_secret(member, (size_t)(end - member));
    }
    for (const char *s = member; end != NULL && s < end; s += strcspn(s, ".") + 1) {
        size_t len = strcspn(s, ".");
        if (is_map_name(s, len)) {
            bool is_reference =
                strcmp(end, ".secret") == 0 && end != s + len && s[0] == 'e';
            return !is_reference && mrt_name_is_secret(s + len, strlen(s + len));
        }
    }
    return false;
}

/* NOLINTNEXTLINE(misc-no-recursion): the reader of definitions limits their depth */
static json_t *hidden_copy(const char *member, json_t *v)
{
    const char *key;
    size_t i;
    json_t *inner, *copy;
    if (json_is_string(v)) {
        size_t len = json_string_length(v);
        char *text = len > SHOWN_VALUE_BYTES ? plug_format("(%zu bytes)", len)
                                             : mrt_text_hidden(json_string_value(v));
        copy = json_string_nocheck(
            is_secret_member(member) && text[0] != '\0' ? MRT_HIDDEN : text);
        free(text);
    } else if (json_is_array(v)) {
        copy = json_array();
        json_array_foreach (v, i, inner) {
            /* ["--password", "..."] */
            const char *last = i > 0 ? json_string_value(json_array_get(v, i - 1)) : NULL;
            bool is_value = last != NULL && last[0] == '-' &&
                            strpbrk(last, "= ") == NULL &&
                            mrt_name_is_secret(last, strlen(last));
            (void)json_array_append_new(copy, is_value ? json_string(MRT_HIDDEN)
                                                       : hidden_copy(member, inner));
        }
    } else if (json_is_object(v)) {
        copy = json_object();
        json_object_foreach (v, key, inner) {
            char *below = plug_format("%s.%s", member, key);
            (void)json_object_set_new(copy, key, hidden_copy(below, inner));
            free(below);
        }
    } else {
        copy = json_incref(v);
    }
    return copy;
}

static void write_value(struct mu_jw *w, const char *key, const char *member, json_t *v)
{
    json_t *copy = v != NULL ? hidden_copy(member, v) : NULL;
    char *text =
        copy != NULL
            ? json_dumps(copy, JSON_COMPACT | JSON_ENCODE_ANY | JSON_REAL_PRECISION(15))
            : NULL;
    if (text != NULL) {
        mu_jw_key(w, key);
        mu_jw_raw(w, text, strlen(text));
    }
    free(text);
    json_decref(copy);
}

static void write_size(struct mu_jw *w, const char *key, const char *base64)
{
    size_t digits = strcspn(base64, "=");
    char *text = plug_format("(%zu bytes)", digits * 3 / 4);
    plug_kv_optional(w, key, digits > 0 ? text : NULL);
    free(text);
}

static void write_change(void *arg, const char *member, json_t *before, json_t *after)
{
    struct report *r = arg;
    const char *old = json_is_string(before) ? json_string_value(before) : "";
    const char *new = json_is_string(after) ? json_string_value(after) : "";
    const char *end = strncmp(member, "files.", 6) == 0 ? strrchr(member, '.') : "";
    bool has_lines = strcmp(end, ".text") == 0 || strchr(old, '\n') != NULL ||
                     strchr(new, '\n') != NULL;
    size_t compared_bytes = r->compared_bytes + strlen(old) + strlen(new);
    has_lines = has_lines && compared_bytes <= COMPARED_BYTES;
    bool is_new = r->item->stored == NULL;
    if (is_new && after == NULL) {
        return;
    }
    mu_jw_object_begin(&r->w);
    mu_jw_kv_string(&r->w, "member", member);
    if (strcmp(end, ".base64") == 0) {
        write_size(&r->w, "before", old);
        write_size(&r->w, "after", new);
    } else if (has_lines && !is_secret_member(member)) {
        struct mu_strings lines = {0};
        r->compared_bytes = compared_bytes;
        mrt_lines_compare(old, new, &r->budget, &lines);
        mrt_strings_write(&r->w, "lines", &lines);
        mu_strings_release(&lines);
    } else {
        write_value(&r->w, "before", member, is_new ? NULL : before);
        write_value(&r->w, "after", member, after);
    }
    mu_jw_object_end(&r->w);
}

/* A new app is compared with the defaults. */
static void write_changes(struct report *r)
{
    const struct mrt_item *item = r->item;
    struct mu_app *blank = mu_app_create();
    mu_text_set(&blank->id, item->id);
    json_t *before = item->stored != NULL         ? mrt_comparable_create(item->stored)
                     : item->settled->pod == NULL ? mrt_comparable_create(blank)
                                                  : json_pack("{s:s}", "id", item->id);
    json_t *after = mrt_comparable_create(item->settled);
    plug_kv_array(&r->w, "changes");
    mrt_differences_each(before, after, write_change, r);
    mu_jw_array_end(&r->w);
    json_decref(before);
    json_decref(after);
    mu_app_unref(blank);
}

/* ---- apps ---- */

static void write_replaced(void *arg, const void *row)
{
    struct report *r = arg;
    const struct mu_app_task_row *t = row;
    const struct mu_strings *ids = &r->item->replaced;
    if (bsearch(&t->id, ids->v, ids->count, sizeof(*ids->v), plug_compare_texts) !=
        NULL) {
        mu_jw_object_begin(&r->w);
        mu_jw_kv_string(&r->w, "id", t->id);
        mu_jw_kv_string(&r->w, "host", t->host);
        mu_jw_object_end(&r->w);
    }
}

/* Secrets that the app begins to use, and that the cluster does not store. They may be
 * files on the agents, so this is no error. */
static void write_unstored(struct report *r)
{
    struct mu_strings wanted = {0}, had = {0};
    plug_app_secrets(r->item->settled, PLUG_SECRETS_USED, &wanted);
    if (r->item->stored != NULL) {
        plug_app_secrets(r->item->stored, PLUG_SECRETS_USED, &had);
    }
    plug_kv_array(&r->w, "unstoredSecrets");
    for (size_t i = 0; i < wanted.count; i++) {
        if (mu_pairs_get(&r->item->settled->secret_versions, wanted.v[i]) == NULL &&
            !plug_secrets_have(&had, wanted.v[i])) {
            mu_jw_string(&r->w, wanted.v[i]);
        }
    }
    mu_jw_array_end(&r->w);
    mu_strings_release(&wanted);
    mu_strings_release(&had);
}

static void write_paused(void *arg, const void *row)
{
    struct report *r = arg;
    const struct mu_deployment_row *d = row;
    if (d->phase == MU_PHASE_PAUSED && strcmp(d->id, r->failed_in) == 0) {
        mu_jw_kv_string(&r->w, "release", "paused");
    }
}

static void write_state(void *arg, const void *row)
{
    struct report *r = arg;
    struct mu_jw *w = &r->w;
    const struct mu_app_row *a = row;
    mrt_time_write(w, "version", a->app->version_ms);
    if (a->deployment_count > 0) {
        mu_jw_kv_string(w, "deployment", a->deployments[0]);
        mu_text_set(&r->failed_in,
                    a->release == MU_RELEASE_FAILED ? a->deployments[0] : NULL);
    } else if (a->release == MU_RELEASE_FAILED) {
        mu_jw_kv_string(w, "release", "failed");
    } else if (a->release == MU_RELEASE_CANCELLED && a->running < a->app->instances) {
        mu_jw_kv_string(w, "release", "cancelled");
    }
}

static void write_item(struct report *r)
{
    static const char *const actions[] = {
        [MRT_STAYS] = "none",     [MRT_CREATED] = "create",
        [MRT_UPDATED] = "update", [MRT_REDEPLOYED] = "redeploy",
        [MRT_DELETED] = "delete", [MRT_UNLISTED] = "unlisted",
    };
    const struct mrt_item *item = r->item;
    const struct mu_app *app = item->settled != NULL ? item->settled : item->stored;
    bool is_pod = app->pod != NULL;
    mu_jw_object_begin(&r->w);
    mu_jw_kv_string(&r->w, "id", item->id);
    mu_jw_kv_string(&r->w, "kind", is_pod ? "pod" : "app");
    mu_jw_kv_string(&r->w, "action", actions[item->fate]);
    mu_jw_kv_int(&r->w, "instances", app->instances);
    if (app->disk_count > 0) {
        mu_jw_kv_bool(&r->w, "hasVolumes", true);
    }
    /* An app that does not exist has no row. */
    (void)plug_view(r->v, is_pod ? MU_Q_PODS : MU_Q_APPS, item->id, write_state, r);
    if (r->failed_in != NULL) {
        (void)plug_view(r->v, MU_Q_DEPLOYMENTS, r->failed_in, write_paused, r);
        mu_text_set(&r->failed_in, NULL);
    }
    if (item->settled != NULL && item->fate != MRT_STAYS) {
        write_changes(r);
        plug_kv_array(&r->w, "replaces");
        if (item->replaced.count > 0) {
            (void)plug_view(r->v, is_pod ? MU_Q_POD_INSTANCES : MU_Q_APP_TASKS, item->id,
                            write_replaced, r);
        }
        mu_jw_array_end(&r->w);
        plug_kv_optional(&r->w, "misfit", item->misfit);
        write_unstored(r);
    }
    mu_jw_object_end(&r->w);
}

static void
write_groups(struct mu_jw *w, const struct mu_strings *ids, const char *action)
{
    for (size_t i = 0; i < ids->count; i++) {
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "id", ids->v[i]);
        mu_jw_kv_string(w, "action", action);
        mu_jw_object_end(w);
    }
}

void mrt_report_write(const struct mrt_plan *p,
                      const struct plug_viewer *v,
                      const struct mu_command_result *result,
                      struct mu_buf *out)
{
    struct report r = {.v = v, .budget = LINES_BUDGET};
    mu_jw_init(&r.w, out);
    mu_jw_object_begin(&r.w);
    mu_jw_kv_bool(&r.w, "changed", mrt_plan_changes(p));
    mu_jw_kv_string(&r.w, "token", p->token);
    if (result != NULL) {
        mrt_time_write(&r.w, "version", result->version_ms);
        plug_kv_optional(&r.w, "deploymentId", result->deployment_id);
    }
    plug_kv_array(&r.w, "apps");
    for (size_t i = 0; i < p->item_count; i++) {
        r.item = &p->items[i];
        write_item(&r);
    }
    mu_jw_array_end(&r.w);
    plug_kv_array(&r.w, "groups");
    write_groups(&r.w, &p->new_groups, "create");
    write_groups(&r.w, &p->enforcing, "enforceRole");
    write_groups(&r.w, &p->lenient, "freeRole");
    mu_jw_array_end(&r.w);
    mu_jw_object_end(&r.w);
}

void mrt_faults_write(const struct mrt_batch *b, struct mu_buf *out)
{
    struct mu_jw w;
    mu_jw_init(&w, out);
    mu_jw_object_begin(&w);
    mu_jw_kv_string(&w, "message",
                    "The definitions are refused, and nothing is changed.");
    plug_kv_array(&w, "details");
    for (size_t i = 0; i < b->fault_count; i++) {
        char *text = mrt_text_hidden(b->faults[i].text); /* it may quote a URL */
        mu_jw_object_begin(&w);
        mu_jw_kv_string(&w, "path", b->faults[i].path);
        plug_kv_optional(&w, "otherPath", b->faults[i].other_path);
        plug_kv_array(&w, "errors");
        mu_jw_string(&w,
                     strstr(b->faults[i].text, "://") != NULL ? text : b->faults[i].text);
        mu_jw_array_end(&w);
        mu_jw_object_end(&w);
        free(text);
    }
    mu_jw_array_end(&w);
    mu_jw_object_end(&w);
}
