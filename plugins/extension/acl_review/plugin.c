/* The extension `acl_review` finds rules of --acls that are valid, but cannot mean what
 * their author meant. A rule that forbids "prod/%" forbids nothing, because ids begin
 * with a slash. Such a rule gets a warning and no error, so that a file that has worked
 * keeps working. No I/O. */
#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include <jansson.h>

#include <muster/acl_review.h>
#include <muster/kind/extension.h>

#include "base/alloc.h"
#include "base/nearest.h"
#include "credentials/json_place.h"

enum { ACL_REVIEW_WARNINGS_MAX = 50 };

struct reader {
    const struct mu_acl_review *review;
    struct mu_acl_action action;
    struct json_place place; /* of the rule */
    json_t *told;            /* its keys are the principals that have had a warning */
    size_t warnings;
};

__attribute__((format(printf, 2, 3))) static void
warn(struct reader *r, const char *format, ...)
{
    char advice[600];
    size_t line = 0;
    size_t column = 0;
    if (r->warnings++ >= ACL_REVIEW_WARNINGS_MAX) {
        return;
    }
    va_list args;
    va_start(args, format);
    (void)vsnprintf(advice, sizeof(advice), format, args);
    va_end(args);
    json_place_find(r->review->text, &r->place, &line, &column);
    r->review->warn(r->review->arg, line, r->action.key, advice);
}

/* Copy the name without the blanks at its ends. Text that was pasted from a web page may
 * have no-break spaces there. */
static char *trimmed(const char *name)
{
    static const char no_break[] = "\xc2\xa0";
    while (isspace((unsigned char)*name) || strncmp(name, no_break, 2) == 0) {
        name += *name == no_break[0] ? 2 : 1;
    }
    size_t len = strlen(name);
    while (len > 0) {
        if (isspace((unsigned char)name[len - 1])) {
            len--;
        } else if (len >= 2 && memcmp(name + len - 2, no_break, 2) == 0) {
            len -= 2;
        } else {
            break;
        }
    }
    return mu_xstrndup(name, len);
}

/* ---- principals ---- */

/* Frameworks are the only or the usual principals of these actions. */
static bool is_for_frameworks(const struct mu_acl_action *a)
{
    return strcmp(a->key, "register_frameworks") == 0 ||
           strcmp(a->key, "run_tasks") == 0 || strcmp(a->key, "use_secrets") == 0 ||
           strstr(a->key, "reserve_") != NULL ||
           (strstr(a->key, "_volumes") != NULL &&
            strcmp(a->key, "restore_volumes") != 0) ||
           strstr(a->key, "_disks") != NULL;
}

static void review_principal(struct reader *r, const char *name)
{
    const struct mu_acl_review *v = r->review;
    mu_auto_free char *bare = trimmed(name);
    const char *meant = strcmp(bare, name) != 0 ? bare : NULL;
    for (size_t i = 0; i < v->name_count; i++) {
        if (strcmp(v->names[i], name) == 0) {
            return;
        }
        mu_auto_free char *known = trimmed(v->names[i]);
        meant = strcasecmp(known, bare) == 0 ? v->names[i] : meant;
    }
    bool has_all =
        v->has_all_people && (v->has_all_frameworks || !is_for_frameworks(&r->action));
    if ((meant == NULL && !has_all) || json_object_get(r->told, name) != NULL) {
        return;
    }
    (void)json_object_set_new(r->told, name, json_true());
    meant = meant != NULL || r->warnings >= ACL_REVIEW_WARNINGS_MAX
                ? meant
                : nearest_name(bare, v->names, v->name_count);
    if (meant != NULL) {
        warn(r, "Nobody signs in as '%.100s'. If you mean '%.100s', write that.", name,
             meant);
    } else {
        warn(r,
             "Nobody signs in as '%.100s'. Add the name to the credentials, or take it "
             "out of the rules.",
             name);
    }
}

/* ---- objects ---- */

/* Return the path as a rule must spell it. The id of an app begins with a slash and has
 * no capital letters. Roles begin without a slash, and secrets need none. */
static char *proper_path(const char *bare, bool is_app)
{
    char *path = mu_xcalloc(strlen(bare) + 4, 1);
    size_t len = strlen(bare);
    while (len > 0 && (bare[len - 1] == '*' || bare[len - 1] == '%')) {
        len--;
    }
    bool is_below = bare[len] != '\0' || (len > 1 && bare[len - 1] == '/');
    char *end = path;
    for (const char *at = bare; at < bare + len; at++) {
        size_t part = strcspn(at, "/");
        part = at + part > bare + len ? (size_t)(bare + len - at) : part;
        if (part > 1 || (part == 1 && *at != '.')) {
            *end++ = '/';
            for (size_t i = 0; i < part; i++) {
                bool is_capital = is_app && at[i] >= 'A' && at[i] <= 'Z';
                *end++ = (char)(is_capital ? at[i] - 'A' + 'a' : at[i]);
            }
        }
        at += part;
    }
    if (is_below || end == path) {
        memcpy(end, "/%", is_below ? 2 : 1);
    }
    if (!is_app) {
        memmove(path, path + 1, strlen(path));
    }
    return path;
}

/* Return whether the path has characters that no such object has. */
static bool is_impossible(const char *path, bool is_app)
{
    size_t len = strlen(path);
    len -= len >= 2 && strcmp(path + len - 2, "/%") == 0 ? 2 : 0;
    return is_app ? strspn(path, "abcdefghijklmnopqrstuvwxyz0123456789.-/") < len
                  : len == 0 || strcspn(path, "*%") < len;
}

static void review_object(struct reader *r, const char *name)
{
    const char *kind = r->action.object;
    bool is_app = strcmp(kind, "apps") == 0;
    bool is_path = r->action.has_paths;
    mu_auto_free char *bare = trimmed(name);
    mu_auto_free char *proper = is_path ? proper_path(bare, is_app) : NULL;
    bool has_spare_slash = strcmp(kind, "secrets") == 0 && name[0] == '/';
    if (is_path && is_impossible(proper, is_app)) {
        warn(r,
             "'%.200s' matches no %s. Write a whole name, or %sa/%% for everything below "
             "%sa. There are no other wildcards.%s",
             name, kind, is_app ? "/" : "", is_app ? "/" : "",
             is_app ? " Ids have only small letters, digits, dots and hyphens." : "");
    } else if (strcmp(is_path ? proper : bare, name + has_spare_slash) != 0) {
        warn(r, "'%.200s' matches no %s. Write '%.200s'.", name, kind,
             is_path ? proper : bare);
    }
}

/* ---- rules ---- */

static bool is_list(const json_t *set)
{
    const char *type = json_string_value(json_object_get(set, "type"));
    return type == NULL || strcmp(type, "SOME") == 0;
}

static void review_set(struct reader *r, const json_t *rule, const char *key)
{
    const json_t *set = json_object_get(rule, key);
    const json_t *values = json_object_get(set, "values");
    if (is_list(set) == (json_array_size(values) == 0)) {
        warn(r,
             is_list(set) ? "The list of '%s' is empty, so the rule never matches. Add "
                            "names, or write the type NONE to forbid."
                          : "The values of '%s' are ignored, because its type is ANY or "
                            "NONE. Take out the type or the values.",
             key);
        return;
    }
    for (size_t i = 0; i < json_array_size(values); i++) {
        const char *name = json_string_value(json_array_get(values, i));
        bool is_star = strcmp(name, "*") == 0;
        if (is_star && strcmp(key, "roles") == 0) {
            continue; /* the default role */
        }
        if (is_star || strcmp(name, "%") == 0 || strcmp(name, "ANY") == 0 ||
            strcmp(name, "NONE") == 0) {
            warn(r,
                 "In the values of '%s', '%s' is only a name. Write the type %s instead "
                 "of the values.",
                 key, name, name[0] == 'N' ? "NONE" : "ANY");
        } else if (strcmp(key, "principals") == 0) {
            review_principal(r, name);
        } else {
            review_object(r, name);
        }
    }
}

static void review_rules(struct reader *r, const json_t *rules)
{
    bool is_decided = false;
    for (size_t i = 0; i < json_array_size(rules); i++) {
        const json_t *rule = json_array_get(rules, i);
        r->place.index[1] = i;
        if (is_decided) {
            warn(r, "An earlier rule matches everybody and everything, so this rule is "
                    "never used. Move it above that rule.");
        }
        review_set(r, rule, "principals");
        review_set(r, rule, r->action.object);
        is_decided = is_decided || (!is_list(json_object_get(rule, "principals")) &&
                                    !is_list(json_object_get(rule, r->action.object)));
    }
}

static void review_run(void *instance, const struct mu_acl_review *review)
{
    json_auto_t *root = json_loads(review->text, JSON_REJECT_DUPLICATES, NULL);
    struct reader r = {.review = review, .place = {.depth = 2}, .told = json_object()};
    const char *key;
    json_t *rules;
    (void)instance;
    json_object_foreach (root, key, rules) {
        if (review->find_action(key, &r.action)) {
            review_rules(&r, rules);
        }
        r.place.index[0]++;
    }
    json_decref(r.told);
}

/* ---- life: the instance holds only the host ---- */

static int review_create(const struct mu_host *host,
                         const struct mu_flags *values,
                         void **out_instance,
                         struct mu_error *err)
{
    (void)values;
    (void)err;
    *out_instance = mu_xmemdup(&host, sizeof(void *));
    return 0;
}

static void review_attach(void *instance, uint32_t roles, const struct mu_core *core)
{
    (void)instance;
    (void)roles;
    (void)core;
}

static int review_start(void *instance, struct mu_error *err)
{
    (void)instance;
    (void)err;
    return 0;
}

static void review_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    const struct mu_host *host = *(const struct mu_host **)instance;
    (void)host->timer_start(host, 0, stopped_cb, arg);
}

static const struct mu_acl_review_interface review_table = {
    .struct_size = sizeof(review_table), .run = review_run};
static const struct mu_interface review_offers[] = {{"acl_review", &review_table}, {0}};
static const struct mu_api_ops review_ops = {.struct_size = sizeof(review_ops),
                                             .attach = review_attach};

MU_PLUGIN_DEFINE(extension_acl_review) = {
    MU_PLUGIN_HEAD,
    .kind = MU_KIND_EXTENSION,
    .name = "acl_review",
    .version = MU_PLUGIN_VERSION,
    .summary = "warns about misleading rules in --acls",
    .ops = &review_ops,
    .create = review_create,
    .start = review_start,
    .stop = review_stop,
    .destroy = free,
    .interfaces = review_offers,
    .roles = MU_ROLE_MASTER | MU_ROLE_SCHEDULER | MU_ROLE_AGENT,
};
