/* See download.h. */
#include "download.h"

#include <errno.h>
#include <inttypes.h>
#include <strings.h>
#include <unistd.h>

#include <curl/curl.h>

#include "system/clock.h"
#include "system/curl_library.h"

enum { STALL_LOOKS = 4, REDIRECTS_MAX = 10, CONNECT_TIMEOUT_MS = 5000 };

struct download {
    struct fetch_board *board;
    const char *name;
    int fd;
    CURL *easy;
    unsigned silent_looks; /* checks since the last byte */
    int status;
    struct mu_error *err;
};

static int check_answer(const struct download *d)
{
    long code = 0;
    (void)curl_easy_getinfo(d->easy, CURLINFO_RESPONSE_CODE, &code);
    return code == 200 ? 0
                       : mu_fail(d->err, MU_E_NOT_FOUND, "the server answered %ld", code);
}

static size_t on_data(const char *data, size_t one, size_t len, void *arg)
{
    (void)one;
    struct download *d = arg;
    curl_off_t size = -1;
    d->silent_looks = 0;
    d->status = check_answer(d);
    (void)curl_easy_getinfo(d->easy, CURLINFO_CONTENT_LENGTH_DOWNLOAD_T, &size);
    atomic_store(&d->board->size, size > 0 ? (uint64_t)size : 0);
    atomic_fetch_add(&d->board->bytes, len);
    for (size_t done = 0; done < len && d->status == 0;) {
        ssize_t n = write(d->fd, data + done, len - done);
        if (n < 0 && errno != EINTR) {
            d->status =
                mu_fail(d->err, -errno, "write '%s': %s", d->name, mu_strerror(-errno));
        }
        done += n > 0 ? (size_t)n : 0;
    }
    return d->status == 0 ? len : 0; /* a short count ends the transfer */
}

/* A refused option leaves libcurl's default, so only the URL and the protocols are
 * checked. libcurl takes the proxies from the environment. */
static bool set_options(struct download *d, const char *url, char *error_text)
{
    CURL *e = d->easy;
    (void)curl_easy_setopt(e, CURLOPT_FOLLOWLOCATION, 1L);
    (void)curl_easy_setopt(e, CURLOPT_MAXREDIRS, (long)REDIRECTS_MAX);
    (void)curl_easy_setopt(e, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    (void)curl_easy_setopt(e, CURLOPT_CONNECTTIMEOUT_MS, (long)CONNECT_TIMEOUT_MS);
    (void)curl_easy_setopt(e, CURLOPT_NOSIGNAL, 1L);
    (void)curl_easy_setopt(e, CURLOPT_PATH_AS_IS, 1L);
    (void)curl_easy_setopt(e, CURLOPT_TCP_KEEPALIVE, 1L);
    (void)curl_easy_setopt(e, CURLOPT_BUFFERSIZE, 256L * 1024);
    (void)curl_easy_setopt(e, CURLOPT_USERAGENT, "muster");
    (void)curl_easy_setopt(e, CURLOPT_ERRORBUFFER, error_text);
    (void)curl_easy_setopt(e, CURLOPT_WRITEFUNCTION, on_data);
    (void)curl_easy_setopt(e, CURLOPT_WRITEDATA, d);
    /* A redirect must not lead to a local file (file://) or to another protocol. */
#if LIBCURL_VERSION_NUM >= 0x075500
    (void)curl_easy_setopt(e, CURLOPT_REDIR_PROTOCOLS_STR, "http,https");
    CURLcode code = curl_easy_setopt(e, CURLOPT_PROTOCOLS_STR, "http,https");
#else
    CURLcode code =
        curl_easy_setopt(e, CURLOPT_PROTOCOLS, (long)(CURLPROTO_HTTP | CURLPROTO_HTTPS));
#endif
#if LIBCURL_VERSION_NUM >= 0x075700
    (void)curl_easy_setopt(e, CURLOPT_QUICK_EXIT, 1L); /* do not wait for a resolver */
#endif
    return code == CURLE_OK && curl_easy_setopt(e, CURLOPT_URL, url) == CURLE_OK;
}

/* Count several silent intervals instead of using one timeout. If this process was
 * stopped or waited for the disk, a single timeout could pass while data waits in the
 * socket. */
static int transfer(struct download *d, CURLM *multi, const char *error_text)
{
    uint64_t look_ms = d->board->stall_ms / STALL_LOOKS + 1,
             looked_ms = rt_clock_now_ms();
    int running = 1, left;
    while (curl_multi_perform(multi, &running) == CURLM_OK && running > 0) {
        if (rt_clock_now_ms() - looked_ms >= look_ms) {
            looked_ms = rt_clock_now_ms();
            d->silent_looks++;
        }
        if (d->silent_looks > STALL_LOOKS) {
            return mu_fail(d->err, -ETIMEDOUT,
                           "no data received for %" PRIu64 " s, after %llu bytes",
                           d->board->stall_ms / 1000, atomic_load(&d->board->bytes));
        }
        (void)curl_multi_poll(multi, NULL, 0, look_ms < 1000 ? (int)look_ms : 1000, NULL);
    }
    const CURLMsg *end = curl_multi_info_read(multi, &left);
    CURLcode result = end != NULL ? end->data.result : CURLE_OUT_OF_MEMORY;
    /* An earlier error, such as a full disk, is the real reason. */
    if (d->status < 0 || result == CURLE_OK) {
        return d->status < 0 ? d->status : check_answer(d);
    }
    return mu_fail(d->err, MU_E_UNAVAILABLE, "%s",
                   error_text[0] != '\0' ? error_text : curl_easy_strerror(result));
}

static int run(struct download *d, const char *url)
{
    /* It stays until the process ends, so the next download can use its connection. */
    static CURLM *multi;
    char error_text[CURL_ERROR_SIZE] = "";
    int rc = multi == NULL ? curl_library_start(d->err) : 0;
    if (rc < 0) {
        return rc;
    }
    multi = multi != NULL ? multi : curl_multi_init();
    d->easy = curl_easy_init();
    if (multi == NULL || d->easy == NULL || !set_options(d, url, error_text) ||
        curl_multi_add_handle(multi, d->easy) != CURLM_OK) {
        rc = mu_fail(d->err, MU_E_INVALID, "libcurl does not accept the URL");
    } else {
        rc = transfer(d, multi, error_text);
        (void)curl_multi_remove_handle(multi, d->easy); /* it was added */
    }
    curl_easy_cleanup(d->easy);
    return rc;
}

int download_file(struct fetch_board *b,
                  const char *url,
                  int fd,
                  const char *name,
                  struct mu_error *err)
{
    if (strncasecmp(url, "http://", 7) != 0 && strncasecmp(url, "https://", 8) != 0) {
        return mu_fail(
            err, MU_E_UNSUPPORTED,
            "only http://, https://, file:// and absolute paths can be fetched");
    }
    struct download d = {.board = b, .name = name, .fd = fd, .err = err};
    return run(&d, url);
}
