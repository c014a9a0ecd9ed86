/* See curl_loop.h. */
#include "system/curl_loop.h"

#include <errno.h>
#include <stdlib.h>

#include <uv.h>

#include "base/alloc.h"
#include "base/check.h"
#include "system/curl_library.h"
#include "system/turns.h"

/* A socket that libcurl wants us to watch. */
struct watch {
    uv_poll_t poll;
    struct curl_loop *owner;
    curl_socket_t fd;
};

struct curl_loop {
    uv_loop_t *loop;
    CURLM *multi;
    mu_cb turn;
    void *arg;
    uv_timer_t timer;
    unsigned open_handles;
    bool closing;
    mu_cb close_cb;
    void *close_arg;
};

static void on_handle_closed(struct curl_loop *l)
{
    if (--l->open_handles > 0) {
        return;
    }
    mu_cb cb = l->close_cb;
    void *arg = l->close_arg;
    free(l);
    /* libcurl counts the calls of its global init and cleanup functions, so other users
     * of libcurl are not affected. */
    curl_global_cleanup();
    cb(arg);
}

static void on_watch_closed(uv_handle_t *h)
{
    struct watch *w = h->data;
    struct curl_loop *l = w->owner;
    free(w);
    on_handle_closed(l);
}

static void on_poll(uv_poll_t *poll, int status, int events)
{
    struct watch *w = poll->data;
    struct curl_loop *l = w->owner;
    int flags = 0;
    /* After a poll error, tell libcurl only that there was an error. libcurl knows which
     * transfer uses the socket, and finds the cause itself. */
    if (status < 0) {
        flags = CURL_CSELECT_ERR;
    } else {
        flags |= (events & UV_READABLE) != 0 ? CURL_CSELECT_IN : 0;
        flags |= (events & UV_WRITABLE) != 0 ? CURL_CSELECT_OUT : 0;
    }
    int running;
    turn_begin_work("answers of other servers");
    CURLMcode result = curl_multi_socket_action(l->multi, w->fd, flags, &running);
    MU_ASSERT(result == CURLM_OK); /* w may be freed now */
    l->turn(l->arg);
}

static struct watch *watch_create(struct curl_loop *l, curl_socket_t fd)
{
    struct watch *w = MU_NEW(struct watch);
    w->owner = l;
    w->fd = fd;
    int status = uv_poll_init_socket(l->loop, &w->poll, fd);
    MU_ASSERT(status == 0); /* no other handle watches this socket */
    w->poll.data = w;
    l->open_handles++;
    return w;
}

static int
on_socket(CURL *easy, curl_socket_t fd, int what, void *loop_arg, void *watch_arg)
{
    struct curl_loop *l = loop_arg;
    struct watch *w = watch_arg;
    (void)easy;
    if (what == CURL_POLL_REMOVE) {
        if (w != NULL) {
            /* libuv needs the memory of the handle until it has closed it. */
            uv_close((uv_handle_t *)&w->poll, on_watch_closed);
        }
        return 0;
    }
    if (w == NULL) {
        w = watch_create(l, fd);
        /* libcurl passes w to this function from now on. */
        (void)curl_multi_assign(l->multi, fd, w); /* fails for unknown sockets only */
    }
    int events = 0;
    events |= (what & CURL_POLL_IN) != 0 ? UV_READABLE : 0;
    events |= (what & CURL_POLL_OUT) != 0 ? UV_WRITABLE : 0;
    /* If the handle is active already, libuv only changes the events. */
    int status = uv_poll_start(&w->poll, events, on_poll);
    MU_ASSERT(status == 0); /* returning -1 would break the multi handle */
    return 0;
}

static void on_timeout(uv_timer_t *t)
{
    struct curl_loop *l = t->data;
    int running;
    CURLMcode result =
        curl_multi_socket_action(l->multi, CURL_SOCKET_TIMEOUT, 0, &running);
    MU_ASSERT(result == CURLM_OK);
    l->turn(l->arg);
}

/* libcurl calls this when it needs a time-out, or with -1 when it needs none. */
static int on_timer_wish(CURLM *multi, long timeout_ms, void *arg)
{
    struct curl_loop *l = arg;
    (void)multi;
    /* curl_multi_cleanup() must not start the timer again. */
    if (timeout_ms < 0 || l->closing) {
        (void)uv_timer_stop(&l->timer); /* always 0 */
    } else {
        /* A time-out of 0 means "at once". But libcurl must not be called inside this
         * callback, so the timer calls libcurl in the next loop iteration. */
        (void)uv_timer_start(&l->timer, on_timeout, (uint64_t)timeout_ms, 0);
    }
    return 0;
}

int curl_loop_create(uv_loop_t *loop,
                     long max_idle,
                     mu_cb turn,
                     void *arg,
                     struct curl_loop **out,
                     struct mu_error *err)
{
    int started = curl_library_start(err);
    if (started < 0) {
        return started;
    }
    CURLM *multi = curl_multi_init();
    if (multi == NULL) {
        curl_global_cleanup();
        return mu_fail(err, -ENOMEM, "libcurl cannot create a multi handle");
    }
    struct curl_loop *l = MU_NEW(struct curl_loop);
    l->loop = loop;
    l->multi = multi;
    l->turn = turn;
    l->arg = arg;
    (void)uv_timer_init(loop, &l->timer); /* always 0 */
    l->timer.data = l;
    l->open_handles = 1;
    /* Without CURLMOPT_MAXCONNECTS, libcurl's limit for idle connections would grow with
     * the number of transfers. */
    CURLMcode status = curl_multi_setopt(multi, CURLMOPT_SOCKETFUNCTION, on_socket);
    status = status != 0 ? status : curl_multi_setopt(multi, CURLMOPT_SOCKETDATA, l);
    status = status != 0
                 ? status
                 : curl_multi_setopt(multi, CURLMOPT_TIMERFUNCTION, on_timer_wish);
    status = status != 0 ? status : curl_multi_setopt(multi, CURLMOPT_TIMERDATA, l);
    status =
        status != 0 ? status : curl_multi_setopt(multi, CURLMOPT_MAXCONNECTS, max_idle);
    MU_ASSERT(status == CURLM_OK); /* every version of libcurl has these options */
    *out = l;
    return 0;
}

CURLM *curl_loop_multi(const struct curl_loop *l)
{
    return l->multi;
}

static void on_timer_closed(uv_handle_t *h)
{
    on_handle_closed(h->data);
}

void curl_loop_close(struct curl_loop *l, mu_cb cb, void *arg)
{
    MU_PRE(!l->closing && cb != NULL);
    l->closing = true;
    l->close_cb = cb;
    l->close_arg = arg;
    /* This closes the idle connections. libuv does not watch idle connections. */
    CURLMcode status = curl_multi_cleanup(l->multi);
    MU_ASSERT(status == CURLM_OK);
    /* The timer is counted in open_handles, so cb runs even if no socket is watched. */
    uv_close((uv_handle_t *)&l->timer, on_timer_closed);
}

const char *curl_loop_explain(CURLcode result, const char *details)
{
    if (result == CURLE_SSL_CONNECT_ERROR) { /* the details are only a code of OpenSSL */
        return "no secure connection can be made: does the server speak https at this "
               "port?";
    }
    if (result == CURLE_URL_MALFORMAT) {
        return "this is not a valid URL";
    }
    return details[0] != '\0' ? details : curl_easy_strerror(result);
}
