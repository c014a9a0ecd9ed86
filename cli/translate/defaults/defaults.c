/* See defaults.h. */
#include "cli/translate/defaults/defaults.h"

#include "cli/fields.h"
#include "cli/translate/carried.h"

/* ---- older hosts ---- */

static bool hosts_have_version(const struct cmp_apps *all,
                               enum cmp_hosts hosts,
                               const char *version,
                               const struct cmp_node *at,
                               const char *instead)
{
    const json_t *older = cmp_host_before(all->cluster, hosts, version);
    if (older != NULL && instead != NULL) {
        cmp_warn(all->r, at, "%s The %s %s has version %s. Upgrade it, and apply again.",
                 instead, older == all->cluster->oldest_master ? "master" : "agent",
                 cli_text(older, "hostname"), cli_text(older, "version"));
    }
    return older == NULL;
}

bool cmp_cluster_takes(const struct cmp_apps *all,
                       enum cmp_hosts hosts,
                       const struct cmp_node *at,
                       const char *instead)
{
    return all->is_private && hosts_have_version(all, hosts, "0.4.0", at, instead);
}

/* ---- changes that wait ---- */

bool cmp_is_withheld(const struct cmp_apps *all, const struct cmp_app *a)
{
    return json_is_null(json_object_get(all->restarting, a->id));
}

bool cmp_rides_along(struct cmp_apps *all, const struct cmp_app *a, bool is_stored)
{
    if (!all->is_private || (!is_stored && cmp_is_withheld(all, a))) {
        return false;
    }
    if (is_stored || cmp_is_new(all, a) ||
        json_object_get(all->restarting, a->id) != NULL) {
        return true;
    }
    /* Only the masters know what restarts. See cli/apply/corrected.h. */
    (void)json_array_append_new(all->out->postponed, json_string(a->id));
    return false;
}

static bool restart_must_wait(struct cmp_apps *all, const struct cmp_app *a)
{
    enum cmp_rerun_risk risk = cmp_rerun_risk(all, a);
    if (a->is_job || risk == CMP_RERUNS_NOTHING || cmp_rides_along(all, a, false)) {
        return false;
    }
    cmp_warn(all->r, a->service,
             "A correction of '%s' comes only with a change of its image, command, "
             "variables or files, because it runs %s again.",
             a->service->key,
             risk == CMP_RERUNS_JOBS ? "the service's jobs" : "the service");
    return true;
}

bool cmp_files_must_wait(struct cmp_apps *all, const struct cmp_app *a)
{
    if (!a->is_job) {
        return cmp_is_withheld(all, a) || restart_must_wait(all, a);
    }
    return cmp_rerun_risk(all, a) != CMP_RERUNS_NOTHING &&
           !(cmp_rides_along(all, a, false) &&
             json_is_true(json_object_get(all->restarting, a->id)));
}

/* ---- old or new ---- */

static bool
default_ends_now(struct cmp_apps *all, const struct cmp_app *a, struct cmp_default d)
{
    const struct cmp_default_row *row = &cmp_default_rows[d.old];
    if (a->is_job && row->changes_files && cmp_files_must_wait(all, a)) {
        return false;
    }
    if (d.is_minor || row->end == CMP_ENDS_WITH_RESTART) {
        return cmp_rides_along(all, a, false);
    }
    return row->end == CMP_ENDS_AT_ONCE || d.is_requested || !restart_must_wait(all, a);
}

static bool
gets_new_default(struct cmp_apps *all, const struct cmp_app *a, struct cmp_default d)
{
    const struct cmp_default_row *row = &cmp_default_rows[d.old];
    enum cmp_default_state state = cmp_default_state(all, a, d);
    if (state == CMP_HAS_NEW) {
        return true;
    }
    if (cmp_is_withheld(all, a) ||
        (state == CMP_KEEPS_OLD && row->end == CMP_ENDS_ON_REQUEST)) {
        return false;
    }
    if (row->version != NULL &&
        !hosts_have_version(all, row->hosts, row->version, d.at, d.instead)) {
        return false;
    }
    if (state == CMP_LIKE_NEW) {
        return true;
    }
    if (!default_ends_now(all, a, d)) {
        return false;
    }
    if (d.correction != NULL) {
        (void)json_array_append_new(all->out->corrections,
                                    json_pack("{ssss*ss}", "id", a->id, "member",
                                              row->field, "text", d.correction));
    }
    return true;
}

bool cmp_keeps(struct cmp_apps *all, const struct cmp_app *a, struct cmp_default d)
{
    bool is_frozen = !all->is_private && !cmp_default_rows[d.old].ends_in_bridge_form;
    if (!is_frozen && gets_new_default(all, a, d)) {
        return false;
    }
    cmp_default_keep(all, a, d);
    return true;
}

void cmp_default_keep(struct cmp_apps *all, const struct cmp_app *a, struct cmp_default d)
{
    cmp_put_text(all->r, a->kept_defaults, cmp_default_entry(all->r, d), "");
}

void cmp_defaults_write(struct cmp_apps *all, struct cmp_app *a)
{
    const struct cmp_node *own = cmp_member(
        cmp_get(a->service, a->is_job ? "x-muster.run" : "x-muster"), CMP_KEPT_FIELD);
    if (own != NULL) {
        cmp_error(
            all->r, own,
            "Muster writes '" CMP_KEPT_FIELD
            "' itself. Remove it. To empty the list, deploy with --drop-kept-defaults.");
    }
    /* The bridge form is frozen, and nobody deploys the job of `compose run` again. */
    if (!all->is_private || a->original != NULL) {
        return;
    }
    json_t *list = json_array();
    cmp_sort(a->kept_defaults, "");
    CMP_EACH(entry, a->kept_defaults)
    {
        (void)json_array_append_new(list, json_string(entry->key));
    }
    cmp_json_set(all->out->kept_defaults, a->id, list);
    /* An older leader refuses a field that it does not know. */
    bool is_supported = all->cluster->oldest_master != NULL &&
                        cmp_host_before(all->cluster, CMP_MASTERS, "0.5.0") == NULL;
    if (is_supported || cmp_defaults_are_listed(all, a)) {
        cmp_json_set(a->is_job ? json_object_get(a->json, "run") : a->json,
                     CMP_KEPT_FIELD, json_incref(list));
    }
}
