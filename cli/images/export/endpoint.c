/* See endpoint.h. The routes are those of the OCI Distribution Specification, "Pushing
 * blobs" (POST then PUT) and "Pushing manifests". */
#include "cli/images/export/endpoint.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/alloc.h"
#include "cli/fields.h"
#include "cli/images/archive.h"
#include "cli/images/reuse/hash.h"
#include "kit/http_wire.h"

#define ENDPOINT_ROOT "/v2/" CLI_ENDPOINT_REPOSITORY
#define ENDPOINT_UPLOADS ENDPOINT_ROOT "/blobs/uploads/"

enum {
    ENDPOINT_HEAD_MAX = 16 * 1024,
    ENDPOINT_MANIFEST_MAX = 1024 * 1024,
    ENDPOINT_MANIFESTS_MAX = 16,
    ENDPOINT_READ_BYTES = 256 * 1024,
    /* A multiple of each system's page size, because mmap() needs that of an offset. */
    ENDPOINT_ALIGNMENT = 64 * 1024,
};

struct cli_endpoint_connection {
    struct cli_endpoint *e;
    int fd;
    uint64_t number;
    bool is_trusted; /* it has sent the token */
    struct plug_answer request;
    /* The body of the present request goes to one of these. */
    json_t *upload; /* a value of e->wanted */
    int64_t received;
    bool is_manifest;
    struct mu_buf manifest;
};

/* ---- requests ---- */

/* Return the rest of the target, or NULL for another route. */
static const char *match_route(const struct cli_endpoint_connection *c,
                               const char *method,
                               const char *start)
{
    const char *target = plug_answer_header(&c->request, PLUG_REQUEST_TARGET);
    return strcmp(c->request.method, method) == 0 &&
                   strncmp(target, start, strlen(start)) == 0
               ? target + strlen(start)
               : NULL;
}

/* A response fits into the socket, unless the client reads none. */
static bool
respond(const struct cli_endpoint_connection *c, int status, const char *header)
{
    mu_auto_free char *text =
        mu_xasprintf("HTTP/1.1 %d -\r\nContent-Length: 0\r\n%s\r\n", status, header);
    return send(c->fd, text, strlen(text), MSG_NOSIGNAL) == (ssize_t)strlen(text);
}

static bool refuse_request(const struct cli_endpoint_connection *c, int status)
{
    (void)respond(c, status, "Connection: close\r\n"); /* it is closed anyway */
    return false;
}

static bool respond_created(const struct cli_endpoint_connection *c, const char *digest)
{
    mu_auto_free char *header = mu_xasprintf("Docker-Content-Digest: %s\r\n", digest);
    return respond(c, 201, header);
}

static bool has_endpoint_token(const struct cli_endpoint_connection *c)
{
    struct digest given, expected;
    const char *header = plug_answer_header(&c->request, "Authorization");
    if (header == NULL || strncmp(header, "Bearer ", 7) != 0) {
        return false;
    }
    digest_of(header + 7, strlen(header + 7), &given);
    digest_of(c->e->token, strlen(c->e->token), &expected);
    return digest_equal(&given, &expected);
}

static bool is_upload_open(const json_t *upload)
{
    return upload != NULL &&
           json_object_get(json_object_get(upload, "blob"), "at") == NULL;
}

/* The query escapes the digest's colon. */
static json_t *find_upload(const struct cli_endpoint *e, const char *query)
{
    const char *digest;
    json_t *upload;
    json_object_foreach (e->wanted, digest, upload) {
        if (strstr(query, digest + strlen("sha256:")) != NULL) {
            return upload;
        }
    }
    return NULL;
}

/* The functions below return false if the connection must be closed. */
static bool begin_request(struct cli_endpoint_connection *c)
{
    if (!has_endpoint_token(c)) {
        return refuse_request(c, 401);
    }
    c->is_trusted = true;
    c->e->trusted_reads++;
    c->is_manifest = match_route(c, "PUT", ENDPOINT_ROOT "/manifests/") != NULL;
    mu_buf_clear(&c->manifest);
    const char *query = match_route(c, "PUT", ENDPOINT_UPLOADS);
    c->upload = query != NULL ? find_upload(c->e, query) : NULL;
    c->received = 0;
    return query == NULL || is_upload_open(c->upload) || refuse_request(c, 403);
}

static bool on_request_body(void *arg, const char *data, size_t len)
{
    struct cli_endpoint_connection *c = arg;
    c->e->trusted_reads++;
    if (c->is_manifest) {
        return mu_buf_append(&c->manifest, data, len) == 0;
    }
    /* Another connection may have finished the blob, and its bytes are checked. */
    int64_t size = cli_integer(json_object_get(c->upload, "blob"), "size");
    if (!is_upload_open(c->upload) || (int64_t)len > size - c->received) {
        return false;
    }
    off_t at = cli_integer(c->upload, "at") + c->received;
    c->received += (int64_t)len;
    return pwrite(c->e->fd, data, len, at) == (ssize_t)len;
}

static bool finish_blob(const struct cli_endpoint_connection *c)
{
    json_t *blob = json_object_get(c->upload, "blob");
    size_t size = (size_t)cli_integer(blob, "size");
    void *bytes = c->received == cli_integer(blob, "size")
                      ? mmap(NULL, size, PROT_READ, MAP_SHARED, c->e->fd,
                             cli_integer(c->upload, "at"))
                      : MAP_FAILED;
    if (bytes == MAP_FAILED) {
        return refuse_request(c, 400);
    }
    mu_auto_free char *digest = cli_archive_digest(bytes, size);
    (void)munmap(bytes, size); /* the range is valid */
    if (!cli_is(blob, "digest", digest)) {
        return refuse_request(c, 400);
    }
    (void)json_object_set(blob, "at", json_object_get(c->upload, "at"));
    return respond_created(c, digest);
}

static bool finish_manifest(const struct cli_endpoint_connection *c)
{
    const char *text = mu_buf_str(&c->manifest);
    json_auto_t *manifest = json_stringn(text, c->manifest.len);
    if (manifest == NULL || json_object_size(c->e->manifests) >= ENDPOINT_MANIFESTS_MAX) {
        return refuse_request(c, 400);
    }
    mu_auto_free char *digest = cli_archive_digest(text, c->manifest.len);
    (void)json_object_set(c->e->manifests, digest, manifest);
    return respond_created(c, digest);
}

static bool finish_request(const struct cli_endpoint_connection *c)
{
    if (c->upload != NULL) {
        return finish_blob(c);
    }
    if (c->is_manifest) {
        return finish_manifest(c);
    }
    if (match_route(c, "POST", ENDPOINT_UPLOADS) != NULL) {
        return respond(c, 202, "Location: " ENDPOINT_UPLOADS "blob\r\n");
    }
    const char *digest = match_route(c, "HEAD", ENDPOINT_ROOT "/blobs/sha256:");
    bool is_claimed = digest != NULL && !is_upload_open(find_upload(c->e, digest));
    return respond(c, is_claimed ? 200 : 404, "");
}

static bool read_requests(struct cli_endpoint_connection *c, char *bytes)
{
    ssize_t count = recv(c->fd, bytes, ENDPOINT_READ_BYTES, 0);
    if (count <= 0) {
        return count < 0 && (errno == EAGAIN || errno == EINTR);
    }
    const char *data = bytes;
    for (size_t len = (size_t)count;;) {
        enum plug_answer_step step = plug_answer_read(&c->request, &data, &len);
        if (step == PLUG_ANSWER_MORE) {
            return true;
        }
        /* An engine tries TLS first, and uses plain HTTP only after this response. */
        if (step == PLUG_ANSWER_INVALID) {
            return refuse_request(c, 400);
        }
        if (!(step == PLUG_ANSWER_HEAD ? begin_request(c) : finish_request(c))) {
            return false;
        }
    }
}

/* ---- connections ---- */

static void close_connection(struct cli_endpoint_connection **slot)
{
    struct cli_endpoint_connection *c = *slot;
    if (c != NULL) {
        (void)close(c->fd); /* the client checks its responses */
        plug_answer_release(&c->request);
        mu_buf_release(&c->manifest);
        free(c);
        *slot = NULL;
    }
}

/* Idle connections of other users must not keep the engine out, so the oldest one without
 * the token gives way. Returns NULL if all have it. */
static struct cli_endpoint_connection **free_connection_slot(struct cli_endpoint *e)
{
    struct cli_endpoint_connection **oldest = NULL;
    for (size_t i = 0; i < CLI_ENDPOINT_CONNECTIONS; i++) {
        const struct cli_endpoint_connection *c = e->connections[i];
        if (c == NULL) {
            return &e->connections[i];
        }
        if (!c->is_trusted && (oldest == NULL || c->number < (*oldest)->number)) {
            oldest = &e->connections[i];
        }
    }
    if (oldest != NULL) {
        close_connection(oldest);
    }
    return oldest;
}

static void accept_connection(struct cli_endpoint *e)
{
    int fd = accept(e->listeners.fds[0], NULL, NULL);
    if (fd < 0) {
        return;
    }
    struct cli_endpoint_connection **slot = free_connection_slot(e);
    if (slot == NULL || fcntl(fd, F_SETFL, O_NONBLOCK) < 0 ||
        fcntl(fd, F_SETFD, FD_CLOEXEC) < 0) {
        (void)close(fd); /* nothing was written */
        return;
    }
    struct cli_endpoint_connection *c = mu_xcalloc(1, sizeof(*c));
    *c = (struct cli_endpoint_connection){.e = e, .fd = fd, .number = e->accepted++};
    plug_answer_init_for_requests(&c->request, ENDPOINT_HEAD_MAX);
    c->request.on_body = on_request_body;
    c->request.arg = c;
    mu_buf_init(&c->manifest, ENDPOINT_MANIFEST_MAX);
    *slot = c;
}

bool cli_endpoint_serve(struct cli_endpoint *e, int other_fd, int timeout_ms)
{
    enum { LISTENER = CLI_ENDPOINT_CONNECTIONS, OTHER, COUNT };
    struct pollfd fds[COUNT] = {
        [LISTENER] = {e->listeners.fds[0], POLLIN, 0}, [OTHER] = {other_fd, POLLIN, 0}};
    for (size_t i = 0; i < CLI_ENDPOINT_CONNECTIONS; i++) {
        fds[i] = (struct pollfd){e->connections[i] != NULL ? e->connections[i]->fd : -1,
                                 POLLIN, 0};
    }
    if (poll(fds, COUNT, timeout_ms) <= 0) {
        return false;
    }
    mu_auto_free char *bytes = mu_xcalloc(ENDPOINT_READ_BYTES, 1);
    for (size_t i = 0; i < CLI_ENDPOINT_CONNECTIONS; i++) {
        if (e->connections[i] != NULL && fds[i].revents != 0 &&
            !read_requests(e->connections[i], bytes)) {
            close_connection(&e->connections[i]);
        }
    }
    if (fds[LISTENER].revents != 0) {
        accept_connection(e);
    }
    return fds[OTHER].revents != 0;
}

bool cli_endpoint_open(struct cli_endpoint *e, int fd, const json_t *wanted)
{
    struct digest random;
    *e = (struct cli_endpoint){
        .manifests = json_object(), .fd = fd, .wanted = json_object()};
    if (getentropy(random.bytes, sizeof(random.bytes)) < 0 ||
        cli_listeners_open(&e->listeners, 0) < 0) {
        e->listeners = (struct cli_listeners){.fds = {-1, -1}};
        return false;
    }
    e->token = cli_hash_format(&random);
    /* The engine sends several blobs at a time, so each gets its own range of the file.
     */
    size_t i;
    json_t *blob;
    json_int_t at = lseek(fd, 0, SEEK_END);
    json_array_foreach (wanted, i, blob) {
        at = (at + ENDPOINT_ALIGNMENT - 1) / ENDPOINT_ALIGNMENT * ENDPOINT_ALIGNMENT;
        (void)json_object_set_new(e->wanted, cli_text(blob, "digest"),
                                  json_pack("{sOsI}", "blob", blob, "at", at));
        at += cli_integer(blob, "size");
    }
    return true;
}

void cli_endpoint_close(struct cli_endpoint *e)
{
    for (size_t i = 0; i < CLI_ENDPOINT_CONNECTIONS; i++) {
        close_connection(&e->connections[i]);
    }
    cli_listeners_close(&e->listeners);
    json_decref(e->manifests);
    json_decref(e->wanted);
    free(e->token);
}
