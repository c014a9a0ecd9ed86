/* See manifest.h. */
#include "apps/mounts/manifest.h"

#include <sys/stat.h>

const char *manifest_decode(const struct mu_buf *bytes, struct merge_entries *out)
{
    const char *at = mu_buf_str(bytes), *end = at + bytes->len;
    for (struct vf_entry e; vf_decode(&at, end, &e);) {
        MU_VEC_PUSH(out, e);
    }
    merge_sort(out);
    return at + strlen(at) == end ? at : "";
}

/* Leaves out what differs between two checkouts, or describes only the volume. */
static struct vf_entry finished_line(const struct vf_entry *e)
{
    struct vf_entry line = *e;
    vf_set_hash(line.was, e->hash);
    line.offset = e->mode & S_IXUSR;
    line.size = line.time_s = 0;
    line.len = 0;
    line.is_open = line.is_text = false;
    return line;
}

void manifest_encode_announced(const struct merge_entries *plan,
                               const struct merge_entries *base,
                               struct mu_buf *out)
{
    for (size_t i = 0, at = 0; i < plan->count; i++) {
        const struct vf_entry *e = &plan->v[i],
                              *sent = merge_find_next(base, &at, e->path);
        struct vf_entry line = finished_line(e);
        vf_set_hash(line.was, e->was);
        if (sent != NULL) {
            line.mode = sent->mode;
            line.uid = sent->uid;
            line.gid = sent->gid;
            line.offset = sent->offset;
        }
        vf_encode(&line, out);
    }
}

void manifest_encode(const struct merge_entries *plan,
                     const char *about,
                     struct mu_buf *out)
{
    for (size_t i = 0; i < plan->count; i++) {
        const struct vf_entry line = finished_line(&plan->v[i]);
        if (strcmp(line.hash, VF_ABSENT) != 0) {
            vf_encode(&line, out);
        }
    }
    (void)mu_buf_puts(out, about); /* `out` keeps a failure */
}

void manifest_encode_snapshot(const struct merge_entries *plan,
                              const char *about,
                              struct mu_buf *out)
{
    for (size_t i = 0; i < plan->count; i++) {
        const struct vf_entry *e = &plan->v[i];
        struct vf_entry line = finished_line(e);
        line.time_s = e->time_s;
        line.offset = e->offset;
        line.size = e->size;
        /* The merge never takes a text for the log of a database. */
        line.is_text = e->is_text;
        if (strcmp(line.hash, VF_ABSENT) != 0) {
            vf_encode(&line, out);
        }
    }
    (void)mu_buf_puts(out, about); /* `out` keeps a failure */
}
