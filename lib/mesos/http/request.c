/* See request.h. */
#include "mesos/http/request.h"

#include <string.h>
#include <strings.h>

#include "mesos/json_read.h"
#include "mesos/wire.h"

static const char *header(const struct mu_http_request *r, const char *name)
{
    return mu_http_header_get(r->headers, r->header_count, name);
}

bool mesos_refuse(struct mesos_refusal *out, int status, const char *text)
{
    out->status = status;
    (void)mu_fail(&out->text, MU_E_INVALID, "%s", text);
    return false;
}

/* ---- the header Accept ---- */

/* Does one range of the header, such as "text/html;q=0.8", allow the type? */
static bool range_allows(const char *range, size_t len, const char *type)
{
    const char *end = memchr(range, ';', len);
    size_t name = end != NULL ? (size_t)(end - range) : len;
    while (name > 0 && (range[name - 1] == ' ' || range[name - 1] == '\t')) {
        name--;
    }
    /* RFC 9110, section 12.4.2: a weight of 0 means "not acceptable". */
    const char *weight = end != NULL ? strstr(end, "q=0") : NULL;
    if (weight != NULL && weight < range + len &&
        strchr(" \t,;", weight[2 + strspn(weight + 2, "0.")]) != NULL) {
        return false;
    }
    bool is_any = (name == 3 && strncmp(range, "*/*", 3) == 0) ||
                  (name == 13 && strncasecmp(range, "application/*", 13) == 0);
    return is_any || (name == strlen(type) && strncasecmp(range, type, name) == 0);
}

static bool accepts(const char *accept, const char *type)
{
    while (accept != NULL && *accept != '\0') {
        accept += strspn(accept, " \t,");
        size_t len = strcspn(accept, ",");
        if (len > 0 && range_allows(accept, len, type)) {
            return true;
        }
        accept += len;
    }
    return accept == NULL; /* without the header, every type is allowed */
}

bool mesos_http_accept_read(const struct mu_http_request *request,
                            bool *out_wants_protobuf,
                            struct mesos_refusal *out_refusal)
{
    const char *accept = header(request, "Accept");
    bool takes_json = accepts(accept, MESOS_JSON_TYPE);
    if (!takes_json && !accepts(accept, MESOS_PROTOBUF_TYPE)) {
        return mesos_refuse(out_refusal, 406,
                            "Expecting 'Accept' to allow '" MESOS_PROTOBUF_TYPE
                            "' or '" MESOS_JSON_TYPE "'");
    }
    *out_wants_protobuf = !takes_json;
    return true;
}

/* ---- the body ---- */

bool mesos_http_call_read(const struct mu_http_request *request,
                          const ProtobufCMessageDescriptor *d,
                          ProtobufCMessage **out_call,
                          struct mesos_refusal *out_refusal)
{
    const char *type = header(request, "Content-Type");
    struct mu_error *err = &out_refusal->text;
    int status;
    if (type == NULL) {
        return mesos_refuse(out_refusal, 400, "Expecting 'Content-Type' to be present");
    }
    /* As in Mesos, the type must have no parameters. */
    if (strcasecmp(type, MESOS_JSON_TYPE) == 0) {
        status = mesos_json_read(request->body, request->body_len, d, out_call, err);
    } else if (strcasecmp(type, MESOS_PROTOBUF_TYPE) == 0) {
        status = mesos_wire_read(request->body, request->body_len, d, out_call, err);
    } else {
        return mesos_refuse(out_refusal, 415,
                            "Expecting 'Content-Type' of " MESOS_JSON_TYPE
                            " or " MESOS_PROTOBUF_TYPE);
    }
    out_refusal->status = 400;
    return status == 0;
}
