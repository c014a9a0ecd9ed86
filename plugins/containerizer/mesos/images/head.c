/* See head.h. */
#include "head.h"

#include "codec_image.h"
#include "containers/images/repository.h"
#include "kit/alloc.h"

enum { HEAD_TIMEOUT_MS = 5000 };

struct nat_head {
    struct plug_repository *repository;
    char wanted[NAT_DIGEST_SIZE]; /* the digest in the image's name; "": none */
    nat_head_cb cb;
    void *arg;
};

static void head_free(struct nat_head *h)
{
    plug_repository_destroy(h->repository);
    free(h);
}

static void on_head_answer(void *arg, const struct mu_http_answer *answer)
{
    struct nat_head *h = arg;
    char digest[NAT_DIGEST_SIZE];
    const char *named = answer->status == 200
                            ? mu_http_header_get(answer->headers, answer->header_count,
                                                 "Docker-Content-Digest")
                            : NULL;
    /* Nothing proves this header, so it must not replace a digest in the image's name. */
    bool is_good = named != NULL && nat_digest_find(named, digest) &&
                   (h->wanted[0] == '\0' || strcmp(h->wanted, digest) == 0);
    h->cb(h->arg, is_good ? digest : NULL);
    head_free(h);
}

struct nat_head *nat_head_start(const struct mu_host *host,
                                const struct nat_image_name *name,
                                const char *login,
                                nat_head_cb cb,
                                void *arg)
{
    struct nat_head *h = PLUG_NEW(struct nat_head);
    *h = (struct nat_head){.repository = plug_repository_create(host, name->repository,
                                                                name->is_plain, login),
                           .cb = cb,
                           .arg = arg};
    mu_auto_free char *path =
        plug_format("manifests/%s", name->full + strlen(name->repository) + 1);
    (void)nat_digest_find(path, h->wanted); /* a tag has none */
    const struct plug_repository_ask ask = {
        .method = "HEAD", .path = path, .timeout_ms = HEAD_TIMEOUT_MS};
    if (!plug_repository_ask(h->repository, &ask, on_head_answer, h)) {
        head_free(h);
        return NULL;
    }
    return h;
}

void nat_head_abort(struct nat_head *h)
{
    plug_repository_abort(h->repository);
}
