/* See stores.h. */
#include "cli/translate/stores.h"

#include <ctype.h>
#include <math.h>
#include <string.h>

#include "base/hash.h"
#include "cli/fields.h"
#include "cli/translate/values.h"
#include "cli/volumes/backups.h"

enum {
    /* A size limits nothing, but another size would restart the volume's owner. */
    STORE_USUAL_MB = 16,
    STORE_FORMER_MB = 1024, /* stored volumes may have this size */
    STORE_WORDS_MAX = 40,
};

struct cmp_store *cmp_store_get(struct cmp_apps *all,
                                const char *name,
                                const char *shown,
                                const struct cmp_node *at)
{
    struct cmp_store **link = &all->stores;
    while (*link != NULL && strcmp((*link)->name, name) < 0) {
        link = &(*link)->next;
    }
    if (*link == NULL || strcmp((*link)->name, name) != 0) {
        struct cmp_store *store = MU_ARENA_NEW(&all->r->arena, struct cmp_store);
        *store = (struct cmp_store){.name = name,
                                    .shown = shown,
                                    .at = at,
                                    .former_mb = STORE_FORMER_MB,
                                    .labels = cmp_new(all->r, CLI_NODE_MAP, at),
                                    .next = *link};
        *link = store;
    }
    return *link;
}

const char *cmp_store_name(struct cmp_run *r, const char *kind, const char *text)
{
    char words[STORE_WORDS_MAX + 2];
    size_t len = 0;
    const char *whole = mu_arena_printf(&r->arena, "%s:%s", kind, text);
    for (const char *c = whole; *c != '\0' && len < STORE_WORDS_MAX; c++) {
        if ((unsigned char)*c < 128 && isalnum((unsigned char)*c)) {
            words[len++] = *c;
        } else if (len > 0 && words[len - 1] != '-') {
            words[len++] = '-';
        }
    }
    len -= len > 0 && words[len - 1] == '-';
    return mu_arena_printf(&r->arena, "%.*s-%08x", (int)len, words,
                           mu_crc32c(0, whole, strlen(whole)));
}

bool cmp_is_derived_name(const char *name)
{
    const char *dash = strrchr(name, '-');
    return dash != NULL && strlen(dash + 1) == 8 &&
           strspn(dash + 1, "0123456789abcdef") == 8;
}

const char *cmp_volume_name(struct cmp_run *r, const char *key)
{
    /* The volume is a directory in the sandbox, beside the task's output. */
    bool is_taken = cmp_begins(key, "stdout") || cmp_begins(key, "stderr");
    return mu_arena_printf(&r->arena, "%s%s", is_taken ? "volume-" : "", key);
}

const struct cmp_node *cmp_wish(const struct cmp_node *entry)
{
    return cmp_member(entry, "wish");
}

void cmp_store_mount(struct cmp_apps *all,
                     struct cmp_store *store,
                     struct cmp_app *a,
                     struct cmp_node *entry,
                     const char *below)
{
    store->users[a - all->v] = true;
    store->needs_holder |= cmp_is(cmp_wish(entry), "shared", "true");
    if (cmp_is(cmp_wish(entry), "shared", "false")) {
        store->separated_at = cmp_wish(entry);
    }
    if (cmp_get(cmp_wish(entry), "size") != NULL) {
        struct cmp_node *settings = store->settings != NULL
                                        ? cmp_copy(all->r, store->settings)
                                        : cmp_new(all->r, CLI_NODE_MAP, entry);
        cmp_put_text(all->r, settings, "size", cmp_text(cmp_wish(entry), "size", ""));
        store->settings = settings;
    }
    cmp_put_text(all->r, entry, "store",
                 below == NULL
                     ? store->name
                     : mu_arena_printf(&all->r->arena, "%s/%s", store->name, below));
    /* Two versions of a database must never run on the same files. A single text holds
     * settings, and is not worth a gap in each release. */
    a->must_stop_first |=
        !cmp_is(entry, "read_only", "true") && !cmp_is(entry, "is_text", "true");
}

json_t *cmp_stored_volume(const json_t *app, const char *path)
{
    return cli_find(json_object_get(json_object_get(app, "container"), "volumes"),
                    "containerPath", path);
}

bool cmp_is_home_of(const json_t *row, const char *id)
{
    return cli_is(row, "app", id) && !cli_volume_is_given_up(row) &&
           !cli_is(row, "state", "unknown");
}

const json_t *
cmp_store_keeper(const struct cmp_apps *all, const char *name, const bool *users)
{
    size_t i, k;
    const json_t *app, *row, *best = NULL;
    int best_rank = 0;
    json_array_foreach (all->cluster->apps, i, app) {
        const char *id = cli_text(app, "id");
        bool has_data = false, is_used = false;
        json_array_foreach (all->cluster->volumes, k, row) {
            has_data |= cmp_is_home_of(row, id) && cli_is(row, "path", name);
        }
        for (k = 0; users != NULL && k < all->count; k++) {
            const json_t *user = cli_find(all->cluster->apps, "id", all->v[k].id);
            const json_t *loan =
                cli_find(json_object_get(user, "borrows"), "volume", name);
            is_used |= users[k] && (user == app || cli_is(loan, "app", id));
        }
        /* An app that has never had an instance has nothing to lend. */
        bool is_declared =
            json_object_get(cmp_stored_volume(app, name), "persistent") != NULL &&
            (has_data || cli_integer(app, "instances") > 0);
        int rank = is_declared ? 3 + is_used : has_data ? 1 + is_used : 0;
        if (rank > best_rank) {
            best = app;
            best_rank = rank;
        }
    }
    return best;
}

bool cmp_is_global(const struct cmp_app *a)
{
    return cmp_is(a->service, "deploy.mode", "global");
}

double cmp_replicas(const struct cmp_app *a)
{
    return cmp_number(
        a->service, "x-muster.instances",
        cmp_number(a->service, "deploy.replicas", cmp_number(a->service, "scale", 1)));
}

bool cmp_lies_in(const char *path, const char *folder)
{
    size_t len = strlen(folder);
    return cmp_begins(path, folder) && (path[len] == '/' || path[len] == '\0') &&
           !cmp_begins(path + len, "/../");
}

/* For a large folder, 0.4.0 has chosen a power of two. */
static bool may_be_former_guess(const struct cmp_store *store, double mb)
{
    return mb <= STORE_FORMER_MB ||
           (store->declared == NULL && mb == exp2(round(log2(mb))));
}

double cmp_store_usual_mb(const struct cmp_apps *all,
                          const struct cmp_store *store,
                          double stored_mb)
{
    if (store->kind == MU_COMPOSE_PIN) {
        return PLUG_PIN_MB;
    }
    /* Another size would restart the owner. */
    if (stored_mb > 0) {
        return stored_mb;
    }
    /* The output of `convert` may be applied over volumes that cannot shrink. */
    if (all->cluster->apps == NULL) {
        return store->former_mb;
    }
    size_t i;
    const json_t *row;
    double mb = store->former_mb == STORE_FORMER_MB ? STORE_USUAL_MB : store->former_mb;
    json_array_foreach (all->cluster->volumes, i, row) {
        double row_mb = cli_number(row, "size") / 1048576;
        /* A dropped volume returns with its size. Kept data can be restored only into a
         * volume that is at least as large. */
        bool may_return =
            cmp_is_home_of(row, store->owner) ||
            (cli_is(row, "state", "kept") && may_be_former_guess(store, row_mb));
        if (may_return && cli_is(row, "path", store->name)) {
            mb = fmax(mb, row_mb);
        }
    }
    return mb;
}

void cmp_note(struct cmp_apps *all, json_t *text)
{
    (void)json_array_append_new(all->notes, text);
}

void cmp_detail(struct cmp_apps *all, json_t *text)
{
    if (all->is_brief) {
        json_decref(text);
    } else {
        cmp_note(all, text);
    }
}
