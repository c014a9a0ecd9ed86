/* See corrected.h. */
#include "cli/apply/corrected.h"

#include "base/alloc.h"
#include "cli/apply/again.h"
#include "cli/apply/faults.h"
#include "cli/fields.h"
#include "cli/output/service_name.h"
#include "cli/session.h"
#include "cli/translate/apps.h"

/* The row of the app or job if it is updated, or NULL. */
static json_t *find_update(const json_t *diff, const json_t *job_diff, const char *id)
{
    json_t *row = cli_find(json_object_get(diff, "apps"), "id", id);
    row = row != NULL ? row : cli_find(json_object_get(job_diff, "jobs"), "id", id);
    return cli_is(row, "action", "update") ? row : NULL;
}

static bool replaces_instances(const json_t *row)
{
    return json_array_size(json_object_get(row, "replaces")) > 0;
}

/* A service that has ended has no instance to replace, so its members must tell. */
static bool gets_new_tasks(const json_t *row)
{
    static const char *const members[] = {"container.docker.",
                                          "args",
                                          "cmd",
                                          "env",
                                          "files",
                                          "labels",
                                          "cpus",
                                          "mem",
                                          "dockerStop",
                                          "healthChecks"};
    size_t i;
    const json_t *change;
    json_array_foreach (json_object_get(row, "changes"), i, change) {
        for (size_t k = 0; k < MU_COUNT_OF(members); k++) {
            if (cmp_begins(cli_text(change, "member"), members[k])) {
                return true;
            }
        }
    }
    return replaces_instances(row);
}

json_t *cli_corrected_restarting(const struct cli_stack *stack,
                                 const json_t *diff,
                                 const json_t *job_diff)
{
    size_t i;
    json_t *postponed, *ids = NULL;
    json_array_foreach (stack->postponed, i, postponed) {
        const char *id = json_string_value(postponed);
        if (gets_new_tasks(find_update(diff, NULL, id)) ||
            find_update(NULL, job_diff, id) != NULL) {
            ids = ids != NULL ? ids : json_object();
            /* The value is false for a job that changes, but need not run for that. */
            const json_t *job = find_update(NULL, job_diff, id);
            cmp_json_set(
                ids, id,
                json_boolean(job == NULL || cli_again_has_other_work(stack, job)));
        }
    }
    return ids;
}

bool cli_corrected_withhold(struct cli_session *s,
                            const struct cli_sources *all,
                            const json_t *details,
                            json_t *ids)
{
    size_t i, k;
    const json_t *detail, *correction;
    bool has_new = false;
    json_array_foreach (details, i, detail) {
        const char *id = cli_fault_service(all, detail);
        if (json_is_null(json_object_get(ids, id))) {
            continue;
        }
        json_array_foreach (all->stack.corrections, k, correction) {
            if (cli_is(correction, "id", id)) {
                cli_hint(s,
                         "Warning: Your permissions do not cover the change of %s, so it "
                         "is tried without this correction: %s",
                         cli_service_name(s, id), cli_text(correction, "text"));
                cmp_json_set(ids, id, json_null());
                has_new = true;
            }
        }
    }
    return has_new;
}

void cli_corrected_mark(const struct cli_stack *stack, json_t *diff, json_t *job_diff)
{
    size_t i;
    const json_t *correction;
    json_array_foreach (stack->corrections, i, correction) {
        const char *id = cli_text(correction, "id");
        json_t *row = find_update(diff, job_diff, id);
        if (row != NULL) {
            cmp_json_add(row, "corrections", json_string(cli_text(correction, "text")));
        }
    }
}

/* `ids_by_text` maps each text in the rows' "corrections" to its services. */
static void gather_services(json_t *ids_by_text, const json_t *rows)
{
    size_t i, k;
    const json_t *row, *text;
    json_array_foreach (rows, i, row) {
        json_t *id = json_object_get(row, "id");
        json_array_foreach (json_object_get(row, "corrections"), k, text) {
            const json_t *ids = json_object_get(ids_by_text, json_string_value(text));
            if (ids == NULL || json_array_get(ids, json_array_size(ids) - 1) != id) {
                cmp_json_add(ids_by_text, json_string_value(text), json_incref(id));
            }
        }
    }
}

void cli_corrected_print(struct cli_session *s,
                         const json_t *diff,
                         const json_t *job_diff)
{
    json_auto_t *ids_by_text = json_object();
    gather_services(ids_by_text, json_object_get(job_diff, "jobs"));
    gather_services(ids_by_text, json_object_get(diff, "apps"));
    const char *text;
    const json_t *ids;
    json_object_foreach (ids_by_text, text, ids) {
        mu_auto_free char *names = cli_service_names(s, ids);
        cli_say(s, "Correction of %s: %s", names, text);
    }
}
