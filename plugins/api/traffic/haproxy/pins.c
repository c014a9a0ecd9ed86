/* See pins.h. */
#include "pins.h"

#include <inttypes.h>

#include "base/hash.h"
#include "kit/alloc.h"

/* ---- the rules ---- */

#define LOOK_UP "var(txn.key),map_str(" HAP_MAP ")"
#define IS_PAGE "{ var(txn.page) -m found }"
#define IS_SCRIPT "{ var(txn.script) -m found }"
/* A page that is already loaded has caused the request. */
#define IS_PART "{ var(txn.part) -m found }"
/* The cookie names a version that has servers. */
#define IS_PINNED "{ var(txn.count) -m found }"
#define HAS_SAME_TARGET "{ var(txn.pin),field(2,.),strcmp(txn.target_tag) eq 0 }"
#define HAS_SAME_STAGE "{ var(txn.pin),field(3,.),strcmp(txn.stage) eq 0 }"
#define IS_AT_TARGET "{ var(txn.pin),field(1,.),strcmp(txn.target_tag) eq 0 }"
#define IS_LOOSE "{ var(txn.stage) -m str x }"
#define IS_FAULT "{ var(txn.fault) -m found }"
#define IS_DATA "!" IS_PAGE " !{ res.fhdr(content-type) -m sub -i html }"

/* clang-format off */
const char hap_pins_request_rules[] =
    /* No fetch takes the name of a cookie from a variable. */
    "    http-request set-var-fmt(txn.pin)"
    " %[var(txn.pins),field(1,.)];%[req.fhdr(cookie)] if " HAP_HAS_PINS "\n"
    "    http-request set-var(txn.pin)"
    " 'var(txn.pin),regsub(\"^([^;]+);(.*; *)?\\1=([0-9a-fx.]{1,24}).*\",\\3)'\n"
    "    http-request set-var(txn.target_tag) var(txn.pins),field(2,.)\n"
    "    http-request set-var(txn.stage) var(txn.pins),field(3,.)\n"
    "    http-request set-var(txn.stage) str(x)"
    " if " HAS_SAME_TARGET " { var(txn.pin) -m end .x }\n"
    "    http-request set-var(txn.page) int(1)"
    " if " HAP_HAS_PINS " { req.fhdr(accept) -m sub text/html }\n"
    "    http-request set-var(txn.script) int(1)"
    " if " HAP_HAS_PINS " { path_end .js .mjs .css .wasm }\n"
    "    http-request set-var(txn.part) int(1)"
    " if " IS_SCRIPT " || " HAP_HAS_PINS " !" IS_PAGE " { req.fhdr(referer) -m found }\n"
    "    http-request set-var-fmt(txn.key) %b.%[var(txn.pin),field(1,.)]"
    " if " HAP_HAS_PINS "\n"
    "    http-request set-var(txn.count) " LOOK_UP " if " HAP_HAS_PINS "\n"
    /* The request follows the cookie if it gets a slot. Otherwise it is balanced. */
    "    http-request set-var(txn.slot) rand,mod(txn.count) if " IS_PINNED "\n"
    "    http-request unset-var(txn.slot) if " IS_LOOSE " !" IS_SCRIPT
    " || " IS_PINNED " !" IS_AT_TARGET " !" HAS_SAME_TARGET " !" IS_PART "\n"
    "    http-request unset-var(txn.slot)"
    " if " IS_PAGE " !" IS_AT_TARGET " !" HAS_SAME_STAGE " !" IS_SCRIPT "\n"
    "    http-request set-var(txn.first) var(txn.key),concat(.,txn.slot),"
    "map_str(" HAP_MAP ") if { var(txn.slot) -m found }\n"
    /* HAProxy may know that the first is down before the table does. */
    "    http-request set-var(txn.slot) var(txn.slot),add(1),mod(txn.count)\n"
    "    http-request set-var(txn.second) var(txn.key),concat(.,txn.slot),"
    "map_str(" HAP_MAP ") if { var(txn.slot) -m found }\n";

/* HAProxy balances the request if these servers are gone, down or refuse it. */
const char hap_pins_backend_rules[] =
    "    use-server %[var(txn.first)] if { var(txn.first) -m found }\n"
    "    use-server %[var(txn.second)] if { var(txn.second) -m found }\n";

const char hap_pins_answer_rules[] =
    "    http-after-response allow if !" HAP_HAS_PINS " || { status lt 200 }\n"
    /* These answers stay as they are, so that shared caches go on storing them. */
    "    http-after-response allow if " IS_SCRIPT " || " IS_DATA " { status 304 }"
    " || " IS_DATA " { res.fhdr(content-type) -m beg -i image/ font/ audio/ video/ }\n"
    "    http-after-response allow if " IS_DATA
    " { res.hdr(cache-control) -m reg -i ^(public|s-maxage|max-age=[1-9]) }\n"
    "    http-after-response set-var(txn.fault) int(1)"
    " if { status ge 500 } !{ status 501 505 }"
    " || { var(txn.note) -m end /slow } { be_name,map_str(" HAP_MAP ") -m found }\n"
    /* Only a new page moves a visitor, as long as the version of the last one is up. */
    "    http-after-response allow if " IS_PART " " IS_PINNED " !" IS_FAULT "\n"
    "    http-after-response set-var(txn.stage) str(x) if " IS_FAULT "\n"
    "    http-after-response set-var-fmt(txn.key) %b.at.%s\n"
    "    http-after-response set-var(txn.tag) " LOOK_UP "\n"
    "    http-after-response set-var(txn.tag) var(txn.pin),field(1,.)"
    " if " IS_PART " " IS_PINNED "\n"
    "    http-after-response set-var(txn.cookie)"
    " var(txn.tag),concat(.,txn.target_tag),concat(.,txn.stage)\n"
    "    http-after-response allow if !{ var(txn.cookie) -m found }"
    " || { var(txn.cookie),strcmp(txn.pin) eq 0 }\n"
    "    http-after-response add-header Set-Cookie \"%[var(txn.pins),field(1,.)]="
    "%[var(txn.cookie)]; Path=/; Max-Age=86400; HttpOnly; SameSite=Lax\"\n"
    /* A shared cache would give this cookie to everybody. */
    "    http-after-response add-header Cache-Control private\n";
/* clang-format on */

/* ---- the entries of the map ---- */

static struct hap_word hash_word(const char *text)
{
    struct hap_word w;
    (void)snprintf(w.text, sizeof(w.text), "%08" PRIx32,
                   (uint32_t)mu_hash64(0, text, strlen(text)));
    return w;
}

static struct hap_word version_tag(uint64_t version)
{
    struct hap_word w;
    (void)snprintf(w.text, sizeof(w.text), "%" PRIu64, version);
    return hash_word(w.text);
}

static bool takes_visitors(const struct hap_server *s)
{
    return s->version != 0 && hap_server_is_wanted(s);
}

/* A server keeps its slot if it can, so that a step of a release takes few commands. */
static void list_version(const struct hap_pool *p, uint64_t version, struct mu_map *out)
{
    struct hap_word tag = version_tag(version);
    struct mu_map unplaced = {0};
    mu_map_foreach (e, &p->servers) {
        const struct hap_server *s = e->value;
        if (s->version == version && takes_visitors(s)) {
            (void)mu_map_add(&unplaced, e->key, e->value);
        }
    }
    size_t count = unplaced.count;
    for (int turn = 0; turn < 2; turn++) {
        for (size_t slot = 0; slot < count; slot++) {
            mu_auto_free char *key = plug_format("%s.%zu", tag.text, slot);
            const char *name = turn == 0 ? mu_map_get(&p->live_pins, key)
                               : mu_map_get(out, key) == NULL ? unplaced.first->key
                                                              : NULL;
            const struct hap_server *s =
                name != NULL ? mu_map_remove(&unplaced, name) : NULL;
            if (s != NULL) {
                (void)mu_map_add(out, key, plug_strdup(s->name));
            }
        }
    }
    (void)mu_map_add(out, tag.text, plug_format("%zu", count));
    mu_map_release(&unplaced);
}

void hap_pins_list(const struct hap_model *m,
                   const struct hap_pool *p,
                   struct mu_map *out_pins)
{
    for (size_t i = 0; i < p->site_entries.count; i++) {
        (void)mu_map_add(out_pins, p->site_entries.v[i].key,
                         plug_strdup(p->site_entries.v[i].value));
    }
    /* A sticky port has a cookie of its own, and a role check alone chooses a server. */
    if (!m->is_gateway || p->service == NULL || p->service->version == 0 ||
        p->role_path != NULL || (p->kind != HAP_HTTP && p->kind != HAP_HTTP2)) {
        return;
    }
    uint64_t target = p->service->version, last = 0;
    size_t others = 0;
    bool has_target = false, is_mixed = false;
    mu_map_foreach (e, &p->servers) {
        const struct hap_server *s = e->value;
        if (takes_visitors(s)) {
            has_target |= s->version == target;
            others += s->version != target;
            is_mixed |= last != 0 && s->version != last;
            last = s->version;
        }
    }
    /* A page from just before the first new instance must find its scripts too. */
    if (!is_mixed && !(p->service->has_release && others > 0)) {
        return;
    }
    mu_map_foreach (e, &p->servers) {
        const struct hap_server *s = e->value;
        struct hap_word tag = version_tag(s->version);
        /* A leaving server still answers its last requests. */
        if (s->version != 0 && s->up_count + s->leaving_count > 0) {
            mu_auto_free char *key = plug_format("at.%s", s->name);
            (void)mu_map_add(out_pins, key, plug_strdup(tag.text));
        }
        if (takes_visitors(s) && mu_map_get(out_pins, tag.text) == NULL) {
            list_version(p, s->version, out_pins);
        }
    }
    unsigned stage = 0;
    for (; others > 0; others /= 2) {
        stage++;
    }
    (void)mu_map_add(out_pins, "pins",
                     plug_format("muster_%s.%s.%u", hash_word(p->service->id).text,
                                 has_target ? version_tag(target).text : "0", stage));
}
