/* See folders.h. */
#include "folders.h"

#include "container.h"
#include "interfaces/folders.h"
#include "kit/alloc.h"

struct dkr_folder_wait {
    struct dkr_container *c; /* NULL: cancelled */
    void (*next)(struct dkr_container *c);
};

static void on_folders_ready(void *arg, const char *failure)
{
    mu_auto_free struct dkr_folder_wait *wait = arg;
    struct dkr_container *c = wait->c;
    if (c == NULL) {
        return;
    }
    c->folder_wait = NULL;
    if (failure == NULL) {
        wait->next(c);
        return;
    }
    mu_auto_free char *text =
        plug_format("restore the files of a directory: %s", failure);
    c->handle(c, &(struct dkr_event){
                     .type = DKR_EV_ANSWER, .outcome = DKR_REFUSED, .text = text});
}

void dkr_folders_await(struct dkr_container *c, void (*next)(struct dkr_container *c))
{
    c->folder_wait = PLUG_NEW(struct dkr_folder_wait);
    *c->folder_wait = (struct dkr_folder_wait){c, next};
    if (!plug_folders_prepare(c->in->host, c->task, on_folders_ready, c->folder_wait)) {
        on_folders_ready(c->folder_wait, NULL);
    }
}

void dkr_folders_cancel(struct dkr_container *c)
{
    if (c->folder_wait != NULL) {
        c->folder_wait->c = NULL;
        c->folder_wait = NULL;
    }
}
