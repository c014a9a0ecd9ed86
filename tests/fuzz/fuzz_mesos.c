/* Fuzzes the messages of Mesos' v1 APIs, in JSON and in the binary form. The first byte
 * chooses the message and the form: 'm' and 'M' are calls to a master. A message that was
 * accepted can be written in both forms. If the input was JSON, the written JSON must
 * stay the same when it is read and written again. */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <muster/json_writer.h>

#include "mesos/executor.pb-c.h"
#include "mesos/fields.h"
#include "mesos/json_read.h"
#include "mesos/json_write.h"
#include "mesos/operator/call_check.h"
#include "mesos/operator/order_read.h"
#include "mesos/resources.h"
#include "mesos/scheduler.pb-c.h"
#include "mesos/scheduler/call.h"
#include "mesos/wire.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const ProtobufCMessageDescriptor *const kinds[] = {
    &mesos__v1__scheduler__call__descriptor,
    &mesos__v1__scheduler__event__descriptor,
    &mesos__v1__executor__call__descriptor,
    &mesos__v1__executor__event__descriptor,
};

/* Returns the text of the message, which the caller frees. */
static char *to_json(const ProtobufCMessage *m)
{
    struct mu_buf text;
    struct mu_jw w;
    mu_buf_init(&text, 1 << 26);
    mu_jw_init(&w, &text);
    mesos_json_write(&w, m);
    return mu_buf_take(&text);
}

static void read_requests(const ProtobufCMessage *m)
{
    if (m->descriptor != kinds[0] ||
        ((const Mesos__V1__Scheduler__Call *)m)->request == NULL) {
        return;
    }
    const Mesos__V1__Scheduler__Call__Request *r =
        ((const Mesos__V1__Scheduler__Call *)m)->request;
    for (size_t i = 0; i < r->n_requests; i++) {
        struct mu_resources sum = {0};
        struct mu_error err;
        const char *role;
        (void)mesos_resources_read(r->requests[i]->resources, r->requests[i]->n_resources,
                                   &sum, &role, &err);
        mu_resources_release(&sum);
    }
}

/* What the master does with a call. */
static void convert_call(const ProtobufCMessage *m)
{
    const Mesos__V1__Scheduler__Call *call = (const Mesos__V1__Scheduler__Call *)m;
    struct mu_error err;
    if (m->descriptor == kinds[0] && scheduler_call_check(call, NULL, &err) == 0) {
        struct mu_msg msg;
        scheduler_call_read(call, NULL, &msg);
        mu_msg_release(&msg);
    }
    if (m->descriptor == &mesos__v1__master__call__descriptor &&
        mesos_call_check(m, &err) == 0) {
        struct mu_order order;
        if (mesos_order_read((const Mesos__V1__Master__Call *)m, &order, &err) == 0) {
            mu_order_release(&order);
        }
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0) {
        return 0;
    }
    const ProtobufCMessageDescriptor *d = kinds[data[0] % 4];
    bool is_json = data[0] % 8 < 4;
    if (data[0] == 'm' || data[0] == 'M') {
        d = &mesos__v1__master__call__descriptor;
        is_json = data[0] == 'm';
    }
    struct mu_error err;
    ProtobufCMessage *m = NULL;
    int status = is_json ? mesos_json_read(data + 1, size - 1, d, &m, &err)
                         : mesos_wire_read(data + 1, size - 1, d, &m, &err);
    if (status < 0) {
        return 0;
    }
    read_requests(m);
    convert_call(m);
    char *first = to_json(m);
    struct mu_buf bytes;
    mu_buf_init(&bytes, 1 << 26);
    ProtobufCMessage *back = NULL;
    if (mesos_wire_write(&bytes, m) < 0 ||
        mesos_wire_read(mu_buf_str(&bytes), bytes.len, d, &back, &err) < 0) {
        abort();
    }
    mesos_message_destroy(back);
    back = NULL;
    if (is_json) {
        if (mesos_json_read(first, strlen(first), d, &back, &err) < 0) {
            abort();
        }
        char *second = to_json(back);
        if (strcmp(first, second) != 0) {
            abort();
        }
        free(second);
    }
    mesos_message_destroy(back);
    mesos_message_destroy(m);
    mu_buf_release(&bytes);
    free(first);
    return 0;
}
