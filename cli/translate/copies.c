/* See copies.h. */
#include "cli/translate/copies.h"

#include <string.h>
#include <sys/stat.h>

#include "apps/task_files.h"
#include "base/alloc.h"
#include "cli/fields.h"
#include "cli/images/key_files.h"
#include "cli/translate/carried.h"
#include "cli/translate/kept_defaults.h"
#include "cli/translate/networks.h"
#include "cli/translate/postponed.h"
#include "cli/translate/stores.h"
#include "cli/translate/values.h"
#include "cli/volumes/scan.h"

json_t *cmp_copies_look(struct cmp_run *r, const char *path)
{
    json_auto_t *order =
        json_pack("{sssb}", "folder", cmp_absolute(r, path), "onlyTop", true);
    return r->world->scan != NULL && order != NULL ? r->world->scan(r->world->arg, order)
                                                   : NULL;
}

const json_t *cmp_copies_stored(const struct cmp_copy_place *at)
{
    return cmp_carried_file(at->all, at->a, at->target);
}

static unsigned mode_in(const char *text)
{
    unsigned mode;
    return cmp_parse_mode(text, true, &mode) ? mode : 0444;
}

/* ---- exact or plain ---- */

/* Such an owner only tells who has made the checkout. */
static bool is_of_checkout(const struct cmp_copy_place *at, const json_t *found)
{
    json_auto_t *project = cmp_copies_look(at->all->r, at->all->folder);
    return cli_is(json_object_get(project, "top"), "owner", cli_text(found, "owner"));
}

/* Everybody may read a plain copy. Nobody has given this path to the service's user. */
static bool may_lock_out(const struct cmp_copy_place *at, const json_t *found)
{
    return (cli_integer(found, "mode") & S_IROTH) == 0 && is_of_checkout(at, found);
}

static bool may_rely_on_plain(const struct cmp_copy_place *at, const json_t *scan)
{
    size_t i;
    const json_t *found;
    bool may = cmp_get(at->entry, "mode") != NULL ||
               may_lock_out(at, json_object_get(scan, "top"));
    json_array_foreach (json_object_get(scan, "entries"), i, found) {
        may = may || (!json_is_true(json_object_get(found, "isExtra")) &&
                      may_lock_out(at, found));
    }
    return may;
}

static void guard_plain_copy(const struct cmp_copy_place *at)
{
    if (!cmp_is(cmp_wish(at->entry), "kind", "files")) {
        cmp_kept_guard(at->all, at->a, CMP_KEPT_PLAIN_COPY,
                       cmp_absolute(at->all->r, at->target));
    }
}

bool cmp_copies_are_exact(const struct cmp_copy_place *at, const json_t *scan)
{
    const json_t *top = json_object_get(scan, "top");
    bool is_folder = S_ISDIR(cli_integer(top, "mode"));
    if (!at->all->is_private || cmp_is(cmp_wish(at->entry), "kind", "copies") ||
        (!is_folder && !S_ISREG(cli_integer(top, "mode")))) {
        return false;
    }
    if (may_rely_on_plain(at, scan)) {
        guard_plain_copy(at);
    }
    return true;
}

/* ---- owners and modes ---- */

static void put_owner_and_mode(const struct cmp_copy_place *at,
                               struct cmp_node *file,
                               const char *owner,
                               unsigned mode)
{
    struct cmp_run *r = at->all->r;
    cmp_put_text(r, file, "owner", mu_arena_strdup(&r->arena, owner));
    if (!S_ISDIR(mode) && (mode & (S_ISUID | S_ISGID)) != 0) {
        cmp_warn(r, at->entry,
                 "%s loses the bits setuid and setgid. Put it into the image.",
                 cmp_text(file, "path", ""));
    }
    /* In a definition, the mode 0 would mean the default. */
    if (!S_ISLNK(mode)) {
        cmp_put_text(
            r, file, "mode",
            mu_arena_printf(&r->arena, "%04o", (mode & 0777) != 0 ? mode & 0777 : 0400));
    }
}

void cmp_copies_put_rights(const struct cmp_copy_place *at,
                           struct cmp_node *file,
                           const json_t *found)
{
    const json_t *old =
        cli_find(cmp_carried_files(at->all, at->a), "path", cmp_text(file, "path", ""));
    const char *owner = cli_text(found, "owner");
    unsigned own_mode = (unsigned)cli_integer(found, "mode");
    unsigned mode = (unsigned)cli_mode_to_deploy(
        own_mode, json_is_true(json_object_get(found, "isTracked")), true);
    unsigned old_mode =
        S_ISLNK(mode) ? mode : (mode & S_IFMT) | mode_in(cli_text(old, "mode"));
    /* A file that was deployed with the checkout's own mode has not changed. */
    bool is_as_deployed = own_mode != mode && ((old_mode ^ own_mode) & 0777) == 0 &&
                          cli_is(old, "owner", owner);
    /* Two people who apply the same commit must not restart the service in turn. */
    if (json_object_get(old, "owner") != NULL &&
        (old_mode != mode || !cli_is(old, "owner", owner)) &&
        (is_as_deployed || ((S_ISLNK(mode) || cli_mode_may_stay(old_mode, mode)) &&
                            is_of_checkout(at, found))) &&
        (!cmp_rides_along(at->all, at->a, false) ||
         cmp_files_must_wait(at->all, at->a))) {
        owner = cli_text(old, "owner");
        mode = old_mode;
    }
    put_owner_and_mode(at, file, owner, mode);
}

static bool names_owner(const struct cmp_node *entry)
{
    return cmp_get(entry, "uid") != NULL || cmp_get(entry, "gid") != NULL;
}

/* As under Compose, a value without a file belongs to root, unless the entry has ids. */
static void put_written_rights(const struct cmp_copy_place *at, struct cmp_node *file)
{
    struct cmp_run *r = at->all->r;
    const char *owner =
        mu_arena_printf(&r->arena, "%s:%s", cmp_text(at->entry, "uid", "0"),
                        cmp_text(at->entry, "gid", "0"));
    unsigned mode = mode_in(cmp_text(file, "mode", ""));
    uint32_t uid, gid;
    if (!plug_file_owner_parse(owner, &uid, &gid)) {
        cmp_error(r, at->entry, "'uid' and 'gid' must be numbers, not '%s'.", owner);
        return;
    }
    /* The running service may read a closed file only because it owns it. */
    if (!names_owner(at->entry) && (mode & S_IROTH) == 0) {
        guard_plain_copy(at);
    }
    put_owner_and_mode(at, file, owner, mode);
}

void cmp_copies_put_declared(const struct cmp_copy_place *at,
                             struct cmp_node *file,
                             const char *path)
{
    struct cmp_run *r = at->all->r;
    json_auto_t *scan = path != NULL ? cmp_copies_look(r, path) : NULL;
    bool is_plain = cmp_is(cmp_wish(at->entry), "kind", "copies");
    if (at->all->is_private && (is_plain ? names_owner(at->entry) : path == NULL)) {
        put_written_rights(at, file);
    } else if (cmp_copies_are_exact(at, scan)) {
        cmp_copies_put_rights(at, file, json_object_get(scan, "top"));
        if (names_owner(at->entry) || cmp_get(at->entry, "mode") != NULL) {
            /* Compose warns too, because Swarm obeys these keys. */
            cmp_warn(
                r, at->entry,
                "As under Compose, 'uid', 'gid' and 'mode' have no effect on a 'file'. "
                "Change the file, or write 'x-muster: {mounts: {%s: copies}}'.",
                at->target);
        }
    } else {
        const char *list = "configs";
        CMP_EACH(secret, cmp_get(at->a->service, "secrets"))
        {
            list = secret == at->entry ? "secrets" : list;
        }
        CMP_EACH(n, at->entry)
        {
            if (strcmp(n->key, "uid") == 0 || strcmp(n->key, "gid") == 0) {
                cmp_warn(r, n,
                         "'%s.%s' has no effect. The file belongs to the container's "
                         "user. For another reader, leave 'mode' at 0444, or set the "
                         "service's 'user'.",
                         list, n->key);
            }
        }
    }
}

/* ---- keys ---- */

bool cmp_copies_look_secret(const struct cmp_node *file, const char *path)
{
    return (mode_in(cmp_text(file, "mode", "")) & S_IROTH) == 0 ||
           cli_has_key_suffix(path);
}

void cmp_copies_note_if_missing(const struct cmp_copy_place *at,
                                const char *local,
                                const char *name)
{
    struct cmp_run *r = at->all->r;
    MU_AUTO_BUF(real, CMP_TEXT_MAX);
    const char *path = cmp_absolute(r, mu_arena_printf(&r->arena, "%s/%s", local, name));
    if (r->world->find(r->world->arg, path, &real) == 0) {
        cmp_put_text(r, at->a->missing_paths, path, "");
    }
}

/* Whether a mount, secret or config of the service hides this path of the directory. */
static bool is_covered(const struct cmp_copy_place *at, const char *path)
{
    static const char *const lists[] = {"volumes", "secrets", "configs"};
    for (size_t i = 0; i < MU_COUNT_OF(lists); i++) {
        CMP_EACH(entry, cmp_get(at->a->service, lists[i]))
        {
            const char *target = cmp_text(entry, "target", "");
            if (target[0] == '/' && !cmp_lies_in(at->target, target) &&
                cmp_lies_in(path, target)) {
                return true;
            }
        }
    }
    return false;
}

void cmp_copies_find_missing(const struct cmp_copy_place *at, const char *local)
{
    size_t i;
    const json_t *old;
    json_array_foreach (cmp_carried_files(at->all, at->a), i, old) {
        const char *path = cli_text(old, "path");
        if (json_object_get(old, "secret") != NULL && strcmp(path, at->target) != 0 &&
            cmp_lies_in(path, at->target) && !is_covered(at, path)) {
            cmp_copies_note_if_missing(at, local, path + strlen(at->target));
        }
    }
}
