/* See findings.h. */
#include "verdict/findings.h"

#include <string.h>

#include "kit/alloc.h"

#define JOINED_MAX 1000
#define VICTIMS_MAX 3

struct kept_finding {
    struct mu_finding f;
    bool is_loss;
    const char *own_text, *victims;
    size_t victim_count;
};

static const char *keep_text(struct mst_findings *l, const char *text)
{
    if (text != NULL) {
        mu_strings_add(&l->texts, text);
    }
    return text != NULL ? l->texts.v[l->texts.count - 1] : NULL;
}

void mst_findings_add(struct mst_findings *l,
                      const struct mu_finding *f,
                      enum mst_loss loss)
{
    struct kept_finding *k = mu_map_get(&l->by_key, f->key);
    if (k == NULL) {
        k = PLUG_NEW(struct kept_finding);
        k->f.key = mu_map_add(&l->by_key, f->key, k);
        k->f.text = keep_text(l, f->text);
        k->f.command = keep_text(l, f->command != NULL ? f->command : "muster status");
        k->f.app_id = keep_text(l, f->app_id);
        k->f.cause = keep_text(l, f->cause);
    } else if (strlen(k->f.text) < JOINED_MAX) {
        mu_auto_free char *both = plug_format("%s; %s", k->f.text, f->text);
        k->f.text = keep_text(l, both);
    }
    k->f.since_ms = k->f.since_ms != 0 ? k->f.since_ms : f->since_ms;
    k->is_loss = k->is_loss || loss != MST_NO_LOSS;
    l->lost_master = loss == MST_LOST_MASTER ? k->f.key : l->lost_master;
}

void mst_findings_name_victim(struct mst_findings *l, const char *key, const char *app_id)
{
    struct kept_finding *k = mu_map_get(&l->by_key, key);
    if (k == NULL || k->victim_count > VICTIMS_MAX) {
        return;
    }
    if (k->victim_count++ == 0) {
        k->own_text = k->f.text;
        k->victims = keep_text(l, app_id);
    } else {
        mu_auto_free char *longer = plug_format(
            "%s, %s", k->victims, k->victim_count > VICTIMS_MAX ? "and more" : app_id);
        k->victims = keep_text(l, longer);
    }
    mu_auto_free char *text = plug_format(
        "%s %s down: %s", k->victims, k->victim_count == 1 ? "is" : "are", k->own_text);
    k->f.text = keep_text(l, text);
}

struct mu_finding mst_findings_get(const struct mst_findings *l,
                                   const struct mu_map_entry *e)
{
    struct mu_finding f = ((const struct kept_finding *)e->value)->f;
    if (f.cause != NULL && strcmp(f.cause, MU_CAUSE_EXPECTED) == 0) {
        return f;
    }
    if (f.cause != NULL && strcmp(f.cause, MU_A_LOST_MASTER) == 0) {
        f.cause = l->lost_master;
    }
    const struct kept_finding *cause =
        f.cause != NULL ? mu_map_get(&l->by_key, f.cause) : NULL;
    f.cause = cause != NULL && cause->is_loss && cause != e->value ? f.cause : NULL;
    return f;
}

void mst_findings_release(struct mst_findings *l)
{
    mu_map_foreach (e, &l->by_key) {
        free(e->value);
    }
    mu_map_release(&l->by_key);
    mu_strings_release(&l->texts);
}
