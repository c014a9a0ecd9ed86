/* See fetch.h. */
#include "fetch.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/alloc.h"
#include "copy.h"
#include "download.h"
#include "names.h"
#include "unpack.h"

/* The file of a URI, and a second name under which tasks may look for it. */
struct fetched {
    char *name, *second; /* second may be NULL */
};

static int
copy_all(struct fetch_board *b, int from, int to, const char *name, struct mu_error *err)
{
    struct stat st;
    atomic_store(&b->size, fstat(from, &st) == 0 ? (uint64_t)st.st_size : 0);
    ssize_t n;
    while ((n = copy_piece(from, to, COPY_PIECE_BYTES)) > 0) {
        atomic_fetch_add(&b->bytes, (uint64_t)n);
    }
    return n == 0 ? 0
                  : mu_fail(err, (int)n, "copy to '%s': %s", name, mu_strerror((int)n));
}

static int get_from_source(struct fetch_board *b,
                           const char *uri,
                           int to,
                           const char *name,
                           struct mu_error *err)
{
    mu_auto_free char *path = name_of_local_file(uri);
    if (path == NULL) {
        return download_file(b, uri, to, name, err);
    }
    /* O_NONBLOCK: a named pipe without a writer would block for ever. */
    int from = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (from < 0) {
        int rc = -errno;
        return b->user.must_switch && rc == -EACCES
                   ? mu_fail(err, rc, "open '%s': the task's user may not read it", path)
                   : mu_fail(err, rc, "open '%s': %s", path, mu_strerror(rc));
    }
    struct stat st;
    int rc = fstat(from, &st) == 0 && S_ISFIFO(st.st_mode)
                 ? mu_fail(err, MU_E_INVALID, "'%s' is a named pipe", path)
                 : copy_all(b, from, to, name, err);
    close(from);
    return rc;
}

static int get_file(const struct order *order,
                    struct cache_link *cache,
                    unsigned at,
                    const char *name,
                    struct mu_error *err)
{
    const struct mu_uri *u = &order->uris.v[at];
    struct fetch_board *b = order->board;
    int to = name_create(name, err);
    if (to < 0) {
        return to;
    }
    int entry = u->cache ? cache_link_ask(cache, CACHE_FIND, at, -1) : -1;
    atomic_store(&b->size, 0);
    atomic_store(&b->bytes, 0);
    int rc;
    if (entry >= 0) {
        b->cache_hits++;
        rc = copy_all(b, entry, to, name, err);
        close(entry);
    } else {
        b->cache_misses += u->cache;
        rc = get_from_source(b, u->uri, to, name, err);
        if (u->cache) {
            (void)cache_link_ask(cache, CACHE_STORE, at, rc == 0 ? to : -1);
        }
    }
    if (rc == 0 && fchmod(to, u->executable ? 0755 : 0644) < 0 && u->executable) {
        rc = mu_fail(err, -errno, "make '%s' executable: %s", name, mu_strerror(-errno));
    }
    /* Some file systems report a full disk only now. */
    if (close(to) < 0 && rc == 0) {
        rc = mu_fail(err, -errno, "write '%s': %s", name, mu_strerror(-errno));
    }
    return rc;
}

static int extract(struct fetch_board *b,
                   const struct mu_uri *u,
                   struct fetched *f,
                   struct mu_error *err)
{
    const struct mu_uri plain = {.uri = u->uri};
    mu_auto_free char *own_name = name_choose(&plain);
    /* As in Mesos, only the name in the sandbox counts, and `executable` wins. */
    if (u->executable || !unpack_is_archive(f->name)) {
        if (unpack_is_archive(f->name) || unpack_is_archive(own_name)) {
            (void)mu_fail(
                &b->warning, MU_E_INVALID, "'%s' is not unpacked, because %s", f->name,
                u->executable ? "it is executable"
                              : "this name does not end like that of an archive");
        }
        /* A task may rely on an archive that only the query names. But such a query says
         * nothing certain about the file, so a failure is no error. */
        if (!u->executable && f->second != NULL) {
            (void)!unpack_file(b, f->name, f->second, &b->warning);
        }
        return 0;
    }
    int rc = unpack_file(b, f->name, f->name, err);
    const char *slash = strrchr(f->name, '/');
    if (rc == 0 && slash != NULL && unpack_is_single(f->name)) {
        /* The content is beside the archive, but Mesos puts it at the sandbox's top. */
        f->name[strlen(f->name) - strlen(".gz")] = '\0';
        f->second = mu_xstrdup(slash + 1);
    }
    return rc;
}

/* Two URIs may differ only in their queries. Then the earlier file keeps its second name
 * alone. */
static void make_way(struct fetched *earlier, size_t count, const char *name)
{
    for (size_t i = 0; i < count; i++) {
        if (earlier[i].second != NULL && strcmp(earlier[i].name, name) == 0) {
            (void)rename(name, earlier[i].second); /* otherwise the later file wins */
            free(earlier[i].second);
            earlier[i].second = NULL;
        }
    }
}

int fetch_all(const struct order *order, struct cache_link *cache, struct mu_error *err)
{
    struct fetch_board *b = order->board;
    mu_auto_free struct fetched *files = mu_xalloc(order->uris.count * sizeof(*files));
    unsigned count = 0;
    int rc = 0;
    for (; count < order->uris.count && rc == 0; count++) {
        const struct mu_uri *u = &order->uris.v[count];
        struct fetched *f = &files[count];
        atomic_store(&b->size, 0);
        atomic_store(&b->bytes, 0);
        atomic_store(&b->at, count);
        f->name = name_choose(u);
        f->second = name_of_released(u, f->name);
        make_way(files, count, f->name);
        rc = get_file(order, cache, count, f->name, err);
        if (rc == 0 && u->extract) {
            rc = extract(b, u, f, err);
            if (rc < 0 && u->cache) {
                /* A damaged archive must not fail all later tasks too. */
                (void)cache_link_ask(cache, CACHE_FORGET, count, -1);
            }
        }
    }
    if (rc == -ENOSPC) {
        (void)cache_link_ask(cache, CACHE_YIELD_DISK, 0, -1);
    }
    /* The links come last, so that they are in the way of no file. */
    for (unsigned i = 0; i < count; i++) {
        if (rc == 0 && files[i].second != NULL) {
            (void)!symlink(files[i].name, files[i].second);
        }
        free(files[i].name);
        free(files[i].second);
    }
    return rc;
}
