/* See codec_responses.h. */
#include "releases/codec_responses.h"

#include "apps/applying/guards.h"
#include "codec_answers.h"
#include "kit/codec_routes.h"

static void fill_response(struct rel_response *out, int status, json_t *body)
{
    rel_response_release(out);
    out->status = status;
    out->body = json_dumps(body, JSON_COMPACT);
    json_decref(body);
}

void rel_response_refuse(struct rel_response *out, int status, const char *message)
{
    fill_response(out, status, prj_refusal_answer(message, false, NULL));
}

void rel_response_of_command(struct rel_response *out,
                             const struct plug_viewer *reader,
                             const struct mu_command_result *result)
{
    if (result->status == 0) {
        fill_response(out, 200,
                      json_pack("{s:s*, s:I}", "deploymentId", result->deployment_id,
                                "version", (json_int_t)result->version_ms));
    } else if (result->conflict_count > 0) {
        fill_response(
            out, 409,
            prj_refusal_answer(PRJ_DEPLOYMENT_IN_THE_WAY, true, result->conflicts[0]));
    } else {
        const char *text = plug_view_text(reader, result->text, result->named);
        fill_response(
            out, prj_status_of_code(result->status),
            prj_coded_refusal(text != NULL ? text : mu_strerror(result->status),
                              plug_hazard_of_kind(result->refused_hazard)->code));
    }
}

json_t *rel_response_json(const struct rel_response *r)
{
    const char *body = r->body != NULL ? r->body : "";
    json_auto_t *parsed = json_loads(body, JSON_ALLOW_NUL, NULL);
    return json_is_object(parsed) ? json_incref(parsed)
                                  : prj_refusal_answer(body, false, NULL);
}

char *rel_response_message(const struct rel_response *r)
{
    json_auto_t *o = rel_response_json(r);
    const json_t *detail = json_array_get(json_object_get(o, "details"), 0);
    const char *error =
        json_string_value(json_array_get(json_object_get(detail, "errors"), 0));
    return mu_xasprintf("%.500s", error != NULL ? error : plug_text(o, "message"));
}

char *rel_response_deployment(const struct rel_response *r, int64_t *out_version_ms)
{
    json_auto_t *o = rel_response_json(r);
    const json_t *obstacle = json_array_get(json_object_get(o, "deployments"), 0);
    *out_version_ms = plug_number(o, "version");
    return mu_xstrdup(json_string_value(obstacle != NULL
                                            ? json_object_get(obstacle, "id")
                                            : json_object_get(o, "deploymentId")));
}

void rel_respond(const struct mu_host *host,
                 struct mu_http_exchange *x,
                 int status,
                 json_t *body,
                 const struct mu_strings *warnings)
{
    MU_VEC(struct mu_http_header) headers = {0};
    MU_VEC_PUSH(&headers, ((struct mu_http_header){"Content-Type", "application/json"}));
    MU_VEC_PUSH(&headers, ((struct mu_http_header){"Cache-Control", "no-store"}));
    for (size_t i = 0; i < warnings->count; i++) {
        MU_VEC_PUSH(&headers, ((struct mu_http_header){"Warning", warnings->v[i]}));
    }
    mu_auto_free char *text = json_dumps(body, JSON_COMPACT);
    json_decref(body);
    host->http_reply(x, status, headers.v, headers.count, text, strlen(text));
    MU_VEC_RELEASE(&headers);
}

bool rel_response_is_temporary(const struct rel_response *response)
{
    json_auto_t *body = rel_response_json(response);
    /* Another project's deployment can be in the way for days, so that is reported. */
    return response->status >= 502 ||
           (json_is_true(json_object_get(body, "busy")) &&
            json_array_size(json_object_get(body, "deployments")) == 0);
}
