/* Checks ids that come from outside the process, creates uuids from random numbers that
 * the caller passes in, and finds the app id in a task id.
 *
 * Ids become directory names and parts of URLs. So '/', '\' and control characters are
 * refused in every kind of id.
 */
#include <muster/ids.h>

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include <muster/app.h>

int mu_id_parse(
    const char *what, const char *text, char *out, size_t out_size, struct mu_error *err)
{
    if (text == NULL || text[0] == '\0') {
        return mu_fail(err, MU_E_INVALID, "%s must not be empty", what);
    }
    size_t len = strlen(text);
    if (len >= out_size) {
        return mu_fail(err, MU_E_INVALID, "%s is longer than %zu bytes", what,
                       out_size - 1);
    }
    /* As directories, these names have a special meaning. */
    if (strcmp(text, ".") == 0 || strcmp(text, "..") == 0) {
        return mu_fail(err, MU_E_INVALID, "%s must not be '%s'", what, text);
    }
    for (size_t i = 0; i < len; i++) {
        unsigned char c = (unsigned char)text[i];
        if (c < 0x20 || c == 0x7f || c == '/' || c == '\\') {
            return mu_fail(err, MU_E_INVALID,
                           "%s '%s' has a slash, a backslash or a control character",
                           what, text);
        }
    }
    memcpy(out, text, len + 1);
    return 0;
}

/* high and low are the uuid's 128 bits as they are printed. */
static void print_uuid(uint64_t high, uint64_t low, struct mu_uuid *out)
{
    char *at = out->s;
    for (unsigned i = 0; i < 32; i++) {
        if (i == 8 || i == 12 || i == 16 || i == 20) {
            *at++ = '-';
        }
        *at++ = "0123456789abcdef"[(i < 16 ? high : low) >> (60 - i % 16 * 4) & 15];
    }
    *at = '\0';
}

static uint64_t with_version(uint64_t high, uint64_t version)
{
    return (high & ~UINT64_C(0xf000)) | version << 12;
}

/* The two variant bits of RFC 4122. */
static uint64_t with_variant(uint64_t low)
{
    return (low & UINT64_C(0x3fffffffffffffff)) | UINT64_C(1) << 63;
}

void mu_uuid_make(uint64_t r1, uint64_t r2, struct mu_uuid *out)
{
    print_uuid(with_version(r1, 4), with_variant(r2), out);
}

void mu_uuid_make_time(int64_t wall_ms, uint32_t seq, uint64_t r, struct mu_uuid *out)
{
    /* A version 1 uuid counts steps of 100 ns since 1582-10-15. A millisecond has 10000
     * steps, so seq can distinguish uuids of the same millisecond. */
    uint64_t steps = (uint64_t)wall_ms * 10000 + UINT64_C(0x01b21dd213814000) + seq;
    uint64_t time_low = steps & UINT64_C(0xffffffff);
    uint64_t time_mid = steps >> 32 & 0xffff;
    uint64_t time_high = steps >> 48 & 0x0fff;
    /* RFC 4122: a random node id must have the multicast bit set, so that it cannot equal
     * a hardware address. */
    uint64_t node_bit = UINT64_C(1) << 40;
    print_uuid(with_version(time_low << 32 | time_mid << 16 | time_high, 1),
               with_variant(r | node_bit), out);
}

/* ---- the app of a task ---- */

/* Return true if the first len bytes of text are exactly one uuid. */
static bool is_uuid(const char *text, size_t len)
{
    static const char form[] = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx";
    size_t at = 0;
    while (form[at] != '\0' &&
           (form[at] == '-' ? text[at] == '-' : isxdigit((unsigned char)text[at]) != 0)) {
        at++;
    }
    return form[at] == '\0' && at == len;
}

/* Return true if the text is the instance part of a task id: a uuid for the task of an
 * app, or "instance-" and a uuid for the instance of a pod. */
static bool is_instance(const char *text, size_t len)
{
    static const char prefix[] = "instance-";
    size_t skip = strncmp(text, prefix, strlen(prefix)) == 0 ? strlen(prefix) : 0;
    return len > skip && is_uuid(text + skip, len - skip);
}

/* Return the last dot before end, or NULL. */
static const char *dot_before(const char *text, const char *end)
{
    while (end > text && end[-1] != '.') {
        end--;
    }
    return end > text ? end - 1 : NULL;
}

/* The task of a job's run may have the id PATH.RUN.UUID (apps/app_of_task.h). Return
 * the length of the part before the uuid without ".RUN". */
static size_t without_run(const char *task_id, size_t len)
{
    enum { RUN_CHARS = 19, VERSION_AT = 14, VARIANT_AT = 19 };
    const char *uuid = task_id + len + 1;
    bool has_run = is_uuid(uuid, strlen(uuid)) && uuid[VERSION_AT] == '8' &&
                   uuid[VARIANT_AT] == 'c' && len > RUN_CHARS + 1 &&
                   task_id[len - RUN_CHARS - 1] == '.';
    return has_run ? len - RUN_CHARS - 1 : len;
}

bool mu_app_of_task(const char *task_id, char out[MU_APP_ID_MAX])
{
    /* A task id has the form APP.INSTANCE or APP.INSTANCE.CONTAINER. The app id may
     * contain dots, but the instance does not, so search from the end. */
    const char *end = task_id + strlen(task_id);
    const char *dot = dot_before(task_id, end);
    if (dot != NULL && end > dot + 1 && !is_instance(dot + 1, (size_t)(end - dot) - 1)) {
        /* The id of a pod's container ends with the name of the container. */
        end = dot;
        dot = dot_before(task_id, end);
    }
    size_t len = dot != NULL ? (size_t)(dot - task_id) : 0;
    if (len == 0 || len + 2 > MU_APP_ID_MAX ||
        !is_instance(dot + 1, (size_t)(end - dot) - 1)) {
        return false;
    }
    len = without_run(task_id, len);
    out[0] = '/';
    memcpy(out + 1, task_id, len);
    out[len + 1] = '\0';
    /* In a task id, each '/' of the app id is written as '_'. No app id contains a '_',
     * so this can be undone. */
    for (char *c = out; *c != '\0'; c++) {
        *c = *c == '_' ? '/' : *c;
    }
    return true;
}
