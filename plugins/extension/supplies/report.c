/* See report.h. */
#include "report.h"

#include "kit/alloc.h"

static char *printable_copy(const char *text, size_t max)
{
    char *copy = plug_copy(text, strnlen(text, max));
    for (char *c = copy; *c != '\0'; c++) {
        if ((unsigned char)*c < ' ') {
            *c = '?';
        }
    }
    return copy;
}

char *sup_text_copy(const char *text)
{
    return printable_copy(text, SUP_TEXT_MAX);
}

char *sup_problem_copy(const char *text)
{
    return printable_copy(text, SUP_PROBLEM_MAX);
}

void sup_volumes_add(struct sup_volumes *all,
                     const char *id,
                     uint64_t bytes,
                     dev_t device)
{
    enum { ENCODED_MAX = 40 * 1024, BYTES_BESIDE_ID = 20 };
    all->encoded_bytes += strlen(id) + BYTES_BESIDE_ID;
    if (all->encoded_bytes <= ENCODED_MAX) {
        const struct sup_volume volume = {printable_copy(id, ENCODED_MAX), bytes, device};
        MU_VEC_PUSH(&all->list, volume);
    }
}

void sup_volumes_release(struct sup_volumes *all)
{
    for (size_t i = 0; i < all->list.count; i++) {
        free(all->list.v[i].id);
    }
    free(all->list.v);
    *all = (struct sup_volumes){0};
}

void sup_consumers_rank(struct sup_consumer largest[SUP_CONSUMERS_MAX],
                        const char *id,
                        uint64_t bytes)
{
    struct sup_consumer moving = {sup_text_copy(id), bytes};
    for (size_t i = 0; i < SUP_CONSUMERS_MAX; i++) {
        if (moving.bytes > largest[i].bytes) {
            const struct sup_consumer smaller = largest[i];
            largest[i] = moving;
            moving = smaller;
        }
    }
    free(moving.id);
}

static void release_consumers(struct sup_consumer largest[SUP_CONSUMERS_MAX])
{
    for (size_t i = 0; i < SUP_CONSUMERS_MAX; i++) {
        free(largest[i].id);
    }
}

void sup_report_release(struct sup_report *r)
{
    sup_volumes_release(&r->volumes);
    for (size_t i = 0; i < r->disks.count; i++) {
        free(r->disks.v[i].mount);
        free(r->disks.v[i].purpose);
        release_consumers(r->disks.v[i].logs);
        release_consumers(r->disks.v[i].volumes);
    }
    for (size_t i = 0; i < r->certificates.count; i++) {
        free(r->certificates.v[i].source);
    }
    release_consumers(r->memory.largest);
    free(r->disks.v);
    free(r->certificates.v);
    free(r->failure);
    free(r->engine_problem);
    *r = (struct sup_report){0};
}
