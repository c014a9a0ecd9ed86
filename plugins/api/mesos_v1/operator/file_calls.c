/* See file_calls.h. */
#include "operator/file_calls.h"

#include <string.h>

#include "base/alloc.h"
#include "mesos/fields.h"
#include "mesos/operator.pb-c.h"
#include "mesos/times.h"

#define CREATE(name) mesos_message_create(&mesos__v1__##name##__descriptor)

/* A call whose file is being read. */
struct reading {
    const struct mu_core *core;
    struct operator_call *c;
    struct mu_file *file;
};

static void *create_list(const struct mu_file_part *part)
{
    Mesos__V1__Operator__Files *m = CREATE(operator__files);
    m->n_file_infos = part->row_count;
    m->file_infos = mu_xcalloc(part->row_count, sizeof(*m->file_infos));
    for (size_t i = 0; i < part->row_count; i++) {
        const struct mu_file_row *row = &part->rows[i];
        Mesos__V1__FileInfo *f = m->file_infos[i] = CREATE(file_info);
        f->path = mu_xstrdup(row->path);
        f->has_nlink = f->has_size = f->has_mode = 1;
        f->nlink = (int32_t)row->links;
        f->size = (uint64_t)row->size;
        f->mtime = mesos_time_create(row->modified_s * 1000);
        f->mode = row->mode;
        f->uid = mu_xstrdup(row->user);
        f->gid = mu_xstrdup(row->group);
    }
    return m;
}

static void *create_piece(const struct mu_file_part *part)
{
    Mesos__V1__Operator__FilePart *m = CREATE(operator__file_part);
    m->size = (uint64_t)part->size;
    m->data.len = part->len;
    m->data.data = part->len > 0 ? mu_xmemdup(part->data, part->len) : NULL;
    return m;
}

static void end(void *arg)
{
    struct reading *r = arg;
    r->core->file_close(r->file);
    free(r);
}

static void on_part(void *arg, const struct mu_file_part *part)
{
    struct reading *r = arg;
    bool is_list = strcmp(r->c->type, "LIST_FILES") == 0;
    if (part->status == 200) {
        operator_call_answer(r->c, is_list ? create_list(part) : create_piece(part));
    } else {
        operator_call_refuse(r->c, part->status, part->text);
    }
    end(r);
}

/* Return the call's member with this name. The member has the same type in the calls of
 * masters and agents. */
static const void *part_of(const struct operator_call *c, const char *name)
{
    const void *part;
    const ProtobufCFieldDescriptor *f =
        protobuf_c_message_descriptor_get_field_by_name(c->message->descriptor, name);
    memcpy(&part, mesos_field_at(c->message, f), sizeof(part));
    return part;
}

static void
begin(const struct mu_core *core, struct operator_call *c, struct mu_file_ask *ask)
{
    struct reading *r = MU_NEW(struct reading);
    *r = (struct reading){.core = core, .c = c};
    ask->struct_size = sizeof(*ask);
    ask->role = c->role;
    ask->principal = c->principal;
    r->file = core->file_open(core, ask, on_part, r);
    if (r->file == NULL) {
        operator_call_refuse(c, 503, "No worker is free");
        free(r);
        return;
    }
    /* The process may stop while the worker still waits for a slow disk. In that case,
     * operator_api_destroy() calls end(). */
    c->cancel = end;
    c->cancel_arg = r;
}

void operator_list_files(const struct mu_core *core, struct operator_call *c)
{
    const Mesos__V1__Operator__ListFiles *m = part_of(c, "list_files");
    struct mu_file_ask ask = {.verb = MU_FILE_LIST, .path = m->path};
    begin(core, c, &ask);
}

void operator_read_file(const struct mu_core *core, struct operator_call *c)
{
    const Mesos__V1__Operator__ReadFile *m = part_of(c, "read_file");
    struct mu_file_ask ask = {.verb = MU_FILE_READ, .path = m->path, .length = -1};
    /* No file is larger than INT64_MAX, so larger numbers can be reduced to INT64_MAX. */
    ask.offset = m->offset < INT64_MAX ? (int64_t)m->offset : INT64_MAX;
    if (m->has_length) {
        ask.length = m->length < INT64_MAX ? (int64_t)m->length : INT64_MAX;
    }
    begin(core, c, &ask);
}
