/* See codec.h. */
#include "codec.h"

#include "kit/codec_routes.h"
#include "shapes.h"

void idn_place_release(struct idn_place *p)
{
    free(p->agent_id);
    free(p->hostname);
}

void idn_record_destroy(struct idn_record *r)
{
    if (r == NULL) {
        return;
    }
    for (size_t i = 0; i < r->places.count; i++) {
        idn_place_release(&r->places.v[i]);
    }
    MU_VEC_RELEASE(&r->places);
    free(r->name);
    free(r->line);
    free(r);
}

char *idn_record_encode(const struct idn_record *r)
{
    json_t *places = json_array();
    for (size_t i = 0; i < r->places.count; i++) {
        const struct idn_place *p = &r->places.v[i];
        json_array_append_new(
            places,
            json_pack("{s:o, s:o, s:I, s:b}", PLACE.agent.key, plug_string(p->agent_id),
                      PLACE.hostname.key, plug_string(p->hostname), PLACE.port.key,
                      (json_int_t)p->port, PLACE.proven.key, p->is_proven));
    }
    json_auto_t *j =
        json_pack("{s:s, s:o, s:s, s:s, s:o, s:b, s:b, s:b, s:I}", CREDENTIAL.id.key,
                  r->id, CREDENTIAL.name.key, plug_string(r->name), CREDENTIAL.hash.key,
                  r->hash.s, CREDENTIAL.next.key, r->next.s, CREDENTIAL.places.key,
                  places, CREDENTIAL.bound.key, r->is_bound, CREDENTIAL.master.key,
                  r->is_of_master, CREDENTIAL.revoked.key, r->is_revoked,
                  CREDENTIAL.stamp.key, (json_int_t)r->stamp);
    return json_dumps(j, JSON_COMPACT);
}

static bool copy_digits(const char *text, size_t digits, char *out)
{
    if (strlen(text) != digits || strspn(text, "0123456789abcdef") != digits) {
        return false;
    }
    memcpy(out, text, digits + 1);
    return true;
}

/* A stamp must have room to grow. */
static bool is_stamp(json_int_t stamp)
{
    return stamp >= 0 && stamp < INT64_MAX / 2;
}

static bool decode_place(json_t *j, struct idn_record *r)
{
    const char *agent_id, *hostname;
    json_int_t port;
    int is_proven;
    if (json_unpack(j, "{s:s, s:s, s:I, s:b}", PLACE.agent.key, &agent_id,
                    PLACE.hostname.key, &hostname, PLACE.port.key, &port,
                    PLACE.proven.key, &is_proven) != 0) {
        return false;
    }
    const struct idn_place place = {mu_xstrdup(agent_id), mu_xstrdup(hostname),
                                    (uint32_t)port, is_proven != 0};
    MU_VEC_PUSH(&r->places, place);
    return true;
}

struct idn_record *idn_record_decode(const char *line, size_t len)
{
    json_auto_t *j = json_loadb(line, len, 0, NULL);
    const char *id, *name, *hash, *next;
    json_t *places;
    int is_bound, is_of_master, is_revoked;
    json_int_t stamp;
    if (json_unpack(j, "{s:s, s:s, s:s, s:s, s:o, s:b, s:b, s:b, s:I}", CREDENTIAL.id.key,
                    &id, CREDENTIAL.name.key, &name, CREDENTIAL.hash.key, &hash,
                    CREDENTIAL.next.key, &next, CREDENTIAL.places.key, &places,
                    CREDENTIAL.bound.key, &is_bound, CREDENTIAL.master.key, &is_of_master,
                    CREDENTIAL.revoked.key, &is_revoked, CREDENTIAL.stamp.key,
                    &stamp) != 0) {
        return NULL;
    }
    struct idn_record *r = MU_NEW(struct idn_record);
    r->name = mu_xstrdup(name);
    r->is_bound = is_bound != 0;
    r->is_revoked = is_revoked != 0;
    r->is_of_master = is_of_master != 0;
    r->stamp = stamp;
    bool is_good = is_stamp(stamp) && json_is_array(places) &&
                   copy_digits(id, IDN_ID_DIGITS, r->id) &&
                   copy_digits(hash, IDN_HASH_DIGITS, r->hash.s) &&
                   (next[0] == '\0' || copy_digits(next, IDN_HASH_DIGITS, r->next.s));
    for (size_t i = 0; is_good && i < json_array_size(places); i++) {
        is_good = decode_place(json_array_get(places, i), r);
    }
    if (!is_good) {
        idn_record_destroy(mu_steal(&r));
    }
    return r;
}

char *idn_policy_encode(const struct idn_policy *p)
{
    json_auto_t *j =
        json_pack("{s:[i, I], s:[i, I]}", POLICY.masters.key, p->masters.value,
                  (json_int_t)p->masters.stamp, POLICY.shared.key, p->shared.value,
                  (json_int_t)p->shared.stamp);
    return json_dumps(j, JSON_COMPACT);
}

/* Stored records can have values up to 3. Those above `max` count as 0. */
static bool decode_fact(json_t *j, int max, struct idn_fact *out)
{
    json_int_t stamp = 0;
    int value = 0;
    bool is_pair = json_unpack(j, "[i, I]", &value, &stamp) == 0;
    *out = (struct idn_fact){value <= max ? value : 0, stamp};
    return is_pair && is_stamp(stamp) && value >= 0 && value <= 3;
}

bool idn_policy_decode(const char *line, size_t len, struct idn_policy *out)
{
    json_auto_t *j = json_loadb(line, len, 0, NULL);
    return decode_fact(plug_get(j, POLICY.masters), IDN_MASTERS_ABLE, &out->masters) &&
           decode_fact(plug_get(j, POLICY.shared), IDN_SHARED_ENDED, &out->shared);
}
