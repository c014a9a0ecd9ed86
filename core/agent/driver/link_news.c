/* See link_news.h. */
#include "agent/driver/link_news.h"

#include <inttypes.h>
#include <string.h>

#include "base/alloc.h"

#define SEVERAL_TOLD_MS 60000u

void link_news_down(struct link_news *n,
                    const struct mu_host *host,
                    uint64_t link,
                    const char *why,
                    bool has_several_masters)
{
    uint64_t now_ms = host->now_ms(host);
    /* With several masters the reason changes with each attempt, so log it less often. */
    bool may_repeat = !has_several_masters || now_ms - n->told_ms >= SEVERAL_TOLD_MS;
    bool is_news = n->told == NULL || (may_repeat && strcmp(n->told, why) != 0);
    n->told_ms = is_news ? now_ms : n->told_ms;
    host->log(host, is_news ? MU_WARN : MU_DEBUG,
              "no link to the master, tasks keep running", "link=%" PRIu64 " why=%s",
              link, why);
    free(n->told);
    n->told = mu_xstrdup(why);
}

void link_news_up(struct link_news *n)
{
    free(n->told);
    n->told = NULL;
}
