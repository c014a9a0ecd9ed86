/* Fuzzes the name server. An input has lines of the agent, names, and raw queries. Each
 * name and query is asked by the host and by each task. Every answer must fit, and an
 * empty snapshot must remove all records. */
#include <assert.h>
#include <stdio.h>

#include "api/traffic/names/answers.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void ask(struct zone *z, struct query *q, const char *from)
{
    MU_AUTO_BUF(out, NAMES_MESSAGE_MAX + 1);
    (void)snprintf(q->from, sizeof(q->from), "%s", from);
    (void)answers_choose_way(z, q);
    answers_write(z, q, &out);
    assert(out.len <= q->room);
}

static void ask_as_all(struct zone *z, const uint8_t *message, size_t len)
{
    struct query q;
    if (answers_read_query(message, len, false, &q)) {
        ask(z, &q, "");
        mu_map_foreach (e, &z->askers.by_address) {
            ask(z, &q, e->key);
        }
    }
}

static void ask_name(struct zone *z, const char *name, size_t len)
{
    uint8_t message[300] = {[5] = 1}; /* one question */
    size_t count_at = 12, at = 13;
    for (size_t k = 0; k < len && k < 260; k++, at++) {
        if (name[k] == '.') {
            count_at = at;
        } else {
            message[at] = (uint8_t)name[k];
            message[count_at]++;
        }
    }
    message[at + 2] = 255; /* the type ANY */
    message[at + 4] = 1;   /* the class IN */
    ask_as_all(z, message, at + 5);
}

static bool on_line(void *arg, const char *text, size_t len)
{
    struct zone *z = arg;
    if (text == NULL || askers_decode(&z->askers, text, len)) {
        return true;
    }
    struct svc_line line;
    if (svc_decode_line(text, len, &line, NULL) != 0) {
        ask_name(z, text, len);
        ask_as_all(z, (const uint8_t *)text, len);
    }
    svc_copy_apply(&z->copy, &line);
    svc_line_release(&line);
    return true;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct zone z;
    struct svc_splitter splitter = {0};
    zone_init(&z, "198.18.0.1", 1);
    (void)svc_split(&splitter, (const char *)data, size, on_line, &z);
    svc_splitter_release(&splitter);
    svc_copy_apply(&z.copy, &(struct svc_line){.type = SVC_LINE_BEGIN});
    svc_copy_apply(&z.copy, &(struct svc_line){.type = SVC_LINE_END});
    assert(z.records.count == 1 && z.apps.count == 0 && z.aliases.count == 0); /* ns1 */
    zone_release(&z);
    return 0;
}
