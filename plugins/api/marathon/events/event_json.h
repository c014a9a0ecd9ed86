/* Writes events of the core as Marathon's events, each as one line of JSON. */
#ifndef MRT_EVENT_JSON_H
#define MRT_EVENT_JSON_H

#include <muster/json_writer.h>
#include <muster/kind/api.h>

/* Marathon's name for a type of event, such as "status_update_event". NULL: this event is
 * not sent to clients. */
const char *mrt_event_name(uint32_t type);
/* Return true for events that a client gets only if it asks for them by name. Some
 * clients would fail on these events, because they accept only a fixed list of event
 * types. */
bool mrt_event_is_rare(uint32_t type);
/* If light is true, a deployment plan leaves out `original` and `target`, which are the
 * root group before and after the change. */
void mrt_event_write(struct mu_jw *w, const struct mu_event *ev, bool light);
/* Write event_stream_attached or event_stream_detached. */
void mrt_stream_event_write(struct mu_jw *w,
                            const char *name,
                            const char *remote_address,
                            int64_t wall_ms);

#endif
