/* See advice.h. */
#include "leader/advice.h"

#include "apps/applying/owners.h"
#include "apps/applying/previews.h"
#include "apps/compose/wording.h"
#include "apps/mounts/mounts.h"
#include "kit/alloc.h"
#include "kit/texts.h"
#include "targets/targets.h"

enum { ADVISED_APPS_MAX = 10 };

struct unsaved_apps {
    const struct mu_host *host;
    const char *principal;
    struct mu_buf *names;
    size_t count;
    struct mu_strings retired; /* removed services whose volumes have no backup */
};

static bool is_own_data(const struct plug_mount *m)
{
    return m->kind == PLUG_MOUNT_DATA && !m->is_borrowed;
}

/* The data of a renamed service stays with the app of its former name. */
static void note_retired(void *arg, const void *row)
{
    struct unsaved_apps *u = arg;
    const struct mu_app *app = ((const struct mu_app_row *)row)->app;
    if (plug_is_retired_owner(app) && app->backup_json == NULL &&
        plug_has_mount(app, is_own_data)) {
        mu_strings_add(&u->retired, app->id);
    }
}

static void note_unsaved(void *arg, const void *row)
{
    struct unsaved_apps *u = arg;
    const struct mu_app *app = ((const struct mu_app_row *)row)->app;
    bool has_data = false, has_pin = false;
    PLUG_AUTO_MOUNTS mounts = plug_mounts_of(app);
    for (size_t i = 0; app->backup_json == NULL && i < mounts.count; i++) {
        const struct plug_mount *m = &mounts.v[i];
        has_pin |= m->kind == PLUG_MOUNT_PIN && !m->is_borrowed;
        has_data |= m->kind == PLUG_MOUNT_DATA &&
                    (!m->is_borrowed || plug_is_listed(&u->retired, m->owner));
    }
    /* No file has a place for the backup of a removed service, and a preview drops the
     * backups of its file. */
    if (!(has_data || has_pin) || plug_is_retired_owner(app) ||
        mu_pairs_get(&app->labels, PLUG_LABEL_PREVIEW) != NULL ||
        !u->host->may(u->host, u->principal, MU_ACTION_VIEW_APPS, app->id)) {
        return;
    }
    if (u->count < ADVISED_APPS_MAX) {
        (void)mu_buf_printf(
            u->names, "%s%s%s", u->count > 0 ? ", " : "", plug_app_title(app).s,
            has_data ? "" : " (whose path of the host must first become a named volume)");
    }
    u->count++;
}

void bk_advice_tell(const struct bk_env *env, const struct mu_problem_reader *reader)
{
    const char *target = bk_target_first(env);
    if (target == NULL || reader->is_survey) {
        return;
    }
    MU_AUTO_BUF(names, SIZE_MAX);
    struct unsaved_apps u = {
        .host = env->host, .principal = reader->principal, .names = &names};
    /* The status reports apps that are not loaded. */
    (void)env->core->query(env->core, MU_Q_APPS, NULL, note_retired, &u);
    (void)env->core->query(env->core, MU_Q_APPS, NULL, note_unsaved, &u);
    mu_strings_release(&u.retired);
    if (u.count == 0) {
        return;
    }
    if (u.count > ADVISED_APPS_MAX) {
        (void)mu_buf_printf(&names, " and %zu more", u.count - ADVISED_APPS_MAX);
    }
    mu_auto_free char *text =
        mu_xasprintf("%s %s data and no backup. Add 'backup: {to: %s}' to 'x-muster' in "
                     "a Compose file, or to a JSON definition",
                     mu_buf_str(&names), u.count == 1 ? "has" : "have", target);
    reader->tell(reader->arg,
                 &(struct mu_finding){.key = "advice/no-backup", .text = text}, NULL);
}
