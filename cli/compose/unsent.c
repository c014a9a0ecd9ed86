/* See unsent.h. Only the mounts that the deployed service has too are compared, because a
 * restart under Compose ignores changes of the Compose file. */
#include "cli/compose/unsent.h"

#include <string.h>
#include <unistd.h>

#include "base/alloc.h"
#include "base/base64.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/images/images.h"
#include "cli/translate/compose.h"
#include "cli/translate/stores.h"
#include "cli/volumes/folders.h"
#include "os/beyond_posix.h"

enum { UNSENT_NAMED_MAX = 10 };

struct file_comparison {
    struct verb *v;
    json_t *mounts; /* app id -> path in the container -> local path */
    struct cli_stack local;
    struct cli_images blobs;
    json_t *differing; /* the keys are local paths */
    int status;
};

/* ---- what the services mount ---- */

static void add_local_mount(struct verb *v,
                            json_t *mounts,
                            const char *base,
                            const char *target,
                            const char *source)
{
    const char *path =
        cmp_absolute(&v->texts, mu_arena_printf(&v->texts.arena, "%s/%s",
                                                target[0] == '/' ? "" : base, target));
    if (source[0] != '\0') {
        (void)json_object_set_new(mounts, path, json_string(source));
    }
}

static json_t *local_mounts_of(struct verb *v, const json_t *service)
{
    static const char *const sections[][2] = {{"configs", ""},
                                              {"secrets", "/run/secrets"}};
    size_t i;
    const json_t *entry;
    json_t *mounts = json_object();
    json_array_foreach (json_object_get(service, "volumes"), i, entry) {
        if (cli_is(entry, "type", "bind") && cli_text(entry, "source")[0] != '/') {
            add_local_mount(v, mounts, "", cli_text(entry, "target"),
                            cli_text(entry, "source"));
        }
    }
    for (size_t k = 0; k < MU_COUNT_OF(sections); k++) {
        const json_t *declared =
            json_object_get(json_object_get(v->outline, "config"), sections[k][0]);
        json_array_foreach (json_object_get(service, sections[k][0]), i, entry) {
            const char *name = cli_text(entry, "source"),
                       *target = cli_text(entry, "target");
            add_local_mount(v, mounts, sections[k][1], target[0] != '\0' ? target : name,
                            cli_text(json_object_get(declared, name), "file"));
        }
    }
    return mounts;
}

static int read_local_files(struct file_comparison *c)
{
    struct verb *v = c->v;
    const char *name;
    const json_t *service;
    json_auto_t *services = verb_chosen_services(v, false);
    json_object_foreach (services, name, service) {
        json_auto_t *mounts = local_mounts_of(v, service);
        if (json_object_size(mounts) > 0) {
            (void)json_object_set(
                c->mounts, cli_text(json_object_get(v->outline, "ids"), name), mounts);
        }
    }
    if (json_object_size(c->mounts) == 0) {
        return CLI_DONE;
    }
    v->wishes.skips_images = v->wishes.skips_needs = v->wishes.takes_released = true;
    return verb_translate(v, &c->blobs, false, &c->local);
}

/* With -p, the verb needs no file, and the one in this directory may be another
 * project's. Without .env, the file may be incomplete. So errors in it are not shown, and
 * do not prevent the restart. */
static void try_local_files(struct file_comparison *c)
{
    struct verb *v = c->v;
    const struct cli_screen real = v->s->err;
    const char *group = v->group;
    int sink = os_scratch_file("messages");
    v->s->err = sink >= 0 ? (struct cli_screen){.fd = sink} : real;
    v->wishes.may_lack_file = true;
    bool is_read =
        (v->outline != NULL || verb_find_project(v, false, false) == CLI_DONE) &&
        read_local_files(c) == CLI_DONE;
    v->s->err = real;
    v->group = group;
    if (sink >= 0) {
        (void)close(sink); /* it was only in memory */
    }
    if (!is_read) {
        (void)json_object_clear(c->mounts);
        cli_hint(v->s,
                 "Warning: The mounted files are not compared, because the local "
                 "Compose file has errors or lacks variables. A restart sends no files.");
    }
}

/* ---- copies in the definition ---- */

/* Only the leader can compare a secret's value. */
static bool has_other_secret(struct file_comparison *c, const char *name)
{
    const json_t *value = json_object_get(c->local.secrets, name);
    MU_AUTO_BUF(bytes, json_string_length(value) + 1);
    if (c->status != CLI_DONE || !json_is_string(value) ||
        base64_decode(json_string_value(value), json_string_length(value), BASE64_PADDED,
                      &bytes) < 0) {
        return false;
    }
    struct cli_reply r;
    mu_auto_free char *encoded = cli_encode_app(name);
    mu_auto_free char *path =
        mu_xasprintf("/muster/secrets/%s?roll=false&dryRun=true", encoded);
    c->status = cli_put_bytes(c->v->s, path, mu_buf_str(&bytes), bytes.len, &r);
    if (c->status == CLI_DONE && !cli_reply_is_good(&r)) {
        c->status = cli_reply_explain(c->v->s, &r);
    }
    bool has = json_is_true(json_object_get(r.json, "changed"));
    cli_reply_release(&r);
    return has;
}

/* Owners and modes differ between checkouts of one commit, so they do not count. */
static bool
has_other_content(struct file_comparison *c, const json_t *local, const json_t *deployed)
{
    static const char *const fields[] = {"text", "base64", "link", "secret", "blob"};
    bool has = deployed == NULL;
    for (size_t i = 0; i < MU_COUNT_OF(fields); i++) {
        has |= strcmp(cli_text(local, fields[i]), cli_text(deployed, fields[i])) != 0;
    }
    return has || has_other_secret(c, cli_text(local, "secret"));
}

/* The innermost mount with this entry of `files`, or "". */
static const char *mount_with_file(json_t *mounts, const json_t *file)
{
    const char *target, *best = "";
    const json_t *source;
    json_object_foreach (mounts, target, source) {
        if (cmp_lies_in(cli_text(file, "path"), target) &&
            strlen(target) > strlen(best)) {
            best = target;
        }
    }
    return best;
}

static void note_differing(struct file_comparison *c, json_t *mounts, const json_t *file)
{
    const char *target = mount_with_file(mounts, file);
    mu_auto_free char *path = mu_xasprintf("%s%s", cli_text(mounts, target),
                                           cli_text(file, "path") + strlen(target));
    (void)json_object_set_new(c->differing, path, json_true());
}

static void compare_copies(struct file_comparison *c,
                           json_t *mounts,
                           const json_t *local,
                           const json_t *app)
{
    size_t i;
    const json_t *file, *volume, *deployed = json_object_get(app, "files");
    json_auto_t *deployed_mounts = json_object();
    /* A read-only directory leaves its volume when its files change. */
    json_array_foreach (json_object_get(json_object_get(app, "container"), "volumes"), i,
                        volume) {
        const char *target = cli_text(volume, "containerPath");
        if (target[0] == '/' && cli_is(volume, "mode", "RO")) {
            (void)json_object_set_new(deployed_mounts, cmp_absolute(&c->v->texts, target),
                                      json_true());
        }
    }
    json_array_foreach (deployed, i, file) {
        const char *target = mount_with_file(mounts, file);
        if (target[0] == '\0') {
            continue;
        }
        (void)json_object_set_new(deployed_mounts, target, json_true());
        if (json_object_get(file, "folder") == NULL &&
            cli_find(local, "path", cli_text(file, "path")) == NULL) {
            note_differing(c, mounts, file);
        }
    }
    json_array_foreach (local, i, file) {
        if (json_object_get(deployed_mounts, mount_with_file(mounts, file)) != NULL &&
            json_object_get(file, "folder") == NULL &&
            has_other_content(c, file,
                              cli_find(deployed, "path", cli_text(file, "path")))) {
            note_differing(c, mounts, file);
        }
    }
}

/* ---- directories in volumes ---- */

static bool has_other_hash(const json_t *folder, const json_t *deployed)
{
    const char *label;
    const json_t *hash;
    json_object_foreach (json_object_get(folder, "labels"), label, hash) {
        const json_t *old = json_object_get(json_object_get(deployed, "labels"), label);
        if (old != NULL && !json_equal(old, hash)) {
            return true;
        }
    }
    return false;
}

/* A fresh clone has another hash, although `up` would send nothing. So the volume
 * decides. */
static void compare_folder(struct file_comparison *c, json_t *folder, const json_t *apps)
{
    const char *id;
    const json_t *mounts;
    bool may_differ = false, differs = false;
    json_object_foreach (c->mounts, id, mounts) {
        may_differ |= has_other_hash(folder, cli_find(apps, "id", id));
    }
    if (!may_differ || c->status != CLI_DONE) {
        return;
    }
    json_auto_t *one = json_pack("[O]", folder);
    int status = cli_folders_check(
        c->v->s, one, (struct cli_folder_check){.scans = c->local.scans}, &differs);
    if (differs || status == CLI_CONFLICT) {
        mu_auto_free char *path =
            mu_xasprintf("%s/%s", cli_text(folder, "folder"), cli_text(folder, "only"));
        (void)json_object_set_new(c->differing, path, json_true());
    } else {
        c->status = status;
    }
}

/* ---- the result ---- */

static void compare_with_deployed(struct file_comparison *c)
{
    size_t i;
    const char *id;
    json_t *mounts, *folder;
    const json_t *apps = c->local.cluster.apps;
    json_object_foreach (c->mounts, id, mounts) {
        const json_t *local = cli_find(json_object_get(c->local.group, "apps"), "id", id);
        compare_copies(c, mounts, json_object_get(local, "files"),
                       cli_find(apps, "id", id));
    }
    json_array_foreach (c->local.folders, i, folder) {
        compare_folder(c, folder, apps);
    }
}

static void refuse_unsent(struct cli_session *s, json_t *differing)
{
    size_t count = 0;
    const char *path;
    const json_t *unused;
    cli_error(s, "Nothing is restarted, because a restart sends no files, and these "
                 "differ from the deployed copies:");
    json_object_foreach (differing, path, unused) {
        if (count++ < UNSENT_NAMED_MAX) {
            cli_hint(s, "  %s", path);
        }
    }
    if (count > UNSENT_NAMED_MAX) {
        cli_hint(s, "  and %zu more", count - UNSENT_NAMED_MAX);
    }
    cli_hint(s, "'muster compose up -d' sends them and restarts their services. To "
                "restart with the deployed files, add --keep-files.");
}

int verb_check_unsent(struct verb *v)
{
    json_auto_t *mounts = json_object(), *differing = json_object();
    struct file_comparison c = {.v = v, .mounts = mounts, .differing = differing};
    if (v->outline == NULL || v->has_gaps) {
        try_local_files(&c);
    } else {
        c.status = read_local_files(&c);
    }
    compare_with_deployed(&c);
    cli_stack_release(&c.local);
    cli_images_release(&c.blobs);
    if (json_object_size(differing) > 0) {
        refuse_unsent(v->s, differing);
        return CLI_CONFLICT;
    }
    if (c.status != CLI_DONE) {
        cli_hint(v->s, "Nothing is restarted, because the mounted files cannot be "
                       "compared. To restart with the deployed files, add --keep-files.");
    }
    return c.status;
}
