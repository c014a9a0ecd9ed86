/* See apps.h. */
#include "cli/translate/apps.h"

#include <ctype.h>
#include <math.h>
#include <string.h>

#include "cli/fields.h"

struct cmp_app *cmp_app_find(const struct cmp_apps *all, const char *service)
{
    for (size_t i = 0; i < all->count; i++) {
        if (strcmp(all->v[i].service->key, service) == 0) {
            return &all->v[i];
        }
    }
    return NULL;
}

const char *cmp_id_part(struct cmp_run *r, const char *name)
{
    char *part = mu_arena_strdup(&r->arena, name);
    size_t len = strlen(part);
    for (size_t i = 0; i < len; i++) {
        part[i] = (char)(part[i] == '_' ? '-' : tolower((unsigned char)part[i]));
    }
    bool is_valid = len > 0 && len <= 63 &&
                    strspn(part, "abcdefghijklmnopqrstuvwxyz0123456789-.") == len &&
                    isalnum((unsigned char)part[0]) &&
                    isalnum((unsigned char)part[len - 1]) && strstr(part, "..") == NULL &&
                    strstr(part, ".-") == NULL && strstr(part, "-.") == NULL;
    return is_valid ? part : NULL;
}

const char *cmp_app_name(struct cmp_run *r, const char *service)
{
    /* Compose allows these signs at both ends. */
    service += strspn(service, "._-");
    size_t len = strlen(service);
    while (len > 0 && strchr("._-", service[len - 1]) != NULL) {
        len--;
    }
    const char *name = cmp_id_part(r, mu_arena_memdup(&r->arena, service, len));
    /* Routes such as /v2/apps/ID/tasks end in these words, so no id may. */
    if (name != NULL && (strcmp(name, "restart") == 0 || strcmp(name, "tasks") == 0 ||
                         strcmp(name, "versions") == 0)) {
        return mu_arena_printf(&r->arena, "%s-service", name);
    }
    return name;
}

const json_t *cmp_known_facts(const struct cmp_app *a)
{
    return a->image_facts != NULL ? a->image_facts : a->bridge_facts;
}

bool cmp_app_names_dependency(const struct cmp_app *a, const struct cmp_app *other)
{
    CMP_EACH(id, cmp_get(a->service, "x-muster.dependencies"))
    {
        const char *slash = strrchr(id->text, '/');
        if (id->text[0] == '/'
                ? strcmp(id->text, other->id) == 0
                : strcmp(slash != NULL ? slash + 1 : id->text, other->name) == 0) {
            return true;
        }
    }
    return false;
}

bool cmp_publishes_tcp(const json_t *app)
{
    size_t i;
    const json_t *entry;
    json_array_foreach (json_object_get(app, "expose"), i, entry) {
        if (cli_integer(entry, "public") > 0 && !cli_is(entry, "protocol", "udp") &&
            !json_is_true(json_object_get(entry, "loopback"))) {
            return true;
        }
    }
    return false;
}

void cmp_app_parameter(struct cmp_app *a, const char *key, const char *value)
{
    (void)json_array_append_new(a->parameters,
                                json_pack("{ssss}", "key", key, "value", value));
}

void cmp_json_set(json_t *object, const char *key, json_t *value)
{
    (void)json_object_set_new(object, key, value); /* the reader has checked all texts */
}

void cmp_json_add(json_t *object, const char *key, json_t *value)
{
    if (json_object_get(object, key) == NULL) {
        cmp_json_set(object, key, json_array());
    }
    (void)json_array_append_new(json_object_get(object, key), value);
}

json_t *cmp_json_number(double number)
{
    return fabs(number) < 1e15 && fmod(number, 1) == 0 ? json_integer((json_int_t)number)
                                                       : json_real(number);
}

/* As in a definition, a value without quotes is a number only in JSON's form. Other
 * numbers, such as 1.10 and 0400, keep their spelling as texts, which the masters take.
 */
static json_t *typed_scalar(const struct cmp_node *n)
{
    json_t *parsed = n->is_quoted ? NULL : json_loads(n->text, JSON_DECODE_ANY, NULL);
    if (json_is_boolean(parsed) || json_is_integer(parsed) ||
        (json_is_real(parsed) && n->text[strlen(n->text) - 1] != '0')) {
        return parsed;
    }
    json_decref(parsed);
    return json_string(n->text);
}

bool cmp_json_replaces(const json_t *base, const struct cmp_node *n)
{
    bool is_same_kind =
        n->kind == CLI_NODE_MAP ? json_is_object(base) : json_is_array(base);
    return n->overrides || !is_same_kind ||
           (n->key != NULL && strcmp(n->key, "args") == 0);
}

json_t *cmp_json_merge(json_t *base, const struct cmp_node *n)
{
    bool is_map = n->kind == CLI_NODE_MAP;
    if (n->kind <= CLI_NODE_SCALAR) {
        json_decref(base);
        return n->kind == CLI_NODE_NULL ? json_null() : typed_scalar(n);
    }
    if (cmp_json_replaces(base, n)) {
        json_decref(base);
        base = is_map ? json_object() : json_array();
    }
    CMP_EACH(child, n)
    {
        if (!is_map) {
            (void)json_array_append_new(base, cmp_json_merge(NULL, child));
        } else if (child->kind == CLI_NODE_NULL) {
            (void)json_object_del(base, child->key); /* it may be absent */
        } else {
            json_t *old = json_incref(json_object_get(base, child->key));
            cmp_json_set(base, child->key, cmp_json_merge(old, child));
        }
    }
    return base;
}
