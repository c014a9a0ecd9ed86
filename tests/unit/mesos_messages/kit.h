/* What the tests of lib/mesos share. */
#ifndef MU_TEST_MESOS_KIT_H
#define MU_TEST_MESOS_KIT_H

#include <stdio.h>
#include <string.h>

#include <muster/buf.h>

#include "unit/base/cm.h"

#include "mesos/executor.pb-c.h"
#include "mesos/fields.h"
#include "mesos/json_read.h"
#include "mesos/json_write.h"
#include "mesos/scheduler.pb-c.h"
#include "mesos/wire.h"

#define SCHEDULER_CALL (&mesos__v1__scheduler__call__descriptor)
#define SCHEDULER_EVENT (&mesos__v1__scheduler__event__descriptor)
#define EXECUTOR_CALL (&mesos__v1__executor__call__descriptor)
#define EXECUTOR_EVENT (&mesos__v1__executor__event__descriptor)

static inline ProtobufCMessage *read_json(const ProtobufCMessageDescriptor *d,
                                          const char *json)
{
    struct mu_error err = {0};
    ProtobufCMessage *m = NULL;
    if (mesos_json_read(json, strlen(json), d, &m, &err) < 0) {
        fail_msg("%s: %s", json, err.text);
    }
    return m;
}

static inline void assert_json(const ProtobufCMessage *m, const char *expected)
{
    struct mu_buf text;
    struct mu_jw w;
    mu_buf_init(&text, 1 << 20);
    mu_jw_init(&w, &text);
    mesos_json_write(&w, m);
    assert_string_equal(mu_buf_str(&text), expected);
    mu_buf_release(&text);
}

#endif
