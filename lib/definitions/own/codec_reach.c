/* See codec_reach.h. */
#include "definitions/own/codec_reach.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "apps/app_network.h"
#include "apps/app_ports.h"
#include "definitions/app_id.h"
#include "definitions/json/codec_value.h"
#include "definitions/json/members.h"
#include "definitions/json/problems.h"
#include "kit/json_members.h"
#include "services/traffic/routes.h"

/* Every host gets these lists. With the longest id, the segments still fit into the 4,096
 * bytes of a member (services/reach.h). */
enum { REACHABLE_MAX = 64, SEGMENTS_MAX = 32, SEGMENT_NAME_MAX = 63, ALIASES_MAX = 32 };
enum { SHARED_BYTES_MAX = 1400 };

static bool
has_room(const struct mrt_at *at, const json_t *body, const char *key, size_t max)
{
    bool has = json_array_size(json_object_get(body, key)) <= max;
    if (!has) {
        char path[MRT_PATH_MAX];
        mrt_path(at, key, path);
        mrt_problem_add(at->problems, MRT_MODEL, path,
                        "got too many entries, expected %zu or less", max);
    }
    return has;
}

static void add_once(struct mu_strings *list, const char *text)
{
    bool is_known = false;
    for (size_t i = 0; i < list->count; i++) {
        is_known |= strcmp(list->v[i], text) == 0;
    }
    if (!is_known) {
        mu_strings_add(list, text);
    }
}

static void refuse_outside(const struct mrt_at *at,
                           const struct mu_app *app,
                           const char *key,
                           bool is_kept)
{
    if (plug_names_private_network(app)) {
        return;
    }
    char path[MRT_PATH_MAX];
    mrt_path(at, key, path);
    mrt_problem_add(
        at->problems, MRT_MODEL, path,
        "takes effect only in the private network. Set 'networks' to "
        "[{\"mode\": \"container\", \"name\": \"muster\"}].%s",
        is_kept ? " The stored definition has this field. Send null to remove it." : "");
}

/* ---- reachableFrom ---- */

void mrt_reachable_decode(const struct mrt_at *at, const json_t *body, struct mu_app *app)
{
    struct mu_strings texts = {0};
    mu_strings_release(&app->reachable_from);
    app->has_reachable_from = has_room(at, body, "reachableFrom", REACHABLE_MAX) &&
                              mrt_read_words(at, body, "reachableFrom", &texts);
    for (size_t i = 0; i < texts.count; i++) {
        char path[MRT_PATH_MAX], id[MU_APP_ID_MAX];
        mrt_path_index(at, "reachableFrom", i, path);
        /* A relative id would start at the own group, which needs no entry. And an empty
         * text or ".." must not turn into "/", which lets everybody in. */
        if (texts.v[i][0] != '/' || strstr(texts.v[i], "/.") != NULL ||
            mrt_app_id_normalise(texts.v[i], NULL, id, sizeof(id)) < 0) {
            mrt_problem_add(at->problems, MRT_MODEL, path,
                            "must be the absolute id of a group or an app, such as "
                            "/backoffice, or / for all");
            continue;
        }
        /* A project's Compose name may have letters that its id replaces. */
        char meant[MU_APP_ID_MAX];
        for (size_t k = 0, len = strlen(id); k <= len; k++) {
            meant[k] = (char)(id[k] == '_' ? '-' : tolower((unsigned char)id[k]));
        }
        if (strcmp(meant, id) != 0) {
            mrt_problem_add(
                at->problems, MRT_MODEL, path,
                "must be an id, which has no '_' and no capital letter. Write %s", meant);
        } else if (strcmp(id, "/") != 0) {
            mrt_app_id_check(id, path, at->problems);
        }
        add_once(&app->reachable_from, id);
    }
    mu_strings_release(&texts);
}

void mrt_reachable_keep(struct mu_app *app, const struct mu_app *stored)
{
    app->has_reachable_from = stored->has_reachable_from;
    mu_strings_copy(&app->reachable_from, &stored->reachable_from);
}

void mrt_reachable_settle(const struct mrt_at *at, const struct mu_app *app, bool is_kept)
{
    if (app->has_reachable_from) {
        refuse_outside(at, app, "reachableFrom", is_kept);
    }
}

void mrt_reachable_write(struct mu_jw *w, const struct mu_app *app)
{
    if (app->has_reachable_from) {
        mrt_strings_write(w, "reachableFrom", &app->reachable_from);
    }
}

/* ---- segments ---- */

static bool is_segment_name(const char *name)
{
    size_t len = strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-_.");
    return len > 0 && len <= SEGMENT_NAME_MAX && name[len] == '\0';
}

static void read_segment(const struct mrt_at *in, const json_t *e, struct mu_pairs *out)
{
    char *name = NULL;
    bool is_internal = false;
    if (json_is_object(e)) {
        (void)mrt_read_word(in, e, "name", &name);
        (void)mrt_read_bool(in, e, "internal", &is_internal);
    } else {
        mu_text_set(&name, json_string_value(e));
    }
    if (name == NULL || !is_segment_name(name)) {
        mrt_problem_add(in->problems, MRT_MODEL, in->path,
                        "must be a name, or an object with 'name' and 'internal'. A name "
                        "has 1 to 63 lower-case letters, digits and \"-_.\"");
    } else if (mu_pairs_get(out, name) != NULL) {
        mrt_problem_add(in->problems, MRT_MODEL, in->path,
                        "an earlier entry has the same name");
    } else {
        mu_pairs_add(out, name, is_internal ? PLUG_SEGMENT_INTERNAL : PLUG_SEGMENT_OPEN);
    }
    free(name);
}

static int compare_segments(const void *a, const void *b)
{
    return strcmp(((const struct mu_pair *)a)->key, ((const struct mu_pair *)b)->key);
}

void mrt_segments_decode(const struct mrt_at *at, const json_t *body, struct mu_app *app)
{
    const json_t *list = mrt_read_array(at, body, "segments");
    struct mu_pairs *out = &app->segments;
    size_t i;
    json_t *e;
    mu_pairs_release(out);
    if (!has_room(at, body, "segments", SEGMENTS_MAX)) {
        return;
    }
    json_array_foreach (list, i, e) {
        char path[MRT_PATH_MAX];
        mrt_path_index(at, "segments", i, path);
        read_segment(&(struct mrt_at){at->problems, path}, e, out);
    }
    /* Another order must not make another member. */
    if (out->count > 1) {
        qsort(out->v, out->count, sizeof(*out->v), compare_segments);
    }
}

void mrt_segments_keep(struct mu_app *app, const struct mu_app *stored)
{
    mu_pairs_copy(&app->segments, &stored->segments);
}

void mrt_segments_settle(const struct mrt_at *at, const struct mu_app *app, bool is_kept)
{
    if (app->segments.count > 0) {
        refuse_outside(at, app, "segments", is_kept);
    }
}

void mrt_segments_write(struct mu_jw *w, const struct mu_app *app)
{
    if (app->segments.count == 0) {
        return;
    }
    plug_kv_array(w, "segments");
    for (size_t i = 0; i < app->segments.count; i++) {
        const struct mu_pair *s = &app->segments.v[i];
        if (strcmp(s->value, PLUG_SEGMENT_INTERNAL) != 0) {
            mu_jw_string(w, s->key);
            continue;
        }
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "name", s->key);
        mu_jw_kv_bool(w, "internal", true);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
}

/* ---- aliases ---- */

/* As under Docker, a name may have underscores. */
static bool is_alias(const char *name)
{
    if (strlen(name) > PLUG_HOST_MAX) {
        return false;
    }
    for (;; name++) {
        size_t len = strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-_");
        if (len == 0 || len > PLUG_HOST_PART_MAX) {
            return false;
        }
        name += len;
        if (*name != '.') {
            return *name == '\0';
        }
    }
}

void mrt_aliases_decode(const struct mrt_at *at, const json_t *body, struct mu_app *app)
{
    struct mu_strings texts = {0};
    mu_strings_release(&app->aliases);
    if (has_room(at, body, "aliases", ALIASES_MAX)) {
        (void)mrt_read_words(at, body, "aliases", &texts);
    }
    for (size_t i = 0; i < texts.count; i++) {
        for (char *c = texts.v[i]; *c != '\0'; c++) {
            *c = (char)tolower((unsigned char)*c);
        }
        if (is_alias(texts.v[i])) {
            add_once(&app->aliases, texts.v[i]);
            continue;
        }
        char path[MRT_PATH_MAX];
        mrt_path_index(at, "aliases", i, path);
        mrt_problem_add(at->problems, MRT_MODEL, path,
                        "must be a host name such as db.internal: at most 253 letters, "
                        "digits, hyphens and underscores, with single dots between parts "
                        "of at most 63");
    }
    mu_strings_release(&texts);
}

void mrt_aliases_keep(struct mu_app *app, const struct mu_app *stored)
{
    mu_strings_copy(&app->aliases, &stored->aliases);
}

void mrt_aliases_settle(const struct mrt_at *at, const struct mu_app *app, bool is_kept)
{
    bool has_host_port = false;
    for (size_t i = 0; i < plug_port_count(app); i++) {
        has_host_port |= plug_port_at(app, i).has_host_port;
    }
    if (app->aliases.count == 0 || has_host_port || plug_names_private_network(app)) {
        return;
    }
    char path[MRT_PATH_MAX];
    mrt_path(at, "aliases", path);
    mrt_problem_add(
        at->problems, MRT_MODEL, path,
        "would lead nowhere, because no port can be reached. Add a port of "
        "the host, or join the network 'muster'.%s",
        is_kept ? " The stored definition has this field. Send null to remove it." : "");
}

void mrt_aliases_write(struct mu_jw *w, const struct mu_app *app)
{
    if (app->aliases.count > 0) {
        mrt_strings_write(w, "aliases", &app->aliases);
    }
}

/* ---- sharedNetworks ---- */

static bool is_network_id(const char *text)
{
    const char *slash = strrchr(text, '/');
    return text[0] == '/' && slash != text && is_segment_name(slash + 1) &&
           text + strspn(text, "abcdefghijklmnopqrstuvwxyz0123456789-./") > slash &&
           strstr(text, "//") == NULL && strstr(text, "/.") == NULL &&
           strlen(text) < MU_APP_ID_MAX;
}

static int compare_networks(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

void mrt_shared_decode(const struct mrt_at *at, const json_t *body, struct mu_app *app)
{
    struct mu_strings texts = {0}, *out = &app->shared_networks;
    size_t size_bytes = 0;
    mu_strings_release(out);
    if (has_room(at, body, "sharedNetworks", SEGMENTS_MAX)) {
        (void)mrt_read_words(at, body, "sharedNetworks", &texts);
    }
    for (size_t i = 0; i < texts.count; i++) {
        char path[MRT_PATH_MAX];
        mrt_path_index(at, "sharedNetworks", i, path);
        size_bytes += strlen(texts.v[i]);
        if (!is_network_id(texts.v[i])) {
            mrt_problem_add(at->problems, MRT_MODEL, path,
                            "must be /networks/NAME, or a group and one of its segments, "
                            "such as /shop/default. A name has 1 to 63 lower-case "
                            "letters, digits and \"-_.\"");
        } else if (size_bytes > SHARED_BYTES_MAX) {
            mrt_problem_add(
                at->problems, MRT_MODEL, path,
                "is too much, because all entries together may have %d characters",
                SHARED_BYTES_MAX);
        } else {
            add_once(out, texts.v[i]);
        }
    }
    mu_strings_release(&texts);
    if (out->count > 1) {
        qsort((void *)out->v, out->count, sizeof(*out->v), compare_networks);
    }
}

void mrt_shared_keep(struct mu_app *app, const struct mu_app *stored)
{
    mu_strings_copy(&app->shared_networks, &stored->shared_networks);
}

void mrt_shared_settle(const struct mrt_at *at, const struct mu_app *app, bool is_kept)
{
    if (app->shared_networks.count > 0) {
        refuse_outside(at, app, "sharedNetworks", is_kept);
    }
}

void mrt_shared_write(struct mu_jw *w, const struct mu_app *app)
{
    if (app->shared_networks.count > 0) {
        mrt_strings_write(w, "sharedNetworks", &app->shared_networks);
    }
}

/* ---- directPeers ---- */

void mrt_peers_decode(const struct mrt_at *at, const json_t *body, struct mu_app *app)
{
    bool value = false;
    app->direct_peers = mrt_read_bool(at, body, "directPeers", &value) && value;
}

void mrt_peers_keep(struct mu_app *app, const struct mu_app *stored)
{
    app->direct_peers = stored->direct_peers && plug_names_private_network(app);
}

void mrt_peers_settle(const struct mrt_at *at, const struct mu_app *app, bool is_kept)
{
    if (app->direct_peers) {
        refuse_outside(at, app, "directPeers", is_kept);
    }
}

void mrt_peers_write(struct mu_jw *w, const struct mu_app *app)
{
    if (app->direct_peers) {
        mu_jw_kv_bool(w, "directPeers", true);
    }
}

/* ---- directClients ---- */

void mrt_clients_decode(const struct mrt_at *at, const json_t *body, struct mu_app *app)
{
    bool value = false;
    app->direct_clients = mrt_read_bool(at, body, "directClients", &value) && value;
}

void mrt_clients_keep(struct mu_app *app, const struct mu_app *stored)
{
    app->direct_clients = stored->direct_clients && plug_names_private_network(app);
}

void mrt_clients_settle(const struct mrt_at *at, const struct mu_app *app, bool is_kept)
{
    if (app->direct_clients) {
        refuse_outside(at, app, "directClients", is_kept);
    }
}

void mrt_clients_write(struct mu_jw *w, const struct mu_app *app)
{
    if (app->direct_clients) {
        mu_jw_kv_bool(w, "directClients", true);
    }
}
