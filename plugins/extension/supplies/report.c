/* See report.h. */
#include "report.h"

#include "kit/alloc.h"

char *sup_text_copy(const char *text)
{
    char *copy = plug_copy(text, strnlen(text, SUP_TEXT_MAX));
    for (char *c = copy; *c != '\0'; c++) {
        if ((unsigned char)*c < ' ') {
            *c = '?';
        }
    }
    return copy;
}

void sup_report_release(struct sup_report *r)
{
    for (size_t i = 0; i < r->disks.count; i++) {
        free(r->disks.v[i].mount);
        free(r->disks.v[i].purpose);
    }
    for (size_t i = 0; i < r->certificates.count; i++) {
        free(r->certificates.v[i].source);
    }
    for (size_t i = 0; i < SUP_CONSUMERS_MAX; i++) {
        free(r->memory.largest[i].id);
    }
    free(r->disks.v);
    free(r->certificates.v);
    free(r->failure);
    *r = (struct sup_report){0};
}
