/* See handout.h. */
#include "handout.h"

#include "kit/codec_channel.h"
#include "seats.h"

enum { HANDOUTS_MAX = 4, SILENCE_MS = 10 * 1000, AGAIN_MS = 5000, DOUBLINGS_MAX = 6 };

struct idn_handout {
    struct identities *s;
    char *agent_id;
    struct plug_channel *channel;
    bool is_over;
};

static void on_handout_line(void *arg, const json_t *line, bool is_last)
{
    struct idn_handout *h = arg;
    struct idn_seat *seat = mu_map_get(&h->s->seats, h->agent_id);
    if (is_last && seat != NULL) {
        const char *reason = plug_text(line, "reason");
        free(seat->trouble);
        seat->trouble = reason[0] != '\0' ? mu_xasprintf("%.300s", reason) : NULL;
    }
    h->is_over = is_last;
    idn_wake(h->s);
}

static void send_secret(struct identities *s, const char *agent_id, const char *secret)
{
    json_auto_t *body = json_pack("{s:o}", "secret", plug_string(secret));
    const struct plug_order order = {
        agent_id, IDN_PATH, body, "its agent lacks the extension identities", SILENCE_MS};
    struct idn_handout *h = MU_NEW(struct idn_handout);
    h->s = s;
    h->agent_id = mu_xstrdup(agent_id);
    h->channel = plug_channel_open(s->host, s->core, &order, on_handout_line, h);
    h->is_over = h->channel == NULL;
    MU_VEC_PUSH(&s->handouts, h);
}

/* The id follows from the agent's, so a leader that has lost the record makes it again.
 */
static struct idn_record *offer_record(struct identities *s, const char *agent_id)
{
    const struct idn_world w = idn_world_of(s);
    const char *name = idn_standing(&w, agent_id).hostname;
    struct idn_record *r =
        idn_secret_record(&s->book, &s->key, idn_id_derive("agent", agent_id).s, name);
    while (r->is_revoked || r->is_bound) {
        r = idn_secret_record(&s->book, &s->key, idn_id_derive("after", r->id).s, name);
    }
    idn_bind(&w, r, agent_id, false);
    return r;
}

/* Return the agent's own secret, or NULL if the agent has it or gets none. */
static char *
missing_secret(struct identities *s, const char *agent_id, const struct idn_seat *seat)
{
    struct idn_record *r = mu_map_get(&s->book.owners, agent_id);
    /* Only a new join, which gives a master's credential, gets past a revocation. */
    if (r != NULL && r->is_revoked && seat->kind != IDN_OF_MASTERS) {
        return NULL;
    }
    r = r != NULL && !r->is_revoked ? r : offer_record(s, agent_id);
    if (seat->kind == IDN_OF_MASTERS && !r->is_of_master) {
        r->is_of_master = true;
        idn_book_touch(&s->book, r, s->host->wall_ms(s->host));
    }
    mu_auto_free char *secret = idn_secret_make(&s->key, r->id, r->name);
    const struct idn_hash hash = idn_hash_of(secret);
    if (strcmp(hash.s, r->hash.s) == 0) {
        return seat->kind != IDN_OWN ? mu_steal(&secret) : NULL;
    }
    /* The CA has another key. */
    if (strcmp(hash.s, r->next.s) != 0) {
        r->next = hash;
        idn_book_touch(&s->book, r, s->host->wall_ms(s->host));
    }
    return mu_steal(&secret);
}

/* Returns whether the agent needs nothing more. */
static bool serve_seat(struct identities *s, const char *agent_id, struct idn_seat *seat)
{
    const struct idn_world w = idn_world_of(s);
    struct idn_record *owner = mu_map_get(&s->book.owners, agent_id);
    if (seat->kind == IDN_HAND_MADE ||
        idn_standing(&w, agent_id).presence != PLUG_AGENT_CONNECTED) {
        return true;
    }
    if (seat->kind == IDN_OWN && owner != NULL && !owner->is_revoked) {
        idn_bind(&w, owner, agent_id, true);
    }
    mu_auto_free char *secret = missing_secret(s, agent_id, seat);
    if (secret == NULL) {
        return true;
    }
    seat->due_ms = idn_now(s) + ((uint64_t)AGAIN_MS << seat->tries);
    seat->tries += seat->tries < DOUBLINGS_MAX;
    send_secret(s, agent_id, secret);
    return false;
}

void idn_handout_step(struct identities *s)
{
    for (size_t i = s->handouts.count; i-- > 0;) {
        struct idn_handout *h = s->handouts.v[i];
        if (h->is_over || !s->leads) {
            plug_channel_close(h->channel);
            free(h->agent_id);
            free(h);
            MU_VEC_REMOVE_SWAP(&s->handouts, i);
        }
    }
    /* Without the store's records, this leader might not know of a revocation. */
    bool is_informed = s->leads && (s->records.is_loaded || s->records.calls == NULL);
    bool may_give_own = idn_wants_own(&s->book) && s->key.is_set && !s->has_doubtful_peer;
    if (!is_informed || !may_give_own) {
        return;
    }
    uint64_t now_ms = idn_now(s);
    mu_map_foreach_safe (e, &s->unsettled) {
        struct idn_seat *seat = e->value;
        if (seat->due_ms > now_ms) {
            continue;
        }
        if (s->handouts.count >= HANDOUTS_MAX) {
            break;
        }
        if (serve_seat(s, e->key, seat)) {
            (void)mu_map_remove(&s->unsettled, e->key);
        }
        if (!s->host->has_time(s->host)) {
            break; /* the next tick goes on */
        }
    }
}
