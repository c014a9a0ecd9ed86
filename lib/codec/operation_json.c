/* See operation_json.h. Members with the value 0, false or NULL are left out. */
#include "codec/operation_json.h"

#include "codec/task_json.h"

/* After a downgrade, an older agent may read operations from the journal, and it refuses
 * an unknown operation type. So an operation that resizes a volume is written with the
 * type 0, which the older decoder accepts, and with the member `resize`. That member is
 * negative if the volume shrinks. */
static bool is_resize(uint32_t type)
{
    return type == MU_OPERATION_GROW || type == MU_OPERATION_SHRINK;
}

void operation_encode(struct mu_jw *w, const struct mu_operation *o)
{
    mu_jw_object_begin(w);
    mu_jw_kv_int(w, "type", is_resize(o->type) ? 0 : o->type);
    if (is_resize(o->type)) {
        mu_jw_kv_int(w, "resize",
                     o->type == MU_OPERATION_GROW ? o->resize_milli : -o->resize_milli);
    }
    mu_jw_opt_text(w, "id", o->id);
    mu_jw_opt_string(w, "uuid", o->uuid.s);
    if (o->task_count > 0) {
        mu_jw_key(w, "tasks");
        mu_jw_array_begin(w);
        for (size_t i = 0; i < o->task_count; i++) {
            task_info_encode(w, o->tasks[i]);
        }
        mu_jw_array_end(w);
    }
    mu_jw_opt_text(w, "keep_for", o->keep_for);
    if (o->restore.count > 0) {
        mu_jw_key(w, "restore");
        mu_pairs_encode(w, &o->restore);
    }
    mu_jw_key(w, "res");
    mu_resources_encode(w, &o->resources);
    mu_jw_object_end(w);
}

void operation_decode(struct mu_jr *r, const struct mu_jv *o, struct mu_operation *out)
{
    *out = (struct mu_operation){0};
    out->type = (uint32_t)mu_jr_uint(r, o, "type", MU_OPERATION_LAUNCH_GROUP);
    int64_t resize = mu_jr_int(r, o, "resize");
    if (resize != 0 && resize != INT64_MIN) {
        out->type = resize > 0 ? MU_OPERATION_GROW : MU_OPERATION_SHRINK;
        out->resize_milli = resize > 0 ? resize : -resize;
    }
    out->id = mu_jr_strdup(r, o, "id");
    MU_JR_ID(r, o, "uuid", &out->uuid);
    out->keep_for = mu_jr_strdup(r, o, "keep_for");
    mu_pairs_decode(r, o, "restore", &out->restore);
    mu_jv_foreach(e, mu_jr_array(r, o, "tasks"))
    {
        struct mu_task_info *t = task_info_decode(r, e);
        if (t == NULL) {
            return;
        }
        mu_operation_add_task(out, t);
        /* The operation has taken a reference of its own. */
        mu_task_info_unref(t);
    }
    mu_resources_decode(r, o, "res", &out->resources);
}

void operation_status_encode(struct mu_jw *w, const struct mu_operation_status *s)
{
    mu_jw_object_begin(w);
    mu_jw_opt_text(w, "id", s->id);
    mu_jw_opt_string(w, "operation", s->operation.s);
    mu_jw_opt_string(w, "uuid", s->uuid.s);
    mu_jw_kv_int(w, "state", s->state);
    mu_jw_opt_text(w, "message", s->message);
    mu_jw_opt_string(w, "agent", s->agent_id.s);
    mu_jw_key(w, "converted");
    mu_resources_encode(w, &s->converted);
    mu_jw_object_end(w);
}

void operation_status_decode(struct mu_jr *r,
                             const struct mu_jv *o,
                             struct mu_operation_status *out)
{
    *out = (struct mu_operation_status){0};
    out->id = mu_jr_strdup(r, o, "id");
    MU_JR_ID(r, o, "operation", &out->operation);
    MU_JR_ID(r, o, "uuid", &out->uuid);
    out->state = (uint32_t)mu_jr_uint(r, o, "state", MU_OPERATION_STATE_COUNT - 1);
    out->message = mu_jr_strdup(r, o, "message");
    MU_JR_ID(r, o, "agent", &out->agent_id);
    mu_resources_decode(r, o, "converted", &out->converted);
}
