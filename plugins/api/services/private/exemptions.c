/* See exemptions.h. */
#include "exemptions.h"

#include "kit/alloc.h"
#include "kit/texts.h"
#include "services/reach.h"

#define FIRST_LINE "exemptions\n"

const char *prl_call_service(const char *call)
{
    return strchr(call, ' ') + 1;
}

static char *copy_group(const char *id)
{
    return plug_copy(id, svc_group_len(id));
}

static bool has_group_of(const struct mu_map *groups, const char *id)
{
    return mu_map_get_len(groups, id, svc_group_len(id)) != NULL;
}

static void add_entry(struct prl_exemptions *x, struct mu_map *set, const char *entry)
{
    static char present;
    x->has_changed |= mu_map_put(set, entry, &present) == NULL;
}

static void remove_entry(struct prl_exemptions *x, struct mu_map *set, const char *entry)
{
    x->has_changed |= mu_map_remove(set, entry) != NULL;
}

void prl_exemptions_admit(struct prl_exemptions *x, const char *id, bool is_of_project)
{
    mu_auto_free char *group = copy_group(id);
    add_entry(x, &x->old_groups, group);
    if (is_of_project) {
        add_entry(x, &x->waiting, group);
    }
}

void prl_exemptions_list(const struct prl_exemptions *x,
                         const char *service,
                         struct mu_strings *out)
{
    if (has_group_of(&x->waiting, service)) {
        mu_map_foreach (e, &x->old_groups) {
            if (!svc_has_group(service, e->key, strlen(e->key))) {
                mu_strings_add(out, e->key);
            }
        }
        return;
    }
    mu_map_foreach (e, &x->calls) {
        mu_auto_free char *group = copy_group(e->key);
        if (svc_has_group(prl_call_service(e->key), service, svc_group_len(service)) &&
            !plug_is_listed(out, group)) {
            mu_strings_add(out, group);
        }
    }
}

void prl_exemptions_note(struct prl_exemptions *x,
                         const char *caller,
                         const char *service)
{
    struct mu_strings exempt = {0};
    mu_auto_free char *group = copy_group(caller);
    prl_exemptions_list(x, service, &exempt);
    if (plug_is_listed(&exempt, group)) {
        mu_auto_free char *call = plug_format("%s %s", caller, service);
        add_entry(x, &x->calls, call);
    }
    mu_strings_release(&exempt);
}

void prl_exemptions_close(struct prl_exemptions *x, const char *project)
{
    remove_entry(x, &x->waiting, project);
}

void prl_exemptions_prune(struct prl_exemptions *x,
                          const struct prl_exemption_facts *facts)
{
    mu_map_foreach_safe (e, &x->waiting) {
        if (mu_map_get(facts->groups, e->key) == NULL) {
            remove_entry(x, &x->waiting, e->key);
        }
    }
    mu_map_foreach_safe (e, &x->old_groups) {
        if (mu_map_get(facts->groups, e->key) == NULL || x->waiting.count == 0) {
            remove_entry(x, &x->old_groups, e->key);
        }
    }
    mu_map_foreach_safe (e, &x->calls) {
        mu_auto_free char *caller = plug_copy(e->key, strcspn(e->key, " "));
        const char *service = prl_call_service(e->key);
        if (!has_group_of(facts->groups, caller) ||
            !has_group_of(facts->groups, service) ||
            (!has_group_of(&x->waiting, service) &&
             !facts->is_needed(facts->arg, caller, service))) {
            remove_entry(x, &x->calls, e->key);
        }
    }
}

/* ---- the stored form ---- */

static void encode_set(const struct mu_map *set, const char *word, struct mu_buf *out)
{
    mu_map_foreach (e, set) {
        (void)mu_buf_printf(out, "%s %s\n", word, e->key); /* the caller checks `out` */
    }
}

void prl_exemptions_encode(const struct prl_exemptions *x, struct mu_buf *out)
{
    (void)mu_buf_puts(out, FIRST_LINE);
    encode_set(&x->old_groups, "old", out);
    encode_set(&x->waiting, "waiting", out);
    encode_set(&x->calls, "call", out);
}

bool prl_exemptions_decode(const char *text, struct prl_exemptions *out)
{
    if (strncmp(text, FIRST_LINE, strlen(FIRST_LINE)) != 0) {
        return false;
    }
    mu_auto_free char *copy = plug_strdup(text + strlen(FIRST_LINE));
    char *rest = copy;
    while (rest != NULL && *rest != '\0') {
        char *entry = strsep(&rest, "\n");
        const char *word = strsep(&entry, " ");
        bool is_pair = entry != NULL && strchr(entry, ' ') != NULL;
        if (entry != NULL && strcmp(word, "old") == 0 && !is_pair) {
            add_entry(out, &out->old_groups, entry);
        } else if (entry != NULL && strcmp(word, "waiting") == 0 && !is_pair) {
            add_entry(out, &out->waiting, entry);
        } else if (strcmp(word, "call") == 0 && is_pair) {
            add_entry(out, &out->calls, entry);
        } else {
            return false;
        }
    }
    out->has_changed = false;
    return rest != NULL;
}

void prl_exemptions_release(struct prl_exemptions *x)
{
    mu_map_release(&x->old_groups);
    mu_map_release(&x->waiting);
    mu_map_release(&x->calls);
    x->has_changed = false;
}
