/* See codec_linux.h. */
#include "definitions/codec_linux.h"

#include <stdlib.h>
#include <string.h>

#include <muster/json_writer.h>

#include "common/linux_info.h"
#include "definitions/json/codec_value.h"
#include "definitions/json/problems.h"

/* The names of all capabilities together have about 500 characters. */
enum { LIST_MAX = 2048 };

/* ---- reading ---- */

static bool is_capability(const char *name)
{
    return name[0] != '\0' && name[strspn(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZ_")] == '\0';
}

/* An empty list differs from an absent list. An empty list means that the task has no
 * capabilities. */
static void decode_capabilities(const struct mrt_at *at,
                                const json_t *o,
                                const char *member,
                                const char *key,
                                struct mu_app *app)
{
    struct mu_strings names = {0};
    struct mu_buf text;
    if (!mrt_read_words(at, o, member, &names)) {
        return;
    }
    mu_buf_init(&text, LIST_MAX);
    for (size_t i = 0; i < names.count; i++) {
        if (!is_capability(names.v[i])) {
            mrt_refuse(at, member, "must contain names of capabilities, such as NET_RAW");
            break;
        }
        mu_buf_puts(&text, i > 0 ? "," : "");
        mu_buf_puts(&text, names.v[i]);
    }
    if (!mu_buf_ok(&text)) {
        mrt_refuse(at, member, "has too many names");
    }
    mu_pairs_add(&app->parameters, key, mu_buf_str(&text));
    mu_buf_release(&text);
    mu_strings_release(&names);
}

static void
decode_seccomp(const struct mrt_at *at, const json_t *linux_info, struct mu_app *app)
{
    json_t *o = mrt_read_object(at, linux_info, "seccomp");
    char path[MRT_PATH_MAX];
    mrt_path(at, "seccomp", path);
    const struct mrt_at in = {at->problems, path};
    char *profile = NULL;
    bool is_unconfined = false;
    (void)mrt_read_word(&in, o, "profileName", &profile);
    (void)mrt_read_bool(&in, o, "unconfined", &is_unconfined);
    if (profile != NULL && is_unconfined) {
        mrt_refuse(at, "seccomp", "profileName and unconfined cannot be used together");
    } else if (profile != NULL && (profile[0] == '\0' || strchr(profile, '/') != NULL)) {
        mrt_refuse(&in, "profileName", "must be the name of a file, without a directory");
    } else if (profile != NULL) {
        mu_pairs_add(&app->parameters, PLUG_SECCOMP_PROFILE, profile);
    } else if (is_unconfined) {
        mu_pairs_add(&app->parameters, PLUG_SECCOMP_UNCONFINED, "true");
    }
    free(profile);
}

void mrt_linux_decode(const struct mrt_at *at,
                      const json_t *container,
                      struct mu_app *app)
{
    json_t *o = mrt_read_object(at, container, "linuxInfo");
    if (json_object_size(o) == 0) {
        return;
    }
    if (app->container_type != MU_CONTAINER_MESOS) {
        mrt_refuse(at, "linuxInfo", "is only for containers of the type MESOS");
        return;
    }
    char path[MRT_PATH_MAX];
    mrt_path(at, "linuxInfo", path);
    const struct mrt_at in = {at->problems, path};
    decode_capabilities(&in, o, "effectiveCapabilities", PLUG_EFFECTIVE_CAPABILITIES,
                        app);
    decode_capabilities(&in, o, "boundingCapabilities", PLUG_BOUNDING_CAPABILITIES, app);
    decode_seccomp(&in, o, app);
    MRT_ALLOW(&in, o, "ipcInfo");
}

/* ---- writing ---- */

static void write_capabilities(struct mu_jw *w,
                               const char *member,
                               const char *key,
                               const struct mu_app *app)
{
    const char *names = mu_pairs_get(&app->parameters, key);
    if (names == NULL) {
        return;
    }
    mu_jw_key(w, member);
    mu_jw_array_begin(w);
    while (*names != '\0') {
        size_t len = strcspn(names, ",");
        mu_jw_string_len(w, names, len);
        names += len + (names[len] == ',' ? 1 : 0);
    }
    mu_jw_array_end(w);
}

void mrt_linux_write(struct mu_jw *w, const struct mu_app *app)
{
    const char *profile = mu_pairs_get(&app->parameters, PLUG_SECCOMP_PROFILE);
    bool is_unconfined = mu_pairs_get(&app->parameters, PLUG_SECCOMP_UNCONFINED) != NULL;
    bool has_seccomp = profile != NULL || is_unconfined;
    if (app->container_type != MU_CONTAINER_MESOS ||
        (!has_seccomp &&
         mu_pairs_get(&app->parameters, PLUG_EFFECTIVE_CAPABILITIES) == NULL &&
         mu_pairs_get(&app->parameters, PLUG_BOUNDING_CAPABILITIES) == NULL)) {
        return;
    }
    mu_jw_key(w, "linuxInfo");
    mu_jw_object_begin(w);
    write_capabilities(w, "effectiveCapabilities", PLUG_EFFECTIVE_CAPABILITIES, app);
    write_capabilities(w, "boundingCapabilities", PLUG_BOUNDING_CAPABILITIES, app);
    if (has_seccomp) {
        mu_jw_key(w, "seccomp");
        mu_jw_object_begin(w);
        if (profile != NULL) {
            mu_jw_kv_string(w, "profileName", profile);
        }
        mu_jw_kv_bool(w, "unconfined", is_unconfined);
        mu_jw_object_end(w);
    }
    mu_jw_object_end(w);
}
