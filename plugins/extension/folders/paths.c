/* See paths.h. */
#include "paths.h"

#include <errno.h>

#include "base/vec.h"

/* One name is enough, because the agent carries out one order at a time. */
#define OWN_PART VF_PART "rollback"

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

void fld_merge(const char *top, struct merge *m)
{
    MU_AUTO_BUF(answer, VF_ANSWER_MAX);
    while (!merge_decide(m)) {
        for (size_t i = 0; i < m->questions.count; i++) {
            const struct vf_entry *question = &m->questions.v[i];
            /* A path that cannot be read is a conflict, and must not stop a rollback. */
            if (ask_about(top, question, &answer, NULL, NULL) < 0) {
                continue;
            }
            const char *at = mu_buf_str(&answer), *end = at + answer.len;
            for (struct vf_entry fact; vf_decode(&at, end, &fact);) {
                merge_learn(m, question, fact);
            }
        }
    }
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

int fld_read(const char *top, const char *path, struct mu_buf *out, struct mu_error *err)
{
    MU_AUTO_BUF(answer, VF_ANSWER_MAX);
    struct vf_entry got = {0}, order = {.kind = VF_READ, .path = path};
    int rc;
    do {
        rc = ask_about(top, &order, &answer, &got, err);
        if (rc == 0 && mu_buf_append(out, got.data, got.len) < 0) {
            rc = mu_fail(err, -EFBIG, "'%s' is too large", path);
        }
        order.offset += VF_PIECE_BYTES;
    } while (rc == 0 && order.offset < got.size);
    return rc;
}

int fld_write(const char *top,
              const char *path,
              const char *was,
              struct mu_slice bytes,
              struct mu_error *err)
{
    struct vf_entry file = {.kind = VF_FILE,
                            .mode = 0600,
                            .uid = -1,
                            .gid = -1,
                            .size = (int64_t)bytes.len,
                            .path = path,
                            .target = OWN_PART};
    vf_set_hash(file.was, was);
    int rc = add_to_part(top, 0, bytes, err);
    return rc < 0 ? rc : fld_change(top, &file, err);
}

/* ---- lists ---- */

static int compare_listed(const void *a, const void *b)
{
    return strcmp(((const struct vf_entry *)a)->path, ((const struct vf_entry *)b)->path);
}

void fld_list_sort(struct fld_list *list)
{
    if (list->count > 0) {
        qsort(list->v, list->count, sizeof(*list->v), compare_listed);
    }
}

int fld_list_read(const char *top,
                  const char *path,
                  struct fld_list *out,
                  struct mu_error *err)
{
    *out = (struct fld_list){.bytes.max = FLD_LIST_BYTES_MAX};
    int rc = fld_read(top, path, &out->bytes, err);
    const char *at = mu_buf_str(&out->bytes), *end = at + out->bytes.len;
    for (struct vf_entry e; rc == 0 && vf_decode(&at, end, &e);) {
        MU_VEC_PUSH(out, e);
    }
    fld_list_sort(out);
    return rc;
}

int fld_list_write(const char *top,
                   const char *path,
                   const char *was,
                   const struct fld_list *list,
                   struct mu_error *err)
{
    MU_AUTO_BUF(bytes, FLD_LIST_BYTES_MAX);
    MU_AUTO_BUF(extras, FLD_LIST_BYTES_MAX);
    for (size_t i = 0; i < list->count; i++) {
        const struct vf_entry *e = &list->v[i];
        if (strcmp(e->hash, VF_ABSENT) != 0 || strcmp(e->was, VF_ABSENT) != 0) {
            vf_encode(e, e->is_extra ? &extras : &bytes);
        }
    }
    (void)mu_buf_append(&bytes, mu_buf_str(&extras), extras.len);
    if (!mu_buf_ok(&bytes) || !mu_buf_ok(&extras)) {
        return mu_fail(err, -EFBIG, "the directory has too many files");
    }
    return fld_write(top, path, was, (struct mu_slice){mu_buf_str(&bytes), bytes.len},
                     err);
}

struct vf_entry fld_list_get(const struct fld_list *list, const char *path)
{
    const struct vf_entry absent = {
        .kind = VF_OTHER, .hash = VF_ABSENT, .was = VF_ABSENT, .path = path};
    const struct vf_entry *found =
        list->count > 0
            ? bsearch(&absent, list->v, list->count, sizeof(absent), compare_listed)
            : NULL;
    return found != NULL ? *found : absent;
}

void fld_list_release(struct fld_list *list)
{
    MU_VEC_RELEASE(list);
    mu_buf_release(&list->bytes);
}
