/* See streams.h. All streams share one "multi" handle of libcurl, so a single thread can
 * read them at the same time. */
#include "cli/connection/streams.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include <curl/curl.h>
#include <jansson.h>

#include <muster/buf.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/parse.h"
#include "base/vec.h"
#include "cli/connection/client.h"
#include "cli/connection/interrupt.h"
#include "cli/connection/proxy.h"
#include "cli/fields.h"

enum { REFUSAL_MAX = 64 * 1024, REDIRECTS_MAX = 5 };

struct cli_stream {
    const struct cli_stream_user *user;
    void *arg;
    CURL *easy;
    struct curl_slist *headers;
    int64_t offset; /* of the header Muster-Offset; -1: none */
    bool has_begun, has_times;
    struct cli_refusal code;
    struct mu_buf refusal; /* the body of an answer whose status is not 200 */
};

struct cli_streams {
    struct cli_client *client;
    CURLM *multi;
    MU_VEC(struct cli_stream *) items;
    bool is_lost; /* a connection broke, so search for a master again */
};

struct cli_streams *cli_streams_create(struct cli_client *client)
{
    struct cli_streams *ss = MU_NEW(struct cli_streams);
    ss->client = client;
    ss->multi = curl_multi_init();
    MU_ASSERT(ss->multi != NULL);
    return ss;
}

static void destroy_stream(struct cli_streams *ss, struct cli_stream *st)
{
    (void)curl_multi_remove_handle(ss->multi, st->easy);
    curl_easy_cleanup(st->easy);
    curl_slist_free_all(st->headers);
    mu_buf_release(&st->refusal);
    free(st);
}

void cli_streams_destroy(struct cli_streams *ss)
{
    for (size_t i = 0; i < ss->items.count; i++) {
        destroy_stream(ss, ss->items.v[i]);
    }
    MU_VEC_RELEASE(&ss->items);
    (void)curl_multi_cleanup(ss->multi);
    free(ss);
}

static size_t on_header(char *line, size_t size, size_t count, void *arg)
{
    static const char name[] = "Muster-Offset:";
    struct cli_stream *st = arg;
    size_t len = size * count;
    cli_refusal_read(&st->code, line, len);
    static const char times[] = "Muster-Times:";
    st->has_times |= len > strlen(times) && strncasecmp(line, times, strlen(times)) == 0;
    /* The names of headers are case-insensitive (RFC 9110, section 5.1). */
    if (len > strlen(name) && strncasecmp(line, name, strlen(name)) == 0) {
        const char *value = line + strlen(name);
        value += strspn(value, " ");
        mu_auto_free char *text = mu_xstrndup(value, strspn(value, "0123456789"));
        if (mu_parse_i64(text, &st->offset, NULL) < 0) {
            st->offset = -1;
        }
    }
    return len;
}

static void begin(struct cli_stream *st)
{
    if (!st->has_begun) {
        st->has_begun = true;
        if (st->user->on_begin != NULL) {
            st->user->on_begin(st->arg, st->offset);
        }
        if (st->has_times && st->user->on_times != NULL) {
            st->user->on_times(st->arg);
        }
    }
}

static size_t on_body(char *data, size_t size, size_t count, void *arg)
{
    struct cli_stream *st = arg;
    long status = 0;
    (void)curl_easy_getinfo(st->easy, CURLINFO_RESPONSE_CODE, &status);
    /* A refusal is a short text for an error message, and not data. */
    if (status != 200) {
        (void)mu_buf_append(&st->refusal, data, size * count); /* too long: cut */
        return size * count;
    }
    begin(st);
    st->user->on_data(st->arg, data, size * count);
    return size * count;
}

/* Make the client find and remember an address that answers. If no address answers, the
 * next stream fails, and the caller opens that stream again. */
static void find_master(struct cli_streams *ss)
{
    struct cli_answer answer = {0};
    struct mu_error err;
    ss->is_lost = cli_client_call(ss->client, "GET", "/ping", NULL, &answer, &err) < 0;
    mu_buf_release(&answer.body);
}

void cli_streams_open(struct cli_streams *ss,
                      const char *path,
                      const char *accept,
                      const struct cli_stream_user *user,
                      void *arg)
{
    if (ss->is_lost) {
        find_master(ss);
    }
    struct cli_stream *st = MU_NEW(struct cli_stream);
    st->user = user;
    st->arg = arg;
    st->offset = -1;
    mu_buf_init(&st->refusal, REFUSAL_MAX);
    st->easy = curl_easy_init();
    MU_ASSERT(st->easy != NULL);
    mu_auto_free char *header = mu_xasprintf("Accept: %s", accept);
    st->headers = curl_slist_append(NULL, header);
    /* There is no time limit for the whole answer, because a stream can go on for days.
     */
    cli_client_prepare(ss->client, st->easy, path);
    /* With libcurl's defaults, a master's loss of power would show after ten minutes. */
    CLI_SET_OPTION(st->easy, CURLOPT_TCP_KEEPIDLE, 5L);
    CLI_SET_OPTION(st->easy, CURLOPT_TCP_KEEPINTVL, 1L);
    CLI_SET_OPTION(st->easy, CURLOPT_HTTPHEADER, st->headers);
    /* A standby redirects /v2/events to the leader (docs/mesos/marathon-api.md). */
    CLI_SET_OPTION(st->easy, CURLOPT_FOLLOWLOCATION, 1L);
    CLI_SET_OPTION(st->easy, CURLOPT_MAXREDIRS, (long)REDIRECTS_MAX);
    CLI_SET_OPTION(st->easy, CURLOPT_HEADERFUNCTION, on_header);
    CLI_SET_OPTION(st->easy, CURLOPT_HEADERDATA, st);
    CLI_SET_OPTION(st->easy, CURLOPT_WRITEFUNCTION, on_body);
    CLI_SET_OPTION(st->easy, CURLOPT_WRITEDATA, st);
    CLI_SET_OPTION(st->easy, CURLOPT_PRIVATE, st);
    CURLMcode code = curl_multi_add_handle(ss->multi, st->easy);
    MU_ASSERT(code == CURLM_OK);
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): it is an array of pointers */
    MU_VEC_PUSH(&ss->items, st);
}

static void forget(struct cli_streams *ss, const struct cli_stream *st)
{
    size_t kept = 0;
    for (size_t i = 0; i < ss->items.count; i++) {
        if (ss->items.v[i] != st) {
            ss->items.v[kept++] = ss->items.v[i];
        }
    }
    ss->items.count = kept;
}

/* Remove the stream from the list before on_end() runs, because on_end() may open another
 * stream. */
static void end(struct cli_streams *ss, struct cli_stream *st, CURLcode code)
{
    struct cli_stream_end e = {.is_complete = code == CURLE_OK, .refusal = st->code};
    (void)curl_easy_getinfo(st->easy, CURLINFO_RESPONSE_CODE, &e.status);
    const char *type = NULL;
    (void)curl_easy_getinfo(st->easy, CURLINFO_CONTENT_TYPE, &type);
    cli_proxy_error_to_json(st->easy, e.status, &st->refusal);
    cli_refusal_to_json(e.status, type, &st->refusal);
    json_t *json = json_loadb(mu_buf_str(&st->refusal), st->refusal.len, 0, NULL);
    e.message = code == CURLE_OK ? cli_text(json, "message") : curl_easy_strerror(code);
    cli_refusal_complete(&e.refusal, e.message);
    /* The response may be empty, or a proxy may have closed it before the first byte. The
     * caller still needs the offset, to continue from there. */
    if (e.status == 200 && (code == CURLE_OK || st->offset >= 0)) {
        begin(st);
    }
    forget(ss, st);
    ss->is_lost |= code != CURLE_OK;
    /* The message is borrowed from json, so json is released after the callback. */
    st->user->on_end(st->arg, &e);
    json_decref(json);
    destroy_stream(ss, st);
}

bool cli_streams_run(struct cli_streams *ss, struct cli_interrupt *interrupt, uint64_t ms)
{
    /* Ctrl-C must end the wait at once. */
    struct curl_waitfd extra = {.fd = interrupt->fd, .events = CURL_WAIT_POLLIN};
    int running = 0;
    CURLMcode code = curl_multi_perform(ss->multi, &running);
    MU_ASSERT(code == CURLM_OK);
    if ((size_t)running == ss->items.count) { /* none has ended */
        (void)curl_multi_poll(ss->multi, &extra, interrupt->is_open ? 1 : 0, (int)ms,
                              NULL);
        (void)curl_multi_perform(ss->multi, &running);
    }
    CURLMsg *message;
    int left;
    while ((message = curl_multi_info_read(ss->multi, &left)) != NULL) {
        struct cli_stream *st = NULL;
        /* end() removes the handle, and the message is not valid after that. So copy the
         * result first. */
        CURLcode result = message->data.result;
        (void)curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, (char **)&st);
        end(ss, st, result);
    }
    (void)cli_interrupt_take(interrupt);
    return interrupt->caught == 0;
}

size_t cli_streams_count(const struct cli_streams *ss)
{
    return ss->items.count;
}
