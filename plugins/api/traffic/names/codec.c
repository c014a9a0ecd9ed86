#include "askers.h"

#include <jansson.h>

#include "base/alloc.h"
#include "protocol.h"
#include "services/reach.h"

#define ASKERS_MAX 65536 /* a stranger may send from many addresses */

static void destroy_asker(struct asker *a)
{
    if (a != NULL) {
        free(a->app);
        free(a->like);
        free(a->member);
        free(a->instance);
        mu_strings_release(&a->servers);
        free(a);
    }
}

static char *copy_member(const json_t *task, const char *key)
{
    const char *text = json_string_value(json_object_get(task, key));
    return text != NULL ? mu_xstrdup(text) : NULL;
}

static void decode_asker(struct askers *all, const json_t *task)
{
    const char *address = json_string_value(json_object_get(task, "address"));
    struct asker *a = MU_NEW(struct asker);
    *a = (struct asker){.app = copy_member(task, "app"),
                        .like = copy_member(task, "like"),
                        .member = copy_member(task, "member"),
                        .instance = copy_member(task, "instance")};
    const json_t *servers = json_object_get(task, "servers");
    for (size_t k = 0; json_is_string(json_array_get(servers, k)); k++) {
        mu_strings_add(&a->servers, json_string_value(json_array_get(servers, k)));
    }
    if (a->app == NULL || a->instance == NULL ||
        (a->member != NULL && !svc_is_member(a->member))) {
        destroy_asker(a);
    } else if (address != NULL) {
        destroy_asker(mu_map_put(&all->by_address, address, a));
    } else {
        mu_strings_add(&all->on_host, a->like != NULL ? a->like : a->app);
        destroy_asker(a);
    }
}

bool askers_decode(struct askers *all, const char *text, size_t len)
{
    static const char begin[] = "{\"type\":\"" NAMES_ASKERS "\"";
    if (len < strlen(begin) || memcmp(text, begin, strlen(begin)) != 0) {
        return false;
    }
    json_t *line = json_loadb(text, len, 0, NULL);
    if (line == NULL) {
        return false;
    }
    askers_release(all);
    const json_t *tasks = json_object_get(line, "tasks");
    for (size_t k = 0; k < json_array_size(tasks); k++) {
        decode_asker(all, json_array_get(tasks, k));
    }
    all->is_complete = json_is_true(json_object_get(line, "complete"));
    json_decref(line);
    return true;
}

void askers_give_up(struct askers *all, const char *address)
{
    struct asker *a = mu_map_get(&all->by_address, address);
    if (a == NULL && all->by_address.count < ASKERS_MAX) {
        a = MU_NEW(struct asker);
        mu_map_add(&all->by_address, address, a);
    }
    if (a != NULL) {
        a->has_waited = true;
    }
}

void askers_release(struct askers *all)
{
    mu_map_foreach (e, &all->by_address) {
        destroy_asker(e->value);
    }
    mu_map_release(&all->by_address);
    mu_strings_release(&all->on_host);
    *all = (struct askers){0};
}
