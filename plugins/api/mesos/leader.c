/* See leader.h. */
#include "leader.h"

#include <stdio.h>
#include <string.h>

#include <muster/buf.h>

/* Prefer the host name. The name can be missing if a system other than Muster announced
 * the leader. */
const char *mso_host_of(const struct mu_member *member)
{
    const char *name = member->hostname;
    return name != NULL && name[0] != '\0' ? name : member->ip != NULL ? member->ip : "";
}

struct leader {
    bool leading;
    char address[320]; /* "host:port"; "": no leader is known */
};

static void take_leader(void *arg, const void *row)
{
    const struct mu_master_row *master = row;
    struct leader *l = arg;
    l->leading = master->leading;
    if (master->leader != NULL) {
        const char *host = mso_host_of(master->leader);
        bool is_ip6 = strchr(host, ':') != NULL;
        (void)snprintf(l->address, sizeof(l->address),
                       is_ip6 ? "[%.255s]:%u" : "%.255s:%u", host, master->leader->port);
    }
}

static void redirect(const struct mso_route *r,
                     struct mu_http_exchange *x,
                     const struct leader *l,
                     const char *path,
                     const char *query)
{
    /* Most elections are short, so the client should try again soon. */
    if (l->address[0] == '\0') {
        static const struct mu_http_header headers[] = {
            {"Content-Type", "text/plain; charset=utf-8"}, {"Retry-After", "1"}};
        static const char text[] = "No leader elected";
        r->mso->host->http_reply(x, 503, headers, 2, text, sizeof(text) - 1);
        return;
    }
    struct mu_buf location;
    mu_buf_init(&location, 65536);
    /* As in Mesos, the URL has no scheme. So a client that used HTTPS continues with
     * HTTPS. */
    mu_buf_printf(&location, "//%s%s%s%s", l->address, path, query[0] != '\0' ? "?" : "",
                  query);
    const struct mu_http_header headers[] = {{"Location", mu_buf_str(&location)}};
    /* With 307, the client repeats the same method. Many clients turn a POST into a GET
     * after 302. */
    r->mso->host->http_reply(x, 307, headers, 1, NULL, 0);
    mu_buf_release(&location);
}

bool mso_lead_or_redirect(const struct mso_route *r,
                          struct mu_http_exchange *x,
                          const struct mu_http_request *req)
{
    struct leader l = {0};
    (void)r->mso->core->query(r->mso->core, MU_Q_MASTER, NULL, take_leader, &l);
    if (!l.leading) {
        redirect(r, x, &l, req->path, req->query);
    }
    return l.leading;
}

void mso_on_redirect(void *arg,
                     struct mu_http_exchange *x,
                     const struct mu_http_request *req)
{
    (void)req;
    const struct mso_route *r = arg;
    struct leader l = {0};
    (void)r->mso->core->query(r->mso->core, MU_Q_MASTER, NULL, take_leader, &l);
    redirect(r, x, &l, "", "");
}
