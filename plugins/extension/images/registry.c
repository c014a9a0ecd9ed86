/* See registry.h, and "Pull" in the OCI distribution specification. */
#include "registry.h"

#include <inttypes.h>
#include <strings.h>

#include "codec.h"
#include "interfaces/pushed_images.h"
#include "kit/alloc.h"
#include "kit/texts.h"

enum {
    HEAD_MAX = 8192,
    PULLS_MAX = 128,
    LISTEN_RETRY_MS = 50,
    IDLE_MS = 60 * 1000,
};

struct held {
    size_t holds;
    struct img_image image; /* count 0: its manifest has not been read */
    struct mu_error trouble;
};

struct pull {
    struct mu_list link;
    struct img_registry *g;
    uv_tcp_t tcp;
    uv_write_t write;
    struct mu_timer *timer;
    char head[HEAD_MAX];
    size_t head_len;
    struct img_image asked; /* `manifest` is the digest in the path, also of a blob */
    char *image;            /* the held image whose manifest or blob is on its way */
    struct img_blob blob;   /* size 0: not found yet */
    const char *type;
    uint64_t offset;
    struct mu_buf out;
    unsigned retries;
    bool is_head, has_begun, is_done, is_calling, is_closed;
};

/* ---- connections ---- */

static void free_pull_if_over(struct pull *p)
{
    if (p->is_closed && !p->is_calling) {
        mu_list_remove(&p->link);
        p->g->pull_count--;
        p->g->env->busy--;
        mu_buf_release(&p->out);
        free(p->image);
        free(p);
    }
}

static void on_pull_closed(uv_handle_t *handle)
{
    struct pull *p = handle->data;
    p->is_closed = true;
    free_pull_if_over(p);
}

static void close_pull(void *arg)
{
    struct pull *p = arg;
    p->g->env->host->timer_cancel(p->g->env->host, mu_steal(&p->timer));
    if (!uv_is_closing((uv_handle_t *)&p->tcp)) {
        uv_close((uv_handle_t *)&p->tcp, on_pull_closed);
    }
}

static void on_idle(void *arg)
{
    ((struct pull *)arg)->timer = NULL;
    close_pull(arg);
}

static void set_timer(struct pull *p, uint64_t delay_ms, mu_cb cb)
{
    const struct mu_host *host = p->g->env->host;
    host->timer_cancel(host, p->timer);
    p->timer = cb != NULL ? host->timer_start(host, delay_ms, cb, p) : NULL;
}

static void go_on(struct pull *p);

static void on_written(uv_write_t *write, int status)
{
    struct pull *p = write->handle->data;
    mu_buf_clear(&p->out);
    if (status < 0 || p->is_done || uv_is_closing((uv_handle_t *)&p->tcp)) {
        close_pull(p);
    } else {
        go_on(p);
    }
}

static void flush(struct pull *p)
{
    const uv_buf_t buf = uv_buf_init(p->out.data, (unsigned)p->out.len);
    p->has_begun = true;
    set_timer(p, IDLE_MS, on_idle);
    if (uv_write(&p->write, (uv_stream_t *)&p->tcp, &buf, 1, on_written) < 0) {
        close_pull(p);
    }
}

static void write_head(struct pull *p, int status, const char *type, uint64_t len)
{
    (void)mu_buf_printf(&p->out,
                        "HTTP/1.1 %d %s\r\nConnection: close\r\nContent-Type: %s\r\n"
                        "Docker-Distribution-API-Version: registry/2.0\r\n"
                        "Content-Length: %" PRIu64 "\r\n",
                        status, mu_http_status_text(status), type, len);
}

/* `why` needs no escapes. After the head of a blob, only the cut tells of a failure. */
static void finish(struct pull *p, int status, const char *why)
{
    if (p->has_begun) {
        close_pull(p);
        return;
    }
    mu_auto_free char *body =
        why == NULL ? plug_strdup("{}")
                    : plug_format("{\"errors\":[{\"code\":\"%s\",\"message\":\"%s\"}]}",
                                  status == 404   ? "MANIFEST_UNKNOWN"
                                  : status == 503 ? "UNAVAILABLE"
                                                  : "UNSUPPORTED",
                                  why);
    write_head(p, status, "application/json", strlen(body));
    (void)mu_buf_printf(&p->out, "\r\n%s", p->is_head ? "" : body);
    p->is_done = true;
    flush(p);
}

/* ---- answering ---- */

static void send_piece(struct pull *p, const char *data, size_t len)
{
    if (!p->has_begun) {
        write_head(p, p->offset > 0 ? 206 : 200, p->type, p->blob.size - p->offset);
        if (p->offset > 0) {
            (void)mu_buf_printf(
                &p->out, "Content-Range: bytes %" PRIu64 "-%" PRIu64 "/%" PRIu64 "\r\n",
                p->offset, p->blob.size - 1, p->blob.size);
        }
        (void)mu_buf_printf(&p->out,
                            "Accept-Ranges: bytes\r\nDocker-Content-Digest: " IMG_SHA
                            "%s\r\n\r\n",
                            p->blob.hex);
    }
    (void)mu_buf_append(&p->out, data, len);
    p->offset += len;
    p->is_done = p->is_head || p->offset == p->blob.size;
    flush(p);
}

static void on_retry(void *arg)
{
    ((struct pull *)arg)->timer = NULL;
    go_on(arg);
}

static void give_up(struct pull *p, int status, const char *why)
{
    const struct mu_host *host = p->g->env->host;
    struct held *h = mu_map_get(&p->g->held, p->image);
    if (h != NULL) {
        (void)mu_fail(&h->trouble, MU_E_IMAGE, "the masters have not sent the image: %s",
                      why);
    }
    host->log(host, MU_WARN, "the masters have not sent an image", "image=%s reason=%s",
              p->image, why);
    finish(p, status, "the masters have not sent the image");
}

bool img_registry_learn(struct img_registry *g,
                        const char *from,
                        const struct mu_http_answer *answer)
{
    const char *others =
        mu_http_header_get(answer->headers, answer->header_count, IMG_OTHERS);
    bool has_news = others != NULL && !plug_same_text(others, g->other_masters);
    mu_text_set(&g->good_master, answer->status == 200 ? from : NULL);
    g->answered_ms = g->env->host->now_ms(g->env->host);
    if (has_news) {
        mu_text_set(&g->other_masters, others);
    }
    return has_news;
}

static void
on_master_answer(void *arg, const char *from, const struct mu_http_answer *answer)
{
    struct pull *p = arg;
    struct img_registry *g = p->g;
    struct held *h = mu_map_get(&g->held, p->image);
    struct mu_error err;
    bool has_news = img_registry_learn(g, from, answer);
    p->is_calling = false;
    p->retries = answer->status == 200 ? 0 : p->retries + 1;
    if (p->is_closed || uv_is_closing((uv_handle_t *)&p->tcp)) {
        free_pull_if_over(p);
    } else if (answer->status == 404 && p->retries > 1) {
        give_up(p, 404, "none of them has it. Push it again");
    } else if (answer->status != 200 && p->retries > IMG_RETRIES_MAX) {
        give_up(p, 503, img_failure(answer));
    } else if (answer->status != 200) {
        set_timer(p, has_news ? 0 : IMG_RETRY_MS, on_retry);
    } else if (p->blob.size > 0) {
        if (answer->body_len == 0 || answer->body_len > p->blob.size - p->offset) {
            give_up(p, 503, "a blob has another size than the manifest says");
        } else {
            send_piece(p, answer->body, answer->body_len);
        }
    } else if (h != NULL && img_decode_manifest(answer->body, answer->body_len, NULL,
                                                &h->image, &err) < 0) {
        give_up(p, 503, "its manifest is damaged");
    } else {
        go_on(p);
    }
}

static void add_master(struct mu_strings *masters, const char *address)
{
    if (address != NULL && address[0] != '\0' && !plug_is_listed(masters, address)) {
        mu_strings_add(masters, address);
    }
}

static void add_leader(void *arg, const void *row)
{
    add_master(arg, ((const struct mu_agent_row *)row)->master);
}

void img_registry_ask(
    struct img_registry *g, const char *hex, uint64_t offset, img_answer_cb cb, void *arg)
{
    struct mu_strings masters = {0};
    /* The master of an earlier pull may have died since, and its death may be the reason
     * for this pull. The agent knows a living leader. */
    enum { GOOD_FOR_MS = 2000 };
    if (g->env->host->now_ms(g->env->host) - g->answered_ms < GOOD_FOR_MS) {
        add_master(&masters, g->good_master);
    }
    (void)g->env->core->query(g->env->core, MU_Q_LOCAL_AGENT, NULL, add_leader, &masters);
    add_master(&masters, g->good_master);
    for (const char *at = g->other_masters; at != NULL && *at != '\0';
         at += strspn(at, " ")) {
        mu_auto_free char *address = plug_copy(at, strcspn(at, " "));
        add_master(&masters, address);
        at += strlen(address);
    }
    mu_auto_free char *path =
        plug_format(IMG_FOR_AGENTS "%s?offset=%" PRIu64, hex, offset);
    img_get(g->env, &masters, path, cb, arg);
    mu_strings_release(&masters);
}

static void ask_masters(struct pull *p, const char *hex, uint64_t offset)
{
    set_timer(p, 0, NULL);
    p->is_calling = true;
    img_registry_ask(p->g, hex, offset, on_master_answer, p);
}

/* Look for the blob in the held images of its repository. Returns an image whose manifest
 * must be read first, or NULL. */
static const struct held *find_blob(struct pull *p)
{
    const struct held *unread = NULL;
    mu_map_foreach (e, &p->g->held) {
        const struct held *h = e->value;
        const struct img_image *image = &h->image;
        if (strcmp(image->repository, p->asked.repository) != 0) {
            continue;
        }
        for (size_t i = 0; i < image->count; i++) {
            if (strcmp(image->blobs[i].hex, p->asked.manifest) == 0) {
                p->blob = image->blobs[i];
                p->type = i == 0 ? image->media_type : "application/octet-stream";
                mu_text_set(&p->image, e->key);
                return NULL;
            }
        }
        /* An image that is lost must not stand in the way of the others. */
        bool is_asked = strcmp(image->manifest, p->asked.manifest) == 0;
        if (image->count == 0 && (is_asked || (unread == NULL && h->trouble.code == 0))) {
            unread = h;
            mu_text_set(&p->image, e->key);
        }
    }
    return unread;
}

static void go_on(struct pull *p)
{
    const struct held *unread = p->blob.size == 0 ? find_blob(p) : NULL;
    if (unread != NULL) {
        ask_masters(p, unread->image.manifest, 0);
    } else if (p->blob.size == 0) {
        finish(p, 404, "the Muster agent on this port starts no task with this image");
    } else if (p->offset >= p->blob.size) {
        finish(p, 416, "the blob is shorter");
    } else if (p->is_head) {
        send_piece(p, "", 0);
    } else {
        ask_masters(p, p->blob.hex, p->offset);
    }
}

/* Cut the target of "METHOD /v2/REPOSITORY/KIND/DIGEST HTTP/1.1" into its parts. */
static bool parse_target(char *target, struct img_image *out)
{
    char *digest = strrchr(target, '/');
    if (digest == NULL || !img_parse_digest(digest + 1, out->manifest)) {
        return false;
    }
    *digest = '\0';
    char *kind = strrchr(target, '/');
    if (kind == NULL ||
        (strcmp(kind, "/blobs") != 0 && strcmp(kind, "/manifests") != 0)) {
        return false;
    }
    *kind = '\0';
    return snprintf(out->repository, sizeof(out->repository), "%s", target) <=
           IMG_REPOSITORY_MAX;
}

/* Return the rest of the head behind a line that begins so, or "". */
static const char *find_line(const char *head, const char *start)
{
    while ((head = strchr(head, '\n')) != NULL) {
        if (strncasecmp(++head, start, strlen(start)) == 0) {
            return head + strlen(start);
        }
    }
    return "";
}

static void take_request(struct pull *p)
{
    const char *range = find_line(p->head, "Range: ");
    range += strncmp(range, "bytes=", 6) == 0 ? 6 : strlen(range);
    uint64_t offset = img_scan(&range);
    /* Other ranges get the whole blob. */
    p->offset = strncmp(range, "-\r", 2) == 0 ? offset : 0;
    p->is_head = strncmp(p->head, "HEAD ", 5) == 0;
    /* The masters check only definitions that spell the host in this way. */
    bool is_my_name = strncmp(find_line(p->head, "Host: "), PLUG_PUSHED_HOST "\r",
                              sizeof(PLUG_PUSHED_HOST)) == 0;
    char *target = p->head + (p->is_head ? 5 : 4);
    target[strcspn(target, " ?")] = '\0';
    if (!is_my_name || strncmp(target, "/v2/", 4) != 0) {
        finish(p, 404, "this registry has only " PLUG_PUSHED_HOST "/v2/");
    } else if (target[4] == '\0') {
        finish(p, 200, NULL);
    } else if (!parse_target(target + 4, &p->asked)) {
        finish(p, 404, "this registry serves only by digest");
    } else {
        go_on(p);
    }
}

static void on_buffer(uv_handle_t *handle, size_t suggested, uv_buf_t *out)
{
    struct pull *p = handle->data;
    (void)suggested;
    *out = uv_buf_init(p->head + p->head_len, (unsigned)(HEAD_MAX - 1 - p->head_len));
}

static void on_bytes(uv_stream_t *stream, ssize_t len, const uv_buf_t *buf)
{
    struct pull *p = stream->data;
    (void)buf;
    if (len < 0) {
        close_pull(p);
        return;
    }
    p->head_len += (size_t)len;
    /* Engines try TLS first, and need a quick answer in plain HTTP. */
    if (p->head_len >= 5 && strncmp(p->head, "GET ", 4) != 0 &&
        strncmp(p->head, "HEAD ", 5) != 0) {
        (void)uv_read_stop(stream);
        finish(p, 405, "this registry answers only GET and HEAD, without TLS");
    } else if (strstr(p->head, "\r\n\r\n") != NULL) {
        (void)uv_read_stop(stream);
        take_request(p);
    }
}

static void on_connection(uv_stream_t *listener, int status)
{
    struct img_registry *g = listener->data;
    if (status < 0) {
        return;
    }
    struct pull *p = PLUG_NEW(struct pull);
    p->g = g;
    mu_buf_init(&p->out, IMG_TEXT_MAX + HEAD_MAX);
    mu_list_append(&g->pulls, &p->link);
    g->env->busy++;
    (void)uv_tcp_init(listener->loop,
                      &p->tcp); /* it makes no socket, so it cannot fail */
    p->tcp.data = p;
    set_timer(p, IDLE_MS, on_idle);
    bool is_accepted = uv_accept(listener, (uv_stream_t *)&p->tcp) == 0;
    if (++g->pull_count > PULLS_MAX || !is_accepted ||
        uv_read_start((uv_stream_t *)&p->tcp, on_buffer, on_bytes) < 0) {
        close_pull(p);
    }
}

/* ---- the port ---- */

static void on_listener_closed(uv_handle_t *handle)
{
    ((struct img_registry *)handle->data)->env->busy--;
    free(handle);
}

static void stop_listening(struct img_registry *g)
{
    g->env->host->timer_cancel(g->env->host, mu_steal(&g->timer));
    if (g->listener != NULL) {
        uv_close((uv_handle_t *)mu_steal(&g->listener), on_listener_closed);
    }
}

static void try_to_listen(void *arg)
{
    struct img_registry *g = arg;
    const struct mu_host *host = g->env->host;
    struct sockaddr_in address;
    g->timer = NULL;
    g->listener = PLUG_NEW(uv_tcp_t);
    g->env->busy++;
    (void)uv_tcp_init(host->loop(host), g->listener);
    g->listener->data = g;
    int rc = uv_ip4_addr("127.0.0.1", PLUG_PUSHED_PORT, &address);
    rc = rc < 0 ? rc : uv_tcp_bind(g->listener, (const struct sockaddr *)&address, 0);
    rc = rc < 0 ? rc : uv_listen((uv_stream_t *)g->listener, PULLS_MAX, on_connection);
    if (rc == 0) {
        return;
    }
    if (g->trouble.code == 0) {
        (void)mu_fail(&g->trouble, rc,
                      "the agent cannot serve pushed images on 127.0.0.1:%d: %s. Another "
                      "agent or process on this host may have the port",
                      PLUG_PUSHED_PORT, uv_strerror(rc));
        host->log(host, MU_WARN, "the port for pushed images is not free", "reason=%s",
                  g->trouble.text);
    }
    stop_listening(g);
    g->timer = host->timer_start(host, LISTEN_RETRY_MS, try_to_listen, g);
}

void img_registry_hold(struct img_registry *g, const char *image)
{
    struct img_image parsed = {0};
    if (g->env->is_stopping || !img_parse_name(image, &parsed)) {
        return;
    }
    struct held *h = mu_map_get(&g->held, image);
    if (h == NULL) {
        h = PLUG_NEW(struct held);
        h->image = parsed;
        (void)mu_map_put(&g->held, image, h);
    }
    h->holds++;
    if (g->listener == NULL && g->timer == NULL) {
        g->trouble.code = 0;
        try_to_listen(g);
    }
}

static void free_held(struct held *h)
{
    img_image_release(&h->image);
    free(h);
}

void img_registry_let_go(struct img_registry *g, const char *image)
{
    struct held *h = image != NULL ? mu_map_get(&g->held, image) : NULL;
    if (h == NULL || --h->holds > 0) {
        return;
    }
    free_held(mu_map_remove(&g->held, image));
    if (g->held.count == 0) {
        stop_listening(g);
    }
}

const char *img_registry_trouble(const struct img_registry *g, const char *image)
{
    const struct held *h = image != NULL ? mu_map_get(&g->held, image) : NULL;
    return h == NULL             ? NULL
           : h->trouble.code < 0 ? h->trouble.text
           : g->trouble.code < 0 ? g->trouble.text
                                 : NULL;
}

void img_registry_stop(struct img_registry *g)
{
    stop_listening(g);
    mu_list_each (struct pull, p, &g->pulls, link) {
        close_pull(p);
    }
    mu_map_foreach (e, &g->held) {
        free_held(e->value);
    }
    mu_map_release(&g->held);
}

void img_registry_release(struct img_registry *g)
{
    free(g->good_master);
    free(g->other_masters);
}
