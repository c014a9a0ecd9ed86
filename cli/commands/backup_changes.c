/* See backup_changes.h. docs/design/stored-data.md says which files write the records. */
#include "cli/commands/backup_changes.h"

#include <string.h>

#include "base/alloc.h"
#include "base/hash.h"
#include "cli/fields.h"
#include "os/beyond_posix.h"

/* An inventory is an object. Its names are a kind, a line break and an id. A thing has
 * changed if its value differs. */
static void put_thing(json_t *inventory, const char *kind, const char *id, json_t *value)
{
    mu_auto_free char *name = mu_xasprintf("%s\n%s", kind, id);
    (void)json_object_set(inventory, name, value != NULL ? value : json_null());
}

static const char *after_prefix(const char *key, const char *prefix)
{
    return strncmp(key, prefix, strlen(prefix)) == 0 ? key + strlen(prefix) : NULL;
}

/* The password and the path of a URL may be secrets. */
static void put_callback(json_t *inventory, const char *url)
{
    const char *scheme_end = strstr(url, "://");
    const char *host = scheme_end != NULL ? scheme_end + 3 : url;
    const char *end = host + strcspn(host, "/?#");
    const char *at = os_find_last(host, '@', (size_t)(end - host));
    host = at != NULL ? at + 1 : host;
    mu_auto_free char *id = mu_xasprintf("%.*s (%08x)", (int)(end - host), host,
                                         mu_crc32c(0, url, strlen(url)));
    put_thing(inventory, "event callback", id, NULL);
}

static void put_of_apps(json_t *inventory, const char *key, json_t *record)
{
    json_t *version = json_object_get(record, "version");
    const char *name = cli_text(record, "name");
    if (after_prefix(key, "apps/") != NULL) {
        put_thing(inventory, json_object_get(record, "pod") != NULL ? "pod" : "app",
                  key + strlen("apps"), version);
    } else if (after_prefix(key, "secrets/") != NULL) {
        put_thing(inventory, "secret", name, version); /* the newest comes last */
    } else if (after_prefix(key, "groups/") != NULL) {
        put_thing(inventory, "group", name, json_object_get(record, "enforce_role"));
    } else if (after_prefix(key, "callbacks/") != NULL) {
        put_callback(inventory, name);
    } else if (after_prefix(key, "deployments/") != NULL) {
        put_thing(inventory, "deployment", cli_text(record, "id"), NULL);
    }
}

static void put_of_agent(json_t *inventory, json_t *record)
{
    enum { GONE = 3 }; /* MASTER_AGENT_GONE */
    const char *host = cli_text(json_object_get(record, "agent"), "hostname");
    if (cli_integer(record, "drain") != 0) {
        put_thing(inventory, "drain of", host, NULL);
    } else if (json_is_true(json_object_get(record, "deactivated"))) {
        put_thing(inventory, "deactivation of", host, NULL);
    }
    if (cli_integer(record, "state") == GONE) {
        put_thing(inventory, "removal of", host, NULL);
    }
}

static void put_of_master(json_t *inventory, const char *key, json_t *record)
{
    if (after_prefix(key, "agents/") != NULL) {
        put_of_agent(inventory, record);
    } else if (strcmp(key, "quotas") == 0 || strcmp(key, "weights") == 0) {
        size_t i;
        json_t *role;
        json_array_foreach (json_object_get(record, "roles"), i, role) {
            put_thing(inventory, key[0] == 'q' ? "quota" : "weight",
                      cli_text(role, "role"), role);
        }
    } else if (strcmp(key, "maintenance") != 0) {
        put_thing(inventory, "setting", key, record);
    } else if (json_array_size(json_object_get(record, "windows")) +
                   json_array_size(json_object_get(record, "down")) >
               0) {
        put_thing(inventory, "setting", "maintenance", record);
    }
}

static void put_of_jobs(json_t *inventory, const char *key, json_t *record)
{
    const char *id = after_prefix(key, "states/");
    if (id != NULL) {
        put_thing(inventory, "job", id, json_object_get(record, "version"));
    }
}

static void put_store(json_t *inventory,
                      struct backup_entries list,
                      void (*put)(json_t *inventory, const char *key, json_t *record))
{
    struct mu_registry_op e;
    while (backup_entries_take(&list, &e)) {
        /* Most of a large file is of no interest here. */
        if (after_prefix(e.key, "tasks/") == NULL &&
            after_prefix(e.key, "versions/") == NULL &&
            after_prefix(e.key, "runs/") == NULL) {
            json_auto_t *record = json_loadb(e.value, e.value_len, JSON_ALLOW_NUL, NULL);
            put(inventory, e.key, record);
        }
    }
}

/* The entries of one plugin follow each other, because the keys are sorted. */
static void put_plugins(json_t *inventory, struct backup_entries list)
{
    struct mu_registry_op e;
    for (const char *first = list.data; backup_entries_take(&list, &e);) {
        size_t len = strcspn(e.key, "/");
        if (list.len == 0 || strncmp(list.data, e.key, len + 1) != 0) {
            mu_auto_free char *name = mu_xstrndup(e.key, len);
            json_auto_t *sum =
                json_integer(mu_crc32c(0, first, (size_t)(list.data - first)));
            put_thing(inventory, "state of the plugin", name, sum);
            first = list.data;
        }
    }
}

static json_t *inventory_of(const struct backup_file *file, bool wants_master)
{
    json_t *inventory = json_object();
    put_store(inventory, file->stores[BACKUP_APPS], put_of_apps);
    struct backup_entries others = file->others;
    struct mu_registry_op store;
    while (backup_entries_take(&others, &store)) {
        if (strcmp(store.key, "jobs") == 0) {
            put_store(inventory, (struct backup_entries){store.value, store.value_len},
                      put_of_jobs);
        } else if (strcmp(store.key, BACKUP_PLUGINS) == 0) {
            put_plugins(inventory, (struct backup_entries){store.value, store.value_len});
        } else {
            json_auto_t *sum = json_integer(mu_crc32c(0, store.value, store.value_len));
            put_thing(inventory, "state of the framework", store.key, sum);
        }
    }
    if (wants_master) {
        put_store(inventory, file->stores[BACKUP_MASTER], put_of_master);
    }
    return inventory;
}

static void add_change(json_t *changes, const char *name, const char *change)
{
    size_t len = strcspn(name, "\n");
    (void)json_array_append_new(changes,
                                json_pack("{s:s%, s:s, s:s}", "kind", name, len, "id",
                                          name + len + 1, "change", change));
}

json_t *cli_backup_changes(const struct backup_file *now, const struct backup_file *file)
{
    /* The file of `muster scheduler` leaves the master's store as it is. */
    json_auto_t *have = inventory_of(now, file->has_master);
    json_auto_t *want = inventory_of(file, file->has_master);
    json_t *changes = json_array(), *value;
    const char *name;
    json_object_foreach (have, name, value) {
        json_t *wanted = json_object_get(want, name);
        if (!json_equal(value, wanted)) {
            add_change(changes, name, wanted != NULL ? "goes back" : "disappears");
        }
    }
    json_object_foreach (want, name, value) {
        if (json_object_get(have, name) == NULL) {
            add_change(changes, name, "returns");
        }
    }
    return changes;
}
