/* See known_leader.h. */
#include "master/machine/known_leader.h"

#include <stdlib.h>
#include <string.h>

#include <muster/log.h>

#include "base/alloc.h"
#include "master/machine/effects.h"
#include "master/machine/structs.h"

void master_forget_leader(struct master *m)
{
    free(m->leader_texts);
    m->leader_texts = NULL;
    m->has_leader = false;
    m->leader = (struct mu_member){0};
}

/* Copy text to *end and move *end behind it. Returns the copy. NULL stays NULL. */
static const char *pack(char **end, const char *text)
{
    if (text == NULL) {
        return NULL;
    }
    size_t size = strlen(text) + 1;
    char *at = memcpy(*end, text, size);
    *end += size;
    return at;
}

static size_t size_of(const char *text)
{
    return text != NULL ? strlen(text) + 1 : 0;
}

void master_on_leader(struct master *m, const struct mu_member *leader)
{
    master_forget_leader(m);
    if (leader == NULL) {
        master_log(m, MU_INFO, "no leading master is known");
        return;
    }
    /* One block holds all strings, so that one free() releases them. */
    m->leader_texts =
        mu_xalloc(size_of(leader->id) + size_of(leader->hostname) + size_of(leader->ip) +
                  size_of(leader->version) + size_of(leader->znode));
    char *end = m->leader_texts;
    m->leader = (struct mu_member){
        .struct_size = sizeof(m->leader),
        .id = pack(&end, leader->id),
        .hostname = pack(&end, leader->hostname),
        .ip = pack(&end, leader->ip),
        .port = leader->port,
        .app_port = leader->app_port,
        .version = pack(&end, leader->version),
        .znode = pack(&end, leader->znode),
    };
    m->has_leader = true;
    master_log(m, MU_INFO, "the leading master is known: master=%s host=%s port=%u",
               leader->id != NULL ? leader->id : "unknown",
               leader->hostname != NULL ? leader->hostname : "unknown", leader->port);
}
