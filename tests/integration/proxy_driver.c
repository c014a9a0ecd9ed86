/* Runs the part of api/traffic that drives HAProxy, for proxy.py:
 *
 *     proxy_driver HAPROXY DIR CERTIFICATES GROUPS inner|gateway|both GATEWAY_IP
 *
 * The variables EDGE_TRUSTED, EDGE_PROXY and EDGE_LOG stand for the gateway's flags, and
 * EDGE_SMALL for a new cluster's limit for headers.
 * The lines of the table come on the input. A line with a number asks for a mark, and the
 * first end of a snapshot begins the work. The line "metrics" prints those, and "end"
 * ends HAProxy too. Each event is a line of the output. The file DIR/../keys/VERSION has
 * a certificate of the cluster, in Base64. */
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "haproxy/haproxy.h"
#include "interfaces/gateway_keys.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "lib/test_host.h"
#include "services/copy.h"

struct driver {
    struct test_host *th;
    struct hap *hap;
    struct svc_copy copy;
    struct svc_splitter splitter;
    uv_poll_t input;
    bool has_begun, must_end, is_input_over, is_closed;
};

static void on_applied(void *arg, uint64_t mark)
{
    (void)arg;
    printf("applied\t\t%" PRIu64 "\n", mark);
}

static void on_connections(void *arg, const char *id, uint32_t count)
{
    (void)arg;
    printf("connections\t%s\t%" PRIu32 "\n", id, count);
}

static void on_problem(void *arg, const char *source, const char *id, const char *text)
{
    (void)arg;
    printf("problem\t%s %s\t%s\n", source, id, text != NULL ? text : "");
}

static void on_requests(void *arg, const struct svc_line *line)
{
    (void)arg;
    if (line->type == SVC_LINE_SITE) {
        printf("site\t%s\t%s %s\n", line->id, line->version != NULL ? line->version : "-",
               line->text != NULL ? line->text : "");
        return;
    }
    if (line->type == SVC_LINE_TCP_COUNTS) {
        return; /* outages.py tests them */
    }
    printf("requests\t%s\t%" PRIu64 " %" PRIu64 " %" PRIu64 "\n",
           line->id != NULL ? line->id : line->service_id, line->requests, line->bad,
           line->slow);
    if (line->id != NULL && line->bad > line->repeated) {
        printf("seen\t%s\t%" PRIu64 "\n", line->id, line->bad - line->repeated);
    }
    if (line->id != NULL && line->bad > 0) {
        printf("not_503\t%s\t%" PRIu64 "\n", line->id, line->not_503);
    }
}

static void on_metric(void *arg, const char *name, double value)
{
    (void)arg;
    printf("metric\t%s\t%.0f\n", name, value);
}

/* A service's address is on the loopback, so that the test needs no nftables. */
static void
on_service(void *arg, const struct svc_service *before, const struct svc_service *after)
{
    const struct driver *d = arg;
    hap_service_changed(d->hap, before, after, "127.0.0.2");
}

static void on_instance(void *arg,
                        const struct svc_instance *before,
                        const struct svc_instance *after)
{
    const struct driver *d = arg;
    hap_instance_changed(d->hap, before, after);
}

static void
on_node(void *arg, const struct svc_node *before, const struct svc_node *after)
{
    hap_node_changed(((const struct driver *)arg)->hap, before, after);
}

static const struct mu_host *key_host;
static const char *main_dir;

struct key_request {
    struct mu_timer *timer;
    struct mu_pairs values;
    mu_secrets_cb cb;
    void *arg;
};

static void cancel_key(void *instance, void *request)
{
    struct key_request *r = request;
    (void)instance;
    key_host->timer_cancel(key_host, r->timer);
    mu_pairs_release(&r->values);
    free(r);
}

static void on_key_due(void *arg)
{
    struct key_request *r = arg;
    r->timer = NULL;
    r->cb(r->arg, r->values.count > 0 ? 0 : MU_E_NOT_FOUND, "no such key", &r->values);
    cancel_key(NULL, r);
}

static void *ask_key(
    void *instance, const char *name, const char *version, mu_secrets_cb cb, void *arg)
{
    static char text[65536];
    mu_auto_free char *path = plug_format("%s/../keys/%s", main_dir, version);
    struct key_request *r = PLUG_NEW(struct key_request);
    (void)instance;
    *r = (struct key_request){
        key_host->timer_start(key_host, 0, on_key_due, r), {0}, cb, arg};
    if (plug_read_file(AT_FDCWD, path, text, sizeof(text)) > 0) {
        mu_pairs_add(&r->values, name, text);
    }
    return r;
}

static const void *find_keys(const struct mu_host *host, const char *name, void **out)
{
    static const struct plug_key_fetcher_calls calls = {sizeof(calls), ask_key,
                                                        cancel_key};
    key_host = host;
    *out = NULL;
    return strcmp(name, PLUG_KEY_FETCHER_INTERFACE) == 0 ? &calls : NULL;
}

static bool on_line(void *arg, const char *text, size_t len)
{
    struct driver *d = arg;
    struct svc_line line;
    if (len == 7 && memcmp(text, "metrics", len) == 0) {
        d->th->host->metrics_each(d->th->host, on_metric, NULL);
    }
    d->must_end |= len == 3 && memcmp(text, "end", len) == 0;
    (void)svc_decode_line(text, len, &line, NULL); /* a bad line is skipped */
    svc_copy_apply(&d->copy, &line);
    if (d->copy.is_complete && !d->has_begun) {
        d->has_begun = true;
        hap_begin(d->hap);
    }
    if (line.number != 0) {
        hap_mark(d->hap, line.number);
    }
    svc_line_release(&line);
    return true;
}

static void on_input(uv_poll_t *poll, int status, int events)
{
    struct driver *d = poll->data;
    char data[4096];
    ssize_t len = read(STDIN_FILENO, data, sizeof(data));
    (void)status;
    (void)events;
    if (len > 0) {
        (void)svc_split(&d->splitter, data, (size_t)len, on_line, d);
    } else {
        d->is_input_over = true;
        uv_close((uv_handle_t *)poll, NULL);
    }
}

static void on_closed(void *arg)
{
    ((struct driver *)arg)->is_closed = true;
}

int main(int argc, char **argv)
{
    static const struct hap_events events = {on_applied, on_connections, on_problem,
                                             on_requests};
    static const struct svc_table_events changes = {on_service, on_instance, on_node};
    if (argc != 7 || setvbuf(stdout, NULL, _IOLBF, 0) != 0) {
        return 2;
    }
    main_dir = argv[2];
    mu_auto_free char *ca_file = plug_format("%s/../ca/ca.pem", main_dir);
    /* NOLINTBEGIN(concurrency-mt-unsafe): there is no other thread yet */
    const struct hap_edge edge = {.trusted = getenv("EDGE_TRUSTED"),
                                  .expects_proxy = getenv("EDGE_PROXY") != NULL,
                                  .header_bytes =
                                      getenv("EDGE_SMALL") != NULL ? 16384 : 65536,
                                  .log_path = getenv("EDGE_LOG"),
                                  .log_bytes = 65536};
    /* NOLINTEND(concurrency-mt-unsafe) */
    const struct hap_options options = {.program = argv[1],
                                        .dir = argv[2],
                                        .inner_ip =
                                            argv[5][0] != 'g' ? "127.0.0.2" : NULL,
                                        .inner_port = 7000,
                                        .gateway_ip = argv[5][0] != 'i' ? argv[6] : NULL,
                                        .ca_file = ca_file,
                                        .edge = edge,
                                        .http_port = 7080,
                                        .https_port = 7443,
                                        .certificates_dir = argv[3],
                                        .groups = argv[4]};
    struct driver d = {.th = test_host_open()};
    struct mu_error err;
    ((struct mu_host *)(uintptr_t)d.th->host)->find_interface = find_keys;
    if (hap_open(d.th->host, &options, &events, &d, &d.hap, &err) < 0) {
        (void)fprintf(stderr, "%s\n", err.text);
        return 1;
    }
    svc_copy_init(&d.copy, &changes, &d);
    d.input.data = &d;
    bool is_ok =
        uv_poll_init(d.th->loop, &d.input, STDIN_FILENO) == 0 &&
        uv_poll_start(&d.input, UV_READABLE, on_input) == 0 &&
        test_host_run_until(d.th, &d.is_input_over, 10 * (uint64_t)TEST_LIMIT_MS);
    hap_close(d.hap, d.must_end, on_closed, &d);
    is_ok = test_host_run_until(d.th, &d.is_closed, TEST_LIMIT_MS) && is_ok;
    svc_copy_release(&d.copy);
    svc_splitter_release(&d.splitter);
    test_host_close(d.th);
    return is_ok ? 0 : 1;
}
