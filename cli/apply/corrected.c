/* See corrected.h. */
#include "cli/apply/corrected.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/apply/again.h"
#include "cli/apply/faults.h"
#include "cli/fields.h"
#include "cli/output/service_name.h"
#include "cli/session.h"
#include "cli/translate/apps.h"
#include "cli/translate/defaults/table.h"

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
    static const char *const members[] = {
        "container.docker.", "args", "cmd", "env", "files", "labels"};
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

static bool
comes_from_upgrade(const struct cli_stack *stack, const char *id, const char *member)
{
    size_t i;
    const json_t *correction;
    json_array_foreach (stack->corrections, i, correction) {
        if (cli_is(correction, "id", id) && cli_is(correction, "member", member)) {
            return true;
        }
    }
    /* The masters add these two defaults. */
    const json_t *app = cli_find(json_object_get(stack->group, "apps"), "id", id);
    return (strcmp(member, "quickFailover") == 0 || strcmp(member, "keepSpread") == 0) &&
           json_object_get(app, member) == NULL;
}

static bool differs_only_by_upgrade(const struct cli_stack *stack, const json_t *row)
{
    size_t i;
    const json_t *change, *changes = json_object_get(row, "changes");
    json_array_foreach (changes, i, change) {
        if (!comes_from_upgrade(stack, cli_text(row, "id"), cli_text(change, "member"))) {
            return false;
        }
    }
    return json_array_size(changes) > 0 && !replaces_instances(row);
}

static void mark_kept_defaults(const struct cli_stack *stack, json_t *rows)
{
    size_t i;
    json_t *row;
    json_array_foreach (rows, i, row) {
        json_t *list = json_object_get(stack->kept_defaults, cli_text(row, "id"));
        if (json_array_size(list) > 0) {
            cmp_json_set(row, CMP_KEPT_FIELD, json_incref(list));
        }
    }
}

void cli_corrected_mark(const struct cli_stack *stack, json_t *diff, json_t *job_diff)
{
    mark_kept_defaults(stack, json_object_get(diff, "apps"));
    mark_kept_defaults(stack, json_object_get(job_diff, "jobs"));
    size_t i;
    const json_t *correction;
    json_array_foreach (stack->corrections, i, correction) {
        const char *id = cli_text(correction, "id");
        json_t *row = find_update(diff, job_diff, id);
        if (row != NULL) {
            cmp_json_add(row, "corrections", json_string(cli_text(correction, "text")));
        }
        if (differs_only_by_upgrade(stack, find_update(diff, NULL, id))) {
            cmp_json_set(row, "onlyDefaults", json_true());
        }
    }
}

/* `ids_by_text` maps each text in the rows' list `key` to its services. */
static void gather_services(json_t *ids_by_text, const json_t *rows, const char *key)
{
    size_t i, k;
    const json_t *row, *text;
    json_array_foreach (rows, i, row) {
        json_t *id = json_object_get(row, "id");
        json_array_foreach (json_object_get(row, key), k, text) {
            const json_t *ids = json_object_get(ids_by_text, json_string_value(text));
            if (ids == NULL || json_array_get(ids, json_array_size(ids) - 1) != id) {
                cmp_json_add(ids_by_text, json_string_value(text), json_incref(id));
            }
        }
    }
}

static void
print_kept_defaults(struct cli_session *s, const json_t *diff, const json_t *job_diff)
{
    json_auto_t *ids_by_entry = json_object();
    gather_services(ids_by_entry, json_object_get(diff, "apps"), CMP_KEPT_FIELD);
    gather_services(ids_by_entry, json_object_get(job_diff, "jobs"), CMP_KEPT_FIELD);
    if (json_object_size(ids_by_entry) == 0) {
        return;
    }
    cli_say(s, "%s",
            cli_has(&s->args, CLI_DROP_DEFAULTS)
                ? "Old defaults that stay, because this cluster or your permissions "
                  "allow no other:"
                : "Kept defaults (deploy with --drop-kept-defaults to drop them):");
    const char *entry;
    const json_t *ids;
    json_object_foreach (ids_by_entry, entry, ids) {
        mu_auto_free char *names = cli_service_names(s, ids);
        cli_say(s, "  %s (%s): %s", entry, names, cmp_default_meaning(entry));
    }
}

void cli_corrected_print(struct cli_session *s,
                         const json_t *diff,
                         const json_t *job_diff)
{
    json_auto_t *ids_by_text = json_object();
    gather_services(ids_by_text, json_object_get(job_diff, "jobs"), "corrections");
    gather_services(ids_by_text, json_object_get(diff, "apps"), "corrections");
    const char *text;
    const json_t *ids;
    json_object_foreach (ids_by_text, text, ids) {
        mu_auto_free char *names = cli_service_names(s, ids);
        cli_say(s, "Correction of %s: %s", names, text);
    }
    if (s->mode == CLI_MODE_COMPARE || cli_has(&s->args, CLI_DROP_DEFAULTS)) {
        print_kept_defaults(s, diff, job_diff);
    }
}
