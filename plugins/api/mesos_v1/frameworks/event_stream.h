/* The stream of events to one client of Mesos' v1 APIs, which may read slowly. Loop
 * thread only.
 *
 * The HTTP server buffers only a few MB of unsent data for each stream, which is enough
 * for most streams. But a framework can get the offers of 10,000 agents at once, and an
 * operator can get the state of the whole cluster. So this module passes the data to the
 * server in parts, and queues the rest. The stream ends if the queue exceeds the size of
 * the first event by more than 64 MB. */
#ifndef MU_MESOS_V1_FRAMEWORKS_EVENT_STREAM_H
#define MU_MESOS_V1_FRAMEWORKS_EVENT_STREAM_H

#include <protobuf-c/protobuf-c.h>

#include <muster/buf.h>
#include <muster/host.h>

struct event_stream;

/* Begin the answer. id is the value of Mesos-Stream-Id, or NULL. closed(arg) runs if the
 * client disconnects, or reads too slowly. The stream is freed after that. */
struct event_stream *event_stream_open(const struct mu_host *host,
                                       struct mu_http_exchange *x,
                                       const char *id,
                                       bool is_protobuf,
                                       void (*closed)(void *arg),
                                       void *arg);
/* An event that is too large to write at once. write() appends the next bytes of the
 * record, and returns the same as write() in kit/pieces.h. */
struct event_source {
    int (*write)(void *arg, struct mu_buf *out);
    void (*destroy)(void *arg);
    void *arg;
};
/* Send this as the first event, in slices. Later events wait in the queue. If the owner
 * ends the stream before this event is complete, the connection is cut. */
void event_stream_begin_with(struct event_stream *s, const struct event_source *first);
/* Append an event. closed() never runs during the call. */
void event_stream_send(struct event_stream *s, const ProtobufCMessage *event);
/* One event for several streams. The event is encoded at most once as JSON and once as
 * protobuf, when the first stream needs that form. Initialise the struct with {.event =
 * event}. */
struct event_record {
    const ProtobufCMessage *event;
    struct mu_buf forms[2]; /* index 1: protobuf */
};
void event_stream_share(struct event_stream *s, struct event_record *r);
void event_record_release(struct event_record *r);
/* Send what is waiting, then end the answer. closed() does not run any more, and the
 * caller must not use the stream again. */
void event_stream_end(struct event_stream *s);

#endif
