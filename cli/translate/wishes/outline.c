/* See outline.h. */
#include "cli/translate/wishes/outline.h"

#include <string.h>

#include "base/alloc.h"
#include "base/parse.h"
#include "cli/translate/apps.h"
#include "cli/translate/keys.h"
#include "cli/translate/reading/references.h"
#include "cli/translate/values.h"
#include "kit/texts.h"

struct outlining {
    struct cmp_run *r;
    const char *folder; /* the project's, absolute and with a slash at its end */
};

static void put_doubling_dollars(struct mu_buf *out, const char *text, const char *end)
{
    for (; text < end; text++) {
        (void)mu_buf_append(out, "$", *text == '$');
        (void)mu_buf_putc(out, *text);
    }
}

/* The variables are filled in, and must not be so a second time. Stored ones remain. */
static json_t *text_without_variables(struct cmp_run *r, const char *text)
{
    if (r->keeps_variables) {
        return json_string(text);
    }
    MU_AUTO_BUF(out, CMP_MEMORY_MAX);
    struct plug_reference ref;
    for (; cmp_reference_find(r, text, &ref); text = ref.end) {
        put_doubling_dollars(&out, text, ref.start);
        (void)mu_buf_printf(&out, "${%s}", ref.name);
    }
    put_doubling_dollars(&out, text, text + strlen(text));
    return json_string(mu_buf_str(&out));
}

/* A relative path stays one, because an absolute one would mean a path of the host. */
static const char *seen_from_project(const struct outlining *o, const struct cmp_node *n)
{
    struct mu_arena *arena = &o->r->arena;
    const char *from = mu_arena_printf(arena, "%s/", cmp_absolute(o->r, n->folder));
    bool is_remote = n->text[0] != '.' && strchr(n->text, ':') != NULL;
    if (strchr("/~", n->text[0]) != NULL || strcmp(from, o->folder) == 0) {
        return n->text;
    }
    if (o->r->keeps_variables && n->text[0] == '$') {
        cmp_warn(o->r, n,
                 "If this value is a relative path, it begins in %s, which the output "
                 "does not say.",
                 from);
        return n->text;
    }
    if (is_remote) {
        return n->text;
    }
    size_t common = 0;
    for (size_t i = 0; from[i] != '\0' && from[i] == o->folder[i]; i++) {
        common = from[i] == '/' ? i + 1 : common;
    }
    const char *way = "./";
    for (const char *at = o->folder + common; *at != '\0'; at++) {
        way = *at == '/' ? mu_arena_printf(arena, "%s../", way) : way;
    }
    return mu_arena_printf(arena, "%s%s%s", way, from + common, n->text);
}

static json_t *outline_scalar(const struct outlining *o,
                              const struct cmp_key *row,
                              const struct cmp_node *parent,
                              const struct cmp_node *n)
{
    static const char *const paths[] = {CMP_SERVICE "build.context", "secrets.*.file",
                                        "configs.*.file", CMP_SERVICE "env_file.path",
                                        CMP_SERVICE "label_file"};
    double number = 0;
    bool is_number = mu_parse_double(n->text, &number, NULL) == 0;
    if (row == NULL || row->form == CMP_ANY) {
        struct plug_reference ref;
        return strchr(n->text, '$') != NULL || cmp_reference_find(o->r, n->text, &ref)
                   ? text_without_variables(o->r, n->text)
                   : cmp_json_merge(NULL, n);
    }
    if (row->form == CMP_FLAG && strchr(n->text, '$') == NULL) {
        return json_boolean(n->text[0] == 't');
    }
    if (is_number && (row->form == CMP_WHOLE || row->form == CMP_NUMBER)) {
        return cmp_json_number(number);
    }
    /* Docker Compose takes the other modes as octal texts, but this one only as a number.
     */
    unsigned mode;
    if (strcmp(row->path, CMP_SERVICE "volumes.tmpfs.mode") == 0 &&
        cmp_parse_mode(n->text, true, &mode)) {
        return json_integer(mode);
    }
    if (is_number && row->form == CMP_DURATION) {
        return json_sprintf("%.12gs", number / 1000);
    }
    bool is_path = plug_is_among(row->path, paths, MU_COUNT_OF(paths)) ||
                   (strcmp(row->path, CMP_SERVICE "volumes.source") == 0 &&
                    cmp_is(parent, "type", "bind"));
    /* Only a mount with a variable still has the short form. */
    is_path |=
        strcmp(row->path, CMP_SERVICE "volumes") == 0 && strchr(".$", n->text[0]) != NULL;
    return text_without_variables(o->r, is_path ? seen_from_project(o, n) : n->text);
}

/* The pairs of these files are in `environment` and `labels`. */
static bool
is_resolved(const struct cmp_run *r, const struct cmp_key *row, const struct cmp_node *n)
{
    static const char *const files[] = {CMP_SERVICE "env_file", CMP_SERVICE "label_file"};
    static const char *const paths[] = {"version", "name"};
    return row != NULL &&
           (plug_is_among(row->path, paths, MU_COUNT_OF(paths)) ||
            (!r->keeps_variables &&
             plug_is_among(row->path, files, MU_COUNT_OF(files))) ||
            (row->form == CMP_PAIRS && n->kind == CLI_NODE_MAP && n->count == 0));
}

/* No key of a map is interpolated, so a list with a variable in a key stays a list.
 * Returns NULL for any other map. */
static json_t *outline_as_list(const struct cmp_node *map)
{
    bool has_variable = false;
    json_auto_t *list = json_array();
    CMP_EACH(pair, map)
    {
        if (pair->count > 0) {
            return NULL;
        }
        has_variable |= strchr(pair->key, '$') != NULL;
        (void)json_array_append_new(
            list, json_sprintf("%s%s%s", pair->key,
                               pair->kind == CLI_NODE_SCALAR ? "=" : "", pair->text));
    }
    return has_variable ? json_incref(list) : NULL;
}

/* `row` is NULL at the top, where `parent` is NULL too, and in an extension. */
/* NOLINTNEXTLINE(misc-no-recursion): the reader limits the depth */
static json_t *outline_node(const struct outlining *o,
                            const struct cmp_key *row,
                            const struct cmp_node *parent,
                            const struct cmp_node *n)
{
    if (n->kind <= CLI_NODE_SCALAR) {
        return n->kind == CLI_NODE_NULL ? json_null() : outline_scalar(o, row, parent, n);
    }
    bool may_be_list = o->r->keeps_variables && n->kind == CLI_NODE_MAP && row != NULL &&
                       (row->form == CMP_PAIRS || row->form == CMP_NAMED);
    json_t *out = may_be_list ? outline_as_list(n) : NULL;
    if (out != NULL) {
        return out;
    }
    out = n->kind == CLI_NODE_MAP ? json_object() : json_array();
    bool has_rows =
        row != NULL ? row->form != CMP_PAIRS && row->form != CMP_ANY : parent == NULL;
    CMP_EACH(child, n)
    {
        if (n->kind != CLI_NODE_MAP) {
            (void)json_array_append_new(out, outline_node(o, row, n, child));
            continue;
        }
        const struct cmp_key *below = has_rows ? cmp_key_find(row, child->key) : row;
        bool is_internal = has_rows && below == NULL && !cmp_begins(child->key, "x-");
        if (!is_internal && !is_resolved(o->r, below, child)) {
            cmp_json_set(out, child->key, outline_node(o, below, n, child));
        }
    }
    return out;
}

static void
add_outline_id(struct cmp_run *r, json_t *ids, const char *group, const char *service)
{
    const char *name = cmp_app_name(r, service);
    cmp_json_set(ids, service,
                 json_sprintf("%s/%s", group, name != NULL ? name : service));
}

json_t *
cmp_outline(struct cmp_run *r, const struct cmp_project *project, const char *group)
{
    const struct outlining o = {
        r, mu_arena_printf(&r->arena, "%s/", cmp_absolute(r, project->folder))};
    json_t *ids = json_object(), *config = json_pack("{ss}", "name", project->name);
    (void)json_object_update_new(config, outline_node(&o, NULL, NULL, project->root));
    CMP_EACH(service, cmp_get(project->root, "services"))
    {
        add_outline_id(r, ids, group, service->key);
    }
    CMP_EACH(service, project->inactive)
    {
        add_outline_id(r, ids, group, service->text);
    }
    cmp_sort(project->profiles, "");
    return json_pack("{sssososo}", "group", group, "ids", ids, "config", config,
                     "profiles", cmp_json_merge(NULL, project->profiles));
}
