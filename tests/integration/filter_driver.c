/* Runs the parts of api/traffic that set the kernel's rules, for network_filter.py.
 *
 * The lines of the table come on the input. Other lines are "place BLOCK", "place",
 * "lease ADDRESS MEMBER", "lease ADDRESS", "start", "remove", and "sync", which is
 * answered with "synced". A problem is a line of the output too. */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "addresses.h"
#include "base/alloc.h"
#include "lib/test_host.h"
#include "network.h"
#include "private/filter.h"
#include "services/copy.h"

struct driver {
    struct prv_filter *filter;
    struct svc_copy copy;
    struct svc_splitter splitter;
    uv_poll_t input;
    bool must_remove, is_input_over;
};

static void on_problem(void *arg, const char *text)
{
    (void)arg;
    printf("problem %s\n", text != NULL ? text : "");
}

static void on_network_problem(void *arg, const char *text, bool is_walled)
{
    (void)is_walled;
    if (text != NULL) {
        on_problem(arg, text);
    }
}

static void on_synced(void *arg)
{
    (void)arg;
    printf("synced\n");
}

static void
on_service(void *arg, const struct svc_service *before, const struct svc_service *after)
{
    prv_filter_service(((struct driver *)arg)->filter, before, after);
}

static void on_instance(void *arg,
                        const struct svc_instance *before,
                        const struct svc_instance *after)
{
    prv_filter_instance(((struct driver *)arg)->filter, before, after);
}

static bool on_line(void *arg, const char *text, size_t len)
{
    struct driver *d = arg;
    mu_auto_free char *copy = mu_xasprintf("%.*s", (int)len, text);
    char *rest = copy;
    const char *verb = strsep(&rest, " "), *ip = strsep(&rest, " ");
    const struct svc_block block = {.first = ip != NULL ? trf_ip_parse(ip) : 0};
    if (strcmp(verb, "place") == 0) {
        const struct prv_place place = {{trf_ip_parse("10.56.0.0"), 13}, &block, 1, 1420};
        prv_filter_set_place(d->filter, ip != NULL ? &place : NULL);
    } else if (strcmp(verb, "lease") == 0) {
        prv_filter_set_lease(d->filter, block.first, rest);
    } else if (strcmp(verb, "start") == 0) {
        prv_filter_start(d->filter);
    } else if (strcmp(verb, "sync") == 0) {
        prv_filter_sync(d->filter, on_synced, NULL);
    } else if (strcmp(verb, "remove") == 0) {
        d->must_remove = true;
    } else {
        struct svc_line line;
        struct mu_error err;
        if (svc_decode_line(text, len, &line, &err) < 0) {
            on_problem(NULL, err.text);
        }
        svc_copy_apply(&d->copy, &line);
        svc_line_release(&line);
    }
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
    *(bool *)arg = true;
}

int main(void)
{
    static const struct svc_table_events changes = {on_service, on_instance, NULL};
    const struct trf_range services = {trf_ip_parse("198.18.0.0"), 16};
    struct test_host *th = test_host_open();
    struct driver d = {.input.data = &d};
    struct mu_error err;
    svc_copy_init(&d.copy, &changes, &d);
    d.filter = prv_filter_create(th->host, &d.copy.table, services, on_problem, NULL);
    struct trf_network *network =
        trf_network_create(th->host, services, 0, on_network_problem, NULL);
    bool is_ok = setvbuf(stdout, NULL, _IOLBF, 0) == 0 &&
                 trf_network_start(network, &err) == 0 &&
                 uv_poll_init(th->loop, &d.input, STDIN_FILENO) == 0 &&
                 uv_poll_start(&d.input, UV_READABLE, on_input) == 0 &&
                 test_host_run_until(th, &d.is_input_over, 10 * (uint64_t)TEST_LIMIT_MS);
    bool is_filter_closed = false, is_network_closed = false;
    prv_filter_close(d.filter, d.must_remove, on_closed, &is_filter_closed);
    trf_network_close(network, on_closed, &is_network_closed);
    is_ok = test_host_run_until(th, &is_filter_closed, TEST_LIMIT_MS) &&
            test_host_run_until(th, &is_network_closed, TEST_LIMIT_MS) && is_ok;
    svc_copy_release(&d.copy);
    svc_splitter_release(&d.splitter);
    test_host_close(th);
    return is_ok ? 0 : 1;
}
