/* Fuzzes the decoder of ZooKeeper's answers. Whatever the server sends, each request must
 * get one answer, and all strings in the answer must end with a zero byte.
 *
 * The input is a list of: request (one byte), length (one byte), the bytes of an answer.
 */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "zk/requests.h"
#include "zk/watches.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

#define NUMBER_BYTES 4u

static size_t answers, lengths;

/* ---- replacements for the connection and the session, which this target does not test
 * ---- */

bool zkl_is_up(const struct zkl *l)
{
    (void)l;
    return true;
}

int64_t zkl_last_change(const struct zkl *l)
{
    (void)l;
    return 1;
}

void zkl_send(struct zkl *l, const struct mu_buf *frame)
{
    (void)l;
    MU_ASSERT(mu_buf_ok(frame) && frame->len >= 3 * NUMBER_BYTES);
}

/* ---- answers and watches ---- */

static void on_answer(void *arg, const struct zks_answer *a)
{
    (void)arg;
    answers++;
    lengths += a->path != NULL ? strlen(a->path) : 0;
    MU_ASSERT(a->data[a->len] == '\0');
    for (size_t i = 0; i < a->child_count; i++) {
        lengths += strlen(a->children[i]);
    }
}

static void on_changed(void *arg, int type, const char *path)
{
    (void)arg;
    (void)type;
    lengths += strlen(path);
}

static void ask(struct zks *s, int question)
{
    const struct zks_op check = {.kind = ZKS_OP_CHECK, .path = "/a", .version = -1};
    switch (question % 7) {
    case 0:
        zks_create(s, "/a", "1", 1, ZOO_SEQUENCE, on_answer, NULL);
        break;
    case 1:
        zks_delete(s, "/a", -1, on_answer, NULL);
        break;
    case 2:
        zks_get(s, "/a", true, on_answer, NULL);
        break;
    case 3:
        zks_exists(s, "/a", true, on_answer, NULL);
        break;
    case 4:
        zks_children(s, "/a", true, on_answer, NULL);
        break;
    case 5:
        zks_sync(s, "/a", on_answer, NULL);
        break;
    default:
        zks_multi(s, &check, 1, on_answer, NULL);
        break;
    }
}

/* Give the answer to the decoder, in memory of its exact size, so that the sanitizer
 * finds each read beyond its end. Half of the answers get the number of the last request,
 * because the fuzzer would need too long to guess it. */
static bool hear(struct zks *s, int question, const uint8_t *data, size_t len)
{
    char *frame = malloc(len + 1);
    MU_ASSERT(frame != NULL);
    char *end = frame + 1; /* skip the spare byte: the copy ends where the block ends */
    memcpy(end, data, len);
    if (question < 128 && len >= NUMBER_BYTES) {
        const char number[NUMBER_BYTES] = {0, 0, (char)(s->number >> 8), (char)s->number};
        memcpy(end, number, sizeof(number));
    }
    bool is_understood = zks_receive(s, end, len);
    free(frame);
    return is_understood;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct mu_host host = {0};
    const struct zks_url url = {.path = (char[]){"/a"}};
    const struct zks_events events = {.changed = on_changed};
    struct zks s = {.host = &host,
                    .url = &url,
                    .events = &events,
                    .state = ZKS_READY,
                    .was_ready = true};
    s.pending_end = &s.pending;
    s.refused_end = &s.refused;
    size_t at = 0, asked = 0;
    bool is_understood = true;
    answers = 0;
    while (is_understood && size - at >= 2) {
        int question = data[at];
        size_t len = data[at + 1];
        at += 2;
        len = len < size - at ? len : size - at;
        ask(&s, question);
        asked++;
        is_understood = hear(&s, question, data + at, len);
        at += len;
    }
    zks_watch_again(&s);
    zks_answer_all(&s, ZCONNECTIONLOSS);
    MU_ASSERT(answers == asked && s.pending == NULL);
    zks_watch_forget_all(&s);
    struct zkp_session session;
    char *greeting = malloc(size + 1);
    MU_ASSERT(greeting != NULL);
    memcpy(greeting + 1, data, size);
    (void)zkp_get_welcome(greeting + 1, size, &session);
    free(greeting);
    return 0;
}
