/* See source.h. The results of jansson's setters are ignored. They fail for a text that
 * is not UTF-8, and the translation refuses that. */
#include "cli/translate/source.h"

#include <string.h>

#include "base/alloc.h"
#include "base/parse.h"
#include "cli/translate/keys.h"
#include "kit/texts.h"

struct source_listing {
    struct cmp_run *r;
    json_t *out;
};

static bool is_in_source(const struct cmp_key *row)
{
    /* The leader takes these changes from the definitions, or they have no effect of
     * their own. */
    static const char *const others[] = {
        "image",    "build",      "volumes",    "volumes_from",    "secrets",
        "configs",  "env_file",   "label_file", "extends",         "profiles",
        "pre_stop", "post_start", "pre_start",  "deploy.replicas", "scale"};
    if (row == NULL || (row->effect != CMP_TAKEN && row->effect != CMP_PARAMETER)) {
        return false;
    }
    bool is_free_text = row->form == CMP_PAIRS || row->form == CMP_WORDS ||
                        row->form == CMP_TEST || row->form == CMP_ANY;
    return !is_free_text &&
           !(cmp_begins(row->path, CMP_SERVICE) &&
             plug_is_among(row->path + strlen(CMP_SERVICE), others, MU_COUNT_OF(others)));
}

static json_t *source_scalar(const struct cmp_key *row, const char *text)
{
    enum { MEBIBYTE = 1024 * 1024 };
    double number = 0;
    if (row->form == CMP_FLAG) {
        return json_boolean(text[0] == 't');
    }
    if (row->form == CMP_TEXT || row->form == CMP_TEXTS ||
        mu_parse_double(text, &number, NULL) < 0) {
        return json_string(text);
    }
    if (row->form == CMP_DURATION) {
        return json_sprintf("%.12gs", number / 1000);
    }
    if (row->form == CMP_BYTES && number >= MEBIBYTE) {
        return json_sprintf("%.12gM", number / MEBIBYTE);
    }
    return cmp_json_number(number);
}

static json_t *source_port(const struct cmp_node *port)
{
    const char *address = cmp_text(port, "host_ip", ""),
               *published = cmp_text(port, "published", ""),
               *application = cmp_text(port, "app_protocol", "");
    return json_sprintf("%s%s%s%s%s%s%s%s%s", address, address[0] != '\0' ? ":" : "",
                        published, address[0] != '\0' || published[0] != '\0' ? ":" : "",
                        cmp_text(port, "target", ""),
                        cmp_is(port, "protocol", "udp") ? "/udp" : "",
                        application[0] != '\0' ? " " : "", application,
                        cmp_is(port, "mode", "host") ? " (mode: host)" : "");
}

/* A map of names becomes the list of these names. */
static json_t *
source_list(struct cmp_run *r, const struct cmp_key *row, const struct cmp_node *n)
{
    json_t *list = json_array();
    struct cmp_node *copy = cmp_copy(r, n);
    if (row->form == CMP_NAMED || row->form == CMP_HOSTS) {
        cmp_sort(copy, "");
    }
    CMP_EACH(entry, copy)
    {
        if (row->form == CMP_NAMED) {
            json_array_append_new(list, json_string(entry->key));
        } else if (strcmp(row->path, CMP_SERVICE "ports") == 0) {
            json_array_append_new(list, source_port(entry));
        } else if (row->form == CMP_ENTRIES) {
            json_array_append_new(list, cmp_json_merge(NULL, entry));
        } else {
            json_array_append_new(list, json_string(entry->text));
        }
    }
    return list;
}

/* `prefix` is empty, or ends with a dot. */
/* NOLINTNEXTLINE(misc-no-recursion): the table of the keys limits the depth */
static void list_source_keys(const struct source_listing *l,
                             const char *prefix,
                             const struct cmp_key *parent,
                             const struct cmp_node *map)
{
    CMP_EACH(n, map)
    {
        const struct cmp_key *row = cmp_key_find(parent, n->key);
        if (!is_in_source(row) || n->kind == CLI_NODE_NULL) {
            continue;
        }
        const char *key = mu_arena_printf(&l->r->arena, "%s%s", prefix, n->key);
        if (row->form != CMP_MAP) {
            json_object_set_new(l->out, key,
                                n->kind == CLI_NODE_SCALAR ? source_scalar(row, n->text)
                                                           : source_list(l->r, row, n));
        }
        if (n->kind == CLI_NODE_MAP) {
            list_source_keys(l, mu_arena_printf(&l->r->arena, "%s.", key), row, n);
        }
    }
}

/* A null stands for a field of `x-muster` whose value only the definition has. */
/* NOLINTNEXTLINE(misc-no-recursion): the reader limits the depth */
static void
list_own_fields(const struct source_listing *l, const char *key, const struct cmp_node *n)
{
    if (strcmp(key, "x-muster.schedule") == 0 || strcmp(key, "x-muster.mounts") == 0) {
        json_object_set_new(l->out, key, cmp_json_merge(NULL, n));
    } else if (strcmp(key, "x-muster.expose") == 0) {
        /* A domain can have a password and headers. */
        CMP_EACH(entry, n)
        {
            if (entry->kind == CLI_NODE_MAP && cmp_member(entry, "host") == NULL) {
                cmp_json_add(l->out, key, cmp_json_merge(NULL, entry));
            }
        }
    } else if (n->kind == CLI_NODE_MAP || strstr(key, ".docker.parameters") != NULL) {
        CMP_EACH(child, n)
        {
            const char *name =
                child->key != NULL ? child->key : cmp_text(child, "key", "");
            const char *below = mu_arena_printf(&l->r->arena, "%s.%s", key, name);
            if (child->key != NULL) {
                list_own_fields(l, below, child);
            } else {
                json_object_set_new(l->out, below, json_null());
            }
        }
    } else {
        json_object_set_new(l->out, key, json_null());
    }
}

static void list_joined_networks(const struct source_listing *l,
                                 const struct cmp_node *root,
                                 const struct cmp_node *service)
{
    const struct cmp_node *joined = cmp_get(service, "networks");
    const struct cmp_key *row = cmp_key_find(cmp_key_find(NULL, "networks"), "*");
    CMP_EACH(network, cmp_get(root, "networks"))
    {
        if (cmp_first(joined) != NULL ? cmp_member(joined, network->key) != NULL
                                      : strcmp(network->key, "default") == 0) {
            list_source_keys(l,
                             mu_arena_printf(&l->r->arena, "networks.%s.", network->key),
                             row, network);
        }
    }
}

json_t *cmp_sources_create(const struct cmp_apps *all)
{
    const struct cmp_key *row = cmp_key_find(cmp_key_find(NULL, "services"), "*");
    json_t *sources = json_object();
    CMP_EACH(service, cmp_get(all->root, "services"))
    {
        const struct source_listing l = {all->r, json_object()};
        const struct cmp_node *own = cmp_get(service, "x-muster");
        list_source_keys(&l, "", row, service);
        list_joined_networks(&l, all->root, service);
        if (own != NULL) {
            list_own_fields(&l, "x-muster", own);
        }
        json_object_set_new(sources, service->key, l.out);
    }
    return sources;
}

void cmp_sources_write(const struct cmp_apps *all, const json_t *sources)
{
    /* A leader of 0.6.0 refuses the field. */
    if (all->cluster->is_leader_older) {
        return;
    }
    for (const struct cmp_app *a = all->v; a < all->v + all->count; a++) {
        const json_t *task = a->is_job ? json_object_get(a->json, "run") : a->json;
        if (a->original == NULL) { /* a one-off container has no later version */
            json_object_set(json_object_get(task, "compose"), "source",
                            json_object_get(sources, a->service->key));
        }
    }
}
