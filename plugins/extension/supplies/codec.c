/* See codec.h. */
#include "codec.h"

#include "kit/alloc.h"
#include "kit/codec_routes.h"
#include "views/resource_details.h"

static json_t *encode_amount(struct sup_amount a)
{
    return json_pack("{s:I,s:I}", "used", (json_int_t)a.used, "all", (json_int_t)a.all);
}

static struct sup_amount decode_amount(const json_t *parent, const char *key)
{
    int64_t used = plug_number(json_object_get(parent, key), "used");
    int64_t all = plug_number(json_object_get(parent, key), "all");
    if (used < 0 || all <= 0) {
        return (struct sup_amount){0};
    }
    return (struct sup_amount){(uint64_t)(used < all ? used : all), (uint64_t)all};
}

static uint64_t decode_count(const json_t *parent, const char *key)
{
    int64_t bytes = plug_number(parent, key);
    return bytes > 0 ? (uint64_t)bytes : 0;
}

static json_t *encode_consumers(const struct sup_consumer all[SUP_CONSUMERS_MAX])
{
    json_t *json = json_array();
    for (size_t i = 0; i < SUP_CONSUMERS_MAX && all[i].id != NULL; i++) {
        (void)json_array_append_new(json,
                                    json_pack("{s:o,s:I}", "id", plug_string(all[i].id),
                                              "bytes", (json_int_t)all[i].bytes));
    }
    return json;
}

static void decode_consumers(const json_t *json,
                             struct sup_consumer out[SUP_CONSUMERS_MAX])
{
    for (size_t i = 0; i < json_array_size(json) && i < SUP_CONSUMERS_MAX; i++) {
        const json_t *one = json_array_get(json, i);
        out[i] = (struct sup_consumer){sup_text_copy(plug_text(one, "id")),
                                       decode_count(one, "bytes")};
    }
}

static json_t *encode_disk(const struct sup_disk *d)
{
    return json_pack("{s:o,s:o,s:o,s:o,s:o,s:o}", "mount", plug_string(d->mount),
                     "purpose", plug_string(d->purpose), "bytes", encode_amount(d->bytes),
                     "inodes", encode_amount(d->inodes), "logs",
                     encode_consumers(d->logs), "volumes", encode_consumers(d->volumes));
}

static void decode_disk(const json_t *json, struct sup_report *r)
{
    struct sup_disk d = {.mount = sup_text_copy(plug_text(json, "mount")),
                         .purpose = sup_text_copy(plug_text(json, "purpose")),
                         .bytes = decode_amount(json, "bytes"),
                         .inodes = decode_amount(json, "inodes")};
    decode_consumers(json_object_get(json, "logs"), d.logs);
    decode_consumers(json_object_get(json, "volumes"), d.volumes);
    MU_VEC_PUSH(&r->disks, d);
}

static json_t *encode_certificate(const struct sup_certificate *c)
{
    return json_pack("{s:i,s:o,s:I,s:I}", "kind", (int)c->kind, "source",
                     plug_string(c->source), "from", (json_int_t)c->from_ms, "until",
                     (json_int_t)c->until_ms);
}

static void decode_certificate(const json_t *json, struct sup_report *r)
{
    int64_t kind = plug_number(json, "kind");
    int64_t from_ms = plug_number(json, "from");
    int64_t until_ms = plug_number(json, "until");
    if (kind >= 0 && kind < SUP_CERTIFICATE_KINDS && until_ms > 0) {
        const struct sup_certificate c = {.kind = (enum sup_certificate_kind)kind,
                                          .source =
                                              sup_text_copy(plug_text(json, "source")),
                                          .from_ms = from_ms > 0 ? from_ms : 0,
                                          .until_ms = until_ms};
        MU_VEC_PUSH(&r->certificates, c);
    }
}

static json_t *encode_memory(const struct sup_memory *m)
{
    return json_pack("{s:o,s:o,s:b,s:I,s:o}", "host", encode_amount(m->host), "slice",
                     encode_amount(m->slice), "oom", m->had_oom, "tasks",
                     (json_int_t)m->task_bytes, "largest", encode_consumers(m->largest));
}

static void decode_memory(const json_t *json, struct sup_memory *out)
{
    out->host = decode_amount(json, "host");
    out->slice = decode_amount(json, "slice");
    out->had_oom = json_is_true(json_object_get(json, "oom"));
    out->task_bytes = decode_count(json, "tasks");
    decode_consumers(json_object_get(json, "largest"), out->largest);
}

static json_t *encode_volumes(const struct sup_volumes *all)
{
    json_t *json = json_object();
    for (size_t i = 0; i < all->list.count; i++) {
        const struct sup_volume *v = &all->list.v[i];
        (void)json_object_set_new(json, v->id, json_integer((json_int_t)v->bytes));
    }
    return json;
}

static void decode_volumes(json_t *json, struct sup_volumes *out)
{
    const char *id;
    const json_t *bytes;
    json_object_foreach (json, id, bytes) {
        if (json_is_integer(bytes)) {
            sup_volumes_add(out, id, decode_count(json, id), 0);
        }
    }
}

char *sup_report_encode(const struct sup_report *r)
{
    json_t *disks = json_array();
    json_t *certificates = json_array();
    for (size_t i = 0; i < r->disks.count; i++) {
        (void)json_array_append_new(disks, encode_disk(&r->disks.v[i]));
    }
    for (size_t i = 0; i < r->certificates.count; i++) {
        (void)json_array_append_new(certificates,
                                    encode_certificate(&r->certificates.v[i]));
    }
    json_auto_t *json = json_pack(
        "{s:b,s:o,s:o,s:o,s:o,s:o,s:o*}", "ok", true, "platform",
        plug_string(r->platform.s), "disks", disks, "certificates", certificates, "files",
        encode_amount(r->files), "connections", encode_amount(r->connections), "failure",
        r->failure != NULL ? plug_string(r->failure) : NULL);
    (void)json_object_set_new(json, "memory", encode_memory(&r->memory));
    (void)json_object_set_new(json, "volumes", encode_volumes(&r->volumes));
    (void)json_object_set_new(json, "pids", encode_amount(r->pids));
    (void)json_object_set_new(json, "hung_ms", json_integer((json_int_t)r->hung_ms));
    (void)json_object_set_new(json, "wall_ms", json_integer(r->wall_ms));
    (void)json_object_set_new(json, "engine_age_ms",
                              json_integer((json_int_t)r->engine_age_ms));
    if (r->engine_problem != NULL) {
        (void)json_object_set_new(json, "engine_problem", plug_string(r->engine_problem));
    }
    if (r->is_testing_engine) {
        (void)json_object_set_new(json, "testing_engine", json_true());
    }
    mu_auto_free char *text = json_dumps(json, JSON_COMPACT);
    return plug_format("%s\n", text);
}

bool sup_report_decode(const json_t *json, struct sup_report *out)
{
    if (!json_is_true(json_object_get(json, "ok"))) {
        return false;
    }
    sup_report_release(out);
    const json_t *disks = json_object_get(json, "disks");
    for (size_t i = 0; i < json_array_size(disks) && i < SUP_LIST_MAX; i++) {
        decode_disk(json_array_get(disks, i), out);
    }
    const json_t *certificates = json_object_get(json, "certificates");
    for (size_t i = 0; i < json_array_size(certificates) && i < SUP_LIST_MAX; i++) {
        decode_certificate(json_array_get(certificates, i), out);
    }
    decode_memory(json_object_get(json, "memory"), &out->memory);
    decode_volumes(json_object_get(json, "volumes"), &out->volumes);
    out->pids = decode_amount(json, "pids");
    out->files = decode_amount(json, "files");
    out->connections = decode_amount(json, "connections");
    const char *platform = plug_text(json, "platform");
    if (platform[strspn(platform, "abcdefghijklmnopqrstuvwxyz0123456789_/")] == '\0') {
        (void)snprintf(out->platform.s, sizeof(out->platform.s), "%s", platform);
    }
    int64_t hung_ms = plug_number(json, "hung_ms");
    out->hung_ms = hung_ms > 0 ? (uint64_t)hung_ms : 0;
    const char *problem = plug_text(json, "engine_problem");
    out->engine_problem = problem[0] != '\0' ? sup_problem_copy(problem) : NULL;
    out->is_testing_engine = json_is_true(json_object_get(json, "testing_engine"));
    out->engine_age_ms = decode_count(json, "engine_age_ms");
    /* The limit keeps the differences between clocks from overflowing. */
    uint64_t wall_ms = decode_count(json, "wall_ms");
    out->wall_ms = wall_ms < INT64_MAX / 4 ? (int64_t)wall_ms : 0;
    const char *failure = plug_text(json, "failure");
    out->failure = failure[0] != '\0' ? sup_text_copy(failure) : NULL;
    return true;
}

bool sup_report_parse(const char *text, struct sup_report *out)
{
    json_auto_t *json = json_loads(text, 0, NULL);
    return sup_report_decode(json, out);
}

char *sup_decode_disk_root(const struct mu_resource *resource)
{
    MU_AUTO_BUF(text, (size_t)64 * 1024);
    struct mu_jw w;
    mu_jw_init(&w, &text);
    mu_jw_object_begin(&w);
    plug_write_details(&w, resource->role);
    mu_jw_object_end(&w);
    json_auto_t *json = json_loads(mu_buf_str(&text), 0, NULL);
    const json_t *source = json_object_get(json_object_get(json, "disk"), "source");
    const json_t *place = json_object_get(source, "path");
    place = place != NULL ? place : json_object_get(source, "mount");
    return place != NULL ? plug_strdup(plug_text(place, "root")) : NULL;
}

json_t *sup_disk_health_encode(struct sup_disk_health health)
{
    return json_pack("{s:b,s:b}", "writing", health.is_writing, "reliable",
                     health.is_reliable);
}

struct sup_disk_health sup_disk_health_parse(const char *text)
{
    json_auto_t *json = json_loads(text, 0, NULL);
    return (struct sup_disk_health){json_is_true(json_object_get(json, "writing")),
                                    json_is_true(json_object_get(json, "reliable"))};
}

json_t *sup_question_encode(enum sup_reserve_order reserve)
{
    return json_pack("{s:i}", "reserve", (int)reserve);
}

enum sup_reserve_order sup_question_parse(const char *body, size_t len)
{
    json_auto_t *json = json_loadb(body, len, 0, NULL);
    json_int_t reserve = json_integer_value(json_object_get(json, "reserve"));
    return reserve == SUP_RESERVE_KEEP || reserve == SUP_RESERVE_RELEASE
               ? (enum sup_reserve_order)reserve
               : SUP_RESERVE_LEAVE;
}
