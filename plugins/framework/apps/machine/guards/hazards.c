/* See hazards.h. */
#include "machine/guards/hazards.h"

#include "base/vec.h"

static const char *keep_hazard_text(struct hazards *all, const char *text)
{
    if (text == NULL) {
        return NULL;
    }
    mu_strings_add(&all->texts, text);
    return all->texts.v[all->texts.count - 1];
}

void hazards_add(struct hazards *all, const struct mu_hazard *hazard)
{
    struct mu_hazard copy = *hazard;
    copy.app_id = keep_hazard_text(all, hazard->app_id);
    copy.path = keep_hazard_text(all, hazard->path);
    copy.text = keep_hazard_text(all, hazard->text);
    copy.named.without = keep_hazard_text(all, hazard->named.without);
    copy.named.app_id = keep_hazard_text(all, hazard->named.app_id);
    MU_VEC_PUSH(all, copy);
}

void hazards_release(struct hazards *all)
{
    mu_strings_release(&all->texts);
    MU_VEC_RELEASE(all);
}
