/* The structs of address.h as JSON. A decoder checks all that goes into a configuration
 * or a command. After false, its output is of no use. Any thread. */
#ifndef FLO_CODEC_H
#define FLO_CODEC_H

#include "address.h"
#include "kit/shapes.h"

#define FLO_ADDRESS_FIELDS(F)                                                            \
    F(TEXT_ID, address)                                                                  \
    F(NUMBER, router_id)                                                                 \
    F(FLAG, provider)                                                                    \
    F(LIST, peers)                                                                       \
    F(FLAG, suspended) F(FLAG, may_join) F(FLAG, must_stay) F(FLAG, may_have_rival)
PLUG_SHAPE(FLO_ADDRESS, FLO_ADDRESS_FIELDS);
#define FLO_PLAN_FIELDS(F) F(RECORD_LIST, addresses, FLO_ADDRESS) F(LIST, removed)
PLUG_SHAPE(FLO_PLAN, FLO_PLAN_FIELDS);

json_t *flo_plan_encode(const struct flo_plan *plan);
bool flo_plan_decode(const json_t *json, struct flo_plan *out);

json_t *flo_question_encode(const struct flo_question *question);
bool flo_question_decode(const json_t *json, struct flo_question *out);
json_t *flo_report_encode(const struct flo_report *report);
bool flo_report_decode(const json_t *json, struct flo_report *out);

json_t *flo_order_encode(const struct flo_order *order);
bool flo_order_decode(const json_t *json, struct flo_order *out);
json_t *flo_status_encode(const struct flo_status *status);
bool flo_status_decode(const json_t *json, struct flo_status *out);

#endif
