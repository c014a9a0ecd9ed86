/* See paths.h. */
#include "paths.h"

#include <errno.h>

#include "apps/mounts/manifest.h"

/* One name is enough, because the agent carries out one order at a time. */
#define OWN_PART VF_PART "shelf"

/* All launches wait while a file is hashed, and a task can make a huge sparse one. */
enum { HOLE_BYTES_MAX = 256 << 20 };

/* The texts of *out lie in `answer`. */
static int ask_about(const char *top,
                     const struct vf_entry *order,
                     struct mu_buf *answer,
                     struct vf_entry *out,
                     struct mu_error *err)
{
    MU_AUTO_BUF(bytes, VF_ANSWER_MAX);
    vf_encode(order, &bytes);
    mu_buf_clear(answer);
    int rc = vf_run(top, mu_buf_str(&bytes), bytes.len, NULL, answer, err);
    const char *at = mu_buf_str(answer);
    if (rc == 0 && out != NULL) {
        bool has_answer = vf_decode(&at, at + answer->len, out);
        MU_ASSERT(has_answer);
    }
    return rc;
}

struct vf_entry fld_look(const char *top, const char *path, bool hashes)
{
    MU_AUTO_BUF(answer, VF_ANSWER_MAX);
    const struct vf_entry order = {.kind = VF_STAT, .path = path, .size = !hashes};
    struct vf_entry e = {.kind = VF_OTHER, .hash = VF_BLOCKED};
    (void)ask_about(top, &order, &answer, &e, NULL); /* `e` stays after an error */
    e.path = e.target = e.data = NULL;
    return e;
}

int fld_change(const char *top, const struct vf_entry *order, struct mu_error *err)
{
    MU_AUTO_BUF(answer, VF_ANSWER_MAX);
    return ask_about(top, order, &answer, NULL, err);
}

char *fld_read_link(const char *top, const char *path, const char *hash)
{
    MU_AUTO_BUF(answer, VF_ANSWER_MAX);
    const struct vf_entry order = {.kind = VF_STAT, .path = path, .size = 1};
    struct vf_entry e;
    bool is_link = ask_about(top, &order, &answer, &e, NULL) == 0 && e.kind == VF_LINK;
    return is_link && strcmp(e.hash, hash) == 0 ? mu_xstrdup(e.target) : NULL;
}

/* Ask `count` questions, of which only a single one may be a VF_LIST. */
static int ask_for_merge(const char *top,
                         struct merge *m,
                         const struct vf_entry *questions,
                         size_t count,
                         struct mu_error *err)
{
    MU_AUTO_BUF(orders, VF_ANSWER_MAX);
    MU_AUTO_BUF(answer, VF_ANSWER_MAX);
    for (size_t i = 0; i < count; i++) {
        struct vf_entry order = questions[i];
        order.offset = HOLE_BYTES_MAX;
        vf_encode(&order, &orders);
    }
    int rc = vf_run(top, mu_buf_str(&orders), orders.len, NULL, &answer, err);
    const char *at = mu_buf_str(&answer), *end = at + answer.len;
    for (struct vf_entry fact; rc == 0 && vf_decode(&at, end, &fact);) {
        merge_learn(m, questions, fact);
        questions += questions->kind == VF_STAT;
    }
    return rc;
}

static int answer_questions(const char *top, struct merge *m, struct mu_error *err)
{
    enum { BATCH_MAX = 256 };
    const struct vf_entry *all = m->questions.v;
    for (size_t i = 0, count; i < m->questions.count; i += count) {
        count = 1;
        while (count < BATCH_MAX && i + count < m->questions.count &&
               all[i].kind == VF_STAT && all[i + count].kind == VF_STAT) {
            count++;
        }
        struct mu_error why = {0};
        int rc = ask_for_merge(top, m, &all[i], count, &why);
        /* A directory that passed for empty could hide the log of a database. */
        if (all[i].kind == VF_LIST && rc < 0 && rc != -ENOENT && rc != -ENOTDIR) {
            return mu_fail(err, rc, "%s", why.text);
        }
        /* A path that cannot be read is a conflict, and must not hide the others. */
        for (size_t k = 0; rc < 0 && count > 1 && k < count; k++) {
            (void)ask_for_merge(top, m, &all[i + k], 1, NULL);
        }
    }
    return 0;
}

int fld_merge(const char *top, struct merge *m, struct mu_error *err)
{
    int rc = 0;
    while (rc == 0 && !merge_decide(m)) {
        rc = answer_questions(top, m, err);
    }
    return rc;
}

static int remove_part(const char *top, struct mu_error *err)
{
    return fld_change(top, &(struct vf_entry){.kind = VF_REMOVE, .path = OWN_PART}, err);
}

static int
add_to_part(const char *top, int64_t offset, struct mu_slice bytes, struct mu_error *err)
{
    const struct vf_entry piece = {.kind = VF_PIECE,
                                   .path = OWN_PART,
                                   .offset = offset,
                                   .data = bytes.data,
                                   .len = bytes.len};
    int rc = offset == 0 ? remove_part(top, err) : 0;
    rc = rc < 0 ? rc : fld_change(top, &piece, err);
    if (rc < 0) {
        (void)remove_part(top, NULL); /* it may have filled the disk */
    }
    return rc;
}

int fld_copy(const char *from,
             const char *path,
             const char *to,
             struct vf_entry goal,
             struct mu_error *err)
{
    MU_AUTO_BUF(answer, VF_ANSWER_MAX);
    struct vf_entry got = {0}, order = {.kind = VF_STAT, .path = path, .size = 1};
    int rc = ask_about(from, &order, &answer, &got, err);
    /* Servers compare times to find a changed file, so the copy gets the present. */
    goal.time_s = 0;
    goal.size = got.size;
    goal.kind = got.kind == VF_LINK ? VF_LINK : VF_FILE;
    goal.target = got.kind == VF_LINK ? got.target : OWN_PART;
    order.kind = VF_READ;
    while (rc == 0 && goal.kind == VF_FILE && order.offset <= goal.size) {
        rc = ask_about(from, &order, &answer, &got, err);
        rc = rc < 0 ? rc
                    : add_to_part(to, order.offset, (struct mu_slice){got.data, got.len},
                                  err);
        order.offset += VF_PIECE_BYTES;
    }
    return rc < 0 ? rc : fld_change(to, &goal, err);
}

int fld_read_pieces(
    const char *top, const char *path, fld_piece_cb cb, void *arg, struct mu_error *err)
{
    MU_AUTO_BUF(answer, VF_ANSWER_MAX);
    struct vf_entry got = {0}, order = {.kind = VF_READ, .path = path};
    int rc;
    do {
        rc = ask_about(top, &order, &answer, &got, err);
        if (rc == 0 && (rc = cb(arg, (struct mu_slice){got.data, got.len})) < 0) {
            rc = mu_fail(err, rc, "'%.150s': %s", path, mu_strerror(rc));
        }
        order.offset += VF_PIECE_BYTES;
    } while (rc == 0 && order.offset < got.size);
    return rc;
}

static int append_piece(void *arg, struct mu_slice bytes)
{
    return mu_buf_append(arg, bytes.data, bytes.len) < 0 ? -EFBIG : 0;
}

int fld_read(const char *top, const char *path, struct mu_buf *out, struct mu_error *err)
{
    return fld_read_pieces(top, path, append_piece, out, err);
}

int fld_write(const char *top,
              const char *path,
              const char *was,
              const struct mu_buf *bytes,
              struct mu_error *err)
{
    if (!mu_buf_ok(bytes)) {
        return mu_fail(err, -EFBIG, "the directory has too many files");
    }
    struct vf_entry file = {.kind = VF_FILE,
                            .mode = 0600,
                            .uid = -1,
                            .gid = -1,
                            .size = (int64_t)bytes->len,
                            .path = path,
                            .target = OWN_PART};
    vf_set_hash(file.was, was);
    int rc = 0;
    for (size_t at = 0; rc == 0 && (at == 0 || at < bytes->len); at += VF_PIECE_BYTES) {
        size_t len = bytes->len - at < VF_PIECE_BYTES ? bytes->len - at : VF_PIECE_BYTES;
        rc = add_to_part(top, (int64_t)at, (struct mu_slice){mu_buf_str(bytes) + at, len},
                         err);
    }
    return rc < 0 ? rc : fld_change(top, &file, err);
}

int fld_list_read(const char *top,
                  const char *path,
                  struct fld_list *out,
                  struct mu_error *err)
{
    *out = (struct fld_list){.about = "", .bytes.max = FLD_LIST_BYTES_MAX};
    int rc = fld_read(top, path, &out->bytes, err);
    if (rc == 0) {
        out->about = manifest_decode(&out->bytes, &out->entries);
    }
    return rc;
}

void fld_list_release(struct fld_list *list)
{
    MU_VEC_RELEASE(&list->entries);
    mu_buf_release(&list->bytes);
}
