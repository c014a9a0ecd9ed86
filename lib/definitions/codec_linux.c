/* See codec_linux.h. */
#include "definitions/codec_linux.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/parse.h"
#include "containers/linux_info.h"
#include "definitions/json/codec_value.h"
#include "definitions/json/problems.h"
#include "kit/alloc.h"
#include "kit/json_members.h"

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
                                struct mu_pairs *out)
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
    mu_pairs_add(out, key, mu_buf_str(&text));
    mu_buf_release(&text);
    mu_strings_release(&names);
}

static void
decode_seccomp(const struct mrt_at *at, const json_t *linux_info, struct mu_pairs *out)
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
        mu_pairs_add(out, PLUG_SECCOMP_PROFILE, profile);
    } else if (is_unconfined) {
        mu_pairs_add(out, PLUG_SECCOMP_UNCONFINED, "true");
    }
    free(profile);
}

/* As in Marathon, the mode is PRIVATE unless it is given. */
static void
decode_ipc(const struct mrt_at *at, const json_t *linux_info, struct mu_pairs *out)
{
    static const char *const modes[] = {PLUG_IPC_PRIVATE, PLUG_IPC_SHARE_PARENT, NULL};
    json_t *o = mrt_read_object(at, linux_info, "ipcInfo");
    if (o == NULL) {
        return;
    }
    char path[MRT_PATH_MAX];
    mrt_path(at, "ipcInfo", path);
    const struct mrt_at in = {at->problems, path};
    bool is_shared = mrt_read_enum(&in, o, "mode", modes) == 1;
    int64_t mib = 0;
    mu_pairs_add(out, PLUG_IPC_MODE, modes[is_shared]);
    if (!mrt_read_int(&in, o, "shmSize", 1, INT32_MAX, &mib)) {
        return;
    }
    if (is_shared) {
        mrt_refuse(&in, "shmSize", "needs the mode PRIVATE");
    }
    char text[24];
    (void)snprintf(text, sizeof(text), "%lld", (long long)mib);
    mu_pairs_add(out, PLUG_SHM_SIZE, text);
}

void mrt_linux_decode(const struct mrt_at *at,
                      const json_t *owner,
                      const char *container,
                      struct mu_app *app)
{
    json_t *o = mrt_read_object(at, owner, "linuxInfo");
    if (json_object_size(o) == 0) {
        return;
    }
    char path[MRT_PATH_MAX];
    mrt_path(at, "linuxInfo", path);
    const struct mrt_at in = {at->problems, path};
    struct mu_pairs own = {0};
    decode_capabilities(&in, o, "effectiveCapabilities", PLUG_EFFECTIVE_CAPABILITIES,
                        &own);
    decode_capabilities(&in, o, "boundingCapabilities", PLUG_BOUNDING_CAPABILITIES, &own);
    decode_seccomp(&in, o, &own);
    decode_ipc(&in, o, &own);
    for (size_t i = 0; i < own.count; i++) {
        char *key =
            container != NULL ? plug_format("%s/%s", container, own.v[i].key) : NULL;
        mu_pairs_add(&app->parameters, key != NULL ? key : own.v[i].key, own.v[i].value);
        free(key);
    }
    mu_pairs_release(&own);
}

/* ---- writing ---- */

static void write_capabilities(struct mu_jw *w,
                               const char *member,
                               const char *key,
                               const struct mu_pairs *own)
{
    const char *names = mu_pairs_get(own, key);
    if (names == NULL) {
        return;
    }
    plug_kv_array(w, member);
    while (*names != '\0') {
        size_t len = strcspn(names, ",");
        mu_jw_string_len(w, names, len);
        names += len + (names[len] == ',' ? 1 : 0);
    }
    mu_jw_array_end(w);
}

static void write_linux_info(struct mu_jw *w, const struct mu_pairs *own)
{
    const char *profile = mu_pairs_get(own, PLUG_SECCOMP_PROFILE);
    bool is_unconfined = mu_pairs_get(own, PLUG_SECCOMP_UNCONFINED) != NULL;
    const char *mode = mu_pairs_get(own, PLUG_IPC_MODE);
    const char *size = mu_pairs_get(own, PLUG_SHM_SIZE);
    plug_kv_object(w, "linuxInfo");
    write_capabilities(w, "effectiveCapabilities", PLUG_EFFECTIVE_CAPABILITIES, own);
    write_capabilities(w, "boundingCapabilities", PLUG_BOUNDING_CAPABILITIES, own);
    if (profile != NULL || is_unconfined) {
        plug_kv_object(w, "seccomp");
        plug_kv_optional(w, "profileName", profile);
        mu_jw_kv_bool(w, "unconfined", is_unconfined);
        mu_jw_object_end(w);
    }
    if (mode != NULL) {
        plug_kv_object(w, "ipcInfo");
        mu_jw_kv_string(w, "mode", mode);
        int64_t mib;
        if (size != NULL && mu_parse_i64(size, &mib, NULL) == 0) {
            mu_jw_kv_int(w, "shmSize", mib);
        }
        mu_jw_object_end(w);
    }
    mu_jw_object_end(w);
}

void mrt_linux_write(struct mu_jw *w, const char *container, const struct mu_app *app)
{
    struct mu_pairs own = {0};
    plug_linux_info_select(&app->parameters, container, &own);
    if (own.count > 0) {
        write_linux_info(w, &own);
    }
    mu_pairs_release(&own);
}
