/* See required.h. */
#include "required.h"

#include "engine/engine.h"
#include "kit/alloc.h"

enum { REQUIRED_TIMEOUT_MS = 60000 };

/* NULL after the last volume. */
static const char *current_volume(const struct dkr_container *c)
{
    const struct mu_strings *names = &c->conduct->required_volumes;
    return c->required.found < names->count ? names->v[c->required.found] : NULL;
}

static void ask_for_volume(struct dkr_container *c);

static void on_volume_seen(void *arg, const struct dkr_reply *reply)
{
    struct dkr_container *c = arg;
    c->call = NULL;
    if (reply->outcome == DKR_OK) {
        c->required.found++;
        ask_for_volume(c);
        return;
    }
    const char *name = current_volume(c);
    mu_auto_free char *missing =
        plug_format("the external volume '%.100s' does not exist on this host. Create it "
                    "with 'docker volume create'",
                    name);
    /* This call creates nothing, even if its outcome is unknown. The event has no status,
     * because the machine would take 404 for a missing image. */
    c->handle(c,
              &(struct dkr_event){
                  .type = DKR_EV_ANSWER,
                  .outcome = reply->outcome == DKR_REFUSED ? DKR_REFUSED : DKR_UNREACHED,
                  .text = reply->http_status == 404 ? missing : reply->text});
}

static void ask_for_volume(struct dkr_container *c)
{
    const char *name = current_volume(c);
    if (name == NULL) {
        c->required.next(c);
        return;
    }
    MU_AUTO_BUF(path, SIZE_MAX);
    (void)mu_buf_puts(&path, "/volumes/");
    dkr_url_encode(&path, name);
    const struct dkr_ask ask = {
        .method = "GET", .path = mu_buf_str(&path), .timeout_ms = REQUIRED_TIMEOUT_MS};
    c->call = dkr_engine_ask(c->in->engine, &ask, on_volume_seen, c);
}

void dkr_required_check(struct dkr_container *c, void (*next)(struct dkr_container *c))
{
    c->required.found = 0;
    c->required.next = next;
    ask_for_volume(c);
}
