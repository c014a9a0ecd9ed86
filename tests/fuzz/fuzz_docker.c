/* Fuzzes what the containerizer `docker` reads: answers and streams of the Docker engine,
 * the users' parameters and credentials, and its own record of how far it has written the
 * log files, which may be damaged. The first byte chooses the decoder. */
#include <stdlib.h>
#include <string.h>

#include "../../plugins/containerizer/docker/engine/codec_answers.h"
#include "../../plugins/containerizer/docker/engine/codec_requests.h"
#include "../../plugins/containerizer/docker/exec/codec_exec.h"
#include "../../plugins/containerizer/docker/exec/reason.h"
#include "../../plugins/containerizer/docker/images/pull_stream.h"
#include "../../plugins/containerizer/docker/output/demux.h"
#include "../../plugins/containerizer/docker/output/log_files.h"
#include "../../plugins/containerizer/docker/settings/spec.h"
#include "base/alloc.h"
#include "base/check.h"
#include "containers/docker/params.h"
#include "containers/images/codec_credentials.h"

struct bytes {
    char *text;
    size_t len;
};

static void keep(void *arg, int stream, const char *data, size_t len)
{
    struct bytes *b = (struct bytes *)arg + stream;
    b->text = mu_xrealloc(b->text, b->len + len + 1);
    memcpy(b->text + b->len, data, len);
    b->len += len;
}

/* Read a log, and then read it again from the position that was reached. The second
 * output has no fixed relation to the first, because the input may have no timestamps, or
 * timestamps that go back. So this only checks for crashes and invented bytes. */
static void feed_demux(const char *data, size_t len, bool is_raw)
{
    struct bytes out[DKR_STREAMS] = {{0}};
    struct dkr_demux d;
    dkr_demux_init(&d, is_raw, NULL, keep, out);
    dkr_demux_feed(&d, data, len / 2);
    dkr_demux_feed(&d, data + len / 2, len - len / 2);
    MU_ASSERT(out[0].len + out[1].len <= len);
    struct dkr_position pos[DKR_STREAMS];
    memcpy(pos, d.pos, sizeof(pos));
    char since[DKR_SINCE_SIZE];
    dkr_since(pos, since);
    dkr_demux_init(&d, is_raw, pos, keep, out);
    dkr_demux_feed(&d, data, len);
    free(out[0].text);
    free(out[1].text);
}

static void on_record(void *arg, const char *record, size_t len)
{
    struct dkr_pull_record r;
    (void)arg;
    (void)dkr_decode_pull_record(record, len, &r, NULL);
}

static void feed_pull(const char *data, size_t len)
{
    struct dkr_pull_stream s;
    dkr_pull_stream_init(&s);
    dkr_pull_stream_feed(&s, data, len, on_record, NULL);
    dkr_pull_stream_release(&s);
}

static void feed_answers(const char *data, size_t len)
{
    struct dkr_version version;
    struct dkr_inspect inspect;
    struct dkr_list list = {0};
    struct mu_container_usage usage;
    struct dkr_run_seen seen;
    char text[DKR_TEXT_SIZE];
    int64_t code;
    (void)dkr_decode_version(data, len, &version, NULL);
    (void)dkr_decode_created(data, len, text, NULL);
    (void)dkr_decode_inspect(data, len, "/w", &inspect, NULL);
    (void)dkr_decode_wait(data, len, &code, NULL);
    (void)dkr_decode_usage(data, len, &usage, NULL);
    if (dkr_decode_list(data, len, &list, NULL) == 0) {
        free(list.v);
    }
    (void)dkr_exec_decode(data, len, &seen, NULL);
    dkr_exec_reason(data, text, sizeof(text));
    dkr_decode_error(500, data, len, text);
    MU_ASSERT(text[0] != '\0');
}

static void feed_credentials(const char *data, size_t len)
{
    struct plug_login login = {0};
    struct mu_error err = {0};
    if (plug_decode_credentials(data, len, "r:1/a", &login, &err) < 0) {
        MU_ASSERT(login.header == NULL && err.text[0] != '\0');
    }
    plug_login_release(&login);
}

/* The text has one parameter per line, as "key=value". */
static void feed_params(char *text)
{
    struct mu_pairs pairs = {0};
    struct mu_engine_fields fields = {0};
    char *json = NULL;
    char *rest = text;
    for (char *line = strsep(&rest, "\n"); line != NULL; line = strsep(&rest, "\n")) {
        char *value = line;
        char *key = strsep(&value, "=");
        mu_pairs_add(&pairs, key, value);
    }
    struct mu_container_description d = {0};
    struct dkr_params_target target = {
        .description = &d, .network = "n", .api_version = 141};
    if (dkr_params_apply(&pairs, &target, NULL) == 0) {
        dkr_spec_encode(&d, target.api_version, &fields);
        if (dkr_encode_create(&fields, &json, NULL) == 0) {
            free(json);
        }
    }
    dkr_description_release(&d);
    dkr_fields_release(&fields);
    mu_pairs_release(&pairs);
}

int LLVMFuzzerTestOneInput(const uint8_t *input, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *input, size_t size)
{
    if (size == 0) {
        return 0;
    }
    mu_auto_free char *text = mu_xalloc(size);
    memcpy(text, input + 1, size - 1);
    text[size - 1] = '\0';
    struct dkr_position pos[DKR_STREAMS];
    uint64_t sizes[DKR_STREAMS];
    switch (input[0] % 6) {
    case 0:
        feed_demux(text, size - 1, false);
        break;
    case 1:
        feed_demux(text, size - 1, true);
        break;
    case 2:
        feed_pull(text, size - 1);
        break;
    case 3:
        feed_answers(text, size - 1);
        feed_credentials(text, size - 1);
        break;
    case 4:
        feed_params(text);
        break;
    default:
        (void)dkr_note_parse(text, pos, sizes);
        break;
    }
    return 0;
}
