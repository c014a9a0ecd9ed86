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
    free(r->engine_problem);
    *r = (struct sup_report){0};
}
